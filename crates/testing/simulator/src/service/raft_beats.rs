//! Sends Raft heartbeats as datagrams, like the daemon's `service::heartbeat::raft_beats`. They are delayed while they
//! wait for another datagram, and can be lost like any other.

use crate::event::Datagram;
use crate::machine::clock::MS;
use crate::world::World;
use consensus::Beat;
use consensus::io::Message;
use membership::output::PathPolicy;
use model::NodeId;
use node::Input;

/// Longest delays between voters, the same as in `service::heartbeat::raft_beats`.
const REQUEST_DELAY_MS_MAX: u64 = 60;
const RESPONSE_DELAY_MS_MAX: u64 = 20;
const UNANSWERED_MAX: u32 = 2;

impl World {
    /// Sends `message` as a datagram if it is a heartbeat. Returns true if it need not be sent over the link as well.
    pub(crate) fn send_beat(&mut self, node: NodeId, message: &Message) -> bool {
        let Some(beat) = Beat::from_message(message) else { return false };
        let to = beat.to.node;
        if !self.network.is_connected(node, to) {
            return false;
        }
        let Some(service) = self.service(node) else { return false };
        if beat.commit != service.node.status().last_index {
            return false;
        }
        let is_enough = service.beat_tracker.record_sent(to, UNANSWERED_MAX);
        let longest_ms = if beat.is_response { RESPONSE_DELAY_MS_MAX } else { REQUEST_DELAY_MS_MAX };
        let delay = self.random.between(0, longest_ms * MS);
        self.round_trip_datagram(node, None, Some(beat));
        self.send_datagram_after(node, to, Datagram::Beat(beat), PathPolicy::All, delay);
        is_enough
    }

    pub(crate) fn receive_beat(&mut self, node: NodeId, beat: Beat) {
        let Some(service) = self.service(node) else { return };
        service.beat_tracker.record_received(beat.from.node);
        if beat.is_response {
            // A response does not wake the event loop. It is handled in the next step.
            service.queue_input(Input::Message(beat.into()));
        } else {
            self.feed(node, Input::Message(beat.into()));
        }
    }
}
