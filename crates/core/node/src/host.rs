//! Commands and events between the agent and the resource host of its node.

use cluster_state::command::{LogCommand, MemberCommand, ResourceReport};
use model::watchdog::{WatchdogStatus, WatchdogTimes};
use model::{Attempt, BootTime, Epoch, GroupId, Released, ResourceId};
use resource_schema::Start;
use std::collections::BTreeSet;

#[derive(Clone, PartialEq, Debug)]
pub enum HostCommand {
    Start(Box<Start>),
    Stop {
        resource: ResourceId,
        attempt: Attempt,
    },
    Terminate {
        resource: ResourceId,
        attempt: Attempt,
    },
    /// Switches maintenance mode, in which the attempt keeps running even if its health checks fail.
    Maintain {
        resource: ResourceId,
        attempt: Attempt,
        on: bool,
    },
    /// The attempt continues in another group, which has this epoch.
    ChangeGroup {
        resource: ResourceId,
        attempt: Attempt,
        group: GroupId,
        epoch: Epoch,
    },
    Freeze(FreezeCommand),
    /// Arms the watchdog, or disarms it with `None`. Answered by [`HostEvent::Watchdog`].
    SetWatchdog {
        request: u64,
        times: Option<WatchdogTimes>,
    },
    /// Announces all client addresses again.
    Announce,
}

/// Commands with which a host survives the expiry of its lease (leases 27 to 29).
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum FreezeCommand {
    SetTimeout {
        ms: u64,
    },
    /// Acknowledges [`HostEvent::Frozen`], which shows that the service does not hang.
    StayFrozen,
    /// Kills and terminates attempts without thawing them.
    Abort(Vec<(ResourceId, Attempt)>),
    /// Thaws everything, under a lease that ends at `until`.
    Thaw {
        until: BootTime,
    },
}

#[derive(Clone, PartialEq, Debug)]
pub enum HostEvent {
    /// The host accepts commands, and nothing of an earlier host is still running.
    Ready,
    Report(ResourceReport),
    /// The host died while the service is running. Its guard has killed everything that it ran.
    Died,
    /// The host's lease has expired. It runs nothing until it is told to thaw.
    Frozen,
    /// Nothing is left of these attempts.
    Aborted(Vec<(ResourceId, Attempt)>),
    Thawed {
        frozen_ms: u64,
    },
    /// The status of the watchdog under this request.
    Watchdog {
        request: u64,
        status: WatchdogStatus,
    },
    /// The host is not ready, because `terminate` has failed for these leftovers. All others are gone.
    Unterminated(BTreeSet<ResourceId>),
}

/// Converts a host's release message into a log command.
pub(crate) fn released_command(released: Released) -> LogCommand {
    let Released { node, incarnation, cause, groups } = released;
    LogCommand::Member(MemberCommand::Released { node, incarnation, cause, groups })
}
