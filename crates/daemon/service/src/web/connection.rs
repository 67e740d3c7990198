//! Accepts and serves HTTP and HTTPS connections.

use super::RemoteAddr;
use super::limits::{CONNECTIONS_MAX, CONNECTIONS_PER_ADDRESS, HEAD_BYTES_MAX};
use axum::Router;
use hyper::body::Incoming;
use hyper::server::conn::http1;
use hyper_util::rt::{TokioIo, TokioTimer};
use hyper_util::service::TowerToHyperService;
use socket2::SockRef;
use std::io;
use std::net::{Ipv4Addr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::{TcpListener, TcpSocket, TcpStream};
use tokio::sync::{Semaphore, watch};
use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};
use tokio_rustls::TlsAcceptor;
use tower::ServiceExt;
use transport::ConnectionLimiter;

/// A connection that sends no request, or takes no data, for this long is closed.
const IDLE_TIMEOUT: Duration = Duration::from_secs(60);
const HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(10);
const ACCEPT_RETRY_INTERVAL: Duration = Duration::from_millis(100);
/// The first byte of a TLS connection.
const TLS_HANDSHAKE: u8 = 22;

/// Binds a port. The unspecified IPv6 address includes IPv4, and is IPv4 alone on a machine without IPv6.
pub(super) fn bind(address: SocketAddr) -> io::Result<TcpListener> {
    let socket = match address {
        SocketAddr::V4(_) => TcpSocket::new_v4()?,
        SocketAddr::V6(_) => match TcpSocket::new_v6() {
            Ok(socket) => SockRef::from(&socket).set_only_v6(false).map(|()| socket)?,
            Err(_) if address.ip().is_unspecified() => return bind((Ipv4Addr::UNSPECIFIED, address.port()).into()),
            Err(error) => return Err(error),
        },
    };
    socket.set_reuseaddr(true)?;
    socket.bind(address)?;
    socket.listen(CONNECTIONS_MAX as u32)
}

/// Connections beyond the limit wait.
pub(super) async fn accept_http(listener: TcpListener, routes: Router) {
    let permits = Arc::new(Semaphore::new(CONNECTIONS_MAX));
    while let Ok(permit) = permits.clone().acquire_owned().await {
        let ((stream, from), routes) = (accept(&listener).await, routes.clone());
        tokio::spawn(async move {
            serve(stream, from, routes).await;
            drop(permit);
        });
    }
}

/// Connections beyond the limits are closed, and so are all others when this future is dropped.
pub(super) async fn accept_https(listener: TcpListener, acceptor: watch::Receiver<TlsAcceptor>, routes: Router) {
    let (limiter, mut connections) = (ConnectionLimiter::new(CONNECTIONS_MAX, CONNECTIONS_PER_ADDRESS), JoinSet::new());
    loop {
        let (stream, from) = accept(&listener).await;
        while connections.try_join_next().is_some() {}
        let Some(permit) = limiter.try_acquire(from.0) else { continue };
        let (acceptor, routes) = (acceptor.borrow().clone(), routes.clone());
        connections.spawn(async move {
            // An error only means that the client has gone, or does not trust the certificate.
            drop(serve_tls(stream, from, acceptor, routes).await);
            drop(permit);
        });
    }
}

async fn accept(listener: &TcpListener) -> (TcpStream, RemoteAddr) {
    loop {
        let accepted = listener.accept().await.and_then(|(stream, from)| {
            stream.set_nodelay(true)?;
            SockRef::from(&stream).set_tcp_user_timeout(Some(IDLE_TIMEOUT))?;
            Ok((stream, RemoteAddr(from.ip().to_canonical())))
        });
        match accepted {
            Ok(accepted) => return accepted,
            Err(error) => tracing::warn!("cannot accept an HTTP connection: {error}"),
        }
        sleep(ACCEPT_RETRY_INTERVAL).await;
    }
}

async fn serve_tls(stream: TcpStream, from: RemoteAddr, acceptor: TlsAcceptor, routes: Router) -> io::Result<()> {
    let mut first = [0];
    timeout(HANDSHAKE_TIMEOUT, stream.peek(&mut first)).await??;
    if first == [TLS_HANDSHAKE] {
        serve(timeout(HANDSHAKE_TIMEOUT, acceptor.accept(stream)).await??, from, routes).await;
    } else {
        let hint = async || (http::StatusCode::BAD_REQUEST, "This port needs https:// in the address.\n");
        timeout(HANDSHAKE_TIMEOUT, serve(stream, from, Router::new().fallback(hint))).await?;
    }
    Ok(())
}

async fn serve(stream: impl AsyncRead + AsyncWrite + Unpin, from: RemoteAddr, routes: Router) {
    let routes = routes.map_request(move |mut request: http::Request<Incoming>| {
        request.extensions_mut().insert(from);
        request
    });
    let mut server = http1::Builder::new();
    server.timer(TokioTimer::new()).header_read_timeout(IDLE_TIMEOUT).max_buf_size(HEAD_BYTES_MAX);
    // Errors only mean that the client has gone.
    drop(server.serve_connection(TokioIo::new(stream), TowerToHyperService::new(routes)).await);
}
