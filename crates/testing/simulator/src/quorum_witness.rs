//! The place of the cluster's witness: one record that every node can reach, unless the way there is broken. It gets lost, slow, out of
//! reach, busy, hung, unmounted on one node, emptied and put back to an older copy, and a write that nobody heard of may have been done all the same.

use crate::canary::Canary;
use crate::clock::{MS, US};
use crate::event::{Event, Life, ServiceEvent, WitnessEvent};
use crate::fact::Fact;
use crate::profile::Profile;
use crate::witness_setup::Share;
use crate::world::World;
use consensus::io::{Record, WitnessAnswer, WitnessCall, WitnessStep, WitnessVote};
use model::{NodeId, VoterId};
use node::Input;
use std::collections::{BTreeMap, BTreeSet};

/// A call fails when it takes this much longer than usual.
const TIMEOUT: u64 = 700 * MS;

/// What a directory holds: the latest version of each record.
type Records = BTreeMap<VoterId, (u64, Record)>;

#[derive(Default)]
pub(crate) struct QuorumWitness {
    records: Records,
    pub latency_ms: u64,
    /// It has no trouble of its own.
    pub is_steady: bool,
    /// A record got its vote while a node that cannot see it was down. That node cannot go on with it.
    pub is_hidden_from_a_node: bool,
    /// Its share will hang, and the administrator will choose another.
    pub is_replaced: bool,
    /// The witness whose share hangs, and the node whose call was the first to hang.
    hung: Option<(VoterId, NodeId)>,
    /// The next write of a version is answered with 503, which S3 asks its clients to retry.
    pub is_busy: bool,
    ignores_conditions: bool,
    /// This node sees its own bare mount point instead.
    unmounted: Option<NodeId>,
    mount_points: BTreeMap<NodeId, Records>,
    /// Until then nobody reaches it, or only these do not.
    lost_until: u64,
    cut_off: BTreeSet<NodeId>,
    slow_until: u64,
    /// A copy, as a backup has it.
    copy: Records,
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

    /// As a share does it: a version is written once.
    pub(crate) fn perform(&mut self, node: NodeId, call: WitnessCall) -> WitnessAnswer {
        let records = match self.unmounted == Some(node) {
            true => self.mount_points.entry(node).or_default(),
            false => &mut self.records,
        };
        let found = records.get(&call.witness).copied();
        match (call.step, found) {
            (WitnessStep::Find, None) => WitnessAnswer::Missing,
            (WitnessStep::Create(record), None) => {
                records.insert(call.witness, (1, record));
                WitnessAnswer::Written
            }
            (WitnessStep::Create(_), Some(_)) => WitnessAnswer::NoAnswer,
            (WitnessStep::Advance(committed), Some((version, record))) => {
                records.insert(call.witness, (version, record.advanced_to(committed)));
                WitnessAnswer::Written
            }
            (WitnessStep::Replace { version, before, record }, Some(known))
                if (version - 1, before) == known || self.ignores_conditions =>
            {
                records.insert(call.witness, (version, record));
                WitnessAnswer::Written
            }
            (_, Some((version, record))) => WitnessAnswer::Found { version, record },
            (_, None) => WitnessAnswer::NoAnswer,
        }
    }

    fn is_seen_by(&self, node: NodeId, witness: VoterId) -> bool {
        let records = if self.unmounted == Some(node) { self.mount_points.get(&node) } else { Some(&self.records) };
        records.is_some_and(|records| records.contains_key(&witness))
    }

    /// On the share, or in a mount point.
    pub(crate) fn record(&self, witness: VoterId) -> Option<Record> {
        let mut places = std::iter::once(&self.records).chain(self.mount_points.values());
        places.find_map(|records| records.get(&witness)).map(|(_, record)| *record)
    }

    pub(crate) fn is_held_by(&self, voter: VoterId) -> bool {
        self.records.values().any(|(_, record)| record.is_held_by(voter))
    }

    /// It was not emptied.
    pub(crate) fn remembers(&self, witness: VoterId) -> bool {
        self.records.contains_key(&witness)
    }

