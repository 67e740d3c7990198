//! Live upgrade: replaces the service's program by `execve` while its resource host keeps running (leases 12 to 17).
//! `node` decides when everything is ready. A failure before the `execve` changes nothing.
//!
//! Start reading at [`EventLoop::start_hand_over`]; the successor's side is [`inherited`].

mod descriptors;
mod inherited;
mod memory;
mod preflight;

pub use inherited::Inherited;

use crate::event_loop::EventLoop;
use crate::heartbeat::PausedHeartbeats;
use crate::host::PausedHost;
use crate::runtime::event::{Event, HandOverResponder, ProbeError};
use crate::runtime::signals::StopRequests;
use bytes::Bytes;
use cluster_state::policy::HAND_OVER_MS_MAX;
use host_proto::handover::v1::{Descriptor, Host, Memory};
use host_proto::handover::{FORMAT_VERSION, encode_memory};
use model::{Guid, Incarnation, Refusal, VersionRange, VoterId, Win32Code};
use node::{HandOverStep, Input, Now};
use std::ffi::OsString;
use std::fs::File;
use std::io::{Error, Result};
use std::net::TcpListener;
use std::os::fd::{AsFd, BorrowedFd};
use std::os::unix::net::UnixListener;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::mpsc::Receiver;

/// Flag that tells the next program that it is a successor.
const SUCCESSOR_FLAG: &str = "--successor";

/// Identity and descriptors that are kept for a successor, in addition to those of the event loop's components.
pub struct HandOverAssets {
    pub me: VoterId,
    pub instance: Guid,
    pub incarnation: Incarnation,
    pub release_seed: [u8; 32],
    pub lock: Arc<File>,
    /// Not passed on: a service that was asked to stop has no successor.
    pub stop: StopRequests,
    pub client_socket: UnixListener,
    pub peer_listener: TcpListener,
    pub client_listener: Option<TcpListener>,
}

/// State of a hand-over in progress.
#[derive(Default)]
pub struct HandOverState {
    responder: Option<HandOverResponder>,
    program: PathBuf,
}

impl EventLoop {
    /// Starts a hand-over by checking whether the installed program can take over.
    pub(crate) fn start_hand_over(&mut self, responder: HandOverResponder) {
        if let Err(refusal) = self.check_hand_over() {
            // The caller may be gone.
            return drop(responder.send(Err(refusal)));
        }
        let program = match resource_host::installed_program() {
            Ok(program) => program,
            Err(error) => return drop(responder.send(Err(incompatible_refusal(&error)))),
        };
        self.loop_state.hand_over = HandOverState { responder: Some(responder), program: program.clone() };
        let (events, protocol, lock) = (self.events.clone(), self.host.protocol(), self.hand_over_assets.lock.clone());
        crate::runtime::log_writer::spawn_thread("next version", move || {
            events.send(Event::NextProgramProbed(preflight::check(&program, protocol, &lock)));
        });
    }

    fn check_hand_over(&self) -> std::result::Result<(), Refusal> {
        let refusal = |message: &str| Refusal::new(Win32Code::ERROR_INVALID_STATE, message);
        if self.loop_state.hand_over.responder.is_some()
            || self.node.hand_over_step(crate::system::clock::boot_time()) != HandOverStep::None
        {
            return Err(refusal("This service is already being replaced").next("quorate status"));
        }
        if self.node.is_stopping() {
            return Err(stopping_refusal());
        }
        if self.host.has_finished() || !self.node.is_member() {
            let message = "This node is not a member of the cluster now, so there is nothing to hand over: restart its service instead";
            return Err(refusal(message).next("systemctl restart quorate"));
        }
        if self.node.is_handing_over() {
            return Err(
                refusal("The cluster has not recorded the end of the last hand-over yet").next("quorate status")
            );
        }
        Ok(())
    }

