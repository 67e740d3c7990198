//! Names and wording of the service's assessment, which all interfaces share.

use crate::client::{Assessment, Freshness, Problem};

impl Freshness {
    /// Returns the name in JSON and in metrics, such as `no_quorum`.
    pub fn name(self) -> String {
        self.as_str_name().trim_start_matches("FRESHNESS_").to_ascii_lowercase()
    }

    /// Says why states may be out of date. `node` names the node that has answered.
    pub fn reason(self, node: &str) -> String {
        match self {
            Freshness::Unspecified => format!("{node} runs a version that does not tell"),
            Freshness::Current => format!("{node} is up to date"),
            Freshness::NoQuorum => format!("{node} sees no leader with a majority"),
            Freshness::NoLeases => {
                "no node gets a lease, so no group runs; check that UDP passes between the nodes".into()
            }
            Freshness::Restarted => format!("{node} has restarted, and has not joined yet"),
            Freshness::NotMember => format!("{node} is not a member of the cluster now"),
            Freshness::NoLease => format!("{node} has no lease, so it runs no group"),
            Freshness::Behind => format!("{node} does not keep up with the log"),
        }
    }
}

impl Assessment {
    /// Returns whether everything is known to run as expected.
    pub fn is_healthy(&self) -> bool {
        self.freshness() == Freshness::Current && self.problems.is_empty()
    }
}

impl Problem {
    pub fn new(kind: &str, name: &str, state: &str, cause: &str) -> Problem {
        Problem { kind: kind.into(), name: name.into(), state: state.into(), cause: cause.trim_end_matches('.').into() }
    }
}
