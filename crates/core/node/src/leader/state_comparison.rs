//! Now and then the leader has the states of all nodes compared, and each node sums up its own (policies 23).

use cluster_state::State;
use model::{BootTime, Version};

const INTERVAL_MS: u64 = 600_000;
/// With fewer no two can agree against another one.
const NODES_MIN: usize = 3;

/// Sum it up, and answer with `Input::ChecksumComputed`.
pub struct ComparisonTask {
    pub state: State,
    /// Of the entry after which it is.
    pub index: u64,
}

pub(crate) struct ComparisonTimer {
    interval_ms: u64,
    /// While this node leads.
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

    /// Of a leader: whether it is to ask now.
    pub fn is_due(&mut self, now: BootTime, state: &State) -> bool {
        let next = *self.next.get_or_insert(now.plus_ms(self.interval_ms));
        if now < next {
            return false;
        }
        self.next = Some(now.plus_ms(self.interval_ms));
        state.version() >= Version::SECOND && state.config().nodes.len() >= NODES_MIN
    }

    pub fn stop(&mut self) {
        self.next = None;
    }
}
