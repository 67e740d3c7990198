//! Which voters take part, as far as this one can see: whom the witness has to stand in for.

use std::collections::BTreeMap;

/// Who was not heard for so long is gone: three heartbeats. As datagrams they may come a whole one late.
const ABSENT_TICKS: u64 = 6;
/// Who has not got on for so long, though it lacks something, holds up the others.
const STUCK_TICKS: u64 = 10;
/// After so long without progress, a voter that still answers is of no more use than one that is gone: its disk hangs.
const STALLED_TICKS: u64 = 40;
/// How much a voter may lack that gets on.
const LAG_ENTRIES_MAX: u64 = 64;

#[derive(Default)]
pub(crate) struct Presence {
    tick: u64,
    voters: BTreeMap<u64, VoterActivity>,
}

struct VoterActivity {
    last_seen: u64,
    /// The end of its log as the leader knows it, and when that last moved.
    matched: u64,
    progressed_at: u64,
}

impl Presence {
    pub(crate) fn tick(&mut self) -> u64 {
        self.tick += 1;
        self.tick
    }

    pub(crate) fn now(&self) -> u64 {
        self.tick
    }

    pub(crate) fn record_message(&mut self, voter: u64) {
        let activity =
            self.voters.entry(voter).or_insert(VoterActivity { last_seen: 0, matched: 0, progressed_at: self.tick });
        activity.last_seen = self.tick;
    }

    pub(crate) fn mark_absent(&mut self, voter: u64) {
        self.voters.remove(&voter);
    }

    pub(crate) fn is_present(&self, voter: u64) -> bool {
        self.voters.get(&voter).is_some_and(|activity| self.tick < activity.last_seen + ABSENT_TICKS)
    }

    pub(crate) fn seen_since(&self, voter: u64, tick: u64) -> bool {
        self.voters.get(&voter).is_some_and(|activity| activity.last_seen >= tick)
    }

    /// As of the last [`Presence::keeps_up`].
    pub(crate) fn is_stalled(&self, voter: u64) -> bool {
        self.voters.get(&voter).is_some_and(|activity| self.tick >= activity.progressed_at + STALLED_TICKS)
    }

    /// A new leader knows nothing yet of the others' progress.
    pub(crate) fn reset_progress(&mut self) {
        self.voters.values_mut().for_each(|activity| activity.progressed_at = self.tick);
    }

    /// `has`: the end of its log, as this leader knows it; `last`: the end of the leader's.
    pub(crate) fn keeps_up(&mut self, voter: u64, matched: u64, last_index: u64) -> bool {
        let (tick, is_present) = (self.tick, self.is_present(voter));
        let Some(activity) = self.voters.get_mut(&voter).filter(|_| is_present) else { return false };
        if matched != activity.matched || matched >= last_index {
            (activity.matched, activity.progressed_at) = (matched, tick);
        }
        matched + LAG_ENTRIES_MAX >= last_index && tick < activity.progressed_at + STUCK_TICKS
    }

    pub(crate) fn retain(&mut self, voters: &[model::VoterId]) {
        self.voters.retain(|voter, _| voters.iter().any(|known| known.as_u64() == *voter));
    }
}
