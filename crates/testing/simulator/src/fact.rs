//! Inputs of the invariants. Facts are the ground truth of the simulation, not the view of any node.

use crate::event::HostNumber;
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
    /// A node's agent ordered a start. `grant` has the expiry and the index of the latest lease that the agent
    /// received.
    StartOrdered {
        node: NodeId,
        resource: ResourceId,
        attempt: Attempt,
        applied: u64,
        grant: Option<(BootTime, u64)>,
        boot: BootTime,
    },
    /// A host thawed its applications.
    Thawed {
        node: NodeId,
        host: HostNumber,
    },
    /// A lease was granted or extended.
    Leased {
        node: NodeId,
        incarnation: Incarnation,
        until: BootTime,
    },
    /// A renewal was sent.
    Renewed {
        incarnation: Incarnation,
        number: u64,
        sent: BootTime,
    },
    /// A leader granted a renewal.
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
        generation: u64,
    },
    /// A node applied the entry at `index`. `bytes` is the entry as stored in its log.
    EntryApplied {
        node: NodeId,
        index: u64,
        term: u64,
        bytes: &'a [u8],
    },
    /// The entry at `index` was applied for the first time on any node.
    TookEffect {
        index: u64,
        entry: &'a Entry,
        outcome: &'a Outcome,
        before: &'a State,
        after: &'a State,
    },
    /// A node's state, sampled periodically and after it was loaded from disk or from a snapshot. `expected` is the
    /// oracle's state at that index, if it is still retained. `whole` also compares the encoded bytes.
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
    /// A client received the response to its request.
    Acknowledged {
        node: NodeId,
        request: RequestId,
        reply: &'a Result<Reply, Refusal>,
        index: u64,
    },
    /// A client received the response to its read. `floor` is the highest index seen by any operation that completed
    /// before the read started.
    ReadAnswered {
        node: NodeId,
        floor: u64,
        state: &'a State,
    },
    /// A node acquired the free vote of the witness in a run without faults.
    WitnessTaken {
        node: NodeId,
    },
    /// A leader that has applied the log up to `applied` tries to create the record of a witness.
    WitnessCreated {
        cluster: model::Guid,
        witness: model::VoterId,
        record: consensus::io::Record,
        applied: u64,
    },
    /// One of two nodes is about to fail until `until`, and there will be no other fault.
    SingleFault {
        node: NodeId,
        kind: LastingFault,
        until: u64,
    },
    /// All nodes are members. Some or all of them are about to be stopped, and there will be no other fault.
    StopsBegin {
        staying: &'a [NodeId],
    },
    /// The stopped nodes are about to start again.
    StopsEnd,
    /// A stopping service told its host to take offline whatever is left.
    FinishOrdered {
        node: NodeId,
    },
    /// A service starts after its previous incarnation lost its lease.
    RestartedAfterLostLease {
        incarnation: Incarnation,
    },
    /// The cluster has converged after the fault phase.
    Converged {
        state: &'a State,
    },
    /// Periodic trigger to inspect the scene.
    Audit,
}

/// Read-only view of the simulated world at the time of a fact.
pub(crate) struct Scene<'a> {
    /// The time that slow disks add to any limit.
    pub disk_allowance_ms: u64,
    /// Real time in nanoseconds.
    pub now: u64,
    pub computers: &'a BTreeMap<NodeId, Computer>,
    pub network: &'a Network,
    pub quorum_witness: &'a QuorumWitness,
    /// The latest state that any node has reached.
    pub state: &'a State,
}
