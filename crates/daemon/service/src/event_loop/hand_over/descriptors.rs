//! Passes file descriptors and the memory image to the next program, as one message on a socket that replaces its
//! standard input.
//!
//! The message can be read once, and only by the successor, because `execve` closes all other descriptors.

use rustix::cmsg_space;
use rustix::fs::{MemfdFlags, SealFlags, fcntl_add_seals, memfd_create};
use rustix::net::{
    AddressFamily, RecvAncillaryBuffer, RecvAncillaryMessage, RecvFlags, SendAncillaryBuffer, SendAncillaryMessage,
    SendFlags, SocketFlags, SocketType, recvmsg, sendmsg, socketpair,
};
use std::ffi::OsString;
use std::fs::File;
use std::io::{Error, ErrorKind, IoSlice, IoSliceMut, Read, Result, Seek, Write};
use std::mem::MaybeUninit;
use std::os::fd::{AsFd, BorrowedFd, OwnedFd};
use std::os::unix::process::CommandExt;
use std::path::Path;
use std::process::{Command, Stdio};

/// Maximum number of descriptors, including the one of the memory image.
const DESCRIPTORS_MAX: usize = 16;
/// Size limit of the memory image. A node with ten thousand resources needs 1 MB.
const MEMORY_BYTES_MAX: u64 = 256 << 20;
/// Payload of the message, which must have at least one byte.
const MARKER: u8 = b'q';

/// Returns a socket for [`unpack`] that holds the memory image and the descriptors. They stay open as long as the
/// socket does.
pub(super) fn pack(memory: &[u8], descriptors: &[BorrowedFd<'_>]) -> Result<OwnedFd> {
    let sealed = seal(memory)?;
    let (sender, receiver) = socketpair(AddressFamily::UNIX, SocketType::SEQPACKET, SocketFlags::CLOEXEC, None)?;
    let all: Vec<BorrowedFd<'_>> = std::iter::once(sealed.as_fd()).chain(descriptors.iter().copied()).collect();
    let mut space = [MaybeUninit::uninit(); cmsg_space!(ScmRights(DESCRIPTORS_MAX))];
    let mut ancillary = SendAncillaryBuffer::new(&mut space);
    if !ancillary.push(SendAncillaryMessage::ScmRights(&all)) {
        return Err(Error::new(ErrorKind::InvalidInput, "too many descriptors to hand over"));
    }
    sendmsg(&sender, &[IoSlice::new(&[MARKER])], &mut ancillary, SendFlags::empty())?;
    Ok(receiver)
}

/// Writes the image to a sealed memfd. It contains a secret, so it must not reach a disk.
fn seal(memory: &[u8]) -> Result<File> {
    let mut file = File::from(memfd_create("quorate hand-over", MemfdFlags::CLOEXEC | MemfdFlags::ALLOW_SEALING)?);
    file.write_all(memory)?;
    file.rewind()?;
    fcntl_add_seals(&file, SealFlags::SEAL | SealFlags::SHRINK | SealFlags::GROW | SealFlags::WRITE)?;
    Ok(file)
}

/// Receives what [`pack`] sent, leaving the socket empty.
pub(super) fn unpack(socket: BorrowedFd<'_>) -> Result<(Vec<u8>, Vec<OwnedFd>)> {
    let invalid_input =
        || Error::new(ErrorKind::InvalidData, "standard input does not contain the hand-over data of a service");
    let mut space = [MaybeUninit::uninit(); cmsg_space!(ScmRights(DESCRIPTORS_MAX))];
    let mut ancillary = RecvAncillaryBuffer::new(&mut space);
    let mut marker = [0];
    let flags = RecvFlags::CMSG_CLOEXEC | RecvFlags::DONTWAIT;
    let received =
        recvmsg(socket, &mut [IoSliceMut::new(&mut marker)], &mut ancillary, flags).map_err(|_| invalid_input())?;
    let mut descriptors = Vec::new();
    for message in ancillary.drain() {
        if let RecvAncillaryMessage::ScmRights(rights) = message {
            descriptors.extend(rights);
        }
    }
    if received.bytes != 1 || marker != [MARKER] || descriptors.is_empty() {
        return Err(invalid_input());
    }
    let mut memory = Vec::new();
    File::from(descriptors.remove(0)).take(MEMORY_BYTES_MAX).read_to_end(&mut memory)?;
    Ok((memory, descriptors))
}

/// Replaces this process with `program`. Returns only on failure; standard input is `inheritance` even then.
pub(super) fn exec_program(program: &Path, arguments: &[OsString], inheritance: OwnedFd) -> Error {
    crate::system::open_files_limit::restore();
    crate::system::logging::flush();
    let error = Command::new(program).args(arguments).stdin(Stdio::from(inheritance)).exec();
    crate::system::open_files_limit::raise();
    error
}

#[cfg(test)]
mod tests {
    use super::*;
    use rustix::fs::fcntl_get_seals;

    #[test]
    fn memory_and_descriptors_unpack_once() {
        let (mut reader, mut writer) = std::io::pipe().unwrap();
        let socket = pack(b"what was known", &[writer.as_fd()]).unwrap();
        writer.write_all(b"1").unwrap();
        drop(writer);
        let (memory, mut descriptors) = unpack(socket.as_fd()).unwrap();
        assert_eq!((memory.as_slice(), descriptors.len()), (&b"what was known"[..], 1));
        File::from(descriptors.remove(0)).write_all(b"2").unwrap();
        let mut written = String::new();
        reader.read_to_string(&mut written).unwrap();
        assert_eq!(written, "12", "the same pipe, which has ended with its last writer");
        assert_eq!(unpack(socket.as_fd()).unwrap_err().kind(), ErrorKind::InvalidData);
    }

    #[test]
    fn unclaimed_descriptors_close_with_the_socket() {
        let (mut reader, writer) = std::io::pipe().unwrap();
        drop(pack(b"", &[writer.as_fd()]).unwrap());
        drop(writer);
        assert_eq!(reader.read_to_end(&mut Vec::new()).unwrap(), 0);
    }

    #[test]
    fn other_input_is_rejected_without_blocking() {
        let (_sender, receiver) = std::os::unix::net::UnixStream::pair().unwrap();
        assert_eq!(unpack(receiver.as_fd()).unwrap_err().kind(), ErrorKind::InvalidData);
        let file = File::open("/dev/null").unwrap();
        assert_eq!(unpack(file.as_fd()).unwrap_err().kind(), ErrorKind::InvalidData);
    }

    #[test]
    fn sealed_memory_is_immutable() {
        let mut file = seal(b"secret").unwrap();
        assert!(file.write_all(b"other").is_err() && file.set_len(0).is_err());
        assert!(fcntl_get_seals(&file).unwrap().contains(SealFlags::SEAL | SealFlags::WRITE));
    }

    #[test]
    fn exec_of_missing_program_returns_an_error() {
        let socket = pack(b"", &[]).unwrap();
        let input = std::io::stdin().as_fd().try_clone_to_owned().unwrap();
        let error = exec_program(Path::new("/nonexistent/quorate"), &[], socket);
        rustix::stdio::dup2_stdin(&input).unwrap();
        assert_eq!(error.kind(), ErrorKind::NotFound);
    }
}
