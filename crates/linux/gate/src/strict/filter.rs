//! Generates the eBPF filter that the kernel runs for each frame, one program per direction. In pseudocode:
//!
//! ```text
//! IPv4, IPv6   the local address (in: destination, out: source) is guarded and not open: drop
//! ICMPv6       in: a neighbour solicitation for such an address: drop; out: an advertisement of one: drop
//! ARP          in: a request for such an address: drop, unless the sender claims it for itself, which is how this
//!              machine learns that another one has it now; out: a message that claims such an address: drop
//! else         no verdict: the next filter decides
//!
//! open(address) = it follows the deadline, and the boot clock is before the deadline
//! ```
//!
//! All offsets are relative to the network header, so the filter also works on interfaces without Ethernet headers.

use super::assembler::{Assembler, Condition, Helper, Label, MapReference, Reg, Size};

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Direction {
    In,
    Out,
}

/// Name of the map from an address (16 bytes, IPv4 mapped into IPv6) to [`SHUT`] or [`FOLLOWS_DEADLINE`].
pub const ADDRESSES_MAP: &str = "addresses";
/// Name of the map with a single value: the deadline in nanoseconds of the boot clock.
pub const DEADLINE_MAP: &str = "deadline";
pub const SHUT: u64 = 0;
/// The address is open until the shared deadline.
pub const FOLLOWS_DEADLINE: u64 = 1;
/// Maximum number of guarded addresses per node.
pub const ADDRESSES_MAX: u32 = 4096;

pub const DROP: i32 = 2;
/// `TC_ACT_UNSPEC`: continue with the next filter.
pub const NEXT_FILTER: i32 = -1;

/// Field offsets in `struct __sk_buff`.
const SKB_LENGTH: i16 = 0;
const SKB_PROTOCOL: i16 = 16;
/// `BPF_HDR_START_NET`
const NETWORK_HEADER: i32 = 1;
/// Maximum number of bytes to pull into the linear area: more than all inspected headers, including Ethernet's.
const PULL_MAX: i32 = 128;

// Stack layout: the address to look up, the index of the deadline, and the bytes read from the packet.
const KEY: i16 = -16;
const INDEX: i16 = -20;
const BYTES: i16 = -64;

const ICMPV6: i32 = 58;
const SOLICITATION: i32 = 135;
const ADVERTISEMENT: i32 = 136;

/// The values that depend on the direction: the offset of the local address in each header, and the neighbour discovery
/// type.
struct Offsets {
    ipv4: i16,
    ipv6: i16,
    arp: i16,
    discovery: i32,
}

const IN: Offsets = Offsets { ipv4: 16, ipv6: 24, arp: 24, discovery: SOLICITATION };
const OUT: Offsets = Offsets { ipv4: 12, ipv6: 8, arp: 14, discovery: ADVERTISEMENT };
const ARP_SENDER: i16 = 14;
const ARP_TARGET: i16 = 24;

struct Filter {
    asm: Assembler,
    pass: Label,
    drop: Label,
}

pub fn assemble(direction: Direction) -> (Vec<u8>, Vec<MapReference>) {
    let offsets = if direction == Direction::In { IN } else { OUT };
    let mut asm = Assembler::default();
    let (pass, drop) = (asm.label(), asm.label());
    let mut filter = Filter { asm, pass, drop };
    filter.dispatch(direction, &offsets);
    let Filter { mut asm, pass, drop } = filter;
    asm.bind(pass);
    asm.set(Reg::R0, NEXT_FILTER);
    asm.exit();
    asm.bind(drop);
    asm.set(Reg::R0, DROP);
    asm.exit();
    asm.finish()
}

impl Filter {
    fn dispatch(&mut self, direction: Direction, offsets: &Offsets) {
        let (ipv4, ipv6, arp) = (self.asm.label(), self.asm.label(), self.asm.label());
        self.asm.copy(Reg::R6, Reg::R1);
        self.asm.load(Size::Word, Reg::R7, Reg::R6, SKB_PROTOCOL);
        // The kernel stores the protocol in network byte order.
        for (ether_type, label) in [(0x0800_u16, ipv4), (0x86dd, ipv6), (0x0806, arp)] {
            self.asm.jump_if(Reg::R7, Condition::Equal, i32::from(ether_type.to_be()), label);
        }
        self.asm.jump(self.pass);
        self.asm.bind(ipv4);
        self.ipv4(offsets);
        self.asm.bind(ipv6);
        self.ipv6(offsets);
        self.asm.bind(arp);
        self.arp(direction, offsets);
    }

    fn ipv4(&mut self, offsets: &Offsets) {
        // A truncated header cannot be matched to an address. The kernel would drop the packet as well.
        self.read_packet(0, 20, self.drop);
        self.key_v4(offsets.ipv4);
        self.drop_unless_open();
        self.asm.jump(self.pass);
    }

    fn ipv6(&mut self, offsets: &Offsets) {
        self.read_packet(0, 40, self.drop);
        self.key_v6(offsets.ipv6);
        self.drop_unless_open();
        self.asm.load(Size::Byte, Reg::R1, Reg::R10, BYTES + 6);
        self.asm.jump_if(Reg::R1, Condition::NotEqual, ICMPV6, self.pass);
        // Type, code, checksum, flags, target (RFC 4861 4.3, 4.4). A shorter message is of another type.
        self.read_packet(40, 24, self.pass);
        self.asm.load(Size::Byte, Reg::R1, Reg::R10, BYTES);
        self.asm.jump_if(Reg::R1, Condition::NotEqual, offsets.discovery, self.pass);
        self.key_v6(8);
        self.drop_unless_open();
        self.asm.jump(self.pass);
    }

