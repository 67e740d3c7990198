//! Timing constants of a node: tick length, and Raft election and heartbeat intervals.

use model::VoterId;

/// Ticks per lease length, chosen so that an election ends well before a healthy node's lease expires (decision 0002).
const TICKS_PER_LEASE: u64 = 20;
const TICK_MS_MIN: u64 = 10;
const TICK_MS_MAX: u64 = 100;
/// Tick length until the state is known: a twentieth of the default lease length.
pub const INITIAL_TICK_MS: u64 = 50;

const ELECTION_TICKS_MIN: usize = 6;
const ELECTION_TICKS_MAX: usize = 10;
/// Interval between the Raft heartbeats of a leader.
pub const HEARTBEAT_TICKS: usize = 2;
const APPEND_BYTES_MAX: u64 = 1 << 20;
const APPENDS_IN_FLIGHT: usize = 256;

pub fn tick_ms(lease_ms: u64) -> u64 {
    (lease_ms / TICKS_PER_LEASE).clamp(TICK_MS_MIN, TICK_MS_MAX)
}

/// Returns the Raft configuration. `seed` must differ for each incarnation of each node, so that nodes do not campaign
/// in lockstep.
pub fn consensus_config(me: VoterId, seed: u64, has_never_voted: bool) -> consensus::Config {
    consensus::Config {
        me,
        election_ticks_min: ELECTION_TICKS_MIN,
        election_ticks_max: ELECTION_TICKS_MAX,
        heartbeat_ticks: HEARTBEAT_TICKS,
        seed,
        max_message_bytes: APPEND_BYTES_MAX,
        max_inflight: APPENDS_IN_FLIGHT,
        has_never_voted,
    }
}
