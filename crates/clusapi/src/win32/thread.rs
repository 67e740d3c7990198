//! Win32 threads. ExitThread can end a thread at any point, which `std::thread` does not allow. So these are raw
//! pthreads, and no Rust frame has a pending destructor while the program's routine runs.

use crate::boundary::{Fail, INVALID, Win32Result, check_parameter};
use crate::ffi::mutex::lock;
use crate::ffi::{handle, per_process};
use crate::sys::{BOOL, CLUS_WORKER, HANDLE, SECURITY_ATTRIBUTES};
use crate::win32::child_process::Child;
use crate::win32::event::PollableFlag;
use crate::win32::wait::{Waitable, wait_for_any};
use core::ffi::c_void;
use model::Win32Code;
use std::cell::RefCell;
use std::mem::MaybeUninit;
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering};
use std::sync::{Arc, Condvar, Mutex, PoisonError};
use std::time::Duration;

const STILL_ACTIVE: u32 = 259;
const CREATE_SUSPENDED: u32 = 4;
/// The size is the stack's reservation, not its initial commit. That is always the case here.
const STACK_SIZE_PARAM_IS_A_RESERVATION: u32 = 0x1_0000;

type ThreadRoutine = unsafe extern "C-unwind" fn(*mut c_void) -> u32;
pub type WorkerRoutine = unsafe extern "C-unwind" fn(*mut CLUS_WORKER, *mut c_void) -> u32;

exported! {
    /// Starts a thread. With CREATE_SUSPENDED it waits for [`quorate_ResumeThread`].
    fn quorate_CreateThread(
        _attributes: *const SECURITY_ATTRIBUTES,
        stack: usize,
        routine: Option<ThreadRoutine>,
        parameter: *mut c_void,
        flags: u32,
        id: *mut u32,
    ) -> key HANDLE {
        let routine = routine.ok_or(INVALID)?;
        check_parameter(flags & !(CREATE_SUSPENDED | STACK_SIZE_PARAM_IS_A_RESERVATION) == 0)?;
        let thread = Arc::new(Thread::new()?);
        lock(&thread.startup).is_suspended = flags & CREATE_SUSPENDED != 0;
        thread.start(Routine::Plain(routine, parameter), stack)?;
        crate::ffi::marshal::put(id, thread.id());
        Ok(handle::insert_shared(thread))
    }

    /// Resumes a thread or process that was created suspended. Returns 1 if it was suspended, otherwise 0.
    fn quorate_ResumeThread(thread: HANDLE) -> number u32 {
        if let Ok(child) = handle::get_by_pointer::<Child>(thread) {
            return Ok(child.resume().into());
        }
        let thread = handle::get_by_pointer::<Thread>(thread)?;
        let was_suspended = std::mem::take(&mut lock(&thread.startup).is_suspended);
        thread.changed.notify_all();
        Ok(was_suspended.into())
    }

    /// Returns the exit code, or STILL_ACTIVE while the thread runs.
    fn quorate_GetExitCodeThread(thread: HANDLE, code: *mut u32) -> boolean BOOL {
        let thread = handle::get_by_pointer::<Thread>(thread)?;
        let exit_code = if thread.has_exited() { thread.code.load(Ordering::SeqCst) } else { STILL_ACTIVE };
        crate::ffi::marshal::put_required(code, exit_code)?;
        Ok(true)
    }
}

unsafe extern "C-unwind" {
    fn pthread_exit(value: *mut c_void) -> !;
}

/// Exits the calling thread. C++ destructors on its stack are run.
#[unsafe(no_mangle)]
pub unsafe extern "C-unwind" fn quorate_ExitThread(code: u32) -> ! {
    set_exit_code(code);
    // SAFETY: no frame of this library that is unwound has a destructor.
    unsafe { pthread_exit(std::ptr::null_mut()) }
}

/// The object behind a thread handle.
pub struct Thread {
    /// Set when the thread has exited.
    pub exited: PollableFlag,
    has_exited: AtomicBool,
    /// The routine's return value, or the code passed to ExitThread.
    code: AtomicU32,
    /// The `pthread_t`, until the thread is joined.
    pthread: Mutex<Option<usize>>,
    startup: Mutex<Startup>,
    changed: Condvar,
}

#[derive(Default)]
struct Startup {
    /// The thread id; 0 until the thread runs.
    id: u32,
    /// The thread must not call its routine yet.
    is_suspended: bool,
}

thread_local! {
    /// The current thread, if this module started it.
    static CURRENT: RefCell<Option<ExitGuard>> = const { RefCell::new(None) };
}

/// Thread-local guard that marks the thread as exited when its thread-locals are destroyed.
struct ExitGuard(Arc<Thread>, u64);

