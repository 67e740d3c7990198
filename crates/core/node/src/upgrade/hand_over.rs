//! Hand-over: the service replaces its program while the resource host keeps running (leases 12 to 17). This module
//! tracks the preconditions for the replacement and defines the state that the successor inherits.
//!
//! Out of scope: replacing the program. The shell does that once [`Node::hand_over_step`] returns `Ready`.

use crate::input::Now;
use crate::node::Node;
use cluster_state::command::{LogCommand, MemberCommand, ResourceReport};
use cluster_state::outcome::Demand;
use model::{Attempt, BootTime, Epoch, Incarnation, ResourceId};

/// Interval for repeating a proposal that has not been applied yet.
const PROPOSAL_RETRY_MS: u64 = 200;
/// Interval for repeating a leadership transfer.
const TRANSFER_RETRY_MS: u64 = 500;
/// A hand-over that is not ready within this time is cancelled. Nothing irreversible has happened by then.
const READY_TIMEOUT_MS: u64 = 5_000;
/// Time after the request from which new entries are accepted again. Other nodes may be waiting for this log.
const FLUSH_TIMEOUT_MS: u64 = 2 * READY_TIMEOUT_MS;

/// State that a program passes to its successor, besides descriptors and secrets (leases 14).
#[derive(Clone, PartialEq, Debug, Default)]
pub struct InheritedState {
    /// Index up to which the predecessor acted on the state. The successor ignores older states.
    pub applied: u64,
    /// Number of hand-overs of this incarnation.
    pub number: u32,
    /// Expiry of the host's lease. The incarnation ends then unless the successor has received a grant.
    pub until: BootTime,
    pub attempts: Vec<InheritedAttempt>,
}

/// Returns the value for [`consensus::Config::seed`]. Each program of an incarnation needs its own seed, because
/// responses to its predecessor's read index requests may still arrive.
pub fn consensus_seed(incarnation: Incarnation, inherited: Option<&InheritedState>) -> u64 {
    let number = inherited.map_or(0, |inherited| inherited.number);
    incarnation.0.wrapping_add(u64::from(number))
}

/// The latest attempt of a resource that the agent has handled.
#[derive(Clone, PartialEq, Debug)]
pub struct InheritedAttempt {
    pub resource: ResourceId,
    pub attempt: Attempt,
    pub epoch: Epoch,
    /// The last demand sent to the host. `None` if the attempt was never started and never will be.
    pub last_demand: Option<Demand>,
    /// The host was instructed to ignore failing health checks.
    pub in_maintenance: bool,
    pub gone: bool,
    pub seen_at: BootTime,
    pub started_at: BootTime,
    pub sequence: u64,
    /// Reports that have not been applied yet.
    pub reports: Vec<ResourceReport>,
}

/// Progress of a hand-over.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum HandOverStep {
    /// No hand-over is in progress, or the shell has acknowledged its failure.
    None,
    Waiting(HandOverBlocker),
    /// The program may be replaced as soon as no disk write or host command is in flight.
    Ready,
    /// The hand-over could not start or timed out. The service continues as before.
    GivenUp(HandOverBlocker),
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum HandOverBlocker {
    /// The cluster has to accept the request and grant a long enough lease.
    Lease,
    /// Another node has to become leader.
    Leader,
    /// A resource host has to be ready.
    Host,
    /// All reports of the host have to be applied.
    Reports,
}

/// Formats a clause that says which precondition was not met.
impl std::fmt::Display for HandOverBlocker {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(match self {
            HandOverBlocker::Lease => "the cluster did not grant the longer lease",
            HandOverBlocker::Leader => "no other node took over as leader",
            HandOverBlocker::Host => "no resource host was running",
            HandOverBlocker::Reports => "the cluster did not record the reports of the resources",
        })
    }
}

