//! Opening and closing a cluster, and its name, id and version.

use crate::boundary::{Fail, INVALID, Win32Result, check_not_null};
use crate::ffi::{handle, marshal};
use crate::session::access::{Access, DesiredAccess};
use crate::session::{Cluster, close};
use crate::sys::*;
use model::Win32Code;

/// The major version of the operating system, as every Windows Server since 2016 reports it.
const VERSION_MAJOR: u16 = 10;
const VENDOR: &str = "Quorate";

exported! {
    /// Connects to a cluster. The name is a socket path, `host:port`, a cluster or node name (with or without its
    /// domain) or a node address. Null means the local cluster, or the one that `QUORATE_CLUSTER` names.
    ///
    /// Fails with ERROR_ACCESS_DENIED if the access list does not give the user full access; [`OpenClusterEx`] may
    /// still open the cluster for reading. Fails with ERROR_CLUSTER_NOT_INSTALLED if the machine is not a cluster node.
    fn OpenCluster(lpszclustername: PCWSTR) -> handle HCLUSTER {
        open(lpszclustername, Access::FULL, std::ptr::null_mut())
    }

    /// Like [`OpenCluster`], with the desired access.
    fn OpenClusterEx(lpszclustername: PCWSTR, desiredaccess: u32, grantedaccess: *mut u32) -> handle HCLUSTER {
        open(lpszclustername, desiredaccess, grantedaccess)
    }

    /// Closes the handle. Object handles opened from it keep the connection alive.
    fn CloseCluster(hcluster: HCLUSTER) -> boolean BOOL {
        close::<Cluster>(hcluster)
    }

    /// Returns the cluster's name and the version of the connected service.
    fn GetClusterInformation(
        hcluster: HCLUSTER,
        lpszclustername: PWSTR,
        lpcchclustername: *mut u32,
        lpclusterinfo: *mut CLUSTERVERSIONINFO,
    ) -> code u32 {
        let cluster = handle::get::<Cluster>(hcluster)?;
        let wants_version = !lpclusterinfo.is_null();
        let size = if wants_version { (*lpclusterinfo).dwVersionInfoSize } else { 0 };
        if wants_version && ![size_of::<CLUSTERVERSIONINFO>(), size_of::<CLUSTERVERSIONINFO_NT4>()].contains(&(size as usize)) {
            return Err(INVALID);
        }
        let view = cluster.query(async |client| { client.cluster().await })?;
        if wants_version {
            let status = cluster.query(async |client| { client.status().await })?;
            let info = CLUSTERVERSIONINFO { dwVersionInfoSize: size, ..version_info(&status.version, view.functional_level) };
            // The older structure is a prefix of the newer one.
            lpclusterinfo.cast::<u8>().copy_from_nonoverlapping((&raw const info).cast(), size as usize);
        }
        marshal::write_str(&view.name, lpszclustername, lpcchclustername)
    }

    /// Renames the cluster. As in WSFC, success is ERROR_RESOURCE_PROPERTIES_STORED.
    fn SetClusterName | SetClusterNameEx(hcluster: HCLUSTER, lpsznewclustername: PCWSTR) -> code u32 {
        let cluster = handle::get::<Cluster>(hcluster)?;
        let name = marshal::read_str(lpsznewclustername)?;
        cluster.change(async |client| { client.rename_cluster(&name).await })?;
        Ok(client::Reply::Stored)
    }

    /// Returns the witness resource. Without one, name and path are empty and the type is CLUS_NODE_MAJORITY_QUORUM.
    fn GetClusterQuorumResource(
        hcluster: HCLUSTER,
        lpszresourcename: PWSTR,
        lpcchresourcename: *mut u32,
        lpszdevicename: PWSTR,
        lpcchdevicename: *mut u32,
        lpdwmaxquorumlogsize: *mut u32,
    ) -> code u32 {
        let cluster = handle::get::<Cluster>(hcluster)?;
        let witness = cluster.query(async |client| client.cluster().await)?.witness;
        marshal::put(lpdwmaxquorumlogsize, if witness.is_some() { CLUS_HYBRID_QUORUM } else { CLUS_NODE_MAJORITY_QUORUM });
        let name = witness.map(|witness| witness.name).unwrap_or_default();
        let name = marshal::write_str(&name, lpszresourcename, lpcchresourcename);
        marshal::write_opt_str("", lpszdevicename, lpcchdevicename)?;
        name
    }

    /// Returns the cluster's id, which does not change when the cluster is renamed.
    fn ResUtilGetClusterId(hcluster: HCLUSTER, id: *mut GUID) -> code u32 {
        let cluster = handle::get::<Cluster>(hcluster)?;
        check_not_null(id)?;
        let instance = cluster.query(async |client| client.cluster().await)?.instance;
        marshal::put_required(id, parse_guid(&instance)?)
    }

    /// Not implemented, as in WSFC since Server 2008. Set the network's metric property instead.
    fn SetClusterNetworkPriorityOrder(_hcluster: HCLUSTER, _networkcount: u32, _networklist: *const HNETWORK) -> code u32 {
        Err::<(), _>(Fail(Win32Code::ERROR_CALL_NOT_IMPLEMENTED))
    }

    /// Not implemented, as in WSFC since Server 2008. The service has no account with a password.
    fn SetClusterServiceAccountPassword(
        _lpszclustername: PCWSTR,
        _lpsznewpassword: PCWSTR,
        _dwflags: u32,
        _lpreturnstatusbuffer: *mut CLUSTER_SET_PASSWORD_STATUS,
        _lpcbreturnstatusbuffersize: *mut u32,
    ) -> code u32 {
        Err::<(), _>(Fail(Win32Code::ERROR_CALL_NOT_IMPLEMENTED))
    }
}

