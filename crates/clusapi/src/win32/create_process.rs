//! CreateProcess: starts a program from a command line, an environment block and a working directory.
//!
//! Only system calls are made between `fork` and `exec`, because other threads may have held any lock.

use crate::boundary::{Fail, INVALID, Win32Result};
use crate::ffi::{handle, marshal};
use crate::sys::*;
use crate::win32::child_process::Child;
use crate::win32::command_line::split;
use crate::win32::file::{File, from_errno};
use core::ffi::{c_char, c_int, c_void};
use model::Win32Code;
use rustix::fs::{Access, access};
use rustix::io::Errno;
use rustix::pipe::{PipeFlags, pipe_with};
use rustix::process::{Pid, setpgid};
use std::ffi::CString;
use std::os::fd::{AsRawFd, OwnedFd};
use std::os::unix::ffi::{OsStrExt, OsStringExt};
use std::path::{Path, PathBuf};
use std::ptr::{null, null_mut};
use std::sync::Arc;

const CREATE_SUSPENDED: u32 = 0x4;
const CREATE_NEW_PROCESS_GROUP: u32 = 0x200;
const CREATE_UNICODE_ENVIRONMENT: u32 = 0x400;
/// DETACHED_PROCESS, CREATE_NEW_CONSOLE and CREATE_NO_WINDOW: the child does not share the console.
const WITHOUT_CONSOLE: u32 = 0x8 | 0x10 | 0x0800_0000;
const STARTF_USESTDHANDLES: u32 = 0x100;

/// STARTUPINFOW.
#[repr(C)]
pub struct StartupInfo {
    _size: u32,
    _texts: [PWSTR; 3],
    _window: [u32; 7],
    flags: u32,
    _more: [u16; 2],
    _reserved: *mut u8,
    /// Stdin, stdout and stderr, used with STARTF_USESTDHANDLES.
    files: [HANDLE; 3],
}

/// PROCESS_INFORMATION.
#[repr(C)]
pub struct ProcessInformation {
    process: HANDLE,
    thread: HANDLE,
    process_id: u32,
    thread_id: u32,
}

const _: () = assert!(size_of::<StartupInfo>() == 104 && size_of::<ProcessInformation>() == 24);

exported! {
    /// Starts a program. A name without a path is searched in this program's directory, then in PATH. The child leads a
    /// new process group if it is suspended or does not share the console, or if there is no console.
    fn quorate_CreateProcessW(
        application: PCWSTR,
        command_line: PWSTR,
        _process_attributes: *const SECURITY_ATTRIBUTES,
        _thread_attributes: *const SECURITY_ATTRIBUTES,
        _inherits_handles: BOOL,
        flags: u32,
        environment: *const c_void,
        directory: PCWSTR,
        startup: *const StartupInfo,
        information: *mut ProcessInformation,
    ) -> boolean BOOL {
        let (startup, information) = (startup.as_ref().ok_or(INVALID)?, information.as_mut().ok_or(INVALID)?);
        let (application, line) = (marshal::read_opt_str(application)?, marshal::read_opt_str(command_line)?);
        let arguments = match (&line, &application) {
            (Some(line), _) => split(line),
            (None, Some(application)) => vec![application.clone()],
            (None, None) => return Err(INVALID),
        };
        let program = match application {
            Some(application) => check_executable(PathBuf::from(application))?,
            None => find_program(&arguments[0])?,
        };
        let request = SpawnRequest {
            program: to_c_string(program.into_os_string().into_vec())?,
            arguments: arguments.into_iter().map(|argument| to_c_string(argument.into_bytes())).collect::<Win32Result<_>>()?,
            environment: read_environment(environment, flags & CREATE_UNICODE_ENVIRONMENT != 0)?,
            directory: marshal::read_opt_str(directory)?.map(|path| to_c_string(path.into_bytes())).transpose()?,
            files: if startup.flags & STARTF_USESTDHANDLES == 0 { [None, None, None] } else { files(&startup.files)? },
            leads_group: flags & (WITHOUT_CONSOLE | CREATE_NEW_PROCESS_GROUP | CREATE_SUSPENDED) != 0 || !has_console(),
        };
        let child = Arc::new(request.start(flags & CREATE_SUSPENDED != 0)?);
        let id = child.id();
        let new_handle = |()| handle::to_pointer(handle::insert_shared(Arc::clone(&child)));
        let [process, thread] = [(); 2].map(new_handle);
        *information = ProcessInformation { process, thread, process_id: id, thread_id: id };
        Ok(true)
    }
}

