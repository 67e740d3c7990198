//! Links the extra voter to the leases (witness 5): decides from when its vote counts in lease rounds, and when no
//! lease depends on it any more, so that it can be returned.

use crate::injected_faults::injected;
use cluster_state::State;
#[cfg(feature = "fault-injection")]
use consensus::InjectedWitnessFault;
use consensus::io::{ExtraVote, Status};
use membership::input::{ExtraVoter, ExtraVoterAck};
use membership::timing::removal_due;
use model::BootTime;

/// Time for which the leader must have needed the vote before rounds count it. A vote that is only used for a change of
/// voters is returned sooner, so no lease depends on it and the loss of its holder costs nothing. Such changes take
/// longer with more than two voting nodes, or on a busy machine.
const COUNT_AFTER_MS: u64 = 100;

fn count_after_ms(status: &Status, state: &State) -> u64 {
    match status.voters.nodes().count() {
        0..=2 => COUNT_AFTER_MS,
        _ => COUNT_AFTER_MS.max(state.members().lease_ms * 3 / 10),
    }
}

#[derive(Default)]
pub(crate) struct WitnessLink {
    /// When this leader acquired the vote. `used_since` is when it started to need it.
    held_since: Option<BootTime>,
    used_since: Option<BootTime>,
    /// The last time at which a lease may have been granted on the strength of this vote.
    last_counted_at: Option<BootTime>,
    #[cfg(feature = "fault-injection")]
    fault: InjectedWitnessFault,
}

/// Result of one update.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) struct WitnessView {
    pub extra: Option<ExtraVoter>,
    /// The vote should be returned.
    pub should_return: bool,
}

impl WitnessLink {
    #[cfg(feature = "fault-injection")]
    pub(crate) fn inject_fault(&mut self, fault: InjectedWitnessFault) {
        self.fault = fault;
    }

    pub(crate) fn update(&mut self, now: BootTime, status: &Status, state: &State) -> WitnessView {
        let Some(voter) = status.voters.voters.iter().copied().find(|voter| voter.is_extra()) else {
            *self = WitnessLink {
                #[cfg(feature = "fault-injection")]
                fault: self.fault,
                ..WitnessLink::default()
            };
            return WitnessView::default();
        };
        let vote = status.extra.vote;
        if voter.second_of().is_some() {
            let ack = (vote != ExtraVote::None).then_some(ExtraVoterAck::SecondVote);
            return WitnessView { extra: Some(ExtraVoter { voter, ack }), should_return: false };
        }
        let (is_needed, was_free) = match vote {
            ExtraVote::None => {
                (self.held_since, self.last_counted_at) = (None, None);
                (false, true)
            }
            ExtraVote::Spare { was_free } => (false, was_free),
            ExtraVote::InUse { was_free } => (true, was_free),
        };
        if vote != ExtraVote::None && self.held_since.is_none() {
            // If the vote was taken from another node, that node's leases may still depend on it.
            (self.held_since, self.last_counted_at) = (Some(now), (!was_free).then_some(now));
        }
        self.used_since = self.used_since.filter(|_| is_needed).or(is_needed.then_some(now));
        let acked_since = if was_free { BootTime(0) } else { self.held_since.unwrap_or(now) };
        let delay_ms = count_after_ms(status, state);
        let is_counted = self.used_since.is_some_and(|since| now >= since.plus_ms(delay_ms));
        let mut ack = is_counted.then_some(ExtraVoterAck::Witness(acked_since));
        if ack.is_some() {
            self.last_counted_at = Some(now);
        }
        if injected!(self.fault == InjectedWitnessFault::CountedWithoutVote) {
            ack = ack.or(Some(ExtraVoterAck::Witness(BootTime(0))));
        }
        let is_spare = vote != ExtraVote::None && !is_needed;
        let has_dependent_leases = self
            .last_counted_at
            .is_some_and(|last_counted_at| now <= removal_due(last_counted_at, longest_lease_ms(state)));
        let should_return = is_spare && !has_dependent_leases;
        WitnessView { extra: Some(ExtraVoter { voter, ack }), should_return }
    }
}

/// Returns the longest lease of any incarnation, including one in a hand-over.
fn longest_lease_ms(state: &State) -> u64 {
    let members = state.members();
    let own = members.hand_over_leases.iter().map(|(_, _, longest_ms)| *longest_ms);
    own.fold(members.longest_lease_ms, u64::max)
}

#[cfg(test)]
mod tests {
    use super::*;
    use consensus::io::{ExtraVoterStatus, Voters};
    use model::{NodeId, VoterId};

    fn at(ms: u64) -> BootTime {
        BootTime(0).plus_ms(ms)
    }

    fn status(voter: VoterId, vote: ExtraVote) -> Status {
        Status {
            voters: Voters { voters: vec![voter], ..Voters::default() },
            extra: ExtraVoterStatus { vote, ..ExtraVoterStatus::default() },
            ..Status::default()
        }
    }

    struct Fixture(WitnessLink);

    impl Fixture {
        fn update(&mut self, ms: u64, vote: ExtraVote) -> (Option<ExtraVoterAck>, bool) {
            let view = self.0.update(at(ms), &status(VoterId::witness(3, 1), vote), &State::empty());
            (view.extra.unwrap().ack, view.should_return)
        }
    }

    #[test]
    fn taken_over_vote_waits_for_earlier_leases() {
        let mut fixture = Fixture(WitnessLink::default());
        assert_eq!(fixture.update(5_000, ExtraVote::None), (None, false));
        assert_eq!(fixture.update(6_000, ExtraVote::InUse { was_free: false }), (None, false));
        assert_eq!(
            fixture.update(6_100, ExtraVote::InUse { was_free: false }),
            (Some(ExtraVoterAck::Witness(at(6_000))), false)
        );
        assert_eq!(fixture.update(6_110, ExtraVote::Spare { was_free: false }), (None, false));
        assert_eq!(fixture.update(8_000, ExtraVote::None), (None, false));
        fixture.update(9_000, ExtraVote::InUse { was_free: true });
        assert_eq!(
            fixture.update(9_100, ExtraVote::InUse { was_free: true }),
            (Some(ExtraVoterAck::Witness(at(0))), false)
        );
    }

    #[test]
    fn vote_is_returned_when_no_lease_depends_on_it() {
        let mut fixture = Fixture(WitnessLink::default());
        let (given, spare) = (ExtraVote::InUse { was_free: true }, ExtraVote::Spare { was_free: true });
        fixture.update(1_000, given);
        assert!(fixture.update(1_010, spare).1, "it was only needed for a moment");
        fixture.update(2_000, ExtraVote::None);
        fixture.update(3_000, given);
        fixture.update(3_100, given);
        let due = removal_due(at(3_100), longest_lease_ms(&State::empty()));
        assert!(!fixture.update(due.0 / 1_000_000, spare).1);
        assert!(fixture.update(due.0 / 1_000_000 + 1, spare).1);
    }

    #[test]
    fn second_vote_follows_its_node() {
        let voter = VoterId::second(VoterId { node: NodeId(4), storage: 2 });
        let update = |vote| WitnessLink::default().update(at(9), &status(voter, vote), &State::empty());
        assert_eq!(update(ExtraVote::None).extra, Some(ExtraVoter { voter, ack: None }));
        let spare = update(ExtraVote::Spare { was_free: false });
        assert_eq!(
            spare,
            WitnessView {
                extra: Some(ExtraVoter { voter, ack: Some(ExtraVoterAck::SecondVote) }),
                should_return: false
            }
        );
    }
}
