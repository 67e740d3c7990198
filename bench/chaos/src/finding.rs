//! What a run can find.

use clap::ValueEnum;

/// The stable names of findings, which the report prints in kebab case.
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
    ArchiveIsIncomplete,
    Panic,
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
