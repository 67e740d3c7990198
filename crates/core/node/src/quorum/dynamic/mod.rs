//! Brings the log's configuration to what the state says, one change at a time (policies 14).
//!
//! A change that is in the log takes effect, however late and whatever has happened since. So a node that is down loses its vote only when
//! the others can bear another loss without it: another node or the extra voter (`extra`) has the vote first.

mod extra_voter;

pub(crate) use extra_voter::is_needed_for_quorum;

use cluster_state::State;
use cluster_state::view::quorum_votes::{Elector, Electorate};
use consensus::io::{Status, VoterChange, Voters};
use model::{BootTime, VOTERS_MAX, VoterId};

/// How far a learner may be behind when it is promoted.
const CAUGHT_UP_ENTRIES: u64 = 64;
/// A node that is only started again keeps its vote.
const VOTE_GRACE_MS: u64 = 5_000;
/// Between two looks of the leader: at a state that has changed, and at the same one.
const REPLAN_MS: u64 = 25;
const REPLAN_UNCHANGED_MS: u64 = 250;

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
pub(crate) struct VoterPlanner {
    targets: Vec<VoterId>,
    since: BootTime,
    planned_at: BootTime,
    /// At the state of this index.
    planned_index: u64,
}

impl VoterPlanner {
    /// To be called by the leader again and again.
    pub(crate) fn plan(&mut self, now: BootTime, me: VoterId, state: &State, status: &Status) -> Option<VoterStep> {
        let interval_ms = if state.index() == self.planned_index { REPLAN_UNCHANGED_MS } else { REPLAN_MS };
        if now < self.planned_at.plus_ms(interval_ms) {
            return None;
        }
        (self.planned_at, self.planned_index) = (now, state.index());
        self.plan_for(now, me, &state.electorate(), status)
    }

    fn plan_for(&mut self, now: BootTime, me: VoterId, nodes: &Electorate, status: &Status) -> Option<VoterStep> {
        let voters: Vec<VoterId> = status.voters.nodes().collect();
        let targets = choose_voters(me, nodes, &voters);
        if targets != self.targets {
            (self.targets, self.since) = (targets, now);
        }
        plan_voters(me, nodes, &self.targets, status, now >= self.since.plus_ms(VOTE_GRACE_MS))
    }
}

