//! Dynamic quorum: the leader moves the Raft configuration towards the voters that the state calls for, one change at a
//! time (policies 14).
//!
//! A change in the log takes effect however late it commits, whatever has happened since. So a node that is down loses
//! its vote only if the rest can then survive another failure: another node or the extra voter gets a vote first.

mod extra_voter;
mod lead;
mod spread;

pub(crate) use extra_voter::is_needed_for_quorum;

use cluster_state::State;
use cluster_state::view::quorum_votes::Electorate;
use consensus::io::{ExtraVote, Status, VoterChange, Voters};
use lead::LeadPlanner;
use model::{BootTime, NodeId, VOTERS_MAX, VoterId};
use spread::choose_voters;

/// Largest lag, in entries, at which a learner is promoted.
const CAUGHT_UP_ENTRIES: u64 = 64;
/// Time after which a node that is down may lose its vote. A node that merely restarts keeps it.
const VOTE_GRACE_MS: u64 = 5_000;
/// Minimum interval between two plans if the state has changed. `REPLAN_UNCHANGED_MS` applies if it has not.
const REPLAN_MS: u64 = 25;
const REPLAN_UNCHANGED_MS: u64 = 250;

/// Tells whether a node keeps pace with the log, however many entries it lacks.
type IsSteady<'a> = &'a dyn Fn(NodeId) -> bool;

/// The leader's next action to change the voters.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum VoterStep {
    Change(VoterChange),
    /// The leader is to lose its vote, or another voter stands better.
    TransferTo(VoterId),
    /// The witness is to get a vote, and its record has to be set up first.
    Introduce(VoterId),
}

/// The desired voters, and the time at which that set last changed.
#[derive(Default)]
pub(crate) struct VoterPlanner {
    targets: Vec<VoterId>,
    since: BootTime,
    planned_at: BootTime,
    /// Index of the state at the last plan.
    planned_index: u64,
    lead: LeadPlanner,
}

impl VoterPlanner {
    /// Returns the next step, if any. The leader calls this repeatedly; it is rate-limited.
    pub(crate) fn plan(
        &mut self,
        now: BootTime,
        me: VoterId,
        state: &State,
        status: &Status,
        is_steady: IsSteady<'_>,
    ) -> Option<VoterStep> {
        let interval_ms = if state.index() == self.planned_index { REPLAN_UNCHANGED_MS } else { REPLAN_MS };
        if now < self.planned_at.plus_ms(interval_ms) {
            return None;
        }
        (self.planned_at, self.planned_index) = (now, state.index());
        let nodes = state.electorate();
        let may_transfer = || state.members().hand_over_leases.is_empty();
        self.plan_for(now, me, &nodes, status, is_steady)
            .or_else(|| self.lead.plan(now, me, &nodes, status).filter(|_| may_transfer()).map(VoterStep::TransferTo))
    }

    fn plan_for(
        &mut self,
        now: BootTime,
        me: VoterId,
        nodes: &Electorate,
        status: &Status,
        is_steady: IsSteady<'_>,
    ) -> Option<VoterStep> {
        let voters: Vec<VoterId> = status.voters.nodes().collect();
        let targets = choose_voters(me, nodes, &voters, extra_voter::can_count_on_witness(nodes, status));
        if targets != self.targets {
            (self.targets, self.since) = (targets, now);
        }
        plan_voters(me, nodes, &self.targets, status, now >= self.since.plus_ms(VOTE_GRACE_MS), is_steady)
    }
}

/// Returns whether the node is due one of the free votes, which it gets once it has caught up.
pub fn awaits_vote(node: NodeId, nodes: &Electorate, status: &Status) -> bool {
    let voters: Vec<VoterId> = status.voters.nodes().collect();
    let Some(leader) = status.leader.filter(|_| voters.len() < VOTERS_MAX) else { return false };
    // Only the leader knows whether the witness answers, on which the targets depend.
    [false, true].into_iter().all(|has_witness| {
        choose_voters(leader, nodes, &voters, has_witness).iter().any(|it| it.node == node && !voters.contains(it))
    })
}

