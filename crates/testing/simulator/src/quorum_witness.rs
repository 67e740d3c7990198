//! The storage of the quorum witness: one record that every node can normally reach. It can be unreachable, slow, busy,
//! hung, unmounted on one node, emptied, or restored from an older backup. A write whose response was lost may still
//! have succeeded.

use crate::actors::witness_setup::Share;
use crate::canary::Canary;
use crate::event::{Event, ServiceEvent, ServiceId, WitnessEvent};
use crate::fact::Fact;
use crate::machine::clock::{MS, US};
use crate::profile::Profile;
use crate::world::World;
use consensus::io::{Record, WitnessCall, WitnessRequest, WitnessResponse, WitnessVote};
use model::{NodeId, VoterId};
use node::Input;
use std::collections::{BTreeMap, BTreeSet};

/// A call times out when it exceeds the usual latency by this much.
const CALL_TIMEOUT: u64 = 700 * MS;

/// Contents of a directory: the latest version of each record.
type Records = BTreeMap<VoterId, (u64, Record)>;

#[derive(Default)]
pub(crate) struct QuorumWitness {
    records: Records,
    pub latency_ms: u64,
    /// No faults are injected into the witness.
    pub is_steady: bool,
    /// A record got its vote while a node that cannot see it was down. That node cannot use the witness.
    pub is_hidden_from_a_node: bool,
    /// The share will hang, and the administrator will replace it.
    pub is_replaced: bool,
    /// The witness whose share hangs, and the node whose call was the first to hang.
    hung: Option<(VoterId, NodeId)>,
    /// The next write of a version gets a 503, which S3 expects its clients to retry.
    pub is_busy: bool,
    ignores_conditions: bool,
    /// This node sees its own bare mount point instead of the share.
    unmounted: Option<NodeId>,
    mount_points: BTreeMap<NodeId, Records>,
    /// No node reaches the witness until this time. The nodes in `cut_off` do not reach it either.
    unreachable_until: u64,
    cut_off: BTreeSet<NodeId>,
    slow_until: u64,
    /// A backup of the records.
    backup: Records,
}

impl QuorumWitness {
    pub(crate) fn new(profile: &Profile, canary: Canary) -> QuorumWitness {
        QuorumWitness {
            latency_ms: profile.witness_latency_ms,
            is_steady: profile.steady_witness,
            is_replaced: profile.hung_share,
            ignores_conditions: canary == Canary::WitnessIgnoresConditions,
            unmounted: profile.unmounted_share.then_some(NodeId(1)),
            ..QuorumWitness::default()
        }
    }

    /// Executes a call with the semantics of a share: each version is written only once.
    pub(crate) fn execute(&mut self, node: NodeId, call: WitnessCall) -> WitnessResponse {
        let records = match self.unmounted == Some(node) {
            true => self.mount_points.entry(node).or_default(),
            false => &mut self.records,
        };
        let found = records.get(&call.witness).copied();
        match (call.request, found) {
            (WitnessRequest::Find, None) => WitnessResponse::Missing,
            (WitnessRequest::Create(record), None) => {
                records.insert(call.witness, (1, record));
                WitnessResponse::Written
            }
            (WitnessRequest::Create(_), Some(_)) => WitnessResponse::NoAnswer,
            (WitnessRequest::Advance(committed), Some((version, record))) => {
                records.insert(call.witness, (version, record.advanced_to(committed)));
                WitnessResponse::Written
            }
            (WitnessRequest::Replace { version, before, record }, Some(known))
                if (version - 1, before) == known || self.ignores_conditions =>
            {
                records.insert(call.witness, (version, record));
                WitnessResponse::Written
            }
            (_, Some((version, record))) => WitnessResponse::Found { version, record },
            (_, None) => WitnessResponse::NoAnswer,
        }
    }

    fn is_seen_by(&self, node: NodeId, witness: VoterId) -> bool {
        let records = if self.unmounted == Some(node) { self.mount_points.get(&node) } else { Some(&self.records) };
        records.is_some_and(|records| records.contains_key(&witness))
    }

    /// Returns the record from the share, or else from a bare mount point.
    pub(crate) fn record(&self, witness: VoterId) -> Option<Record> {
        let mut places = std::iter::once(&self.records).chain(self.mount_points.values());
        places.find_map(|records| records.get(&witness)).map(|(_, record)| *record)
    }

