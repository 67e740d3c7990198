//! Kills processes that an earlier `quorate dev` in the same directory left running.
//!
//! Services, resource hosts, guards and applications all inherit their node's directory in their environment from the
//! service that `dev` started. So the resource host's search for leftovers finds the services too.

use super::directory::{DevCluster, DevNode};
use crate::exit_status::Failure;
use model::Win32Code;

/// Environment variable with the node's state directory, set for each service of `quorate dev` and inherited by its
/// descendants.
pub(super) const NODE_DIR_VARIABLE: &str = "QUORATE_NODE_DIR";

/// Kills all processes of these nodes and returns their number. Blocks until they have exited.
pub(super) fn kill_all(cluster: &DevCluster) -> Result<usize, Failure> {
    // In parallel, since each node may have to wait for a guard.
    let killed: Vec<Result<usize, Failure>> = std::thread::scope(|scope| {
        let threads: Vec<_> = cluster.nodes.iter().map(|node| scope.spawn(|| kill_for_node(node))).collect();
        threads.into_iter().map(|thread| thread.join().expect("ending processes does not panic")).collect()
    });
    killed.into_iter().sum()
}

fn kill_for_node(node: &DevNode) -> Result<usize, Failure> {
    let killed = resource_host::leftovers::clean_up(&node.state_dir());
    killed.map(|pids| pids.len()).map_err(|error| {
        let message = format!("Cannot stop the leftover processes of node {}: {error}", node.name);
        Failure::refused(Win32Code::ERROR_INVALID_STATE, message)
    })
}
