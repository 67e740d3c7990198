//! The heartbeat thread, which runs the lease machine (`membership`): heartbeats, rounds and grants over UDP.
//!
//! It waits only for its sockets and its clock, never for the disk, `apply` or the event loop.

pub(crate) mod authentication;
mod contacts;
pub(crate) mod dedup;
pub(crate) mod mtu_probe;
pub(crate) mod path_selector;
pub(crate) mod raft_beats;
pub(crate) mod recency;
pub(crate) mod release_verifier;
pub(crate) mod split_brain;

pub use contacts::Contacts;

use crate::runtime::event::{Event, EventSender};
use crate::runtime::instruments::observe_lease_margin;
use crate::runtime::log_writer::spawn_thread;
use crate::system::clock::boot_time;
use dedup::Deduplicator;
use raft_beats::RaftBeats;

use authentication::{Authenticator, Envelope};
use bytes::Bytes;
use consensus::Beat;
use membership::input::{ConsensusView, Input, MembersView};
use membership::message::{Message, PROBE};
use membership::output::{Output, PathPolicy};
use membership::{Config, Machine};
use model::{BootTime, Guid, Incarnation, NodeId};
use node::quorum::split_brain::SplitBrain;
use path_selector::PathSelector;
use peer_proto::datagram::{Datagram, decode_datagram, encode_datagram};
use release_verifier::{ReleaseVerdict, ReleaseVerifier};
use resource_host::launch::LeaseSender;
use rustix::event::{EventfdFlags, PollFd, PollFlags, Timespec, eventfd, poll};
use split_brain::CloneDetector;
use std::collections::{BTreeMap, BTreeSet};
use std::io::ErrorKind;
use std::net::{IpAddr, SocketAddr, UdpSocket};
use std::os::fd::{AsFd, OwnedFd};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, mpsc};
use std::time::Duration;

/// Maximum datagram size; a `Released` with the groups of a full node needs this much.
const DATAGRAM_BYTES_MAX: usize = 65_507;

/// Silence after which TCP has backed off so far that a new connection is faster than its next retransmission.
const PAUSE_MS_MIN: u64 = 700;

/// Updates from the event loop to the thread. Both sides hold the lock only briefly.
#[derive(Default)]
struct Mailbox {
    consensus: Option<ConsensusView>,
    /// Most recent consensus view, retained after the thread has taken `consensus`.
    latest: ConsensusView,
    members: Option<MembersView>,
    routes: BTreeMap<NodeId, Vec<UdpRoute>>,
    sockets: Option<BTreeMap<IpAddr, Arc<UdpSocket>>>,
    release_keys: BTreeMap<(NodeId, Incarnation), Bytes>,
    authenticator: Option<Authenticator>,
    /// Sends lease renewals to the resource host.
    lease_sender: Option<LeaseSender>,
    /// Shortened lease deadline that the resource host has confirmed.
    lease_cut: Option<BootTime>,
    pause: Option<PauseRequest>,
}

/// A UDP path to a node.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct UdpRoute {
    /// Source address; `None` means the address with which this node was added.
    pub from: Option<IpAddr>,
    pub to: SocketAddr,
}

/// Request that the thread pause and report the number of its last sent heartbeat.
struct PauseRequest {
    reply: mpsc::Sender<u64>,
    resume: mpsc::Receiver<()>,
}

/// Guard for the paused thread, which sends and acknowledges nothing until it is resumed or this is dropped.
pub struct PausedHeartbeats {
    last_sent: u64,
    resume: mpsc::Sender<()>,
}

impl PausedHeartbeats {
    pub fn last_sent(&self) -> u64 {
        self.last_sent
    }

    pub fn resume(self) {
        drop(self.resume);
    }
}

/// The members according to the applied state, with their routes and release keys.
pub struct MembersUpdate {
    pub members: MembersView,
    pub routes: BTreeMap<NodeId, Vec<UdpRoute>>,
    pub release_keys: BTreeMap<(NodeId, Incarnation), Bytes>,
}

