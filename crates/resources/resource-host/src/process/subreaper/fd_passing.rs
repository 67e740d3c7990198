//! Passes file descriptors over a Unix socket (`SCM_RIGHTS`) to another process of this binary.

use rustix::cmsg_space;
use rustix::net::{
    RecvAncillaryBuffer, RecvAncillaryMessage, RecvFlags, SendAncillaryBuffer, SendAncillaryMessage, SendFlags,
    recvmsg, sendmsg,
};
use std::io::{IoSlice, IoSliceMut, Result};
use std::mem::MaybeUninit;
use std::os::fd::{AsFd, BorrowedFd, OwnedFd};

const DESCRIPTORS_MAX: usize = 2;

/// Sends up to two descriptors along with the first byte. Returns the number of bytes sent.
pub(crate) fn send(socket: impl AsFd, bytes: &[u8], descriptors: &[BorrowedFd<'_>]) -> Result<usize> {
    let mut space = [MaybeUninit::uninit(); cmsg_space!(ScmRights(DESCRIPTORS_MAX))];
    let mut ancillary = SendAncillaryBuffer::new(&mut space);
    if !descriptors.is_empty() {
        assert!(ancillary.push(SendAncillaryMessage::ScmRights(descriptors)), "too many descriptors");
    }
    Ok(sendmsg(socket, &[IoSlice::new(bytes)], &mut ancillary, SendFlags::NOSIGNAL)?)
}

/// Receives one byte and the descriptors sent with it. Returns `None` if the other end is closed.
pub(crate) fn receive(socket: impl AsFd) -> Result<Option<(u8, Vec<OwnedFd>)>> {
    let mut byte = [0];
    let (length, descriptors) = receive_into(socket, &mut byte)?;
    Ok((length == 1).then_some((byte[0], descriptors)))
}

/// Returns the number of bytes received and their descriptors. The kernel delivers the descriptors of at most one
/// [`send`] per call.
pub(crate) fn receive_into(socket: impl AsFd, bytes: &mut [u8]) -> Result<(usize, Vec<OwnedFd>)> {
    let mut space = [MaybeUninit::uninit(); cmsg_space!(ScmRights(DESCRIPTORS_MAX))];
    let mut ancillary = RecvAncillaryBuffer::new(&mut space);
    let mut slices = [IoSliceMut::new(bytes)];
    let received =
        rustix::io::retry_on_intr(|| recvmsg(&socket, &mut slices, &mut ancillary, RecvFlags::CMSG_CLOEXEC))?;
    let mut descriptors = Vec::new();
    for message in ancillary.drain() {
        if let RecvAncillaryMessage::ScmRights(rights) = message {
            descriptors.extend(rights);
        }
    }
    Ok((received.bytes, descriptors))
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::io::{Read, Write};
    use std::os::unix::net::UnixStream;

    #[test]
    fn descriptors_arrive_with_their_byte() {
        let (near, far) = UnixStream::pair().unwrap();
        let (mut reader, writer) = std::io::pipe().unwrap();
        assert_eq!(send(&near, b"ab", &[writer.as_fd()]).unwrap(), 2);
        drop((near, writer));
        let (byte, mut descriptors) = receive(&far).unwrap().unwrap();
        assert_eq!((byte, descriptors.len()), (b'a', 1));
        std::fs::File::from(descriptors.remove(0)).write_all(b"same").unwrap();
        let mut text = String::new();
        reader.read_to_string(&mut text).unwrap();
        assert_eq!(text, "same");
        assert!(matches!(receive(&far), Ok(Some((b'b', none))) if none.is_empty()));
        assert!(receive(&far).unwrap().is_none());
    }
}