/// Returns the next step from `status` towards `targets`, if any. `is_settled` means that the targets have been stable
/// for a while.
fn plan_voters(
    me: VoterId,
    nodes: &Electorate,
    targets: &[VoterId],
    status: &Status,
    is_settled: bool,
    is_steady: IsSteady<'_>,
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
    let is_ready = |voter: &&VoterId| is_up(voter) && has_caught_up(status, voter);
    let revoke_vote = |change: VoterChange, target: VoterId| {
        // Nothing can be proposed during a leadership transfer, so only transfer to a node that can take over.
        let next_leader = || voters.iter().find(|voter| **voter != me && targets.contains(voter) && is_ready(voter));
        if target == me { next_leader().copied().map(VoterStep::TransferTo) } else { Some(VoterStep::Change(change)) }
    };
    if let Some(&evicted) = voters.iter().chain(learners).find(|voter| elector(voter).is_none()) {
        return revoke_vote(VoterChange::Remove(evicted), evicted);
    }
    let all = nodes.nodes.iter().map(|elector| elector.voter);
    if let Some(new) = all.into_iter().find(|voter| !voters.contains(voter) && !learners.contains(voter)) {
        return Some(VoterStep::Change(VoterChange::AddLearner(new)));
    }
    let missing = || targets.iter().filter(|voter| !voters.contains(voter));
    let may_vote = |voter: &&VoterId| is_ready(voter) || is_up(voter) && is_steady(voter.node);
    // Allow one voter above the maximum: the replacement gets its vote before the other node loses its own.
    if let Some(ready) = missing().find(may_vote).filter(|_| voters.len() <= VOTERS_MAX) {
        // With a full set of voters, move a vote only once the targets are stable.
        let waits = voters.len() == VOTERS_MAX && !is_settled;
        let change = promotion(*ready, status, voters.iter().filter(|voter| is_up(voter)).count());
        return (!waits).then_some(VoterStep::Change(change));
    }
    let surplus = || voters.iter().filter(|voter| !targets.contains(voter));
    let is_stopping = |voter: &VoterId| elector(voter).is_some_and(|elector| elector.is_stopping);
    // The rest may need an extra vote, and a stopping leader can neither take one nor use that of another node.
    if nodes.is_dynamic && is_stopping(&me) && !extra_voter::exists(status) && surplus().any(|voter| *voter != me) {
        let successor = voters.iter().filter(is_ready).max_by_key(|voter| matched_index(status, voter));
        return successor.map(|successor| VoterStep::TransferTo(*successor));
    }
    // Nodes that are down come first, because the others are needed to agree. A stopping leader comes after those that
    // stop too, because it cannot leave while the majority depends on its extra vote.
    let surplus = surplus().min_by_key(|it| (is_up(it), is_stopping(it), is_stopping(it) && **it == me)).copied();
    let may_lose_vote = |surplus: &VoterId| {
        // One that is up is surplus for the balance of the fault domains, which the missing voters are part of.
        let is_spare = !is_up(surplus) || missing().next().is_none();
        nodes.is_dynamic && is_settled && is_spare
            || voters.len() > VOTERS_MAX
            || elector(surplus).is_some_and(|surplus| !surplus.may_vote)
    };
    let Some(surplus) = surplus.filter(may_lose_vote) else { return extra_voter::plan(me, nodes, status, None) };
    // The voter that the rest needs for a majority must get its vote first.
    let remaining = voters.len() - 1;
    if extra_voter::awaits_witness(nodes, status, remaining) {
        return None;
    }
    // With so few voters, the rest would depend on a surplus extra vote forever. Remove it while the leaving node can
    // still agree.
    let can_agree = is_up(&surplus) || remaining == 1 && extra_voter::is_witness_idle(status);
    let first =
        extra_voter::plan(me, nodes, status, Some(surplus)).filter(|step| extra_voter::adds_vote(step) || can_agree);
    first.or_else(|| revoke_vote(VoterChange::AddLearner(surplus), surplus))
}

fn matched_index(status: &Status, voter: &VoterId) -> u64 {
    status.progress.iter().find(|(other, _)| other == voter).map_or(0, |(_, matched)| *matched)
}

/// A node that has never responded is not caught up, however short the log is. After a forced quorum, the state still
/// lists dead nodes as up.
fn has_caught_up(status: &Status, voter: &VoterId) -> bool {
    let matched = matched_index(status, voter);
    matched > 0 && matched + CAUGHT_UP_ENTRIES >= status.last_index
}

/// Returns the next change towards a vote for `learner`, while `up` of the voting nodes are up.
///
/// A second vote goes first, because the loss of its holder would leave the others without a majority. But if the
/// majority depends on it now, nothing could be committed after its removal, not even the new vote.
fn promotion(learner: VoterId, status: &Status, up: usize) -> VoterChange {
    let is_needed = 2 * up <= status.voters.nodes().count() || matches!(status.extra.vote, ExtraVote::InUse { .. });
    match extra_voter::second_vote(status) {
        Some((second, _)) if !is_needed => VoterChange::Remove(second),
        _ => VoterChange::AddVoter(learner),
    }
}

#[cfg(test)]
mod tests;