struct Shared {
    mailbox: Mutex<Mailbox>,
    /// Incremented on every change of `mailbox`.
    generation: AtomicU64,
    commit_index: AtomicU64,
    wake: OwnedFd,
    beats: Arc<RaftBeats>,
    contacts: Arc<Contacts>,
    /// Kept for a successor after a hand-over.
    socket: UdpSocket,
}

/// The event loop's handle to the thread.
#[derive(Clone)]
pub struct Heartbeats(Arc<Shared>);

impl Heartbeats {
    /// Starts the thread on a bound socket. `instance` marks this cluster's datagrams; others are dropped.
    pub fn start(
        socket: UdpSocket,
        config: Config,
        instance: Guid,
        events: EventSender,
    ) -> std::io::Result<Heartbeats> {
        socket.set_nonblocking(true)?;
        let wake = eventfd(0, EventfdFlags::NONBLOCK | EventfdFlags::CLOEXEC)?;
        let shared = Arc::new(Shared {
            mailbox: Mutex::default(),
            generation: AtomicU64::new(0),
            commit_index: AtomicU64::new(0),
            wake,
            beats: Arc::default(),
            contacts: Arc::default(),
            socket: socket.try_clone()?,
        });
        let me = config.me;
        let thread = HeartbeatThread {
            socket,
            machine: Machine::new(config),
            me,
            instance,
            shared: shared.clone(),
            events,
            view: ConsensusView::default(),
            seen_generation: 0,
            verifier: ReleaseVerifier::default(),
            authenticator: Authenticator::default(),
            outputs: Vec::new(),
            unsendable: BTreeSet::new(),
            extra_sockets: BTreeMap::new(),
            dedup: Deduplicator::default(),
            path_selector: PathSelector::default(),
            clone_detector: CloneDetector::default(),
        };
        spawn_thread("heartbeats", move || {
            if !resource_host::realtime::set_thread_priority() {
                tracing::info!("heartbeats run without real-time priority: on a busy machine they may be late");
            }
            thread.run();
        });
        Ok(Heartbeats(shared))
    }

    pub fn contacts(&self) -> Arc<Contacts> {
        self.0.contacts.clone()
    }

    pub fn socket(&self) -> &UdpSocket {
        &self.0.socket
    }

    /// Pauses the thread and waits until it has stopped, which happens before the next datagram (leases 14).
    pub fn pause(&self) -> PausedHeartbeats {
        let ((reply, reply_receiver), (resume, resume_receiver)) = (mpsc::channel(), mpsc::channel());
        self.update_mailbox(|mailbox| mailbox.pause = Some(PauseRequest { reply, resume: resume_receiver }));
        let last_sent = reply_receiver.recv().expect("the thread lives as long as the process");
        PausedHeartbeats { last_sent, resume }
    }

    /// Updates members and consensus view atomically, so that the members are never older than the view (leases, "What
    /// the shell must do"). Takes effect before the next datagram is handled.
    ///
    /// A view that differs only in its commit index does not wake the thread: the index moves with every write and is
    /// passed by [`Heartbeats::set_commit_index`].
    pub fn update_views(&self, members: Option<MembersUpdate>, consensus: Option<ConsensusView>) {
        if members.is_none() && consensus.as_ref().is_none_or(|view| self.has_view(view)) {
            return;
        }
        self.update_mailbox(|mailbox| {
            if let Some(update) = members {
                mailbox.members = Some(update.members);
                mailbox.routes = update.routes;
                mailbox.release_keys = update.release_keys;
            }
            if let Some(view) = consensus {
                mailbox.latest = view.clone();
                mailbox.consensus = Some(view);
            }
        });
    }

