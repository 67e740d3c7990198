//! Which voters take part, as far as this one can see: whom the witness has to stand in for.

use std::collections::BTreeMap;

/// Who was not heard for so long is gone: three heartbeats. As datagrams they may come a whole one late.
const HEARD_TICKS: u64 = 6;
/// Who has not got on for so long, though it lacks something, holds up the others.
const STUCK_TICKS: u64 = 10;
/// After so long without progress, a voter that still answers is of no more use than one that is gone: its disk hangs.
const STALLED_TICKS: u64 = 40;
/// How much a voter may lack that gets on.
const LACKS_MAX: u64 = 64;

#[derive(Default)]
pub(crate) struct Presence {
    tick: u64,
    voters: BTreeMap<u64, Seen>,
}

struct Seen {
    heard: u64,
    /// The end of its log as the leader knows it, and when that last moved.
    has: u64,
    moved: u64,
}

impl Presence {
    pub(crate) fn tick(&mut self) -> u64 {
        self.tick += 1;
        self.tick
    }

    pub(crate) fn now(&self) -> u64 {
        self.tick
    }

    pub(crate) fn heard(&mut self, voter: u64) {
        let seen = self.voters.entry(voter).or_insert(Seen { heard: 0, has: 0, moved: self.tick });
        seen.heard = self.tick;
    }

    pub(crate) fn is_gone(&mut self, voter: u64) {
        self.voters.remove(&voter);
    }

    pub(crate) fn is_present(&self, voter: u64) -> bool {
        self.voters.get(&voter).is_some_and(|seen| self.tick < seen.heard + HEARD_TICKS)
    }

    pub(crate) fn heard_since(&self, voter: u64, tick: u64) -> bool {
        self.voters.get(&voter).is_some_and(|seen| seen.heard >= tick)
    }

    /// As of the last [`Presence::keeps_up`].
    pub(crate) fn is_stalled(&self, voter: u64) -> bool {
        self.voters.get(&voter).is_some_and(|seen| self.tick >= seen.moved + STALLED_TICKS)
    }

    /// A new leader knows nothing yet of the others' progress.
    pub(crate) fn reset_progress(&mut self) {
        self.voters.values_mut().for_each(|seen| seen.moved = self.tick);
    }

    /// `has`: the end of its log, as this leader knows it; `last`: the end of the leader's.
    pub(crate) fn keeps_up(&mut self, voter: u64, has: u64, last: u64) -> bool {
        let (tick, is_present) = (self.tick, self.is_present(voter));
        let Some(seen) = self.voters.get_mut(&voter).filter(|_| is_present) else { return false };
        if has != seen.has || has >= last {
            (seen.has, seen.moved) = (has, tick);
        }
        has + LACKS_MAX >= last && tick < seen.moved + STUCK_TICKS
    }

    pub(crate) fn retain(&mut self, voters: &[model::VoterId]) {
        self.voters.retain(|voter, _| voters.iter().any(|known| known.as_u64() == *voter));
    }
}
