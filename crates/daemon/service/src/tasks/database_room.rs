//! Tells the cluster how large a database this node's disk can hold, and reports a database that is nearly full.
//!
//! The room does not change while the database grows, so a burst of writes cannot outrun the report.

use crate::api_handle::ClientApi;
use api::keys::Object;
use cluster_state::State;
use cluster_state::command::{BatchStep, ClusterCommand, Command, RegistryCommand};
use model::Value;
use model::budget::{DATABASE_BYTES, MIB, ROOM, ROOM_KEY};
use model::health::HealthFault;
use model::hive::join;
use std::io;
use std::path::Path;
use std::time::Duration;
use tokio::task::spawn_blocking;
use tokio::time::sleep;

const INTERVAL: Duration = Duration::from_secs(2);
const FAULT: &str = "database size";
/// The snapshot, the next one, and the log between them.
const COPIES: u64 = 3;
/// For the log of a small database, the history and the events.
const FIXED_BYTES: u64 = 80 << 20;

pub async fn watch(api: ClientApi) {
    loop {
        let directory = api.settings.log_dir();
        if let Ok(Ok(room)) = spawn_blocking(move || measure(&directory)).await {
            report_room(&api, room).await;
        }
        report_fault(&api).await;
        sleep(INTERVAL).await;
    }
}

/// Returns `None` if the disk is no limit.
fn measure(log: &Path) -> io::Result<Option<usize>> {
    let free = os::file::free_bytes(log)?;
    if room_in(free).is_none() {
        return Ok(None);
    }
    // A file that has just been removed is counted as free next time.
    let used: u64 = std::fs::read_dir(log)?.flatten().filter_map(|file| Some(file.metadata().ok()?.len())).sum();
    Ok(room_in(free + used))
}

fn room_in(bytes: u64) -> Option<usize> {
    usize::try_from(bytes.saturating_sub(FIXED_BYTES) / COPIES).ok().filter(|room| *room < DATABASE_BYTES)
}

/// Other programs use the disk too, and not each of their files is worth an entry in the log.
fn differs(room: Option<usize>, reported: Option<usize>) -> bool {
    match (room, reported) {
        (Some(room), Some(reported)) => room.abs_diff(reported) > reported / 8 + MIB,
        (Some(room), None) => room < DATABASE_BYTES - DATABASE_BYTES / 16,
        (None, reported) => reported.is_some(),
    }
}

async fn report_room(api: &ClientApi, room: Option<usize>) {
    if !differs(room, api.router.latest.get().state.database_room(api.me())) {
        return;
    }
    let path = join(&Object::Node(api.me()).path(), ROOM_KEY);
    let change = match room {
        Some(bytes) => BatchStep::SetValue { name: ROOM.into(), value: Value::Qword(bytes as u64) },
        None => BatchStep::DeleteValue { name: ROOM.into() },
    };
    let steps = vec![BatchStep::CreateKey { path }, change];
    api.router.report(Command::Registry(RegistryCommand::Batch { root: String::new(), steps })).await;
}

async fn report_fault(api: &ClientApi) {
    let published = api.router.latest.get();
    if !api.is_confirmed_leader(&published) {
        return;
    }
    let is_reported = published.state.health_faults().iter().any(|fault| fault.id == FAULT);
    let command = match fault_of(&published.state) {
        Some(fault) if !is_reported => ClusterCommand::AddHealthFault(fault),
        None if is_reported => ClusterCommand::RemoveHealthFault { id: FAULT.into() },
        _ => return,
    };
    drop(published);
    api.router.report(Command::Cluster(command)).await;
}

fn fault_of(state: &State) -> Option<HealthFault> {
    let (quota, node) = state.database_quota();
    let limit = match node {
        Some(node) => format!("for which the disk of {} has room", crate::runtime::display::node_name(state, node)),
        None => "that it can have".into(),
    };
    (state.database_bytes() > quota / 10 * 9).then(|| HealthFault {
        id: FAULT.into(),
        description: format!("The cluster database uses over 90 % of the {} MiB {limit}", quota / MIB),
        provider: "quorate".into(),
        ..HealthFault::default()
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_small_disk_has_a_room_and_only_a_clear_change_is_reported() {
        assert_eq!([1 << 30, 200 << 20, 1 << 20].map(room_in), [None, Some(40 * MIB), Some(0)]);
        assert!(differs(Some(40 * MIB), None) && differs(None, Some(40 * MIB)) && differs(Some(0), Some(40 * MIB)));
        assert!(!differs(None, None) && !differs(Some(38 * MIB), Some(40 * MIB)));
    }
}
