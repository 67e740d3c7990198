//! Passes the addresses of the other nodes to the links, the heartbeat thread and the resource host.

use crate::event_loop::EventLoop;

impl EventLoop {
    /// Updates links, routes and listeners; addresses may change while the members stay the same.
    pub(crate) fn update_addresses(&mut self) {
        self.peers.update_linked_nodes(self.node.status());
        let state = self.node.state();
        if self.peers.update(state) {
            let has_address_mismatch = self.peers.mismatched_address(state).is_some();
            self.node.set_address_mismatch(has_address_mismatch);
            self.publish_routes();
        }
        self.update_extra_listeners();
    }

    pub(crate) fn publish_routes(&mut self) {
        self.heartbeats.set_routes(self.peers.heartbeat_routes());
        self.host.update_peers(&self.peers);
    }

    fn update_extra_listeners(&mut self) {
        if self.extra_listeners.reconcile(&self.peers.extra_addresses) {
            self.heartbeats.set_sockets(self.extra_listeners.heartbeat_sockets());
        }
        self.peers.update_ack_timeout(self.loop_state.health.lease_ms);
    }
}
