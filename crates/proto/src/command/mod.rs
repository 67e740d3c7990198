//! Wire form of [`api::Command`], which the replicated log also uses.
//!
//! There is one file per command family. Each has `to_wire` and `from_wire`, which are exact inverses.

mod group;
mod group_set;
mod health;
mod network;
mod node;
mod placement;
mod property;
mod registry;
mod resource;
mod value;

use crate::error::{DecodeError, decode_all, required};
use crate::log as wire;
use api::command::{ClusterCommand, Transaction};
use bytes::Bytes;
use model::{Reason, RequestId};

// Code that sends commands needs their types.
pub use api::command::{self as types, Command};
pub use health::{health_fault_from_wire, health_fault_to_wire};
pub use property::{scope_from_wire, scope_to_wire};
pub use value::{value_from_wire, value_to_wire};

pub fn request_id_to_wire(id: RequestId) -> Bytes {
    Bytes::copy_from_slice(&id.0.to_be_bytes())
}

/// Decodes a request id, which must be exactly 16 bytes long.
pub fn request_id_from_wire(bytes: &[u8]) -> Result<RequestId, DecodeError> {
    let bytes: [u8; 16] = bytes.try_into().map_err(|_| DecodeError::Invalid("request_id"))?;
    Ok(RequestId(u128::from_be_bytes(bytes)))
}

pub fn reason_to_wire(reason: Option<&Reason>) -> String {
    reason.map(Reason::to_string).unwrap_or_default()
}

pub fn command_to_wire(command: &Command) -> wire::Command {
    use wire::command::Command as Wire;
    let command = match command {
        Command::Registry(command) => Wire::Registry(registry::to_wire(command)),
        Command::Cluster(command) => Wire::Cluster(cluster_to_wire(command)),
        Command::Node(command) => Wire::Node(node::to_wire(command)),
        Command::Group(command) => Wire::Group(group::to_wire(command)),
        Command::Resource(command) => Wire::Resource(resource::to_wire(command)),
        Command::ResourceType(command) => Wire::ResourceType(resource::type_to_wire(command)),
        Command::Affinity(command) => Wire::Affinity(placement::affinity_to_wire(command)),
        Command::FaultDomain(command) => Wire::FaultDomain(placement::fault_domain_to_wire(command)),
        Command::GroupSet(command) => Wire::GroupSet(group_set::to_wire(command)),
        Command::Network(command) => Wire::Network(network::to_wire(command)),
        Command::Transaction(transaction) => Wire::Transaction(wire::Transaction {
            steps: transaction.steps.iter().map(command_to_wire).collect(),
            seen: transaction.seen,
        }),
    };
    wire::Command { command: Some(command) }
}

/// Decodes a client command. Commands that only services may issue, such as reports and membership changes, fail with
/// [`DecodeError::NotOfClients`].
pub fn command_from_wire(command: wire::Command) -> Result<Command, DecodeError> {
    use wire::command::Command as Wire;
    Ok(match required(command.command, "command")? {
        Wire::Registry(command) => Command::Registry(registry::from_wire(command)?),
        Wire::Cluster(command) => Command::Cluster(cluster_from_wire(command)?),
        Wire::Node(command) => Command::Node(node::from_wire(command)?),
        Wire::Group(command) => Command::Group(group::from_wire(command)?),
        Wire::Resource(command) => Command::Resource(resource::from_wire(command)?),
        Wire::ResourceType(command) => Command::ResourceType(resource::type_from_wire(command)?),
        Wire::Affinity(command) => Command::Affinity(placement::affinity_from_wire(command)?),
        Wire::FaultDomain(command) => Command::FaultDomain(placement::fault_domain_from_wire(command)?),
        Wire::GroupSet(command) => Command::GroupSet(group_set::from_wire(command)?),
        Wire::Network(command) => Command::Network(network::from_wire(command)?),
        Wire::Transaction(transaction) => Command::Transaction(Transaction {
            steps: decode_all(transaction.steps, command_from_wire)?,
            seen: transaction.seen,
        }),
        Wire::Form(_) | Wire::Reports(_) | Wire::Vault(_) | Wire::Tick(_) | Wire::Migrate(_) => {
            return Err(DecodeError::NotOfClients);
        }
        Wire::Planned(_) => return Err(DecodeError::NotOfClients),
    })
}

fn cluster_to_wire(command: &ClusterCommand) -> wire::ClusterCommand {
    use wire::cluster_command::{ClearUpgrade, Command as Wire, Destroy, Rename, SetProperties, Shutdown};
    let command = match command {
        ClusterCommand::Rename { name } => Wire::Rename(Rename { name: name.clone() }),
        ClusterCommand::SetProperties { scope, changes } => Wire::SetProperties(SetProperties {
            scope: scope_to_wire(*scope) as i32,
            changes: property::changes_to_wire(changes),
        }),
        ClusterCommand::Upgrade { action } => Wire::Upgrade(*action),
        ClusterCommand::ClearUpgrade => Wire::ClearUpgrade(ClearUpgrade {}),
        ClusterCommand::AddHealthFault(fault) => Wire::AddHealthFault(health_fault_to_wire(fault)),
        ClusterCommand::RemoveHealthFault { id } => Wire::RemoveHealthFault(id.clone()),
        ClusterCommand::SetWitness { resource } => Wire::SetWitness(resource.clone()),
        ClusterCommand::Destroy => Wire::Destroy(Destroy {}),
        ClusterCommand::Shutdown => Wire::Shutdown(Shutdown {}),
    };
    wire::ClusterCommand { command: Some(command) }
}

fn cluster_from_wire(command: wire::ClusterCommand) -> Result<ClusterCommand, DecodeError> {
    use wire::cluster_command::{ClearUpgrade, Command as Wire, Destroy, Rename, SetProperties, Shutdown};
    Ok(match required(command.command, "cluster.command")? {
        Wire::Rename(Rename { name }) => ClusterCommand::Rename { name },
        Wire::SetProperties(SetProperties { scope, changes }) => ClusterCommand::SetProperties {
            scope: scope_from_wire(scope)?,
            changes: property::changes_from_wire(changes)?,
        },
        Wire::Upgrade(action) => ClusterCommand::Upgrade { action },
        Wire::ClearUpgrade(ClearUpgrade {}) => ClusterCommand::ClearUpgrade,
        Wire::AddHealthFault(fault) => ClusterCommand::AddHealthFault(health_fault_from_wire(fault)),
        Wire::RemoveHealthFault(id) => ClusterCommand::RemoveHealthFault { id },
        Wire::SetWitness(resource) => ClusterCommand::SetWitness { resource },
        Wire::Destroy(Destroy {}) => ClusterCommand::Destroy,
        Wire::Shutdown(Shutdown {}) => ClusterCommand::Shutdown,
    })
}