fn to_c_string(bytes: Vec<u8>) -> Win32Result<CString> {
    CString::new(bytes).map_err(|_| INVALID)
}

fn has_console() -> bool {
    std::fs::File::open("/dev/tty").is_ok()
}

fn check_executable(program: PathBuf) -> Win32Result<PathBuf> {
    match access(&program, Access::EXEC_OK) {
        Ok(()) if !program.is_dir() => Ok(program),
        Ok(()) | Err(Errno::ACCESS) => Err(Fail(Win32Code::ERROR_ACCESS_DENIED)),
        Err(_) => Err(Fail(Win32Code::ERROR_FILE_NOT_FOUND)),
    }
}

fn find_program(name: &str) -> Win32Result<PathBuf> {
    if name.contains('/') {
        return check_executable(PathBuf::from(name));
    }
    let own = std::env::current_exe().ok().and_then(|own| own.parent().map(Path::to_path_buf));
    let path = std::env::var_os("PATH").unwrap_or_default();
    let dirs = own.into_iter().chain(std::env::split_paths(&path));
    let program = dirs.map(|dir| dir.join(name)).find_map(|program| check_executable(program).ok());
    program.ok_or(Fail(Win32Code::ERROR_FILE_NOT_FOUND))
}

/// Reads an environment block, which ends with an empty string. Null means this process's environment.
unsafe fn read_environment(block: *const c_void, is_wide: bool) -> Win32Result<Vec<CString>> {
    if block.is_null() {
        let variable = |(name, value): (std::ffi::OsString, std::ffi::OsString)| {
            to_c_string([name.as_bytes(), b"=", value.as_bytes()].concat())
        };
        return std::env::vars_os().map(variable).collect();
    }
    let (mut all, mut cursor) = (Vec::new(), block);
    loop {
        // SAFETY: the caller guarantees that a string starts here.
        let (text, size) = unsafe {
            if is_wide {
                let text = marshal::read_str(cursor.cast())?;
                let units = text.encode_utf16().count() + 1;
                (text.into_bytes(), units * size_of::<u16>())
            } else {
                let text = core::ffi::CStr::from_ptr(cursor.cast()).to_bytes().to_vec();
                let bytes = text.len() + 1;
                (text, bytes)
            }
        };
        if text.is_empty() {
            return Ok(all);
        }
        all.push(to_c_string(text)?);
        // SAFETY: as above; another string follows.
        cursor = unsafe { cursor.byte_add(size) };
    }
}

/// Duplicates the standard handles to descriptors above 2, so that none is overwritten while they are installed.
fn files(handles: &[HANDLE; 3]) -> Win32Result<[Option<OwnedFd>; 3]> {
    let mut files = [None, None, None];
    for (file, given) in files.iter_mut().zip(handles) {
        let number = handle::from_pointer(*given);
        if !matches!(number, 0 | -1) {
            let given = handle::get::<File>(number)?;
            let copy = rustix::io::fcntl_dupfd_cloexec(given.descriptor(), 3);
            *file = Some(copy.map_err(|_| Fail(Win32Code::ERROR_NOT_ENOUGH_MEMORY))?);
        }
    }
    Ok(files)
}

/// The program to start, converted to C strings and descriptors.
struct SpawnRequest {
    program: CString,
    arguments: Vec<CString>,
    environment: Vec<CString>,
    directory: Option<CString>,
    files: [Option<OwnedFd>; 3],
    leads_group: bool,
}

/// A [`SpawnRequest`] as raw pointers, plus two pipes, for use between `fork` and `exec`.
struct ExecArgs {
    program: *const c_char,
    arguments: *const *const c_char,
    environment: *const *const c_char,
    directory: *const c_char,
    files: [c_int; 3],
    leads_group: bool,
    /// The child waits to read from this pipe before it continues; -1 if it is not suspended.
    resume_read: c_int,
    /// The parent's end of that pipe.
    resume_write: c_int,
    /// Receives the errno if the program cannot be started.
    error_write: c_int,
}

