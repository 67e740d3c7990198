//! Heartbeats of the log as datagrams, as service::beats carries them: late by as much as they wait for another datagram, and lost like any.

use crate::clock::MS;
use crate::event::Datagram;
use crate::world::World;
use consensus::Beat;
use consensus::io::Message;
use membership::output::Over;
use model::NodeId;
use node::Input;

/// Between voters, as service::beats has it.
const QUESTION_WAITS_MS: u64 = 60;
const ANSWER_WAITS_MS: u64 = 20;
const UNANSWERED_MOST: u32 = 2;

impl World {
    /// Whether a datagram is enough.
    pub(crate) fn carry_beat(&mut self, node: NodeId, message: &Message) -> bool {
        let Some(beat) = Beat::of(message) else { return false };
        let to = beat.to.node;
        if !self.network.is_connected(node, to) {
            return false;
        }
        let Some(service) = self.service(node) else { return false };
        if beat.commit != service.node.status().last_index {
            return false;
        }
        let is_enough = service.answering.sends(to, UNANSWERED_MOST);
        let longest_ms = if beat.is_answer { ANSWER_WAITS_MS } else { QUESTION_WAITS_MS };
        let waits = self.random.between(0, longest_ms * MS);
        self.datagram_over_wire(node, None, Some(beat));
        self.send_datagram_after(node, to, Datagram::Beat(beat), Over::All, waits);
        is_enough
    }

    pub(crate) fn receive_beat(&mut self, node: NodeId, beat: Beat) {
        let Some(service) = self.service(node) else { return };
        service.answering.hears(beat.from.node);
        if beat.is_answer {
            // With the next step, which nobody hastens.
            service.take_later(Input::Message(beat.into()));
        } else {
            self.feed(node, Input::Message(beat.into()));
        }
    }
}
