//! The service's side of the resource host: starts the process, exchanges messages with it, and restarts it after a
//! crash.

pub(crate) mod backstop;
pub(crate) mod controls;
mod reader;
pub(crate) mod resource_log;
mod stop_cause;

use crate::heartbeat::Heartbeats;
use crate::peers::Peers;
use crate::runtime::event::{Event, EventSender};
use crate::runtime::log_writer::spawn_thread;
use bytes::Bytes;
use cluster_state::State;
use controls::HostControls;
use host_proto::host as wire;
use host_proto::{attempts_to_wire, start_to_wire};
use model::{BootTime, Guid, Incarnation, NodeId, ResourceId};
use node::{FreezeCommand, HostCommand};
use reader::{ReaderContext, read_host};
use resource_host::launch::{Launched, LeaseSender, launch};
use resource_host::wire::{FrameReader, MESSAGE_BYTES_MAX, check_length, encode_frame};
use resource_log::ResourceLogs;
use resource_schema::Start;
use rustix::process::{Pid, WaitOptions, waitpid};
use std::io::Result;
use std::os::fd::{AsFd, BorrowedFd};
use std::os::unix::net::UnixStream;
use std::path::PathBuf;
use std::process::Child;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering};
use std::time::Duration;
use tokio::io::AsyncWriteExt;
use tokio::net::unix::{OwnedReadHalf, OwnedWriteHalf};
use tokio::runtime::Handle;
use tokio::sync::{mpsc, oneshot};
use wire::to_host::Message as ToHost;

/// Timeout for the reader task to pause and for the writer task to flush; both are normally idle.
const PAUSE_TIMEOUT: Duration = Duration::from_secs(1);

/// Settings that are passed to a host; the same for every host of one incarnation.
#[derive(Clone)]
pub struct HostSettings {
    pub node: NodeId,
    pub node_name: String,
    pub cluster_name: String,
    pub incarnation: Incarnation,
    pub release_seed: [u8; 32],
    pub state_dir: PathBuf,
    pub socket: PathBuf,
    pub logs: ResourceLogs,
    pub controls: HostControls,
    pub descriptions: mpsc::UnboundedSender<wire::Described>,
}

/// Process id of the current host, for status displays; 0 if there is none.
#[derive(Clone, Default)]
pub struct HostPid(Arc<AtomicU32>);

impl HostPid {
    pub fn get(&self) -> u32 {
        self.0.load(Ordering::Relaxed)
    }
}

/// A running host that was inherited in a hand-over.
pub struct RunningHost {
    pub pid: u32,
    pub protocol: u32,
    pub socket: UnixStream,
    pub lease: LeaseSender,
    pub peers: Vec<String>,
    /// Bytes that were read from the socket but not yet decoded.
    pub unread: Bytes,
}

/// Duplicates of the connections to the current host, kept for a hand-over.
struct Connection {
    socket: UnixStream,
    lease: LeaseSender,
    pause: mpsc::UnboundedSender<PauseReading>,
}

/// Request that the reader pause until `resume` is dropped. `reply` receives the bytes that were read but not decoded.
struct PauseReading {
    reply: std::sync::mpsc::Sender<Bytes>,
    resume: oneshot::Receiver<()>,
}

/// Guard for the paused reader: nothing is read from the host until [`Host::resume`].
pub struct PausedHost {
    socket: UnixStream,
    lease: LeaseSender,
    unread: Bytes,
    resume: oneshot::Sender<()>,
}

impl PausedHost {
    pub fn socket(&self) -> BorrowedFd<'_> {
        self.socket.as_fd()
    }

    pub fn lease(&self) -> BorrowedFd<'_> {
        self.lease.as_fd()
    }

    pub fn unread(&self) -> &[u8] {
        &self.unread
    }
}

/// An item in the ordered write queue to the host.
enum Outgoing {
    Frame(Bytes),
    /// Dropped when everything before it has been written.
    Flush(std::sync::mpsc::Sender<()>),
}

/// The host process whose exit is awaited.
enum HostProcess {
    Started(Child),
    /// Inherited in a hand-over, and therefore still a child of this process.
    Inherited(u32),
}

pub struct Host {
    settings: HostSettings,
    events: EventSender,
    runtime: Handle,
    frames: Option<mpsc::UnboundedSender<Outgoing>>,
    connection: Option<Connection>,
    pid: HostPid,
    /// Protocol version of the current host.
    protocol: Arc<AtomicU32>,
    /// The current host has reported that it will start nothing more.
    finished: Arc<AtomicBool>,
    /// The service closed the connection, so the host's exit is expected.
    is_closed: Arc<AtomicBool>,
    peers: Vec<String>,
    /// Name server at which names are registered; `None` while unknown.
    name_server: Option<wire::NameServer>,
}

