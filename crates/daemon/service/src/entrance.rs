//! The way to the client API on this machine, for known callers: connections that wait for the server, and places for them.

use crate::access::{LocalStream, Who};
use std::io::{Error, ErrorKind, Result};
use std::os::unix::net::UnixStream;
use std::sync::Arc;
use tokio::runtime::Handle;
use tokio::sync::mpsc;
use tokio_stream::wrappers::ReceiverStream;
use transport::{Place, Placed, Places};

/// Connections that the gRPC server has not taken yet.
const CONNECTIONS_WAITING: usize = 16;
/// Connections of administrators, and of all others together, so that these never keep those out.
const PLACES: usize = 8_192;
/// One other user. A program has one connection for calls, and up to 64 more for threads that ask for states.
const PLACES_FOR_ONE: usize = 2_048;

/// By the number of the user.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct User(u32);

impl std::fmt::Display for User {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "the user {}", self.0)
    }
}

pub type Connection = Placed<LocalStream, User>;

#[derive(Clone)]
pub struct Entrance {
    server: mpsc::Sender<Result<Connection>>,
    administrators: Arc<Places<User>>,
    others: Arc<Places<User>>,
    runtime: Handle,
}

impl Entrance {
    /// And what comes in, for the server.
    pub fn new(runtime: Handle) -> (Entrance, ReceiverStream<Result<Connection>>) {
        let (server, connections) = mpsc::channel(CONNECTIONS_WAITING);
        let (administrators, others) = (Places::new(PLACES, PLACES), Places::new(PLACES, PLACES_FOR_ONE));
        (Entrance { server, administrators, others, runtime }, ReceiverStream::new(connections))
    }

    /// `None` when there are too many.
    pub fn place_for(&self, who: &Who) -> Option<Place<User>> {
        match who {
            Who::Local { caller, .. } => self.others.take(User(caller.uid)),
            Who::Administrator { .. } | Who::Network | Who::Remote { .. } => self.administrators.take(User(0)),
        }
    }

    /// A server that has ended does not take it.
    pub async fn admit(&self, connection: Connection) {
        drop(self.server.send(Ok(connection)).await);
    }

    /// A new connection from within this process: its near end. The server takes it for one of `who`.
    pub fn open(&self, who: Who) -> Result<UnixStream> {
        let too_many = || Error::new(ErrorKind::ConnectionRefused, "there are too many connections to this service");
        let place = self.place_for(&who).ok_or_else(too_many)?;
        let (near, far) = UnixStream::pair()?;
        far.set_nonblocking(true)?;
        let entrance = self.clone();
        self.runtime.spawn(async move {
            if let Ok(stream) = tokio::net::UnixStream::from_std(far) {
                entrance.admit(Placed { stream: LocalStream { stream, who }, place }).await;
            }
        });
        Ok(near)
    }
}
