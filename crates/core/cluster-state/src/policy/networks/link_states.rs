//! Computes the states of networks and interfaces from the adapters that nodes report.

use crate::apply::Apply;
use crate::command::Adapter;
use crate::config::NetInterfaceConfig;
use crate::notifications::{dword_buffer, interface_flag, network_flag};
use crate::outcome::Level;
use crate::state::State;
use api::keys::Object;
use model::{NetInterfaceId, NetInterfaceState, NetworkId, NetworkState, NodeId, NodeState, message};
use std::collections::BTreeMap;

/// The states of all interfaces and networks at one time, used to detect changes.
pub(crate) struct LinkStates {
    interfaces: BTreeMap<NetInterfaceId, NetInterfaceState>,
    networks: BTreeMap<NetworkId, NetworkState>,
}

impl State {
    /// Returns the adapters reported by the node's active incarnation; `None` before its first report and while it is
    /// Down.
    pub fn adapters_of(&self, node: NodeId) -> Option<&[Adapter]> {
        self.runtime.nodes.get(&node)?.adapters.as_deref()
    }

    /// Returns an interface's state; Unknown if it does not exist.
    pub fn interface_state(&self, interface: NetInterfaceId) -> NetInterfaceState {
        match self.config.interfaces.get(&interface) {
            Some(interface) => self.state_of_interface(interface),
            None => NetInterfaceState::Unknown,
        }
    }

    pub(crate) fn state_of_interface(&self, interface: &NetInterfaceConfig) -> NetInterfaceState {
        match self.state_of_adapter(interface) {
            NetInterfaceState::Up => self.reachability_state(interface),
            state => state,
        }
    }

    /// Returns whether the interface is usable according to its own node.
    pub fn has_working_adapter(&self, interface: NetInterfaceId) -> bool {
        let interface = self.config.interfaces.get(&interface);
        interface.is_some_and(|interface| self.state_of_adapter(interface) == NetInterfaceState::Up)
    }

    /// Returns the interface's state according to its own node, ignoring reachability.
    pub(crate) fn state_of_adapter(&self, interface: &NetInterfaceConfig) -> NetInterfaceState {
        let Some(node) = self.runtime.nodes.get(&interface.node) else { return NetInterfaceState::Unavailable };
        let active = matches!(node.state, NodeState::Up | NodeState::Paused);
        let Some(adapters) = node.adapters.as_ref().filter(|_| active) else { return NetInterfaceState::Unavailable };
        match adapters.iter().find(|adapter| adapter.name == interface.adapter) {
            Some(adapter) if adapter.ready && !adapter.addresses.is_empty() => NetInterfaceState::Up,
            _ => NetInterfaceState::Failed,
        }
    }

    /// Returns a network's state; Unknown if it does not exist.
    pub fn network_state(&self, network: NetworkId) -> NetworkState {
        if !self.config.networks.contains_key(&network) {
            return NetworkState::Unknown;
        }
        let states = self.config.interfaces_of_network(network).map(|interface| self.state_of_interface(interface));
        combined_state(states)
    }

    pub(crate) fn link_states(&self) -> LinkStates {
        let interfaces = self.config.interfaces.values();
        let networks = self.config.networks.keys();
        LinkStates {
            interfaces: interfaces.map(|interface| (interface.id, self.state_of_interface(interface))).collect(),
            networks: networks.map(|network| (*network, self.network_state(*network))).collect(),
        }
    }
}

/// Derives a network's state from its interfaces. Those of inactive nodes are ignored (policies 16.14). A failed
/// interface does not degrade the network while others work (policies 16.13).
fn combined_state(interfaces: impl Iterator<Item = NetInterfaceState>) -> NetworkState {
    let (mut counted, mut up, mut unreachable) = (0, 0, 0);
    for state in interfaces {
        match state {
            NetInterfaceState::Unavailable | NetInterfaceState::Unknown => continue,
            NetInterfaceState::Up => up += 1,
            NetInterfaceState::Unreachable => unreachable += 1,
            NetInterfaceState::Failed => {}
        }
        counted += 1;
    }
    match (counted, up, unreachable) {
        (0, ..) => NetworkState::Unavailable,
        (_, 0, _) => NetworkState::Down,
        (_, _, 0) => NetworkState::Up,
        _ => NetworkState::Partitioned,
    }
}

