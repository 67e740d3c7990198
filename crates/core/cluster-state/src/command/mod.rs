//! The contents of the replicated log: client requests, reports from nodes, and timer ticks.

mod adapter;
mod fencing;
pub(crate) mod report;
mod rolling_update;
pub(crate) mod vault;

pub use crate::command::report::{Description, ReportAges, ReportStatus, Reports, ResourceReport};
pub use crate::command::vault::VaultCommand;
pub use crate::runtime::Digest;
pub use adapter::{ADAPTERS_MAX, ADDRESSES_MAX, Adapter};
pub use api::command::*;
pub use fencing::{HostInfo, HostReport, LeftoverReport};
pub use rolling_update::{StepOutcome, UpdateStepReport};

use bytes::Bytes;
use model::{
    Attempt, ClusterTime, Epoch, GroupId, Guid, Incarnation, NetInterfaceId, NodeId, Reason, ReleaseCause, RequestId,
    Requester, ResourceId, Version, VersionRange, WallTime,
};

/// One entry of the log.
#[derive(Clone, PartialEq, Debug)]
pub struct Entry {
    /// The last applied time plus the leader's monotonic time since then. `apply` uses the later of this and the
    /// state's time.
    pub time: ClusterTime,
    pub wall: WallTime,
    /// Offset of the leader's time zone from UTC at `wall`, in seconds. Used for failback windows (policies 7.6).
    pub zone_offset_s: i32,
    /// Id of a client request. A request whose id already has a reply is not applied again.
    pub request: Option<RequestId>,
    /// For a retry, the time since the client first sent the request. A request that is too old is refused (requests
    /// 3).
    pub request_age_ms: u64,
    /// The client's reason for the request, recorded in events.
    pub reason: Option<Reason>,
    /// The sender of the request, recorded in events.
    pub requester: Option<Requester>,
    pub command: LogCommand,
}

