//! The way from this node's kernel to the coordinator. When another node becomes it, the connection of the kernel is closed: it makes a new one, which
//! waits here until the volume is served again, and says once more what was not answered.

use super::Volumes;
use crate::carried::{self, FRAMES};
use crate::published::Latest;
use bytes::Bytes;
use model::{Attempt, NodeId, ResourceId};
use peer_proto::peer::VolumeFrame;
use std::pin::Pin;
use std::time::Duration;
use tokio::net::TcpStream;
use tokio::sync::mpsc;
use tokio::time::{sleep, timeout};
use tokio_stream::wrappers::ReceiverStream;
use tokio_stream::{Stream, StreamExt};
use tonic::Status;

/// A coordinator that has not answered by then is asked again.
const ANSWER_LIMIT: Duration = Duration::from_secs(2);
const ASK_AGAIN: Duration = Duration::from_millis(50);

type Answers = Pin<Box<dyn Stream<Item = Result<VolumeFrame, Status>> + Send>>;

impl Volumes {
    /// Ends with the connection.
    pub(super) async fn carry(self, volume: ResourceId, kernel: TcpStream) {
        // The kernel waits for each answer.
        drop(kernel.set_nodelay(true));
        let (coordinator, frames, answers) = self.open(volume).await;
        let (said, heard) = kernel.into_split();
        // The index is read after the data: its sender had seen no more.
        let frame = |data| VolumeFrame { index: self.applied(), data, ..VolumeFrame::default() };
        tokio::select! {
            () = carried::send(said, frames, frame) => {}
            () = carried::hear(answers, heard, |frame| frame.data) => {}
            () = self.other_coordinator(volume, coordinator) => {}
        }
    }

    /// Until one has taken the connection.
    async fn open(&self, volume: ResourceId) -> ((NodeId, Attempt), mpsc::Sender<VolumeFrame>, Answers) {
        loop {
            let coordinator = self.coordinator(volume).await;
            match timeout(ANSWER_LIMIT, self.ask(volume, coordinator.0)).await {
                Ok(Ok((frames, answers))) => return (coordinator, frames, answers),
                Ok(Err(status)) => {
                    tracing::debug!(%volume, "the coordinator takes no connection: {}", status.message())
                }
                Err(_) => {}
            }
            sleep(ASK_AGAIN).await;
        }
    }

    async fn ask(&self, volume: ResourceId, node: NodeId) -> Result<(mpsc::Sender<VolumeFrame>, Answers), Status> {
        let (frames, outgoing) = mpsc::channel(FRAMES);
        let first = VolumeFrame {
            resource: Bytes::copy_from_slice(&volume.0.0),
            incarnation: self.api.incarnation.0,
            index: self.applied(),
            data: Bytes::new(),
        };
        // There is room for it.
        drop(frames.try_send(first));
        let outgoing = ReceiverStream::new(outgoing);
        let answers: Answers = match node == self.api.me() {
            true => Box::pin(ReceiverStream::new(self.serve(node, outgoing.map(Ok)).await?)),
            false => Box::pin(self.api.router.forwarder.carry_volume(node, outgoing).await?),
        };
        Ok((frames, answers))
    }

    pub(super) fn applied(&self) -> u64 {
        self.api.router.latest.get().state.index()
    }

    /// Waits until there is one.
    pub(super) async fn coordinator(&self, volume: ResourceId) -> (NodeId, Attempt) {
        let mut latest = self.api.router.latest.clone();
        loop {
            if let Some(coordinator) = latest.get().state.coordinator(volume) {
                return coordinator;
            }
            if !latest.changed().await {
                // The service ends.
                std::future::pending::<()>().await;
            }
        }
    }

    /// Ends when another node serves the volume, or the same one in another attempt. One that stops in order answers what it has begun, and closes
    /// the connection itself.
    async fn other_coordinator(&self, volume: ResourceId, known: (NodeId, Attempt)) {
        let mut latest = self.api.router.latest.clone();
        let is_known = |latest: &Latest| latest.get().state.coordinator(volume).is_none_or(|now| now == known);
        while is_known(&latest) && latest.changed().await {}
    }
}
