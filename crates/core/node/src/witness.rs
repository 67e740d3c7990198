//! The vote of the one that is no node, and the leases (witness 5): from when on rounds count it, and when nothing rests on it any more.

use cluster_state::State;
use consensus::BrokenWitness;
use consensus::io::{Status, Word};
use membership::input::{ExtraVoter, Speaks};
use membership::timing::removal_due;
use model::BootTime;

/// Votes that only change hands, for a change of the voters, are over sooner: then no lease rests on this one, and the loss of who has it costs
/// nothing. That takes more than two voting nodes, and a busy machine longer.
const LENT_AFTER_MS: u64 = 100;

fn lent_after_ms(status: &Status, state: &State) -> u64 {
    match status.voters.nodes().count() {
        0..=2 => LENT_AFTER_MS,
        _ => LENT_AFTER_MS.max(state.members().lease_ms * 3 / 10),
    }
}

#[derive(Default)]
pub(crate) struct WitnessLink {
    /// Since when this leader has the vote, and since when it has needed it.
    had_since: Option<BootTime>,
    used_since: Option<BootTime>,
    /// When a lease may last have come to rest on it.
    lent: Option<BootTime>,
    broken: BrokenWitness,
}

/// What follows at one moment.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) struct WitnessView {
    pub extra: Option<ExtraVoter>,
    /// The vote is to be given back.
    pub is_free: bool,
}

impl WitnessLink {
    pub(crate) fn break_rules(&mut self, broken: BrokenWitness) {
        self.broken = broken;
    }

    pub(crate) fn look(&mut self, now: BootTime, status: &Status, state: &State) -> WitnessView {
        let Some(voter) = status.voters.voters.iter().copied().find(|voter| voter.is_extra()) else {
            *self = WitnessLink { broken: self.broken, ..WitnessLink::default() };
            return WitnessView::default();
        };
        let word = status.extra.word;
        if voter.second_of().is_some() {
            let speaks = (word != Word::None).then_some(Speaks::AsThisNode);
            return WitnessView { extra: Some(ExtraVoter { voter, speaks }), is_free: false };
        }
        let (is_needed, was_free) = match word {
            Word::None => {
                (self.had_since, self.lent) = (None, None);
                (false, true)
            }
            Word::Spare { was_free } => (false, was_free),
            Word::Given { was_free } => (true, was_free),
        };
        if word != Word::None && self.had_since.is_none() {
            // Who took it from somebody has leases of his to wait for.
            (self.had_since, self.lent) = (Some(now), (!was_free).then_some(now));
        }
        self.used_since = self.used_since.filter(|_| is_needed).or(is_needed.then_some(now));
        let lower = if was_free { BootTime(0) } else { self.had_since.unwrap_or(now) };
        let lent_after_ms = lent_after_ms(status, state);
        let is_lent = self.used_since.is_some_and(|since| now >= since.plus_ms(lent_after_ms));
        let mut speaks = is_lent.then_some(Speaks::Since(lower));
        if speaks.is_some() {
            self.lent = Some(now);
        }
        if self.broken == BrokenWitness::AnybodyCountsIt {
            speaks = speaks.or(Some(Speaks::Since(BootTime(0))));
        }
        let is_spare = word != Word::None && !is_needed;
        let rests = self.lent.is_some_and(|lent| now <= removal_due(lent, longest_lease_ms(state)));
        let is_free = is_spare && !rests;
        WitnessView { extra: Some(ExtraVoter { voter, speaks }), is_free }
    }
}

/// Of any incarnation, one that hands over included.
fn longest_lease_ms(state: &State) -> u64 {
    let members = state.members();
    let own = members.own_leases.iter().map(|(_, _, longest_ms)| *longest_ms);
    own.fold(members.longest_lease_ms, u64::max)
}

#[cfg(test)]
mod tests {
    use super::*;
    use consensus::io::{ExtraStatus, Voters};
    use model::{NodeId, VoterId};

    fn at(ms: u64) -> BootTime {
        BootTime(0).plus_ms(ms)
    }

    fn status(voter: VoterId, word: Word) -> Status {
        Status {
            voters: Voters { voters: vec![voter], ..Voters::default() },
            extra: ExtraStatus { word, ..ExtraStatus::default() },
            ..Status::default()
        }
    }

    struct Bench(WitnessLink);

    impl Bench {
        fn look(&mut self, ms: u64, word: Word) -> (Option<Speaks>, bool) {
            let view = self.0.look(at(ms), &status(VoterId::witness(3, 1), word), &State::empty());
            (view.extra.unwrap().speaks, view.is_free)
        }
    }

    #[test]
    fn leases_that_rest_on_a_vote_that_was_taken_over_are_waited_for() {
        let mut bench = Bench(WitnessLink::default());
        assert_eq!(bench.look(5_000, Word::None), (None, false));
        assert_eq!(bench.look(6_000, Word::Given { was_free: false }), (None, false));
        assert_eq!(bench.look(6_100, Word::Given { was_free: false }), (Some(Speaks::Since(at(6_000))), false));
        assert_eq!(bench.look(6_110, Word::Spare { was_free: false }), (None, false));
        assert_eq!(bench.look(8_000, Word::None), (None, false));
        bench.look(9_000, Word::Given { was_free: true });
        assert_eq!(bench.look(9_100, Word::Given { was_free: true }), (Some(Speaks::Since(at(0))), false));
    }

    #[test]
    fn the_vote_is_given_back_when_no_lease_rests_on_it() {
        let mut bench = Bench(WitnessLink::default());
        let (given, spare) = (Word::Given { was_free: true }, Word::Spare { was_free: true });
        bench.look(1_000, given);
        assert!(bench.look(1_010, spare).1, "it was only needed for a moment");
        bench.look(2_000, Word::None);
        bench.look(3_000, given);
        bench.look(3_100, given);
        let due = removal_due(at(3_100), longest_lease_ms(&State::empty()));
        assert!(!bench.look(due.0 / 1_000_000, spare).1);
        assert!(bench.look(due.0 / 1_000_000 + 1, spare).1);
    }

    #[test]
    fn a_second_vote_says_what_its_node_says() {
        let voter = VoterId::second(VoterId { node: NodeId(4), storage: 2 });
        let look = |word| WitnessLink::default().look(at(9), &status(voter, word), &State::empty());
        assert_eq!(look(Word::None).extra, Some(ExtraVoter { voter, speaks: None }));
        let spare = look(Word::Spare { was_free: false });
        assert_eq!(
            spare,
            WitnessView { extra: Some(ExtraVoter { voter, speaks: Some(Speaks::AsThisNode) }), is_free: false }
        );
    }
}
