//! `Primary Role` and `Standby Role`: tie a group to the primary copy of a replicated resource, or to a standby.
//!
//! No resource host runs them. The state machine derives their states from that of the copy on their owner.

use crate::built_in::BuiltInType;
use crate::leftover::{Leftover, LeftoverRule};
use model::Version;

pub const PRIMARY_TYPE: BuiltInType = role("Primary Role", "primary-role");
pub const STANDBY_TYPE: BuiltInType = role("Standby Role", "standby-role");

const fn role(name: &'static str, implementation: &'static str) -> BuiltInType {
    BuiltInType {
        level: Version::THIRD.level,
        ..BuiltInType::new(name, implementation, LeftoverRule::Always(Leftover::Nothing))
    }
}
