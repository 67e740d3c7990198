//! Live migration of a libvirt domain (docs/decisions/0024-libvirt.md). The source's libvirt talks to the target's
//! through the link between the services, and sends the memory the same way.
//!
//! libvirt would complete the migration by itself. So the source holds back its last request, which lets the target
//! keep the domain, until the move can no longer be cancelled. If the link closes before that, the target discards
//! the domain and the source resumes it.

use super::LiveMigrations;
use super::error::MigrationError;
use crate::peers::tunnel;
use bytes::{Bytes, BytesMut};
use cluster_state::runtime::Migration;
use libvirt::migration::{DAEMON_SOCKETS, Stage, StageFile};
use libvirt::{ChildProcesses, Definition, Partition, Virsh, rpc};
use model::{Attempt, ResourceId, Value};
use peer_proto::peer::MachineFrame;
use resource_schema::Start;
use resource_schema::types::libvirt_domain::{DOMAIN_XML, LIBVIRT_DOMAIN};
use std::convert::Infallible;
use std::future::pending;
use std::pin::pin;
use std::time::Duration;
use tokio::io::{AsyncRead, AsyncReadExt};
use tokio::net::{UnixListener, UnixStream};
use tokio::sync::{mpsc, oneshot};
use tokio::time::{sleep, timeout};
use tonic::Streaming;

/// Name of the socket, in the resource's directory, at which the source's libvirt reaches the target's.
const SOCKET: &str = "libvirt";
const COMMAND_TIMEOUT: Duration = Duration::from_secs(10);
/// Time that the target gets to keep the domain. After that the link is closed, and the domain resumes on the source.
const FINISH_TIMEOUT: Duration = Duration::from_secs(10);
/// Time that libvirt gets to end or resume the domain after the link has closed.
const CLEANUP_TIMEOUT: Duration = Duration::from_secs(50);
/// Maximum payload of a frame. libvirt sends memory in smaller messages.
const FRAME_BYTES: usize = 512 * 1024;

pub(super) fn is_domain(start: &Start) -> bool {
    model::fold::equals(&start.type_name, LIBVIRT_DOMAIN)
}

/// Makes the host check the domain that arrives, which may have other devices than the stored one.
pub(super) fn replace_xml(start: &mut Start, xml: &str) {
    start.properties.retain(|(name, _)| !name.eq_ignore_ascii_case(DOMAIN_XML));
    start.properties.push((DOMAIN_XML.to_owned(), Value::Sz(xml.to_owned())));
}

/// Connects to this node's libvirt.
pub(super) async fn connect() -> Result<UnixStream, MigrationError> {
    let [own_daemon, libvirtd] = DAEMON_SOCKETS;
    match UnixStream::connect(own_daemon).await {
        Err(_) => UnixStream::connect(libvirtd).await.map_err(|error| MigrationError::file(libvirtd.as_ref(), error)),
        Ok(connected) => Ok(connected),
    }
}

/// Tells the resource host, when dropped, that it need not wait for the switchover any more.
struct SourceStage(StageFile);

impl Drop for SourceStage {
    fn drop(&mut self) {
        self.0.clear(Stage::Switchover);
    }
}

impl LiveMigrations {
    pub(super) fn stage_file(&self, id: ResourceId, attempt: Attempt) -> StageFile {
        StageFile::new(&self.socket_directory(id), attempt)
    }

    /// Migrates the domain. Dropping the future closes the link, which cancels the migration.
    pub(super) async fn copy_domain(&self, start: &Start, migration: Migration) -> Result<Infallible, MigrationError> {
        let (id, directory) = (start.resource, self.socket_directory(start.resource));
        let at_target = self.definition_at_target(start, migration).await?;
        let socket = directory.join(SOCKET);
        // Remove the socket of an earlier copy.
        drop(std::fs::remove_file(&socket));
        let listener = UnixListener::bind(&socket).map_err(|error| MigrationError::file(&socket, error))?;
        let (frames, responses) = self.connect_to_target(id, migration, at_target.xml().to_owned()).await?;
        let stage = SourceStage(self.stage_file(id, migration.attempt));
        let (virsh, file) = (Virsh { programs: ChildProcesses, timeout: Duration::MAX }, directory.join("target.xml"));
        let mut migrating = pin!(virsh.migrate(&at_target, &socket, &file));
        let switch_over = async {
            stage.0.set(Stage::Switchover)?;
            self.begin_switchover(id, migration).await;
            Ok(())
        };
        let migrated = tokio::select! {
            migrated = &mut migrating => migrated,
            relayed = relay(listener, frames, responses, switch_over) => {
                relayed?;
                timeout(CLEANUP_TIMEOUT, migrating).await.map_err(|_| MigrationError::ConnectionLost)?
            }
        };
        drop(std::fs::remove_file(&socket));
        migrated?;
        stage.0.set(Stage::HandedOver)?;
        self.report_copy_result(id, migration, "").await;
        pending().await
    }

