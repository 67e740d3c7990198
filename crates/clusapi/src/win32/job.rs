//! Win32 job objects: processes that are killed together. Each member is killed with its process group, which includes
//! its descendants unless it shares this process's console ([`crate::win32::create_process`]).

use crate::boundary::Fail;
use crate::ffi::handle;
use crate::ffi::mutex::lock;
use crate::sys::*;
use crate::win32::child_process::Child;
use core::ffi::c_void;
use model::Win32Code;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};

/// JobObjectBasicLimitInformation and JobObjectExtendedLimitInformation, which starts with the basic struct.
const LIMIT_CLASSES: [i32; 2] = [2, 9];
/// Offset of the flags in both structs, after two time limits.
const FLAGS_OFFSET: usize = 16;
const KILL_ON_JOB_CLOSE: u32 = 0x2000;
/// JOB_OBJECT_LIMIT_DIE_ON_UNHANDLED_EXCEPTION, BREAKAWAY_OK and SILENT_BREAKAWAY_OK, which always apply here.
const IMPLIED_FLAGS: u32 = 0x1C00;

exported! {
    /// Creates a job. Named jobs yield ERROR_CALL_NOT_IMPLEMENTED.
    fn quorate_CreateJobObjectW(_attributes: *const SECURITY_ATTRIBUTES, name: PCWSTR) -> key HANDLE {
        if !name.is_null() {
            return Err(Fail(Win32Code::ERROR_CALL_NOT_IMPLEMENTED));
        }
        Ok(handle::insert(Job::default()))
    }

    fn quorate_AssignProcessToJobObject(job: HANDLE, process: HANDLE) -> boolean BOOL {
        let (job, child) = (handle::get_by_pointer::<Job>(job)?, handle::get_by_pointer::<Child>(process)?);
        child.lead_group();
        lock(&job.members).push(child);
        Ok(true)
    }

    fn quorate_TerminateJobObject(job: HANDLE, code: u32) -> boolean BOOL {
        handle::get_by_pointer::<Job>(job)?.kill(code);
        Ok(true)
    }

    /// Sets the job's limits. The only supported limit kills the processes when the job's last handle is closed.
    fn quorate_SetInformationJobObject(job: HANDLE, class: i32, information: *const c_void, size: u32) -> boolean BOOL {
        let job = handle::get_by_pointer::<Job>(job)?;
        if !LIMIT_CLASSES.contains(&class) {
            return Err(Fail(Win32Code::ERROR_NOT_SUPPORTED));
        }
        if information.is_null() || (size as usize) < FLAGS_OFFSET + size_of::<u32>() {
            return Err(Fail(Win32Code::ERROR_BAD_LENGTH));
        }
        let flags = information.byte_add(FLAGS_OFFSET).cast::<u32>().read_unaligned();
        if flags & !(KILL_ON_JOB_CLOSE | IMPLIED_FLAGS) != 0 {
            return Err(Fail(Win32Code::ERROR_NOT_SUPPORTED));
        }
        job.kill_on_close.store(flags & KILL_ON_JOB_CLOSE != 0, Ordering::SeqCst);
        Ok(true)
    }
}

#[derive(Default)]
pub struct Job {
    members: Mutex<Vec<Arc<Child>>>,
    kill_on_close: AtomicBool,
}

impl Job {
    fn kill(&self, code: u32) {
        lock(&self.members).iter().for_each(|child| child.kill_all(code));
    }
}

impl Drop for Job {
    fn drop(&mut self) {
        if self.kill_on_close.load(Ordering::SeqCst) {
            self.kill(0);
        }
    }
}
