//! Converts errors of the eBPF loader (aya) to `io::Error`, keeping the kernel's error kind and the context.

use crate::interfaces::is_gone;
use aya::maps::MapError;
use aya::programs::ProgramError;
use aya::programs::tc::TcError;
use rustix::io::Errno;
use std::error::Error;
use std::io;

/// Converts an error. The kind comes from the kernel's errno, and the message from the whole chain of sources.
pub fn to_io(error: impl Error + 'static) -> io::Error {
    let mut message = String::new();
    let mut code = None;
    let mut next: Option<&(dyn Error + 'static)> = Some(&error);
    while let Some(error) = next {
        let text = error.to_string();
        if !message.contains(text.trim()) {
            message.push_str(if message.is_empty() { "" } else { ": " });
            message.push_str(text.trim());
        }
        code = code.or_else(|| errno_of(error));
        next = error.source();
    }
    match code.map(io::Error::from_raw_os_error) {
        Some(os_error) if os_error.kind() == io::ErrorKind::PermissionDenied => {
            io::Error::new(os_error.kind(), format!("CAP_BPF or CAP_NET_ADMIN is missing ({message})"))
        }
        Some(os_error) if is_gone(&os_error) => os_error,
        Some(os_error) => io::Error::new(os_error.kind(), message),
        None => io::Error::other(message),
    }
}

/// Returns the errno in an error. Some of aya's errors are transparent wrappers that do not expose the inner error as
/// their source.
fn errno_of(error: &(dyn Error + 'static)) -> Option<i32> {
    if let Some(error) = error.downcast_ref::<io::Error>() {
        return error.raw_os_error();
    }
    if let Some(error) = error.downcast_ref::<TcError>() {
        return tc_errno(error);
    }
    if let Some(ProgramError::TcError(error)) = error.downcast_ref::<ProgramError>() {
        return tc_errno(error);
    }
    if let Some(MapError::IoError(error)) = error.downcast_ref::<MapError>() {
        return error.raw_os_error();
    }
    None
}

fn tc_errno(error: &TcError) -> Option<i32> {
    match error {
        TcError::NetlinkError(error) => error.raw_os_error(),
        // No filter has that name. aya reports this with its own message and no errno.
        TcError::IoError(error) if error.kind() == io::ErrorKind::NotFound => Some(Errno::NOENT.raw_os_error()),
        TcError::IoError(error) => error.raw_os_error(),
        _ => None,
    }
}
