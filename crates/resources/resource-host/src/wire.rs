//! Message framing between a service and its host: a big-endian u32 length, followed by one protobuf message.

use bytes::{Buf, Bytes, BytesMut};
use prost::Message;
use std::io;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};

/// Maximum size of a message, excluding the length prefix.
pub const MESSAGE_BYTES_MAX: usize = 4 * 1024 * 1024;

/// Error from reading a message. The connection is unusable afterwards.
#[derive(Debug, thiserror::Error)]
pub enum WireError {
    #[error("a message of {0} bytes is longer than {MESSAGE_BYTES_MAX}")]
    TooLong(usize),
    #[error("a message cannot be read: {0}")]
    Malformed(prost::DecodeError),
    #[error("the connection failed: {0}")]
    Io(io::Error),
}

/// Checks a message whose size depends on a user's data.
pub fn check_length(message: &impl Message) -> Result<(), WireError> {
    match message.encoded_len() {
        ..=MESSAGE_BYTES_MAX => Ok(()),
        length => Err(WireError::TooLong(length)),
    }
}

/// Encodes a message with its length prefix. Panics if it fails [`check_length`].
pub fn encode_frame(message: &impl Message) -> Bytes {
    let length = message.encoded_len();
    assert!(length <= MESSAGE_BYTES_MAX, "a message of {length} bytes was to be sent");
    let mut frame = BytesMut::with_capacity(4 + length);
    frame.extend_from_slice(&(length as u32).to_be_bytes());
    message.encode(&mut frame).expect("a growing buffer has room");
    frame.freeze()
}

/// Writes one message.
pub async fn write_message(to: &mut (impl AsyncWrite + Unpin), message: &impl Message) -> io::Result<()> {
    check_length(message).map_err(io::Error::other)?;
    to.write_all(&encode_frame(message)).await
}

/// Reads messages one at a time. [`FrameReader::next`] is cancel safe.
pub struct FrameReader<R> {
    from: R,
    buffer: BytesMut,
}

impl<R: AsyncRead + Unpin> FrameReader<R> {
    pub fn new(from: R) -> FrameReader<R> {
        FrameReader { from, buffer: BytesMut::new() }
    }

    /// Resumes where another reader stopped. `unread` is the data that it had buffered but not decoded.
    pub fn resume(from: R, unread: &[u8]) -> FrameReader<R> {
        FrameReader { from, buffer: BytesMut::from(unread) }
    }

    /// Returns the buffered data, for [`FrameReader::resume`].
    pub fn unread(&self) -> &[u8] {
        &self.buffer
    }

    /// Returns the next message, or `None` if the peer is gone. An incomplete last message is discarded.
    pub async fn next<M: Message + Default>(&mut self) -> Result<Option<M>, WireError> {
        loop {
            if let Some(frame) = self.take_frame()? {
                return M::decode(frame).map(Some).map_err(WireError::Malformed);
            }
            match self.from.read_buf(&mut self.buffer).await {
                Ok(0) => return Ok(None),
                Ok(_) => {}
                // The peer exited with unread data. The kernel reports that only after delivering everything that the
                // peer sent.
                Err(error) if error.kind() == io::ErrorKind::ConnectionReset => return Ok(None),
                Err(error) => return Err(WireError::Io(error)),
            }
        }
    }

    fn take_frame(&mut self) -> Result<Option<Bytes>, WireError> {
        let Some(prefix) = self.buffer.first_chunk::<4>() else { return Ok(None) };
        let length = u32::from_be_bytes(*prefix) as usize;
        if length > MESSAGE_BYTES_MAX {
            return Err(WireError::TooLong(length));
        }
        if self.buffer.len() < 4 + length {
            self.buffer.reserve(4 + length - self.buffer.len());
            return Ok(None);
        }
        self.buffer.advance(4);
        Ok(Some(self.buffer.split_to(length).freeze()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use host_proto::host::{FromHost, Ready, from_host};

    fn ready(pid: u32) -> FromHost {
        FromHost { message: Some(from_host::Message::Ready(Ready { pid, protocol: 1 })) }
    }

    #[tokio::test(flavor = "current_thread")]
    async fn messages_are_reassembled_at_any_split() {
        let bytes: Vec<u8> = (1..=3).flat_map(|pid| encode_frame(&ready(pid)).to_vec()).collect();
        for cut in 0..bytes.len() {
            let (first, second) = bytes.split_at(cut);
            let mut reader = FrameReader::new(AsyncReadExt::chain(first, second));
            for pid in 1..=3 {
                assert_eq!(reader.next::<FromHost>().await.unwrap(), Some(ready(pid)));
            }
            assert!(reader.next::<FromHost>().await.unwrap().is_none());
        }
    }

    #[tokio::test(flavor = "current_thread")]
    async fn reader_resumes_at_any_split() {
        let bytes: Vec<u8> = (1..=3).flat_map(|pid| encode_frame(&ready(pid)).to_vec()).collect();
        for cut in 0..bytes.len() {
            let (mut near, far) = tokio::io::duplex(1_024);
            near.write_all(&bytes[..cut]).await.unwrap();
            let mut first = FrameReader::new(far);
            let mut read = 0;
            while let Ok(message) = tokio::time::timeout(std::time::Duration::ZERO, first.next::<FromHost>()).await {
                read += 1;
                assert_eq!(message.unwrap(), Some(ready(read)));
            }
            near.write_all(&bytes[cut..]).await.unwrap();
            let unread = first.unread().to_vec();
            let mut second = FrameReader::resume(first.from, &unread);
            for pid in read + 1..=3 {
                assert_eq!(second.next::<FromHost>().await.unwrap(), Some(ready(pid)), "cut at {cut}");
            }
        }
    }

    /// The peer is killed in the middle of a write, with unread data in its socket.
    #[tokio::test(flavor = "current_thread")]
    async fn complete_messages_of_a_dead_peer_are_delivered() {
        let (mut near, mut far) = tokio::net::UnixStream::pair().unwrap();
        near.write_all(b"unread").await.unwrap();
        let second = encode_frame(&ready(2));
        far.write_all(&encode_frame(&ready(1))).await.unwrap();
        far.write_all(&second[..second.len() - 1]).await.unwrap();
        drop(far);
        let mut reader = FrameReader::new(near);
        assert_eq!(reader.next::<FromHost>().await.unwrap(), Some(ready(1)));
        assert!(reader.next::<FromHost>().await.unwrap().is_none());
    }

    #[tokio::test(flavor = "current_thread")]
    async fn oversized_or_malformed_frame_is_an_error() {
        let mut oversized = FrameReader::new(&[0xff, 0xff, 0xff, 0xff, 0][..]);
        assert!(matches!(oversized.next::<FromHost>().await, Err(WireError::TooLong(0xffff_ffff))));
        let mut malformed = FrameReader::new(&[0, 0, 0, 2, 0xff, 0xff][..]);
        assert!(matches!(malformed.next::<FromHost>().await, Err(WireError::Malformed(_))));
    }
}
