//! Compact form of the Raft heartbeats and heartbeat responses that only signal liveness.
//!
//! A beat may be lost, duplicated or delayed, because the next one says the same. It can therefore piggyback on a
//! datagram that is being sent anyway, which keeps the ordered links idle while nothing is written.

use std::collections::BTreeMap;

use model::{BootTime, NodeId, VoterId};

use crate::io::Message;

/// A leader's heartbeat, or the response to one, in compact form.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Beat {
    pub from: VoterId,
    pub to: VoterId,
    pub term: u64,
    pub commit: u64,
    pub is_response: bool,
    /// The sender's boot clock, so that a replayed beat does not count twice. Set by the sender.
    pub sent: BootTime,
}

/// `Message::kind` of a heartbeat and of a heartbeat response (see `convert`).
const HEARTBEAT: u32 = 8;
const HEARTBEAT_RESPONSE: u32 = 9;

impl Beat {
    /// Converts a message to a beat. Returns `None` if it carries more than a beat can, such as a read index request.
    pub fn from_message(message: &Message) -> Option<Beat> {
        let Message { kind, from, to, term, commit, .. } = *message;
        if kind != HEARTBEAT && kind != HEARTBEAT_RESPONSE {
            return None;
        }
        let (from, to) = (VoterId::from_u64(from), VoterId::from_u64(to));
        let beat = Beat { from, to, term, commit, is_response: kind == HEARTBEAT_RESPONSE, sent: BootTime(0) };
        (Message::from(beat) == *message).then_some(beat)
    }
}

impl From<Beat> for Message {
    fn from(Beat { from, to, term, commit, is_response, .. }: Beat) -> Message {
        let kind = if is_response { HEARTBEAT_RESPONSE } else { HEARTBEAT };
        Message { kind, from: from.as_u64(), to: to.as_u64(), term, commit, ..Message::default() }
    }
}

/// Tracks the nodes for which a datagram is sufficient. All others also get each beat over the link: they may not
/// know this node's key yet, or may be behind something that blocks datagrams.
#[derive(Default)]
pub struct BeatTracker {
    /// Per node, the number of beats sent since the last one was received from it.
    unanswered: BTreeMap<NodeId, u32>,
}

impl BeatTracker {
    /// Records a beat sent to `to` as a datagram, and returns whether the datagram is sufficient. At most
    /// `max_unanswered` beats may be outstanding.
    pub fn record_sent(&mut self, to: NodeId, max_unanswered: u32) -> bool {
        let Some(unanswered) = self.unanswered.get_mut(&to) else { return false };
        *unanswered = unanswered.saturating_add(1);
        *unanswered <= max_unanswered
    }

    /// Returns whether the last beat sent to this node got a response.
    pub fn is_answered(&self, to: NodeId) -> bool {
        self.unanswered.get(&to) == Some(&0)
    }

    /// Records a beat received from this node as a datagram.
    pub fn record_received(&mut self, from: NodeId) {
        self.unanswered.insert(from, 0);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use bytes::Bytes;

    const ONE: VoterId = VoterId { node: NodeId(1), storage: 1 };
    const TWO: VoterId = VoterId { node: NodeId(2), storage: 3 };

    #[test]
    fn only_plain_heartbeats_and_responses_convert_to_beats() {
        for is_response in [false, true] {
            let beat = Beat { from: ONE, to: TWO, term: 4, commit: 9, is_response, sent: BootTime(0) };
            let message = Message::from(beat);
            assert_eq!(Beat::from_message(&message), Some(beat));
            let others = [
                Message { context: Bytes::from_static(b"a read"), ..message.clone() },
                Message { reject: true, ..message.clone() },
                Message { index: 1, ..message.clone() },
                Message { kind: 1, ..message.clone() },
            ];
            for other in others {
                assert_eq!(Beat::from_message(&other), None, "{other:?}");
            }
        }
    }

    #[test]
    fn datagram_suffices_only_for_responsive_nodes() {
        let (mut tracker, one) = (BeatTracker::default(), NodeId(1));
        assert!(!tracker.record_sent(one, 2) && !tracker.record_sent(one, 2), "it has never answered");
        tracker.record_received(one);
        assert_eq!([(); 4].map(|()| tracker.record_sent(one, 2)), [true, true, false, false]);
        tracker.record_received(one);
        assert!(tracker.record_sent(one, 1) && !tracker.record_sent(one, 1) && !tracker.record_sent(NodeId(2), 1));
    }
}
