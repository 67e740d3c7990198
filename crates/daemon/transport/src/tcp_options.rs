//! The sockets of connections between nodes: how large their packets are, and how the kernel finds out that the way is lost.
//!
//! Packets are small enough for every path that IPv6 may take.
//!
//! Cards may be set to larger packets than a switch between them passes on. It drops the large ones without a word, and a connection
//! then stands still behind the first large message, heartbeats of the log included.

use crate::KEEPALIVE_SLOW;
use socket2::{SockRef, TcpKeepalive};
use std::io::{Error, ErrorKind, Result};
use std::net::SocketAddr;
use std::os::fd::AsFd;
use std::time::Duration;
use tokio::net::{TcpSocket, TcpStream, lookup_host};

/// The smallest packet that every path of IPv6 takes (RFC 8200, 5), without the headers of IPv6 and TCP.
const SEGMENT_BYTES: u32 = 1_280 - 40 - 20;

/// Between two questions of the kernel without an answer, and how many there are.
const KEEPALIVE_INTERVAL: Duration = Duration::from_secs(1);
const KEEPALIVE_PROBES: u32 = 2;

/// For a socket that listens: its connections get the same.
pub(crate) fn configure_listener(listener: &impl AsFd) -> Result<()> {
    set_keepalive(listener, KEEPALIVE_SLOW)?;
    limit_segment_size(listener)
}

/// The other end's kernel is asked whether it is there when nothing has come from it for so long.
fn set_keepalive(socket: &impl AsFd, idle_time: Duration) -> Result<()> {
    let keepalive =
        TcpKeepalive::new().with_time(idle_time).with_interval(KEEPALIVE_INTERVAL).with_retries(KEEPALIVE_PROBES);
    SockRef::from(socket).set_tcp_keepalive(&keepalive)
}

/// For a socket that listens, or before it connects. It holds for both directions, whatever the other end does.
fn limit_segment_size(socket: &impl AsFd) -> Result<()> {
    SockRef::from(socket).set_tcp_mss(SEGMENT_BYTES)
}

/// Connects to `host:port`, to the first of its addresses that takes the connection. `silence`: after which the kernel asks whether the other end is
/// there. `patience`: how long that may leave what is sent without a receipt.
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

    /// Each end sends no larger segments, whichever of the two has the limit: the other may be an older program.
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