    /// Handles the result of probing the installed program.
    pub(crate) fn handle_program_probed(&mut self, now: Now, result: std::result::Result<VersionRange, ProbeError>) {
        if self.loop_state.hand_over.responder.is_none() {
            return; // Aborted in the meantime.
        }
        let versions = match result {
            Ok(versions) => versions,
            Err(ProbeError::Query(error)) => return self.refuse_hand_over(unusable_refusal(&error)),
            Err(error @ (ProbeError::SlowDisk | ProbeError::Disk(_))) => {
                return self.refuse_hand_over(disk_refusal(&error));
            }
            Err(error) => return self.refuse_hand_over(incompatible_refusal(&error)),
        };
        match self.node.state().check_runnable(versions) {
            Ok(()) => {
                let lease_ms = HAND_OVER_MS_MAX;
                tracing::info!(program = %self.loop_state.hand_over.program.display(), "the service is to be replaced by this program");
                self.node.handle(now, Input::HandOver { lease_ms });
            }
            Err(reason) => self.refuse_hand_over(unusable_refusal(&reason)),
        }
    }

    /// Answers the caller of a hand-over that a request to stop has cancelled.
    pub(crate) fn refuse_pending_hand_over(&mut self) {
        if self.loop_state.hand_over.responder.is_some() {
            self.refuse_hand_over(stopping_refusal());
        }
    }

    fn refuse_hand_over(&mut self, refusal: Refusal) {
        tracing::warn!("the service was not replaced: {}", refusal.message);
        if let Some(responder) = self.loop_state.hand_over.responder.take() {
            drop(responder.send(Err(refusal)));
        }
    }

    /// Advances the hand-over after each iteration of the loop.
    pub(crate) fn advance_hand_over(&mut self, inbox: &Receiver<Event>) {
        let now = self.zone.now();
        if self.loop_state.exit_reason.is_some() {
            return;
        }
        match self.node.hand_over_step(now.boot) {
            HandOverStep::None | HandOverStep::Waiting(_) => {}
            HandOverStep::GivenUp(awaited) => {
                self.node.handle(now, Input::HandOverFailed);
                let message = format!("The service was not replaced: {awaited} in time");
                self.refuse_hand_over(Refusal::new(Win32Code::ERROR_TIMEOUT, message).next("quorate status"));
            }
            HandOverStep::Ready if self.host.has_finished() => {
                self.node.handle(now, Input::HandOverFailed);
                let message = "The service was not replaced: its resources are being taken offline";
                self.refuse_hand_over(Refusal::new(Win32Code::ERROR_INVALID_STATE, message).next("quorate status"));
            }
            HandOverStep::Ready if self.is_log_flushed() => self.hand_over(inbox),
            HandOverStep::Ready => {}
        }
    }

    /// Pauses all I/O and replaces the program (leases 14). From here on nothing is written or sent to the host, unless
    /// the hand-over turns out not to be possible yet.
    fn hand_over(&mut self, inbox: &Receiver<Event>) {
        let Some(host) = self.host.pause() else { return };
        // Handle the host's earlier messages, which are already in the inbox.
        self.step(inbox.try_iter().collect());
        let now = self.zone.now();
        let ready = self.node.hand_over_step(now.boot) == HandOverStep::Ready && self.is_log_flushed();
        if !ready || self.loop_state.exit_reason.is_some() || self.host.has_finished() || !self.host.flush() {
            return self.host.resume(host);
        }
        let heartbeats = self.heartbeats.pause();
        let error = match self.replace_program(&host, &heartbeats) {
            Ok(error) | Err(error) => error,
        };
        heartbeats.resume();
        self.host.resume(host);
        if self.hand_over_assets.stop.is_pending() {
            return; // The loop receives the stop request next and aborts the hand-over.
        }
        self.node.handle(now, Input::HandOverFailed);
        crate::system::systemd_notify::ready("the service was not replaced");
        self.refuse_hand_over(incompatible_refusal(&error));
    }

