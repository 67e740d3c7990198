//! Target side of a live migration. The resource host starts an empty QEMU, and this module feeds it the incoming
//! memory.

use super::error::MigrationError;
use super::{
    LiveMigrations, compatibility, connect_qmp, domain, enable_capabilities, memory_stream, migrate_command,
    send_best_effort,
};
use host_proto::start_to_wire;
use libvirt::migration::Stage;
use model::{Attempt, Guid, NodeId, ResourceId};
use os::PinnedPath;
use peer_proto::peer::MachineFrame;
use resource_types::MACHINE_MEMORY;
use std::time::Duration;
use tokio::net::UnixStream;
use tokio::time::timeout;
use tokio_stream::{Stream, StreamExt};
use tonic::Status;
use transport::MachineResponses;

/// Timeout for this node to catch up with the source's applied index.
const CATCH_UP_TIMEOUT: Duration = Duration::from_secs(5);
const QUIT: &str = r#"{"execute":"quit"}"#;

impl LiveMigrations {
    /// Accepts an incoming migration, and returns when QEMU is ready for it. `from` is already authenticated.
    pub async fn receive<S>(&self, from: NodeId, mut frames: S) -> Result<MachineResponses, Status>
    where
        S: Stream<Item = Result<MachineFrame, Status>> + Send + Unpin + 'static,
    {
        let first = frames.next().await.ok_or_else(|| Status::invalid_argument("the request names no machine"))??;
        let id =
            first.resource.as_ref().try_into().map_err(|_| Status::invalid_argument("the id is not 16 bytes long"))?;
        let (id, attempt, me) = (ResourceId(Guid(id)), Attempt(first.attempt), self.api.me());
        drop(timeout(CATCH_UP_TIMEOUT, self.wait_until(|state| state.index() >= first.index)).await);
        let start = self.api.router.latest.get().state.incoming_migration(id, from, attempt, me);
        let mut start = start.ok_or_else(|| Status::failed_precondition("the machine is not expected here"))?;
        if domain::is_domain(&start) {
            domain::replace_xml(&mut start, &first.needs);
        }
        let prepared = self.api.router.controls.prepare_receive(start_to_wire(&start)).await;
        prepared.map_err(|error| Status::failed_precondition(error.to_string()))?;
        let connected = match domain::is_domain(&start) {
            true => domain::connect().await,
            false => self.start_incoming(id, &first.needs, start.text("Options")).await,
        };
        match connected {
            Ok(memory) => {
                let (responses, tunnel) = memory_stream::incoming(memory, frames);
                let migrations = self.clone();
                tokio::spawn(async move {
                    tunnel.await;
                    migrations.discard_unless_migrated(id, attempt).await;
                });
                Ok(responses)
            }
            Err(why) => {
                self.discard(id, attempt).await;
                Err(Status::failed_precondition(why.to_string()))
            }
        }
    }

    /// Checks that this node meets the machine's requirements, and connects to the waiting QEMU.
    async fn start_incoming(
        &self,
        id: ResourceId,
        requirements: &str,
        options: &str,
    ) -> Result<UnixStream, MigrationError> {
        let directory = self.socket_directory(id);
        let socket = directory.join(MACHINE_MEMORY);
        let mut qmp = connect_qmp(&directory).await?;
        compatibility::check(requirements, options, &mut qmp).await?;
        // The source keeps the disks until the machine resumes here.
        qmp.execute(&enable_capabilities(&["late-block-activate", "return-path"]))
            .await
            .map_err(MigrationError::qmp)?;
        qmp.execute(&migrate_command("migrate-incoming", &socket)).await.map_err(MigrationError::qmp)?;
        // QEMU's user has made the socket, and could put a link to another one in its place.
        let held =
            PinnedPath::resolve(&socket).and_then(|pinned| pinned.hold_socket()).map_err(MigrationError::Connect)?;
        UnixStream::connect(held.path()).await.map_err(MigrationError::Connect)
    }

    /// Stops the waiting QEMU unless an attempt has started here, which has resumed or replaced it. So this never stops
    /// a running machine.
    async fn discard_unless_migrated(&self, id: ResourceId, attempt: Attempt) {
        let me = self.api.me();
        self.wait_until(|state| !state.expects_migration(id, attempt, me)).await;
        if !self.api.router.latest.get().state.may_run_on(id, me) {
            self.discard(id, attempt).await;
        }
    }

    /// Ends what waits for the migration of `attempt`. The resource host kills a domain that is no longer expected.
    async fn discard(&self, id: ResourceId, attempt: Attempt) {
        self.stage_file(id, attempt.next()).clear(Stage::Incoming);
        send_best_effort(&self.socket_directory(id), QUIT).await;
    }
}
