//! Counts the work of a starting resource on its disks as real progress (policies 3.8). A crash recovery or the check of
//! a file system can take an hour without a word, and another start would only begin it again.

use super::duration;
use crate::process::attempt::AttemptProcesses;
use crate::process::cgroup::Cgroup;
use crate::services::AttemptServices;
use resource_schema::declarations::Data;
use resource_types::Context;
use std::convert::Infallible;
use std::time::Duration;
use tokio::task::spawn_blocking;
use tokio::time::sleep;

/// Far more than a log writes, and less than a slow disk does with random reads.
const BYTES_PER_SECOND_MIN: f64 = 256.0 * 1024.0;
const INTERVAL_MAX: Duration = Duration::from_secs(10);
const INTERVAL_MIN: Duration = Duration::from_millis(250);

pub(super) async fn watch(context: &Context, processes: &AttemptProcesses, services: &AttemptServices) -> Infallible {
    // A guest uses its disks whether it starts or not.
    if matches!(resource_schema::data(&context.start.type_name), Data::Image(_) | Data::DomainImages(_)) {
        std::future::pending::<()>().await;
    }
    let interval = duration(context.start.pending_timeout_ms).map_or(INTERVAL_MAX, |limit| limit / 4);
    let (interval, mut before) = (interval.clamp(INTERVAL_MIN, INTERVAL_MAX), 0);
    loop {
        sleep(interval).await;
        let cgroups = Vec::from_iter(processes.cgroup().into_iter().chain(services.cgroups()));
        let total = spawn_blocking(move || cgroups.iter().map(transferred_bytes).sum::<u64>()).await.unwrap_or(before);
        if total.saturating_sub(before) as f64 >= BYTES_PER_SECOND_MIN * interval.as_secs_f64() {
            context.start_progress().real();
        }
        before = total;
    }
}

/// Returns what the processes of a cgroup and those below it have read from storage, and written to it.
fn transferred_bytes(cgroup: &Cgroup) -> u64 {
    let of_process = |pid| {
        let counters = String::from_utf8(os::process::read(pid, "io").ok()??).ok()?;
        let counter = |name| counters.lines().find_map(|line| line.strip_prefix(name)?.trim().parse::<u64>().ok());
        Some(counter("read_bytes:")? + counter("write_bytes:")?)
    };
    let own: u64 = cgroup.processes().into_iter().flatten().filter_map(of_process).sum();
    own + cgroup.children().iter().flatten().map(transferred_bytes).sum::<u64>()
}
