//! Win32 files and pipes, to the extent that cluster programs need them for writing logs and reading the output of
//! child processes.

use crate::boundary::{Fail, INVALID, Win32Result, check_parameter, set_last_error};
use crate::ffi::per_process::PerProcess;
use crate::ffi::{handle, marshal};
use crate::sys::*;
use core::ffi::c_void;
use model::Win32Code;
use rustix::fs::{FileType, FlockOperation, Mode, OFlags, SeekFrom, flock, fstat, fsync, ftruncate, open, seek};
use rustix::io::Errno;
use rustix::pipe::{PipeFlags, pipe_with};
use std::os::fd::{AsFd, BorrowedFd, OwnedFd};
use std::ptr::null_mut;
use std::sync::Arc;

const FILE_APPEND_DATA: u32 = 4;
const FILE_FLAG_OVERLAPPED: u32 = 0x4000_0000;
const FILE_FLAG_DELETE_ON_CLOSE: u32 = 0x0400_0000;
const FILE_ATTRIBUTE_DIRECTORY: u32 = 0x10;
const FILE_ATTRIBUTE_NORMAL: u32 = 0x80;
/// STD_OUTPUT_HANDLE and STD_ERROR_HANDLE are the two numbers below this one.
const STD_INPUT_HANDLE: u32 = 0xFFFF_FFF6;

/// Codes that only system functions return, never cluster functions.
const TOO_MANY_OPEN_FILES: Win32Code = Win32Code(4);
const GEN_FAILURE: Win32Code = Win32Code(31);
const SHARING_VIOLATION: Win32Code = Win32Code(32);
const FILE_EXISTS: Win32Code = Win32Code(80);
const BROKEN_PIPE: Win32Code = Win32Code(109);
const BAD_EXE_FORMAT: Win32Code = Win32Code(193);

