//! Periodic check that all nodes have the same state: the leader requests a comparison, and each node checksums its own
//! state (policies 23).

use cluster_state::State;
use model::BootTime;

const INTERVAL_MS: u64 = 600_000;
/// With fewer nodes, no majority can identify the node that differs.
const NODES_MIN: usize = 3;

/// Request to checksum a state. The shell responds with `Input::ChecksumComputed`.
pub struct ComparisonTask {
    pub state: State,
    /// Index of the last entry applied to `state`.
    pub index: u64,
}

pub(crate) struct ComparisonTimer {
    interval_ms: u64,
    /// Time of the next comparison. `None` unless this node is the leader.
    next: Option<BootTime>,
}

impl Default for ComparisonTimer {
    fn default() -> ComparisonTimer {
        ComparisonTimer { interval_ms: INTERVAL_MS, next: None }
    }
}

impl ComparisonTimer {
    pub fn set_interval(&mut self, interval_ms: u64) {
        self.interval_ms = interval_ms;
    }

    /// Returns true if the leader should request a comparison now, and schedules the next one.
    pub fn is_due(&mut self, now: BootTime, state: &State) -> bool {
        let next = *self.next.get_or_insert(now.plus_ms(self.interval_ms));
        if now < next {
            return false;
        }
        self.next = Some(now.plus_ms(self.interval_ms));
        state.config().nodes.len() >= NODES_MIN
    }

    pub fn stop(&mut self) {
        self.next = None;
    }
}
