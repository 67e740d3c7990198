//! What the replicated log carries: what clients ask for, reports of nodes, and the passing of time.

mod adapter;
pub(crate) mod report;
pub(crate) mod vault;

pub use crate::command::report::{Description, ReportAges, ReportStatus, Reports, ResourceReport};
pub use crate::command::vault::VaultCommand;
pub use crate::runtime::Digest;
pub use adapter::{ADAPTERS_MAX, ADDRESSES_MAX, Adapter};
pub use api::command::*;

use bytes::Bytes;
use model::{
    Attempt, ClusterTime, Epoch, GroupId, Guid, Incarnation, NetInterfaceId, NodeId, Reason, ReleaseCause, RequestId,
    Requester, ResourceId, Version, VersionRange, WallTime,
};

/// One entry of the log.
#[derive(Clone, PartialEq, Debug)]
pub struct Entry {
    /// Last applied time plus the leader's monotonic time since; `apply` takes the maximum of it and what it knows.
    pub time: ClusterTime,
    pub wall: WallTime,
    /// Local time less UTC at `wall`, in seconds, in the leader's time zone: for the hours of failback windows (policies 7.6).
    pub zone_offset_s: i32,
    /// Requests of clients carry one; a request whose id was answered is not applied again.
    pub request: Option<RequestId>,
    /// How long ago the client asked for it first, when this is a retry: what was asked too long ago is not done (requests 3).
    pub request_age_ms: u64,
    /// Why a client asked for it, for the record of events.
    pub reason: Option<Reason>,
    /// Who asked for it, for the record of events. Absent at functional level 1.
    pub requester: Option<Requester>,
    pub command: LogCommand,
}

#[derive(Clone, PartialEq, Debug)]
pub enum LogCommand {
    /// The first command of a cluster's life. Refused on a cluster that exists.
    Form(Form),
    /// What a client asks for.
    Client(Command),
    /// The same, done only while nothing has happened since it was planned (policies 20.4). From functional level 2 on.
    Planned {
        /// Number of the next event at that time.
        next_event: u64,
        command: Command,
    },
    Member(MemberCommand),
    Vault(VaultCommand),
    /// What a node's resource host saw, in batches.
    Reports(Reports),
    /// Time has passed: something in the state is due.
    Tick,
}

impl From<Command> for LogCommand {
    fn from(command: Command) -> LogCommand {
        LogCommand::Client(command)
    }
}

impl From<MemberCommand> for LogCommand {
    fn from(command: MemberCommand) -> LogCommand {
        LogCommand::Member(command)
    }
}

impl LogCommand {
    /// The functional level that first had a command of this form: an older program cannot read it in the log.
    pub fn min_version(&self) -> Version {
        match self {
            LogCommand::Client(
                Command::Node(NodeCommand::ConfirmOff { .. })
                | Command::Cluster(ClusterCommand::SetWitness { .. })
                | Command::Transaction(_),
            )
            | LogCommand::Member(
                MemberCommand::Compare
                | MemberCommand::Digest { .. }
                | MemberCommand::RanOutsideCluster { .. }
                | MemberCommand::Described { .. }
                | MemberCommand::MemoryCopied { .. }
                | MemberCommand::MissingVolumes { .. },
            ) => Version::SECOND,
            LogCommand::Planned { .. } => Version::SECOND,
            LogCommand::Member(MemberCommand::WitnessLatency { .. }) => Version::THIRD,
            _ => Version::FIRST,
        }
    }
}

#[derive(Clone, PartialEq, Debug)]
pub struct Form {
    pub cluster_name: String,
    /// Becomes ClusterInstanceID.
    pub instance: Guid,
    pub nodes: Vec<NewNode>,
    /// Ids for the core objects, in this order: `Cluster Group`, `Available Storage` (groups), `Cluster Name` (resource).
    pub cluster_group: GroupId,
    pub available_storage: GroupId,
    pub cluster_name_resource: ResourceId,
    /// The version of the rules by which the cluster begins.
    pub version: Version,
}

/// A node as it is added: Down until it joins.
#[derive(Clone, PartialEq, Debug)]
pub struct NewNode {
    pub id: NodeId,
    pub name: String,
    /// Generation of its storage (see [`model::VoterId`]). 0 has the cluster choose one that the node's id never had.
    pub storage: u32,
    /// `host:port` of the node-to-node service; heartbeats use the same number over UDP.
    pub address: String,
}

