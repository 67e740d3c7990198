//! Brings the log's configuration to what the state says, one change at a time (policies 14).
//!
//! A change that is in the log takes effect, however late and whatever has happened since. So a node that is down loses its vote only when
//! the others can bear another loss without it: another node or the extra voter (`extra`) has the vote first.

mod extra;

pub(crate) use extra::holds_majority;

use cluster_state::State;
use cluster_state::votes::{Elector, Electorate};
use consensus::io::{Status, VoterChange, Voters};
use model::{BootTime, VOTES_MOST, VoterId};

/// How far a learner may be behind when it is promoted.
const CAUGHT_UP_ENTRIES: u64 = 64;
/// A node that is only started again keeps its vote.
const GONE_AFTER_MS: u64 = 5_000;
/// Between two looks of the leader: at a state that has changed, and at the same one.
const LOOK_AGAIN_MS: u64 = 25;
const SAME_AGAIN_MS: u64 = 250;

/// What the leader has to do next for the voters.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum VoterStep {
    Change(VoterChange),
    /// The leader itself is to go: lead no longer, first.
    TransferTo(VoterId),
    /// The witness is to vote: find its place, first.
    Introduce(VoterId),
}

/// Who is to vote, and since when that is so.
#[derive(Default)]
pub(crate) struct VoteTargets {
    targets: Vec<VoterId>,
    since: BootTime,
    looked: BootTime,
    /// At the state of this index.
    seen: u64,
}

impl VoteTargets {
    /// To be called by the leader again and again.
    pub(crate) fn plan(&mut self, now: BootTime, me: VoterId, state: &State, status: &Status) -> Option<VoterStep> {
        let rests_ms = if state.index() == self.seen { SAME_AGAIN_MS } else { LOOK_AGAIN_MS };
        if now < self.looked.plus_ms(rests_ms) {
            return None;
        }
        (self.looked, self.seen) = (now, state.index());
        self.plan_for(now, me, &state.electorate(), status)
    }

    fn plan_for(&mut self, now: BootTime, me: VoterId, nodes: &Electorate, status: &Status) -> Option<VoterStep> {
        let voters: Vec<VoterId> = status.voters.nodes().collect();
        let targets = choose(me, nodes, &voters);
        if targets != self.targets {
            (self.targets, self.since) = (targets, now);
        }
        plan_voters(me, nodes, &self.targets, status, now >= self.since.plus_ms(GONE_AFTER_MS))
    }
}

/// The nodes that should vote: all that may, as long as they are not too many. Then those that are there, with an equal share for sites and
/// racks; who votes already, and above all who leads, rather than another one.
fn choose(me: VoterId, nodes: &Electorate, voters: &[VoterId]) -> Vec<VoterId> {
    let mut left: Vec<&Elector> = nodes.nodes.iter().filter(|elector| elector.may_vote).collect();
    if left.is_empty() {
        return voters.to_vec();
    }
    if !nodes.is_chosen || left.len() <= VOTES_MOST {
        let there = left.iter().filter(|elector| elector.is_there).count();
        // Two with a third vote are as few as it takes to bear a loss.
        let follows = nodes.is_dynamic && there >= 2;
        return left.iter().filter(|elector| !follows || elector.is_there).map(|elector| elector.voter).collect();
    }
    let mut chosen: Vec<&Elector> = Vec::new();
    while chosen.len() < VOTES_MOST {
        let sharing = |same: &dyn Fn(&Elector) -> bool| chosen.iter().filter(|other| same(other)).count();
        let best = (0..left.len()).min_by_key(|at| {
            let elector = left[*at];
            let in_site = sharing(&|other| other.place.0 == elector.place.0);
            let in_rack = sharing(&|other| other.place.1.is_some() && other.place.1 == elector.place.1);
            let (leads, votes) = (elector.voter == me, voters.contains(&elector.voter));
            (!elector.is_there, in_site, in_rack, !leads, !votes, elector.voter)
        });
        chosen.push(left.remove(best.expect("there are more than votes")));
    }
    let mut chosen: Vec<VoterId> = chosen.iter().map(|elector| elector.voter).collect();
    chosen.sort_unstable();
    chosen
}

