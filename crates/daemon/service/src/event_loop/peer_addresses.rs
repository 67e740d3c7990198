//! Passes the addresses of the other nodes to the links, the heartbeat thread and the resource host.

use crate::event_loop::EventLoop;

impl EventLoop {
    /// Updates links, routes and listeners; addresses may change while the members stay the same.
    pub(crate) fn update_addresses(&mut self) {
        self.peers.update_linked_nodes(self.node.status());
        self.update_routes_and_listeners();
        self.peers.update_ack_timeout(self.loop_state.health.lease_ms);
    }

    /// Answers in all networks at once, after the log has named them. A node that answers in only one would be
    /// considered cut off in the others, and would lose its addresses there (policies 16.25).
    pub(crate) fn start_serving_peers(&mut self) {
        self.update_routes_and_listeners();
        drop(self.primary_hold.take());
    }

    /// Returns whether the peers have changed. Each change is seen only once, so this is also the place to tell the
    /// core whether the cluster knows this node's address (witness 11).
    pub(crate) fn update_peers(&mut self) -> bool {
        let state = self.node.state();
        let has_changed = self.peers.update(state);
        if has_changed {
            let has_address_mismatch = self.peers.mismatched_address(state).is_some();
            self.node.set_address_mismatch(has_address_mismatch);
        }
        has_changed
    }

    pub(crate) fn publish_routes(&mut self) {
        self.heartbeats.set_routes(self.peers.heartbeat_routes());
        self.host.update_peers(&self.peers);
    }

    fn update_routes_and_listeners(&mut self) {
        if self.update_peers() {
            self.publish_routes();
        }
        if self.extra_listeners.reconcile(&self.peers.extra_addresses) {
            self.heartbeats.set_sockets(self.extra_listeners.heartbeat_sockets());
        }
    }
}
