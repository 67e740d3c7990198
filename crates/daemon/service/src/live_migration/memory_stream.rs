//! Tunnels the migration stream from one QEMU to the other over a link between the two services.
//!
//! QEMU notices a lost connection only once it has filled the buffers, which may be after the machine has left. So the
//! source probes with an empty frame, and the target replies with one when its QEMU has accepted all earlier data.

use super::error::MigrationError;
use crate::peers::tunnel::{self, FRAME_QUEUE_CAPACITY};
use bytes::Bytes;
use peer_proto::peer::MachineFrame;
use std::time::Duration;
use tokio::net::{UnixListener, UnixStream};
use tokio::sync::mpsc;
use tokio::time::timeout;
use tokio_stream::Stream;
use tonic::Status;

/// Timeout for the target's confirmation, during which the machine is paused.
const CONFIRM_TIMEOUT: Duration = Duration::from_secs(5);

/// The source's handle to the migration stream.
pub(super) struct MemoryStream {
    /// Weak, so that the stream ends when QEMU closes it.
    frames: mpsc::WeakSender<MachineFrame>,
    /// Closed when the target's response stream ends.
    confirmed: mpsc::Receiver<()>,
}

impl MemoryStream {
    /// Returns the handle and a future that tunnels what QEMU sends to `listener`. The future runs until both ends have
    /// closed, because QEMU waits for its peer to acknowledge all data.
    pub(super) fn outgoing(
        listener: UnixListener,
        frames: mpsc::Sender<MachineFrame>,
        responses: impl Stream<Item = Result<MachineFrame, Status>> + Unpin,
    ) -> (MemoryStream, impl Future<Output = ()>) {
        let (confirm, confirmed) = mpsc::channel(1);
        let stream = MemoryStream { frames: frames.downgrade(), confirmed };
        let tunnel = async move {
            let Ok((memory, _)) = listener.accept().await else { return };
            let (reader, writer) = memory.into_split();
            let data = frame_data(move || _ = confirm.try_send(()));
            tokio::join!(tunnel::send(reader, frames, frame), tunnel::receive(responses, writer, data));
        };
        (stream, tunnel)
    }

    pub(super) fn is_lost(&self) -> bool {
        self.confirmed.is_closed()
    }

    /// Checks that the target is still receiving.
    pub(super) async fn confirm(&mut self) -> Result<(), MigrationError> {
        let probe = async {
            self.frames.upgrade()?.send(MachineFrame::default()).await.ok()?;
            self.confirmed.recv().await
        };
        let confirmed = timeout(CONFIRM_TIMEOUT, probe).await.map_err(|_| MigrationError::NoResponse)?;
        confirmed.ok_or(MigrationError::ConnectionLost)
    }
}

/// Returns the target's response stream and a future that feeds `frames` into its QEMU.
pub(super) fn incoming(
    memory: UnixStream,
    frames: impl Stream<Item = Result<MachineFrame, Status>> + Unpin,
) -> (mpsc::Receiver<Result<MachineFrame, Status>>, impl Future<Output = ()>) {
    let (responses, receiver) = mpsc::channel(FRAME_QUEUE_CAPACITY);
    let weak_responses = responses.downgrade();
    let confirm = move || _ = weak_responses.upgrade().map(|responses| responses.try_send(Ok(MachineFrame::default())));
    let tunnel = async move {
        let (reader, writer) = memory.into_split();
        tokio::join!(
            tunnel::receive(frames, writer, frame_data(confirm)),
            tunnel::send(reader, responses, |data| Ok(frame(data)))
        );
    };
    (receiver, tunnel)
}

fn frame(data: Bytes) -> MachineFrame {
    MachineFrame { data, ..MachineFrame::default() }
}

/// Returns a function that extracts the data of a frame, and calls `on_empty` for an empty one.
fn frame_data(on_empty: impl Fn()) -> impl Fn(MachineFrame) -> Bytes {
    move |frame| {
        if frame.data.is_empty() {
            on_empty();
        }
        frame.data
    }
}