    /// Returns the XML of the running domain, with the partition of its next attempt.
    async fn definition_at_target(&self, start: &Start, migration: Migration) -> Result<Definition, MigrationError> {
        let stored = Definition::parse(start.text(DOMAIN_XML))?;
        let live = Virsh { programs: ChildProcesses, timeout: COMMAND_TIMEOUT }.live_definition(stored.uuid()).await?;
        if live.has_emulated_tpm() {
            return Err(MigrationError::EmulatedTpm);
        }
        let incarnation = self.api.router.latest.get().state.active_incarnation(migration.to);
        let incarnation = incarnation.ok_or(MigrationError::NoResponse)?;
        let live = live.with_device_paths(|path| libvirt::devices::stable_path(path).or_else(|_| Ok(path.into())))?;
        Ok(live.for_launch(&Partition::new(start.resource, incarnation, migration.attempt.next()))?)
    }
}

/// Carries one connection of libvirt to the target. Returns when it is closed.
async fn relay(
    listener: UnixListener,
    frames: mpsc::Sender<MachineFrame>,
    responses: Streaming<MachineFrame>,
    switch_over: impl Future<Output = Result<(), MigrationError>>,
) -> Result<(), MigrationError> {
    let (reader, writer) = accept_privileged(listener).await?.into_split();
    let (released, is_released) = oneshot::channel();
    let hold = async {
        switch_over.await?;
        let _ = released.send(());
        Ok(())
    };
    tokio::select! {
        sent = send_requests(reader, frames, hold) => sent,
        () = tunnel::receive(responses, writer, |frame| frame.data) => Ok(()),
        () = async { drop(is_released.await); sleep(FINISH_TIMEOUT).await } => Ok(()),
    }
}

/// Accepts only root and the service's own user, because the connection controls the libvirt of another node.
async fn accept_privileged(listener: UnixListener) -> Result<UnixStream, MigrationError> {
    loop {
        let (stream, _) = listener.accept().await.map_err(MigrationError::Connect)?;
        if stream.peer_cred().is_ok_and(|peer| [0, rustix::process::geteuid().as_raw()].contains(&peer.uid())) {
            return Ok(stream);
        }
    }
}

/// Sends libvirt's messages until either side closes. The one that finishes the migration waits for `hold`.
async fn send_requests(
    mut from: impl AsyncRead + Unpin,
    frames: mpsc::Sender<MachineFrame>,
    hold: impl Future<Output = Result<(), MigrationError>>,
) -> Result<(), MigrationError> {
    let mut hold = Some(hold);
    while let Some(mut message) = read_message(&mut from).await {
        if let Some(hold) = hold.take_if(|_| rpc::finishes_migration(&message)) {
            hold.await?;
        }
        while !message.is_empty() {
            let data = message.split_to(message.len().min(FRAME_BYTES));
            if frames.send(MachineFrame { data, ..MachineFrame::default() }).await.is_err() {
                return Ok(());
            }
        }
    }
    Ok(())
}

async fn read_message(from: &mut (impl AsyncRead + Unpin)) -> Option<Bytes> {
    let mut start = [0; rpc::LENGTH_BYTES];
    from.read_exact(&mut start).await.ok()?;
    let mut message = BytesMut::zeroed(rpc::message_length(start)?);
    message[..start.len()].copy_from_slice(&start);
    from.read_exact(&mut message[start.len()..]).await.ok()?;
    Some(message.freeze())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn request(procedure: u32) -> Vec<u8> {
        [32, 0x2000_8086, 1, procedure, 0, 9, 0, 0].into_iter().flat_map(u32::to_be_bytes).collect()
    }

    /// Returns what reaches the target of a request to prepare and one to finish.
    async fn sent(hold: Result<(), MigrationError>) -> Vec<Bytes> {
        let (frames, mut receiver) = mpsc::channel(4);
        let requests = [request(304), request(306)].concat();
        drop(send_requests(&requests[..], frames, async { hold }).await);
        std::iter::from_fn(|| receiver.try_recv().ok()).map(|frame| frame.data).collect()
    }

    #[tokio::test]
    async fn target_is_told_to_finish_only_after_the_switchover() {
        assert_eq!(sent(Ok(())).await, [request(304), request(306)]);
        assert_eq!(sent(Err(MigrationError::ConnectionLost)).await, [request(304)]);
    }
}