    pub fn set_routes(&self, routes: BTreeMap<NodeId, Vec<UdpRoute>>) {
        self.update_mailbox(|mailbox| mailbox.routes = routes);
    }

    /// Replaces the sockets bound to this node's additional addresses.
    pub fn set_sockets(&self, sockets: BTreeMap<IpAddr, Arc<UdpSocket>>) {
        self.update_mailbox(|mailbox| mailbox.sockets = Some(sockets));
    }

    pub fn set_authenticator(&self, authenticator: Authenticator) {
        self.update_mailbox(|mailbox| mailbox.authenticator = Some(authenticator));
    }

    fn has_view(&self, view: &ConsensusView) -> bool {
        let mailbox = self.0.mailbox.lock().expect("no thread panics with it");
        let ConsensusView { term, leading, leader, own_term_applied, commit_index: _, voters, extra, behind } =
            &mailbox.latest;
        (*term, *leading, *leader, *own_term_applied) == (view.term, view.leading, view.leader, view.own_term_applied)
            && (voters, extra, behind) == (&view.voters, &view.extra, &view.behind)
    }

    /// Sets the commit index without waking the thread, because it moves with every write.
    pub fn set_commit_index(&self, index: u64) {
        self.0.commit_index.store(index, Ordering::Release);
    }

    /// Sets the lease pipe to the host. A new host gets the current lease immediately, since it may start nothing
    /// without one.
    pub fn set_lease_sender(&self, sender: Option<LeaseSender>) {
        let until = self.0.contacts.lease_until();
        if let (Some(sender), true) = (&sender, until > boot_time()) {
            // If the host is gone, the thread that waits for it notices.
            drop(sender.send(until));
        }
        self.update_mailbox(|mailbox| mailbox.lease_sender = sender);
    }

    pub fn confirm_lease_cut(&self, until: BootTime) {
        self.update_mailbox(|mailbox| mailbox.lease_cut = Some(until));
    }

    /// Queues a Raft heartbeat for the next datagram to its node, or for its own datagram shortly. Returns false if it
    /// must also be sent over the link.
    pub fn piggyback(&self, beat: Beat) -> bool {
        let both_vote = {
            let voters = &self.0.mailbox.lock().expect("no thread panics with it").latest.voters;
            voters.contains(&beat.from.node) && voters.contains(&beat.to.node)
        };
        let outcome = self.0.beats.enqueue(boot_time(), beat, both_vote);
        if outcome.needs_wake {
            self.wake();
        }
        outcome.is_enough
    }

    pub fn beats(&self) -> Arc<RaftBeats> {
        self.0.beats.clone()
    }

    /// Returns the responses to Raft heartbeats that arrived since the last call.
    pub fn take_responses(&self) -> Vec<consensus::io::Message> {
        self.0.beats.take_responses()
    }

    fn update_mailbox(&self, change: impl FnOnce(&mut Mailbox)) {
        change(&mut self.0.mailbox.lock().expect("no thread panics with it"));
        self.0.generation.fetch_add(1, Ordering::Release);
        self.wake();
    }

    fn wake(&self) {
        // Fails only if the counter is full, and then the thread wakes anyway.
        let _ = rustix::io::write(&self.0.wake, &1u64.to_ne_bytes());
    }
}

struct HeartbeatThread {
    socket: UdpSocket,
    machine: Machine,
    me: NodeId,
    instance: Guid,
    shared: Arc<Shared>,
    events: EventSender,
    view: ConsensusView,
    seen_generation: u64,
    verifier: ReleaseVerifier,
    authenticator: Authenticator,
    outputs: Vec<Output>,
    /// Addresses to which sending currently fails, so that each is logged once.
    unsendable: BTreeSet<SocketAddr>,
    extra_sockets: BTreeMap<IpAddr, Arc<UdpSocket>>,
    dedup: Deduplicator,
    path_selector: PathSelector,
    clone_detector: CloneDetector,
}

