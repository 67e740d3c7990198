//! Threads of the system's kind. A thread may end in the middle of what it does (ExitThread), which threads of the standard library must not:
//! so they are the C library's, and nothing here has anything to give back while the program's routine runs.

use crate::boundary::{Fail, Win32Result};
use crate::ffi::{handle, per_process};
use crate::sys::{BOOL, CLUS_WORKER, HANDLE, SECURITY_ATTRIBUTES};
use crate::win32::event::PollableFlag;
use crate::win32::wait::{Waitable, wait_for_any};
use core::ffi::c_void;
use model::Win32Code;
use std::cell::RefCell;
use std::mem::MaybeUninit;
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering};
use std::sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

const STILL_ACTIVE: u32 = 259;
const CREATE_SUSPENDED: u32 = 4;
/// The size is that of the stack, and not of what is taken from the system at once. Here it is always the former.
const STACK_SIZE_PARAM_IS_A_RESERVATION: u32 = 0x1_0000;

type ThreadRoutine = unsafe extern "C-unwind" fn(*mut c_void) -> u32;
pub type WorkerRoutine = unsafe extern "C-unwind" fn(*mut CLUS_WORKER, *mut c_void) -> u32;

exported! {
    /// Starts a thread, which can be told to wait for [`quorate_ResumeThread`].
    fn quorate_CreateThread(
        _attributes: *const SECURITY_ATTRIBUTES,
        stack: usize,
        routine: Option<ThreadRoutine>,
        parameter: *mut c_void,
        flags: u32,
        id: *mut u32,
    ) -> key HANDLE {
        let routine = routine.ok_or(Fail(Win32Code::ERROR_INVALID_PARAMETER))?;
        if flags & !(CREATE_SUSPENDED | STACK_SIZE_PARAM_IS_A_RESERVATION) != 0 {
            return Err(Fail(Win32Code::ERROR_INVALID_PARAMETER));
        }
        let thread = Arc::new(Thread::new()?);
        lock(&thread.startup).is_suspended = flags & CREATE_SUSPENDED != 0;
        thread.start(Routine::Plain(routine, parameter), stack)?;
        crate::ffi::marshal::put(id, thread.id());
        Ok(handle::insert_shared(thread))
    }

    /// Lets a thread, or a process, begin that was created so that it waits. The answer is whether it did.
    fn quorate_ResumeThread(thread: HANDLE) -> number u32 {
        if let Ok(child) = crate::win32::child_process::get(thread) {
            return Ok(child.resume().into());
        }
        let thread = get(thread)?;
        let was_suspended = std::mem::take(&mut lock(&thread.startup).is_suspended);
        thread.changed.notify_all();
        Ok(was_suspended.into())
    }

    /// What its routine has returned; STILL_ACTIVE before.
    fn quorate_GetExitCodeThread(thread: HANDLE, code: *mut u32) -> boolean BOOL {
        let thread = get(thread)?;
        let exit_code = if thread.has_exited() { thread.code.load(Ordering::SeqCst) } else { STILL_ACTIVE };
        crate::ffi::marshal::put_required(code, exit_code)?;
        Ok(true)
    }
}

unsafe extern "C-unwind" {
    fn pthread_exit(value: *mut c_void) -> !;
}

/// Ends the thread that calls. What a routine in C++ has on its stack is given back.
#[unsafe(no_mangle)]
pub unsafe extern "C-unwind" fn quorate_ExitThread(code: u32) -> ! {
    set_exit_code(code);
    // SAFETY: no frame of this library that it leaves has anything to give back.
    unsafe { pthread_exit(std::ptr::null_mut()) }
}

/// What a handle of a thread leads to.
pub struct Thread {
    /// Set when it has ended.
    pub exited: PollableFlag,
    has_exited: AtomicBool,
    /// What its routine has returned, or what it has ended itself with.
    code: AtomicU32,
    /// The C library's name for it, until it has been joined.
    pthread: Mutex<Option<usize>>,
    startup: Mutex<Startup>,
    changed: Condvar,
}

#[derive(Default)]
struct Startup {
    /// 0 before it runs.
    id: u32,
    /// It is not to call its routine yet.
    is_suspended: bool,
}

thread_local! {
    /// The thread that this is, if it is one of these.
    static CURRENT: RefCell<Option<ExitGuard>> = const { RefCell::new(None) };
}

/// Held by the thread until all else that it has is gone.
struct ExitGuard(Arc<Thread>, u64);

impl Drop for ExitGuard {
    fn drop(&mut self) {
        // The copy that a child has of this thread ends for itself.
        if self.1 != per_process::fork_generation() {
            return;
        }
        self.0.has_exited.store(true, Ordering::SeqCst);
        self.0.exited.set();
    }
}

/// What a thread calls: plain data, because it is left as it is by a thread that ends in the middle.
#[derive(Clone, Copy)]
pub enum Routine {
    Plain(ThreadRoutine, *mut c_void),
    Worker(WorkerRoutine, *mut CLUS_WORKER, *mut c_void),
}

