//! Rules of the witness to break, so that the simulator can prove that it would see it. Never set by the service.

#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub enum InjectedWitnessFault {
    #[default]
    None,
    /// A leader takes its vote although enough nodes are there (against witness 1).
    AlwaysNeeded,
    /// Its vote is taken from the node that has it (against witness 2).
    HeldVoteIsStolen,
    /// A leader takes its vote although there was a later one (against witness 3).
    StaleLeaderGetsVote,
    /// Every leader counts it in its rounds (against witness 5).
    CountedWithoutVote,
    /// Every node speaks for the second vote of another one (against witness 6).
    SecondVoteIsShared,
    /// A leader creates a missing record a second time (against witness 10).
    CreatedAgain,
    /// A leader does not ask for the vote while a voter whose disk hangs still answers (against witness 1).
    StalledVotersCount,
    /// Nor while a voter follows the log and answers no round (against witness 1).
    UnresponsiveVotersCount,
    /// A candidate campaigns again while its call to the witness is under way (against witness 12).
    CandidatesDoNotWait,
    /// The record stays behind the log (against witness 8).
    NeverAdvanced,
    /// Leases stay as short as they are set, however slow it is (against witness 12).
    LatencyIgnored,
    /// It loses its vote as soon as another is chosen, even if that one never answers (against witness 10).
    DroppedEarly,
}
