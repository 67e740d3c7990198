//! Allocates ports on 127.0.0.1 for tests. A port is unbound before its service starts and while that is stopped, so
//! checking that it is free is not enough: each test binary hands out ports sequentially, and no two of its tests get
//! the same one.

use std::net::{Ipv4Addr, SocketAddr, TcpListener, UdpSocket};
use std::ops::Range;
use std::sync::{LazyLock, Mutex, PoisonError};

/// Port range, below both the ports that `quorate dev` picks and the kernel's ephemeral ports.
const PORTS: Range<u16> = 10_000..20_000;

/// The next port to try. It starts at a random value to keep concurrent test binaries apart.
static NEXT: LazyLock<Mutex<u16>> =
    LazyLock::new(|| Mutex::new(PORTS.start + (uuid::Uuid::new_v4().as_u128() % PORTS.len() as u128) as u16));

/// Returns a loopback address whose port is free for both TCP and UDP.
pub fn free_address() -> SocketAddr {
    loopback(free_ports(1))
}

/// Returns the first of `count` consecutive free ports.
pub fn free_ports(count: u16) -> u16 {
    let mut next = NEXT.lock().unwrap_or_else(PoisonError::into_inner);
    loop {
        let first = if *next + count > PORTS.end { PORTS.start } else { *next };
        *next = first + count;
        if (first..*next).map(loopback).all(is_free) {
            return first;
        }
    }
}

fn loopback(port: u16) -> SocketAddr {
    SocketAddr::from((Ipv4Addr::LOCALHOST, port))
}

fn is_free(address: SocketAddr) -> bool {
    TcpListener::bind(address).is_ok() && UdpSocket::bind(address).is_ok()
}
