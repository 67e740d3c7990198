//! The agents that this version of the cluster refuses to run, and the resource types that replace them.

use crate::metadata::AgentMetadata;
use resource_schema::ADDRESS_TYPES;
use resource_schema::ocf::AgentName;

/// The reason why an agent cannot be used as a resource.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct UnsupportedAgent {
    /// A complete sentence for the user.
    pub why: String,
    /// The resource type to use instead.
    pub replacement: Option<&'static str>,
}

struct UnsupportedGroup {
    why: &'static str,
    replacement: Option<&'static str>,
    agents: &'static [&'static str],
}

const IPV4_TYPE: &str = ADDRESS_TYPES[0];
const IPV6_TYPE: &str = ADDRESS_TYPES[1];
const ADDRESS_REASON: &str = "an address outlives the processes of a node, so it needs more than a lease; the cluster has a built-in resource type for it";

/// Unsupported agents of the `heartbeat` provider (Debian's package `resource-agents`).
const UNSUPPORTED: &[UnsupportedGroup] = &[
    UnsupportedGroup { why: ADDRESS_REASON, replacement: Some(IPV4_TYPE), agents: &["IPaddr", "IPaddr2", "VIPArip"] },
    UnsupportedGroup { why: ADDRESS_REASON, replacement: Some(IPV6_TYPE), agents: &["IPv6addr"] },
    UnsupportedGroup {
        why: "it cannot stop beside an address of the cluster, and the node would lose its routes with that address; \
              add a route with the parameter `source` instead",
        replacement: Some("ocf:heartbeat:Route"),
        agents: &["IPsrcaddr"],
    },
    UnsupportedGroup {
        why: "a disk needs more than a lease; `quorate disk add` reserves it, and activates its LVM and LUKS",
        replacement: None,
        agents: &["LVM", "LVM-activate", "crypt", "mpathpersist", "sg_persist"],
    },
    UnsupportedGroup {
        why: "a disk outlives the processes of a node, so it needs more than a lease, and no other node could tell when it is free",
        replacement: None,
        agents: &[
            "EvmsSCC",
            "Evmsd",
            "ICP",
            "LinuxSCSI",
            "ManageRAID",
            "Raid1",
            "ServeRAID",
            "clvm",
            "gcp-pd-move",
            "iSCSILogicalUnit",
            "iSCSITarget",
            "iscsi",
            "lvmlockd",
            "mdraid",
            "nfsserver",
            "nvmet-namespace",
            "nvmet-port",
            "nvmet-subsystem",
            "openstack-cinder-volume",
            "scsi2reservation",
            "sfex",
            "vdo-vol",
        ],
    },
    UnsupportedGroup {
        why: "it needs all its copies promoted, and the cluster promotes one",
        replacement: None,
        agents: &["galera"],
    },
    UnsupportedGroup {
        why: "it only reports to Pacemaker; this cluster has its own health checks, events and notifications",
        replacement: None,
        agents: &[
            "ClusterMon",
            "NodeUtilization",
            "SysInfo",
            "azure-events",
            "azure-events-az",
            "ethmonitor",
            "lxd-info",
            "machine-info",
            "openstack-info",
            "ovsmonitor",
            "pingd",
            "storage-mon",
        ],
    },
];

/// Promotable agents that also work as a single, unpromoted instance.
const SINGLE_INSTANCE_CAPABLE: &[&str] = &["SAPInstance", "db2", "mysql", "pgsql", "redis"];

/// Returns whether an agent works only as copies, of which one is promoted.
pub fn needs_promotion(agent: &AgentName, definition: &AgentMetadata) -> bool {
    definition.has_action("promote")
        && !(agent.provider == "heartbeat" && SINGLE_INSTANCE_CAPABLE.contains(&&*agent.name))
}

pub fn check_allowed(agent: &AgentName) -> Result<(), UnsupportedAgent> {
    let is_heartbeat = agent.provider == "heartbeat";
    let name = agent.name.as_str();
    let refused = |why: &str, replacement| {
        Err(UnsupportedAgent { why: format!("{agent} cannot be a resource: {why}"), replacement })
    };
    if let Some(row) = UNSUPPORTED.iter().find(|row| is_heartbeat && row.agents.contains(&name)) {
        return refused(row.why, row.replacement);
    }
    if agent.provider == "linbit" && name == "drbd" {
        return refused(
            "its fence handler edits the constraints of Pacemaker; the cluster has a built-in resource type for it",
            Some(resource_schema::DRBD),
        );
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn unsupported_agents_are_refused_with_reason() {
        let check = |name: &str| check_allowed(&AgentName::parse(name).expect("a name"));
        assert_eq!(check("ocf:heartbeat:nginx"), Ok(()));
        assert_eq!(check("ocf:heartbeat:pgsql"), Ok(()));
        assert_eq!(check("ocf:mine:LVM"), Ok(()), "that of another provider is another one");
        assert_eq!(check("ocf:heartbeat:Filesystem"), Ok(()), "the cluster waits for its node");
        for (name, why) in [
            ("ocf:heartbeat:IPaddr2", "more than a lease"),
            ("ocf:heartbeat:LVM-activate", "a disk"),
            ("ocf:heartbeat:IPsrcaddr", "lose its routes"),
            ("ocf:heartbeat:galera", "promotes one"),
            ("ocf:linbit:drbd", "fence handler"),
        ] {
            let refused = check(name).expect_err(name);
            assert!(refused.why.contains(why), "{refused:?}");
        }
    }

    #[test]
    fn unsupported_list_has_no_duplicates() {
        let mut agents: Vec<&str> = UNSUPPORTED.iter().flat_map(|refused| refused.agents).copied().collect();
        let count = agents.len();
        agents.sort_unstable();
        agents.dedup();
        assert_eq!(agents.len(), count);
    }
}
