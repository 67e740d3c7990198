//! One peer: connect, watch, connect again.

use crate::identity::{
    Identity, forced_from, indicates_evicted, indicates_key_mismatch, indicates_left_behind, indicates_tls_required,
    with_pass,
};
use crate::links::LinkEvent;
use crate::queue::Queue;
use crate::routes::{LinkContext, Reachability};
use crate::trust::{Keyring, Trust};
use crate::{
    CONNECTION_WINDOW_BYTES, FRAME_BYTES, KEEPALIVE, KEEPALIVE_SLOW, PEER_MESSAGE_BYTES_MAX, STREAM_WINDOW_BYTES,
    tcp_options,
};
use hyper_util::rt::TokioIo;
use model::{NodeId, PublicKey, VOTERS_MAX, VoterId};
use peer_proto::peer::peer_client::PeerClient;
use peer_proto::peer::{Introduced, Introductions};
use std::collections::BTreeMap;
use std::io::{Error, ErrorKind};
use std::pin::pin;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};
use tls::TlsMode;
use tokio::sync::watch;
use tonic::transport::{Channel, Endpoint};
use tonic::{Code, Status, Streaming};

/// Waits between attempts to connect, doubled each time.
const BACKOFF_MIN: Duration = Duration::from_millis(20);
const BACKOFF_MAX: Duration = Duration::from_secs(1);
const CONNECT_TIMEOUT: Duration = Duration::from_secs(1);
/// When many nodes start at once, their handshakes take as long as the slowest machine needs for them. After a shorter limit they would begin again.
const HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(10);

/// A peer and one way to it.
pub(crate) struct Link {
    pub(crate) node: NodeId,
    /// `host:port`
    pub(crate) address: String,
    pub(crate) identity: Identity,
    trust: Arc<Trust>,
    ack_timeout: watch::Receiver<Option<Duration>>,
    /// Of two links that go one way only one reports; the other follows it.
    role: LinkRole,
    /// Changes whenever the link goes down.
    disconnects: watch::Sender<()>,
    pub(crate) queue: Arc<Queue>,
    connection: Mutex<Connection>,
    /// The peer hears nothing in the clear, whatever this node knows of the cluster so far.
    tls_required: AtomicBool,
    /// At least one call has failed.
    has_attempted: AtomicBool,
}

/// What hears of a link, or what the link hears of.
pub(crate) enum LinkRole {
    Control(Arc<Reachability>),
    /// The link beside it speaks all the time, and so is the first to notice that the way is lost.
    Bulk(watch::Receiver<()>),
    Standalone,
}

#[derive(Default)]
struct Connection {
    /// Open while the link is up.
    channel: Option<Channel>,
    /// The link is closed for good.
    closed: bool,
}

impl Link {
    pub(crate) fn new(node: NodeId, address: String, role: LinkRole, context: &LinkContext) -> Link {
        let LinkContext { identity, trust, ack_timeout, .. } = context.clone();
        let (queue, connection, tls_required) = (Arc::default(), Mutex::default(), AtomicBool::default());
        let (disconnects, has_attempted) = (watch::Sender::new(()), AtomicBool::default());
        Link {
            node,
            address,
            identity,
            trust,
            ack_timeout,
            role,
            disconnects,
            queue,
            connection,
            tls_required,
            has_attempted,
        }
    }

    fn reachability(&self) -> Option<&Reachability> {
        if let LinkRole::Control(reachability) = &self.role { Some(reachability) } else { None }
    }

    /// Changes whenever the link goes down.
    pub(crate) fn disconnects(&self) -> watch::Receiver<()> {
        self.disconnects.subscribe()
    }

    /// How to connect, as it is known now.
    fn tls_mode(&self) -> TlsMode {
        self.trust.tls_mode_for(self.node, self.tls_required.load(Ordering::Relaxed))
    }

    /// A question without a receipt is what shows that a way is lost, and there may be another one. In a large cluster not all nodes vote, and there
    /// are too many links to ask them all.
    fn pings_often(&self) -> bool {
        !matches!(self.role, LinkRole::Bulk(_)) && self.trust.node_count() <= VOTERS_MAX
    }

    pub(crate) fn has_attempted(&self) -> bool {
        self.has_attempted.load(Ordering::Acquire)
    }

    pub(crate) fn is_up(&self) -> bool {
        self.connection().channel.is_some()
    }

    /// A client on the link's own connection, while it is up.
    pub(crate) fn client(&self) -> Option<PeerClient<Channel>> {
        self.connection().channel.clone().map(client)
    }

    /// A client on a connection of its own, so that much data does not delay the messages.
    pub(crate) async fn dedicated_client(&self) -> Result<PeerClient<Channel>, Status> {
        self.connect(self.tls_mode()).await.map(client)
    }