    pub(crate) fn answers(&self, now: u64, witness: VoterId) -> bool {
        now >= self.lost_until && self.remembers(witness) && self.hung.is_none_or(|(hung, _)| hung != witness)
    }

    pub(crate) fn has_hung(&self) -> bool {
        self.hung.is_some()
    }

    fn take_busy(&mut self, call: WitnessCall) -> bool {
        matches!(call.step, WitnessStep::Replace { .. }) && std::mem::take(&mut self.is_busy)
    }

    fn copy(&mut self) {
        self.copy.clone_from(&self.records);
    }

    /// An older copy is put back. Only while nobody has the vote: otherwise nothing keeps two nodes from leading (witness 8).
    fn put_back(&mut self) {
        if self.records.values().all(|(_, record)| matches!(record.vote, WitnessVote::Free(_))) {
            self.records.clone_from(&self.copy);
        }
    }

    pub(crate) fn heal(&mut self) {
        (self.lost_until, self.slow_until) = (0, 0);
        self.cut_off.clear();
        (self.unmounted, self.hung) = (None, None);
    }
}

/// And not one that somebody has who may be gone.
fn takes_free_vote(step: WitnessStep) -> bool {
    matches!(step, WitnessStep::Replace { before, record, .. }
        if matches!((before.vote, record.vote), (WitnessVote::Free(_), WitnessVote::Held(_))))
}

impl World {
    pub(crate) fn plan_witness(&mut self) {
        if self.profile.witness {
            self.push(self.now + 500 * MS, Event::Witness(WitnessEvent::SetUp));
        }
        if self.profile.witness && !self.profile.steady_witness {
            self.push(self.now + 3_000 * MS, Event::Witness(WitnessEvent::Trouble));
        }
    }

    pub(crate) fn ask_quorum_witness(&mut self, node: NodeId, call: WitnessCall) {
        self.note(format!("node {node} asks the witness: {:?}", call.step));
        if let (WitnessStep::Create(record), Some(service)) = (call.step, self.service(node)) {
            let state = service.node.state();
            let (cluster, applied) = (state.config().cluster.instance, state.index());
            self.tell(&Fact::WitnessCreated { cluster, witness: call.witness, record, applied });
        }
        self.send_witness_call(node, self.computers[&node].life(), call);
    }

    fn send_witness_call(&mut self, node: NodeId, life: Life, call: WitnessCall) {
        let slow = if self.now < self.quorum_witness.slow_until { 600 * MS } else { 0 };
        let at = self.now + self.random.between(200 * US, 20 * MS) + self.random.below(slow + 1);
        let latency = self.profile.witness_latency_ms * MS;
        let at = at + self.random.between(latency * 7 / 10, latency);
        self.push(at, Event::Witness(WitnessEvent::Asked { node, life, asked: self.now, call }));
    }

    pub(crate) fn handle_witness(&mut self, event: WitnessEvent) {
        match event {
            WitnessEvent::SetUp => self.set_up_witness(),
            WitnessEvent::Trouble => self.trouble_witness(),
            WitnessEvent::Asked { node, call, .. } if self.call_hangs(node, call) => {
                self.push(self.now + TIMEOUT, Event::Witness(event));
            }
            WitnessEvent::Asked { node, life, call, .. } if self.quorum_witness.take_busy(call) => {
                self.note(format!("the witness answers node {node} with 503"));
                if self.canary == Canary::GiveUpOnABusyWitness {
                    let input = Input::Witness { witness: call.witness, answer: WitnessAnswer::NoAnswer };
                    self.push(self.now, Event::Service { node, life, what: ServiceEvent::Input(input) });
                } else {
                    self.send_witness_call(node, life, call);
                }
            }
            WitnessEvent::Asked { node, life, asked, call } => self.answer_witness_call(node, life, asked, call),
        }
    }

