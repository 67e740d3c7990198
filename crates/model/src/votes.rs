//! How many nodes vote.

/// More votes make nothing safer, and every write and every lease slower. The others follow, and one of them takes a lost vote.
pub const VOTERS_MAX: usize = 7;
