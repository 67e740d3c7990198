//! One peer: connect, watch, connect again.

use crate::identity::{
    Identity, forced_from, says_another_key, says_evicted, says_left_behind, wants_encryption, with_pass,
};
use crate::links::LinkEvent;
use crate::queue::Queue;
use crate::routes::{Common, Reach};
use crate::trust::{Keyring, Trust};
use crate::{
    CONNECTION_WINDOW_BYTES, FRAME_BYTES, KEEPALIVE, KEEPALIVE_SELDOM, PEER_MESSAGE_BYTES_MAX, STREAM_WINDOW_BYTES,
    segments,
};
use hyper_util::rt::TokioIo;
use model::{NodeId, PublicKey, VOTES_MOST, VoterId};
use peer_proto::peer::peer_client::PeerClient;
use peer_proto::peer::{Introduced, Introductions};
use std::collections::BTreeMap;
use std::io::{Error, ErrorKind};
use std::pin::pin;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};
use tls::Way;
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
    patience: watch::Receiver<Option<Duration>>,
    /// Of two links that go one way only one reports; the other follows it.
    news: News,
    /// Changes whenever the link goes down.
    losses: watch::Sender<()>,
    pub(crate) queue: Arc<Queue>,
    connection: Mutex<Connection>,
    /// The peer hears nothing in the clear, whatever this node knows of the cluster so far.
    wants_encryption: AtomicBool,
    /// At least one call has failed.
    has_called: AtomicBool,
}

/// What hears of a link, or what the link hears of.
pub(crate) enum News {
    Tells(Arc<Reach>),
    /// The link beside it speaks all the time, and so is the first to notice that the way is lost.
    Hears(watch::Receiver<()>),
    Alone,
}

#[derive(Default)]
struct Connection {
    /// Open while the link is up.
    channel: Option<Channel>,
    /// The link is closed for good.
    ended: bool,
}

impl Link {
    pub(crate) fn new(node: NodeId, address: String, news: News, common: &Common) -> Link {
        let Common { identity, trust, patience, .. } = common.clone();
        let (queue, connection, wants_encryption) = (Arc::default(), Mutex::default(), AtomicBool::default());
        let (losses, has_called) = (watch::Sender::new(()), AtomicBool::default());
        Link { node, address, identity, trust, patience, news, losses, queue, connection, wants_encryption, has_called }
    }

    fn reach(&self) -> Option<&Reach> {
        if let News::Tells(reach) = &self.news { Some(reach) } else { None }
    }

    /// Changes whenever the link goes down.
    pub(crate) fn losses(&self) -> watch::Receiver<()> {
        self.losses.subscribe()
    }

    /// How to connect, as it is known now.
    fn way(&self) -> Way {
        self.trust.way_to(self.node, self.wants_encryption.load(Ordering::Relaxed))
    }

    /// A question without a receipt is what shows that a way is lost, and there may be another one. In a large cluster not all nodes vote, and there
    /// are too many links to ask them all.
    fn asks_often(&self) -> bool {
        !matches!(self.news, News::Hears(_)) && self.trust.count() <= VOTES_MOST
    }

    pub(crate) fn has_called(&self) -> bool {
        self.has_called.load(Ordering::Acquire)
    }

    pub(crate) fn is_up(&self) -> bool {
        self.connection().channel.is_some()
    }

    /// A client on the link's own connection, while it is up.
    pub(crate) fn client(&self) -> Option<PeerClient<Channel>> {
        self.connection().channel.clone().map(client)
    }

    /// A client on a connection of its own, so that much data does not delay the messages.
    pub(crate) async fn separate_client(&self) -> Result<PeerClient<Channel>, Status> {
        self.connect(self.way()).await.map(client)
    }

    fn connection(&self) -> MutexGuard<'_, Connection> {
        self.connection.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Whether it was down before.
    fn take_up(&self, channel: Channel) -> bool {
        let mut connection = self.connection();
        let is_news = !connection.ended && connection.channel.is_none();
        connection.channel = Some(channel).filter(|_| !connection.ended);
        if let Some(reach) = self.reach().filter(|_| is_news) {
            reach.gained();
        }
        is_news
    }

