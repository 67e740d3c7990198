//! Asks the machines on an Ethernet whether one of them has an address, before it is taken (RFC 5227 2.1, RFC 4862 5.4).
//!
//! The standards wait for seconds. Here a group waits for its address after its owner died, and no other node of the cluster can
//! answer, because its gate is shut: the probe finds machines that the cluster does not know, which answer within
//! milliseconds.

use crate::frame::{self, AddressClaim};
use crate::interface::Interface;
use pnet_datalink::{Channel, ChannelType, Config, DataLinkReceiver, DataLinkSender, NetworkInterface};
use rustix::net::{AddressFamily, SocketFlags, SocketType, socket_with};
use socket2::{SockFilter, Socket};
use std::io;
use std::net::IpAddr;
use std::os::fd::IntoRawFd;
use std::time::{Duration, Instant};

/// From the first probe until the address is taken to be free.
pub const PROBE_TIMEOUT: Duration = Duration::from_millis(30);
const PROBE_COUNT: u32 = 3;
const PROBE_INTERVAL: Duration = Duration::from_millis(8);
/// The shortest time that one look at the socket waits.
const SOCKET_TIMEOUT: Duration = Duration::from_millis(1);

/// A question about one address on one interface. To be dropped where that does not matter: the kernel waits for all its
/// processors before it has closed a packet socket.
pub struct Probe {
    mac: [u8; 6],
    address: IpAddr,
    socket: PacketSocket,
}

impl Probe {
    /// `None` where there are no hardware addresses, and so no neighbour can be asked.
    pub fn open(interface: &Interface, address: IpAddr) -> io::Result<Option<Probe>> {
        let Some(mac) = interface.mac else { return Ok(None) };
        let ethertype = if address.is_ipv4() { frame::ETHERTYPE_ARP } else { frame::ETHERTYPE_IPV6 };
        Ok(Some(Probe { mac, address, socket: open(interface, ethertype)? }))
    }

    /// The hardware address of a machine that has the address, or wants to take it as well; `None` if none was heard within
    /// [`PROBE_TIMEOUT`].
    pub fn who_has(&mut self) -> io::Result<Option<[u8; 6]>> {
        let frame = frame::probe(self.mac, self.address);
        let started_at = Instant::now();
        for attempt in 0..PROBE_COUNT {
            send(self.socket.0.as_mut(), &frame)?;
            let until = if attempt + 1 == PROBE_COUNT {
                started_at + PROBE_TIMEOUT
            } else {
                started_at + PROBE_INTERVAL * (attempt + 1)
            };
            if let Some(other) = self.listen(until)? {
                return Ok(Some(other));
            }
        }
        Ok(None)
    }

    fn listen(&mut self, until: Instant) -> io::Result<Option<[u8; 6]>> {
        while Instant::now() < until {
            match self.socket.1.next() {
                Ok(frame) => match frame::decode(frame) {
                    Some((other, AddressClaim::Has(claimed) | AddressClaim::Probes(claimed)))
                        if claimed == self.address && other != self.mac =>
                    {
                        return Ok(Some(other));
                    }
                    _ => {}
                },
                Err(error) if matches!(error.kind(), io::ErrorKind::TimedOut | io::ErrorKind::Interrupted) => {}
                Err(error) => return Err(error),
            }
        }
        Ok(None)
    }
}

pub(crate) type PacketSocket = (Box<dyn DataLinkSender>, Box<dyn DataLinkReceiver>);

/// A packet socket that receives frames of one kind, or of none (0). Its reading end waits for a moment at most.
pub(crate) fn open(interface: &Interface, ethertype: u16) -> io::Result<PacketSocket> {
    open_filtered(interface, ethertype, &[], SOCKET_TIMEOUT)
}

/// The same for those frames alone that a program of classic BPF lets through, if there is one. Its reading end waits so long at most.
pub(crate) fn open_filtered(
    interface: &Interface,
    ethertype: u16,
    filter: &[SockFilter],
    read_timeout: Duration,
) -> io::Result<PacketSocket> {
    // Made here, so that no child process gets it. It receives nothing before it is bound.
    let socket = socket_with(AddressFamily::PACKET, SocketType::RAW, SocketFlags::CLOEXEC, None)?;
    let socket = if filter.is_empty() {
        socket
    } else {
        let socket = Socket::from(socket);
        socket.attach_filter(filter)?;
        socket.into()
    };
    let config = Config {
        channel_type: ChannelType::Layer3(ethertype),
        promiscuous: false,
        read_timeout: Some(read_timeout),
        write_timeout: Some(SOCKET_TIMEOUT),
        socket_fd: Some(socket.into_raw_fd()),
        ..Config::default()
    };
    let pnet_interface = NetworkInterface {
        name: interface.name.clone(),
        description: String::new(),
        index: interface.index,
        mac: None,
        ips: Vec::new(),
        flags: 0,
    };
    match pnet_datalink::channel(&pnet_interface, config)? {
        Channel::Ethernet(sender, receiver) => Ok((sender, receiver)),
        _ => Err(io::ErrorKind::Unsupported.into()),
    }
}

pub(crate) fn send(sender: &mut dyn DataLinkSender, frame: &[u8]) -> io::Result<()> {
    sender.send_to(frame, None).unwrap_or_else(|| Err(io::ErrorKind::InvalidInput.into()))
}
