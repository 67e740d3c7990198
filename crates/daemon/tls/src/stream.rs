//! A TCP connection that is either plaintext or TLS, and the handshakes that set it up.

use crate::credentials::{Credentials, key_of};
use model::PublicKey;
use rustls::ServerConfig;
use rustls::pki_types::ServerName;
use std::io::{Error, Result};
use std::net::IpAddr;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};
use tokio::io::{AsyncRead, AsyncWrite, BufReader, ReadBuf};
use tokio::net::TcpStream;
use tokio_rustls::{TlsAcceptor, TlsConnector, TlsStream, client};
use tonic::transport::server::Connected;

/// First byte of a TLS handshake record (RFC 8446 5.1). Plaintext HTTP/2 starts with `P`.
const HANDSHAKE_RECORD: u8 = 22;
/// Placeholder server name: rustls requires one, but names are never verified here.
const SERVER_NAME: &str = "node.quorate.invalid";
/// Size of the read buffer. rustls reads 4 KiB at a time, which would take five system calls per full record.
const READ_BYTES: usize = 64 * 1024;

pub enum MaybeTls {
    Clear(TcpStream),
    Encrypted(Box<TlsStream<BufReader<TcpStream>>>),
}

/// The authenticated key and the address of the peer.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct TlsPeerInfo {
    /// The key that the peer has proved; `None` on a plaintext connection.
    pub key: Option<PublicKey>,
    pub from: Option<IpAddr>,
}

/// Opens a link to a node. Accepts only the `expected` key, or any key if that is not known yet.
pub async fn open(stream: TcpStream, expected: Option<PublicKey>, credentials: &Credentials) -> Result<MaybeTls> {
    let stream = connect(BufReader::with_capacity(READ_BYTES, stream), expected, credentials).await?;
    Ok(MaybeTls::Encrypted(Box::new(stream.into())))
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
pub async fn accept(stream: TcpStream, config: Arc<ServerConfig>) -> Result<MaybeTls> {
    let mut first = [0];
    stream.peek(&mut first).await?;
    if first != [HANDSHAKE_RECORD] {
        return Ok(MaybeTls::Clear(stream));
    }
    let stream = TlsAcceptor::from(config).accept(BufReader::with_capacity(READ_BYTES, stream)).await?;
    Ok(MaybeTls::Encrypted(Box::new(stream.into())))
}

impl MaybeTls {
    fn peer_key(&self) -> Option<PublicKey> {
        let MaybeTls::Encrypted(stream) = self else { return None };
        let certificates = stream.get_ref().1.peer_certificates()?;
        certificates.first().and_then(|certificate| key_of(certificate).ok())
    }
}

impl Connected for MaybeTls {
    type ConnectInfo = TlsPeerInfo;

    fn connect_info(&self) -> TlsPeerInfo {
        let tcp = match self {
            MaybeTls::Clear(stream) => stream,
            MaybeTls::Encrypted(stream) => stream.get_ref().0.get_ref(),
        };
        TlsPeerInfo { key: self.peer_key(), from: tcp.peer_addr().ok().map(|address| address.ip()) }
    }
}

/// Delegates a call to whichever stream is in use.
macro_rules! either {
    ($this:expr, $stream:ident => $call:expr) => {
        match $this.get_mut() {
            MaybeTls::Clear($stream) => {
                let $stream = Pin::new($stream);
                $call
            }
            MaybeTls::Encrypted($stream) => {
                let $stream = Pin::new($stream.as_mut());
                $call
            }
        }
    };
}

impl AsyncRead for MaybeTls {
    fn poll_read(self: Pin<&mut Self>, cx: &mut Context<'_>, buf: &mut ReadBuf<'_>) -> Poll<Result<()>> {
        either!(self, stream => stream.poll_read(cx, buf))
    }
}

impl AsyncWrite for MaybeTls {
    fn poll_write(self: Pin<&mut Self>, cx: &mut Context<'_>, buf: &[u8]) -> Poll<Result<usize>> {
        either!(self, stream => stream.poll_write(cx, buf))
    }

    fn poll_flush(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<std::result::Result<(), Error>> {
        either!(self, stream => stream.poll_flush(cx))
    }

    fn poll_shutdown(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<std::result::Result<(), Error>> {
        either!(self, stream => stream.poll_shutdown(cx))
    }

    fn poll_write_vectored(
        self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        slices: &[std::io::IoSlice<'_>],
    ) -> Poll<Result<usize>> {
        either!(self, stream => stream.poll_write_vectored(cx, slices))
    }

    fn is_write_vectored(&self) -> bool {
        match self {
            MaybeTls::Clear(stream) => stream.is_write_vectored(),
            MaybeTls::Encrypted(stream) => stream.is_write_vectored(),
        }
    }
}
