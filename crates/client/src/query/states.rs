//! Queries for the state of one object. Programs call these most often, so there is a fast path that bypasses gRPC on
//! the local socket.

use crate::Client;
use crate::connection::endpoint::Target;
use crate::connection::no_sigpipe::send_all;
use crate::query::unexpected;
use model::Refusal;
use proto::answer::{ObjectKind, object_kind_to_wire};
use proto::client::query_reply::Result as Wire;
use proto::client::query_request::Query;
use proto::client::{Consistency, QueryReply, StateQuery, StateView};
use proto::states::{PREFACE, first_answer, put_question};
use std::io::{Error, ErrorKind, Read, Result as IoResult};
use std::os::unix::net::UnixStream;
use std::path::PathBuf;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

/// Timeout for the fast path. A local service responds within microseconds; if it is stopped or overloaded, the caller
/// falls back to gRPC, which diagnoses that.
const FAST_PATH_TIMEOUT: Duration = Duration::from_secs(2);
/// Maximum number of idle connections, and so of threads that can query concurrently without reconnecting.
const IDLE_MAX: usize = 64;
const READ_BYTES: usize = 1_024;

impl Client {
    /// Returns the state and owner of a node, group or resource, given by name or id. Fails with
    /// ERROR_CLUSTER_NO_QUORUM if the service cannot confirm that they are [current](crate::Freshness).
    pub async fn state(&self, kind: ObjectKind, name: &str) -> Result<StateView, Refusal> {
        match self.query(Query::State(state_query(kind, name))).await? {
            Wire::State(view) => Ok(view),
            _ => Err(unexpected()),
        }
    }

    /// Like [`Client::state`], but reads the state that the connected service has applied, without contacting other
    /// nodes.
    ///
    /// Returns `None` if that state is older than something this client or a clone has already seen, if it is not
    /// [current](crate::Freshness), or if the service does not respond. Fall back to [`Client::state`] in that case.
    pub async fn applied_state(&self, kind: ObjectKind, name: &str) -> Option<Result<StateView, Refusal>> {
        let seen = self.seen_index();
        let query = Query::State(state_query(kind, name));
        let reply = self.clone().with_consistency(Consistency::Local).query_reply(query).await.ok()?;
        self.accept_if_fresh(reply, seen)
    }

    /// Blocking version of [`Client::applied_state`], which takes a few microseconds with a healthy service. Returns
    /// `None` unless the service is on this machine.
    pub fn applied_state_blocking(&self, kind: ObjectKind, name: &str) -> Option<Result<StateView, Refusal>> {
        let seen = self.seen_index();
        let reply = self.state_pool().query(&state_query(kind, name))?;
        self.accept_if_fresh(reply, seen)
    }

    /// Returns whether the client is connected through a Unix socket on this machine.
    pub fn is_on_this_machine(&self) -> bool {
        self.state_pool().lock().socket.is_some()
    }

    fn accept_if_fresh(&self, reply: QueryReply, seen: u64) -> Option<Result<StateView, Refusal>> {
        if reply.applied_index < seen || reply.applied_index == 0 {
            return None;
        }
        self.observe_index(reply.applied_index);
        match reply.result? {
            Wire::State(view) => Some(Ok(view)),
            Wire::Refusal(refusal) => Some(Err(refusal.into())),
            _ => None,
        }
    }
}

fn state_query(kind: ObjectKind, name: &str) -> StateQuery {
    StateQuery { kind: object_kind_to_wire(kind) as i32, name: name.into() }
}

/// Pool of blocking connections for state queries to the connected service. A thread has exclusive use of a connection
/// during a query.
#[derive(Default)]
pub(crate) struct StatePool(Mutex<PoolInner>);

#[derive(Default)]
struct PoolInner {
    /// Socket of the connected service. `None` if the client is not connected to a local one.
    socket: Option<PathBuf>,
    idle: Vec<UnixStream>,
    /// Incremented whenever the service changes, so that connections to the previous one are not reused.
    generation: u64,
}

impl StatePool {
    /// Locks the pool. Poisoning is ignored, because no operation leaves it inconsistent.
    fn lock(&self) -> MutexGuard<'_, PoolInner> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Points the pool at the service that the client has connected to.
    pub(crate) fn set_target(&self, target: &Target) {
        let socket = match target {
            Target::Unix(path) => Some(path.clone()),
            Target::Tcp(_) | Target::Remote(_) | Target::InProcess(_) => None,
        };
        let mut pool = self.lock();
        *pool = PoolInner { socket, idle: Vec::new(), generation: pool.generation + 1 };
    }

    /// Empties the pool when the client disconnects.
    pub(crate) fn close(&self) {
        let mut pool = self.lock();
        *pool = PoolInner { generation: pool.generation + 1, ..PoolInner::default() };
    }

