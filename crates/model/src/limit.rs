//! Numbers of the API of WSFC in which 0xFFFFFFFF is no number: forever, all, never, or what else has no limit.

use std::time::Duration;

/// The number that stands for none.
pub const NONE: u32 = 0xFFFF_FFFF;

/// The number, or `None` where it has none.
pub fn from_number(number: u32) -> Option<u32> {
    (number != NONE).then_some(number)
}

pub fn to_number(limit: Option<u32>) -> u32 {
    limit.unwrap_or(NONE)
}

/// A length of time as such a number; a longer one than there are numbers is the longest.
pub fn milliseconds(time: Duration) -> u32 {
    u32::try_from(time.as_millis()).unwrap_or(NONE).min(NONE - 1)
}