impl Drop for ExitGuard {
    fn drop(&mut self) {
        // A forked child's copy of this thread must not signal the parent's flag.
        if self.1 != per_process::fork_generation() {
            return;
        }
        self.0.has_exited.store(true, Ordering::SeqCst);
        self.0.exited.set();
    }
}

/// A thread's entry point. It is plain data, because ExitThread does not drop it.
#[derive(Clone, Copy)]
pub enum Routine {
    Plain(ThreadRoutine, *mut c_void),
    Worker(WorkerRoutine, *mut CLUS_WORKER, *mut c_void),
}

impl Thread {
    pub fn new() -> Win32Result<Thread> {
        Ok(Thread {
            exited: PollableFlag::new()?,
            has_exited: AtomicBool::new(false),
            code: AtomicU32::new(0),
            pthread: Mutex::default(),
            startup: Mutex::default(),
            changed: Condvar::new(),
        })
    }

    /// Starts the thread; call it only once. The stack has at least the default size.
    ///
    /// # Safety
    /// The routine may be called with its arguments on another thread.
    pub unsafe fn start(self: &Arc<Thread>, routine: Routine, stack: usize) -> Win32Result<()> {
        let start = Box::into_raw(Box::new((Arc::clone(self), routine)));
        let mut attributes = MaybeUninit::uninit();
        // Hold the lock until the `pthread_t` is stored: the thread may exit and be joined before that.
        let mut pthread = lock(&self.pthread);
        let (mut thread, mut default_size) = (MaybeUninit::uninit(), 0);
        // SAFETY: the attributes are initialized first, and `thread_main` takes ownership of its argument.
        let code = unsafe {
            libc::pthread_attr_init(attributes.as_mut_ptr());
            libc::pthread_attr_getstacksize(attributes.as_ptr(), &raw mut default_size);
            if stack > default_size {
                libc::pthread_attr_setstacksize(attributes.as_mut_ptr(), stack.next_multiple_of(0x1_0000));
            }
            let entry = std::mem::transmute::<ThreadMain, extern "C" fn(*mut c_void) -> *mut c_void>(thread_main);
            let code = libc::pthread_create(thread.as_mut_ptr(), attributes.as_ptr(), entry, start.cast());
            libc::pthread_attr_destroy(attributes.as_mut_ptr());
            code
        };
        if code != 0 {
            // SAFETY: no thread was started, so this is still the only owner.
            drop(unsafe { Box::from_raw(start) });
            return Err(Fail(Win32Code::ERROR_NOT_ENOUGH_MEMORY));
        }
        // SAFETY: `pthread_create` succeeded.
        *pthread = Some(unsafe { thread.assume_init() } as usize);
        Ok(())
    }

    /// Waits until the thread runs and returns its id.
    fn id(&self) -> u32 {
        let startup = lock(&self.startup);
        let running = self.changed.wait_while(startup, |startup| startup.id == 0);
        running.unwrap_or_else(PoisonError::into_inner).id
    }

    pub fn is_current(&self) -> bool {
        let is_this = |current: &RefCell<Option<ExitGuard>>| {
            current.borrow().as_ref().is_some_and(|running| std::ptr::eq(Arc::as_ptr(&running.0), self))
        };
        CURRENT.try_with(is_this).unwrap_or(false)
    }

    /// Returns true once the routine and the thread's cleanup have finished.
    pub fn has_exited(&self) -> bool {
        self.has_exited.load(Ordering::SeqCst)
    }

    /// Returns whether the thread exits within `timeout`; `None` waits forever. A thread cannot wait for itself.
    pub fn wait(self: &Arc<Thread>, timeout: Option<Duration>) -> Win32Result<bool> {
        wait_for_any(&[Waitable::Thread(Arc::clone(self))], timeout).map(|ended| ended.is_some())
    }

    /// Joins a thread that has already signalled its exit, so it blocks only briefly.
    pub fn join(&self) {
        if let Some(thread) = lock(&self.pthread).take() {
            // SAFETY: the `pthread_t` is taken only once, so it has not been joined.
            unsafe { libc::pthread_join(thread as libc::pthread_t, std::ptr::null_mut()) };
        }
    }
}

impl Drop for Thread {
    fn drop(&mut self) {
        if let Some(thread) = lock(&self.pthread).take() {
            // SAFETY: as above; nobody can join the thread any more.
            unsafe { libc::pthread_detach(thread as libc::pthread_t) };
        }
    }
}

type ThreadMain = extern "C-unwind" fn(*mut c_void) -> *mut c_void;

