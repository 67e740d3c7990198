//! Now and then the leader has the states of all nodes compared, and each node sums up its own (policies 23).

use cluster_state::State;
use model::{BootTime, Version};

const EVERY_MS: u64 = 600_000;
/// With fewer no two can agree against another one.
const NODES_MIN: usize = 3;

/// Sum it up, and answer with `Input::SummedUp`.
pub struct ComparisonTask {
    pub state: State,
    /// Of the entry after which it is.
    pub index: u64,
}

pub(crate) struct Comparing {
    every_ms: u64,
    /// While this node leads.
    next: Option<BootTime>,
}

impl Default for Comparing {
    fn default() -> Comparing {
        Comparing { every_ms: EVERY_MS, next: None }
    }
}

impl Comparing {
    pub fn set_spacing(&mut self, every_ms: u64) {
        self.every_ms = every_ms;
    }

    /// Of a leader: whether it is to ask now.
    pub fn is_due(&mut self, now: BootTime, state: &State) -> bool {
        let next = *self.next.get_or_insert(now.plus_ms(self.every_ms));
        if now < next {
            return false;
        }
        self.next = Some(now.plus_ms(self.every_ms));
        state.version() >= Version::SECOND && state.config().nodes.len() >= NODES_MIN
    }

    pub fn stop(&mut self) {
        self.next = None;
    }
}