impl HeartbeatThread {
    fn run(mut self) {
        let mut buffer = vec![0u8; DATAGRAM_BYTES_MAX];
        loop {
            self.wait();
            self.apply_updates();
            // Drain the sockets before checking timers, so that a thread that was frozen does not declare a reachable
            // node down.
            while let Ok((length, from)) = self.socket.recv_from(&mut buffer) {
                self.receive(&buffer[..length], from, None);
            }
            for (at, socket) in self.extra_sockets.clone() {
                while let Ok((length, from)) = socket.recv_from(&mut buffer) {
                    self.receive(&buffer[..length], from, Some(at));
                }
            }
            self.handle(Input::Wake);
            for (to, over) in self.shared.beats.due(boot_time()) {
                self.send(to, None, over);
            }
            let confirmed = self.machine.quorum_confirmed().unwrap_or(BootTime(0));
            self.shared.contacts.quorum_confirmed.store(confirmed.0, Ordering::Relaxed);
            self.shared.contacts.awaits_term_writes.store(self.machine.awaits_term_writes(), Ordering::Relaxed);
            if let Some((index, until)) = self.machine.confirmed_index() {
                self.shared.contacts.recency.record(boot_time(), index, until);
            }
        }
    }

    fn wait(&self) {
        let (now, batch_delay_ms) = (boot_time(), self.machine.batch_delay_ms());
        let mut until = self.machine.next_wake();
        let wake = self.shared.wake.as_fd();
        let mut fds = vec![PollFd::from_borrowed_fd(wake, PollFlags::IN)];
        if batch_delay_ms > 0 {
            until = until.min(now.plus_ms(batch_delay_ms));
        } else {
            fds.push(PollFd::new(&self.socket, PollFlags::IN));
            fds.extend(self.extra_sockets.values().map(|socket| PollFd::new(&**socket, PollFlags::IN)));
        }
        let left = self.shared.beats.sleep_deadline(until).since_ns(now);
        let timeout = Timespec { tv_sec: (left / 1_000_000_000) as i64, tv_nsec: (left % 1_000_000_000) as i64 };
        // The cause of the wake-up is irrelevant: the loop checks everything.
        let _ = poll(&mut fds, Some(&timeout));
        let _ = rustix::io::read(wake, &mut [0u8; 8]);
    }

    /// Applies the event loop's updates. Called before each input, so that a promise is never judged against outdated
    /// state.
    fn apply_updates(&mut self) {
        let generation = self.shared.generation.load(Ordering::Acquire);
        let commit_index = self.shared.commit_index.load(Ordering::Acquire);
        if generation == self.seen_generation && commit_index == self.view.commit_index {
            return;
        }
        self.seen_generation = generation;
        let (consensus, members, pause, lease_cut) = {
            let mut mailbox = self.shared.mailbox.lock().expect("no thread panics with it");
            if let Some(authenticator) = mailbox.authenticator.take() {
                self.authenticator = authenticator;
            }
            if let Some(sockets) = mailbox.sockets.take() {
                self.extra_sockets = sockets;
            }
            (mailbox.consensus.take(), mailbox.members.take(), mailbox.pause.take(), mailbox.lease_cut.take())
        };
        if let Some(members) = members {
            self.handle(Input::Members(members));
        }
        let mut view = consensus.unwrap_or_else(|| self.view.clone());
        view.commit_index = view.commit_index.max(commit_index);
        if view != self.view {
            self.view = view.clone();
            self.handle(Input::Consensus(view));
        }
        if let Some(until) = lease_cut {
            self.handle(Input::LeaseCut { until });
        }
        if let Some(PauseRequest { reply, resume }) = pause {
            // Dropping the sender is the signal to resume.
            let _ = reply.send(self.machine.last_sent());
            let _ = resume.recv();
        }
    }