#[derive(Default)]
pub(crate) struct HandOverTracker {
    /// Number of the latest hand-over.
    number: u32,
    /// The inherited applied index, until the state has caught up with it.
    catch_up_index: Option<u64>,
    request: Option<HandOverRequest>,
    given_up: Option<HandOverBlocker>,
    /// Number of a finished or cancelled hand-over whose end is not in the state yet.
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
    /// Returns the number of hand-overs that this incarnation has started.
    pub fn hand_over_count(&self) -> u32 {
        self.hand_overs.number
    }

    /// Returns true if a hand-over is requested, or the cluster has not recorded the end of the last one yet.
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
                } else if !self.agent.host_ready() || self.is_frozen() {
                    HandOverStep::Waiting(HandOverBlocker::Host)
                } else if !self.agent.is_confirmed() {
                    HandOverStep::Waiting(HandOverBlocker::Reports)
                } else {
                    HandOverStep::Ready
                }
            }
        }
    }

    /// Returns whether the log must take no new entries, because the hand-over waits only for an idle disk. While
    /// clients write, it would never be idle. Leaders and clients repeat what is dropped.
    pub(crate) fn is_flushing_log(&self, now: BootTime) -> bool {
        self.hand_overs.request.as_ref().is_some_and(|request| now < request.since.plus_ms(FLUSH_TIMEOUT_MS))
            && self.hand_over_step(now) == HandOverStep::Ready
    }

    /// Returns the state for the successor. Call it only after the last input has been handled.
    pub fn state_for_successor(&self) -> InheritedState {
        let (applied, number) = (self.state.index(), self.hand_overs.number);
        let until = self.agent.lease_until().unwrap_or_default();
        InheritedState { applied, number, until, attempts: self.agent.exported() }
    }

    /// Starts a hand-over. Requires a valid lease (leases 12), and the previous hand-over must be complete.
    pub(crate) fn start_hand_over(&mut self, now: BootTime, lease_ms: u64) {
        let is_stopping = self.is_stopping();
        let hand_overs = &mut self.hand_overs;
        hand_overs.given_up = None;
        let held = self.agent.lease_until().is_some_and(|until| now < until);
        let is_idle =
            hand_overs.request.is_none() && hand_overs.to_confirm.is_none() && hand_overs.catch_up_index.is_none();
        if !held || !is_idle || is_stopping || self.ended.is_some() {
            hand_overs.given_up = Some(HandOverBlocker::Lease);
            return;
        }
        hand_overs.number += 1;
        hand_overs.proposed_at = None;
        hand_overs.request = Some(HandOverRequest { lease_ms, since: now });
        hand_overs.transferred_at = None;
        self.agent.pause(true);
    }

    /// Cancels the hand-over, so that this program continues.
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

    /// Transfers leadership, with retries: a node that still has to apply a change of voters ignores the transfer.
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
        // Wait for the long lease first, so that a slow election cannot make it expire.
        if self.is_leader() && is_applied {
            self.transfer_leadership(now);
        }
        if should_propose {
            let (node, incarnation) = (self.me.node, self.incarnation);
            self.proposals.push(LogCommand::Member(MemberCommand::HandOver { node, incarnation, number, lease_ms }));
        }
    }

    /// Proposes the end of the hand-over once this program has a lease of its own, and repeats it until it is applied
    /// (leases 17).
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

    /// Returns true if the state grants longer leases for this hand-over.
    fn is_hand_over_applied(&self, number: u32) -> bool {
        let own = self.state.node_runtime(self.me.node).and_then(|node| node.hand_over_lease);
        self.is_member() && own.is_some_and(|own| own.number == number && own.current_ms.is_some())
    }

    /// Returns true exactly once: when a successor's state reaches the index that its predecessor acted on. The caller
    /// must then reconcile all resources. Until then, nothing may be decided from the state (leases 15).
    pub(crate) fn take_caught_up(&mut self) -> bool {
        let reached = self.hand_overs.catch_up_index.is_some_and(|applied| self.state.index() >= applied);
        if reached {
            self.hand_overs.catch_up_index = None;
            // The incarnation was a member at that index.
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
