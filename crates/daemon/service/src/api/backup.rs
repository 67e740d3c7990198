//! Streams a point-in-time backup of the configuration in the backup file format.

use super::Streaming;
use crate::runtime::published_state::PublishedState;
use proto::client::BackupChunk;
use std::sync::Arc;
use tokio::sync::mpsc;
use tokio_stream::wrappers::ReceiverStream;

const CHUNK_BYTES: usize = 1 << 20;
/// Number of chunks buffered for a slow reader.
const CHUNKS_BUFFERED: usize = 4;

/// Streams a backup of `published`. Encodes it on a blocking thread, because a large database takes a while.
pub fn stream(published: Arc<PublishedState>) -> Streaming<BackupChunk> {
    let (sender, receiver) = mpsc::channel(CHUNKS_BUFFERED);
    tokio::task::spawn_blocking(move || {
        let file = bytes::Bytes::from(crate::tasks::backups::encode(&published.state));
        for at in (0..file.len()).step_by(CHUNK_BYTES) {
            let data = file.slice(at..file.len().min(at + CHUNK_BYTES));
            if sender.blocking_send(Ok(BackupChunk { data })).is_err() {
                // The client has disconnected.
                return;
            }
        }
    });
    Box::pin(ReceiverStream::new(receiver))
}