    fn connection(&self) -> MutexGuard<'_, Connection> {
        self.connection.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Whether it was down before.
    fn mark_up(&self, channel: Channel) -> bool {
        let mut connection = self.connection();
        let came_up = !connection.closed && connection.channel.is_none();
        connection.channel = Some(channel).filter(|_| !connection.closed);
        if let Some(reachability) = self.reachability().filter(|_| came_up) {
            reachability.link_up();
        }
        came_up
    }

    /// Whether it was up before.
    fn mark_down(&self) -> bool {
        self.queue.disconnect();
        let was_up = self.connection().channel.take().is_some();
        if was_up {
            self.disconnects.send_replace(());
            if let Some(reachability) = self.reachability() {
                reachability.link_down();
            }
        }
        was_up
    }

    /// Closes the link for good.
    pub(crate) fn close(&self) {
        self.connection().closed = true;
        self.mark_down();
    }

    /// Keeps the link up, until the task is aborted.
    pub(crate) async fn run(self: Arc<Link>) {
        let notify = |event| {
            if let Some(reachability) = self.reachability() {
                reachability.notify(event);
            }
        };
        let mut backoff = BACKOFF_MIN;
        let mut refusal = None;
        let (mut keyring, mut ack_timeout) = (self.trust.watch(), self.ack_timeout.clone());
        loop {
            keyring.mark_unchanged();
            ack_timeout.mark_unchanged();
            let (tls_mode, pings_often) = (self.tls_mode(), self.pings_often());
            let ended = match self.open(tls_mode).await {
                Ok((channel, responses)) => {
                    if self.mark_up(channel) {
                        tracing::debug!(node = %self.node, address = self.address, "link up");
                    }
                    let since = Instant::now();
                    let ended = self.monitor(responses, (tls_mode, pings_often), &mut keyring, &mut ack_timeout).await;
                    refusal = None;
                    if since.elapsed() > backoff {
                        backoff = BACKOFF_MIN;
                    }
                    ended
                }
                Err(status) => Disconnect::Lost(status),
            };
            let status = match ended {
                // The connection that there is serves until the next one is there.
                Disconnect::SettingsChanged => continue,
                Disconnect::Lost(status) if indicates_tls_required(&status) && tls_mode == TlsMode::Clear => {
                    self.tls_required.store(true, Ordering::Relaxed);
                    continue;
                }
                Disconnect::Lost(status) => status,
            };
            if self.mark_down() {
                tracing::debug!(node = %self.node, address = self.address, reason = status.message(), "link down");
            }
            if indicates_evicted(&status) {
                notify(LinkEvent::Evicted { by: self.node });
            } else if indicates_key_mismatch(&status) {
                notify(LinkEvent::KeyRejected { by: self.node });
            } else if indicates_left_behind(&status) && matches!(tls_mode, TlsMode::Encrypted(Some(_))) {
                notify(LinkEvent::LeftBehind { by: self.node });
            }
            let forced_from = forced_from(&status);
            if !forced_from.is_empty() {
                notify(LinkEvent::OtherCluster { node: self.node, forced_from });
            }
            self.has_attempted.store(true, Ordering::Release);
            // A refusal stays the same until its cause is removed: said once, and not each second.
            let refused = status.code() == Code::FailedPrecondition && self.reachability().is_some();
            if refused && refusal.as_deref() != Some(status.message()) {
                tracing::warn!(node = %self.node, address = self.address, "refused: {}", status.message());
                refusal = Some(status.message().to_owned());
            }
            let dropped = self.queue.take_dropped();
            if dropped > 0 {
                tracing::debug!(node = %self.node, dropped, "messages dropped");
            }
            tokio::time::sleep(backoff).await;
            backoff = (backoff * 2).min(BACKOFF_MAX);
        }
    }

    async fn open(&self, tls_mode: TlsMode) -> Result<(Channel, Streaming<Introductions>), Status> {
        let channel = match self.connect(tls_mode).await {
            Err(status) if status.code() == Code::FailedPrecondition => {
                self.announce_cluster().await;
                return Err(status);
            }
            connected => connected?,
        };
        // Only the node whose pass it is may see it.
        let pass = matches!(tls_mode, TlsMode::Encrypted(Some(_))).then(|| self.trust.pass_for(self.node)).flatten();
        let request = with_pass(self.identity.request(self.queue.connect()), pass);
        // The peer accepts before it reads anything; a peer that does not is as good as unreachable.
        let call = async { client(channel.clone()).exchange(request).await };
        match tokio::time::timeout(HANDSHAKE_TIMEOUT, call).await {
            Ok(response) => Ok((channel, response?.into_inner())),
            Err(_) => Err(Status::deadline_exceeded("the peer does not answer")),
        }
    }

    /// The machine at the peer's address may have lost its state: it has to learn that there is a cluster, and nothing else.
    async fn announce_cluster(&self) {
        let Ok(channel) = self.connect(TlsMode::Encrypted(None)).await else { return };
        let call = self.identity.request(tokio_stream::empty());
        drop(tokio::time::timeout(CONNECT_TIMEOUT, client(channel).exchange(call)).await);
    }

