//! Hands the TCP connections to one port of some addresses to listeners on other ports, although another program
//! listens on that port of every address. In the syntax of `nft(8)`:
//!
//! ```text
//! table inet NAME {
//!     chain in { type filter hook input priority 1000000; ip daddr ADDRESS tcp dport PORT tcp dport set OTHER }
//!     chain out { type filter hook output priority -1000000; ip saddr ADDRESS tcp sport OTHER tcp sport set PORT }
//! }
//! ```
//!
//! The chains come after and before those of a firewall, which so sees only the port that clients use. They need no
//! connection tracking.

use super::netlink::{Batch, Family, Nfnetlink, is_absent, is_unsupported};
use super::ruleset::{Header, equals, load, meta_equals, new_chain, new_rule, owner_flags, plan_remove};
use netlink_packet_netfilter::nftables::{
    ChecksumType, DataAttribute, Expressions, Hook, HookNumber, Immediate, MetaKey, NfTablesMessage, Payload, Register,
    TableAttribute, TableFlags, TableMessage,
};
use std::io::{ErrorKind, Result};
use std::net::{IpAddr, SocketAddr};

const PRIORITY: i32 = 1_000_000;
const INPUT: u32 = 1;
const OUTPUT: u32 = 3;
const TCP: u8 = 6;
const CHECKSUM_OFFSET: u32 = 16;

/// A redirection. It outlives its process, so that clients find the port closed and not the other program.
pub struct Redirect {
    netlink: Nfnetlink,
    table: String,
    port: u16,
    listeners: Vec<SocketAddr>,
    flags: TableFlags,
}

impl Redirect {
    /// Redirects `port` of each listener's address to that listener. Replaces an earlier table of this name.
    pub fn create(table: &str, port: u16, listeners: &[SocketAddr]) -> Result<Redirect> {
        Redirect::remove(table)?;
        let (netlink, table, listeners) = (Nfnetlink::open()?, table.to_owned(), listeners.to_vec());
        let mut redirect = Redirect { netlink, table, port, listeners, flags: owner_flags() };
        match redirect.install() {
            Err(error) if is_unsupported(&error) => redirect.flags = TableFlags::empty(),
            installed => return installed.map(|()| redirect),
        }
        redirect.install().map(|()| redirect)
    }

    /// Creates the table again if a firewall has flushed it, which is possible before Linux 6.9.
    pub fn restore(&mut self) -> Result<()> {
        if !self.flags.is_empty() {
            return Ok(());
        }
        self.install().or_else(|error| if error.kind() == ErrorKind::AlreadyExists { Ok(()) } else { Err(error) })
    }

    /// Removes the table of a process that has ended, if there is one.
    pub fn remove(table: &str) -> Result<()> {
        let removed = Nfnetlink::open()?.apply(plan_remove(table, Family::Inet));
        removed.or_else(|error| if is_absent(&error) { Ok(()) } else { Err(error) })
    }

    fn install(&mut self) -> Result<()> {
        let mut batch = Batch::default();
        let attributes = vec![TableAttribute::Name(self.table.clone()), TableAttribute::Flags(self.flags)];
        batch.create_exclusively(Family::Inet, NfTablesMessage::NewTable(TableMessage { attributes }));
        for (chain, hook, priority) in [("in", INPUT, PRIORITY), ("out", OUTPUT, -PRIORITY)] {
            let at = vec![Hook::Number(HookNumber::Other(hook)), Hook::Priority(priority.cast_unsigned())];
            batch.create(Family::Inet, new_chain(&self.table, chain, at));
            for listener in &self.listeners {
                let ports = if hook == INPUT { (self.port, listener.port()) } else { (listener.port(), self.port) };
                batch.create(
                    Family::Inet,
                    new_rule(&self.table, chain, change_port(listener.ip(), hook == INPUT, ports)),
                );
            }
        }
        self.netlink.apply(batch)
    }
}

/// Builds the rule that changes the destination port of packets to the address, or the source port of those from it.
fn change_port(address: IpAddr, is_destination: bool, (from, to): (u16, u16)) -> Vec<Expressions> {
    // The family of netfilter, and the offset of the source address, which the destination follows.
    let (family, source_offset, octets) = match address {
        IpAddr::V4(address) => (2, 12, address.octets().to_vec()),
        IpAddr::V6(address) => (10, 8, address.octets().to_vec()),
    };
    let (length, position) = (octets.len() as u32, u32::from(is_destination));
    let mut rule = meta_equals(MetaKey::Nfproto, &[family]);
    rule.extend(meta_equals(MetaKey::L4Proto, &[TCP]));
    rule.extend([load(Header::Network, source_offset + position * length, length), equals(&octets)]);
    rule.extend([load(Header::Transport, position * 2, 2), equals(&from.to_be_bytes())]);
    rule.push(Expressions::Immediate(vec![
        Immediate::DestinationRegister(Register::Reg1),
        Immediate::Data(DataAttribute::Value(to.to_be_bytes().to_vec())),
    ]));
    rule.push(Expressions::Payload(vec![
        Payload::SourceRegister(Register::Reg1),
        Payload::Base(Header::Transport as u32),
        Payload::Offset(position * 2),
        Payload::Len(2),
        Payload::CsumType(ChecksumType::Inet),
        Payload::CsumOffset(CHECKSUM_OFFSET),
    ]));
    rule
}
