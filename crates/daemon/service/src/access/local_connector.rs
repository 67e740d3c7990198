//! Admits local connections from identified callers to the client API: enforces connection limits and queues the
//! connections for the gRPC server.

use crate::access::Principal;
use std::io::{Error, ErrorKind, Result};
use std::os::unix::net::UnixStream;
use std::sync::Arc;
use tokio::runtime::Handle;
use tokio::sync::mpsc;
use tokio_stream::wrappers::ReceiverStream;
use transport::{ConnectionLimiter, ConnectionPermit, LimitedStream};

/// Capacity of the queue of connections that the gRPC server has not accepted yet.
const ACCEPT_BACKLOG: usize = 16;
/// Connection limit for administrators, and separately for all other users together, so that other users cannot lock
/// administrators out.
const CONNECTIONS_MAX: usize = 8_192;
/// Connection limit for one non-administrator. A program uses one connection for calls, and up to 64 more for threads
/// that query states.
const CONNECTIONS_PER_USER_MAX: usize = 2_048;

/// A user, identified by uid.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct User(u32);

impl std::fmt::Display for User {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "the user {}", self.0)
    }
}

pub type Connection = LimitedStream<tokio::net::UnixStream, User, Principal>;

#[derive(Clone)]
pub struct LocalConnector {
    server: mpsc::Sender<Result<Connection>>,
    administrators: Arc<ConnectionLimiter<User>>,
    others: Arc<ConnectionLimiter<User>>,
    runtime: Handle,
}

impl LocalConnector {
    /// Returns the connector and the stream of admitted connections for the server.
    pub fn new(runtime: Handle) -> (LocalConnector, ReceiverStream<Result<Connection>>) {
        let (server, connections) = mpsc::channel(ACCEPT_BACKLOG);
        let (administrators, others) = (
            ConnectionLimiter::new(CONNECTIONS_MAX, CONNECTIONS_MAX),
            ConnectionLimiter::new(CONNECTIONS_MAX, CONNECTIONS_PER_USER_MAX),
        );
        (LocalConnector { server, administrators, others, runtime }, ReceiverStream::new(connections))
    }

    /// Reserves a connection slot. Returns `None` if the limit is reached.
    pub fn reserve_slot(&self, who: &Principal) -> Option<ConnectionPermit<User>> {
        match who {
            Principal::Local { caller, .. } => self.others.try_acquire(User(caller.uid)),
            Principal::Administrator { .. } | Principal::Network | Principal::Remote { .. } => {
                self.administrators.try_acquire(User(0))
            }
        }
    }

    /// Queues the connection for the server, or drops it if the server has stopped.
    pub async fn admit(&self, connection: Connection) {
        drop(self.server.send(Ok(connection)).await);
    }

    /// Opens an in-process connection and returns its client end. The server treats it as coming from `who`.
    pub fn open(&self, principal: Principal) -> Result<UnixStream> {
        let too_many = || Error::new(ErrorKind::ConnectionRefused, "there are too many connections to this service");
        let permit = self.reserve_slot(&principal).ok_or_else(too_many)?;
        let (client_end, server_end) = UnixStream::pair()?;
        server_end.set_nonblocking(true)?;
        let connector = self.clone();
        self.runtime.spawn(async move {
            if let Ok(stream) = tokio::net::UnixStream::from_std(server_end) {
                connector.admit(LimitedStream { stream, caller: principal, permit }).await;
            }
        });
        Ok(client_end)
    }
}
