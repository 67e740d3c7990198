//! The service becomes another program, and what its host runs goes on (leases 12 to 17). Here is the order of it: what has to be
//! so before the program may be replaced, and what the next one goes on from.
//!
//! Never here: how a program is replaced. The shell does that when [`Node::hand_over_step`] says Ready.

use crate::input::Now;
use crate::node::Node;
use cluster_state::command::{LogCommand, MemberCommand, ResourceReport};
use cluster_state::outcome::Demand;
use model::{Attempt, BootTime, Epoch, Incarnation, ResourceId};

/// A request that the state does not show yet is proposed again after this.
const PROPOSAL_RETRY_MS: u64 = 200;
/// ... and another node asked to lead again after this.
const TRANSFER_RETRY_MS: u64 = 500;
/// What is not ready by then is given up: nothing has happened yet.
const READY_TIMEOUT_MS: u64 = 5_000;

/// What a program leaves to its successor, beside descriptors and secrets (leases 14).
#[derive(Clone, PartialEq, Debug, Default)]
pub struct InheritedState {
    /// The state up to here was acted on: the successor does not look at an older one.
    pub applied: u64,
    /// Counts the hand-overs of the incarnation.
    pub number: u32,
    /// The end of the lease that the host has: with it the life ends, if the successor was granted nothing by then.
    pub until: BootTime,
    pub attempts: Vec<InheritedAttempt>,
}

/// For [`consensus::Config::seed`]: each program of an incarnation is another life for the log. Its predecessor's questions for a read
/// index may still be answered.
pub fn consensus_seed(incarnation: Incarnation, inherited: Option<&InheritedState>) -> u64 {
    let number = inherited.map_or(0, |inherited| inherited.number);
    incarnation.0.wrapping_add(u64::from(number))
}

/// The latest attempt of a resource that the agent has had to do with.
#[derive(Clone, PartialEq, Debug)]
pub struct InheritedAttempt {
    pub resource: ResourceId,
    pub attempt: Attempt,
    pub epoch: Epoch,
    /// What the host was told last; `None`: it was never told to start it, and never will be.
    pub last_demand: Option<Demand>,
    /// The host was told to keep it even when its health checks fail.
    pub in_maintenance: bool,
    pub gone: bool,
    pub seen_at: BootTime,
    pub started_at: BootTime,
    pub sequence: u64,
    /// Not shown by the state yet.
    pub reports: Vec<ResourceReport>,
}

/// How far a hand-over has got.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum HandOverStep {
    /// None was asked for, or the shell was told of its end.
    None,
    Waiting(HandOverBlocker),
    /// The program may be replaced now, as soon as nothing is on its way to the disk or to the host.
    Ready,
    /// It did not come to be in time; everything goes on as before.
    GivenUp(HandOverBlocker),
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum HandOverBlocker {
    /// The cluster has to agree, and to grant a lease that is long enough.
    Lease,
    /// Another node has to lead.
    Leader,
    /// There has to be a resource host.
    Host,
    /// What the host said has to be in the state.
    Reports,
}

/// Half a sentence: what did not come.
impl std::fmt::Display for HandOverBlocker {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(match self {
            HandOverBlocker::Lease => "the cluster granted no longer lease",
            HandOverBlocker::Leader => "no other node took the leadership",
            HandOverBlocker::Host => "no resource host was there to go on",
            HandOverBlocker::Reports => "the cluster did not take note of what the resources reported",
        })
    }
}

#[derive(Default)]
pub(crate) struct HandOverTracker {
    /// Of the latest one.
    number: u32,
    /// Set until the state is as recent as what was inherited.
    catch_up_index: Option<u64>,
    request: Option<HandOverRequest>,
    given_up: Option<HandOverBlocker>,
    /// This number is over, which the state has to show.
    to_confirm: Option<u32>,
    proposed_at: Option<BootTime>,
    transferred_at: Option<BootTime>,
}

struct HandOverRequest {
    lease_ms: u64,
    since: BootTime,
}

impl HandOverTracker {
    pub(crate) fn new(inherited: Option<&InheritedState>) -> HandOverTracker {
        let number = inherited.map_or(0, |inherited| inherited.number);
        let to_confirm = inherited.map(|inherited| inherited.number);
        HandOverTracker {
            number,
            catch_up_index: inherited.map(|inherited| inherited.applied),
            to_confirm,
            ..HandOverTracker::default()
        }
    }
}

impl Node {
    /// How many times this incarnation has become another program.
    pub fn hand_over_count(&self) -> u32 {
        self.hand_overs.number
    }

    /// One was asked for, or the cluster has not taken note of the end of the last one.
    pub fn is_handing_over(&self) -> bool {
        let HandOverTracker { request, to_confirm, catch_up_index, .. } = &self.hand_overs;
        request.is_some() || to_confirm.is_some() || catch_up_index.is_some()
    }

    pub fn hand_over_step(&self, now: BootTime) -> HandOverStep {
        let hand_overs = &self.hand_overs;
        match (&hand_overs.request, hand_overs.given_up) {
            (_, Some(blocker)) => HandOverStep::GivenUp(blocker),
            (None, None) => HandOverStep::None,
            (Some(request), None) => {
                let has_long_lease =
                    self.agent.lease_until().is_some_and(|until| now.plus_ms(request.lease_ms / 2) < until);
                if !has_long_lease || !self.is_hand_over_applied(hand_overs.number) {
                    HandOverStep::Waiting(HandOverBlocker::Lease)
                } else if self.is_leader() && self.best_next_leader().is_some() {
                    HandOverStep::Waiting(HandOverBlocker::Leader)
                } else if !self.agent.host_ready() {
                    HandOverStep::Waiting(HandOverBlocker::Host)
                } else if !self.agent.is_confirmed() {
                    HandOverStep::Waiting(HandOverBlocker::Reports)
                } else {
                    HandOverStep::Ready
                }
            }
        }
    }