    /// Handles one datagram. `at`: the additional address on which it arrived, if any.
    fn receive(&mut self, datagram: &[u8], source: SocketAddr, at: Option<IpAddr>) {
        self.apply_updates();
        match datagram.first() {
            Some(b'R') => self.receive_released(datagram, source, at),
            _ => {
                if let Some(response) = mtu_probe::reply_to(datagram, self.instance) {
                    let _ = self.socket_at(at).send_to(&response, source);
                    return;
                }
                self.receive_authenticated(datagram, source);
            }
        }
    }

    fn receive_authenticated(&mut self, bytes: &[u8], source: SocketAddr) {
        let envelope = Envelope::parse(bytes);
        let Ok(Datagram { cluster_instance, from, message, beat, single_network }) = decode_datagram(envelope.datagram)
        else {
            return;
        };
        let is_authentic =
            cluster_instance == self.instance && from != self.me && self.authenticator.verify(from, &envelope);
        if !is_authentic || self.dedup.is_duplicate(from, source, bytes) {
            return;
        }
        if let Some(message) = &message {
            self.detect_end_of_pause(from, message);
            self.record_contact(from);
        }
        if let Some(Message::Renewals(renewals)) = &message {
            renewals.iter().for_each(|(node, _)| self.record_contact(*node));
        }
        if let Some(Message::Heartbeat(heartbeat)) = &message
            && self.machine.contacts().contains_key(&from)
        {
            let (incarnation, uptime) = (heartbeat.incarnation, heartbeat.sent);
            let latest = contacts::LatestHeartbeat { incarnation, arrived_at: boot_time(), uptime };
            self.shared.contacts.heartbeats.lock().expect("no thread panics with it").insert(from, latest);
            if self.clone_detector.has_two_incarnations(from, heartbeat) {
                self.events.send(Event::SplitBrain(SplitBrain::TwoIncarnations(from)));
            }
        }
        self.path_selector.record(from, source, single_network);
        // Raft accepts only authenticated senders.
        if let Some(beat) = beat.filter(|_| envelope.has_tag() && self.authenticator.has_key_for(from))
            && let Some(request) = self.shared.beats.receive(beat)
        {
            self.events.input(node::Input::Message(request));
        }
        if let Some(message) = message {
            self.handle(Input::Received { from, message });
        }
    }

    /// Reports the first message from a node after a silence that has cost either side its lease.
    fn detect_end_of_pause(&self, from: NodeId, message: &Message) {
        let (now, contacts) = (boot_time(), &self.shared.contacts);
        let is_probe = matches!(message, Message::Heartbeat(heartbeat) if heartbeat.number == PROBE);
        let has_expired = (BootTime(1)..now).contains(&contacts.lease_until());
        if (is_probe || has_expired) && contacts.last_seen(from).is_some_and(|at| now > at.plus_ms(PAUSE_MS_MIN)) {
            self.events.send(Event::PeerReturned(from));
        }
    }

    /// Records contact, but only for nodes in the state: any machine can send a datagram with any node id.
    fn record_contact(&self, from: NodeId) {
        if self.shared.mailbox.lock().expect("no thread panics with it").routes.contains_key(&from) {
            let mut seen = self.shared.contacts.last_seen.lock().expect("no thread panics with it");
            seen.insert(from, boot_time());
        }
    }

    /// Handles a host's release message, which counts only if signed by the incarnation that it names (leases 9).
    fn receive_released(&mut self, datagram: &[u8], from: SocketAddr, at: Option<IpAddr>) {
        let verdict = {
            let mailbox = self.shared.mailbox.lock().expect("no thread panics with it");
            self.verifier.check(datagram, &mailbox.release_keys)
        };
        match verdict {
            ReleaseVerdict::Valid(released) => {
                let node = released.node;
                self.handle(Input::Received { from: node, message: Message::Released(released) });
            }
            ReleaseVerdict::AlreadyApplied(acknowledgement) => drop(self.socket_at(at).send_to(&acknowledgement, from)),
            ReleaseVerdict::Invalid => tracing::debug!(%from, "dropped a release message that cannot be verified"),
        }
    }