/// No change here can be half done when a thread panics.
fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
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

    /// Starts it, once. The stack has the usual size at least.
    ///
    /// # Safety
    /// The routine takes its arguments, on another thread.
    pub unsafe fn start(self: &Arc<Thread>, routine: Routine, stack: usize) -> Win32Result<()> {
        let start = Box::into_raw(Box::new((Arc::clone(self), routine)));
        let mut attributes = MaybeUninit::uninit();
        // Held until it is known, because the thread may have ended by then, and be waited for.
        let mut pthread = lock(&self.pthread);
        let (mut thread, mut default_size) = (MaybeUninit::uninit(), 0);
        // SAFETY: the attributes are set up first, and `begin` takes what it is given.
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
            // SAFETY: nobody has taken it.
            drop(unsafe { Box::from_raw(start) });
            return Err(Fail(Win32Code::ERROR_NOT_ENOUGH_MEMORY));
        }
        // SAFETY: it was created.
        *pthread = Some(unsafe { thread.assume_init() } as usize);
        Ok(())
    }

    /// Its number, when it runs.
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

    /// Whether its routine has ended, and all else that it does.
    pub fn has_exited(&self) -> bool {
        self.has_exited.load(Ordering::SeqCst)
    }

    /// Whether it ends within this time; `None` is no limit. A thread that waits for itself is refused.
    pub fn wait(self: &Arc<Thread>, timeout: Option<Duration>) -> Win32Result<bool> {
        wait_for_any(&[Waitable::Thread(Arc::clone(self))], timeout).map(|ended| ended.is_some())
    }

    /// It has ended: what the system still does for it is over in a moment.
    pub fn join(&self) {
        if let Some(thread) = lock(&self.pthread).take() {
            // SAFETY: it was not waited for yet, as it is taken once.
            unsafe { libc::pthread_join(thread as libc::pthread_t, std::ptr::null_mut()) };
        }
    }
}

impl Drop for Thread {
    fn drop(&mut self) {
        if let Some(thread) = lock(&self.pthread).take() {
            // SAFETY: as above; nobody can wait for it any more.
            unsafe { libc::pthread_detach(thread as libc::pthread_t) };
        }
    }
}

fn get(thread: HANDLE) -> Win32Result<Arc<Thread>> {
    handle::get(thread.addr().cast_signed())
}

type ThreadMain = extern "C-unwind" fn(*mut c_void) -> *mut c_void;

/// Where a thread begins.
extern "C-unwind" fn thread_main(start: *mut c_void) -> *mut c_void {
    let routine = enter(start);
    // SAFETY: as was promised when it was started.
    let code = unsafe {
        match routine {
            Routine::Plain(call, parameter) => call(parameter),
            Routine::Worker(call, block, parameter) => call(block, parameter),
        }
    };
    set_exit_code(code);
    std::ptr::null_mut()
}

/// Becomes the thread that was started, and waits until it may go on.
fn enter(start: *mut c_void) -> Routine {
    // SAFETY: it is what `start` gave.
    let (thread, routine) = *unsafe { Box::from_raw(start.cast::<(Arc<Thread>, Routine)>()) };
    CURRENT.set(Some(ExitGuard(Arc::clone(&thread), per_process::fork_generation())));
    let mut startup = lock(&thread.startup);
    startup.id = rustix::thread::gettid().as_raw_nonzero().get().cast_unsigned();
    thread.changed.notify_all();
    let resumed = thread.changed.wait_while(startup, |startup| startup.is_suspended);
    drop(resumed);
    routine
}

/// Sets the exit code of the calling thread, if it is one of these.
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
        // SAFETY: the routines of these tests take these parameters.
        unsafe { quorate_CreateThread(null(), 0, Some(routine), parameter, flags, id) }
    }

    fn exit_code_of(thread: HANDLE) -> u32 {
        let mut code = 0;
        // SAFETY: a handle, and a place for a number.
        assert_eq!(unsafe { quorate_GetExitCodeThread(thread, &raw mut code) }, 1);
        code
    }

    unsafe extern "C-unwind" fn write_thread_id(at: *mut c_void) -> u32 {
        // SAFETY: it is a place for a number.
        unsafe { at.cast::<u32>().write(rustix::thread::gettid().as_raw_nonzero().get().cast_unsigned()) };
        7
    }

    unsafe extern "C-unwind" fn exit_early(parameter: *mut c_void) -> u32 {
        // SAFETY: nothing here has anything to give back.
        unsafe { quorate_ExitThread(parameter.addr() as u32 + 1) }
    }

    #[test]
    fn suspended_thread_runs_after_resume() {
        let (mut id, mut own) = (0, 0_u32);
        let thread = spawn(write_thread_id, (&raw mut own).cast(), CREATE_SUSPENDED, &raw mut id);
        // SAFETY: a handle; the thread writes its number before it ends.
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
        // SAFETY: handles; the event lives until the thread has set it.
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
        // SAFETY: a handle.
        unsafe { crate::win32::event::quorate_SetEvent(event).cast_unsigned() }
    }
}
