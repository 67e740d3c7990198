//! A control group in which others than the host start what belongs to an attempt, as a container engine does. It is killed as a service of systemd
//! is, without asking who started it: by the host, by its guard, and by a later life.

use crate::cgroup::Cgroup;
use crate::held_service::{HeldService, QUIET};
use resource_types::{HeldGroup, NodeIdentity};
use std::cell::Cell;
use std::path::PathBuf;
use std::time::Duration;
use tokio::time::{Instant, sleep};

/// In the node's directory: a file for each, for as long as something may run in it.
const PERMITS: &str = "resource-host.groups";
/// Between two looks at what is being killed.
const ROUND: Duration = Duration::from_millis(5);

pub(crate) struct Group {
    pub(crate) held: HeldService,
    is_complete: Cell<bool>,
}

impl Group {
    /// `group`: in the file system. It belongs to this life of the node alone.
    pub(crate) fn new(node: &NodeIdentity, group: PathBuf) -> Group {
        let permit = node.state_dir.join(PERMITS).join(group.file_name().unwrap_or_default());
        let held = HeldService { holder: node.incarnation.to_string(), permit, group };
        Group { held, is_complete: Cell::new(false) }
    }

    /// Ends when nothing is left in it. A start that was under way may still make a process for a while.
    pub(crate) async fn end(&self) {
        let quiet = if self.is_complete.get() { Duration::ZERO } else { QUIET };
        let mut last_found = Instant::now();
        loop {
            if self.held.kill() {
                last_found = Instant::now();
            } else if last_found.elapsed() >= quiet {
                break;
            }
            sleep(ROUND).await;
        }
        // The engine may have done it, or be about to.
        let _ = Cgroup::at(self.held.group.clone()).remove();
    }
}

impl HeldGroup for Group {
    fn is_populated(&self) -> bool {
        self.held.is_populated()
    }

    fn is_complete(&self) {
        self.is_complete.set(true);
    }
}