exported! {
    /// Opens or creates a file. A share mode of 0 excludes only other callers of this function. Overlapped I/O is not
    /// supported.
    fn quorate_CreateFileW(
        name: PCWSTR,
        access: u32,
        share: u32,
        _attributes: *const SECURITY_ATTRIBUTES,
        disposition: u32,
        flags: u32,
        _template: HANDLE,
    ) -> file HANDLE {
        if flags & (FILE_FLAG_OVERLAPPED | FILE_FLAG_DELETE_ON_CLOSE) != 0 {
            return Err(Fail(Win32Code::ERROR_NOT_SUPPORTED));
        }
        let path = read_path(name)?;
        let Disposition { open_flags, truncates, reports_existing } = Disposition::read(disposition)?;
        let exists = std::fs::exists(&path).unwrap_or(false);
        let file = open(&path, open_flags | access_flags(access) | OFlags::CLOEXEC | OFlags::NOCTTY, Mode::from_raw_mode(0o666)).map_err(from_errno)?;
        let lock = if share == 0 { FlockOperation::NonBlockingLockExclusive } else { FlockOperation::NonBlockingLockShared };
        if flock(&file, lock) == Err(Errno::WOULDBLOCK) {
            return Err(Fail(SHARING_VIOLATION));
        }
        if truncates {
            // Truncate only after locking: another program may be using the file.
            ftruncate(&file, 0).map_err(from_errno)?;
        }
        if reports_existing {
            set_last_error(if exists { Win32Code::ERROR_ALREADY_EXISTS.number() } else { 0 });
        }
        Ok(handle::insert(File(file)))
    }

    /// Blocks until data is available. At the end, a file returns 0 bytes and a pipe fails with ERROR_BROKEN_PIPE.
    fn quorate_ReadFile(file: HANDLE, buffer: *mut c_void, size: u32, read: *mut u32, overlapped: *mut c_void) -> boolean BOOL {
        marshal::put(read, 0);
        let file = get(file, overlapped)?;
        if buffer.is_null() || size == 0 {
            return if size == 0 { Ok(true) } else { Err(INVALID) };
        }
        let buffer = std::slice::from_raw_parts_mut(buffer.cast::<u8>(), size as usize);
        let count = rustix::io::retry_on_intr(|| rustix::io::read(&file.0, &mut *buffer)).map_err(from_errno)?;
        if count == 0 && file.is_pipe() {
            return Err(Fail(BROKEN_PIPE));
        }
        marshal::put(read, marshal::len_u32(count)?);
        Ok(true)
    }

    /// Writes the whole buffer.
    fn quorate_WriteFile(file: HANDLE, buffer: *const c_void, size: u32, written: *mut u32, overlapped: *mut c_void) -> boolean BOOL {
        marshal::put(written, 0);
        let file = get(file, overlapped)?;
        let mut rest = marshal::read_array(buffer.cast::<u8>(), size)?;
        while !rest.is_empty() {
            let count = file.write(rest)?;
            rest = &rest[count..];
        }
        marshal::put(written, size);
        Ok(true)
    }

    /// Moves the file position and returns it; all ones on failure.
    fn quorate_SetFilePointer(file: HANDLE, low: i32, high: *mut i32, from: u32) -> number u32 {
        let file = get(file, null_mut())?;
        let distance = high.as_ref().map_or(i64::from(low), |high| i64::from(*high) << 32 | i64::from(low.cast_unsigned()));
        let to = match from {
            0 => SeekFrom::Start(distance.cast_unsigned()),
            1 => SeekFrom::Current(distance),
            2 => SeekFrom::End(distance),
            _ => return Err(INVALID),
        };
        let position = seek(&file.0, to).map_err(from_errno)?;
        marshal::put(high, (position >> 32) as i32);
        Ok(position as u32)
    }

    fn quorate_GetFileSizeEx(file: HANDLE, size: *mut i64) -> boolean BOOL {
        let found = fstat(&get(file, null_mut())?.0).map_err(from_errno)?;
        marshal::put_required(size, found.st_size)?;
        Ok(true)
    }

    fn quorate_FlushFileBuffers(file: HANDLE) -> boolean BOOL {
        fsync(&get(file, null_mut())?.0).map_err(from_errno)?;
        Ok(true)
    }

    /// Creates a pipe and returns its read and write ends.
    fn quorate_CreatePipe(
        reading: *mut HANDLE,
        writing: *mut HANDLE,
        _attributes: *const SECURITY_ATTRIBUTES,
        _size: u32,
    ) -> boolean BOOL {
        check_parameter(!reading.is_null() && !writing.is_null())?;
        let (from, to) = pipe_with(PipeFlags::CLOEXEC).map_err(from_errno)?;
        for (out, end) in [(reading, from), (writing, to)] {
            out.write(handle::to_pointer(handle::insert(File(end))));
        }
        Ok(true)
    }

    /// Returns the handle of stdin, stdout or stderr. Once closed, it is not reopened.
    fn quorate_GetStdHandle(which: u32) -> file HANDLE {
        static ALL: PerProcess<[isize; 3]> = PerProcess::new(|| [0, 1, 2].map(std_handle));
        let slot = STD_INPUT_HANDLE.checked_sub(which).and_then(|slot| ALL.get().get(slot as usize));
        slot.copied().ok_or(Fail(Win32Code::ERROR_INVALID_HANDLE))
    }

    fn quorate_DeleteFileW(name: PCWSTR) -> boolean BOOL {
        rustix::fs::unlink(read_path(name)?).map_err(from_errno)?;
        Ok(true)
    }

    fn quorate_CreateDirectoryW(name: PCWSTR, _attributes: *const SECURITY_ATTRIBUTES) -> boolean BOOL {
        match rustix::fs::mkdir(read_path(name)?, Mode::from_raw_mode(0o777)) {
            Err(Errno::EXIST) => Err(Fail(Win32Code::ERROR_ALREADY_EXISTS)),
            made => made.map(|()| true).map_err(from_errno),
        }
    }

    /// Reports only whether the path is a directory; all ones if it does not exist.
    fn quorate_GetFileAttributesW(name: PCWSTR) -> number u32 {
        let found = rustix::fs::stat(read_path(name)?).map_err(from_errno)?;
        let is_dir = FileType::from_raw_mode(found.st_mode) == FileType::Directory;
        Ok(if is_dir { FILE_ATTRIBUTE_DIRECTORY } else { FILE_ATTRIBUTE_NORMAL })
    }
}

/// The object behind the handle of a file or a pipe end.
pub struct File(OwnedFd);

