//! Commands and events between the agent and the resource host of its node.

use cluster_state::command::{LogCommand, MemberCommand, ResourceReport};
use model::{Attempt, Epoch, GroupId, Released, ResourceId};
use resource_schema::Start;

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
}

#[derive(Clone, PartialEq, Debug)]
pub enum HostEvent {
    /// The host accepts commands, and nothing of an earlier host is still running.
    Ready,
    Report(ResourceReport),
    /// The host died while the service is running. Its guard has killed everything that it ran.
    Died,
}

/// Converts a host's release message into a log command.
pub fn released_command(released: Released) -> LogCommand {
    let Released { node, incarnation, cause, groups } = released;
    LogCommand::Member(MemberCommand::Released { node, incarnation, cause, groups })
}