/// The nodes that should vote: all that may, as long as they are not too many. Then those that are there, with an equal share for sites and
/// racks; who votes already, and above all who leads, rather than another one.
fn choose_voters(me: VoterId, nodes: &Electorate, voters: &[VoterId]) -> Vec<VoterId> {
    let mut candidates: Vec<&Elector> = nodes.nodes.iter().filter(|elector| elector.may_vote).collect();
    if candidates.is_empty() {
        return voters.to_vec();
    }
    if !nodes.assigns_votes || candidates.len() <= VOTERS_MAX {
        let up_count = candidates.iter().filter(|elector| elector.is_active).count();
        // Two with a third vote are as few as it takes to bear a loss.
        let only_up_nodes = nodes.is_dynamic && up_count >= 2;
        return candidates
            .iter()
            .filter(|elector| !only_up_nodes || elector.is_active)
            .map(|elector| elector.voter)
            .collect();
    }
    let mut chosen: Vec<&Elector> = Vec::new();
    while chosen.len() < VOTERS_MAX {
        let sharing = |same: &dyn Fn(&Elector) -> bool| chosen.iter().filter(|other| same(other)).count();
        let best = (0..candidates.len()).min_by_key(|at| {
            let elector = candidates[*at];
            let in_site = sharing(&|other| other.fault_domains.0 == elector.fault_domains.0);
            let in_rack =
                sharing(&|other| other.fault_domains.1.is_some() && other.fault_domains.1 == elector.fault_domains.1);
            let (is_leader, is_voter) = (elector.voter == me, voters.contains(&elector.voter));
            (!elector.is_active, in_site, in_rack, !is_leader, !is_voter, elector.voter)
        });
        chosen.push(candidates.remove(best.expect("there are more than votes")));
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
    let is_up = |voter: &VoterId| elector(voter).is_some_and(|elector| elector.is_active);
    if let Some(orphan) = extra_voter::second_vote(status).filter(|(_, of)| *of != me && !is_up(of)) {
        return Some(VoterStep::Change(VoterChange::Remove(orphan.0)));
    }
    let matched_index =
        |voter: &VoterId| status.progress.iter().find(|(other, _)| other == voter).map_or(0, |(_, matched)| *matched);
    // One that has never answered has nothing of a short log either: after forced quorum the state takes dead nodes for living ones yet.
    let has_caught_up = |matched: u64| matched > 0 && matched + CAUGHT_UP_ENTRIES >= status.last_index;
    let is_ready = |voter: &&VoterId| is_up(voter) && has_caught_up(matched_index(voter));
    let revoke_vote = |change: VoterChange, target: VoterId| {
        // While the leadership is on its way nothing can be proposed: never to one that cannot take it.
        let next_leader = || voters.iter().find(|voter| **voter != me && targets.contains(voter) && is_ready(voter));
        if target == me {
            next_leader().map(|next_leader| VoterStep::TransferTo(*next_leader))
        } else {
            Some(VoterStep::Change(change))
        }
    };
    if let Some(&evicted) = voters.iter().chain(learners).find(|voter| elector(voter).is_none()) {
        return revoke_vote(VoterChange::Remove(evicted), evicted);
    }
    let all = nodes.nodes.iter().map(|elector| elector.voter);
    if let Some(new) = all.into_iter().find(|voter| !voters.contains(voter) && !learners.contains(voter)) {
        return Some(VoterStep::Change(VoterChange::AddLearner(new)));
    }
    let missing = || targets.iter().filter(|voter| !voters.contains(voter));
    // One more than there are to be: who takes over has the vote before the other one loses it.
    if let Some(ready) = missing().find(is_ready).filter(|_| voters.len() <= VOTERS_MAX || !nodes.assigns_votes) {
        // Where nothing is amiss no vote is moved for a while.
        let waits = voters.len() == VOTERS_MAX && !is_settled;
        // With it in the way, the loss of the one that has it would leave no majority of the others.
        let first = extra_voter::second_vote(status).map(|(second, _)| VoterChange::Remove(second));
        let change = first.unwrap_or(VoterChange::AddVoter(*ready));
        return (!waits).then_some(VoterStep::Change(change));
    }
    let surplus = || voters.iter().filter(|voter| !targets.contains(voter));
    let surplus = surplus().find(|voter| !is_up(voter)).or_else(|| surplus().next()).copied();
    let may_lose_vote = |surplus: &VoterId| {
        let is_gone = nodes.is_dynamic && !is_up(surplus) && is_settled;
        is_gone || voters.len() > VOTERS_MAX || elector(surplus).is_some_and(|surplus| !surplus.may_vote)
    };
    let Some(surplus) = surplus.filter(may_lose_vote) else { return extra_voter::plan(me, nodes, status, None) };
    // Who makes the rest a majority votes before.
    let remaining = voters.len() - 1;
    if extra_voter::is_witness_pending(nodes, status, remaining)
        || remaining == 1 && extra_voter::is_witness_unresponsive(status)
    {
        return None;
    }
    // With one vote too many among so few, what is left would need it forever: it goes while the node can still agree to that.
    let can_agree = is_up(&surplus) || remaining == 1 && extra_voter::is_witness_idle(status);
    let first =
        extra_voter::plan(me, nodes, status, Some(surplus)).filter(|step| extra_voter::adds_vote(step) || can_agree);
    first.or_else(|| revoke_vote(VoterChange::AddLearner(surplus), surplus))
}

#[cfg(test)]
mod tests;
