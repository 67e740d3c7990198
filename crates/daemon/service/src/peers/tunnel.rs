//! A socket of this machine whose bytes go to another node and come from there, in frames on a link.

use bytes::{Bytes, BytesMut};
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use tokio::sync::mpsc;
use tokio_stream::{Stream, StreamExt};
use tonic::Status;

/// Data of one frame: as much as the kernels write to a shared volume at once, with their words about it.
const FRAME_BYTES: usize = 640 * 1024;
/// Frames that wait for the next one on their way.
pub const FRAME_QUEUE_CAPACITY: usize = 4;

/// `None` at the end.
pub async fn read(from: &mut (impl AsyncRead + Unpin)) -> Option<Bytes> {
    let mut buffer = BytesMut::with_capacity(FRAME_BYTES);
    let read = from.read_buf(&mut buffer).await;
    read.is_ok_and(|length| length > 0).then(|| buffer.freeze())
}

/// What the socket says, until it ends or nobody takes the frames. `frame` is called after the data was read.
pub async fn send<F>(mut from: impl AsyncRead + Unpin, frames: mpsc::Sender<F>, frame: impl Fn(Bytes) -> F) {
    while let Some(data) = read(&mut from).await {
        if frames.send(frame(data)).await.is_err() {
            return;
        }
    }
}

/// What the other node says, until it ends or the socket takes nothing more. The socket hears the end too.
pub async fn receive<F>(
    mut frames: impl Stream<Item = Result<F, Status>> + Unpin,
    mut to: impl AsyncWrite + Unpin,
    data: impl Fn(F) -> Bytes,
) {
    while let Some(Ok(frame)) = frames.next().await {
        if to.write_all(&data(frame)).await.is_err() {
            return;
        }
    }
}
