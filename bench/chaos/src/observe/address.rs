//! Which nodes answered the pings for one address, and when.

use super::activity::Activity;
use lab::{ProbeResponse, Stream};

/// A period in which one node answered every ping. It reaches from the receipt of the first response to the sending
/// of the last request, so that a delay can only shorten it.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Ownership {
    pub node: String,
    pub from_ns: u64,
    pub to_ns: u64,
    last_sequence: u64,
}

#[derive(Default)]
pub struct AddressHistory {
    pub ownerships: Vec<Ownership>,
    /// When the ordinary client, which relies on ARP and neighbour discovery, sent pings that were answered.
    pub reached: Activity,
}

impl AddressHistory {
    pub fn add(&mut self, response: ProbeResponse) {
        let ProbeResponse { stream, node, sequence, sent_ns, received_ns, .. } = response;
        if stream == Stream::Client {
            self.reached.record(sent_ns);
            return;
        }
        match self.ownerships.iter_mut().rfind(|known| known.node == node) {
            Some(known) if known.last_sequence + 1 == sequence => {
                known.to_ns = sent_ns;
                known.last_sequence = sequence;
            }
            _ => {
                self.ownerships.push(Ownership { node, from_ns: received_ns, to_ns: sent_ns, last_sequence: sequence })
            }
        }
    }
}
