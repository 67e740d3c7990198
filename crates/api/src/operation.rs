//! The commands that the right `operate` allows.

use crate::command::{Command, GroupCommand, NodeCommand, ResourceCommand};
use model::security::access::Rights;

impl Command {
    /// Returns the rights that the command needs. An operator decides where and whether things run, but neither what
    /// runs nor that a machine is off.
    pub fn required_rights(&self) -> Rights {
        match self {
            // Parameters reach the resource types.
            Command::Group(GroupCommand::Move { parameters, .. }) if parameters.is_empty() => Rights::OPERATE,
            Command::Group(
                GroupCommand::Online { .. } | GroupCommand::Offline { .. } | GroupCommand::Cancel { .. },
            )
            | Command::Resource(
                ResourceCommand::Online { .. } | ResourceCommand::Offline { .. } | ResourceCommand::Restart { .. },
            )
            | Command::Node(NodeCommand::Pause { .. } | NodeCommand::Drain { .. } | NodeCommand::Resume { .. }) => {
                Rights::OPERATE
            }
            _ => Rights::CHANGE,
        }
    }
}
