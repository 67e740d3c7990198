//! [`Client`] and its connection: reconnecting, failing over to the next service of the endpoint, and retrying calls.

pub(crate) mod cluster_file;
pub(crate) mod dial;
pub(crate) mod endpoint;
mod grpc_error;
pub(crate) mod no_sigpipe;

use crate::Endpoint;
use crate::query::states::StatePool;
use crate::request::action::Action;
use crate::request::plan::Planning;
use dial::{DialError, dial, unavailable, with_connect_timeout};
use grpc_error::is_retryable;
use model::{Reason, Refusal, Win32Code};
use proto::MESSAGE_BYTES_MAX;
use proto::client::cluster_client::ClusterClient;
use proto::client::{Consistency, StatusRequest};
use std::future::Future;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Duration;
use tokio::sync::Mutex;
use tokio::time::{Instant, sleep, timeout, timeout_at};
use tonic::transport::Channel;
use tonic::{Response, Status};

/// Default timeout for one request, including all retries.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(30);
/// Time to keep reconnecting after a connection is lost, since the service may be restarting.
const RECONNECT_TIMEOUT: Duration = Duration::from_secs(5);
const BACKOFF_MIN: Duration = Duration::from_millis(10);
const BACKOFF_MAX: Duration = Duration::from_millis(250);

pub(crate) type Rpc = ClusterClient<Channel>;

/// A client of one cluster. Clones are cheap and share the connection.
#[derive(Clone)]
pub struct Client {
    connection: Arc<Connection>,
    request_timeout: Duration,
    pub(crate) consistency: Consistency,
    pub(crate) as_reader: bool,
    pub(crate) reason: Option<Reason>,
    /// Set once a change requested through this client or a clone was executed, or may have been.
    pub(crate) changed: Arc<AtomicBool>,
    pub(crate) planning: Planning,
    pub(crate) action: Option<Arc<Action>>,
}

struct Connection {
    endpoint: Endpoint,
    current: Mutex<ChannelState>,
    /// Highest log index seen in any response or notification.
    seen_index: AtomicU64,
    state_pool: StatePool,
}

#[derive(Default)]
struct ChannelState {
    channel: Option<Channel>,
    /// Incremented on every connect and disconnect, so that a lost connection is handled only once.
    generation: u64,
    /// Index of the target in use, or to be tried next.
    target: usize,
}

impl std::fmt::Debug for Client {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_tuple("Client").field(&self.connection.endpoint.to_string()).finish()
    }
}

impl Client {
    /// Connects to the first service of `endpoint` that responds. Fails with RPC_S_SERVER_UNAVAILABLE if none does, and
    /// with ERROR_ACCESS_DENIED if this user may not connect.
    pub async fn connect(endpoint: &Endpoint) -> Result<Client, Refusal> {
        let connection = Connection {
            endpoint: endpoint.clone(),
            current: Mutex::default(),
            seen_index: AtomicU64::new(0),
            state_pool: StatePool::default(),
        };
        connection.channel().await?;
        Ok(Client {
            connection: Arc::new(connection),
            request_timeout: REQUEST_TIMEOUT,
            consistency: Consistency::Linearizable,
            as_reader: false,
            reason: None,
            changed: Arc::default(),
            planning: Planning::default(),
            action: None,
        })
    }

    /// Sets the timeout for one request, including all retries. The default is 30 s.
    #[must_use]
    pub fn with_request_timeout(mut self, timeout: Duration) -> Client {
        self.request_timeout = timeout;
        self
    }

    /// Sets the consistency of queries: linearizable (the default), or the state that the connected service has
    /// applied, which also works without quorum.
    #[must_use]
    pub fn with_consistency(mut self, consistency: Consistency) -> Client {
        self.consistency = consistency;
        self
    }

    /// Has queries and validations answered as for an account that can only read: without passwords, files and the
    /// output of programs. That suits results which are passed on to others.
    #[must_use]
    pub fn with_reader_view(mut self) -> Client {
        self.as_reader = true;
        self
    }