    /// Sends a state query. Returns `None` if the service is not local or does not respond.
    fn query(&self, query: &StateQuery) -> Option<QueryReply> {
        let (idle, generation, socket) = {
            let mut pool = self.lock();
            let idle = pool.idle.pop();
            let socket = if idle.is_none() { Some(pool.socket.clone()?) } else { None };
            (idle, pool.generation, socket)
        };
        let mut bytes = Vec::with_capacity(READ_BYTES);
        let mut stream = match (idle, socket) {
            (Some(stream), _) => stream,
            (None, socket) => {
                bytes.extend_from_slice(PREFACE);
                connect(socket?).ok()?
            }
        };
        put_question(query, &mut bytes);
        let reply = exchange(&mut stream, &mut bytes).ok()?;
        let mut pool = self.lock();
        if pool.generation == generation && pool.idle.len() < IDLE_MAX {
            pool.idle.push(stream);
        }
        Some(reply)
    }
}

fn connect(socket: PathBuf) -> IoResult<UnixStream> {
    let stream = UnixStream::connect(socket)?;
    stream.set_read_timeout(Some(FAST_PATH_TIMEOUT))?;
    stream.set_write_timeout(Some(FAST_PATH_TIMEOUT))?;
    Ok(stream)
}

/// Sends `bytes`, then reuses the buffer to read the response.
fn exchange(stream: &mut UnixStream, bytes: &mut Vec<u8>) -> IoResult<QueryReply> {
    send_all(&*stream, bytes)?;
    bytes.clear();
    let mut buffer = [0; READ_BYTES];
    loop {
        match stream.read(&mut buffer) {
            Ok(0) => return Err(ErrorKind::UnexpectedEof.into()),
            Ok(count) => bytes.extend_from_slice(&buffer[..count]),
            Err(error) if error.kind() == ErrorKind::Interrupted => continue,
            Err(error) => return Err(error),
        }
        let first = first_answer(bytes).map_err(|error| Error::new(ErrorKind::InvalidData, error))?;
        if let Some((reply, _)) = first {
            return Ok(reply);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proto::states::{first_question, put_answer};
    use std::io::Write;
    use std::os::unix::net::UnixListener;

    /// Starts a fake service that reports `number` as the state, and closes each connection after `responses`
    /// responses.
    fn service(dir: &std::path::Path, number: i32, responses: usize) -> Target {
        let path = dir.join(format!("{number}.sock"));
        let listener = UnixListener::bind(&path).expect("the folder is new");
        std::thread::spawn(move || {
            for mut stream in listener.incoming().map_while(Result::ok) {
                stream.read_exact(&mut [0; PREFACE.len()]).expect("the preface");
                for _ in 0..responses {
                    let mut buffer = [0; READ_BYTES];
                    let count = stream.read(&mut buffer).expect("it is open");
                    if count == 0 {
                        break;
                    }
                    let (query, _) = first_question(&buffer[..count]).expect("a question").expect("complete");
                    let view = StateView { state: number, owner: query.name, ..StateView::default() };
                    let mut bytes = Vec::new();
                    put_answer(
                        &QueryReply { result: Some(Wire::State(view)), applied_index: 7, ..QueryReply::default() },
                        &mut bytes,
                    );
                    stream.write_all(&bytes).expect("it is open");
                }
            }
        });
        Target::Unix(path)
    }

    fn query_state(pool: &StatePool) -> Option<(i32, String)> {
        match pool.query(&state_query(ObjectKind::Group, "Web"))?.result? {
            Wire::State(view) => Some((view.state, view.owner)),
            _ => None,
        }
    }

    #[test]
    fn pool_reuses_connection_until_closed_or_retargeted() {
        let dir = tempfile::tempdir().expect("a folder");
        let pool = StatePool::default();
        assert_eq!(query_state(&pool), None);
        pool.set_target(&service(dir.path(), 1, 2));
        let first = Some((1, "Web".to_owned()));
        assert_eq!([query_state(&pool), query_state(&pool)], [first.clone(), first.clone()]);
        assert_eq!(pool.lock().idle.len(), 1);
        // The connection was closed, and the query is not retried.
        assert_eq!(query_state(&pool), None);
        assert_eq!(query_state(&pool), first);
        pool.set_target(&service(dir.path(), 2, 9));
        assert_eq!(query_state(&pool), Some((2, "Web".to_owned())));
        pool.set_target(&Target::Tcp("127.0.0.1:1".to_owned()));
        assert_eq!((query_state(&pool), pool.lock().idle.len()), (None, 0));
        pool.close();
        assert_eq!(query_state(&pool), None);
    }
}
