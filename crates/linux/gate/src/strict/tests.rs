//! Differential test: the kernel runs the filter on random and truncated frames, and its verdicts are compared with a
//! model in Rust.

use super::filter::{ADDRESSES_MAP, DEADLINE_MAP, DROP, Direction, FOLLOWS_DEADLINE, NEXT_FILTER, SHUT};
use super::{DIRECTIONS, key, load, program};
use crate::GateName;
use crate::clock::boot_now;
use crate::strict::elf::program_name;
use aya::Ebpf;
use aya::maps::{Array, HashMap};
use aya::programs::{TestRun, TestRunOptions};
use std::io;
use std::net::{IpAddr, Ipv6Addr};

const FRAMES: u32 = 40_000;
/// The kernel's test run requires an Ethernet header (`bpf_prog_test_run_skb`).
const ETHERNET_LENGTH: usize = 14;

fn address(text: &str) -> IpAddr {
    text.parse().expect("an address")
}

/// Returns the guarded addresses, each with whether it is open.
fn guarded() -> [(IpAddr, bool); 4] {
    [
        (address("10.9.0.100"), false),
        (address("10.9.0.101"), true),
        (address("fd09::100"), false),
        (address("fd09::101"), true),
    ]
}

/// Reference model of the filter, written independently of its implementation.
fn model(direction: Direction, frame: &[u8]) -> i32 {
    let packet = &frame[ETHERNET_LENGTH..];
    let is_in = direction == Direction::In;
    let shut = |bytes: &[u8]| {
        let address = match *bytes {
            [a, b, c, d] => IpAddr::from([a, b, c, d]),
            _ => IpAddr::from(<[u8; 16]>::try_from(bytes).expect("an address")),
        };
        // An IPv4-mapped address on the wire (which should never be sent) counts as the IPv4 address.
        guarded().iter().any(|(known, open)| *known == address.to_canonical() && !open)
    };
    let dropped = match [frame[12], frame[13]] {
        [0x08, 0x00] => packet.len() < 20 || shut(if is_in { &packet[16..20] } else { &packet[12..16] }),
        [0x86, 0xdd] => {
            let discovery = if is_in { 135 } else { 136 };
            packet.len() < 40
                || shut(if is_in { &packet[24..40] } else { &packet[8..24] })
                || (packet[6] == 58 && packet.len() >= 64 && packet[40] == discovery && shut(&packet[48..64]))
        }
        [0x08, 0x06] if packet.len() >= 28 && packet[..6] == [0, 1, 8, 0, 6, 4] => {
            let (sender, target) = (&packet[14..18], &packet[24..28]);
            if is_in { sender != target && shut(target) } else { shut(sender) }
        }
        _ => false,
    };
    if dropped { DROP } else { NEXT_FILTER }
}

/// Returns a random frame. Most have a protocol and addresses that the filter inspects.
fn random_frame(rng: &mut fastrand::Rng) -> Vec<u8> {
    let mut frame: Vec<u8> = (0..rng.usize(ETHERNET_LENGTH..200)).map(|_| rng.u8(..)).collect();
    let kinds: [[u8; 2]; 6] = [[0x08, 0x00], [0x86, 0xdd], [0x86, 0xdd], [0x08, 0x06], [0x81, 0x00], [rng.u8(..), 7]];
    frame[12..14].copy_from_slice(&kinds[rng.usize(..kinds.len())]);
    let write = |frame: &mut Vec<u8>, offset: usize, bytes: &[u8]| {
        if let Some(slot) = frame.get_mut(ETHERNET_LENGTH + offset..ETHERNET_LENGTH + offset + bytes.len()) {
            slot.copy_from_slice(bytes);
        }
    };
    match [frame[12], frame[13]] {
        [0x08, 0x00] => write(&mut frame, 0, &[0x45]),
        [0x86, 0xdd] => {
            write(&mut frame, 0, &[0x60]);
            if rng.bool() {
                write(&mut frame, 6, &[58]);
                write(&mut frame, 40, &[rng.u8(133..138)]);
            }
        }
        _ if rng.u8(..8) > 0 => write(&mut frame, 0, &[0, 1, 8, 0, 6, 4]),
        _ => {}
    }
    let offsets: &[usize] = match frame[12..14] {
        [0x08, 0x00] => &[12, 16],
        [0x86, 0xdd] => &[8, 24, 48],
        _ => &[14, 24],
    };
    for offset in offsets {
        match guarded()[rng.usize(..4)].0 {
            IpAddr::V4(v4) if frame[12] == 0x08 => write(&mut frame, *offset, &v4.octets()),
            IpAddr::V6(v6) if frame[12] == 0x86 => write(&mut frame, *offset, &v6.octets()),
            _ => {}
        }
    }
    frame
}

