//! What a run can find.

use clap::ValueEnum;

/// The stable names of findings, which the list of expected failures uses in kebab case.
///
/// Each judgement has a general kind. A finding gets a specific one only if its cause was observed, so that an expected
/// failure hides no other fault with the same symptom.
#[derive(ValueEnum, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Kind {
    RunsTwice,
    AddressAnswersTwice,
    MajorityDoesNotServe,
    NoRecovery,
    PauseRestartsProcess,
    StatusIsFalse,
    StartInMaintenance,
    RestoreFails,
    NotLinearizable,
    CommitLost,
    Panic,

    // A cause of `RestoreFails`.
    RestoreFailsAfterTaskRun,
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Finding {
    pub kind: Kind,
    pub detail: String,
}

impl Finding {
    pub fn new(kind: Kind, detail: impl Into<String>) -> Finding {
        Finding { kind, detail: detail.into() }
    }
}