unsafe fn open(name: PCWSTR, desired: u32, granted: *mut u32) -> Win32Result<isize> {
    DesiredAccess::from_mask(desired)?;
    // SAFETY: the caller guarantees that its pointers are valid.
    let name = unsafe { marshal::read_opt_str(name) }?;
    let cluster = connect(name.as_deref())?;
    let access = cluster.grant(desired)?;
    // SAFETY: the caller guarantees that its pointers are valid.
    unsafe { marshal::put(granted, access.mask()) };
    Ok(handle::insert(cluster.with_access(access)))
}

/// Connects to a cluster (`None` for the local one) with the highest access that this user has.
pub fn connect(name: Option<&str>) -> Win32Result<Cluster> {
    let cluster = Cluster::connect(name, Access::Read)?;
    let max_access = cluster.check_installed()?;
    Ok(cluster.with_max_access(max_access).with_access(max_access))
}

/// Parses a GUID into the C struct.
fn parse_guid(text: &str) -> Win32Result<GUID> {
    let guid: model::Guid = text.parse().map_err(|_| Fail(Win32Code::ERROR_INVALID_DATA))?;
    Ok(GUID::from_u128(u128::from_be_bytes(guid.0)))
}

/// Builds the version info from the service's `major.minor.patch`.
fn version_info(service: &str, functional_level: u32) -> CLUSTERVERSIONINFO {
    let mut numbers = service.split(['.', '-']).map(|number| number.parse().unwrap_or(0));
    let mut next = || numbers.next().unwrap_or(0);
    let (major, minor, patch): (u16, u16, u16) = (next(), next(), next());
    let level = super::version::cluster_version(functional_level);
    CLUSTERVERSIONINFO {
        dwVersionInfoSize: size_of::<CLUSTERVERSIONINFO>() as u32,
        MajorVersion: VERSION_MAJOR,
        MinorVersion: 0,
        BuildNumber: major * 1000 + minor * 100 + patch,
        szVendorId: fixed_string(VENDOR),
        szCSDVersion: fixed_string(service),
        dwClusterHighestVersion: level,
        dwClusterLowestVersion: level,
        dwFlags: 0,
        dwReserved: 0,
    }
}

/// Copies a string into a fixed-size array, truncated to leave room for the NUL.
fn fixed_string(text: &str) -> [u16; 64] {
    let mut units = [0; 64];
    for (unit, source) in units.iter_mut().take(63).zip(text.encode_utf16()) {
        *unit = source;
    }
    units
}
