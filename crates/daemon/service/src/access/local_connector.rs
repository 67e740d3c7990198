//! The way to the client API on this machine, for known callers: connections that wait for the server, and places for them.

use crate::access::{LocalStream, Principal};
use std::io::{Error, ErrorKind, Result};
use std::os::unix::net::UnixStream;
use std::sync::Arc;
use tokio::runtime::Handle;
use tokio::sync::mpsc;
use tokio_stream::wrappers::ReceiverStream;
use transport::{ConnectionLimiter, ConnectionPermit, LimitedStream};

/// Connections that the gRPC server has not taken yet.
const ACCEPT_BACKLOG: usize = 16;
/// Connections of administrators, and of all others together, so that these never keep those out.
const CONNECTIONS_MAX: usize = 8_192;
/// One other user. A program has one connection for calls, and up to 64 more for threads that ask for states.
const CONNECTIONS_PER_USER_MAX: usize = 2_048;

/// By the number of the user.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct User(u32);

impl std::fmt::Display for User {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "the user {}", self.0)
    }
}

pub type Connection = LimitedStream<LocalStream, User>;

#[derive(Clone)]
pub struct LocalConnector {
    server: mpsc::Sender<Result<Connection>>,
    administrators: Arc<ConnectionLimiter<User>>,
    others: Arc<ConnectionLimiter<User>>,
    runtime: Handle,
}

impl LocalConnector {
    /// And what comes in, for the server.
    pub fn new(runtime: Handle) -> (LocalConnector, ReceiverStream<Result<Connection>>) {
        let (server, connections) = mpsc::channel(ACCEPT_BACKLOG);
        let (administrators, others) = (
            ConnectionLimiter::new(CONNECTIONS_MAX, CONNECTIONS_MAX),
            ConnectionLimiter::new(CONNECTIONS_MAX, CONNECTIONS_PER_USER_MAX),
        );
        (LocalConnector { server, administrators, others, runtime }, ReceiverStream::new(connections))
    }

    /// `None` when there are too many.
    pub fn reserve_slot(&self, who: &Principal) -> Option<ConnectionPermit<User>> {
        match who {
            Principal::Local { caller, .. } => self.others.try_acquire(User(caller.uid)),
            Principal::Administrator { .. } | Principal::Network | Principal::Remote { .. } => {
                self.administrators.try_acquire(User(0))
            }
        }
    }

    /// A server that has ended does not take it.
    pub async fn admit(&self, connection: Connection) {
        drop(self.server.send(Ok(connection)).await);
    }

    /// A new connection from within this process: its near end. The server takes it for one of `who`.
    pub fn open(&self, principal: Principal) -> Result<UnixStream> {
        let too_many = || Error::new(ErrorKind::ConnectionRefused, "there are too many connections to this service");
        let permit = self.reserve_slot(&principal).ok_or_else(too_many)?;
        let (client_end, server_end) = UnixStream::pair()?;
        server_end.set_nonblocking(true)?;
        let connector = self.clone();
        self.runtime.spawn(async move {
            if let Ok(stream) = tokio::net::UnixStream::from_std(server_end) {
                connector.admit(LimitedStream { stream: LocalStream { stream, principal }, permit }).await;
            }
        });
        Ok(client_end)
    }
}
