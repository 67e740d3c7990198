//! Builds the tables, sets, chains and rules of one node. In the syntax of `nft(8)`:
//!
//! ```text
//! table inet quorate-NAME {
//!     set known4 { type ipv4_addr; }                        # guarded
//!     set open4 { type ipv4_addr; flags timeout; }          # until their timeout
//!     chain in {                                            # ... and known6, open6
//!         type filter hook input priority raw;
//!         meta iiftype loopback accept
//!         ip daddr @known4 ip daddr != @open4 drop
//!         ip6 daddr @known6 ip6 daddr != @open6 drop
//!         icmpv6 type nd-neighbor-solicit <target> @known6 <target> != @open6 drop
//!     }
//!     chain out { type filter hook output priority raw; ... the same with saddr and nd-neighbor-advert }
//! }
//! table arp quorate-NAME {                                  # its sets are known4, open4
//!     chain in { type filter hook input priority filter; arp daddr ip @known4 arp daddr ip != @open4 arp saddr ip != @known4 drop }
//!     chain out { type filter hook output priority filter; arp saddr ip @known4 arp saddr ip != @open4 drop }
//! }
//! table netdev quorate-NAME {                               # its sets are those of inet
//!     chain in-INDEX { type filter hook ingress device NAME priority filter; ... all that `in` drops in inet and arp }
//!     chain out-INDEX { type filter hook egress device NAME priority filter; ... all that `out` drops; Linux 5.16 }
//! }
//! ```
//!
//! There are two layers. inet and arp see the traffic of this machine's own programs on every interface, including one
//! that has just appeared. They avoid prerouting and postrouting, where `br_netfilter` would show them traffic that a
//! bridge forwards between other machines. netdev sees everything that enters or leaves an interface, including traffic
//! redirected to containers and frames that programs send around the kernel's own ARP.
//!
//! An ARP message whose sender claims a guarded address comes from the address's new owner. It is accepted, so that
//! this machine learns where the address went. A reply to it would still have to pass `out`.

use super::netlink::{Batch, Family};
use crate::interfaces::Interface;
use netlink_packet_netfilter::nftables::{
    ChainAttribute, ChainMessage, Cmp, DataAttribute, DevHookNumber, ExpressionAttribute, Expressions, Hook,
    HookNumber, Immediate, ListAttribute, Lookup, Meta, MetaKey, NfTablesMessage, Operator, Payload, Register,
    RuleAttribute, RuleMessage, SetAttribute, SetElementAttribute, SetElementList, SetElementMessage, SetFlags,
    SetMessage, TableAttribute, TableFlags, TableMessage, Verdict, VerdictAttribute,
};
use std::net::IpAddr;

/// Maximum number of elements per message: the length of a netlink attribute has 16 bits.
const ELEMENTS_MAX: usize = 500;
const LOOKUP_INVERTED: u32 = 1;
const ACCEPT: u32 = 1;
const DROP: u32 = 0;
/// Interface type of loopback. Traffic from the machine to itself is not client traffic, and is not gated.
const ARPHRD_LOOPBACK: u16 = 772;
const ICMPV6: u8 = 58;

/// An nftables set of addresses. Its key type matters only to `nft list`.
#[derive(Clone, Copy, PartialEq, Eq)]
pub struct Set {
    pub family: Family,
    pub name: &'static str,
    v6: bool,
    timeout: bool,
}

const fn set(family: Family, name: &'static str, v6: bool, timeout: bool) -> Set {
    Set { family, name, v6, timeout }
}

const SETS: [Set; 10] = [
    set(Family::Inet, "known4", false, false),
    set(Family::Inet, "known6", true, false),
    set(Family::Inet, "open4", false, true),
    set(Family::Inet, "open6", true, true),
    set(Family::Arp, "known4", false, false),
    set(Family::Arp, "open4", false, true),
    set(Family::Netdev, "known4", false, false),
    set(Family::Netdev, "known6", true, false),
    set(Family::Netdev, "open4", false, true),
    set(Family::Netdev, "open6", true, true),
];

/// Returns the "open" or the "known" sets for the IP version of `address`.
pub fn sets_for(address: IpAddr, open: bool) -> impl Iterator<Item = Set> {
    SETS.into_iter().filter(move |set| set.v6 == address.is_ipv6() && set.timeout == open)
}

pub fn open_sets() -> impl Iterator<Item = Set> {
    SETS.into_iter().filter(|set| set.timeout)
}

