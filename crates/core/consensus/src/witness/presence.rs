//! Tracks which voters are present and keeping up, as seen from this voter. This determines when the witness has to
//! replace one.

use crate::Pace;
use std::collections::BTreeMap;

/// A voter is absent after this many ticks without a message: three heartbeats. Heartbeats sent as datagrams may be a
/// whole interval late.
const ABSENT_TICKS: u64 = 6;
/// A voter that lacks entries and has made no progress for this many ticks is holding up the others.
const STUCK_TICKS: u64 = 10;
/// After this many ticks without progress, a voter that still responds is no more useful than an absent one: its disk
/// is hung.
const STALLED_TICKS: u64 = 40;
/// Maximum number of entries by which a voter may lag and count as keeping up, before its pace is known.
const LAG_ENTRIES_MAX: u64 = 64;

#[derive(Default)]
pub(crate) struct Presence {
    tick: u64,
    voters: BTreeMap<u64, VoterActivity>,
}

struct VoterActivity {
    last_seen: u64,
    pace: Pace,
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
        let new = VoterActivity { last_seen: 0, pace: Pace::new(self.tick, STALLED_TICKS) };
        self.voters.entry(voter).or_insert(new).last_seen = self.tick;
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

    /// Returns whether the voter is stalled, as of the last call of [`Presence::keeps_up`].
    pub(crate) fn is_stalled(&self, voter: u64) -> bool {
        self.voters.get(&voter).is_some_and(|activity| activity.pace.stalled_for(self.tick) >= STALLED_TICKS)
    }

    /// Restarts the progress timers, because a new leader knows nothing yet about the others' progress.
    pub(crate) fn reset_progress(&mut self) {
        self.voters.values_mut().for_each(|activity| activity.pace = Pace::new(self.tick, STALLED_TICKS));
    }

    /// Records the voter's progress and returns whether it keeps up. `matched` is the end of its log as known to this
    /// leader; `last_index` is the end of the leader's log.
    pub(crate) fn keeps_up(&mut self, voter: u64, matched: u64, last_index: u64) -> bool {
        let (tick, is_present) = (self.tick, self.is_present(voter));
        let Some(activity) = self.voters.get_mut(&voter).filter(|_| is_present) else { return false };
        activity.pace.update(tick, matched, last_index);
        let is_close = matched + LAG_ENTRIES_MAX >= last_index && activity.pace.stalled_for(tick) < STUCK_TICKS;
        is_close || activity.pace.is_steady(tick)
    }

    pub(crate) fn retain(&mut self, voters: &[model::VoterId]) {
        self.voters.retain(|voter, _| voters.iter().any(|known| known.as_u64() == *voter));
    }
}
