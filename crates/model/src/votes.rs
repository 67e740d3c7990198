//! Limit on the number of voting nodes.

/// Maximum number of voting nodes. More would add no safety, and would slow down every write and every lease. The other
/// nodes follow the log without voting, and one of them replaces a lost voter.
pub const VOTERS_MAX: usize = 7;
