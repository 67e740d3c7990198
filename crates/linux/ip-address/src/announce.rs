//! Announces an address to Ethernet neighbours, so that they stop sending to its previous owner: gratuitous ARP (RFC
//! 5227 2.3) and unsolicited neighbour advertisements (RFC 4861 7.2.6).

use crate::frame::{self, MacAddress};
use crate::interface::Interface;
use crate::probe::{self, PacketSocket};
use std::io;
use std::net::IpAddr;
use std::time::Duration;

/// Times at which an announcement is repeated, counted from the first one. Frames can be lost, and switches can be slow
/// to learn.
pub const REPEAT_SCHEDULE: [Duration; 7] = [
    Duration::from_millis(10),
    Duration::from_millis(50),
    Duration::from_millis(200),
    Duration::from_millis(500),
    Duration::from_secs(1),
    Duration::from_secs(2),
    Duration::from_secs(4),
];

/// Sends announcements on one interface.
pub struct Announcer {
    /// MAC address and socket. `None` on an interface without a MAC address, which needs no announcements.
    link: Option<(MacAddress, PacketSocket)>,
}

impl Announcer {
    pub fn open(interface: &Interface) -> io::Result<Announcer> {
        let link = interface.mac.map(|mac| Ok::<_, io::Error>((mac, probe::open(interface, 0)?)));
        Ok(Announcer { link: link.transpose()? })
    }

    /// Announces the address once.
    pub fn announce(&mut self, address: IpAddr) -> io::Result<()> {
        let Some((mac, (sender, _))) = &mut self.link else { return Ok(()) };
        frame::announcements(*mac, address).iter().try_for_each(|frame| probe::send(sender.as_mut(), frame))
    }
}