/// Entry point of every thread.
extern "C-unwind" fn thread_main(start: *mut c_void) -> *mut c_void {
    let routine = enter(start);
    // SAFETY: guaranteed by the caller of `start`.
    let code = unsafe {
        match routine {
            Routine::Plain(call, parameter) => call(parameter),
            Routine::Worker(call, block, parameter) => call(block, parameter),
        }
    };
    set_exit_code(code);
    std::ptr::null_mut()
}

/// Registers the new thread and waits while it is suspended.
fn enter(start: *mut c_void) -> Routine {
    // SAFETY: this is the box that `start` leaked.
    let (thread, routine) = *unsafe { Box::from_raw(start.cast::<(Arc<Thread>, Routine)>()) };
    CURRENT.set(Some(ExitGuard(Arc::clone(&thread), per_process::fork_generation())));
    let mut startup = lock(&thread.startup);
    startup.id = rustix::thread::gettid().as_raw_nonzero().get().cast_unsigned();
    thread.changed.notify_all();
    let resumed = thread.changed.wait_while(startup, |startup| startup.is_suspended);
    drop(resumed);
    routine
}

/// Sets the exit code of the calling thread, if this module started it.
fn set_exit_code(code: u32) {
    let _ = CURRENT.try_with(|current| {
        if let Some(ExitGuard(thread, _)) = current.borrow().as_ref() {
            thread.code.store(code, Ordering::SeqCst);
        }
    });
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::sys::INFINITE;
    use crate::win32::wait::{quorate_CloseHandle, quorate_WaitForSingleObject};
    use std::ptr::{null, null_mut};

    fn spawn(routine: ThreadRoutine, parameter: *mut c_void, flags: u32, id: *mut u32) -> HANDLE {
        // SAFETY: the test routines accept these parameters.
        unsafe { quorate_CreateThread(null(), 0, Some(routine), parameter, flags, id) }
    }

    fn exit_code_of(thread: HANDLE) -> u32 {
        let mut code = 0;
        // SAFETY: the output pointer is valid.
        assert_eq!(unsafe { quorate_GetExitCodeThread(thread, &raw mut code) }, 1);
        code
    }

    unsafe extern "C-unwind" fn write_thread_id(at: *mut c_void) -> u32 {
        // SAFETY: the parameter points to a `u32`.
        unsafe { at.cast::<u32>().write(rustix::thread::gettid().as_raw_nonzero().get().cast_unsigned()) };
        7
    }

    unsafe extern "C-unwind" fn exit_early(parameter: *mut c_void) -> u32 {
        // SAFETY: nothing here has a destructor.
        unsafe { quorate_ExitThread(parameter.addr() as u32 + 1) }
    }

    #[test]
    fn suspended_thread_runs_after_resume() {
        let (mut id, mut own) = (0, 0_u32);
        let thread = spawn(write_thread_id, (&raw mut own).cast(), CREATE_SUSPENDED, &raw mut id);
        // SAFETY: the thread writes its id before it exits.
        unsafe {
            assert_eq!((quorate_WaitForSingleObject(thread, 20), exit_code_of(thread)), (258, STILL_ACTIVE));
            assert_eq!([quorate_ResumeThread(thread), quorate_ResumeThread(thread)], [1, 0]);
            assert_eq!((quorate_WaitForSingleObject(thread, INFINITE), exit_code_of(thread)), (0, 7));
            assert_eq!((own, id == 0), (id, false));
            assert_eq!((quorate_CloseHandle(thread), quorate_CloseHandle(thread)), (1, 0));
        }
    }

    #[test]
    fn thread_can_exit_early_or_outlive_its_handle() {
        let thread = spawn(exit_early, std::ptr::without_provenance_mut(4), 0, null_mut());
        // SAFETY: the event stays open until the thread has set it.
        unsafe {
            assert_eq!((quorate_WaitForSingleObject(thread, INFINITE), exit_code_of(thread)), (0, 5));
            quorate_CloseHandle(thread);
            let event = crate::win32::event::quorate_CreateEventW(null(), 0, 0, null());
            quorate_CloseHandle(spawn(set_event, event, 0, null_mut()));
            assert_eq!(quorate_WaitForSingleObject(event, INFINITE), 0);
            quorate_CloseHandle(event);
            assert!(quorate_CreateThread(null(), 0, None, event, 0, null_mut()).is_null());
            assert!(quorate_CreateThread(null(), 0, Some(set_event), event, 1, null_mut()).is_null());
        }
    }

    unsafe extern "C-unwind" fn set_event(event: *mut c_void) -> u32 {
        // SAFETY: handles are never dereferenced.
        unsafe { crate::win32::event::quorate_SetEvent(event).cast_unsigned() }
    }
}
