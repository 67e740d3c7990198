//! The way of the memory from one QEMU to the other, by a link between the two services.
//!
//! QEMU notices that its way is lost only when it writes more than the buffers take, and that may be after the machine has left. So the source asks
//! with a frame that has no data, and the target answers with another one when its QEMU has taken everything before it.

use crate::peers::tunnel::{self, FRAME_QUEUE_CAPACITY};
use bytes::Bytes;
use peer_proto::peer::MachineFrame;
use std::time::Duration;
use tokio::net::{UnixListener, UnixStream};
use tokio::sync::mpsc;
use tokio::time::timeout;
use tokio_stream::Stream;
use tonic::Status;

pub(super) const CONNECTION_LOST: &str = "the connection to the other node was lost";
pub(super) const NO_RESPONSE: &str = "the other node does not answer";
/// For the answer of the target, while the machine stands still.
const CONFIRM_TIMEOUT: Duration = Duration::from_secs(5);

/// What the source knows of it.
pub(super) struct MemoryStream {
    /// Does not keep the way open when QEMU has closed it.
    frames: mpsc::WeakSender<MachineFrame>,
    /// Closed when the target says no more.
    confirmed: mpsc::Receiver<()>,
}

impl MemoryStream {
    /// With the work of carrying what QEMU sends to `listener`. That lasts until both ends have closed the way: QEMU waits for the other one to say that it
    /// has everything.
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

    /// Whether the target still takes the memory.
    pub(super) async fn confirm(&mut self) -> Result<(), String> {
        let probe = async {
            self.frames.upgrade()?.send(MachineFrame::default()).await.ok()?;
            self.confirmed.recv().await
        };
        Ok(timeout(CONFIRM_TIMEOUT, probe).await.map_err(|_| NO_RESPONSE)?.ok_or(CONNECTION_LOST)?)
    }
}

/// The answers of the target, with the work of carrying the frames into its QEMU.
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

/// Takes the data out of a frame, and calls `without` for one that has none.
fn frame_data(on_empty: impl Fn()) -> impl Fn(MachineFrame) -> Bytes {
    move |frame| {
        if frame.data.is_empty() {
            on_empty();
        }
        frame.data
    }
}