    /// Sets the reason that is recorded in events for all subsequent changes made through this client. A blank string
    /// means no reason; at most [`REASON_CHARS_MAX`](model::request::REASON_CHARACTERS) characters are stored.
    #[must_use]
    pub fn with_reason(mut self, reason: &str) -> Client {
        self.reason = Reason::new(reason);
        self
    }

    /// Returns the highest log index that this client has seen in a response or notification.
    pub(crate) fn seen_index(&self) -> u64 {
        self.connection.seen_index.load(Ordering::SeqCst)
    }

    pub(crate) fn observe_index(&self, index: u64) {
        self.connection.seen_index.fetch_max(index, Ordering::SeqCst);
    }

    /// Returns the pool of connections for querying states from the connected service without gRPC.
    pub(crate) fn state_pool(&self) -> &StatePool {
        &self.connection.state_pool
    }

    /// Retries `call`, each time with a copy of `request`, until it gets a response. The call must be idempotent and
    /// read-only; use [`Client::change`] for changes.
    pub(crate) async fn call<R: Clone, T, F>(&self, request: R, call: impl Fn(Rpc, R) -> F) -> Result<T, Refusal>
    where
        F: Future<Output = Result<Response<T>, Status>>,
    {
        self.call_on_channel(|channel| call(rpc(channel), request.clone())).await
    }

    /// Like [`Client::call`], for another gRPC service on the same channel.
    pub(crate) async fn call_on_channel<T, F>(&self, call: impl Fn(Channel) -> F) -> Result<T, Refusal>
    where
        F: Future<Output = Result<Response<T>, Status>>,
    {
        self.call_with_retries(CallKind::Query, call, |_, _| false).await.map_err(|error| error.cause)
    }

    /// Retries `call` until it gets a conclusive response. `is_inconclusive` receives each response, and whether a
    /// service may have received an earlier attempt.
    pub(crate) async fn call_with_retries<T, F>(
        &self,
        kind: CallKind,
        call: impl Fn(Channel) -> F,
        is_inconclusive: impl Fn(&T, bool) -> bool,
    ) -> Result<T, CallError>
    where
        F: Future<Output = Result<Response<T>, Status>>,
    {
        let deadline = Instant::now() + self.request_timeout;
        let (mut lost_at, mut backoff, mut maybe_delivered) = (None, BACKOFF_MIN, false);
        loop {
            match timeout_at(deadline, self.connection.channel()).await {
                Err(_) => return Err(CallError { maybe_delivered, cause: self.timeout_refusal() }),
                Ok(Ok((channel, generation))) => {
                    lost_at = None;
                    match timeout_at(deadline, call(channel)).await {
                        Err(_) => return Err(CallError { maybe_delivered: true, cause: self.timeout_refusal() }),
                        Ok(Ok(response)) => {
                            let reply = response.into_inner();
                            if !is_inconclusive(&reply, maybe_delivered) {
                                return Ok(reply);
                            }
                            maybe_delivered = true;
                        }
                        Ok(Err(status)) if is_retryable(&status) => {
                            maybe_delivered |= !was_never_sent(&status);
                            if Instant::now() + backoff >= deadline {
                                return Err(CallError { maybe_delivered, cause: self.refusal(&status) });
                            }
                        }
                        Ok(Err(status)) => return Err(CallError { maybe_delivered, cause: self.refusal(&status) }),
                    }
                    self.connection.disconnect(generation).await;
                }
                Ok(Err(cause)) => {
                    let since = *lost_at.get_or_insert_with(Instant::now);
                    // Keep trying if a change may have been delivered: the service knows its outcome once it is back.
                    let must_wait = kind == CallKind::Change && maybe_delivered;
                    if !must_wait && since.elapsed() > RECONNECT_TIMEOUT || Instant::now() + backoff >= deadline {
                        return Err(CallError { maybe_delivered, cause });
                    }
                }
            }
            sleep(backoff).await;
            backoff = (backoff * 2).min(BACKOFF_MAX);
        }
    }

