//! The sockets of connections between nodes: how large their packets are, and how the kernel finds out that the way is lost.
//!
//! Packets are small enough for every path that IPv6 may take.
//!
//! Cards may be set to larger packets than a switch between them passes on. It drops the large ones without a word, and a connection
//! then stands still behind the first large message, heartbeats of the log included.

use crate::KEEPALIVE_SELDOM;
use socket2::{SockRef, TcpKeepalive};
use std::io::{Error, ErrorKind, Result};
use std::net::SocketAddr;
use std::os::fd::AsFd;
use std::time::Duration;
use tokio::net::{TcpSocket, TcpStream, lookup_host};

/// The smallest packet that every path of IPv6 takes (RFC 8200, 5), without the headers of IPv6 and TCP.
const SEGMENT_BYTES: u32 = 1_280 - 40 - 20;

/// Between two questions of the kernel without an answer, and how many there are.
const ASK_AGAIN: Duration = Duration::from_secs(1);
const ASKED: u32 = 2;

/// For a socket that listens: its connections get the same.
pub(crate) fn listen(listener: &impl AsFd) -> Result<()> {
    ask_after(listener, KEEPALIVE_SELDOM)?;
    limit(listener)
}

/// The other end's kernel is asked whether it is there when nothing has come from it for so long.
fn ask_after(socket: &impl AsFd, silence: Duration) -> Result<()> {
    let keepalive = TcpKeepalive::new().with_time(silence).with_interval(ASK_AGAIN).with_retries(ASKED);
    SockRef::from(socket).set_tcp_keepalive(&keepalive)
}

/// For a socket that listens, or before it connects. It holds for both directions, whatever the other end does.
fn limit(socket: &impl AsFd) -> Result<()> {
    SockRef::from(socket).set_tcp_mss(SEGMENT_BYTES)
}

/// Connects to `host:port`, to the first of its addresses that takes the connection. `silence`: after which the kernel asks whether the other end is
/// there. `patience`: how long that may leave what is sent without a receipt.
pub(crate) async fn connect(address: &str, silence: Duration, patience: Option<Duration>) -> Result<TcpStream> {
    let mut last = Error::new(ErrorKind::NotFound, "the name has no address");
    for address in lookup_host(address).await? {
        match connect_to(address, silence, patience).await {
            Ok(stream) => return Ok(stream),
            Err(error) => last = error,
        }
    }
    Err(last)
}

async fn connect_to(address: SocketAddr, silence: Duration, patience: Option<Duration>) -> Result<TcpStream> {
    let socket = if address.is_ipv4() { TcpSocket::new_v4()? } else { TcpSocket::new_v6()? };
    limit(&socket)?;
    ask_after(&socket, silence)?;
    socket.set_nodelay(true)?;
    SockRef::from(&socket).set_tcp_user_timeout(patience)?;
    socket.connect(address).await
}

#[cfg(test)]
mod tests {
    use super::*;
    use tokio::net::TcpListener;

    /// Each end sends no larger segments, whichever of the two has the limit: the other may be an older program.
    #[tokio::test]
    async fn one_end_limits_both() {
        for (here, there) in [(true, false), (false, true)] {
            let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port");
            if there {
                limit(&listener).expect("a socket that listens takes it");
            }
            let address = listener.local_addr().expect("it has one");
            let connecting = async {
                if here {
                    connect(&address.to_string(), KEEPALIVE_SELDOM, None).await
                } else {
                    TcpStream::connect(address).await
                }
            };
            let (connected, accepted) = tokio::join!(connecting, listener.accept());
            for stream in [connected.expect("it listens"), accepted.expect("it connects").0] {
                let segment = SockRef::from(&stream).tcp_mss().expect("it is connected");
                assert!(segment <= SEGMENT_BYTES, "{segment} bytes, limit here: {here}");
            }
        }
    }
}