/// Family, direction, hook and priority of the chains that cover all interfaces (see the tables of hooks and priorities
/// in `nft(8)`). Input and output are hooks 1 and 3 in the inet family, and 0 and 1 in the arp family.
const CHAINS: [(Family, Direction, u32, i32); 4] = [
    (Family::Inet, Direction::In, 1, -300),
    (Family::Inet, Direction::Out, 3, -300),
    (Family::Arp, Direction::In, 0, 0),
    (Family::Arp, Direction::Out, 1, 0),
];

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Direction {
    In,
    Out,
}

impl Direction {
    fn name(self) -> &'static str {
        match self {
            Direction::In => "in",
            Direction::Out => "out",
        }
    }
}

/// The header that a payload offset refers to.
#[derive(Clone, Copy)]
pub enum Header {
    Network = 1,
    Transport = 2,
}

/// A condition of a rule, on packet metadata or on payload bytes.
enum Match {
    Meta(MetaKey, &'static [u8]),
    Bytes(Header, u32, &'static [u8]),
}

const IPV4: &[u8] = &0x0800_u16.to_be_bytes();
const IPV6: &[u8] = &0x86dd_u16.to_be_bytes();
const ARP: &[u8] = &0x0806_u16.to_be_bytes();
/// Start of an ARP packet for IPv4 over Ethernet, the only kind that is matched (RFC 826: hardware 1, protocol 0x0800,
/// lengths 6 and 4).
const ARP_ETHERNET_IPV4: &[u8] = &[0, 1, 8, 0, 6, 4];
const ND_SOLICIT: &[u8] = &[135];
const ND_ADVERT: &[u8] = &[136];

/// A rule that drops a packet if all `conditions` hold, the address at `address_at` is known but not open, and the
/// address at `unless_known` (if any) is not known.
struct Rule {
    direction: Direction,
    conditions: &'static [Match],
    address_at: (Header, u32),
    v6: bool,
    is_arp: bool,
    unless_known: Option<u32>,
}

const fn rule(direction: Direction, conditions: &'static [Match], address_at: (Header, u32), v6: bool) -> Rule {
    Rule { direction, conditions, address_at, v6, is_arp: false, unless_known: None }
}

const fn arp_rule(direction: Direction, offset: u32, unless_known: Option<u32>) -> Rule {
    Rule { direction, conditions: IS_ARP, address_at: (Header::Network, offset), v6: false, is_arp: true, unless_known }
}

const IS_V4: &[Match] = &[Match::Meta(MetaKey::EtherTypeProtocol, IPV4)];
const IS_V6: &[Match] = &[Match::Meta(MetaKey::EtherTypeProtocol, IPV6)];
const IS_SOLICIT: &[Match] = &[
    Match::Meta(MetaKey::EtherTypeProtocol, IPV6),
    Match::Meta(MetaKey::L4Proto, &[ICMPV6]),
    Match::Bytes(Header::Transport, 0, ND_SOLICIT),
];
const IS_ADVERT: &[Match] = &[
    Match::Meta(MetaKey::EtherTypeProtocol, IPV6),
    Match::Meta(MetaKey::L4Proto, &[ICMPV6]),
    Match::Bytes(Header::Transport, 0, ND_ADVERT),
];
const IS_ARP: &[Match] =
    &[Match::Meta(MetaKey::EtherTypeProtocol, ARP), Match::Bytes(Header::Network, 0, ARP_ETHERNET_IPV4)];

const RULES: [Rule; 8] = [
    rule(Direction::In, IS_V4, (Header::Network, 16), false),
    rule(Direction::In, IS_V6, (Header::Network, 24), true),
    rule(Direction::In, IS_SOLICIT, (Header::Transport, 8), true),
    arp_rule(Direction::In, 24, Some(14)),
    rule(Direction::Out, IS_V4, (Header::Network, 12), false),
    rule(Direction::Out, IS_V6, (Header::Network, 8), true),
    rule(Direction::Out, IS_ADVERT, (Header::Transport, 8), true),
    arp_rule(Direction::Out, 14, None),
];

/// Adds the rules of one chain. The inet family gets no ARP rules, and the arp family gets only those.
fn plan_rules(batch: &mut Batch, table: &str, family: Family, chain: &str, direction: Direction) {
    let applies = |rule: &&Rule| match family {
        Family::Inet => !rule.is_arp,
        Family::Arp => rule.is_arp,
        Family::Netdev => true,
    };
    for rule in RULES.iter().filter(|rule| rule.direction == direction).filter(applies) {
        batch.create(family, new_rule(table, chain, expressions(rule)));
    }
}

/// Returns the flags for a table that belongs to this process: it survives another program's flush of the ruleset, and
/// persists after the process exits. Linux before 6.9 has ownership without persistence, and rejects these flags as
/// unsupported.
pub fn owner_flags() -> TableFlags {
    TableFlags::Owner | TableFlags::Persisent
}

/// Builds a batch that creates the inet and arp tables, with nothing guarded. It fails with `AlreadyExists` if a table
/// with this name exists.
pub fn plan_create(table: &str, flags: TableFlags) -> Batch {
    let mut batch = Batch::default();
    for family in [Family::Inet, Family::Arp] {
        plan_table(&mut batch, table, flags, family);
    }
    for (family, direction, hook, priority) in CHAINS {
        let chain = direction.name();
        let hook = vec![Hook::Number(HookNumber::Other(hook)), Hook::Priority(priority.cast_unsigned())];
        batch.create(family, new_chain(table, chain, hook));
        if family == Family::Inet {
            let key = if direction == Direction::In { MetaKey::Iftype } else { MetaKey::Oiftype };
            let mut expressions = meta_equals(key, &ARPHRD_LOOPBACK.to_ne_bytes());
            expressions.push(verdict(ACCEPT));
            batch.create(family, new_rule(table, chain, expressions));
        }
        plan_rules(&mut batch, table, family, chain, direction);
    }
    batch
}

/// Builds a batch that creates the netdev table, without chains for any interface.
pub fn plan_create_netdev(table: &str, flags: TableFlags) -> Batch {
    let mut batch = Batch::default();
    plan_table(&mut batch, table, flags, Family::Netdev);
    batch
}

/// Builds a batch that creates the netdev chains of one interface.
pub fn plan_attach(table: &str, interface: &Interface, directions: &[Direction]) -> Batch {
    let mut batch = Batch::default();
    for direction in directions {
        let number = match direction {
            Direction::In => DevHookNumber::Ingress,
            Direction::Out => DevHookNumber::Egress,
        };
        let name = Hook::NetDeviceName(interface.name.clone());
        let chain = interface_chain(interface, *direction);
        let hook = vec![Hook::Number(number.into()), Hook::Priority(0), name];
        batch.create_exclusively(Family::Netdev, new_chain(table, &chain, hook));
        plan_rules(&mut batch, table, Family::Netdev, &chain, *direction);
    }
    batch
}

pub fn plan_detach(table: &str, interface: &Interface, directions: &[Direction]) -> Batch {
    let mut batch = Batch::default();
    for direction in directions {
        let name = interface_chain(interface, *direction);
        let attributes = vec![ChainAttribute::Table(table.into()), ChainAttribute::Name(name)];
        batch.delete(Family::Netdev, NfTablesMessage::DeleteChain(ChainMessage { attributes }));
    }
    batch
}

fn interface_chain(interface: &Interface, direction: Direction) -> String {
    format!("{}-{}", direction.name(), interface.index)
}

fn plan_table(batch: &mut Batch, table: &str, flags: TableFlags, family: Family) {
    let attributes = vec![TableAttribute::Name(table.into()), TableAttribute::Flags(flags)];
    batch.create_exclusively(family, NfTablesMessage::NewTable(TableMessage { attributes }));
    for (id, set) in SETS.into_iter().enumerate().filter(|(_, set)| set.family == family) {
        batch.create(family, NfTablesMessage::NewSet(new_set(table, set, id as u32 + 1)));
    }
}

pub fn new_chain(table: &str, name: &str, hook: Vec<Hook>) -> NfTablesMessage {
    let attributes = vec![
        ChainAttribute::Table(table.into()),
        ChainAttribute::Name(name.into()),
        ChainAttribute::Hook(hook),
        ChainAttribute::Policy(ACCEPT),
        ChainAttribute::Type("filter".into()),
    ];
    NfTablesMessage::NewChain(ChainMessage { attributes })
}

pub fn plan_remove(table: &str, family: Family) -> Batch {
    let mut batch = Batch::default();
    let attributes = vec![TableAttribute::Name(table.into())];
    batch.delete(family, NfTablesMessage::DeleteTable(TableMessage { attributes }));
    batch
}

impl Batch {
    /// Adds addresses to a set. A `timeout_ms` of 0 would mean forever; `None` is only for sets without timeouts.
    pub fn add_elements(&mut self, table: &str, set: Set, addresses: &[IpAddr], timeout_ms: Option<u64>) {
        for chunk in addresses.chunks(ELEMENTS_MAX) {
            let elements = elements(table, set, chunk, timeout_ms);
            self.create(set.family, NfTablesMessage::NewSetElement(elements));
        }
    }

    /// Deletes addresses from a set. The batch fails if one of them is missing.
    pub fn delete_elements(&mut self, table: &str, set: Set, addresses: &[IpAddr]) {
        for chunk in addresses.chunks(ELEMENTS_MAX) {
            self.delete(set.family, NfTablesMessage::DeleteSetElement(elements(table, set, chunk, None)));
        }
    }

    /// Removes all elements of a set, if any.
    pub fn flush_set(&mut self, table: &str, set: Set) {
        let attributes = vec![SetElementList::Table(table.into()), SetElementList::Set(set.name.into())];
        self.delete(set.family, NfTablesMessage::DeleteSetElement(SetElementMessage { attributes }));
    }
}

fn elements(table: &str, set: Set, addresses: &[IpAddr], timeout_ms: Option<u64>) -> SetElementMessage {
    let element = |address: &IpAddr| {
        let bytes = match address {
            IpAddr::V4(v4) => v4.octets().to_vec(),
            IpAddr::V6(v6) => v6.octets().to_vec(),
        };
        let mut attributes = vec![SetElementAttribute::Key(DataAttribute::Value(bytes))];
        attributes.extend(timeout_ms.map(SetElementAttribute::Timeout));
        ListAttribute::Element(attributes)
    };
    SetElementMessage {
        attributes: vec![
            SetElementList::Table(table.into()),
            SetElementList::Set(set.name.into()),
            SetElementList::Elements(addresses.iter().map(element).collect()),
        ],
    }
}

fn new_set(table: &str, set: Set, id: u32) -> SetMessage {
    // The type ids of `ipv4_addr` and `ipv6_addr` in nft(8), so that it can list the set.
    let (key_type, key_length) = if set.v6 { (8, 16) } else { (7, 4) };
    SetMessage {
        attributes: vec![
            SetAttribute::Table(table.into()),
            SetAttribute::Name(set.name.into()),
            SetAttribute::Flags(if set.timeout { SetFlags::Timeout } else { SetFlags::empty() }),
            SetAttribute::KeyType(key_type),
            SetAttribute::KeyLen(key_length),
            SetAttribute::Id(id),
        ],
    }
}

pub fn new_rule(table: &str, chain: &str, expressions: Vec<Expressions>) -> NfTablesMessage {
    let expressions: Vec<ListAttribute<ExpressionAttribute>> = expressions.into_iter().map(Into::into).collect();
    NfTablesMessage::NewRule(RuleMessage {
        attributes: vec![
            RuleAttribute::Table(table.into()),
            RuleAttribute::Chain(chain.into()),
            RuleAttribute::Expressions(expressions),
        ],
    })
}

fn expressions(rule: &Rule) -> Vec<Expressions> {
    let mut all = Vec::new();
    for condition in rule.conditions {
        match condition {
            Match::Meta(key, expected) => all.extend(meta_equals(*key, expected)),
            Match::Bytes(header, offset, expected) => {
                all.push(load(*header, *offset, expected.len() as u32));
                all.push(equals(expected));
            }
        }
    }
    let (header, offset) = rule.address_at;
    let (known, open) = if rule.v6 { ("known6", "open6") } else { ("known4", "open4") };
    let length = if rule.v6 { 16 } else { 4 };
    all.push(load(header, offset, length));
    all.push(lookup(known, 0));
    all.push(lookup(open, LOOKUP_INVERTED));
    if let Some(offset) = rule.unless_known {
        all.push(load(header, offset, length));
        all.push(lookup(known, LOOKUP_INVERTED));
    }
    all.push(verdict(DROP));
    all
}

pub fn meta_equals(key: MetaKey, expected: &[u8]) -> Vec<Expressions> {
    vec![Expressions::Meta(vec![Meta::Key(key), Meta::DestinationRegister(Register::Reg1)]), equals(expected)]
}

pub fn load(header: Header, offset: u32, length: u32) -> Expressions {
    Expressions::Payload(vec![
        Payload::DestinationRegister(Register::Reg1),
        Payload::Base(header as u32),
        Payload::Offset(offset),
        Payload::Len(length),
    ])
}

pub fn equals(expected: &[u8]) -> Expressions {
    Expressions::Cmp(vec![
        Cmp::SourceRegister(Register::Reg1),
        Cmp::Op(Operator::Equal),
        Cmp::Data(DataAttribute::Value(expected.to_vec())),
    ])
}

fn lookup(set: &str, flags: u32) -> Expressions {
    Expressions::Lookup(vec![Lookup::Set(set.into()), Lookup::SourceRegister(Register::Reg1), Lookup::Flags(flags)])
}

fn verdict(code: u32) -> Expressions {
    Expressions::Immediate(vec![
        Immediate::DestinationRegister(Register::Verdict),
        Immediate::Data(DataAttribute::Verdict(vec![VerdictAttribute::Code(Verdict::Other(code))])),
    ])
}
