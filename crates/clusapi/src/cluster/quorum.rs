//! What stands behind the majority: the nodes, and a resource as the witness.

use crate::boundary::{Fail, Win32Result};
use crate::cluster::connection::connect;
use crate::ffi::{handle, marshal};
use crate::session::Resource;
use crate::sys::*;
use model::Win32Code;
use resource_types::PHYSICAL_DISK;
use std::time::Duration;

/// One vote, that of a disk; the metadata has no name for it.
const CLUS_LEGACY_QUORUM: u32 = 4_194_304;
/// Until the witness votes.
const DISK_WITNESS_TIMEOUT: Duration = Duration::from_secs(60);

exported! {
    /// CLUS_HYBRID_QUORUM makes the resource the witness; a disk comes from Available Storage. CLUS_NODE_MAJORITY_QUORUM, with the witness or the
    /// cluster's own name resource, does without one. A resource as the only vote is ERROR_NOT_QUORUM_CAPABLE.
    fn SetClusterQuorumResource | SetClusterQuorumResourceEx(
        hresource: HRESOURCE,
        lpszdevicename: PCWSTR,
        dwmaxquologsize: u32,
    ) -> code u32 {
        set(hresource, lpszdevicename, dwmaxquologsize)
    }

    /// What becomes of the quorum when the node of this machine is shut down now: CLUSTER_QUORUM_MAINTAINED or CLUSTER_QUORUM_LOST. WSFC describes
    /// neither the numbers of the answer, which are those of CLUSCTL_CLUSTER_CHECK_VOTER_DOWN here, nor flags and reasons: all are taken.
    fn ResUtilVerifyShutdownSafe(_flags: u32, _reason: u32, presult: *mut u32) -> code u32 {
        if presult.is_null() {
            return Err(Fail(Win32Code::ERROR_INVALID_PARAMETER));
        }
        let maintained = connect(None)?.query(async |client| {
            let node = client.status().await?.node_id.to_string();
            client.quorum_without(&node, false).await
        })?;
        let result = if maintained { CLUSTER_QUORUM_MAINTAINED } else { CLUSTER_QUORUM_LOST };
        marshal::put_required(presult, result.cast_unsigned())
    }
}

unsafe fn set(resource: HRESOURCE, device: PCWSTR, quorum_type: u32) -> Win32Result<()> {
    let resource = handle::get::<Resource>(resource)?;
    resource.access.require_full()?;
    // SAFETY: the caller's promise.
    unsafe { marshal::read_opt_str(device) }?;
    let view = resource.query(async |client, id| client.resource(&id).await)?;
    match quorum_type {
        CLUS_HYBRID_QUORUM if view.type_name == PHYSICAL_DISK => {
            let set = resource.query(async |client, id| client.set_disk_witness(&id, DISK_WITNESS_TIMEOUT).await);
            resource.cluster.mark_changed();
            set
        }
        CLUS_HYBRID_QUORUM => resource.change(async |client, id| client.set_witness(&id).await),
        CLUS_NODE_MAJORITY_QUORUM if view.core => resource.change(async |client, _| client.set_witness("").await),
        CLUS_NODE_MAJORITY_QUORUM | CLUS_LEGACY_QUORUM => Err(Fail(Win32Code::ERROR_NOT_QUORUM_CAPABLE)),
        _ => Err(Fail(Win32Code::ERROR_INVALID_PARAMETER)),
    }
}
