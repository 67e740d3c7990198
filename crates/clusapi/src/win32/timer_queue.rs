//! Win32 timer queues and registered waits. Each timer or wait has its own thread, so a callback may block, but it must
//! not exit its thread.

use crate::boundary::{Fail, INVALID, Win32Result};
use crate::ffi::handle;
use crate::ffi::marshal;
use crate::ffi::mutex::lock;
use crate::sys::*;
use crate::win32::event::Event;
use crate::win32::thread::{Routine, Thread};
use crate::win32::wait::{Waitable, timeout, wait_for_any};
use core::ffi::c_void;
use model::Win32Code;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

/// Receives the parameter, and whether the timer fired rather than the object being signalled.
type Callback = unsafe extern "C-unwind" fn(*mut c_void, u8);

const WT_EXECUTEONLYONCE: u32 = 8;
/// INVALID_HANDLE_VALUE as the completion event: block until no callback is running.
const WAIT_FOR_CALLBACKS: isize = -1;

exported! {
    fn quorate_CreateTimerQueue() -> key HANDLE {
        Ok(handle::insert(TimerQueue::default()))
    }

    /// Calls back after `due` milliseconds and then every `period`, or only once if that is 0. A null queue is the
    /// process's default queue.
    fn quorate_CreateTimerQueueTimer(
        place: *mut HANDLE,
        queue: HANDLE,
        callback: Option<Callback>,
        parameter: *mut c_void,
        due: u32,
        period: u32,
        _flags: u32,
    ) -> boolean BOOL {
        let queue = if queue.is_null() { None } else { Some(handle::get_by_pointer::<TimerQueue>(queue)?) };
        let schedule = Schedule { next: due_time(due), period: repeat_period(period), ..Schedule::default() };
        let timer = start_watch(place, schedule, None, callback, parameter)?;
        if let Some(queue) = queue {
            lock(&queue.0).push(timer);
        }
        Ok(true)
    }

    fn quorate_ChangeTimerQueueTimer(_queue: HANDLE, timer: HANDLE, due: u32, period: u32) -> boolean BOOL {
        handle::get_by_pointer::<Watch>(timer)?.change(|schedule| {
            schedule.next = due_time(due);
            schedule.period = repeat_period(period);
        });
        Ok(true)
    }

    /// Deletes a timer. With a null `completion` it does not wait, and fails with ERROR_IO_PENDING if the callback is
    /// running. An event is set once the callback has returned; INVALID_HANDLE_VALUE blocks until then.
    fn quorate_DeleteTimerQueueTimer(_queue: HANDLE, timer: HANDLE, completion: HANDLE) -> boolean BOOL {
        cancel(&[handle::remove(handle::from_pointer(timer))?], completion)
    }

    /// Deletes the queue and all its timers.
    fn quorate_DeleteTimerQueueEx(queue: HANDLE, completion: HANDLE) -> boolean BOOL {
        let queue = handle::remove::<TimerQueue>(handle::from_pointer(queue))?;
        // Some timers may already have been deleted.
        let timers: Vec<Arc<Watch>> = lock(&queue.0).drain(..).filter_map(|timer| handle::remove(timer).ok()).collect();
        cancel(&timers, completion)
    }

    /// Calls back when the object is signalled or the timeout expires, repeatedly or only once.
    fn quorate_RegisterWaitForSingleObject(
        place: *mut HANDLE,
        object: HANDLE,
        callback: Option<Callback>,
        parameter: *mut c_void,
        milliseconds: u32,
        flags: u32,
    ) -> boolean BOOL {
        let period = timeout(milliseconds);
        let next = period.map(|period| Instant::now() + period);
        let schedule = Schedule { next, period, is_once: flags & WT_EXECUTEONLYONCE != 0, ..Schedule::default() };
        start_watch(place, schedule, Some(Waitable::from_handle(object)?), callback, parameter)?;
        Ok(true)
    }

    /// Cancels a registered wait. For `completion`, see [`quorate_DeleteTimerQueueTimer`].
    fn quorate_UnregisterWaitEx(wait: HANDLE, completion: HANDLE) -> boolean BOOL {
        cancel(&[handle::remove(handle::from_pointer(wait))?], completion)
    }
}

fn due_time(milliseconds: u32) -> Option<Instant> {
    timeout(milliseconds).map(|due| Instant::now() + due)
}

/// Converts a period in milliseconds; 0 means no repetition.
fn repeat_period(milliseconds: u32) -> Option<Duration> {
    timeout(milliseconds).filter(|period| !period.is_zero())
}

