//! A TCP connection that is either plaintext or TLS, and the handshakes that set it up.

use crate::credentials::{Credentials, key_of};
use model::PublicKey;
use rustls::ServerConfig;
use rustls::pki_types::ServerName;
use std::io::Result;
use std::net::IpAddr;
use std::sync::Arc;
use tokio::io::{AsyncRead, AsyncWrite, BufReader};
use tokio::net::TcpStream;
use tokio_rustls::{TlsAcceptor, TlsConnector, client};

/// First byte of a TLS handshake record (RFC 8446 5.1). Plaintext HTTP/2 starts with `P`.
const HANDSHAKE_RECORD: u8 = 22;
/// Placeholder server name: rustls requires one, but names are never verified here.
const SERVER_NAME: &str = "node.quorate.invalid";
/// Size of the read buffer. rustls reads 4 KiB at a time, which would take five system calls per full record.
const READ_BYTES: usize = 64 * 1024;

pub trait Stream: AsyncRead + AsyncWrite + Send + Unpin {}

impl<S: AsyncRead + AsyncWrite + Send + Unpin> Stream for S {}

/// A connection in plaintext or in TLS.
pub type MaybeTls = Box<dyn Stream>;

/// The authenticated key and the address of the peer.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct TlsPeerInfo {
    /// The key that the peer has proved; `None` on a plaintext connection.
    pub key: Option<PublicKey>,
    pub from: Option<IpAddr>,
}

/// Opens a link to a node. Accepts only the `expected` key, or any key if that is not known yet.
pub async fn open(stream: TcpStream, expected: Option<PublicKey>, credentials: &Credentials) -> Result<MaybeTls> {
    Ok(Box::new(connect(BufReader::with_capacity(READ_BYTES, stream), expected, credentials).await?))
}

/// Performs the client handshake. Accepts only the `expected` key, or any key if it is `None`.
pub async fn connect<S: AsyncRead + AsyncWrite + Unpin>(
    stream: S,
    expected: Option<PublicKey>,
    credentials: &Credentials,
) -> Result<client::TlsStream<S>> {
    let name = ServerName::try_from(SERVER_NAME).expect("it is a name");
    TlsConnector::from(credentials.client(expected)).connect(name, stream).await
}

/// Detects TLS or plaintext from the first byte, which must have arrived already, and performs the server handshake if
/// needed.
pub async fn accept(stream: TcpStream, config: Arc<ServerConfig>) -> Result<(TlsPeerInfo, MaybeTls)> {
    let from = stream.peer_addr().ok().map(|address| address.ip());
    let mut first = [0];
    stream.peek(&mut first).await?;
    if first != [HANDSHAKE_RECORD] {
        return Ok((TlsPeerInfo { key: None, from }, Box::new(stream)));
    }
    let stream = TlsAcceptor::from(config).accept(BufReader::with_capacity(READ_BYTES, stream)).await?;
    let key = stream.get_ref().1.peer_certificates().and_then(|chain| key_of(chain.first()?).ok());
    Ok((TlsPeerInfo { key, from }, Box::new(stream)))
}
