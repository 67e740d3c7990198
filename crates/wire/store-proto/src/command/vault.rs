//! Wire conversions of vault commands, which store the cluster's encryption keys in wrapped form.

use bytes::Bytes;
use cluster_state::command::VaultCommand;
use model::NodeId;
use model::NodeKeys as Keys;
use proto::error::required;
use proto::{DecodeError, log as wire};
use wire::vault_command::{Command as Wire, Generation, NodeKey, NodeKeys, Wrap, Wrapped};

pub(super) fn to_wire(command: &VaultCommand) -> wire::VaultCommand {
    let command = match command {
        VaultCommand::NodeKey { node, public } => Wire::NodeKey(NodeKey { node: node.0, public: public.clone() }),
        VaultCommand::NodeKeys { node, keys, pass } => {
            let pass = pass.map(|pass| Bytes::copy_from_slice(&pass)).unwrap_or_default();
            Wire::NodeKeys(NodeKeys { node: node.0, keys: keys.to_bytes().into(), pass })
        }
        VaultCommand::Generation { generation, wraps } => {
            let wraps = wraps.iter().map(|(node, wrap)| Wrapped { node: node.0, wrap: wrap.clone() }).collect();
            Wire::Generation(Generation { generation: *generation, wraps })
        }
        VaultCommand::Wrap { generation, node, public, wrap } => {
            Wire::Wrap(Wrap { generation: *generation, node: node.0, public: public.clone(), wrap: wrap.clone() })
        }
    };
    wire::VaultCommand { command: Some(command) }
}

pub(super) fn from_wire(command: wire::VaultCommand) -> Result<VaultCommand, DecodeError> {
    Ok(match required(command.command, "vault.command")? {
        Wire::NodeKey(NodeKey { node, public }) => VaultCommand::NodeKey { node: NodeId(node), public },
        Wire::NodeKeys(NodeKeys { node, keys, pass }) => {
            let invalid = || DecodeError::Invalid("vault.node_keys");
            let keys = Keys::from_bytes(&keys).ok_or_else(invalid)?;
            let pass = Some(pass).filter(|pass| !pass.is_empty());
            let pass = pass.map(|pass| pass.as_ref().try_into().map_err(|_| invalid())).transpose()?;
            VaultCommand::NodeKeys { node: NodeId(node), keys, pass }
        }
        Wire::Generation(Generation { generation, wraps }) => {
            let wraps = wraps.into_iter().map(|Wrapped { node, wrap }| (NodeId(node), wrap)).collect();
            VaultCommand::Generation { generation, wraps }
        }
        Wire::Wrap(Wrap { generation, node, public, wrap }) => {
            VaultCommand::Wrap { generation, node: NodeId(node), public, wrap }
        }
    })
}