    fn handle(&mut self, input: Input) {
        let mut outputs = std::mem::take(&mut self.outputs);
        self.machine.handle(boot_time(), input, &mut outputs);
        for output in outputs.drain(..) {
            self.execute(output);
        }
        self.outputs = outputs;
    }

    fn execute(&mut self, output: Output) {
        match output {
            Output::Send { to, message, over } => self.send(to, Some(message), over),
            Output::Lease { until, index } => {
                let before = BootTime(self.shared.contacts.lease_until.swap(until.0, Ordering::Relaxed));
                if before > BootTime(0) {
                    observe_lease_margin(Duration::from_nanos(before.since_ns(boot_time())));
                }
                self.renew_host(until);
                self.events.input(node::Input::Lease { until, index });
            }
            Output::CutLease { until } => self.events.send(Event::CutLease(until)),
            Output::LeaseEnded => self.events.input(node::Input::LeaseEnded),
            Output::ProposeDown { term, node, incarnation, generation, restarted, early } => {
                let seen = self.shared.contacts.last_seen(node);
                let silent_ms = seen.map_or(0, |seen| boot_time().since_ns(seen) / 1_000_000);
                let silent_ms = u32::try_from(silent_ms).unwrap_or(u32::MAX);
                self.events.input(node::Input::ProposeDown {
                    silent_ms,
                    term,
                    node,
                    incarnation,
                    generation,
                    restarted,
                    early,
                });
            }
            Output::ProbeAnswered => self.events.input(node::Input::ProbeAnswered),
            Output::HeardFromDown { node, is_probe } => {
                self.events.input(node::Input::HeardFromDown { node, is_probe })
            }
            Output::Unresponsive(voters) => self.events.input(node::Input::Unresponsive(voters)),
            Output::ProposeReleased(released) => self.events.input(node::Input::ProposeReleased(released)),
        }
    }

    fn socket_at(&self, address: Option<IpAddr>) -> &UdpSocket {
        address.and_then(|address| self.extra_sockets.get(&address)).map_or(&self.socket, |socket| socket)
    }

    /// Sends a datagram, piggybacking the queued Raft heartbeat if there is one.
    fn send(&mut self, to: NodeId, message: Option<Message>, over: PathPolicy) {
        // The recipient would reject a beat that it cannot authenticate.
        let beat = self.shared.beats.take(to).filter(|_| self.authenticator.has_key_for(to));
        let routes = self.shared.mailbox.lock().expect("no thread panics with it").routes.get(&to).cloned();
        let Some(all) = routes else { return };
        let routes = self.path_selector.choose(to, over, &all);
        let single_network = routes.len() < all.len();
        let datagram = Datagram { cluster_instance: self.instance, from: self.me, message, beat, single_network };
        let Some(bytes) = encode_datagram(&datagram) else { return };
        let bytes = self.authenticator.sign(to, bytes);
        for &UdpRoute { from, to: address } in routes {
            match self.socket_at(from).send_to(&bytes, address) {
                Ok(_) => drop(self.unsendable.remove(&address)),
                // An unsent datagram counts as lost; a full buffer is not an error.
                Err(error) if error.kind() == ErrorKind::WouldBlock => {}
                Err(error) if self.unsendable.insert(address) => {
                    tracing::warn!(node = %to, %address, %error, "heartbeats cannot be sent");
                }
                Err(_) => {}
            }
        }
    }

    fn renew_host(&self, until: BootTime) {
        let mut mailbox = self.shared.mailbox.lock().expect("no thread panics with it");
        if mailbox.lease_sender.as_ref().is_some_and(|sender| sender.send(until).is_err()) {
            // The host is gone; a new one is started once its exit is noticed.
            mailbox.lease_sender = None;
        }
    }
}