    pub(crate) fn is_held_by(&self, voter: VoterId) -> bool {
        self.records.values().any(|(_, record)| record.is_held_by(voter))
    }

    /// Returns true if the share still has the record.
    pub(crate) fn has_record(&self, witness: VoterId) -> bool {
        self.records.contains_key(&witness)
    }

    pub(crate) fn responds(&self, now: u64, witness: VoterId) -> bool {
        now >= self.unreachable_until && self.has_record(witness) && self.hung.is_none_or(|(hung, _)| hung != witness)
    }

    pub(crate) fn has_hung(&self) -> bool {
        self.hung.is_some()
    }

    fn take_busy(&mut self, call: WitnessCall) -> bool {
        matches!(call.request, WitnessRequest::Replace { .. }) && std::mem::take(&mut self.is_busy)
    }

    fn backup(&mut self) {
        self.backup.clone_from(&self.records);
    }

    /// Restores the backup, but only while all votes are free. Otherwise nothing could keep two nodes from leading
    /// (witness 8).
    fn restore_backup(&mut self) {
        if self.records.values().all(|(_, record)| matches!(record.vote, WitnessVote::Free(_))) {
            self.records.clone_from(&self.backup);
        }
    }

    pub(crate) fn heal(&mut self) {
        (self.unreachable_until, self.slow_until) = (0, 0);
        self.cut_off.clear();
        (self.unmounted, self.hung) = (None, None);
    }
}

/// Returns true if the step acquires a free vote, as opposed to one whose holder may be gone.
fn takes_free_vote(step: WitnessRequest) -> bool {
    matches!(step, WitnessRequest::Replace { before, record, .. }
        if matches!((before.vote, record.vote), (WitnessVote::Free(_), WitnessVote::Held(_))))
}

impl World {
    pub(crate) fn schedule_witness_events(&mut self) {
        if self.profile.witness {
            self.schedule(self.now + 500 * MS, Event::Witness(WitnessEvent::SetUp));
        }
        if self.profile.witness && !self.profile.steady_witness {
            self.schedule(self.now + 3_000 * MS, Event::Witness(WitnessEvent::Fault));
        }
    }

    pub(crate) fn call_quorum_witness(&mut self, node: NodeId, call: WitnessCall) {
        self.log(format!("node {node} asks the witness: {:?}", call.request));
        if let (WitnessRequest::Create(record), Some(service)) = (call.request, self.service(node)) {
            let state = service.node.state();
            let (cluster, applied) = (state.config().cluster.instance, state.index());
            self.observe(&Fact::WitnessCreated { cluster, witness: call.witness, record, applied });
        }
        self.send_witness_call(node, self.computers[&node].service_id(), call);
    }

    fn send_witness_call(&mut self, node: NodeId, service_id: ServiceId, call: WitnessCall) {
        let slow = if self.now < self.quorum_witness.slow_until { 600 * MS } else { 0 };
        let at = self.now + self.random.between(200 * US, 20 * MS) + self.random.below(slow + 1);
        let latency = self.profile.witness_latency_ms * MS;
        let at = at + self.random.between(latency * 7 / 10, latency);
        self.schedule(at, Event::Witness(WitnessEvent::Call { node, service_id, sent_at: self.now, call }));
    }

    pub(crate) fn handle_witness(&mut self, event: WitnessEvent) {
        match event {
            WitnessEvent::SetUp => self.set_up_witness(),
            WitnessEvent::Fault => self.inject_witness_fault(),
            WitnessEvent::Call { node, call, .. } if self.call_hangs(node, call) => {
                self.schedule(self.now + CALL_TIMEOUT, Event::Witness(event));
            }
            WitnessEvent::Call { node, service_id, call, .. } if self.quorum_witness.take_busy(call) => {
                self.log(format!("the witness answers node {node} with 503"));
                if self.canary == Canary::GiveUpOnBusyWitness {
                    let input = Input::Witness { witness: call.witness, response: WitnessResponse::NoAnswer };
                    self.schedule(self.now, Event::Service { node, service_id, what: ServiceEvent::Input(input) });
                } else {
                    self.send_witness_call(node, service_id, call);
                }
            }
            WitnessEvent::Call { node, service_id, sent_at, call } => {
                self.complete_witness_call(node, service_id, sent_at, call)
            }
        }
    }

