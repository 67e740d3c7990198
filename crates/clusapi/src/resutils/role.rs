//! Cluster roles, each identified by the resource type that implements it.

use crate::boundary::{Fail, INVALID, Win32Result};
use crate::ffi::{handle, marshal};
use crate::session::Cluster;
use crate::sys::*;
use model::Win32Code;

/// The resource type of each role, indexed by CLUSTER_ROLE.
const ROLE_TYPES: [PCWSTR; 32] = [
    CLUS_RESTYPE_NAME_DHCP,
    CLUS_RESTYPE_NAME_MSDTC,
    CLUS_RESTYPE_NAME_FILESERVER,
    CLUS_RESTYPE_NAME_GENAPP,
    CLUS_RESTYPE_NAME_GENSCRIPT,
    CLUS_RESTYPE_NAME_GENSVC,
    CLUS_RESTYPE_NAME_ISNS,
    CLUS_RESTYPE_NAME_NEW_MSMQ,
    CLUS_RESTYPE_NAME_NFS,
    CLUS_RESTYPE_NAME_PRTSPLR,
    CLUS_RESTYPE_NAME_DFS,
    CLUS_RESTYPE_NAME_VSSTASK,
    CLUS_RESTYPE_NAME_WINS,
    CLUS_RESTYPE_NAME_TASKSCHEDULER,
    CLUS_RESTYPE_NAME_NETWORK_FILE_SYSTEM,
    CLUS_RESTYPE_NAME_DFSR,
    CLUS_RESTYPE_NAME_DFS,
    CLUS_RESTYPE_NAME_DNN,
    CLUS_RESTYPE_NAME_FILESHR,
    CLUS_RESTYPE_NAME_FSWITNESS,
    CLUS_RESTYPE_NAME_HARDDISK,
    CLUS_RESTYPE_NAME_IPADDR,
    CLUS_RESTYPE_NAME_IPV6_NATIVE,
    CLUS_RESTYPE_NAME_IPV6_TUNNEL,
    CLUS_RESTYPE_NAME_ISCSITARGET,
    CLUS_RESTYPE_NAME_NETNAME,
    CLUS_RESTYPE_NAME_PHYS_DISK,
    CLUS_RESTYPE_NAME_SODAFILESERVER,
    CLUS_RESTYPE_NAME_STORAGE_POOL,
    CLUS_RESTYPE_NAME_VM,
    CLUS_RESTYPE_NAME_VM_CONFIG,
    CLUS_RESTYPE_NAME_VMREPLICA_BROKER,
];

exported! {
    /// Returns Clustered if a resource of the role's type exists.
    fn ResUtilGetClusterRoleState(hcluster: HCLUSTER, eclusterrole: CLUSTER_ROLE) -> state CLUSTER_ROLE_STATE {
        let cluster = handle::get::<Cluster>(hcluster)?;
        let type_name = marshal::read_str(type_of(eclusterrole)?)?;
        match cluster.query(async |client| client.resource_type(&type_name).await) {
            Ok(view) if !view.resources.is_empty() => Ok(ClusterRoleClustered),
            Ok(_) | Err(Fail(Win32Code::ERROR_CLUSTER_RESOURCE_TYPE_NOT_FOUND)) => Ok(ClusterRoleUnclustered),
            Err(fail) => Err(fail),
        }
    }
}

fn type_of(role: CLUSTER_ROLE) -> Win32Result<PCWSTR> {
    let found = usize::try_from(role).ok().and_then(|role| ROLE_TYPES.get(role));
    found.copied().ok_or(INVALID)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn role_maps_to_resource_type() {
        let name = |role| {
            // SAFETY: the type names are NUL-terminated constants.
            type_of(role).and_then(|name| unsafe { marshal::read_str(name) })
        };
        for (role, expected) in [
            (ClusterRoleDHCP, "DHCP Service"),
            (ClusterRoleMSMQ, "MSMQ"),
            (ClusterRoleTaskScheduler, "Task Scheduler"),
            (ClusterRoleDistributedNetworkName, "Distributed Network Name"),
            (ClusterRoleIPAddress, "IP Address"),
            (ClusterRoleNetworkName, "Network Name"),
            (ClusterRoleVirtualMachineReplicaBroker, "Virtual Machine Replication Broker"),
        ] {
            assert_eq!(name(role).as_deref(), Ok(expected));
        }
        for role in [-1, 32, i32::MIN, i32::MAX] {
            assert_eq!(name(role), Err(Fail(Win32Code::ERROR_INVALID_PARAMETER)));
        }
    }
}
