//! Switches that each break one rule on purpose, so that a simulation can prove that it detects the violation. They are
//! compiled only with the feature `fault-injection`.

/// Evaluates a condition on the injected faults. Without the feature `fault-injection` the condition is not compiled,
/// and the result is `false`.
#[cfg(feature = "fault-injection")]
macro_rules! injected {
    ($condition:expr) => {
        $condition
    };
}
#[cfg(not(feature = "fault-injection"))]
macro_rules! injected {
    ($condition:expr) => {
        false
    };
}
pub(crate) use injected;

/// A violation of the witness rules.
#[cfg(feature = "fault-injection")]
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub enum InjectedWitnessFault {
    #[default]
    None,
    /// A leader takes the witness's vote although enough nodes are present (violates witness 1).
    AlwaysNeeded,
    /// A candidate takes the vote from the node that holds it (violates witness 2).
    HeldVoteIsStolen,
    /// A leader takes the vote although the record has a later term (violates witness 3).
    StaleLeaderGetsVote,
    /// Every leader counts the witness in its rounds (violates witness 5).
    CountedWithoutVote,
    /// Every node casts the second vote of another node (violates witness 6).
    SecondVoteIsShared,
    /// A leader creates a missing record a second time (violates witness 10).
    CreatedAgain,
    /// A leader does not request the vote while a voter with a hung disk still responds (violates witness 1).
    StalledVotersCount,
    /// A leader does not request the vote while a voter follows the log but acknowledges no round (violates witness 1).
    UnresponsiveVotersCount,
    /// A candidate campaigns again while its call to the witness is in flight (violates witness 12).
    CandidatesDoNotWait,
    /// The record is never advanced and falls behind the log (violates witness 8).
    NeverAdvanced,
    /// Leases keep their configured length, however slow the witness is (violates witness 12).
    LatencyIgnored,
    /// A witness loses its vote as soon as another is chosen, even if the new one never responds (violates witness 10).
    DroppedEarly,
}