impl Host {
    /// Returns a handle without a process, which [`Host::restart`] starts.
    pub fn new(settings: HostSettings, peers: &Peers, events: EventSender, runtime: Handle) -> Host {
        Host::unconnected(settings, heartbeat_addresses(peers), events, runtime)
    }

    /// Adopts a running host after a hand-over, without sending it anything.
    pub fn adopt(
        settings: HostSettings,
        running: RunningHost,
        heartbeats: &Heartbeats,
        events: EventSender,
        runtime: Handle,
    ) -> Result<Host> {
        let RunningHost { pid, protocol, socket, lease, peers, unread } = running;
        let mut host = Host::unconnected(settings, peers, events, runtime);
        host.protocol = Arc::new(AtomicU32::new(protocol));
        host.connect(HostProcess::Inherited(pid), pid, socket, lease, unread, heartbeats)?;
        Ok(host)
    }

    fn unconnected(settings: HostSettings, peers: Vec<String>, events: EventSender, runtime: Handle) -> Host {
        Host {
            settings,
            events,
            runtime,
            frames: None,
            connection: None,
            pid: HostPid::default(),
            protocol: Arc::default(),
            finished: Arc::default(),
            is_closed: Arc::default(),
            peers,
            name_server: None,
        }
    }

    pub fn node(&self) -> NodeId {
        self.settings.node
    }

    pub fn pid(&self) -> HostPid {
        self.pid.clone()
    }

    pub fn has_finished(&self) -> bool {
        self.finished.load(Ordering::Acquire)
    }

    /// Starts a new host. Any previous one must be gone, with everything that it ran.
    pub fn restart(&mut self, heartbeats: &Heartbeats) -> Result<()> {
        let Launched { child, socket, lease } = launch(&self.settings.state_dir, self.settings.incarnation)?;
        let pid = child.id();
        crate::system::open_files_limit::restore_for_child(pid);
        self.connect(HostProcess::Started(child), pid, socket, lease, Bytes::new(), heartbeats)?;
        self.send_message(ToHost::Hello(self.hello()));
        if let Some(server) = self.name_server.clone() {
            self.send_message(ToHost::NameServer(server));
        }
        Ok(())
    }

    fn connect(
        &mut self,
        process: HostProcess,
        pid: u32,
        socket: UnixStream,
        lease: LeaseSender,
        unread: Bytes,
        heartbeats: &Heartbeats,
    ) -> Result<()> {
        self.pid.0.store(pid, Ordering::Relaxed);
        // Calls to the previous host will get no response.
        self.settings.controls.cancel_all();
        let (frames, outgoing) = mpsc::unbounded_channel();
        self.frames = Some(frames);
        let (pause, pauses) = mpsc::unbounded_channel();
        self.connection = Some(Connection { socket: socket.try_clone()?, lease: lease.try_clone()?, pause });
        heartbeats.set_lease_sender(Some(lease));
        let (read_half, write_half) = self.split(socket)?;
        self.runtime.spawn(write_frames(write_half, outgoing));
        let (reader_done, all_read) = std::sync::mpsc::channel();
        let context = ReaderContext {
            events: self.events.clone(),
            finished: self.finished.clone(),
            protocol: self.protocol.clone(),
            logs: self.settings.logs.clone(),
            controls: self.settings.controls.clone(),
            descriptions: self.settings.descriptions.clone(),
            _reader_done: reader_done,
        };
        self.runtime.spawn(read_host(FrameReader::resume(read_half, &unread), pauses, context));
        self.watch_exit(process, all_read);
        Ok(())
    }

    /// Stops reading from the host (leases 14). Returns `None` if there is no host or the reader does not pause in
    /// time.
    pub fn pause(&self) -> Option<PausedHost> {
        let connection = self.connection.as_ref()?;
        let (reply, reply_receiver) = std::sync::mpsc::channel();
        let (resume, resume_receiver) = oneshot::channel();
        connection.pause.send(PauseReading { reply, resume: resume_receiver }).ok()?;
        let unread = reply_receiver.recv_timeout(PAUSE_TIMEOUT).ok()?;
        let (socket, lease) = (connection.socket.try_clone().ok()?, connection.lease.try_clone().ok()?);
        Some(PausedHost { socket, lease, unread, resume })
    }

    pub fn resume(&self, paused: PausedHost) {
        // Also fine if the reader has already exited.
        drop(paused.resume);
    }

    /// Waits until all queued messages are written to the host's socket. Returns false on timeout or without a host.
    pub fn flush(&self) -> bool {
        let (done, wait) = std::sync::mpsc::channel();
        let is_queued = self.frames.as_ref().is_some_and(|frames| frames.send(Outgoing::Flush(done)).is_ok());
        // The writer signals completion by dropping the sender.
        is_queued && wait.recv_timeout(PAUSE_TIMEOUT) == Err(std::sync::mpsc::RecvTimeoutError::Disconnected)
    }