/// The next step from `status` towards `targets`, if any. `is_settled`: they have been the same for a while.
fn plan_voters(
    me: VoterId,
    nodes: &Electorate,
    targets: &[VoterId],
    status: &Status,
    is_settled: bool,
) -> Option<VoterStep> {
    let Voters { learners, outgoing, .. } = &status.voters;
    if !outgoing.is_empty() {
        return None;
    }
    let voters: Vec<VoterId> = status.voters.nodes().collect();
    let elector = |voter: &VoterId| nodes.nodes.iter().find(|elector| elector.voter == *voter);
    let is_there = |voter: &VoterId| elector(voter).is_some_and(|elector| elector.is_there);
    if let Some(orphan) = extra::second_vote(status).filter(|(_, of)| *of != me && !is_there(of)) {
        return Some(VoterStep::Change(VoterChange::Remove(orphan.0)));
    }
    let reached = |voter: &VoterId| status.progress.iter().find(|(other, _)| other == voter).map_or(0, |(_, has)| *has);
    // One that has never answered has nothing of a short log either: after forced quorum the state takes dead nodes for living ones yet.
    let has_caught_up = |has: u64| has > 0 && has + CAUGHT_UP_ENTRIES >= status.last_index;
    let is_ready = |voter: &&VoterId| is_there(voter) && has_caught_up(reached(voter));
    let take_away = |change: VoterChange, whose: VoterId| {
        // While the leadership is on its way nothing can be proposed: never to one that cannot take it.
        let heir = || voters.iter().find(|voter| **voter != me && targets.contains(voter) && is_ready(voter));
        if whose == me { heir().map(|heir| VoterStep::TransferTo(*heir)) } else { Some(VoterStep::Change(change)) }
    };
    if let Some(&evicted) = voters.iter().chain(learners).find(|voter| elector(voter).is_none()) {
        return take_away(VoterChange::Remove(evicted), evicted);
    }
    let all = nodes.nodes.iter().map(|elector| elector.voter);
    if let Some(new) = all.into_iter().find(|voter| !voters.contains(voter) && !learners.contains(voter)) {
        return Some(VoterStep::Change(VoterChange::AddLearner(new)));
    }
    let missing = || targets.iter().filter(|voter| !voters.contains(voter));
    // One more than there are to be: who takes over has the vote before the other one loses it.
    if let Some(ready) = missing().find(is_ready).filter(|_| voters.len() <= VOTES_MOST || !nodes.is_chosen) {
        // Where nothing is amiss no vote is moved for a while.
        let waits = voters.len() == VOTES_MOST && !is_settled;
        // With it in the way, the loss of the one that has it would leave no majority of the others.
        let first = extra::second_vote(status).map(|(second, _)| VoterChange::Remove(second));
        let change = first.unwrap_or(VoterChange::AddVoter(*ready));
        return (!waits).then_some(VoterStep::Change(change));
    }
    let spare = || voters.iter().filter(|voter| !targets.contains(voter));
    let spare = spare().find(|voter| !is_there(voter)).or_else(|| spare().next()).copied();
    let may_go = |spare: &VoterId| {
        let is_gone = nodes.is_dynamic && !is_there(spare) && is_settled;
        is_gone || voters.len() > VOTES_MOST || elector(spare).is_some_and(|spare| !spare.may_vote)
    };
    let Some(spare) = spare.filter(may_go) else { return extra::plan(me, nodes, status, None) };
    // Who makes the rest a majority votes before.
    let left = voters.len() - 1;
    if extra::is_awaited(nodes, status, left) || left == 1 && extra::is_missed(status) {
        return None;
    }
    // With one vote too many among so few, what is left would need it forever: it goes while the node can still agree to that.
    let can_agree = is_there(&spare) || left == 1 && extra::is_witness_spared(status);
    let first = extra::plan(me, nodes, status, Some(spare)).filter(|step| extra::adds(step) || can_agree);
    first.or_else(|| take_away(VoterChange::AddLearner(spare), spare))
}

#[cfg(test)]
mod tests;
