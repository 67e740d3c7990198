//! Changes a node's address. The other nodes connect to it at the address in the state (policies 12.37).

use super::super::Draft;
use crate::apply::Apply;
use crate::command::{PropertyChange, PropertyScope};
use crate::next_command::node_command;
use crate::outcome::Reply;
use api::keys::{self, Object};
use model::{Message, NodeId, Refused, Value, Win32Code, fold, message};

/// Returns whether the request changes a node's Address, which is in no property table.
pub(crate) fn changes_address(scope: PropertyScope, changes: &[PropertyChange]) -> bool {
    scope == PropertyScope::Common && changes.iter().any(|change| fold::equals(&change.name, keys::ADDRESS))
}

impl Apply<'_> {
    pub(crate) fn change_address(&mut self, id: NodeId, changes: &[PropertyChange]) -> Result<Reply, Refused> {
        let invalid = |message: Message| Refused::new(Win32Code::ERROR_INVALID_PARAMETER, message);
        let [PropertyChange { value: Some(Value::Sz(address)), .. }] = changes else {
            return Err(invalid(message!(AddressIsChangedAlone)));
        };
        let port = address.rsplit_once(':').filter(|(host, _)| !host.trim().is_empty()).map(|(_, port)| port.parse());
        if !matches!(port, Some(Ok(1..=u16::MAX))) {
            return Err(invalid(message!(NotANodeAddress { address })));
        }
        let node = self.state.config.node(id).clone();
        if node.address == *address {
            return Ok(Reply::Done);
        }
        if let Some(other) = self.state.config.nodes.values().find(|other| other.address == *address) {
            let message = message!(AddressIsTaken { node: other.name, address });
            return Err(invalid(message).next(node_command("show", &other.name)));
        }
        if self.state.active_incarnation(id).is_some() {
            let message = message!(StopServiceBeforeAddressChange { node: node.name, present: node.address });
            return Err(Refused::new(Win32Code::ERROR_CLUSTER_NODE_UP, message).next(node_command("show", &node.name)));
        }
        let object = Object::Node(id);
        let mut draft = Draft::new(self.state);
        draft.set(&object, keys::ADDRESS, Value::Sz(address.clone()))?;
        self.commit(draft);
        self.record_change(&object, "policies 12.37", message!(AddressWasChanged { address, before: node.address }));
        Ok(Reply::Done)
    }
}
