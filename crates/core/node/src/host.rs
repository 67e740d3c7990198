//! What passes between the agent and the resource host of its node.

use cluster_state::command::{LogCommand, MemberCommand, ResourceReport};
use model::{Attempt, Epoch, GroupId, Released, ResourceId};
use resource_types::Start;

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
    /// The attempt is kept even when its health checks fail, until it is told that they count again.
    Maintain {
        resource: ResourceId,
        attempt: Attempt,
        on: bool,
    },
    /// The attempt goes on in another group, which has this epoch.
    ChangeGroup {
        resource: ResourceId,
        attempt: Attempt,
        group: GroupId,
        epoch: Epoch,
    },
}

#[derive(Clone, PartialEq, Debug)]
pub enum HostEvent {
    /// A host runs and takes commands; nothing of an earlier one is left.
    Ready,
    Report(ResourceReport),
    /// The host died by itself while the service lives; its guard has ended everything it ran.
    Died,
}

/// The command that makes a host's last word part of the log.
pub fn released_command(released: Released) -> LogCommand {
    let Released { node, incarnation, cause, groups } = released;
    LogCommand::Member(MemberCommand::Released { node, incarnation, cause, groups })
}