impl File {
    pub fn descriptor(&self) -> BorrowedFd<'_> {
        self.0.as_fd()
    }

    fn is_pipe(&self) -> bool {
        fstat(&self.0).is_ok_and(|found| FileType::from_raw_mode(found.st_mode) == FileType::Fifo)
    }

    /// Writes with SIGPIPE blocked, so that a pipe without a reader yields an error instead of killing the program.
    fn write(&self, bytes: &[u8]) -> Win32Result<usize> {
        // SAFETY: the signal sets are initialized before use, and the thread's mask is restored at the end.
        unsafe {
            let (mut pipe, mut before, mut pending) =
                std::mem::zeroed::<(libc::sigset_t, libc::sigset_t, libc::sigset_t)>();
            libc::sigemptyset(&raw mut pipe);
            libc::sigaddset(&raw mut pipe, libc::SIGPIPE);
            libc::sigpending(&raw mut pending);
            libc::pthread_sigmask(libc::SIG_BLOCK, &raw const pipe, &raw mut before);
            let written = rustix::io::retry_on_intr(|| rustix::io::write(&self.0, bytes));
            if written == Err(Errno::PIPE) && libc::sigismember(&raw const pending, libc::SIGPIPE) == 0 {
                let no_wait = libc::timespec { tv_sec: 0, tv_nsec: 0 };
                libc::sigtimedwait(&raw const pipe, null_mut(), &raw const no_wait);
            }
            libc::pthread_sigmask(libc::SIG_SETMASK, &raw const before, null_mut());
            written.map_err(from_errno)
        }
    }
}

/// Resolves a file handle. Rejects overlapped I/O.
fn get(file: HANDLE, overlapped: *const c_void) -> Win32Result<Arc<File>> {
    if !overlapped.is_null() {
        return Err(Fail(Win32Code::ERROR_NOT_SUPPORTED));
    }
    handle::get_by_pointer(file)
}

/// Returns a handle for a standard stream, or 0 if the stream is closed.
fn std_handle(number: i32) -> isize {
    // SAFETY: the descriptor is only duplicated, which fails if it is not open.
    let open = unsafe { BorrowedFd::borrow_raw(number) };
    rustix::io::fcntl_dupfd_cloexec(open, 3).map_or(0, |copy| handle::insert(File(copy)))
}

/// Reads a path and converts the backslashes that Windows programs use to slashes.
unsafe fn read_path(name: PCWSTR) -> Win32Result<String> {
    // SAFETY: the caller guarantees that its pointers are valid.
    Ok(unsafe { marshal::read_str(name) }?.replace('\\', "/"))
}

fn access_flags(access: u32) -> OFlags {
    let reads = access & (GENERIC_READ | GENERIC_ALL) != 0;
    let writes = access & (GENERIC_WRITE | GENERIC_ALL) != 0;
    match (reads, writes, access & FILE_APPEND_DATA != 0) {
        (true, true, _) => OFlags::RDWR,
        (false, true, _) => OFlags::WRONLY,
        (true, false, true) => OFlags::RDWR | OFlags::APPEND,
        (false, false, true) => OFlags::WRONLY | OFlags::APPEND,
        (_, false, false) => OFlags::RDONLY,
    }
}

/// A creation disposition: the behaviour when the file does or does not exist.
struct Disposition {
    open_flags: OFlags,
    truncates: bool,
    /// The last error reports whether the file existed.
    reports_existing: bool,
}

impl Disposition {
    fn read(number: u32) -> Win32Result<Disposition> {
        let (open_flags, truncates, reports_existing) = match number {
            // CREATE_NEW, CREATE_ALWAYS, OPEN_EXISTING, OPEN_ALWAYS, TRUNCATE_EXISTING.
            1 => (OFlags::CREATE | OFlags::EXCL, false, false),
            2 => (OFlags::CREATE, true, true),
            3 => (OFlags::empty(), false, false),
            4 => (OFlags::CREATE, false, true),
            5 => (OFlags::empty(), true, false),
            _ => return Err(INVALID),
        };
        Ok(Disposition { open_flags, truncates, reports_existing })
    }
}