#[derive(Clone, PartialEq, Debug)]
pub enum LogCommand {
    /// Creates the cluster; always the first command. Refused if the cluster already exists.
    Form(Form),
    /// A client request.
    Client(Command),
    /// A client request that is executed only if no event was recorded since it was planned (policies 20.4).
    Planned {
        /// Sequence number of the next event at the time of planning.
        next_event: u64,
        command: Command,
    },
    Member(MemberCommand),
    Vault(VaultCommand),
    /// A batch of reports from a node's resource host.
    Reports(Reports),
    /// Advances time because a timer is due.
    Tick,
    /// Raises stored data that this program cannot run to this version (decision 0008).
    Migrate(Version),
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

#[derive(Clone, PartialEq, Debug)]
pub struct Form {
    pub cluster_name: String,
    /// Becomes ClusterInstanceID.
    pub instance: Guid,
    pub nodes: Vec<NewNode>,
    /// Ids of the core objects, in this order: `Cluster Group`, `Available Storage` (groups), `Cluster Name`
    /// (resource).
    pub cluster_group: GroupId,
    pub available_storage: GroupId,
    pub cluster_name_resource: ResourceId,
    /// The initial functional level.
    pub version: Version,
}

/// A node to add. It is Down until it joins.
#[derive(Clone, PartialEq, Debug)]
pub struct NewNode {
    pub id: NodeId,
    pub name: String,
    /// Storage generation (see [`model::VoterId`]). With 0, the cluster picks one that this node id has never had.
    pub storage: u32,
    /// `host:port` of the node-to-node service. Heartbeats use the same port over UDP.
    pub address: String,
}

/// Membership changes and node reports, proposed by services.
#[derive(Clone, PartialEq, Debug)]
pub enum MemberCommand {
    Add(NewNode),
    /// The node's service is ready to become a member. Accepted only while the node is Down, because a join proves
    /// nothing about what an earlier incarnation left running.
    Join {
        node: NodeId,
        incarnation: Incarnation,
        release_key: Bytes,
        /// Release version, for display only.
        version: String,
        pid: u32,
        /// The functional levels that the node supports (policies 18.2).
        versions: VersionRange,
        /// If this node starts the cluster, nothing is brought online (policies 8.8).
        ignore_persistent_state: bool,
        /// The previous incarnation ended because it lost its lease (policies 7.15).
        lost_lease: bool,
    },
    /// The leader has waited out the lease, the clock margin and the release time since the last possible grant.
    Down {
        node: NodeId,
        incarnation: Incarnation,
        /// The node's generation when the leader decided (leases 33).
        generation: u64,
        cause: DownCause,
        /// Time since the leader last saw the node; 0 if unknown. For display only.
        silent_ms: u32,
    },
    /// The resource host confirms that everything it ran is gone and that it will start nothing more, which ends the
    /// incarnation. The proposing node has verified the message against the release key. `groups` lists the groups that
    /// the host was given, with their epochs.
    Released {
        node: NodeId,
        incarnation: Incarnation,
        cause: ReleaseCause,
        groups: Vec<(GroupId, Epoch)>,
    },
    /// The service of this incarnation is about to replace its binary and requests leases of `lease_ms` meanwhile
    /// (leases 12). `number` counts the incarnation's hand-overs from 1.
    HandOver {
        node: NodeId,
        incarnation: Incarnation,
        number: u32,
        lease_ms: u64,
    },
    /// The hand-over has completed or failed, and leases return to their normal length (leases 17).
    HandedOver {
        node: NodeId,
        incarnation: Incarnation,
        number: u32,
        /// Release version of the binary that runs now, and the functional levels that it supports.
        version: String,
        versions: VersionRange,
    },
    /// The node's service is about to stop. Its groups are moved away and it accepts no new ones (DrainOnShutdown).
    Stopping {
        node: NodeId,
        incarnation: Incarnation,
    },
    /// The complete list of this incarnation's network adapters, sent after it joins and on every change (policies 16).
    Adapters {
        node: NodeId,
        incarnation: Incarnation,
        adapters: Vec<Adapter>,
    },
    /// The complete list of peer interfaces that this incarnation cannot reach although their nodes respond on another
    /// network, sent on every change (policies 16).
    UnreachableInterfaces {
        node: NodeId,
        incarnation: Incarnation,
        interfaces: Vec<NetInterfaceId>,
    },
    /// Power fencing succeeded: a power agent has powered the machine off and verified it, so nothing runs there
    /// (leases 23). `incarnation` is the node's incarnation when fencing started, if any.
    PoweredOff {
        node: NodeId,
        incarnation: Option<Incarnation>,
    },
    /// The node's power agent has given up, or has been removed (policies 22.18).
    PowerOffFailed {
        node: NodeId,
    },
    /// The systemd service of a resource was found running on a node where the cluster had not started it, and was
    /// stopped (policies 22.5).
    RanOutsideCluster {
        node: NodeId,
        incarnation: Incarnation,
        resource: ResourceId,
        service: String,
    },
    /// The type of an online resource reports a new description (policies 28).
    Described {
        node: NodeId,
        incarnation: Incarnation,
        description: Description,
    },
    /// The source asks to begin the last step of a migration, whose result it reports as `MemoryCopied` (policies 31.8).
    SwitchingOver {
        node: NodeId,
        incarnation: Incarnation,
        resource: ResourceId,
        attempt: Attempt,
    },
    /// Copying a virtual machine's memory to the target of its group's move has finished or failed (policies 31).
    MemoryCopied {
        node: NodeId,
        incarnation: Incarnation,
        resource: ResourceId,
        attempt: Attempt,
        /// The error; empty on success.
        problem: String,
    },
    /// The complete list of shared volumes that are unavailable to this incarnation, by disk and with the reason, sent
    /// on every change (policies 17.6).
    MissingVolumes {
        node: NodeId,
        incarnation: Incarnation,
        missing: Vec<(ResourceId, String)>,
    },
    /// The memory of the node's machine (policies 9.54).
    Memory {
        node: NodeId,
        incarnation: Incarnation,
        mb: u32,
    },
    /// The node itself says that it listens at this address, and an administrator has confirmed it (policies 12.37).
    Renumbered {
        node: NodeId,
        address: String,
    },
    Evict {
        node: String,
    },
    /// Latency of a request to the witness; 0 if leases need not allow for it (policies 15.2).
    WitnessLatency {
        ms: u32,
    },
    Rejoin(Rejoin),
    Thawed(Thawed),
    CheckResults(CheckResults),
    HookFailed(HookFailure),
    Replica(ReplicaCommand),
    Host(HostReport),
    Leftovers(LeftoverReport),
    UpdateStep(UpdateStepReport),
    /// The leader hears this node, although the time that it had to confirm a stop is over (leases 34).
    StopOverdue {
        node: NodeId,
    },
    /// Makes every node checksum its state as of this entry (policies 23).
    Compare,
    /// A node's checksums in response to `Compare`.
    Digest {
        node: NodeId,
        incarnation: Incarnation,
        /// Log index of the `Compare` entry.
        index: u64,
        digest: Digest,
    },
}

/// An isolated incarnation has cleaned up every group that it lost up to `generation`, and asks to be a member again
/// (leases 33).
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Rejoin {
    pub node: NodeId,
    pub incarnation: Incarnation,
    pub generation: u64,
    pub version: String,
    pub pid: u32,
}

/// The node checks whose results have changed on a node (policies 32.2).
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct CheckResults {
    pub node: NodeId,
    pub incarnation: Incarnation,
    /// The name of each check, and the reason if it fails.
    pub results: Vec<(String, Option<String>)>,
    /// The node had applied this index before the probes began. With it, an unchanged result is evidence (32.13).
    pub probed_after: Option<u64>,
}

/// Changes the record of a replicated resource (policies 34, 35).
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ReplicaCommand {
    /// The copy that sends the command. A forced promotion names the resource in the template.
    pub resource: ResourceId,
    pub attempt: Attempt,
    pub change: replication::Change,
}

/// A hook of a group has failed on a node (policies 32.11).
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct HookFailure {
    pub node: NodeId,
    pub group: GroupId,
    /// `active` or `standby`.
    pub role: String,
    pub reason: String,
}

/// A node has a lease again, and has thawed its resources (leases 29).
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Thawed {
    pub node: NodeId,
    pub incarnation: Incarnation,
    /// Counts the pauses that the node has survived, so that a repeated report has no effect.
    pub number: u64,
    pub frozen_ms: u64,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum DownCause {
    /// No renewal was granted for so long that the lease has certainly expired.
    LeaseExpired,
    /// The node has reappeared under a new incarnation, and the lease of the old one has certainly expired.
    Restarted,
    /// The lease has certainly expired, but the release time may not be over. That is enough for addresses only.
    GatesClosed,
}