    /// Hears which nodes the peer knows, until the answer stream ends, which is when the peer or the way to it is gone, or until the state wants
    /// another way.
    async fn monitor(
        &self,
        mut responses: Streaming<Introductions>,
        (tls_mode, pings_often): (TlsMode, bool),
        keyring: &mut watch::Receiver<Keyring>,
        ack_timeout: &mut watch::Receiver<Option<Duration>>,
    ) -> Disconnect {
        let mut control_disconnects =
            if let LinkRole::Bulk(disconnects) = &self.role { Some(disconnects.clone()) } else { None };
        let lost = async {
            match &mut control_disconnects {
                Some(disconnects) => {
                    disconnects.mark_unchanged();
                    // When the link beside this one is dropped, both are closed.
                    disconnects.changed().await.unwrap_or_default();
                }
                None => std::future::pending().await,
            }
        };
        let mut lost = pin!(lost);
        loop {
            tokio::select! {
                () = &mut lost => return Disconnect::Lost(Status::unavailable("the link beside it is lost")),
                response = responses.message() => match response {
                    // A peer that has not proved its key introduces no others.
                    Ok(Some(introductions)) if matches!(tls_mode, TlsMode::Encrypted(Some(_))) => {
                        self.trust.introduce(self.node, decode_introductions(introductions));
                    }
                    Ok(Some(_)) => {}
                    Ok(None) => return Disconnect::Lost(Status::unavailable("closed by the peer")),
                    Err(status) => return Disconnect::Lost(status),
                },
                Ok(()) = keyring.changed() => if (self.tls_mode(), self.pings_often()) != (tls_mode, pings_often) {
                    return Disconnect::SettingsChanged;
                },
                Ok(()) = ack_timeout.changed() => return Disconnect::SettingsChanged,
            }
        }
    }

    async fn connect(&self, tls_mode: TlsMode) -> Result<Channel, Status> {
        let ack_timeout = *self.ack_timeout.borrow();
        let timed_out = |_| Status::deadline_exceeded("the peer does not answer");
        let unavailable = |error: Error| Status::unavailable(error.to_string());
        let keepalive_time = if matches!(self.role, LinkRole::Bulk(_)) { KEEPALIVE_SLOW } else { KEEPALIVE };
        let connecting = tcp_options::connect(&self.address, keepalive_time, ack_timeout);
        let tcp = tokio::time::timeout(CONNECT_TIMEOUT, connecting).await.map_err(timed_out)?;
        let opening = tls::open(tcp.map_err(unavailable)?, tls_mode, &self.trust.credentials);
        let opened = tokio::time::timeout(HANDSHAKE_TIMEOUT, opening).await.map_err(timed_out)?;
        let stream = opened.map_err(|error| match tls::is_key_mismatch(&error) {
            true => Status::failed_precondition(error.to_string()),
            false => unavailable(error),
        })?;
        // Lost connections are replaced here, and not by the channel.
        let once = Mutex::new(Some(TokioIo::new(stream)));
        let connector = tower::service_fn(move |_| {
            let stream = once.lock().unwrap_or_else(PoisonError::into_inner).take();
            std::future::ready(stream.ok_or_else(|| Error::from(ErrorKind::NotConnected)))
        });
        let ping_interval =
            if self.pings_often() { ack_timeout.unwrap_or(KEEPALIVE).min(KEEPALIVE) } else { KEEPALIVE_SLOW };
        // The name stands in the calls only.
        Endpoint::from_static("http://node")
            .http2_keep_alive_interval(ping_interval)
            .keep_alive_timeout(KEEPALIVE)
            .keep_alive_while_idle(true)
            .initial_stream_window_size(STREAM_WINDOW_BYTES)
            .initial_connection_window_size(CONNECTION_WINDOW_BYTES)
            .max_frame_size(FRAME_BYTES)
            .connect_with_connector(connector)
            .await
            .map_err(|error| Status::unavailable(error.to_string()))
    }
}

/// Why a connection is not attended any more.
enum Disconnect {
    Lost(Status),
    SettingsChanged,
}

/// What makes no sense is left out.
fn decode_introductions(introductions: Introductions) -> BTreeMap<VoterId, PublicKey> {
    let read = |Introduced { voter, signing_key }: Introduced| {
        Some((VoterId::from_u64(voter), signing_key.as_ref().try_into().ok()?))
    };
    introductions.nodes.into_iter().filter_map(read).collect()
}

fn client(channel: Channel) -> PeerClient<Channel> {
    PeerClient::new(channel)
        .max_decoding_message_size(PEER_MESSAGE_BYTES_MAX)
        .max_encoding_message_size(PEER_MESSAGE_BYTES_MAX)
}