impl Apply<'_> {
    /// Emits notifications and events for every state that differs from `before`: interfaces first, then networks. New
    /// objects start as Unavailable.
    pub(crate) fn report_link_changes(&mut self, before: &LinkStates) {
        let after = self.state.link_states();
        for (id, now) in after.interfaces {
            let then = before.interfaces.get(&id).copied().unwrap_or(NetInterfaceState::Unavailable);
            if then != now {
                self.announce_interface(id, interface_flag::STATE, dword_buffer(now.number() as u32));
                self.record_interface_state(id, then, now);
            }
        }
        for (id, now) in after.networks {
            let then = before.networks.get(&id).copied().unwrap_or(NetworkState::Unavailable);
            if then != now {
                self.announce_network(id, network_flag::STATE, dword_buffer(now.number() as u32));
                self.record_network_state(id, then, now);
            }
        }
    }

    /// Records an interface's state change, except when it only follows from its node joining or leaving.
    fn record_interface_state(&mut self, id: NetInterfaceId, then: NetInterfaceState, now: NetInterfaceState) {
        let works = self.state.has_working_adapter(id);
        let (level, rule, what) = match (then, now) {
            (_, NetInterfaceState::Failed) if works => (Level::Warning, "policies 16.24", message!(ReachesNoOther)),
            (_, NetInterfaceState::Failed) => (Level::Warning, "policies 16.11", message!(HasNoCarrier)),
            (_, NetInterfaceState::Unreachable) => (Level::Warning, "policies 16.24", message!(MissesOthers)),
            (NetInterfaceState::Failed | NetInterfaceState::Unreachable, NetInterfaceState::Up) => {
                (Level::Information, "policies 16.11", message!(IsUpAgain))
            }
            _ => return,
        };
        let object = Object::NetInterface(id);
        let text = message!(AboutObject { object: self.state.named(&object), what });
        self.record(level, self.state.subject(&object), rule, text, Vec::new());
    }

    fn record_network_state(&mut self, id: NetworkId, then: NetworkState, now: NetworkState) {
        let works = |interface: &NetInterfaceConfig| self.state.has_working_adapter(interface.id);
        let works = self.state.config.interfaces_of_network(id).any(works);
        let (level, what) = match (then, now) {
            (_, NetworkState::Down) if works => (Level::Warning, message!(NoInterfaceReachesAnother)),
            (_, NetworkState::Down) => (Level::Warning, message!(HasNoWorkingInterface)),
            (_, NetworkState::Partitioned) => (Level::Warning, message!(IsPartitioned)),
            (NetworkState::Down | NetworkState::Partitioned, NetworkState::Up) => {
                (Level::Information, message!(IsUpAgain))
            }
            _ => return,
        };
        let object = Object::Network(id);
        let text = message!(AboutObject { object: self.state.named(&object), what });
        self.record(level, self.state.subject(&object), "policies 16.13", text, Vec::new());
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn network_state_follows_its_interfaces() {
        use NetInterfaceState::{Failed, Unavailable, Unreachable, Up};
        let check = |interfaces: &[NetInterfaceState], expected| {
            assert_eq!(combined_state(interfaces.iter().copied()), expected, "{interfaces:?}");
        };
        check(&[], NetworkState::Unavailable);
        check(&[Unavailable, Unavailable], NetworkState::Unavailable);
        check(&[Failed, Unreachable], NetworkState::Down);
        check(&[Failed, Unavailable], NetworkState::Down);
        check(&[Up, Up, Unreachable], NetworkState::Partitioned);
        check(&[Up, Up, Up], NetworkState::Up);
        check(&[Up, Unavailable], NetworkState::Up);
        check(&[Up, Up, Failed], NetworkState::Up);
    }
}
