//! The node to which the machine goes. Its resource host starts a QEMU that runs nothing, and this brings the memory there.

use super::{Machines, by_way_of, capabilities, converse, needs, order, way};
use host_proto::start_to_wire;
use model::{Attempt, Guid, NodeId, ResourceId};
use peer_proto::peer::MachineFrame;
use resource_types::MACHINE_MEMORY;
use std::time::Duration;
use tokio::net::UnixStream;
use tokio::time::timeout;
use tokio_stream::{Stream, StreamExt};
use tonic::Status;
use transport::MachineAnswers;

/// Until this node has applied what the other one had.
const STATE_LIMIT: Duration = Duration::from_secs(5);
const QUIT: &str = r#"{"execute":"quit"}"#;

impl Machines {
    /// Answers when the machine can come. `from` has proved its identity.
    pub async fn receive<S>(&self, from: NodeId, mut frames: S) -> Result<MachineAnswers, Status>
    where
        S: Stream<Item = Result<MachineFrame, Status>> + Send + Unpin + 'static,
    {
        let first = frames.next().await.ok_or_else(|| Status::invalid_argument("it is not said which machine"))??;
        let id = first.resource.as_ref().try_into().map_err(|_| Status::invalid_argument("an id has 16 bytes"))?;
        let (id, attempt, me) = (ResourceId(Guid(id)), Attempt(first.attempt), self.api.me());
        drop(timeout(STATE_LIMIT, self.until(|state| state.index() >= first.index)).await);
        let start = self.api.router.latest.get().state.incoming(id, from, attempt, me);
        let start = start.ok_or_else(|| Status::failed_precondition("the machine is not expected here"))?;
        self.api.router.controls.receive(start_to_wire(&start)).await.map_err(Status::failed_precondition)?;
        match self.open(id, &first.needs, start.text("Options")).await {
            Ok(memory) => {
                let (answers, carrying) = way::into(memory, frames);
                let machines = self.clone();
                tokio::spawn(async move {
                    carrying.await;
                    machines.discard_unless_it_came(id, attempt).await;
                });
                Ok(answers)
            }
            Err(why) => {
                order(&self.folder(id), QUIT).await;
                Err(Status::failed_precondition(why))
            }
        }
    }

    /// The way into the QEMU that waits, if this node has what the machine needs.
    async fn open(&self, id: ResourceId, needs: &str, options: &str) -> Result<UnixStream, String> {
        let folder = self.folder(id);
        let socket = folder.join(MACHINE_MEMORY);
        let mut machine = converse(&folder).await?;
        needs::check(needs, options, &mut machine).await?;
        // The disks stay with the source until the machine goes on here.
        machine.ask(&capabilities(&["late-block-activate", "return-path"])).await?;
        machine.ask(&by_way_of("migrate-incoming", &socket)).await?;
        UnixStream::connect(&socket).await.map_err(|error| error.to_string())
    }

    /// Nothing may run here of what belongs to another node, so nothing that runs is ended.
    async fn discard_unless_it_came(&self, id: ResourceId, attempt: Attempt) {
        let me = self.api.me();
        self.until(|state| !state.is_expected(id, attempt, me)).await;
        if !self.api.router.latest.get().state.is_owned_by(id, me) {
            order(&self.folder(id), QUIT).await;
        }
    }
}