    /// What the successor goes on from. To be asked when nothing will be handled any more.
    pub fn state_for_successor(&self) -> InheritedState {
        let (applied, number) = (self.state.index(), self.hand_overs.number);
        let until = self.agent.lease_until().unwrap_or_default();
        InheritedState { applied, number, until, attempts: self.agent.exported() }
    }

    /// Leases 12: only while the lease is held. An incarnation that is not done with the last hand-over does not begin another.
    pub(crate) fn start_hand_over(&mut self, now: BootTime, lease_ms: u64) {
        let hand_overs = &mut self.hand_overs;
        hand_overs.given_up = None;
        let held = self.agent.lease_until().is_some_and(|until| now < until);
        let is_idle =
            hand_overs.request.is_none() && hand_overs.to_confirm.is_none() && hand_overs.catch_up_index.is_none();
        if !held || !is_idle || self.agent.is_stopping() || self.ended.is_some() {
            hand_overs.given_up = Some(HandOverBlocker::Lease);
            return;
        }
        hand_overs.number += 1;
        hand_overs.proposed_at = None;
        hand_overs.request = Some(HandOverRequest { lease_ms, since: now });
        hand_overs.transferred_at = None;
        self.agent.pause(true);
    }

    /// The program was not replaced: this one goes on.
    pub(crate) fn cancel_hand_over(&mut self) {
        self.agent.pause(false);
        self.hand_overs.given_up = None;
        if self.hand_overs.request.take().is_some() {
            self.hand_overs.to_confirm = Some(self.hand_overs.number);
            self.hand_overs.proposed_at = None;
        }
    }

    pub(crate) fn drive_hand_over(&mut self, now: Now) {
        let step = self.hand_over_step(now.boot);
        let since = self.hand_overs.request.as_ref().map(|request| request.since);
        match (step, since) {
            (HandOverStep::Waiting(blocker), Some(since)) if now.boot >= since.plus_ms(READY_TIMEOUT_MS) => {
                self.cancel_hand_over();
                self.hand_overs.given_up = Some(blocker);
            }
            (HandOverStep::Waiting(_), Some(_)) => self.request_hand_over(now.boot),
            _ => self.confirm_hand_over(now.boot),
        }
    }

    /// Again and again: who has a change of voters to apply does not take it.
    pub(crate) fn transfer_leadership(&mut self, now: BootTime) {
        let is_due = self.hand_overs.transferred_at.is_none_or(|at| now >= at.plus_ms(TRANSFER_RETRY_MS));
        if let (Some(next_leader), true) = (self.best_next_leader(), is_due) {
            self.hand_overs.transferred_at = Some(now);
            self.consensus.transfer_leader(next_leader);
        }
    }

    fn request_hand_over(&mut self, now: BootTime) {
        let number = self.hand_overs.number;
        let is_applied = self.is_hand_over_applied(number);
        let should_propose = !is_applied && self.hand_overs.take_proposal_slot(now);
        let Some(HandOverRequest { lease_ms, .. }) = self.hand_overs.request else { return };
        // First the leases are long: then it does not matter how long the others take to agree.
        if self.is_leader() && is_applied {
            self.transfer_leadership(now);
        }
        if should_propose {
            let (node, incarnation) = (self.me.node, self.incarnation);
            self.proposals.push(LogCommand::Member(MemberCommand::HandOver { node, incarnation, number, lease_ms }));
        }
    }

    /// Leases 17: said when this program has a lease of its own, and until the state shows it.
    fn confirm_hand_over(&mut self, now: BootTime) {
        let Some(number) = self.hand_overs.to_confirm else { return };
        let held = self.agent.lease_until().is_some_and(|until| now < until);
        if self.hand_overs.catch_up_index.is_some() || !held {
            return;
        }
        let version = self.state.node_runtime(self.me.node).map(|node| node.version.as_str());
        let versions = self.state.config().nodes.get(&self.me.node).and_then(|node| node.versions);
        let known = version == Some(self.version.as_str()) && versions == Some(self.versions);
        if !self.is_hand_over_applied(number) && known {
            self.hand_overs.to_confirm = None;
        } else if self.hand_overs.take_proposal_slot(now) {
            let (node, incarnation) = (self.me.node, self.incarnation);
            let (version, versions) = (self.version.clone(), self.versions);
            let command = MemberCommand::HandedOver { node, incarnation, number, version, versions };
            self.proposals.push(command.into());
        }
    }

    /// The state grants longer leases for this hand-over.
    fn is_hand_over_applied(&self, number: u32) -> bool {
        let own = self.state.node_runtime(self.me.node).and_then(|node| node.hand_over_lease);
        self.is_member() && own.is_some_and(|own| own.number == number && own.current_ms.is_some())
    }

    /// A successor judges nothing by a state that is older than what its predecessor acted on (leases 15). True exactly once:
    /// it has become as recent, and everything has to be looked at.
    pub(crate) fn take_caught_up(&mut self) -> bool {
        let reached = self.hand_overs.catch_up_index.is_some_and(|applied| self.state.index() >= applied);
        if reached {
            self.hand_overs.catch_up_index = None;
            // It was when that state was the latest.
            self.was_member = true;
        }
        reached
    }

    pub(crate) fn is_catching_up(&self) -> bool {
        self.hand_overs.catch_up_index.is_some()
    }
}

impl HandOverTracker {
    fn take_proposal_slot(&mut self, now: BootTime) -> bool {
        let due = self.proposed_at.is_none_or(|at| now >= at.plus_ms(PROPOSAL_RETRY_MS));
        if due {
            self.proposed_at = Some(now);
        }
        due
    }
}
