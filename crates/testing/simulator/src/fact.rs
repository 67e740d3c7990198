//! What the invariants are told. Facts are the ground truth of the simulated world, not what any node believes.

use crate::faults::lasting::LastingFault;
use crate::machine::computer::Computer;
use crate::network::Network;
use crate::quorum_witness::QuorumWitness;
use cluster_state::State;
use cluster_state::command::Entry;
use cluster_state::outcome::{Outcome, Reply};
use model::{Attempt, BootTime, Epoch, GroupId, Incarnation, NodeId, Refusal, RequestId, ResourceId};
use std::collections::BTreeMap;

pub(crate) enum Fact<'a> {
    /// An application was started.
    Started {
        node: NodeId,
        resource: ResourceId,
        group: GroupId,
        epoch: Epoch,
        attempt: Attempt,
    },
    /// A node's agent ordered a start. `grant`: until when its lease is held and the index it was given, as it was told.
    StartOrdered {
        node: NodeId,
        resource: ResourceId,
        attempt: Attempt,
        applied: u64,
        grant: Option<(BootTime, u64)>,
        boot: BootTime,
    },
    /// A lease was granted or prolonged.
    Leased {
        node: NodeId,
        incarnation: Incarnation,
        until: BootTime,
    },
    /// A heartbeat was sent, which asks for a lease.
    Renewed {
        incarnation: Incarnation,
        number: u64,
        sent: BootTime,
    },
    /// A leader answered it.
    Granted {
        incarnation: Incarnation,
        number: u64,
        lease_ms: u64,
    },
    RemovalProposed {
        by: NodeId,
        term: u64,
        node: NodeId,
        incarnation: Incarnation,
    },
    /// A node applied the entry at `index`, as `bytes` in its log.
    EntryApplied {
        node: NodeId,
        index: u64,
        term: u64,
        bytes: &'a [u8],
    },
    /// The entry at `index` took effect for the first time anywhere.
    TookEffect {
        index: u64,
        entry: &'a Entry,
        outcome: &'a Outcome,
        before: &'a State,
        after: &'a State,
    },
    /// A node has this state now, after it came by it in another way than entry by entry, or after a while.
    /// `expected`: the true one at this index, if it is still known. `whole`: compare every byte of it.
    HasState {
        node: NodeId,
        state: &'a State,
        expected: Option<&'a State>,
        whole: bool,
    },
    BecameLeader {
        node: NodeId,
        term: u64,
    },
    /// A client got the answer of its request.
    Acknowledged {
        node: NodeId,
        request: RequestId,
        reply: &'a Result<Reply, Refusal>,
        index: u64,
    },
    /// A client got the answer of its read. `floor`: the highest index that any operation had shown which was over when
    /// the read began.
    ReadAnswered {
        node: NodeId,
        floor: u64,
        state: &'a State,
    },
    /// Where nothing goes wrong somebody takes the vote of a witness that nobody had.
    WitnessTaken {
        node: NodeId,
    },
    /// A leader that has applied the log up to here tries to write the first record of a witness.
    WitnessCreated {
        cluster: model::Guid,
        witness: model::VoterId,
        record: consensus::io::Record,
        applied: u64,
    },
    /// One of two nodes is about to fail until then, and nothing else will go wrong.
    SingleFault {
        node: NodeId,
        kind: LastingFault,
        until: u64,
    },
    /// A service starts whose previous life has lost its lease.
    RestartedAfterLostLease {
        incarnation: Incarnation,
    },
    /// Everything has come to rest after the chaos.
    Converged {
        state: &'a State,
    },
    /// Nothing special; a look at the scene.
    Audit,
}

/// Where it happens.
pub(crate) struct Scene<'a> {
    /// Real time in nanoseconds.
    pub now: u64,
    pub computers: &'a BTreeMap<NodeId, Computer>,
    pub network: &'a Network,
    pub quorum_witness: &'a QuorumWitness,
    /// The latest one that any node has reached.
    pub state: &'a State,
}