    /// Makes a broken pipe an error again after a failed `exec`, which left SIGPIPE reset for the new program.
    pub fn restore_signals(&self) {
        let _on_runtime = self.runtime.enter();
        if let Err(error) = tokio::signal::unix::signal(tokio::signal::unix::SignalKind::pipe()) {
            tracing::error!(%error, "the handler for SIGPIPE cannot be installed");
        }
    }

    /// Returns the current host's protocol version, or 1 until it has reported one.
    pub fn protocol(&self) -> u32 {
        self.protocol.load(Ordering::Relaxed).max(1)
    }

    pub fn peers(&self) -> &[String] {
        &self.peers
    }

    fn split(&self, socket: UnixStream) -> Result<(OwnedReadHalf, OwnedWriteHalf)> {
        let _on_runtime = self.runtime.enter();
        Ok(tokio::net::UnixStream::from_std(socket)?.into_split())
    }

    /// Spawns a thread that waits for the host to exit and then for all of its processes to be gone.
    fn watch_exit(&self, process: HostProcess, all_read: std::sync::mpsc::Receiver<()>) {
        let (events, pid, state_dir) = (self.events.clone(), self.pid.clone(), self.settings.state_dir.clone());
        let (finished, is_closed) = (self.finished.clone(), self.is_closed.clone());
        spawn_thread("host end", move || {
            let status = process.wait();
            pid.0.store(0, Ordering::Relaxed);
            // The release message may still be in flight, and a host that sent it is not replaced (leases 8). Nothing
            // is sent on this channel: it disconnects when the reader reaches end of stream.
            let _ = all_read.recv();
            if !finished.load(Ordering::Acquire) {
                if !is_closed.load(Ordering::Acquire) {
                    tracing::error!(?status, "the resource host died");
                }
                if let Err(error) = resource_host::leftovers::clean_up(&state_dir) {
                    // What may still be running must not run twice: the lease has to expire, which ends this
                    // incarnation.
                    events.send(Event::Fatal(error.to_string()));
                    return;
                }
            }
            events.send(Event::HostExited);
        });
    }

    pub fn send(&self, command: HostCommand, state: &State) {
        let all_nodes_are_members = || !state.is_any_node_down();
        self.send_message(match command {
            HostCommand::Start(spec) => ToHost::Start(fail_if_too_large(start_to_wire(&spec))),
            HostCommand::Stop { resource, attempt } => ToHost::Stop(wire::Stop {
                resource: id_to_wire(resource),
                attempt: attempt.0,
                all_nodes_are_members: all_nodes_are_members(),
                cause: Some(stop_cause::of(state, resource)),
                timeouts: timeouts(state, resource),
            }),
            HostCommand::Terminate { resource, attempt } => ToHost::Terminate(wire::Terminate {
                resource: id_to_wire(resource),
                attempt: attempt.0,
                all_nodes_are_members: all_nodes_are_members(),
                cause: Some(stop_cause::of(state, resource)),
            }),
            HostCommand::Maintain { resource, attempt, on } => {
                ToHost::Maintain(wire::Maintain { resource: id_to_wire(resource), attempt: attempt.0, on })
            }
            HostCommand::Freeze(FreezeCommand::SetTimeout { ms }) => ToHost::FreezeTimeoutMs(ms),
            HostCommand::Freeze(FreezeCommand::StayFrozen) => ToHost::StayFrozen(proto::log::Nothing {}),
            HostCommand::Freeze(FreezeCommand::Abort(attempts)) => ToHost::Abort(attempts_to_wire(attempts)),
            HostCommand::Freeze(FreezeCommand::Thaw { until }) => ToHost::ThawUntilNs(until.0),
            HostCommand::SetWatchdog { request, times } => {
                ToHost::SetWatchdog(wire::SetWatchdog { request, times: times.map(proto::watchdog::times_to_wire) })
            }
            HostCommand::Announce => ToHost::Announce(proto::log::Nothing {}),
            // The attempt is known, so nothing is started.
            HostCommand::ChangeGroup { resource, attempt, group, epoch } => ToHost::Start(wire::Start {
                resource: id_to_wire(resource),
                attempt: attempt.0,
                group: Bytes::copy_from_slice(&group.0.0),
                epoch: epoch.0,
                ..wire::Start::default()
            }),
        });
    }

    /// Sends changed properties of a running attempt.
    pub fn send_change(&self, start: &Start) {
        self.send_message(ToHost::Change(start_to_wire(start)));
    }

    /// Tells the host to take everything offline in order and start nothing more.
    pub fn finish(&self) {
        self.send_message(ToHost::Finish(wire::Finish {}));
    }