/// A timer queue: the handles of its timers.
#[derive(Default)]
struct TimerQueue(Mutex<Vec<isize>>);

/// The object behind the handle of a timer or registered wait.
struct Watch {
    thread: Arc<Thread>,
    schedule: Mutex<Schedule>,
    /// Set when the schedule changes.
    changed: Arc<Event>,
}

#[derive(Default)]
struct Schedule {
    next: Option<Instant>,
    period: Option<Duration>,
    is_once: bool,
    /// The one-shot callback has fired.
    has_fired: bool,
    is_calling: bool,
    is_cancelled: bool,
    /// Dropped once no callback can run any more.
    done: Option<Arc<CompletionGuard>>,
}

/// Sets the completion event when its last reference is dropped.
struct CompletionGuard(Arc<Event>);

impl Drop for CompletionGuard {
    fn drop(&mut self) {
        self.0.flag.set();
    }
}

/// The data moved to the callback thread.
struct ThreadArgs {
    watch: Arc<Watch>,
    object: Option<Waitable>,
    callback: Callback,
    parameter: *mut c_void,
}

/// Starts the callback thread. The handle is written to `out` before any callback runs.
///
/// # Safety
/// `out` is null or valid for writes, and the callback may be called with `parameter` on another thread.
unsafe fn start_watch(
    out: *mut HANDLE,
    schedule: Schedule,
    object: Option<Waitable>,
    callback: Option<Callback>,
    parameter: *mut c_void,
) -> Win32Result<isize> {
    let callback = callback.ok_or(INVALID)?;
    let thread = Arc::new(Thread::new()?);
    let changed = Arc::new(Event::new(false)?);
    let watch = Arc::new(Watch { thread: Arc::clone(&thread), schedule: Mutex::new(schedule), changed });
    let handle = handle::insert_shared(Arc::clone(&watch));
    let args = Box::into_raw(Box::new(ThreadArgs { watch, object, callback, parameter }));
    // SAFETY: as above; `run` takes ownership of its argument.
    let started = unsafe {
        marshal::put_required(out, handle::to_pointer(handle))
            .and_then(|()| thread.start(Routine::Plain(run, args.cast()), 0))
    };
    if let Err(fail) = started {
        // SAFETY: no thread was started, so this is still the only owner.
        drop(unsafe { Box::from_raw(args) });
        let _: Win32Result<Arc<Watch>> = handle::remove(handle);
        return Err(fail);
    }
    Ok(handle)
}

unsafe extern "C-unwind" fn run(args: *mut c_void) -> u32 {
    // SAFETY: this is the box that `start_watch` leaked.
    let ThreadArgs { watch, object, callback, parameter } = *unsafe { Box::from_raw(args.cast::<ThreadArgs>()) };
    let objects: Vec<Waitable> = [Waitable::Event(Arc::clone(&watch.changed))].into_iter().chain(object).collect();
    while let Some(timer_fired) = watch.next(&objects) {
        // SAFETY: guaranteed by the caller that registered the callback.
        unsafe { callback(parameter, timer_fired.into()) };
        lock(&watch.schedule).is_calling = false;
    }
    drop(lock(&watch.schedule).done.take());
    0
}

/// Cancels the watches and handles `completion` as the Delete and Unregister functions specify.
fn cancel(watches: &[Arc<Watch>], completion: HANDLE) -> Win32Result<bool> {
    let done = match handle::from_pointer(completion) {
        0 | WAIT_FOR_CALLBACKS => None,
        event => Some(Arc::new(CompletionGuard(handle::get(event)?))),
    };
    let mut is_calling = false;
    for watch in watches {
        is_calling |= watch.cancel(done.clone());
    }
    match handle::from_pointer(completion) {
        WAIT_FOR_CALLBACKS => watches.iter().try_for_each(|watch| watch.thread.wait(None).map(drop))?,
        0 if is_calling => return Err(Fail(Win32Code::ERROR_IO_PENDING)),
        _ => {}
    }
    Ok(true)
}

impl Watch {
    fn change(&self, change: impl FnOnce(&mut Schedule)) {
        change(&mut lock(&self.schedule));
        self.changed.flag.set();
    }

    /// Cancels the watch. Returns true if its callback is running.
    fn cancel(&self, done: Option<Arc<CompletionGuard>>) -> bool {
        let mut is_calling = false;
        self.change(|schedule| {
            schedule.is_cancelled = true;
            schedule.done = done;
            is_calling = schedule.is_calling;
        });
        is_calling
    }

