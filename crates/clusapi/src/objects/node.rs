//! Node functions: open, state, pause, drain, resume and evict.

use crate::boundary::{Fail, Win32Result, check_parameter};
use crate::ffi::{handle, marshal, runtime};
use crate::session::access::Access;
use crate::session::{Cluster, Node, close, cluster_of, open_object};
use crate::sys::*;
use client::{JoiningMachine, ObjectKind, Reply};
use model::Win32Code;
use model::flags::{DrainFlags, ResumeFailback};
use std::time::Duration;

exported! {
    /// Opens a node by name or id. Null means the node of the connected service.
    fn OpenClusterNode(hcluster: HCLUSTER, lpsznodename: PCWSTR) -> handle HNODE {
        open(hcluster, marshal::read_opt_str(lpsznodename)?, Access::FULL, std::ptr::null_mut())
    }

    /// Like [`OpenClusterNode`], with the desired access.
    fn OpenClusterNodeEx(
        hcluster: HCLUSTER,
        lpsznodename: PCWSTR,
        dwdesiredaccess: u32,
        lpdwgrantedaccess: *mut u32,
    ) -> handle HNODE {
        open(hcluster, marshal::read_opt_str(lpsznodename)?, dwdesiredaccess, lpdwgrantedaccess)
    }

    /// Opens a node by its numeric id.
    fn OpenClusterNodeById(hcluster: HCLUSTER, nodeid: u32) -> handle HNODE {
        open(hcluster, Some(nodeid.to_string()), Access::FULL, std::ptr::null_mut())
    }

    fn CloseClusterNode(hnode: HNODE) -> boolean BOOL {
        close::<Node>(hnode)
    }

    fn GetClusterFromNode(hnode: HNODE) -> handle HCLUSTER {
        cluster_of::<Node>(hnode)
    }

    /// Returns the state: Up 0, Down 1, Paused 2, Joining 3.
    fn GetClusterNodeState(hnode: HNODE) -> state CLUSTER_NODE_STATE {
        let node = handle::get::<Node>(hnode)?;
        Ok(node.state(ObjectKind::Node)?.state)
    }

    /// Returns the id as a string. A null handle means the node of the local service.
    fn GetClusterNodeId(hnode: HNODE, lpsznodeid: PWSTR, lpcchname: *mut u32) -> code u32 {
        if hnode != 0 {
            let node = handle::get::<Node>(hnode)?;
            // An evicted node no longer has an id.
            node.state(ObjectKind::Node)?;
            return marshal::write_str(&node.id, lpsznodeid, lpcchname);
        }
        let local = Cluster::connect(None, Access::Read)?;
        let status = local.query(async |client| { client.status().await })?;
        marshal::write_str(&status.node_id.to_string(), lpsznodeid, lpcchname)
    }

    /// Pauses the node: it keeps its groups but accepts no new ones.
    fn PauseClusterNode(hnode: HNODE) -> code u32 {
        handle::get::<Node>(hnode)?.operate(async |client, id| { client.pause_node(&id).await })
    }

    /// Like [`PauseClusterNode`]. With `bdrainnode`, also moves its groups to the target, or to nodes that the cluster
    /// chooses. The flags are CLUSAPI_NODE_PAUSE_* and CLUSAPI_NODE_AVOID_PLACEMENT.
    fn PauseClusterNodeEx | PauseClusterNodeEx2(
        hnode: HNODE,
        bdrainnode: BOOL,
        dwpauseflags: u32,
        hnodedraintarget: HNODE,
    ) -> code u32 {
        let node = handle::get::<Node>(hnode)?;
        let target = optional_id(hnodedraintarget, &node.cluster)?;
        let flags = DrainFlags::from_bits(dwpauseflags)?;
        if bdrainnode == 0 {
            check_parameter(target.is_none())?;
            return node.operate(async |client, id| { client.pause_node(&id).await.map(|()| Reply::Done) });
        }
        node.operate(async |client, id| { client.drain_node(&id, target.as_deref(), flags).await })
    }

    fn ResumeClusterNode(hnode: HNODE) -> code u32 {
        handle::get::<Node>(hnode)?.operate(async |client, id| { client.resume_node(&id).await })
    }

    /// Like [`ResumeClusterNode`], with failback of drained groups: none 0, immediate 1, per policy 2. The flags must
    /// be 0.
    fn ResumeClusterNodeEx | ResumeClusterNodeEx2(
        hnode: HNODE,
        eresumefailbacktype: CLUSTER_NODE_RESUME_FAILBACK_TYPE,
        dwresumeflagsreserved: u32,
    ) -> code u32 {
        let node = handle::get::<Node>(hnode)?;
        let failback = ResumeFailback::from_number(eresumefailbacktype.cast_unsigned())?;
        check_parameter(dwresumeflagsreserved == 0)?;
        // WSFC documents only success and failure. The node is resumed, though groups may still be moving.
        node.operate(async |client, id| { client.resume_node_with(&id, failback).await }).map(|_| Reply::Done)
    }

    /// Removes the node from the cluster and from all owner lists. A running node is drained first, if the others keep
    /// the quorum.
    fn EvictClusterNode(hnode: HNODE) -> code u32 {
        let node = handle::get::<Node>(hnode)?;
        node.change(async |client, id| client.drain_and_evict_node(&id, DRAIN_TIMEOUT).await)
    }

    /// Like [`EvictClusterNode`], then waits up to `dwtimeout` milliseconds (ten minutes at most) for the machine to
    /// report that it is clean (`quorate node reset`). If it does not, the node stays evicted, the result is
    /// ERROR_CLUSTER_EVICT_WITHOUT_CLEANUP, and the status holds the cause.
    fn EvictClusterNodeEx | EvictClusterNodeEx2(
        hnode: HNODE,
        dwtimeout: u32,
        phrcleanupstatus: *mut HRESULT,
    ) -> code u32 {
        let node = handle::get::<Node>(hnode)?;
        let address = node.query(async |client, id| client.node(&id).await)?.address;
        node.change(async |client, id| client.drain_and_evict_node(&id, DRAIN_TIMEOUT).await)?;
        let timeout = Duration::from_millis(dwtimeout.into()).min(CLEANUP_TIMEOUT_MAX);
        let cleaned = runtime::block_on(JoiningMachine::wait_until_clean(&address, timeout));
        marshal::put(phrcleanupstatus, cleaned.as_ref().map_or_else(|refusal| hresult(refusal.code), |()| 0));
        cleaned.map_err(|_| Fail(Win32Code::ERROR_CLUSTER_EVICT_WITHOUT_CLEANUP))
    }
}

/// Time that the groups of a running node have to leave it before its eviction is given up.
pub const DRAIN_TIMEOUT: Duration = Duration::from_secs(3_600);
/// Upper limit on the time that an eviction waits for cleanup.
const CLEANUP_TIMEOUT_MAX: Duration = Duration::from_secs(600);

/// HRESULT_FROM_WIN32
fn hresult(code: Win32Code) -> HRESULT {
    (0x8007_0000 | code.number() & 0xFFFF).cast_signed()
}

unsafe fn open(cluster: HCLUSTER, name: Option<String>, desired: u32, granted: *mut u32) -> Win32Result<isize> {
    let find = async |client: client::Client| {
        let id = match name {
            Some(name) => client.node(&name).await?.id,
            None => client.status().await?.node_id,
        };
        Ok(id.to_string())
    };
    // SAFETY: the caller guarantees that its pointers are valid.
    unsafe { open_object::<Node>(cluster, desired, granted, find) }
}

/// Returns the id for an optional node argument, which must belong to the same connection. A null handle yields `None`.
pub fn optional_id(node: HNODE, cluster: &Cluster) -> Win32Result<Option<String>> {
    if node == 0 { Ok(None) } else { cluster.id_of::<Node>(node).map(Some) }
}
