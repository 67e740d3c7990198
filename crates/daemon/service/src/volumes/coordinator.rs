//! Coordinator side of a shared volume: passes the requests of all nodes, including this one, to the local kernel's
//! server.

use super::groups::GroupKeeper;
use super::mount::blocking;
use super::{VolumeFrame, Volumes};
use crate::peers::tunnel::{FRAME_QUEUE_CAPACITY, read};
use crate::system::clock::boot_time;
use model::{Guid, Incarnation, NodeId, ResourceId, Win32Code};
use proto::client::ControlResourceRequest;
use resource_schema::CHECK_DISK;
use shared_volume::ReplyScanner;
use std::future::pending;
use tokio::io::AsyncWriteExt;
use tokio::net::TcpStream;
use tokio::net::tcp::{OwnedReadHalf, OwnedWriteHalf};
use tokio::sync::mpsc;
use tokio_stream::{Stream, StreamExt};
use tonic::Status;
use transport::VolumeResponses;

impl Volumes {
    /// Serves a node's connection, and returns once the server has accepted it. `from` is already authenticated.
    pub async fn serve<S>(&self, from: NodeId, mut frames: S) -> Result<VolumeResponses, Status>
    where
        S: Stream<Item = Result<VolumeFrame, Status>> + Send + Unpin + 'static,
    {
        let first = frames.next().await.ok_or_else(|| Status::invalid_argument("the request names no volume"))??;
        let id =
            first.resource.as_ref().try_into().map_err(|_| Status::invalid_argument("the id is not 16 bytes long"))?;
        let volume = ResourceId(Guid(id));
        self.fence.reached(first.index).await;
        let coordinator = self.api.router.latest.get().state.coordinator(volume);
        let Some((_, attempt)) = coordinator.filter(|(node, _)| *node == self.api.me()) else {
            return Err(Status::unavailable("this node does not serve the volume"));
        };
        let place = self.place(volume);
        let unavailable = |error: std::io::Error| Status::unavailable(error.to_string());
        let server = blocking(move || shared_volume::connect(&place)).await.map_err(unavailable)?;
        server.set_nonblocking(true).and_then(|()| server.set_nodelay(true)).map_err(unavailable)?;
        let (reader, writer) = TcpStream::from_std(server).map_err(unavailable)?.into_split();
        let (responses, receiver) = mpsc::channel(FRAME_QUEUE_CAPACITY);
        let volumes = self.clone();
        let relay = async move {
            tokio::select! {
                () = volumes.forward_requests(frames, volumes.group_keeper(volume, attempt), writer) => {}
                () = volumes.forward_responses(volume, reader, responses) => {}
                () = volumes.replaced(volume) => {}
            }
        };
        let member = (from, Incarnation(first.incarnation));
        match self.fence.admit(member, relay) {
            true => Ok(receiver),
            false => Err(Status::unavailable("this incarnation of the node is not a member")),
        }
    }

    /// Resolves when another node serves the volume. The server here can outlive that if it has lost its disk.
    async fn replaced(&self, volume: ResourceId) {
        let mut latest = self.api.router.latest.clone();
        while latest.get().state.coordinator(volume).is_none_or(|(node, _)| node == self.api.me())
            && latest.changed().await
        {}
    }

    /// Forwards requests to the server. The sender of a frame knew of all removals up to its index and may already run
    /// the groups of those nodes, so they are fenced first.
    async fn forward_requests(
        &self,
        mut frames: impl Stream<Item = Result<VolumeFrame, Status>> + Unpin,
        mut groups: GroupKeeper,
        mut server: OwnedWriteHalf,
    ) {
        while let Some(Ok(frame)) = frames.next().await {
            self.fence.reached(frame.index).await;
            if groups.prepare_for(&frame).await.is_err() || server.write_all(&frame.data).await.is_err() {
                return;
            }
        }
    }

    /// Forwards the server's responses while this node holds its lease. Without one, another node may serve the volume
    /// by now, so a disk error here is not a valid response. Neither is an error caused by losing the disk: another
    /// node will serve the volume, and the request is resent there.
    async fn forward_responses(
        &self,
        volume: ResourceId,
        mut server: OwnedReadHalf,
        responses: mpsc::Sender<Result<VolumeFrame, Status>>,
    ) {
        let mut inspector = ReplyScanner::default();
        while let Some(data) = read(&mut server).await {
            if inspector.scan(&data) && !self.has_disk(volume).await {
                return pending().await;
            }
            let frame = VolumeFrame { data, ..VolumeFrame::default() };
            if self.api.contacts.lease_until() <= boot_time() || responses.send(Ok(frame)).await.is_err() {
                return;
            }
        }
    }

    /// Checks with the disk resource that this node still has the disk. If not, the resource fails at once.
    async fn has_disk(&self, volume: ResourceId) -> bool {
        let request = ControlResourceRequest {
            resource: volume.to_string(),
            code: CHECK_DISK,
            ..ControlResourceRequest::default()
        };
        self.api.router.controls.control(&request, None).await.code == Win32Code::ERROR_SUCCESS.number()
    }
}