    /// Closes the connection, which makes the host release whatever it still runs.
    pub fn close(&mut self) {
        self.is_closed.store(true, Ordering::Release);
        self.frames = None;
        self.connection = None;
    }

    pub fn update_peers(&mut self, peers: &Peers) {
        let addresses = heartbeat_addresses(peers);
        if addresses != self.peers {
            self.peers = addresses;
            self.send_message(ToHost::Peers(wire::Peers { addresses: self.peers.clone() }));
        }
    }

    pub fn cut_lease(&self, until: BootTime) {
        self.send_message(ToHost::CutLease(wire::CutLease { until_ns: until.0 }));
    }

    pub fn set_name_server(&mut self, server: wire::NameServer) {
        self.send_message(ToHost::NameServer(server.clone()));
        self.name_server = Some(server);
    }

    pub fn control(&self, request: wire::Control, state: &State) {
        let resource = request.resource[..].try_into().ok().map(|id| ResourceId(Guid(id)));
        let timeouts = resource.and_then(|resource| timeouts(state, resource));
        self.send_message(ToHost::Control(wire::Control { timeouts, ..request }));
    }

    pub fn prepare_receive(&self, request: wire::Receive) {
        self.send_message(ToHost::Receive(request));
    }

    fn send_message(&self, message: ToHost) {
        let message = wire::ToHost { message: Some(message) };
        if let Err(error) = check_length(&message) {
            return tracing::error!("the properties of a resource cannot be sent to the resource host: {error}");
        }
        if let Some(frames) = &self.frames {
            // If the host has just died, its replacement is sent everything again.
            drop(frames.send(Outgoing::Frame(encode_frame(&message))));
        }
    }

    fn hello(&self) -> wire::Hello {
        let settings = &self.settings;
        wire::Hello {
            node: settings.node.0,
            node_name: settings.node_name.clone(),
            cluster_name: settings.cluster_name.clone(),
            incarnation: settings.incarnation.0,
            release_seed: Bytes::copy_from_slice(&settings.release_seed),
            peers: Some(wire::Peers { addresses: self.peers.clone() }),
            state_dir: settings.state_dir.display().to_string(),
            without_cgroups: false,
            socket: settings.socket.display().to_string(),
        }
    }
}

/// Earlier releases had no budget for properties, and a secret can grow after it was named.
pub(crate) fn check_size(start: &Start) -> std::result::Result<(), String> {
    check_wire_size(&start_to_wire(start))
}

fn check_wire_size(start: &wire::Start) -> std::result::Result<(), String> {
    /// For what the host adds when it passes the properties on to a library.
    const SPARE_BYTES: usize = 16 << 10;
    if prost::Message::encoded_len(start) + SPARE_BYTES <= MESSAGE_BYTES_MAX {
        return Ok(());
    }
    Err(format!("its properties, secrets and checkpoints have more than {} MiB together", MESSAGE_BYTES_MAX >> 20))
}

/// The host fails a start that has an error before it runs anything.
fn fail_if_too_large(start: wire::Start) -> wire::Start {
    let Err(secret_error) = check_wire_size(&start) else { return start };
    let (properties, checkpoints, secrets) = Default::default();
    wire::Start { properties, checkpoints, secrets, secret_error, ..start }
}

fn heartbeat_addresses(peers: &Peers) -> Vec<String> {
    peers.heartbeat_routes().values().flatten().map(|route| route.to.to_string()).collect()
}

/// A request carries the current timeouts, so that it has them even if they were changed a moment ago.
fn timeouts(state: &State, resource: ResourceId) -> Option<wire::Timeouts> {
    let config = state.config().resources.get(&resource)?;
    Some(wire::Timeouts {
        pending_timeout_ms: config.pending_timeout_ms,
        deadlock_timeout_ms: state.call_timeout_ms(config),
    })
}

fn id_to_wire(resource: ResourceId) -> Bytes {
    Bytes::copy_from_slice(&resource.0.0)
}

impl HostProcess {
    fn wait(self) -> String {
        match self {
            HostProcess::Started(mut child) => format!("{:?}", child.wait()),
            HostProcess::Inherited(pid) => {
                let pid = Pid::from_raw(pid.cast_signed());
                // An error means that it has exited and the predecessor has already reaped it.
                format!("{:?}", rustix::io::retry_on_intr(|| waitpid(pid, WaitOptions::empty())))
            }
        }
    }
}

async fn write_frames(mut socket: OwnedWriteHalf, mut outgoing: mpsc::UnboundedReceiver<Outgoing>) {
    while let Some(next) = outgoing.recv().await {
        match next {
            Outgoing::Frame(frame) if socket.write_all(&frame).await.is_err() => return,
            Outgoing::Frame(_) => {}
            Outgoing::Flush(done) => drop(done),
        }
    }
    // Dropping this half is not enough: the host must see end of stream now.
    drop(socket.shutdown().await);
}
