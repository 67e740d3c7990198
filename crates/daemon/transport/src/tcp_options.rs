//! TCP options of connections between nodes: maximum segment size, keepalive and user timeout.
//!
//! Segments fit the minimum IPv6 MTU. Network cards may have a larger MTU than a switch between them, which then drops
//! large packets silently. The connection would stall behind the first large message, Raft heartbeats included.

use crate::KEEPALIVE_SLOW;
use socket2::{SockRef, TcpKeepalive};
use std::io::{Error, ErrorKind, Result};
use std::net::SocketAddr;
use std::os::fd::AsFd;
use std::time::Duration;
use tokio::net::{TcpSocket, TcpStream, lookup_host};

/// The minimum IPv6 MTU (RFC 8200, 5), less the IPv6 and TCP headers.
const SEGMENT_BYTES: u32 = 1_280 - 40 - 20;

/// Interval and number of unanswered TCP keepalive probes.
const KEEPALIVE_INTERVAL: Duration = Duration::from_secs(1);
const KEEPALIVE_PROBES: u32 = 2;

/// Configures a listening socket. Accepted connections inherit its options.
pub(crate) fn configure_listener(listener: &impl AsFd) -> Result<()> {
    set_keepalive(listener, KEEPALIVE_SLOW)?;
    limit_segment_size(listener)
}

/// Enables TCP keepalive probes after `idle_time` without incoming traffic.
fn set_keepalive(socket: &impl AsFd, idle_time: Duration) -> Result<()> {
    let keepalive =
        TcpKeepalive::new().with_time(idle_time).with_interval(KEEPALIVE_INTERVAL).with_retries(KEEPALIVE_PROBES);
    SockRef::from(socket).set_tcp_keepalive(&keepalive)
}

/// Limits the segment size of a listening or not yet connected socket. The limit holds in both directions, whatever the
/// other end does.
fn limit_segment_size(socket: &impl AsFd) -> Result<()> {
    SockRef::from(socket).set_tcp_mss(SEGMENT_BYTES)
}

/// Connects to the first address of `host:port` that accepts. Keepalive probes start after `idle_time`; `ack_timeout`
/// limits how long sent data may stay unacknowledged (`TCP_USER_TIMEOUT`).
pub(crate) async fn connect(address: &str, idle_time: Duration, ack_timeout: Option<Duration>) -> Result<TcpStream> {
    let mut last_error = Error::new(ErrorKind::NotFound, "the name has no address");
    for address in lookup_host(address).await? {
        match connect_to(address, idle_time, ack_timeout).await {
            Ok(stream) => return Ok(stream),
            Err(error) => last_error = error,
        }
    }
    Err(last_error)
}

async fn connect_to(address: SocketAddr, idle_time: Duration, ack_timeout: Option<Duration>) -> Result<TcpStream> {
    let socket = if address.is_ipv4() { TcpSocket::new_v4()? } else { TcpSocket::new_v6()? };
    limit_segment_size(&socket)?;
    set_keepalive(&socket, idle_time)?;
    socket.set_nodelay(true)?;
    SockRef::from(&socket).set_tcp_user_timeout(ack_timeout)?;
    socket.connect(address).await
}

#[cfg(test)]
mod tests {
    use super::*;
    use tokio::net::TcpListener;

    /// Both ends respect the limit, whichever of them sets it.
    #[tokio::test]
    async fn segment_limit_on_one_end_applies_to_both() {
        for (on_client, on_server) in [(true, false), (false, true)] {
            let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port");
            if on_server {
                limit_segment_size(&listener).expect("a socket that listens takes it");
            }
            let address = listener.local_addr().expect("it has one");
            let connecting = async {
                if on_client {
                    connect(&address.to_string(), KEEPALIVE_SLOW, None).await
                } else {
                    TcpStream::connect(address).await
                }
            };
            let (connected, accepted) = tokio::join!(connecting, listener.accept());
            for stream in [connected.expect("it listens"), accepted.expect("it connects").0] {
                let segment = SockRef::from(&stream).tcp_mss().expect("it is connected");
                assert!(segment <= SEGMENT_BYTES, "{segment} bytes, limit here: {on_client}");
            }
        }
    }
}