    /// Waits until the callback is due and returns whether the timer fired, or `None` once cancelled. `objects[0]`
    /// signals a change of the schedule.
    fn next(&self, objects: &[Waitable]) -> Option<bool> {
        loop {
            let (next, watched) = {
                let schedule = lock(&self.schedule);
                if schedule.is_cancelled {
                    return None;
                }
                (schedule.next, if schedule.has_fired { &objects[..1] } else { objects })
            };
            let left = next.map(|next| next.saturating_duration_since(Instant::now()));
            let signalled = wait_for_any(watched, left).ok()?;
            let mut schedule = lock(&self.schedule);
            let timer_fired = signalled.is_none() && schedule.next.is_some_and(|next| next <= Instant::now());
            if schedule.is_cancelled || (!timer_fired && signalled.is_none_or(|index| index == 0)) {
                continue;
            }
            schedule.next = schedule.period.filter(|_| !schedule.is_once).map(|period| Instant::now() + period);
            schedule.has_fired = schedule.is_once;
            schedule.is_calling = true;
            return Some(timer_fired);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::boundary::last_error;
    use crate::win32::event::{quorate_CreateEventW, quorate_SetEvent};
    use crate::win32::wait::{quorate_CloseHandle, quorate_WaitForSingleObject};
    use std::ptr::{null, null_mut};
    use std::sync::mpsc::{Sender, channel};

    const TIMEOUT: Duration = Duration::from_secs(20);

    unsafe extern "C-unwind" fn send_fired(parameter: *mut c_void, timer_fired: u8) {
        // SAFETY: the tests below pass a `Sender`.
        let _ = unsafe { &*parameter.cast::<Sender<u8>>() }.send(timer_fired);
    }

    #[test]
    fn timer_fires_periodically_until_deleted() {
        let (sender, receiver) = channel::<u8>();
        let (parameter, mut timer) = ((&raw const sender).cast_mut().cast(), null_mut());
        // SAFETY: the sender outlives the timer.
        unsafe {
            let queue = quorate_CreateTimerQueue();
            let created = quorate_CreateTimerQueueTimer(&raw mut timer, queue, Some(send_fired), parameter, 1, 2, 0);
            assert_eq!(
                (created, [receiver.recv_timeout(TIMEOUT), receiver.recv_timeout(TIMEOUT)]),
                (1, [Ok(1), Ok(1)])
            );
            assert_eq!(quorate_ChangeTimerQueueTimer(queue, timer, u32::MAX, 0), 1);
            assert_eq!(quorate_ChangeTimerQueueTimer(queue, timer, 0, 0), 1);
            assert_eq!(receiver.recv_timeout(TIMEOUT), Ok(1));
            assert_eq!(quorate_DeleteTimerQueueEx(queue, std::ptr::without_provenance_mut(usize::MAX)), 1);
            assert_eq!((quorate_DeleteTimerQueueTimer(queue, timer, null_mut()), last_error()), (0, 6));
            assert_eq!(quorate_CreateTimerQueueTimer(&raw mut timer, null_mut(), None, parameter, 1, 0, 0), 0);
        }
    }

    #[test]
    fn registered_wait_fires_when_signalled() {
        let (sender, receiver) = channel::<u8>();
        let (parameter, mut wait) = ((&raw const sender).cast_mut().cast(), null_mut());
        // SAFETY: as above.
        unsafe {
            let (event, done) =
                (quorate_CreateEventW(null(), 0, 0, null()), quorate_CreateEventW(null(), 1, 0, null()));
            let register = |place, milliseconds, flags| {
                quorate_RegisterWaitForSingleObject(place, event, Some(send_fired), parameter, milliseconds, flags)
            };
            assert_eq!(register(&raw mut wait, INFINITE, 0), 1);
            for _ in 0..2 {
                quorate_SetEvent(event);
                assert_eq!(receiver.recv_timeout(TIMEOUT), Ok(0));
            }
            assert_eq!(quorate_UnregisterWaitEx(wait, done), 1);
            assert_eq!(quorate_WaitForSingleObject(done, INFINITE), 0);
            assert_eq!((register(&raw mut wait, 1, WT_EXECUTEONLYONCE), receiver.recv_timeout(TIMEOUT)), (1, Ok(1)));
            assert_eq!(quorate_UnregisterWaitEx(wait, std::ptr::without_provenance_mut(usize::MAX)), 1);
            assert!(receiver.try_recv().is_err(), "once");
            assert_eq!([event, done].map(|event| quorate_CloseHandle(event)), [1, 1]);
        }
    }
}