    fn arp(&mut self, direction: Direction, offsets: &Offsets) {
        self.read_packet(0, 28, self.pass);
        // Ethernet and IPv4, with addresses of 6 and 4 bytes (RFC 826).
        let kind = u32::from_ne_bytes([0, 1, 8, 0]).cast_signed();
        self.asm.load(Size::Word, Reg::R1, Reg::R10, BYTES);
        self.asm.jump_if(Reg::R1, Condition::NotEqual, kind, self.pass);
        self.asm.load(Size::Half, Reg::R1, Reg::R10, BYTES + 4);
        self.asm.jump_if(Reg::R1, Condition::NotEqual, i32::from(u16::from_ne_bytes([6, 4])), self.pass);
        if direction == Direction::In {
            let differ = self.asm.label();
            for half in [0, 2] {
                self.asm.load(Size::Half, Reg::R1, Reg::R10, BYTES + ARP_SENDER + half);
                self.asm.load(Size::Half, Reg::R2, Reg::R10, BYTES + ARP_TARGET + half);
                self.asm.jump_if_registers(Reg::R1, Condition::NotEqual, Reg::R2, differ);
            }
            self.asm.jump(self.pass);
            self.asm.bind(differ);
        }
        self.key_v4(offsets.arp);
        self.drop_unless_open();
        self.asm.jump(self.pass);
    }

    /// Emits code that copies packet bytes to the stack; `offset` counts from the network header. If they are outside
    /// the packet's linear area, the code pulls in the start of the packet and retries once.
    fn read_packet(&mut self, offset: i32, length: i32, on_too_short: Label) {
        let (read, pull) = (self.asm.label(), self.asm.label());
        self.call_load_bytes(offset, length);
        self.asm.jump_if(Reg::R0, Condition::Equal, 0, read);
        self.asm.load(Size::Word, Reg::R2, Reg::R6, SKB_LENGTH);
        self.asm.jump_if(Reg::R2, Condition::AtMost, PULL_MAX, pull);
        self.asm.set(Reg::R2, PULL_MAX);
        self.asm.bind(pull);
        self.asm.copy(Reg::R1, Reg::R6);
        self.asm.call(Helper::SkbPullData);
        self.call_load_bytes(offset, length);
        self.asm.jump_if(Reg::R0, Condition::NotEqual, 0, on_too_short);
        self.asm.bind(read);
    }

    fn call_load_bytes(&mut self, offset: i32, length: i32) {
        self.asm.copy(Reg::R1, Reg::R6);
        self.asm.set(Reg::R2, offset);
        self.asm.copy(Reg::R3, Reg::R10);
        self.asm.add(Reg::R3, i32::from(BYTES));
        self.asm.set(Reg::R4, length);
        self.asm.set(Reg::R5, NETWORK_HEADER);
        self.asm.call(Helper::SkbLoadBytesRelative);
    }

    /// Emits code that builds the key from the IPv4 address at the even `offset` of the copied bytes, mapped into IPv6
    /// (RFC 4291 2.5.5.2).
    fn key_v4(&mut self, offset: i16) {
        self.asm.store_value(Size::DoubleWord, Reg::R10, KEY, 0);
        self.asm.store_value(Size::Word, Reg::R10, KEY + 8, u32::from_ne_bytes([0, 0, 0xff, 0xff]).cast_signed());
        for half in [0, 2] {
            self.asm.load(Size::Half, Reg::R1, Reg::R10, BYTES + offset + half);
            self.asm.store(Size::Half, Reg::R10, KEY + 12 + half, Reg::R1);
        }
    }

    fn key_v6(&mut self, offset: i16) {
        for half in [0, 8] {
            self.asm.load(Size::DoubleWord, Reg::R1, Reg::R10, BYTES + offset + half);
            self.asm.store(Size::DoubleWord, Reg::R10, KEY + half, Reg::R1);
        }
    }

    /// Emits code that drops the packet unless the address in the key is unguarded or currently open.
    fn drop_unless_open(&mut self) {
        let unguarded = self.asm.label();
        self.lookup(ADDRESSES_MAP, KEY);
        self.asm.jump_if(Reg::R0, Condition::Equal, 0, unguarded);
        self.asm.load(Size::DoubleWord, Reg::R8, Reg::R0, 0);
        self.asm.jump_if(Reg::R8, Condition::NotEqual, FOLLOWS_DEADLINE as i32, self.drop);
        self.asm.store_value(Size::Word, Reg::R10, INDEX, 0);
        self.lookup(DEADLINE_MAP, INDEX);
        self.asm.jump_if(Reg::R0, Condition::Equal, 0, self.drop);
        self.asm.load(Size::DoubleWord, Reg::R8, Reg::R0, 0);
        self.asm.call(Helper::KtimeGetBootNs);
        self.asm.jump_if_registers(Reg::R0, Condition::AtLeast, Reg::R8, self.drop);
        self.asm.bind(unguarded);
    }

    fn lookup(&mut self, map: &'static str, key: i16) {
        self.asm.map(Reg::R1, map);
        self.asm.copy(Reg::R2, Reg::R10);
        self.asm.add(Reg::R2, i32::from(key));
        self.asm.call(Helper::MapLookupElem);
    }
}