    /// Where the witness is to be replaced, its share hangs from the first advance of the record on, like a hard NFS mount.
    fn call_hangs(&mut self, node: NodeId, call: WitnessCall) -> bool {
        let witness = &mut self.quorum_witness;
        if witness.is_replaced && self.chaos && !witness.has_hung() && matches!(call.step, WitnessStep::Advance(_)) {
            witness.hung = Some((call.witness, node));
        }
        let shares_thread = self.canary == Canary::OneThreadForAllWitnesses;
        witness.hung.is_some_and(|(hung, caller)| {
            hung.witness_place() == call.witness.witness_place() || shares_thread && caller == node
        })
    }

    fn answer_witness_call(&mut self, node: NodeId, life: Life, asked: u64, call: WitnessCall) {
        let place = call.witness.witness_place();
        let is_lost = self.now < self.quorum_witness.lost_until
            || self.quorum_witness.cut_off.contains(&node)
            || self.chaos && place.is_some_and(|place| Share::Mistyped.holds(self.witness.state(), place));
        // A record is created so seldom that the times of trouble would hardly ever meet it.
        let may_fail = self.chaos && self.profile.has_random_faults() && matches!(call.step, WitnessStep::Create(_));
        let is_lost = is_lost || may_fail && self.random.chance(10);
        let answer = if is_lost { WitnessAnswer::NoAnswer } else { self.quorum_witness.perform(node, call) };
        let answer = self.confirm_record(call, answer);
        // Who becomes another program closes its links, and is missed for a moment.
        let nobody_is_missed = !self.profile.faults && !self.profile.hand_overs;
        if nobody_is_missed && takes_free_vote(call.step) && answer == WitnessAnswer::Written {
            self.tell(&Fact::WitnessTaken { node });
        }
        let back = self.now + self.random.between(100 * US, 5 * MS);
        let timeout = asked + self.profile.witness_latency_ms * MS + TIMEOUT;
        let times_out = back > timeout || self.chaos && !self.profile.steady_witness && self.random.chance(2);
        let (at, answer) = match answer {
            WitnessAnswer::NoAnswer => (timeout, WitnessAnswer::NoAnswer),
            _ if times_out => (back.max(timeout), WitnessAnswer::NoAnswer),
            answer => (back, answer),
        };
        self.note(format!("the witness answers node {node}: {answer:?}"));
        let input = Input::Witness { witness: call.witness, answer };
        self.push(at, Event::Service { node, life, what: ServiceEvent::Input(input) });
    }

    /// As service::witness::confirm: a new record counts when every node that is up finds it.
    fn confirm_record(&mut self, call: WitnessCall, answer: WitnessAnswer) -> WitnessAnswer {
        let state = self.witness.state();
        let mut live = state.config().nodes.keys().filter(|node| state.active_incarnation(**node).is_some());
        let is_new = call.step == WitnessStep::Find && matches!(answer, WitnessAnswer::Found { .. });
        let sees = |node: &NodeId| self.quorum_witness.is_seen_by(*node, call.witness);
        let (live_see, all_see) = (live.all(sees), self.computers.keys().all(sees));
        self.quorum_witness.is_hidden_from_a_node |= is_new && live_see && !all_see;
        let is_confirmed = live_see || self.canary == Canary::TrustOwnMountPoint;
        if is_new && !is_confirmed { WitnessAnswer::NoAnswer } else { answer }
    }

    fn trouble_witness(&mut self) {
        self.quorum_witness.cut_off.clear();
        self.quorum_witness.unmounted = None;
        if !self.chaos {
            return;
        }
        let until = self.now + self.random.between(200, 4_000) * MS;
        match self.random.below(8) {
            0 => self.quorum_witness.lost_until = until,
            1 => self.quorum_witness.slow_until = until,
            2 => {
                let node = self.victim();
                self.quorum_witness.cut_off.insert(node);
            }
            // What was there is gone for good. With a lost disk beside it, only an administrator could go on.
            3 if self.operator.idle() => {
                self.quorum_witness.records.clear();
                self.quorum_witness.copy.clear();
            }
            4 => self.quorum_witness.put_back(),
            5 => self.quorum_witness.copy(),
            6 if self.operator.idle() => self.quorum_witness.unmounted = Some(self.victim()),
            _ => {}
        }
        let next = until + self.random.between(0, 4_000) * MS;
        self.push(next, Event::Witness(WitnessEvent::Trouble));
    }
}
