//! Sends batches to nf_tables over netlink. A batch is atomic: all of its messages take effect, or none does
//! (`nfnetlink_rcv_batch` in the kernel).

use libc::NETLINK_NETFILTER;
use netfilter_core::{NLM_F_ACK, NLM_F_APPEND, NLM_F_CREATE, NLM_F_REQUEST, NetlinkMessage, NetlinkPayload};
use netlink_packet_netfilter::nftables::{NfTablesMessage, TableMessage};
use netlink_packet_netfilter::none::ControlMessage;
use netlink_packet_netfilter::{NetfilterHeader, NetfilterMessage, NetfilterProtoFamily};
use netlink_sys::{Socket, SocketAddr};
use rustix::io::Errno;
use std::io;

/// `NFNL_SUBSYS_NFTABLES`, given in the begin and end messages of a batch.
const SUBSYSTEM: u16 = 10;
/// The kernel handles a batch inside `sendto`, so the reply is ready when that returns and a receive never has to wait.
const MSG_DONTWAIT: i32 = 0x40;

pub struct Nfnetlink {
    socket: Socket,
    sequence: u32,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Family {
    Inet,
    Arp,
    Netdev,
}

/// Messages that take effect atomically.
#[derive(Default)]
pub struct Batch {
    messages: Vec<(u16, NetfilterMessage)>,
}

impl Batch {
    /// Appends a message that creates an object, without `NLM_F_EXCL`. Tables, which carry the gate's name, use
    /// `create_exclusively`, which fails if the object exists.
    pub fn create(&mut self, family: Family, message: NfTablesMessage) {
        self.push(NLM_F_CREATE | NLM_F_APPEND, family, message);
    }

    pub fn create_exclusively(&mut self, family: Family, message: NfTablesMessage) {
        self.push(NLM_F_CREATE | netfilter_core::NLM_F_EXCL, family, message);
    }

    pub fn delete(&mut self, family: Family, message: NfTablesMessage) {
        self.push(0, family, message);
    }

    fn push(&mut self, flags: u16, family: Family, message: NfTablesMessage) {
        let family = match family {
            Family::Inet => NetfilterProtoFamily::Inet,
            Family::Arp => NetfilterProtoFamily::ARP,
            Family::Netdev => NetfilterProtoFamily::NetDev,
        };
        self.messages.push((flags, NetfilterMessage::new(NetfilterHeader::new(family, 0, 0), message)));
    }
}

impl Nfnetlink {
    pub fn open() -> io::Result<Nfnetlink> {
        let socket = Socket::new(NETLINK_NETFILTER)?;
        socket.bind_auto()?;
        socket.connect(&SocketAddr::new(0, 0))?;
        // Omit the request from error replies: a batch can be long.
        socket.set_cap_ack(true)?;
        Ok(Nfnetlink { socket, sequence: 0 })
    }

    /// Serializes a batch without sending it.
    pub fn encode(&mut self, batch: Batch) -> EncodedBatch {
        let mut bytes = Vec::new();
        let first = self.next_sequence();
        append(&mut bytes, first, 0, batch_delimiter(ControlMessage::BatchBegin));
        let count = batch.messages.len();
        let mut last = first;
        for (position, (flags, message)) in batch.messages.into_iter().enumerate() {
            last = self.next_sequence();
            let acknowledge = if position + 1 == count { NLM_F_ACK } else { 0 };
            append(&mut bytes, last, flags | acknowledge, message);
        }
        let end = self.next_sequence();
        append(&mut bytes, end, 0, batch_delimiter(ControlMessage::BatchEnd));
        EncodedBatch { bytes, first, last }
    }

