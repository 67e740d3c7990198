//! Accepts TCP connections from other machines. A connection reaches the server only after it has sent data, and the
//! number per address is limited.

use crate::connection_limits::{ConnectionLimiter, LimitedStream};
use std::io::Result;
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;
use tls::{MaybeTls, ServerConfig, TlsPeerInfo, accept};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::mpsc;
use tokio_stream::wrappers::ReceiverStream;
use tonic::transport::server::{Connected, TcpConnectInfo};

/// Timeout for a client's first byte and handshake. Real clients send at once.
pub const FIRST_BYTE_TIMEOUT: Duration = Duration::from_secs(10);
/// Number of connections queued for the server.
const ACCEPT_QUEUE_LEN: usize = 16;
/// Delay after a failed `accept`, usually for lack of file descriptors.
const ACCEPT_RETRY_INTERVAL: Duration = Duration::from_millis(100);
/// Connection limits, in total and per address. A cluster of 64 nodes with all links, snapshots and clients stays far
/// below them; under `quorate dev`, all connections come from one address.
const CONNECTIONS_MAX: usize = 4_096;
const CONNECTIONS_PER_ADDRESS_MAX: usize = 1_024;

pub type Incoming<S, I> = ReceiverStream<Result<LimitedStream<S, IpAddr, I>>>;

/// Returns the stream of accepted connections. Dropping it closes the listener. Must be called on a tokio runtime.
pub fn incoming(listener: TcpListener) -> Incoming<TcpStream, TcpConnectInfo> {
    incoming_with_timeout(listener, FIRST_BYTE_TIMEOUT, async |stream: TcpStream| Ok((stream.connect_info(), stream)))
}

/// Like [`incoming`], for peers: TLS, or plaintext from a joining machine.
pub(crate) fn incoming_peers(listener: TcpListener, config: Arc<ServerConfig>) -> Incoming<MaybeTls, TlsPeerInfo> {
    incoming_with_timeout(listener, FIRST_BYTE_TIMEOUT, move |stream| accept(stream, config.clone()))
}

/// `open` identifies the caller and prepares the connection for the server, within the same timeout as the first byte.
fn incoming_with_timeout<S: Send + 'static, I: Send + 'static, F: Future<Output = Result<(I, S)>> + Send>(
    listener: TcpListener,
    setup_timeout: Duration,
    open: impl Fn(TcpStream) -> F + Clone + Send + Sync + 'static,
) -> Incoming<S, I> {
    let (sender, connections) = mpsc::channel(ACCEPT_QUEUE_LEN);
    let limiter = ConnectionLimiter::new(CONNECTIONS_MAX, CONNECTIONS_PER_ADDRESS_MAX);
    tokio::spawn(async move {
        loop {
            let accepted = tokio::select! {
                accepted = listener.accept() => accepted,
                () = sender.closed() => return,
            };
            let (stream, from) = match accepted {
                Ok(accepted) => accepted,
                Err(error) => {
                    tracing::warn!("cannot accept a connection: {error}");
                    tokio::time::sleep(ACCEPT_RETRY_INTERVAL).await;
                    continue;
                }
            };
            let Some(permit) = limiter.try_acquire(from.ip()) else { continue };
            let (sender, open) = (sender.clone(), open.clone());
            tokio::spawn(async move {
                let opened = async {
                    let has_data = stream.peek(&mut [0]).await? == 1;
                    stream.set_nodelay(true)?;
                    if has_data { open(stream).await.map(Some) } else { Ok(None) }
                };
                match tokio::time::timeout(setup_timeout, opened).await {
                    // The send fails if the server has stopped.
                    Ok(Ok(Some((caller, stream)))) => {
                        drop(sender.send(Ok(LimitedStream { stream, caller, permit })).await)
                    }
                    Ok(Err(error)) => tracing::debug!(%from, %error, "could not set up an incoming connection"),
                    Ok(Ok(None)) | Err(_) => {}
                }
            });
        }
    });
    ReceiverStream::new(connections)
}

#[cfg(test)]
mod tests {
    use super::*;
    use tokio::io::{AsyncReadExt, AsyncWriteExt};
    use tokio_stream::StreamExt;

    #[tokio::test]
    async fn silent_connection_is_closed_without_blocking_others() {
        let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port");
        let address = listener.local_addr().expect("bound");
        let mut incoming = incoming_with_timeout(listener, Duration::from_millis(200), async |stream| Ok(((), stream)));
        let mut silent = TcpStream::connect(address).await.expect("it listens");
        let mut active = TcpStream::connect(address).await.expect("it listens");
        active.write_all(b"hello").await.expect("open");
        let mut accepted = incoming.next().await.expect("it goes on").expect("taken in");
        let mut received = [0; 5];
        accepted.read_exact(&mut received).await.expect("nothing is lost");
        assert_eq!(&received, b"hello");
        assert_eq!(silent.read(&mut [0]).await.expect("closed in order"), 0);
        drop(incoming);
        while TcpListener::bind(address).await.is_err() {
            tokio::task::yield_now().await;
        }
    }
}
