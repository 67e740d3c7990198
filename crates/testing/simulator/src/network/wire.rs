//! Round-trips messages through their wire encoding, so that a run also detects data that the encoding loses.

use crate::world::World;
use consensus::Beat;
use consensus::io::Message;
use membership::message::Message as LeaseMessage;
use model::NodeId;
use peer_proto::datagram::{Datagram, decode_datagram, encode_datagram};
use peer_proto::message::{message_from_wire, message_to_wire};

impl World {
    pub(crate) fn round_trip_message(&mut self, message: Message) -> Message {
        let (head, data) = message_to_wire(message.clone());
        match message_from_wire(head, data) {
            Ok(arrived) if arrived == message => arrived,
            other => {
                self.fail("wire", format!("{message:?} arrives as {other:?}"));
                message
            }
        }
    }

    pub(crate) fn round_trip_datagram(&mut self, from: NodeId, message: Option<LeaseMessage>, beat: Option<Beat>) {
        let datagram = Datagram { cluster_instance: self.form.instance, from, message, beat, single_network: false };
        let Some(bytes) = encode_datagram(&datagram) else { return };
        match decode_datagram(&bytes) {
            Ok(arrived) if arrived == datagram => {}
            other => self.fail("wire", format!("{datagram:?} arrives as {other:?}")),
        }
    }
}
