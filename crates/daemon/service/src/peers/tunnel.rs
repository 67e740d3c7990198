//! Tunnels a local socket to another node, as frames on a link. Used for shared volumes and live migration.

use bytes::{Bytes, BytesMut};
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use tokio::sync::mpsc;
use tokio_stream::{Stream, StreamExt};
use tonic::Status;

/// Maximum payload of a frame: the largest single write of the kernel to a shared volume, plus its protocol headers.
const FRAME_BYTES: usize = 640 * 1024;
/// Capacity of the frame queue between two stages of a tunnel.
pub const FRAME_QUEUE_CAPACITY: usize = 4;

/// Reads the payload of one frame. Returns `None` at end of stream or on error.
pub async fn read(from: &mut (impl AsyncRead + Unpin)) -> Option<Bytes> {
    let mut buffer = BytesMut::with_capacity(FRAME_BYTES);
    let read = from.read_buf(&mut buffer).await;
    read.is_ok_and(|length| length > 0).then(|| buffer.freeze())
}

/// Sends the socket's data as frames until the socket closes or the receiver is dropped. `frame` is called after the
/// data was read.
pub async fn send<F>(mut from: impl AsyncRead + Unpin, frames: mpsc::Sender<F>, frame: impl Fn(Bytes) -> F) {
    while let Some(data) = read(&mut from).await {
        if frames.send(frame(data)).await.is_err() {
            return;
        }
    }
}

/// Writes the peer's frames to the socket until the stream ends or a write fails. The socket then sees end of stream
/// too.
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
