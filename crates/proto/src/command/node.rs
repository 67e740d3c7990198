//! Commands on nodes.

use super::property::{changes_from_wire, scope_from_wire, set_properties_to_wire};
use crate::error::{DecodeError, required};
use crate::log as wire;
use api::command::NodeCommand;
use wire::node_command::{Command as Wire, Drain, Resume};

pub(super) fn to_wire(command: &NodeCommand) -> wire::NodeCommand {
    let command = match command {
        NodeCommand::Pause { node } => Wire::Pause(node.clone()),
        NodeCommand::Resume { node, failback: 0 } => Wire::Resume(node.clone()),
        NodeCommand::Resume { node, failback } => Wire::ResumeWith(Resume { node: node.clone(), failback: *failback }),
        NodeCommand::Drain { node, target, flags } => {
            Wire::Drain(Drain { node: node.clone(), target: target.clone(), flags: *flags })
        }
        NodeCommand::ClearQuarantine { node } => Wire::ClearQuarantine(node.clone()),
        NodeCommand::ConfirmOff { node } => Wire::ConfirmOff(node.clone()),
        NodeCommand::SetProperties { node, scope, changes } => {
            Wire::SetProperties(set_properties_to_wire(node, *scope, changes))
        }
    };
    wire::NodeCommand { command: Some(command) }
}

pub(super) fn from_wire(command: wire::NodeCommand) -> Result<NodeCommand, DecodeError> {
    Ok(match required(command.command, "node.command")? {
        Wire::Pause(node) => NodeCommand::Pause { node },
        Wire::Resume(node) => NodeCommand::Resume { node, failback: 0 },
        Wire::ResumeWith(Resume { node, failback }) => NodeCommand::Resume { node, failback },
        Wire::Drain(Drain { node, target, flags }) => NodeCommand::Drain { node, target, flags },
        Wire::ClearQuarantine(node) => NodeCommand::ClearQuarantine { node },
        Wire::ConfirmOff(node) => NodeCommand::ConfirmOff { node },
        Wire::SetProperties(set) => NodeCommand::SetProperties {
            node: set.object,
            scope: scope_from_wire(set.scope)?,
            changes: changes_from_wire(set.changes)?,
        },
        Wire::Add(_)
        | Wire::Join(_)
        | Wire::Rejoin(_)
        | Wire::Thawed(_)
        | Wire::HostReport(_)
        | Wire::LeftoverReport(_)
        | Wire::StopOverdue(_)
        | Wire::PowerOffFailed(_)
        | Wire::Renumbered(_)
        | Wire::UpdateStep(_)
        | Wire::Down(_)
        | Wire::Released(_)
        | Wire::HandOver(_)
        | Wire::HandedOver(_)
        | Wire::Stopping(_)
        | Wire::Adapters(_)
        | Wire::Unreached(_)
        | Wire::SwitchedOff(_)
        | Wire::RanBeside(_)
        | Wire::Described(_)
        | Wire::MemoryCopied(_)
        | Wire::SwitchingOver(_)
        | Wire::MissingVolumes(_)
        | Wire::Memory(_)
        | Wire::HookFailed(_)
        | Wire::Replica(_)
        | Wire::CheckResults(_)
        | Wire::WitnessLatencyMs(_)
        | Wire::Compare(_)
        | Wire::Digest(_)
        | Wire::Evict(_) => return Err(DecodeError::NotOfClients),
    })
}