/// Maps an errno to a Win32 code.
pub fn from_errno(error: Errno) -> Fail {
    Fail(match error {
        Errno::NOENT => Win32Code::ERROR_FILE_NOT_FOUND,
        Errno::NOTDIR => Win32Code::ERROR_PATH_NOT_FOUND,
        Errno::ACCESS | Errno::PERM | Errno::ROFS | Errno::ISDIR | Errno::TXTBSY => Win32Code::ERROR_ACCESS_DENIED,
        Errno::EXIST => FILE_EXISTS,
        Errno::NAMETOOLONG => Win32Code::ERROR_FILENAME_EXCED_RANGE,
        Errno::NOSPC | Errno::DQUOT => Win32Code::ERROR_DISK_FULL,
        Errno::NOMEM => Win32Code::ERROR_NOT_ENOUGH_MEMORY,
        Errno::MFILE | Errno::NFILE => TOO_MANY_OPEN_FILES,
        Errno::PIPE => BROKEN_PIPE,
        Errno::NOEXEC => BAD_EXE_FORMAT,
        _ => GEN_FAILURE,
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::boundary::last_error;
    use crate::win32::wait::quorate_CloseHandle;
    use std::ptr::null;

    fn open_file(name: &[u16], share: u32, disposition: u32) -> HANDLE {
        // SAFETY: the name is NUL-terminated, and the other pointers are null.
        unsafe {
            quorate_CreateFileW(name.as_ptr(), GENERIC_READ | GENERIC_WRITE, share, null(), disposition, 0, null_mut())
        }
    }

    #[test]
    fn file_is_appended_to_and_read_back() {
        let dir = tempfile::tempdir().expect("a folder");
        let name = marshal::to_wide(&format!("{}\\a log.txt", dir.path().display()));
        // SAFETY: the handles are open, and the buffers have the given sizes.
        unsafe {
            let file = open_file(&name, 1, 4);
            assert_eq!(last_error(), 0);
            let mut count = 0;
            assert_eq!(
                (quorate_WriteFile(file, b"one ".as_ptr().cast(), 4, &raw mut count, null_mut()), count),
                (1, 4)
            );
            let again = open_file(&name, 3, 4);
            assert_eq!((last_error(), quorate_SetFilePointer(again, 0, null_mut(), 2)), (183, 4));
            assert_eq!(quorate_WriteFile(again, b"two".as_ptr().cast(), 3, null_mut(), null_mut()), 1);
            assert_eq!((open_file(&name, 0, 3).addr(), last_error()), (usize::MAX, 32), "others have it");
            assert_eq!((open_file(&name, 3, 1).addr(), last_error()), (usize::MAX, 80));
            let (mut buffer, mut size) = ([0_u8; 9], 0);
            assert_eq!((quorate_GetFileSizeEx(file, &raw mut size), size), (1, 7));
            assert_eq!(quorate_SetFilePointer(file, 1, null_mut(), 0), 1);
            assert_eq!(quorate_ReadFile(file, buffer.as_mut_ptr().cast(), 9, &raw mut count, null_mut()), 1);
            assert_eq!((&buffer[..count as usize], quorate_GetFileAttributesW(name.as_ptr())), (&b"ne two"[..], 128));
            assert_eq!(quorate_ReadFile(file, buffer.as_mut_ptr().cast(), 9, &raw mut count, null_mut()), 1);
            assert_eq!((count, quorate_DeleteFileW(name.as_ptr())), (0, 1), "its end");
            assert_eq!((quorate_GetFileAttributesW(name.as_ptr()), last_error()), (u32::MAX, 2));
            assert_eq!([file, again].map(|file| quorate_CloseHandle(file)), [1, 1]);
        }
    }

    #[test]
    fn closed_pipe_fails_on_both_ends() {
        let (mut reading, mut writing, mut byte, mut count) = (null_mut(), null_mut(), 0_u8, 0);
        // SAFETY: as above.
        unsafe {
            let write = |end| quorate_WriteFile(end, b"x".as_ptr().cast(), 1, null_mut(), null_mut());
            assert_eq!(quorate_CreatePipe(&raw mut reading, &raw mut writing, null(), 0), 1);
            assert_eq!(write(writing), 1);
            assert_eq!(quorate_CloseHandle(writing), 1);
            let mut read = || quorate_ReadFile(reading, (&raw mut byte).cast(), 1, &raw mut count, null_mut());
            assert_eq!([read(), read()], [1, 0]);
            assert_eq!((byte, last_error()), (b'x', 109));
            quorate_CloseHandle(reading);
            assert_eq!(quorate_CreatePipe(&raw mut reading, &raw mut writing, null(), 0), 1);
            quorate_CloseHandle(reading);
            assert_eq!((write(writing), last_error()), (0, 109), "and no signal");
            quorate_CloseHandle(writing);
            assert_eq!(quorate_GetStdHandle(7).addr(), usize::MAX);
        }
    }
}