    /// Sends a batch and waits for the acknowledgement. On an error, none of it took effect.
    pub fn send(&mut self, batch: &EncodedBatch) -> io::Result<()> {
        self.socket.send(&batch.bytes, 0)?;
        let mut first_error = None;
        loop {
            let mut buffer = [0; 8192];
            let length = match self.socket.recv(&mut buffer, MSG_DONTWAIT) {
                Ok(length) => length,
                Err(error) if error.kind() == io::ErrorKind::Interrupted => continue,
                Err(error) if error.kind() == io::ErrorKind::WouldBlock => {
                    return Err(
                        first_error.unwrap_or_else(|| io::Error::other("nf_tables did not acknowledge a batch"))
                    );
                }
                Err(error) => return Err(error),
            };
            for (sequence, code) in parse_acks(&buffer[..length])? {
                // Skip unread replies to an earlier batch.
                let is_ours = sequence.wrapping_sub(batch.first) <= batch.last.wrapping_sub(batch.first);
                if !is_ours {
                    continue;
                }
                if code != 0 && first_error.is_none() {
                    first_error = Some(io::Error::from_raw_os_error(code));
                }
                // An error of the whole batch (permission, commit) is reported for its begin message.
                if sequence == batch.last || (sequence == batch.first && code != 0) {
                    return first_error.map_or(Ok(()), Err);
                }
            }
        }
    }

    /// Encodes and sends a batch.
    pub fn apply(&mut self, batch: Batch) -> io::Result<()> {
        let encoded = self.encode(batch);
        self.send(&encoded)
    }

    /// Fails if this process may not change the ruleset. Tests that with a request that every kernel rejects: a table
    /// without a name.
    pub fn check_privileges(&mut self) -> io::Result<()> {
        let mut batch = Batch::default();
        batch.create(Family::Inet, NfTablesMessage::NewTable(TableMessage { attributes: Vec::new() }));
        match self.apply(batch) {
            Err(error) if error.kind() == io::ErrorKind::PermissionDenied => Err(error),
            _ => Ok(()),
        }
    }

    fn next_sequence(&mut self) -> u32 {
        self.sequence = self.sequence.wrapping_add(1);
        self.sequence
    }
}

pub struct EncodedBatch {
    bytes: Vec<u8>,
    first: u32,
    last: u32,
}

fn batch_delimiter(control: ControlMessage) -> NetfilterMessage {
    NetfilterMessage::new(NetfilterHeader::new(NetfilterProtoFamily::Unspec, 0, SUBSYSTEM), control)
}

fn append(bytes: &mut Vec<u8>, sequence: u32, flags: u16, message: NetfilterMessage) {
    let mut message = NetlinkMessage::from(message);
    message.header.flags = NLM_F_REQUEST | flags;
    message.header.sequence_number = sequence;
    message.finalize();
    let start = bytes.len();
    bytes.resize(start + message.buffer_len().next_multiple_of(4), 0);
    message.serialize(&mut bytes[start..]);
}

/// Returns the sequence number and the error code (positive, or 0 for an acknowledgement) of each reply in a datagram.
fn parse_acks(mut datagram: &[u8]) -> io::Result<Vec<(u32, i32)>> {
    let mut acks = Vec::new();
    while !datagram.is_empty() {
        let message = NetlinkMessage::<NetfilterMessage>::deserialize(datagram)
            .map_err(|error| io::Error::new(io::ErrorKind::InvalidData, error.to_string()))?;
        if let NetlinkPayload::Error(error) = &message.payload {
            acks.push((message.header.sequence_number, -error.raw_code()));
        }
        let length = (message.header.length as usize).next_multiple_of(4).max(16);
        datagram = datagram.get(length..).unwrap_or(&[]);
    }
    Ok(acks)
}

/// Returns whether the error means that the object does not exist.
pub fn is_absent(error: &io::Error) -> bool {
    error.raw_os_error() == Some(Errno::NOENT.raw_os_error())
}

/// Returns whether the error means that the kernel does not support a family or hook.
pub fn is_unsupported(error: &io::Error) -> bool {
    [Errno::OPNOTSUPP, Errno::AFNOSUPPORT].iter().any(|errno| error.raw_os_error() == Some(errno.raw_os_error()))
}