    /// Makes a call that must not be retried. After a connection error, its outcome is unknown.
    pub(crate) async fn call_once<T, F>(&self, call: impl FnOnce(Channel) -> F) -> Result<T, Status>
    where
        F: Future<Output = Result<Response<T>, Status>>,
    {
        let connected = self.connection.channel().await;
        let (channel, generation) = connected.map_err(|refusal| Status::unavailable(refusal.message))?;
        let called = timeout(self.request_timeout, call(channel)).await;
        match called.unwrap_or_else(|_| Err(Status::deadline_exceeded("no answer"))) {
            Ok(response) => Ok(response.into_inner()),
            Err(status) => {
                self.connection.disconnect(generation).await;
                Err(status)
            }
        }
    }

    pub(crate) fn request_timeout(&self) -> Duration {
        self.request_timeout
    }

    pub(crate) fn unavailable(&self, reason: &str) -> Refusal {
        unavailable(&self.connection.endpoint, reason)
    }

    fn timeout_refusal(&self) -> Refusal {
        let message = format!("The cluster did not answer within {} s", self.request_timeout.as_secs_f64());
        Refusal::new(Win32Code::ERROR_TIMEOUT, message).next("quorate node list --local")
    }
}

impl Connection {
    /// Returns the open channel and its generation. Connects if there is none.
    async fn channel(&self) -> Result<(Channel, u64), Refusal> {
        let mut current = self.current.lock().await;
        if let Some(channel) = &current.channel {
            return Ok((channel.clone(), current.generation));
        }
        // Boxed, so that the large future of this rare step is not copied along with every request.
        Box::pin(self.connect(&mut current)).await
    }

    /// Connects to the first target that responds, starting at the current one.
    async fn connect(&self, current: &mut ChannelState) -> Result<(Channel, u64), Refusal> {
        let targets = self.endpoint.targets();
        let has_others = targets.len() > 1;
        let mut failure = DialError { denied: false, reason: "it has no address".to_owned() };
        for step in 0..targets.len() {
            let index = (current.target + step) % targets.len();
            match dial(&targets[index]).await {
                // The kernel accepts connections even while the service is frozen.
                Ok(channel) if has_others && !is_responsive(channel.clone()).await => {
                    if !failure.denied {
                        failure = DialError::from("no answer");
                    }
                }
                Ok(channel) => {
                    current.target = index;
                    current.generation += 1;
                    current.channel = Some(channel.clone());
                    self.state_pool.set_target(&targets[index]);
                    return Ok((channel, current.generation));
                }
                Err(error) if !failure.denied => failure = error,
                Err(_) => {}
            }
        }
        Err(failure.refusal(&self.endpoint))
    }

    /// Discards the connection of this generation. The next attempt starts with the next target.
    async fn disconnect(&self, generation: u64) {
        let mut current = self.current.lock().await;
        if current.generation == generation && current.channel.take().is_some() {
            self.state_pool.close();
            current.target += 1;
            current.generation += 1;
        }
    }
}

/// Whether a call reads or changes the cluster.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum CallKind {
    Query,
    Change,
}

/// Error from a call that got no conclusive response in time.
pub(crate) struct CallError {
    /// Whether a service may have received the request.
    pub(crate) maybe_delivered: bool,
    pub(crate) cause: Refusal,
}

pub(crate) fn rpc(channel: Channel) -> Rpc {
    Rpc::new(channel).max_decoding_message_size(MESSAGE_BYTES_MAX).max_encoding_message_size(MESSAGE_BYTES_MAX)
}

/// Returns whether the service responds to a status request.
async fn is_responsive(channel: Channel) -> bool {
    with_connect_timeout(rpc(channel).status(StatusRequest {})).await.is_ok()
}

/// Returns whether the call failed while connecting, so that the request was never sent.
fn was_never_sent(status: &Status) -> bool {
    let mut causes = std::iter::successors(std::error::Error::source(status), |&error| error.source());
    causes.any(|error| error.is::<tonic::ConnectError>())
}