    /// Executes the next program, so it returns only on failure. `Ok` holds the error of `execve`, after which
    /// everything has been restored.
    fn replace_program(&self, host: &PausedHost, heartbeats: &PausedHeartbeats) -> Result<Error> {
        let input = std::io::stdin().as_fd().try_clone_to_owned()?;
        let assets = &self.hand_over_assets;
        let udp = self.heartbeats.socket();
        let mut descriptors: Vec<(Descriptor, BorrowedFd<'_>)> = vec![
            (Descriptor::Lock, assets.lock.as_fd()),
            (Descriptor::HostSocket, host.socket()),
            (Descriptor::LeasePipe, host.lease()),
            (Descriptor::StandardInput, input.as_fd()),
            (Descriptor::Heartbeats, udp.as_fd()),
            (Descriptor::ClientSocket, assets.client_socket.as_fd()),
            (Descriptor::PeerListener, assets.peer_listener.as_fd()),
        ];
        descriptors.extend(assets.client_listener.as_ref().map(|tcp| (Descriptor::ClientListener, tcp.as_fd())));
        let (kinds, descriptors): (Vec<Descriptor>, Vec<BorrowedFd<'_>>) = descriptors.into_iter().unzip();
        let memory = encode_memory(&self.memory_for_successor(host, heartbeats, &kinds));
        let inheritance = descriptors::pack(&memory, &descriptors)?;
        if self.hand_over_assets.stop.is_pending() {
            return Err(Error::other("the service was asked to stop"));
        }
        crate::system::systemd_notify::reloading();
        tracing::info!("handing over to the next program");
        let error = descriptors::exec_program(&self.loop_state.hand_over.program, &successor_args(), inheritance);
        rustix::stdio::dup2_stdin(&input)?;
        self.host.restore_signals();
        Ok(error)
    }

    fn memory_for_successor(&self, host: &PausedHost, heartbeats: &PausedHeartbeats, kinds: &[Descriptor]) -> Memory {
        let (inheritance, assets) = (self.node.state_for_successor(), &self.hand_over_assets);
        Memory {
            form: FORMAT_VERSION,
            pid: std::process::id(),
            node: assets.me.node.0,
            storage: assets.me.storage,
            cluster_instance: Bytes::copy_from_slice(&assets.instance.0),
            incarnation: assets.incarnation.0,
            release_seed: Bytes::copy_from_slice(&assets.release_seed),
            last_heartbeat: heartbeats.last_sent(),
            applied: inheritance.applied,
            number: inheritance.number,
            until_ns: inheritance.until.0,
            attempts: memory::attempts_to_wire(inheritance.attempts),
            host: Some(Host {
                pid: self.host.pid().get(),
                peers: self.host.peers().to_vec(),
                unread: Bytes::copy_from_slice(host.unread()),
                protocol: self.host.protocol(),
            }),
            descriptors: kinds.iter().map(|kind| i32::from(*kind)).collect(),
            version: model::PRODUCT_VERSION.into(),
        }
    }
}

/// Returns this process's arguments plus the successor flag.
fn successor_args() -> Vec<OsString> {
    let given = std::env::args_os().skip(1).filter(|argument| argument != SUCCESSOR_FLAG);
    given.chain([OsString::from(SUCCESSOR_FLAG)]).collect()
}

fn stopping_refusal() -> Refusal {
    let message = "The service was asked to stop, so it is not replaced by another program";
    Refusal::new(Win32Code::ERROR_INVALID_STATE, message).next("systemctl start quorate")
}

fn disk_refusal(error: &ProbeError) -> Refusal {
    let message = format!("The service was not replaced: {error}; a restart moves the groups to other nodes first");
    Refusal::new(Win32Code::ERROR_INVALID_STATE, message).next("systemctl restart quorate")
}

fn unusable_refusal(reason: &dyn std::fmt::Display) -> Refusal {
    let message = format!(
        "The service cannot be replaced by the installed program: {reason}. Resources keep running under the \
         current program, but a restart may leave this node down"
    );
    Refusal::new(Win32Code::ERROR_REVISION_MISMATCH, message).next("quorate --version")
}

fn incompatible_refusal(reason: &dyn std::fmt::Display) -> Refusal {
    let message = format!(
        "The service cannot be replaced by the installed program: {reason}. Resources keep running under the \
         current program; a restart moves them to other nodes and starts the new one"
    );
    Refusal::new(Win32Code::ERROR_REVISION_MISMATCH, message).next("systemctl restart quorate")
}