/// Which nodes there are, and which of them are members now. Said by services.
#[derive(Clone, PartialEq, Debug)]
pub enum MemberCommand {
    Add(NewNode),
    /// A node's service is ready to be a member. Accepted only while the node is Down: a join proves nothing about what
    /// an earlier incarnation left running.
    Join {
        node: NodeId,
        incarnation: Incarnation,
        release_key: Bytes,
        /// Of the program, for people.
        version: String,
        pid: u32,
        /// The versions of the rules that it can run (policies 18.2).
        versions: VersionRange,
        /// If the cluster starts with this node, nothing of it is brought online (policies 8.8).
        ignore_persistent_state: bool,
        /// Its previous life ended because it lost its lease (policies 7.15).
        lost_lease: bool,
    },
    /// The leader's proof by waiting: lease, margin and release time have passed since the last possible grant.
    Down {
        node: NodeId,
        incarnation: Incarnation,
        cause: DownCause,
        /// How long the leader had not heard the node; 0 when it does not know. For people only.
        silent_ms: u32,
    },
    /// The resource host's own word, checked against the release key by the node that proposes it: everything it ran is gone and it
    /// will start nothing again. Ends the incarnation. `groups` are those it was told of, with their epochs.
    Released {
        node: NodeId,
        incarnation: Incarnation,
        cause: ReleaseCause,
        groups: Vec<(GroupId, Epoch)>,
    },
    /// The service of this incarnation is about to become another program, and wants leases of this length for that time
    /// (leases 12). `number` counts the hand-overs of the incarnation, from 1.
    HandOver {
        node: NodeId,
        incarnation: Incarnation,
        number: u32,
        lease_ms: u64,
    },
    /// It has, or it could not: its leases are of the usual length again (leases 17).
    HandedOver {
        node: NodeId,
        incarnation: Incarnation,
        number: u32,
        /// Of the program that runs now, and what it can run.
        version: String,
        versions: VersionRange,
    },
    /// The node's service is about to stop: its groups are moved away, and it takes no more (DrainOnShutdown).
    Stopping {
        node: NodeId,
        incarnation: Incarnation,
    },
    /// What this life of the node has for adapters now, all of them: when it has joined, and when they change (policies 16).
    Adapters {
        node: NodeId,
        incarnation: Incarnation,
        adapters: Vec<Adapter>,
    },
    /// Which interfaces of other nodes do not answer this life of the node, although those nodes do over another network: all of them, when they
    /// change (policies 16). From functional level 2 on.
    UnreachableInterfaces {
        node: NodeId,
        incarnation: Incarnation,
        interfaces: Vec<NetInterfaceId>,
    },
    /// A power agent has switched the node's machine off, and found it off: nothing runs there (leases 23). `incarnation`: the life that the node
    /// had when that was begun, if it had one. From functional level 2 on.
    PoweredOff {
        node: NodeId,
        incarnation: Option<Incarnation>,
    },
    /// A service of systemd that is a resource ran on the node although the cluster had not started it there, and was stopped (policies 22.5). From
    /// functional level 2 on.
    RanOutsideCluster {
        node: NodeId,
        incarnation: Incarnation,
        resource: ResourceId,
        service: String,
    },
    /// The type of an online resource has something new to say of it (policies 28). From functional level 2 on.
    Described {
        node: NodeId,
        incarnation: Incarnation,
        description: Description,
    },
    /// The memory of a virtual machine is on the target of its group's move, or cannot get there (policies 31). From functional level 2 on.
    MemoryCopied {
        node: NodeId,
        incarnation: Incarnation,
        resource: ResourceId,
        attempt: Attempt,
        /// Why it cannot; empty when it has.
        problem: String,
    },
    /// The shared volumes that this life of the node does not have, by their disks, and why: all of them, when they change (policies 17.6). From
    /// functional level 2 on.
    MissingVolumes {
        node: NodeId,
        incarnation: Incarnation,
        missing: Vec<(ResourceId, String)>,
    },
    Evict {
        node: String,
    },
    /// How long a request to the witness takes; 0 if leases need not allow for it (policies 15.2). From functional level 3 on.
    WitnessLatency {
        ms: u32,
    },
    /// Every node sums up the state that it has after this entry (policies 23).
    Compare,
    /// It has.
    Digest {
        node: NodeId,
        incarnation: Incarnation,
        /// Of the entry.
        index: u64,
        digest: Digest,
    },
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum DownCause {
    /// No renewal was granted for so long that the lease is certain to have expired.
    LeaseExpired,
    /// The same node is heard under a new incarnation and the old one's lease is certain to have expired.
    Restarted,
}