    /// Returns true if the call hangs. In the replacement scenario, the share hangs like a hard NFS mount from the
    /// first advance of the record on.
    fn call_hangs(&mut self, node: NodeId, call: WitnessCall) -> bool {
        let witness = &mut self.quorum_witness;
        if witness.is_replaced
            && self.chaos
            && !witness.has_hung()
            && matches!(call.request, WitnessRequest::Advance(_))
        {
            witness.hung = Some((call.witness, node));
        }
        let shares_thread = self.canary == Canary::OneThreadForAllWitnesses;
        witness.hung.is_some_and(|(hung, caller)| {
            hung.witness_place() == call.witness.witness_place() || shares_thread && caller == node
        })
    }

    fn complete_witness_call(&mut self, node: NodeId, service_id: ServiceId, sent_at: u64, call: WitnessCall) {
        let place = call.witness.witness_place();
        let is_unreachable = self.now < self.quorum_witness.unreachable_until
            || self.quorum_witness.cut_off.contains(&node)
            || self.chaos && place.is_some_and(|place| Share::Mistyped.holds(self.oracle.state(), place));
        // Records are created so rarely that the periodic faults would hardly ever hit a creation.
        let may_fail =
            self.chaos && self.profile.has_random_faults() && matches!(call.request, WitnessRequest::Create(_));
        let is_unreachable = is_unreachable || may_fail && self.random.chance(10);
        let response = if is_unreachable { WitnessResponse::NoAnswer } else { self.quorum_witness.execute(node, call) };
        let response = self.confirm_record(call, response);
        // A node that hands over closes its links and is briefly absent.
        let all_nodes_present = !self.profile.faults && !self.profile.hand_overs;
        if all_nodes_present && takes_free_vote(call.request) && response == WitnessResponse::Written {
            self.observe(&Fact::WitnessTaken { node });
        }
        let returns_at = self.now + self.random.between(100 * US, 5 * MS);
        let timeout = sent_at + self.profile.witness_latency_ms * MS + CALL_TIMEOUT;
        let times_out = returns_at > timeout || self.chaos && !self.profile.steady_witness && self.random.chance(2);
        let (at, response) = match response {
            WitnessResponse::NoAnswer => (timeout, WitnessResponse::NoAnswer),
            _ if times_out => (returns_at.max(timeout), WitnessResponse::NoAnswer),
            response => (returns_at, response),
        };
        self.log(format!("the witness answers node {node}: {response:?}"));
        let input = Input::Witness { witness: call.witness, response };
        self.schedule(at, Event::Service { node, service_id, what: ServiceEvent::Input(input) });
    }

    /// Confirms a new record only if every node that is up finds it, like the daemon's `service::witness::confirm`.
    fn confirm_record(&mut self, call: WitnessCall, response: WitnessResponse) -> WitnessResponse {
        let state = self.oracle.state();
        let mut live = state.config().nodes.keys().filter(|node| state.active_incarnation(**node).is_some());
        let is_new = call.request == WitnessRequest::Find && matches!(response, WitnessResponse::Found { .. });
        let sees = |node: &NodeId| self.quorum_witness.is_seen_by(*node, call.witness);
        let (live_see, all_see) = (live.all(sees), self.computers.keys().all(sees));
        self.quorum_witness.is_hidden_from_a_node |= is_new && live_see && !all_see;
        let is_confirmed = live_see || self.canary == Canary::TrustOwnMountPoint;
        if is_new && !is_confirmed { WitnessResponse::NoAnswer } else { response }
    }

    fn inject_witness_fault(&mut self) {
        self.quorum_witness.cut_off.clear();
        self.quorum_witness.unmounted = None;
        if !self.chaos {
            return;
        }
        let until = self.now + self.random.between(200, 4_000) * MS;
        match self.random.below(8) {
            0 => self.quorum_witness.unreachable_until = until,
            1 => self.quorum_witness.slow_until = until,
            2 => {
                let node = self.pick_victim();
                self.quorum_witness.cut_off.insert(node);
            }
            // The records are lost permanently. Combined with a lost disk, that would require an administrator.
            3 if self.operator.is_idle() => {
                self.quorum_witness.records.clear();
                self.quorum_witness.backup.clear();
            }
            4 => self.quorum_witness.restore_backup(),
            5 => self.quorum_witness.backup(),
            6 if self.operator.is_idle() => self.quorum_witness.unmounted = Some(self.pick_victim()),
            _ => {}
        }
        let next = until + self.random.between(0, 4_000) * MS;
        self.schedule(next, Event::Witness(WitnessEvent::Fault));
    }
}
