//! `Generic Script`: an executable that is called with the name of an entry point.

use crate::built_in::BuiltInType;
use crate::leftover::{LEFTOVER_PROPERTY, Leftover, LeftoverRule, ResourceSettings};
use model::property::Range;
use model::property::row::{dword, text};
use model::release::{TERMINATE_TIMEOUT, TERMINATE_TIMEOUT_MS};

pub const TYPE: BuiltInType = BuiltInType {
    private: &[text("ScriptFilepath", "the executable to call").required()],
    optional: &[LEFTOVER_PROPERTY, dword(
        TERMINATE_TIMEOUT,
        TERMINATE_TIMEOUT_MS as u64,
        Range::Any,
        "timeout for `terminate` when the node releases all its resources; 0 for a script that starts nothing outside its own processes",
    )
    .unit("ms")],
    can_be_copied: true,
..BuiltInType::new("Generic Script", "generic-script", LeftoverRule::Depends(leftover))
};

fn leftover(resource: &ResourceSettings<'_>) -> Leftover {
    resource.declared().unwrap_or(Leftover::Service)
}
