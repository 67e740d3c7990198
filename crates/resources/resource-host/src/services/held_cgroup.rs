//! A control group in which others than the host start what belongs to an attempt, as a container engine does. It is killed as a service of systemd
//! is, without asking who started it: by the host, by its guard, and by a later life.

use crate::process::cgroup::Cgroup;
use crate::services::held_service::{HeldService, QUIET_PERIOD};
use resource_types::{HeldCgroup, NodeIdentity};
use std::cell::Cell;
use std::path::PathBuf;
use std::time::Duration;
use tokio::time::{Instant, sleep};

/// In the node's directory: a file for each, for as long as something may run in it.
const PERMITS_DIR: &str = "resource-host.groups";
/// Between two looks at what is being killed.
const KILL_INTERVAL: Duration = Duration::from_millis(5);

pub(crate) struct ServiceCgroup {
    pub(crate) held: HeldService,
    is_complete: Cell<bool>,
}

impl ServiceCgroup {
    /// `group`: in the file system. It belongs to this life of the node alone.
    pub(crate) fn new(node: &NodeIdentity, group: PathBuf) -> ServiceCgroup {
        let permit = node.state_dir.join(PERMITS_DIR).join(group.file_name().unwrap_or_default());
        let held = HeldService { holder: node.incarnation.to_string(), permit, group };
        ServiceCgroup { held, is_complete: Cell::new(false) }
    }

    /// Ends when nothing is left in it. A start that was under way may still make a process for a while.
    pub(crate) async fn kill_and_remove(&self) {
        let quiet = if self.is_complete.get() { Duration::ZERO } else { QUIET_PERIOD };
        let mut last_found = Instant::now();
        loop {
            if self.held.kill() {
                last_found = Instant::now();
            } else if last_found.elapsed() >= quiet {
                break;
            }
            sleep(KILL_INTERVAL).await;
        }
        // The engine may have done it, or be about to.
        let _ = Cgroup::at(self.held.group.clone()).remove();
    }
}

impl HeldCgroup for ServiceCgroup {
    fn is_populated(&self) -> bool {
        self.held.is_populated()
    }

    fn mark_complete(&self) {
        self.is_complete.set(true);
    }
}