impl SpawnRequest {
    fn start(&self, is_suspended: bool) -> Win32Result<Child> {
        let no_memory = |_: Errno| Fail(Win32Code::ERROR_NOT_ENOUGH_MEMORY);
        let (resume_read, resume_write) = pipe_with(PipeFlags::CLOEXEC).map_err(no_memory)?;
        let (error_read, error_write) = pipe_with(PipeFlags::CLOEXEC).map_err(no_memory)?;
        let pointers = |texts: &[CString]| -> Vec<*const c_char> {
            texts.iter().map(|text| text.as_ptr()).chain([null()]).collect()
        };
        let (arguments, environment) = (pointers(&self.arguments), pointers(&self.environment));
        let exec_args = ExecArgs {
            program: self.program.as_ptr(),
            arguments: arguments.as_ptr(),
            environment: environment.as_ptr(),
            directory: self.directory.as_ref().map_or(null(), |path| path.as_ptr()),
            files: self.files.each_ref().map(|file| file.as_ref().map_or(-1, AsRawFd::as_raw_fd)),
            leads_group: self.leads_group,
            resume_read: if is_suspended { resume_read.as_raw_fd() } else { -1 },
            resume_write: resume_write.as_raw_fd(),
            error_write: error_write.as_raw_fd(),
        };
        // SAFETY: the child only makes system calls, with the data prepared above.
        let pid = unsafe {
            match libc::fork() {
                0 => exec_args.exec(),
                pid => Pid::from_raw(pid).filter(|_| pid > 0).ok_or(Fail(Win32Code::ERROR_NOT_ENOUGH_MEMORY))?,
            }
        };
        drop(error_write);
        if self.leads_group {
            // Both parent and child do this, so that the group exists when this function returns.
            let _ = setpgid(Some(pid), Some(pid));
        }
        let child = Child::started(pid, self.leads_group, is_suspended.then_some(resume_write))?;
        let mut code = [0; 4];
        if !is_suspended && rustix::io::retry_on_intr(|| rustix::io::read(&error_read, &mut code)) == Ok(code.len()) {
            return Err(from_errno(Errno::from_raw_os_error(i32::from_ne_bytes(code))));
        }
        Ok(child)
    }
}

impl ExecArgs {
    /// Runs in the child: resets the signal settings inherited from the parent and executes the program.
    unsafe fn exec(&self) -> ! {
        // SAFETY: only system calls, with prepared strings and descriptors.
        unsafe {
            let mut none = std::mem::zeroed::<libc::sigset_t>();
            libc::sigemptyset(&raw mut none);
            libc::sigprocmask(libc::SIG_SETMASK, &raw const none, null_mut());
            libc::signal(libc::SIGPIPE, libc::SIG_DFL);
            // A signal to the suspended child must not run the parent's handlers. Ignored signals stay ignored.
            for number in [libc::SIGINT, libc::SIGTERM, libc::SIGHUP] {
                if libc::signal(number, libc::SIG_DFL) == libc::SIG_IGN {
                    libc::signal(number, libc::SIG_IGN);
                }
            }
            if self.leads_group {
                libc::setpgid(0, 0);
            }
            libc::close(self.resume_write);
            let mut byte = 0_u8;
            // The parent exited without resuming the child, and no other process can.
            if self.resume_read >= 0 && libc::read(self.resume_read, (&raw mut byte).cast(), 1) != 1 {
                libc::_exit(127);
            }
            for (target, file) in self.files.iter().enumerate() {
                if *file >= 0 {
                    libc::dup2(*file, target as c_int);
                }
            }
            if self.directory.is_null() || libc::chdir(self.directory) == 0 {
                libc::execve(self.program, self.arguments, self.environment);
            }
            let code = *libc::__errno_location();
            libc::write(self.error_write, (&raw const code).cast(), size_of::<c_int>());
            libc::_exit(127)
        }
    }
}