/// Loads the programs and fills their maps with the guarded addresses.
fn load_with_addresses() -> io::Result<Ebpf> {
    let mut ebpf = load(&GateName::new("00000000f022")?)?;
    {
        let mut addresses =
            HashMap::<_, [u8; 16], u64>::try_from(ebpf.map_mut(ADDRESSES_MAP).expect("a map")).expect("its type");
        for (known, open) in guarded() {
            addresses.insert(&key(known), if open { &FOLLOWS_DEADLINE } else { &SHUT }, 0).expect("room");
        }
    }
    set_deadline(&mut ebpf, u64::MAX);
    Ok(ebpf)
}

fn set_deadline(ebpf: &mut Ebpf, deadline: u64) {
    let mut map = Array::<_, u64>::try_from(ebpf.map_mut(DEADLINE_MAP).expect("a map")).expect("its type");
    map.set(0, &deadline, 0).expect("one deadline");
}

/// Runs the filter in the kernel and returns its verdict, or `None` if the kernel rejects the frame for a test run.
fn run(ebpf: &mut Ebpf, direction: Direction, frame: &[u8]) -> Option<i32> {
    let program =
        program(ebpf, &program_name(&GateName::new("00000000f022").expect("a name"), direction)).expect("loaded");
    let options = TestRunOptions { data_in: Some(frame), ..TestRunOptions::default() };
    program.test_run(options).ok().map(|result| result.return_value.cast_signed())
}

fn load_or_skip() -> Option<Ebpf> {
    load_with_addresses()
        .map_err(|error| lab::skip(format!("run it as root to load programs into the kernel ({error})")))
        .ok()
}

#[test]
fn filter_matches_model() {
    let Some(mut ebpf) = load_or_skip() else { return };
    let mut rng = fastrand::Rng::with_seed(20_261_123);
    let (mut dropped, mut rejected) = (0, 0);
    for _ in 0..FRAMES {
        let frame = random_frame(&mut rng);
        for (direction, _) in DIRECTIONS {
            let Some(verdict) = run(&mut ebpf, direction, &frame) else {
                rejected += 1;
                continue;
            };
            assert_eq!(verdict, model(direction, &frame), "{direction:?} {frame:02x?}");
            dropped += u32::from(verdict == DROP);
        }
    }
    // Some frames are dropped and some are not, so they do exercise the filter's branches.
    assert!((FRAMES / 5..FRAMES * 3 / 2).contains(&dropped), "{dropped} of {FRAMES} frames dropped");
    assert!(rejected < FRAMES / 5, "{rejected} of {FRAMES} frames were not taken");
    println!("{dropped} dropped, {rejected} not taken, of {} runs", FRAMES * 2);
}

#[test]
fn gate_shuts_exactly_at_the_deadline() {
    let Some(mut ebpf) = load_or_skip() else { return };
    let mut frame = vec![0; 34];
    frame[12..15].copy_from_slice(&[0x08, 0x00, 0x45]);
    frame[30..34].copy_from_slice(&[10, 9, 0, 101]);
    let mut verdict = |deadline: u64| {
        set_deadline(&mut ebpf, deadline);
        run(&mut ebpf, Direction::In, &frame)
    };
    assert_eq!(verdict(boot_now().0 + 10_000_000_000), Some(NEXT_FILTER));
    assert_eq!(verdict(boot_now().0), Some(DROP));
    assert_eq!(verdict(0), Some(DROP));
    assert_eq!(verdict(u64::MAX), Some(NEXT_FILTER));
}

#[test]
fn ipv4_key_is_the_mapped_address() {
    assert_eq!(key(address("10.9.0.100")), Ipv6Addr::from([0, 0, 0, 0, 0, 0xffff, 0x0a09, 0x0064]).octets());
}
