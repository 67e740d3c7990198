//! The way of the memory from one QEMU to the other, by a link between the two services.
//!
//! QEMU notices that its way is lost only when it writes more than the buffers take, and that may be after the machine has left. So the source asks
//! with a frame that has no data, and the target answers with another one when its QEMU has taken everything before it.

use crate::carried::{self, FRAMES};
use bytes::Bytes;
use peer_proto::peer::MachineFrame;
use std::time::Duration;
use tokio::net::{UnixListener, UnixStream};
use tokio::sync::mpsc;
use tokio::time::timeout;
use tokio_stream::Stream;
use tonic::Status;

pub(super) const LOST: &str = "the connection to the other node was lost";
pub(super) const NO_ANSWER: &str = "the other node does not answer";
/// For the answer of the target, while the machine stands still.
const CONFIRM_LIMIT: Duration = Duration::from_secs(5);

/// What the source knows of it.
pub(super) struct Way {
    /// Does not keep the way open when QEMU has closed it.
    frames: mpsc::WeakSender<MachineFrame>,
    /// Closed when the target says no more.
    confirmed: mpsc::Receiver<()>,
}

impl Way {
    /// With the work of carrying what QEMU sends to `listener`. That lasts until both ends have closed the way: QEMU waits for the other one to say that it
    /// has everything.
    pub(super) fn out_of(
        listener: UnixListener,
        frames: mpsc::Sender<MachineFrame>,
        answers: impl Stream<Item = Result<MachineFrame, Status>> + Unpin,
    ) -> (Way, impl Future<Output = ()>) {
        let (confirm, confirmed) = mpsc::channel(1);
        let way = Way { frames: frames.downgrade(), confirmed };
        let carrying = async move {
            let Ok((memory, _)) = listener.accept().await else { return };
            let (said, heard) = memory.into_split();
            let data = data_or(move || _ = confirm.try_send(()));
            tokio::join!(carried::send(said, frames, frame), carried::hear(answers, heard, data));
        };
        (way, carrying)
    }

    pub(super) fn is_lost(&self) -> bool {
        self.confirmed.is_closed()
    }

    /// Whether the target still takes the memory.
    pub(super) async fn confirm(&mut self) -> Result<(), String> {
        let asking = async {
            self.frames.upgrade()?.send(MachineFrame::default()).await.ok()?;
            self.confirmed.recv().await
        };
        Ok(timeout(CONFIRM_LIMIT, asking).await.map_err(|_| NO_ANSWER)?.ok_or(LOST)?)
    }
}

/// The answers of the target, with the work of carrying the frames into its QEMU.
pub(super) fn into(
    memory: UnixStream,
    frames: impl Stream<Item = Result<MachineFrame, Status>> + Unpin,
) -> (mpsc::Receiver<Result<MachineFrame, Status>>, impl Future<Output = ()>) {
    let (answers, receiver) = mpsc::channel(FRAMES);
    let while_qemu_listens = answers.downgrade();
    let confirm = move || _ = while_qemu_listens.upgrade().map(|answers| answers.try_send(Ok(MachineFrame::default())));
    let carrying = async move {
        let (said, heard) = memory.into_split();
        tokio::join!(
            carried::hear(frames, heard, data_or(confirm)),
            carried::send(said, answers, |data| Ok(frame(data)))
        );
    };
    (receiver, carrying)
}

fn frame(data: Bytes) -> MachineFrame {
    MachineFrame { data, ..MachineFrame::default() }
}

/// Takes the data out of a frame, and calls `without` for one that has none.
fn data_or(without: impl Fn()) -> impl Fn(MachineFrame) -> Bytes {
    move |frame| {
        if frame.data.is_empty() {
            without();
        }
        frame.data
    }
}
