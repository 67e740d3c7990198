//! Conversions for WSFC API numbers in which 0xFFFFFFFF means "no limit": forever, all or never.

use std::time::Duration;

/// The value that means "no limit".
pub const NONE: u32 = 0xFFFF_FFFF;

/// Returns the limit, or `None` for [`NONE`].
pub fn from_number(number: u32) -> Option<u32> {
    (number != NONE).then_some(number)
}

pub fn to_number(limit: Option<u32>) -> u32 {
    limit.unwrap_or(NONE)
}

/// Converts a duration to milliseconds, saturating at the largest value that is not [`NONE`].
pub fn milliseconds(time: Duration) -> u32 {
    u32::try_from(time.as_millis()).unwrap_or(NONE).min(NONE - 1)
}
