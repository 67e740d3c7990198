//! Heartbeats of the log as datagrams, as service::beats carries them: late by as much as they wait for another datagram, and lost like any.

use crate::event::Datagram;
use crate::machine::clock::MS;
use crate::world::World;
use consensus::Beat;
use consensus::io::Message;
use membership::output::PathPolicy;
use model::NodeId;
use node::Input;

/// Between voters, as service::beats has it.
const REQUEST_DELAY_MS_MAX: u64 = 60;
const RESPONSE_DELAY_MS_MAX: u64 = 20;
const UNANSWERED_MAX: u32 = 2;

impl World {
    /// Whether a datagram is enough.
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
            // With the next step, which nobody hastens.
            service.queue_input(Input::Message(beat.into()));
        } else {
            self.feed(node, Input::Message(beat.into()));
        }
    }
}
