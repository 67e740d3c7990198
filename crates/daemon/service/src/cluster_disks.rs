//! The disks of the cluster's resources, and the service's access to them.

use block_device::operation::await_reply;
use block_device::{Disk, DiskError, DiskOperation, Machine};
use cluster_state::State;
use cluster_state::config::ResourceConfig;
use resource_schema::PHYSICAL_DISK;
use serde::de::DeserializeOwned;
use std::time::Duration;
use tokio::task::spawn_blocking;
use tokio::time::timeout;

/// Returns the Physical Disk resources.
pub(crate) fn resources(state: &State) -> impl Iterator<Item = &ResourceConfig> {
    state.config().resources.values().map(|resource| &**resource).filter(|resource| resource.type_name == PHYSICAL_DISK)
}

/// Returns the devices of this machine that lead to these disks.
pub(crate) fn devices(machine: &Machine, ids: &[String]) -> Vec<Disk> {
    ids.iter().flat_map(|id| machine.paths_to(id)).collect()
}

/// Runs an operation in a process of its own, which a hung disk may keep alive after the timeout.
pub(crate) async fn run<T>(operation: DiskOperation, limit: Duration) -> Result<T, DiskError>
where
    T: DeserializeOwned + Send + 'static,
{
    let command = resource_host::disk_command(&operation).map_err(|error| DiskError::failed(error.to_string()))?;
    let reply = timeout(limit, spawn_blocking(|| await_reply(command))).await;
    reply.ok().and_then(Result::ok).unwrap_or_else(|| Err(DiskError::failed("its disks do not answer")))
}
