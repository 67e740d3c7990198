//! The shell's part in a stop, which `node::stop` decides: signals, the state of the links, and the resource host.

use crate::convergence::SHUTDOWN_GRACE;
use crate::event::{Event, HostEvent, ServiceEvent};
use crate::fact::Fact;
use crate::machine::computer::Computer;
use crate::network::Channel;
use crate::world::World;
use model::NodeId;
use node::{Input, LinkState, StopRequest};
use std::collections::BTreeMap;

impl World {
    /// Sends a signal to the service that runs now.
    pub(crate) fn stop_service(&mut self, node: NodeId, request: StopRequest, delay: u64) {
        self.log(format!("node {node} gets a signal: {request:?}"));
        let (service_id, what) = (self.computers[&node].service_id(), ServiceEvent::Input(Input::Stop(request)));
        self.schedule(self.now + delay, Event::Service { node, service_id, what });
    }

    pub(crate) fn link_states(&self, node: NodeId) -> BTreeMap<NodeId, LinkState> {
        let passes = |from, to| self.network.passes(Channel::Links, from, to);
        let state_of = |peer: &Computer| match peer.service {
            _ if self.forced.in_different_clusters(node, peer.node) => LinkState::Silent,
            Some(_) if self.network.is_connected(node, peer.node) => LinkState::Connected,
            None if !peer.is_off && passes(node, peer.node) && passes(peer.node, node) => LinkState::Refused,
            _ => LinkState::Silent,
        };
        self.computers.values().filter(|peer| peer.node != node).map(|peer| (peer.node, state_of(peer))).collect()
    }

    pub(crate) fn order_finish(&mut self, node: NodeId) {
        self.log(format!("node {node} tells its host to finish"));
        if self.service(node).is_some_and(|service| service.node.state().is_shut_down(node)) {
            self.convergence.shutdown_grace_until = self.now + SHUTDOWN_GRACE;
        }
        self.observe(&Fact::FinishOrdered { node });
        self.send_to_host(node, HostEvent::Finish);
    }
}