    /// Whether it was up before.
    fn take_down(&self) -> bool {
        self.queue.disconnect();
        let was_up = self.connection().channel.take().is_some();
        if was_up {
            self.losses.send_replace(());
            if let Some(reach) = self.reach() {
                reach.lost();
            }
        }
        was_up
    }

    /// Closes the link for good.
    pub(crate) fn close(&self) {
        self.connection().ended = true;
        self.take_down();
    }

    /// Keeps the link up, until the task is aborted.
    pub(crate) async fn run(self: Arc<Link>) {
        let tell = |event| {
            if let Some(reach) = self.reach() {
                reach.tell(event);
            }
        };
        let mut backoff = BACKOFF_MIN;
        let mut refusal = None;
        let (mut keyring, mut patience) = (self.trust.watch(), self.patience.clone());
        loop {
            keyring.mark_unchanged();
            patience.mark_unchanged();
            let (way, asks_often) = (self.way(), self.asks_often());
            let ended = match self.open(way).await {
                Ok((channel, answers)) => {
                    if self.take_up(channel) {
                        tracing::debug!(node = %self.node, address = self.address, "link up");
                    }
                    let since = Instant::now();
                    let ended = self.attend(answers, (way, asks_often), &mut keyring, &mut patience).await;
                    refusal = None;
                    if since.elapsed() > backoff {
                        backoff = BACKOFF_MIN;
                    }
                    ended
                }
                Err(status) => Ended::Gone(status),
            };
            let status = match ended {
                // The connection that there is serves until the next one is there.
                Ended::AnotherWay => continue,
                Ended::Gone(status) if wants_encryption(&status) && way == Way::Clear => {
                    self.wants_encryption.store(true, Ordering::Relaxed);
                    continue;
                }
                Ended::Gone(status) => status,
            };
            if self.take_down() {
                tracing::debug!(node = %self.node, address = self.address, reason = status.message(), "link down");
            }
            if says_evicted(&status) {
                tell(LinkEvent::Evicted { by: self.node });
            } else if says_another_key(&status) {
                tell(LinkEvent::Disowned { by: self.node });
            } else if says_left_behind(&status) && matches!(way, Way::Encrypted(Some(_))) {
                tell(LinkEvent::LeftBehind { by: self.node });
            }
            let forced_from = forced_from(&status);
            if !forced_from.is_empty() {
                tell(LinkEvent::OtherCluster { node: self.node, forced_from });
            }
            self.has_called.store(true, Ordering::Release);
            // A refusal stays the same until its cause is removed: said once, and not each second.
            let refused = status.code() == Code::FailedPrecondition && self.reach().is_some();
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

    async fn open(&self, way: Way) -> Result<(Channel, Streaming<Introductions>), Status> {
        let channel = match self.connect(way).await {
            Err(status) if status.code() == Code::FailedPrecondition => {
                self.knock().await;
                return Err(status);
            }
            connected => connected?,
        };
        // Only the node whose pass it is may see it.
        let pass = matches!(way, Way::Encrypted(Some(_))).then(|| self.trust.pass_for(self.node)).flatten();
        let request = with_pass(self.identity.sign(self.queue.connect()), pass);
        // The peer accepts before it reads anything; a peer that does not is as good as unreachable.
        let call = async { client(channel.clone()).exchange(request).await };
        match tokio::time::timeout(HANDSHAKE_TIMEOUT, call).await {
            Ok(answer) => Ok((channel, answer?.into_inner())),
            Err(_) => Err(Status::deadline_exceeded("the peer does not answer")),
        }
    }

    /// The machine at the peer's address may have lost its state: it has to learn that there is a cluster, and nothing else.
    async fn knock(&self) {
        let Ok(channel) = self.connect(Way::Encrypted(None)).await else { return };
        let call = self.identity.sign(tokio_stream::empty());
        drop(tokio::time::timeout(CONNECT_TIMEOUT, client(channel).exchange(call)).await);
    }

    /// Hears which nodes the peer knows, until the answer stream ends, which is when the peer or the way to it is gone, or until the state wants
    /// another way.
    async fn attend(
        &self,
        mut answers: Streaming<Introductions>,
        (way, asks_often): (Way, bool),
        keyring: &mut watch::Receiver<Keyring>,
        patience: &mut watch::Receiver<Option<Duration>>,
    ) -> Ended {
        let mut beside = if let News::Hears(losses) = &self.news { Some(losses.clone()) } else { None };
        let lost = async {
            match &mut beside {
                Some(losses) => {
                    losses.mark_unchanged();
                    // When the link beside this one is dropped, both are closed.
                    losses.changed().await.unwrap_or_default();
                }
                None => std::future::pending().await,
            }
        };
        let mut lost = pin!(lost);
        loop {
            tokio::select! {
                () = &mut lost => return Ended::Gone(Status::unavailable("the link beside it is lost")),
                answer = answers.message() => match answer {
                    // A peer that has not proved its key introduces no others.
                    Ok(Some(said)) if matches!(way, Way::Encrypted(Some(_))) => {
                        self.trust.introduce(self.node, introduced(said));
                    }
                    Ok(Some(_)) => {}
                    Ok(None) => return Ended::Gone(Status::unavailable("closed by the peer")),
                    Err(status) => return Ended::Gone(status),
                },
                Ok(()) = keyring.changed() => if (self.way(), self.asks_often()) != (way, asks_often) {
                    return Ended::AnotherWay;
                },
                Ok(()) = patience.changed() => return Ended::AnotherWay,
            }
        }
    }

    async fn connect(&self, way: Way) -> Result<Channel, Status> {
        let patience = *self.patience.borrow();
        let silent = |_| Status::deadline_exceeded("the peer does not answer");
        let unavailable = |error: Error| Status::unavailable(error.to_string());
        let silence = if matches!(self.news, News::Hears(_)) { KEEPALIVE_SELDOM } else { KEEPALIVE };
        let connecting = segments::connect(&self.address, silence, patience);
        let tcp = tokio::time::timeout(CONNECT_TIMEOUT, connecting).await.map_err(silent)?;
        let opening = tls::open(tcp.map_err(unavailable)?, way, &self.trust.credentials);
        let opened = tokio::time::timeout(HANDSHAKE_TIMEOUT, opening).await.map_err(silent)?;
        let stream = opened.map_err(|error| match tls::says_another(&error) {
            true => Status::failed_precondition(error.to_string()),
            false => unavailable(error),
        })?;
        // Lost connections are replaced here, and not by the channel.
        let once = Mutex::new(Some(TokioIo::new(stream)));
        let connector = tower::service_fn(move |_| {
            let stream = once.lock().unwrap_or_else(PoisonError::into_inner).take();
            std::future::ready(stream.ok_or_else(|| Error::from(ErrorKind::NotConnected)))
        });
        let asks_after =
            if self.asks_often() { patience.unwrap_or(KEEPALIVE).min(KEEPALIVE) } else { KEEPALIVE_SELDOM };
        // The name stands in the calls only.
        Endpoint::from_static("http://node")
            .http2_keep_alive_interval(asks_after)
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
enum Ended {
    Gone(Status),
    AnotherWay,
}

/// What makes no sense is left out.
fn introduced(said: Introductions) -> BTreeMap<VoterId, PublicKey> {
    let read = |Introduced { voter, signing_key }: Introduced| {
        Some((VoterId::from_u64(voter), signing_key.as_ref().try_into().ok()?))
    };
    said.nodes.into_iter().filter_map(read).collect()
}

fn client(channel: Channel) -> PeerClient<Channel> {
    PeerClient::new(channel)
        .max_decoding_message_size(PEER_MESSAGE_BYTES_MAX)
        .max_encoding_message_size(PEER_MESSAGE_BYTES_MAX)
}
