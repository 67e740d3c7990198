//! Quorum functions: selecting the witness resource, and checking whether a shutdown would lose quorum.

use crate::boundary::{Fail, INVALID, check_not_null};
use crate::cluster::connection::connect;
use crate::ffi::{handle, marshal};
use crate::session::Resource;
use crate::sys::*;
use model::Win32Code;
use resource_schema::PHYSICAL_DISK;
use std::time::Duration;

/// Quorum type in which a disk has the only vote. The metadata has no constant for it.
const CLUS_LEGACY_QUORUM: u32 = 4_194_304;
/// Timeout for a disk witness to start voting.
const DISK_WITNESS_TIMEOUT: Duration = Duration::from_secs(60);

exported! {
    /// Sets the quorum type. CLUS_HYBRID_QUORUM makes the resource the witness; a disk is taken from Available Storage.
    /// CLUS_NODE_MAJORITY_QUORUM, given the witness or the cluster name resource, removes the witness. A resource as
    /// the only vote yields ERROR_NOT_QUORUM_CAPABLE.
    fn SetClusterQuorumResource | SetClusterQuorumResourceEx(
        hresource: HRESOURCE,
        lpszdevicename: PCWSTR,
        dwmaxquologsize: u32,
    ) -> code u32 {
        let resource = handle::get::<Resource>(hresource)?;
        resource.access.require_full()?;
        marshal::read_opt_str(lpszdevicename)?;
        let view = resource.query(async |client, id| client.resource(&id).await)?;
        match dwmaxquologsize {
            CLUS_HYBRID_QUORUM if view.type_name == PHYSICAL_DISK => resource
                .change_with_rollback(async |client, id| client.set_disk_witness(&id, DISK_WITNESS_TIMEOUT).await),
            CLUS_HYBRID_QUORUM => resource.change(async |client, id| client.set_witness(&id).await),
            CLUS_NODE_MAJORITY_QUORUM if view.core => resource.change(async |client, _| client.set_witness("").await),
            CLUS_NODE_MAJORITY_QUORUM | CLUS_LEGACY_QUORUM => Err(Fail(Win32Code::ERROR_NOT_QUORUM_CAPABLE)),
            _ => Err(INVALID),
        }
    }

    /// Reports whether quorum would survive a shutdown of the local node: CLUSTER_QUORUM_MAINTAINED or
    /// CLUSTER_QUORUM_LOST. WSFC does not document the result, so it follows CLUSCTL_CLUSTER_CHECK_VOTER_DOWN. Flags
    /// and reasons are undocumented too, and any value is accepted.
    fn ResUtilVerifyShutdownSafe(_flags: u32, _reason: u32, presult: *mut u32) -> code u32 {
        check_not_null(presult)?;
        let maintained = connect(None)?.query(async |client| {
            let node = client.status().await?.node_id.to_string();
            client.quorum_without(&node, false).await
        })?;
        let result = if maintained { CLUSTER_QUORUM_MAINTAINED } else { CLUSTER_QUORUM_LOST };
        marshal::put_required(presult, result.cast_unsigned())
    }
}
