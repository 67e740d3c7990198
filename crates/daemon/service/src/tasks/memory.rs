//! Tells the cluster how much memory this machine has (policies 9.54).

use crate::api_handle::ClientApi;
use cluster_state::State;
use cluster_state::command::MemberCommand;
use std::time::Duration;
use tokio::time::timeout;

/// Memory can be added to a machine while it runs.
const INTERVAL: Duration = Duration::from_secs(60);

pub(crate) async fn watch(api: ClientApi) {
    let (mut latest, node) = (api.router.latest.clone(), api.me());
    while let Some(mb) = installed_mb() {
        let is_due = |state: &State| api.is_member(state) && state.lacks_memory_report(node, mb);
        let report_changes = async {
            loop {
                if is_due(&latest.get().state) {
                    // After an error, the next change of the state or the next interval repeats it.
                    drop(api.router.submit(MemberCommand::Memory { node, incarnation: api.incarnation, mb }).await);
                }
                if !latest.changed().await {
                    break;
                }
            }
        };
        if timeout(INTERVAL, report_changes).await.is_ok() {
            return;
        }
    }
    tracing::warn!("/proc/meminfo has no MemTotal, so this node needs MemoryOffered to run virtual machines");
}

/// Unlike `sysinfo`, this file has the limit of a container.
fn installed_mb() -> Option<u32> {
    let text = std::fs::read_to_string("/proc/meminfo").ok()?;
    let kb: u64 =
        text.lines().find_map(|line| line.strip_prefix("MemTotal:"))?.split_whitespace().next()?.parse().ok()?;
    u32::try_from(kb / 1024).ok()
}
