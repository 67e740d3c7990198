//! Relays the kernel's connection for a shared volume to the coordinator. When the coordinator changes, the connection
//! is closed. The kernel then reconnects, waits here until the volume is served again, and resends its unanswered
//! requests.

use super::Volumes;
use super::groups::GroupFinder;
use crate::peers::tunnel::{self, FRAME_QUEUE_CAPACITY};
use crate::runtime::published_state::StateReader;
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

/// Timeout for the coordinator to accept a connection, after which it is tried again.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(2);
const RETRY_INTERVAL: Duration = Duration::from_millis(50);

type ResponseStream = Pin<Box<dyn Stream<Item = Result<VolumeFrame, Status>> + Send>>;

impl Volumes {
    /// Relays one kernel connection until it closes.
    pub(super) async fn relay(self, volume: ResourceId, kernel: TcpStream) {
        // The kernel waits for each response, so small writes must not be delayed.
        drop(kernel.set_nodelay(true));
        let (coordinator, frames, responses) = self.connect_with_retries(volume).await;
        let (mut reader, writer) = kernel.into_split();
        let send = async {
            let mut groups = GroupFinder::default();
            while let Some(data) = tunnel::read(&mut reader).await {
                let user_groups = groups.find(&data).await;
                // Read the index after the data, so that it covers everything that the sender of the data can have seen.
                let frame = VolumeFrame { index: self.applied_index(), data, user_groups, ..VolumeFrame::default() };
                if frames.send(frame).await.is_err() {
                    return;
                }
            }
        };
        tokio::select! {
            () = send => {}
            () = tunnel::receive(responses, writer, |frame| frame.data) => {}
            () = self.wait_for_coordinator_change(volume, coordinator) => {}
        }
    }

    /// Retries until a coordinator accepts the connection.
    async fn connect_with_retries(
        &self,
        volume: ResourceId,
    ) -> ((NodeId, Attempt), mpsc::Sender<VolumeFrame>, ResponseStream) {
        loop {
            let coordinator = self.wait_for_coordinator(volume).await;
            match timeout(CONNECT_TIMEOUT, self.connect(volume, coordinator.0)).await {
                Ok(Ok((frames, responses))) => return (coordinator, frames, responses),
                Ok(Err(status)) => {
                    tracing::debug!(%volume, "the coordinator refused the connection: {}", status.message())
                }
                Err(_) => {}
            }
            sleep(RETRY_INTERVAL).await;
        }
    }

    async fn connect(
        &self,
        volume: ResourceId,
        node: NodeId,
    ) -> Result<(mpsc::Sender<VolumeFrame>, ResponseStream), Status> {
        let (frames, outgoing) = mpsc::channel(FRAME_QUEUE_CAPACITY);
        let first = VolumeFrame {
            resource: Bytes::copy_from_slice(&volume.0.0),
            incarnation: self.api.incarnation.0,
            index: self.applied_index(),
            ..VolumeFrame::default()
        };
        // The channel is new, so it has capacity.
        drop(frames.try_send(first));
        let outgoing = ReceiverStream::new(outgoing);
        let responses: ResponseStream = match node == self.api.me() {
            true => Box::pin(ReceiverStream::new(self.serve(node, outgoing.map(Ok)).await?)),
            false => Box::pin(self.api.router.links.tunnel_volume(node, outgoing).await?),
        };
        Ok((frames, responses))
    }

    pub(super) fn applied_index(&self) -> u64 {
        self.api.router.latest.get().state.index()
    }

    /// Waits until the volume has a coordinator.
    pub(super) async fn wait_for_coordinator(&self, volume: ResourceId) -> (NodeId, Attempt) {
        let mut latest = self.api.router.latest.clone();
        loop {
            if let Some(coordinator) = latest.get().state.coordinator(volume) {
                return coordinator;
            }
            if !latest.changed().await {
                // The service is stopping.
                std::future::pending::<()>().await;
            }
        }
    }

    /// Returns when another node serves the volume, or the same node in another attempt. A coordinator that stops
    /// cleanly finishes its pending requests and closes the connection itself.
    async fn wait_for_coordinator_change(&self, volume: ResourceId, known: (NodeId, Attempt)) {
        let mut latest = self.api.router.latest.clone();
        let is_known = |latest: &StateReader| latest.get().state.coordinator(volume).is_none_or(|now| now == known);
        while is_known(&latest) && latest.changed().await {}
    }
}
