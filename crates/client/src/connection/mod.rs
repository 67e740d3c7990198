//! A connection that is made again when it is lost, to the next service if there are several.

pub(crate) mod cluster_file;
pub(crate) mod dial;
pub(crate) mod endpoint;
pub(crate) mod no_sigpipe;

use crate::Endpoint;
use crate::query::states::StatePool;
use crate::request::plan::Planning;
use dial::{DialError, dial, unavailable, with_connect_timeout};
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
use tonic::{Code, Response, Status};

/// How long one request may take, with all its retries, unless told otherwise.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(30);
/// A service that was there and is gone may be starting again: how long it is looked for.
const RECONNECT_TIMEOUT: Duration = Duration::from_secs(5);
const BACKOFF_MIN: Duration = Duration::from_millis(10);
const BACKOFF_MAX: Duration = Duration::from_millis(250);

pub(crate) type Rpc = ClusterClient<Channel>;

/// A client of one cluster. Clones share the connection and cost nothing.
#[derive(Clone)]
pub struct Client {
    connection: Arc<Connection>,
    request_timeout: Duration,
    pub(crate) consistency: Consistency,
    pub(crate) reason: Option<Reason>,
    /// Something that this client or a clone of it asked for was done, or may have been.
    pub(crate) changed: Arc<AtomicBool>,
    pub(crate) planning: Planning,
}

struct Connection {
    endpoint: Endpoint,
    current: Mutex<ChannelState>,
    /// The highest index of the log up to which an answer was true, or a notification.
    seen_index: AtomicU64,
    state_pool: StatePool,
}

#[derive(Default)]
struct ChannelState {
    channel: Option<Channel>,
    /// Counts the connections, so that one loss is noticed once.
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
    /// Connects to the first service that answers; refused with RPC_S_SERVER_UNAVAILABLE when none does, and with ERROR_ACCESS_DENIED when
    /// this user may not.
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
            reason: None,
            changed: Arc::default(),
            planning: Planning::default(),
        })
    }

    /// How long one request may take, with all its retries; 30 s when not set.
    #[must_use]
    pub fn with_request_timeout(mut self, timeout: Duration) -> Client {
        self.request_timeout = timeout;
        self
    }

    /// Which state queries see: the newest (the default), or what the service asked has applied, which works without quorum.
    #[must_use]
    pub fn with_consistency(mut self, consistency: Consistency) -> Client {
        self.consistency = consistency;
        self
    }

    /// Why changes are asked for, for the record of events: of all that this client asks for from now on. Blank is no reason; at most
    /// [`REASON_CHARS_MAX`](model::request::REASON_CHARACTERS) are kept.
    #[must_use]
    pub fn with_reason(mut self, reason: &str) -> Client {
        self.reason = Reason::new(reason);
        self
    }

    /// The highest index of the log that anything this client was told is true up to.
    pub(crate) fn seen_index(&self) -> u64 {
        self.connection.seen_index.load(Ordering::SeqCst)
    }

    pub(crate) fn observe_index(&self, index: u64) {
        self.connection.seen_index.fetch_max(index, Ordering::SeqCst);
    }

    /// To the service that is connected, where states can be asked for without gRPC.
    pub(crate) fn state_pool(&self) -> &StatePool {
        &self.connection.state_pool
    }

    /// Makes a call until it is answered. `call` may be made several times, so it must be harmless to repeat, and change nothing: what
    /// does is [`Client::change`].
    pub(crate) async fn call<T, F>(&self, call: impl Fn(Rpc) -> F) -> Result<T, Refusal>
    where
        F: Future<Output = Result<Response<T>, Status>>,
    {
        self.call_on_channel(|channel| call(rpc(channel))).await
    }

    /// As [`Client::call`], for another service at the same place.
    pub(crate) async fn call_on_channel<T, F>(&self, call: impl Fn(Channel) -> F) -> Result<T, Refusal>
    where
        F: Future<Output = Result<Response<T>, Status>>,
    {
        self.call_with_retries(CallKind::Query, call, |_, _| false).await.map_err(|error| error.cause)
    }

    /// Makes a call until there is an answer that does not leave it open what became of it: `leaves_open` is told whether a service may
    /// have taken an earlier one.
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
                    // The service that comes back knows what became of a change.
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

    /// Makes a call that must not be made twice. An error of the connection leaves open whether it was done.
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

    /// What an error of the connection means to the user.
    pub(crate) fn refusal(&self, status: &Status) -> Refusal {
        if let Some(refusal) = proto::answer::refusal_from_status(status) {
            return refusal;
        }
        let code = match status.code() {
            Code::DeadlineExceeded => return self.timeout_refusal(),
            Code::InvalidArgument | Code::OutOfRange | Code::ResourceExhausted => Win32Code::ERROR_INVALID_DATA,
            Code::Unimplemented => Win32Code::ERROR_CALL_NOT_IMPLEMENTED,
            Code::PermissionDenied | Code::Unauthenticated => Win32Code::ERROR_ACCESS_DENIED,
            _ => return self.unavailable(status.message()),
        };
        Refusal::new(code, format!("The service refused the call: {}", status.message()))
    }
}

impl Connection {
    /// The open channel, or a new one to the first target that answers, beginning with the one used last.
    async fn channel(&self) -> Result<(Channel, u64), Refusal> {
        let mut current = self.current.lock().await;
        if let Some(channel) = &current.channel {
            return Ok((channel.clone(), current.generation));
        }
        let targets = self.endpoint.targets();
        let has_others = targets.len() > 1;
        let mut failure = DialError { denied: false, reason: "it has no address".to_owned() };
        for step in 0..targets.len() {
            let index = (current.target + step) % targets.len();
            match dial(&targets[index]).await {
                // Its kernel accepts connections also while the service is frozen.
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

    /// The connection of that generation is of no use; the next target is tried first.
    async fn disconnect(&self, generation: u64) {
        let mut current = self.current.lock().await;
        if current.generation == generation && current.channel.take().is_some() {
            self.state_pool.close();
            current.target += 1;
            current.generation += 1;
        }
    }
}

/// What a call is for.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum CallKind {
    Query,
    Change,
}

/// There was no answer in time, or none that says what became of the request.
pub(crate) struct CallError {
    /// A service may have taken it.
    pub(crate) maybe_delivered: bool,
    pub(crate) cause: Refusal,
}

pub(crate) fn rpc(channel: Channel) -> Rpc {
    Rpc::new(channel).max_decoding_message_size(MESSAGE_BYTES_MAX).max_encoding_message_size(MESSAGE_BYTES_MAX)
}

/// Whether there is a service that says anything.
async fn is_responsive(channel: Channel) -> bool {
    with_connect_timeout(rpc(channel).status(StatusRequest {})).await.is_ok()
}

/// Whether the call failed because there was no connection on which to make it.
fn was_never_sent(status: &Status) -> bool {
    let mut source = std::error::Error::source(status);
    while let Some(error) = source {
        if error.is::<tonic::ConnectError>() {
            return true;
        }
        source = error.source();
    }
    false
}

/// Whether asking again, perhaps elsewhere, may help: the connection broke, or the service is stopping or has no answer yet.
fn is_retryable(status: &Status) -> bool {
    matches!(status.code(), Code::Unavailable | Code::Unknown | Code::Cancelled | Code::Aborted | Code::Internal)
}
