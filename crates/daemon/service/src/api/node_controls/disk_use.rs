//! Control codes with which nodes ask each other who uses a disk ([`model::disk_controls`]).

use super::Answer;
use crate::cluster_disks;
use block_device::{DiskOperation, Machine, Stack, holders, mount_users};
use cluster_state::State;
use model::{ResourceId, Win32Code};
use resource_host::{Origin, held_disks, origin_of};
use resource_schema::declarations::Runs;
use std::path::{Path, PathBuf};
use std::time::Duration;
use tokio::task::spawn_blocking;

const PROBE_TIMEOUT: Duration = Duration::from_secs(2);

/// Names what uses the disk, and would go on doing so if its group were stopped.
pub(super) async fn users(state: &State, disk: ResourceId) -> Answer {
    let ids = state.disk_ids(disk);
    let group = state.config().resources[&disk].group;
    let siblings = state.config().groups[&group].resources.to_vec();
    let knows_all = siblings.iter().all(|id| runs_below_host(&state.config().resources[id].type_name));
    let is_foreign = move |pid: &u32| match origin_of(pid.cast_signed()) {
        Origin::Resource(resource) => !siblings.contains(&resource),
        Origin::UnknownResource | Origin::Exited => false,
        Origin::Terminal => true,
        Origin::Other => knows_all,
    };
    let find = move || {
        let machine = Machine::default();
        let stack = Stack::on_disks(&machine, &cluster_disks::devices(&machine, &ids));
        let pids = Vec::from_iter(
            mount_users::on_stack(&stack).into_iter().chain(holders::readers(&stack)).filter(is_foreign),
        );
        let users = if knows_all { holders::in_kernel(&machine, &stack) } else { Ok(Vec::new()) };
        let mut users = users.unwrap_or_else(|error| vec![format!("unknown holders ({error})")]);
        users.extend((!pids.is_empty()).then(|| mount_users::describe(&pids)));
        users.join(", ").into_bytes()
    };
    spawn_blocking(find).await.map_err(|_| Win32Code::ERROR_NOT_READY)
}

/// Returns true for a type whose processes are all descendants of the resource host.
fn runs_below_host(type_name: &str) -> bool {
    resource_schema::find(type_name).is_some_and(|known| known.safeguards.stop_proof.runs != Runs::Anywhere)
}

pub(super) fn is_released(state_dir: &Path, input: &[u8]) -> Answer {
    let resource =
        str::from_utf8(input).ok().and_then(|id| id.parse().ok()).ok_or(Win32Code::ERROR_INVALID_PARAMETER)?;
    let is_released = held_disks(state_dir, ResourceId(resource)).is_ok_and(|ids| ids.is_empty());
    is_released.then(Vec::new).ok_or(Win32Code::ERROR_INVALID_STATE)
}

pub(super) async fn is_reachable(input: &[u8]) -> Answer {
    let id = str::from_utf8(input).map_err(|_| Win32Code::ERROR_INVALID_PARAMETER)?;
    let disk = Machine::default().paths_to(id).into_iter().next().ok_or(Win32Code::ERROR_CLUSTER_DISK_NOT_CONNECTED)?;
    let paths = cluster_disks::run::<Vec<String>>(DiskOperation::Probe { disk: disk.name }, PROBE_TIMEOUT).await;
    paths.map(|_| Vec::new()).map_err(|_| Win32Code::ERROR_NOT_READY)
}

pub(super) async fn resolve_path(input: &[u8]) -> Answer {
    let path = PathBuf::from(str::from_utf8(input).map_err(|_| Win32Code::ERROR_INVALID_PARAMETER)?);
    let resolve =
        move || path.ancestors().find_map(|part| Some(part.canonicalize().ok()?.join(path.strip_prefix(part).ok()?)));
    match tokio::time::timeout(PROBE_TIMEOUT, spawn_blocking(resolve)).await {
        Ok(Ok(Some(real))) => Ok(PathBuf::from_iter(&real).into_os_string().into_encoded_bytes()),
        _ => Err(Win32Code::ERROR_NOT_READY),
    }
}
