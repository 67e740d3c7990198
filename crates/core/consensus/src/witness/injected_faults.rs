//! Deliberate violations of the witness rules, with which the simulator proves that it would detect them. Never set by
//! the service.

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
