//! Links between nodes: ordered streams of consensus messages, snapshots and forwarded commands, as gRPC over TCP.
//!
//! A link carries messages in one direction, so two nodes have two links on each network that they share. Each has one
//! connection for bulk data and one for everything else. A link may lose messages when it breaks or its queue is full,
//! which the replicated log tolerates; it never duplicates or reorders them within a connection. It only reports
//! whether it is up or down; the health of a peer is judged elsewhere.
//!
//! Out of scope: the meaning of messages, retries of commands, membership decisions.
//!
//! Start reading at [`links`] (sending), then [`service`] (receiving) and [`trust`] (authentication of callers).

mod connection_limits;
mod identity;
mod incoming;
mod link;
pub mod links;
pub mod probe;
mod queue;
mod routes;
pub mod service;
mod snapshot;
mod tcp_options;
mod trust;

pub use connection_limits::{ConnectionLimiter, ConnectionPermit, LimitedStream};
pub use incoming::{FIRST_BYTE_TIMEOUT, incoming};
pub use links::{Addresses, LinkEvent, Links, LinksConfig};
pub use service::{MachineResponses, PeerHandler, PeerService, ResourceLog, VolumeResponses, serve};
pub use trust::{Keyring, Trust};

use std::net::IpAddr;
use std::time::Duration;

/// Idle time after which a peer is probed, and the timeout for its response. TCP keepalives check the network path at
/// almost no cost.
const KEEPALIVE: Duration = Duration::from_secs(2);
/// Keepalive interval for connections whose loss is detected elsewhere: by the paired control link, or by the other
/// end. Also used for HTTP/2 pings in large clusters, which have many connections, nearly all of them idle.
const KEEPALIVE_SLOW: Duration = Duration::from_secs(60);

/// Maximum size of a message between nodes. Larger than the limit for clients, so that every accepted request can be
/// replicated.
pub const PEER_MESSAGE_BYTES_MAX: usize = 64 * 1024 * 1024;

/// HTTP/2 flow-control windows. They exceed the data in flight, so that no message waits for an acknowledgement.
const STREAM_WINDOW_BYTES: u32 = 16 * 1024 * 1024;
const CONNECTION_WINDOW_BYTES: u32 = 32 * 1024 * 1024;
/// Maximum HTTP/2 frame size. At the default of 16 KiB, each frame of a long message would cost one system call and two
/// TLS records.
const FRAME_BYTES: u32 = 256 * 1024;

/// Returns true if `host` (an address, or `localhost`) is reachable from this machine only.
pub fn is_loopback(host: &str) -> bool {
    let host = host.strip_prefix('[').and_then(|rest| rest.strip_suffix(']')).unwrap_or(host);
    host.eq_ignore_ascii_case("localhost")
        || host.parse::<IpAddr>().is_ok_and(|address| address.to_canonical().is_loopback())
}

#[cfg(test)]
mod tests {
    use super::is_loopback;

    #[test]
    fn loopback_hosts_are_recognized() {
        for host in ["127.0.0.1", "127.3.4.5", "::1", "[::1]", "localhost", "::ffff:127.0.0.1"] {
            assert!(is_loopback(host), "{host}");
        }
        for host in ["0.0.0.0", "::", "10.0.0.1", "localhost.example.org", "", "127.0.0.1.example.org"] {
            assert!(!is_loopback(host), "{host}");
        }
    }
}
