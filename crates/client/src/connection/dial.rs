//! Opens a gRPC channel to one service over a Unix socket, TCP or TLS.

use crate::Endpoint;
use crate::connection::cluster_file::RemoteNode;
use crate::connection::endpoint::Target;
use crate::connection::no_sigpipe::NoSigpipe;
use crate::security::access::account_name;
use hyper_util::client::legacy::connect::HttpConnector;
use hyper_util::rt::TokioIo;
use model::security::sid::Account;
use model::{Refusal, Win32Code, shell_word};
use std::future::Future;
use std::io::{Error, ErrorKind};
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;
use tls::Credentials;
use tokio::net::{TcpStream, UnixStream};
use tokio::time::timeout;
use tonic::transport::{Channel, Endpoint as Http, Uri};
use tower::{ServiceExt, service_fn};

/// Timeout for connecting and for the first response, as a number of steps of `TIMEOUT_STEP`.
const TIMEOUT_STEPS: u32 = 20;
const TIMEOUT_STEP: Duration = Duration::from_millis(100);
const KEEPALIVE: Duration = Duration::from_secs(5);
const WINDOW_BYTES: u32 = 8 * 1024 * 1024;

/// Error from connecting to a service.
pub(crate) struct DialError {
    /// The service exists, but this user may not open its socket.
    pub(crate) denied: bool,
    pub(crate) reason: String,
}

impl DialError {
    pub(crate) fn refusal(&self, endpoint: &Endpoint) -> Refusal {
        if !self.denied {
            return unavailable(endpoint, &self.reason);
        }
        let message = format!("This user may not connect to the service at {endpoint}: {}", self.reason);
        let account = account_name(&Account::User(rustix::process::geteuid().as_raw()).sid());
        let next = format!("sudo quorate access grant {} read", shell_word(&account));
        Refusal::new(Win32Code::ERROR_ACCESS_DENIED, message).next(next)
    }
}

impl From<&str> for DialError {
    fn from(reason: &str) -> DialError {
        DialError { denied: false, reason: reason.to_owned() }
    }
}

pub(crate) async fn dial(target: &Target) -> Result<Channel, DialError> {
    let connected = match connect(target).await? {
        // A hand-over closes the accepted connections, while the socket keeps listening.
        Err(error) if matches!(io_error_kind(&error), Some(ErrorKind::BrokenPipe | ErrorKind::ConnectionReset)) => {
            connect(target).await?
        }
        connected => connected,
    };
    connected.map_err(|error| DialError {
        denied: io_error_kind(&error) == Some(ErrorKind::PermissionDenied),
        reason: root_cause(&error).to_string(),
    })
}

async fn connect(target: &Target) -> Result<Result<Channel, tonic::transport::Error>, DialError> {
    Ok(match target {
        Target::Tcp(address) => {
            let connector = service_fn(|uri| async { tcp(uri).await.map(TokioIo::new) });
            http(format!("http://{address}"))?.connect_with_connector(connector).await
        }
        Target::Remote(RemoteNode { address, key, token }) => {
            let credentials = Arc::new(Credentials::new(&token.0, "Quorate client"));
            let key = *key;
            let connector = service_fn(move |uri| {
                let credentials = credentials.clone();
                async move {
                    let stream = tls::connect(tcp(uri).await?, Some(key), &credentials);
                    Ok::<_, AnyError>(TokioIo::new(with_connect_timeout(stream).await??))
                }
            });
            // The scheme is http because the connector provides TLS.
            http(format!("http://{address}"))?.connect_with_connector(connector).await
        }
        Target::Unix(path) => {
            // The host name appears only in requests. Connecting to a Unix socket succeeds or fails immediately.
            let path = path.clone();
            let connector = service_fn(move |_| {
                let path = path.clone();
                async move { UnixStream::connect(path).await.map(|stream| TokioIo::new(NoSigpipe(stream))) }
            });
            http("http://localhost".to_owned())?.connect_with_connector(connector).await
        }
        Target::InProcess(local) => {
            let local = local.clone();
            let connector = service_fn(move |_| {
                let opened = local.open().and_then(|stream| {
                    stream.set_nonblocking(true)?;
                    UnixStream::from_std(stream)
                });
                std::future::ready(opened.map(|stream| TokioIo::new(NoSigpipe(stream))))
            });
            http("http://localhost".to_owned())?.connect_with_connector(connector).await
        }
    })
}

type AnyError = Box<dyn std::error::Error + Send + Sync>;

async fn tcp(uri: Uri) -> Result<NoSigpipe<TcpStream>, AnyError> {
    let mut connector = HttpConnector::new();
    connector.set_nodelay(true);
    let stream = with_connect_timeout(connector.oneshot(uri)).await??;
    Ok(NoSigpipe(stream.into_inner()))
}

fn http(uri: String) -> Result<Http, DialError> {
    let http = Http::from_shared(uri).map_err(|_| DialError::from("not an address"))?;
    Ok(http
        .http2_keep_alive_interval(KEEPALIVE)
        .keep_alive_timeout(KEEPALIVE)
        .initial_stream_window_size(WINDOW_BYTES)
        .initial_connection_window_size(WINDOW_BYTES))
}

/// Applies the connect timeout in steps. If this process stalls, the stall counts as one step instead of being blamed
/// on the peer.
pub(crate) async fn with_connect_timeout<T>(connecting: impl Future<Output = T>) -> Result<T, Error> {
    let mut connecting = pin!(connecting);
    for _ in 0..TIMEOUT_STEPS {
        if let Ok(connected) = timeout(TIMEOUT_STEP, &mut connecting).await {
            return Ok(connected);
        }
    }
    Err(Error::new(ErrorKind::TimedOut, "no answer"))
}

pub(crate) fn unavailable(endpoint: &Endpoint, reason: &str) -> Refusal {
    let message = format!("No cluster service can be reached at {endpoint}: {reason}");
    Refusal::new(Win32Code::RPC_S_SERVER_UNAVAILABLE, message).next("systemctl status quorate")
}

/// Extracts the root cause, which is the part that the user can act on.
fn root_cause(error: &tonic::transport::Error) -> &(dyn std::error::Error + 'static) {
    let mut innermost: &dyn std::error::Error = error;
    while let Some(source) = innermost.source() {
        innermost = source;
    }
    innermost
}

fn io_error_kind(error: &tonic::transport::Error) -> Option<ErrorKind> {
    root_cause(error).downcast_ref::<Error>().map(Error::kind)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn connect_timeout_ignores_own_stall() {
        let mut stalled = false;
        let connecting = std::future::poll_fn(|context| {
            if std::mem::replace(&mut stalled, true) {
                return std::task::Poll::Ready(());
            }
            std::thread::sleep(TIMEOUT_STEP * (TIMEOUT_STEPS + 1));
            context.waker().wake_by_ref();
            std::task::Poll::Pending
        });
        assert!(with_connect_timeout(connecting).await.is_ok());
        let error = with_connect_timeout(std::future::pending::<()>()).await.expect_err("nobody answers");
        assert_eq!(error.kind(), ErrorKind::TimedOut);
    }
}
