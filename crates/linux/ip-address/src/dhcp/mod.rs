//! An address from a DHCP server. The server knows the resource by an id that is the same on every node, so that its address stays the same when it
//! moves.
//!
//! Each call waits for answers of the network, some seconds at most.

mod packet;

pub use packet::Given;

use crate::frame::{ETHERTYPE_IPV4, Hardware};
use crate::interface::Interface;
use crate::probe::{self, Ends};
use packet::{Answered, Asked, FILTER};
use std::io;
use std::net::Ipv4Addr;
use std::time::{Duration, Instant};

/// How long one look at the socket waits.
const LOOK: Duration = Duration::from_millis(50);
/// When a question is asked, counted from the first time, and how long an answer is waited for.
type Pace = (&'static [u64], u64);
/// The server that gave the address answers at once, and a failover waits for it.
const AGAIN: Pace = (&[0, 300], 1_000);
/// Many servers first ask whether the address is in use, for up to three seconds.
const DISCOVER: Pace = (&[0, 1_000, 3_000], 5_000);
const SELECT: Pace = (&[0, 1_000, 3_000], 5_000);
const RENEW: Pace = (&[0, 1_000], 3_000);

/// What a server has said.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Answer {
    Given(Given),
    /// With its reason, or nothing.
    Refused(String),
    Nothing,
}

/// Asks on one interface. To be dropped where that does not matter, as a `Probe`.
pub struct Client {
    hardware: Hardware,
    id: Vec<u8>,
    ends: Ends,
}

impl Client {
    /// `None` where there are no hardware addresses, and so no servers. `resource`: its id.
    pub fn open(interface: &Interface, resource: [u8; 16]) -> io::Result<Option<Client>> {
        let Some(hardware) = interface.hardware else { return Ok(None) };
        // An identity that is bound to no card: a DUID made of a UUID (RFC 4361 6.1, RFC 6355).
        let id = [&[255, 0, 0, 0, 1, 0, 4][..], &resource].concat();
        let ends = probe::open_filtered(interface, ETHERTYPE_IPV4, &FILTER, LOOK)?;
        Ok(Some(Client { hardware, id, ends }))
    }

    /// An address: the one that the resource had before if that is still its own. `was_silent`: no server answered a moment ago, so this waits only as
    /// long as a healthy server takes.
    pub fn obtain(&mut self, known: Option<Ipv4Addr>, was_silent: bool) -> io::Result<Answer> {
        if let Some(known) = known
            && !was_silent
            && let Some(Answered::Given(given)) = self.ask(Asked::Again(known), AGAIN)?
        {
            return Ok(Answer::Given(given));
        }
        let pace = if was_silent { AGAIN } else { DISCOVER };
        let Some(Answered::Offer(offer)) = self.ask(Asked::Discover(known), pace)? else {
            return Ok(Answer::Nothing);
        };
        self.ask(Asked::Select(offer.address, offer.server), SELECT).map(outcome)
    }

    pub fn renew(&mut self, address: Ipv4Addr) -> io::Result<Answer> {
        self.ask(Asked::Renew(address), RENEW).map(outcome)
    }

    /// Servers do not answer that.
    pub fn decline(&mut self, given: &Given) -> io::Result<()> {
        let (_, frame) = packet::question(self.hardware, &self.id, Asked::Decline(given.address, given.server));
        probe::send(self.ends.0.as_mut(), &frame)
    }

    fn ask(&mut self, asked: Asked, (times, patience): Pace) -> io::Result<Option<Answered>> {
        let is_discovery = matches!(asked, Asked::Discover(_));
        let (number, frame) = packet::question(self.hardware, &self.id, asked);
        let begun = Instant::now();
        let after = |ms: u64| begun + Duration::from_millis(ms);
        let ends = times.iter().skip(1).chain([&patience]);
        for until in ends.map(|ms| after(*ms)) {
            probe::send(self.ends.0.as_mut(), &frame)?;
            while Instant::now() < until {
                let heard = match self.ends.1.next() {
                    Ok(frame) => packet::answer(frame, number),
                    Err(error) if matches!(error.kind(), io::ErrorKind::TimedOut | io::ErrorKind::Interrupted) => None,
                    Err(error) => return Err(error),
                };
                // A server that offers an address has not given it.
                if let Some(heard) = heard.filter(|heard| matches!(heard, Answered::Offer(_)) == is_discovery) {
                    return Ok(Some(heard));
                }
            }
        }
        Ok(None)
    }
}

/// Whether a frame answers the question with this number: for the fuzzer.
pub fn is_answer(frame: &[u8], number: u32) -> bool {
    packet::answer(frame, number).is_some()
}

fn outcome(answered: Option<Answered>) -> Answer {
    match answered {
        Some(Answered::Given(given)) => Answer::Given(given),
        Some(Answered::Refused(why)) => Answer::Refused(why),
        Some(Answered::Offer(_)) | None => Answer::Nothing,
    }
}
