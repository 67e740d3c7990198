//! The election timer: decides when a node without a leader campaigns.
//!
//! The engine's own timeouts come from a random source that cannot be seeded. The engine is therefore configured never
//! to time out (`NEVER`), and this seeded timer tells it when to campaign.

/// Election timeout range for the engine: a single value that the tick count never reaches.
pub(crate) const NEVER: std::ops::Range<usize> = usize::MAX - 1..usize::MAX;

/// Limit of the time that an election gets for writing votes: ten seconds with the default lease.
const WRITE_ALLOWANCE_TICKS_MAX: usize = 200;
/// A single split vote is common, and says nothing about the disks.
const QUICK_ELECTIONS: u32 = 2;

/// SplitMix64 (Steele, Lea, Flood 2014): good enough to spread timeouts, and identical on every machine.
struct Random(u64);

impl Random {
    fn below(&mut self, end: usize) -> usize {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mut mixed = self.0;
        mixed = (mixed ^ (mixed >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        ((mixed ^ (mixed >> 31)) % end.max(1) as u64) as usize
    }
}

/// Returns the time that a voter gets for a write that took `write_ticks` elsewhere. A write of any length can span one
/// tick, and a voter may have to finish another write first.
fn write_allowance(write_ticks: usize) -> usize {
    2 * write_ticks.saturating_sub(1)
}

pub(crate) struct ElectionTimer {
    random: Random,
    min_ticks: usize,
    max_ticks: usize,
    retry_ticks: usize,
    /// Ticks after the last message from the leader, or after the last campaign, at which this node campaigns.
    timeout_ticks: usize,
    /// Remaining ticks during which the connection to the leader is considered broken.
    hastened_ticks: usize,
    /// Number of terms since a leader was last known.
    leaderless_terms: u32,
    /// Ticks for which this node has been writing its term and vote.
    write_ticks: usize,
}

impl ElectionTimer {
    /// Requires `min_ticks < max_ticks`. `retry_ticks` is about one round trip.
    pub(crate) fn new(min_ticks: usize, max_ticks: usize, retry_ticks: usize, seed: u64) -> ElectionTimer {
        let mut timer = ElectionTimer {
            random: Random(seed),
            min_ticks,
            max_ticks,
            retry_ticks,
            timeout_ticks: 0,
            hastened_ticks: 0,
            leaderless_terms: 0,
            write_ticks: 0,
        };
        timer.randomize_timeout();
        timer
    }

    pub(crate) fn timeout_ticks(&self) -> usize {
        self.timeout_ticks
    }

    pub(crate) fn tick(&mut self, is_writing_vote: bool) {
        self.write_ticks += usize::from(is_writing_vote);
        self.hastened_ticks = self.hastened_ticks.saturating_sub(1);
    }

    /// Returns to normal timeouts, because a leader is known or a new term has started.
    pub(crate) fn reset(&mut self, has_leader: bool) {
        self.hastened_ticks = 0;
        self.leaderless_terms = if has_leader { 0 } else { self.leaderless_terms.saturating_add(1) };
        self.randomize_timeout();
    }

    /// Gives the other voters time to write their votes, now that this node's is on disk. Its own disk tells how long that
    /// takes. Theirs may be slower, so the time also doubles with each election that has no winner.
    pub(crate) fn vote_written(&mut self) {
        let write_ticks = std::mem::take(&mut self.write_ticks);
        let measured = write_allowance(write_ticks);
        let doublings = self.leaderless_terms.saturating_sub(QUICK_ELECTIONS).min(u8::BITS);
        let allowance = measured.max(self.min_ticks * ((1 << doublings) - 1)).min(WRITE_ALLOWANCE_TICKS_MAX);
        if self.leaderless_terms > 0 && allowance > 0 {
            self.timeout_ticks += write_ticks + allowance + self.random.below(allowance);
        }
    }

    /// Gives the other voters as long as a successor needed to write its vote. This node's disk may be much faster, and
    /// its campaign would depose the successor.
    pub(crate) fn wait_for_voters(&mut self, write_ticks: usize) {
        self.timeout_ticks += write_allowance(write_ticks).min(WRITE_ALLOWANCE_TICKS_MAX);
    }

    /// Picks a random timeout for the next campaign.
    pub(crate) fn randomize_timeout(&mut self) {
        self.timeout_ticks = if self.hastened_ticks > 0 {
            self.retry_ticks + self.random.below(self.retry_ticks)
        } else {
            self.min_ticks + self.random.below(self.max_ticks - self.min_ticks)
        };
    }

    /// Postpones a hastened campaign after this node granted another node's pre-vote, to give that node time to win.
    pub(crate) fn defer_to_candidate(&mut self, elapsed_ticks: usize) {
        if self.hastened_ticks > 0 {
            self.randomize_timeout();
            self.timeout_ticks += elapsed_ticks;
        }
    }

    /// Shortens the timeout because the leader is probably dead. `rank` is this node's position among the nodes that
    /// may be doing the same. The others give the first one time to win, because two simultaneous
    /// candidates would cost a whole election timeout.
    pub(crate) fn hasten(&mut self, rank: usize) {
        self.hastened_ticks = self.max_ticks;
        self.timeout_ticks = (1 + 3 * rank + self.random.below(2)).min(self.min_ticks);
    }
}
