//! `Generic Script`: an executable that is called with the name of an entry point.

use crate::built_in::BuiltInType;
use crate::declarations::{Data, Proof, Runs, Safeguards, SecretRule, Serving, StopCase, StopProof};
use crate::leftover::{LEFTOVER, LEFTOVER_PROPERTY, Leftover, LeftoverRule, ResourceSettings};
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
..BuiltInType::new("Generic Script", "generic-script", SAFEGUARDS)
};

const SAFEGUARDS: Safeguards = Safeguards {
    stop_proof: StopProof { runs: Runs::Anywhere, leftover: LeftoverRule::Depends(leftover), cases: STOP_CASES },
    data: Data::Unknown("the script or agent decides"),
    secrets: SecretRule::none("it has only the properties that you add", &["Leftover", "ScriptFilepath"]),
    serving: Serving::OwnCheck,
};

pub(crate) const HARMLESS: StopCase = StopCase {
    example: &[(LEFTOVER, "harmless")],
    remains: "something of which a second copy does no harm",
    proof: Proof::TerminateOrTimer,
};

/// OCF agents have the same.
pub(crate) const STOP_CASES: &[StopCase] = &[
    StopCase::usually("what another daemon runs for it", Proof::TerminateOrOff),
    HARMLESS,
    StopCase { example: &[(LEFTOVER, "none")], remains: "nothing", proof: Proof::Processes },
    StopCase {
        example: &[(LEFTOVER, "exclusive")],
        remains: "a mount, a disk, an address",
        proof: Proof::TerminateOrOff,
    },
];

fn leftover(resource: &ResourceSettings<'_>) -> Leftover {
    resource.declared().unwrap_or(Leftover::Service)
}
