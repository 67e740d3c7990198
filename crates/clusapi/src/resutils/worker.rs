//! Worker threads (ClusWorker*), in which a resource does slow work without blocking its host.
//!
//! The caller owns the CLUS_WORKER: `hThread` is the thread's handle, and `Terminate` is a stop request that the thread
//! must poll. No thread is ever killed.

use crate::boundary::{Fail, INVALID, Win32Result, check_not_null};
use crate::ffi::handle;
use crate::ffi::mutex::lock;
use crate::sys::*;
use crate::win32::thread::{Routine, Thread, WorkerRoutine};
use crate::win32::wait::timeout;
use core::ffi::c_void;
use model::Win32Code;
use std::sync::atomic::{AtomicI32, AtomicPtr, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Instant;

type DeclaredRoutine = unsafe extern "system" fn(*mut CLUS_WORKER, *mut c_void) -> u32;

exported! {
    /// Starts a thread that calls the routine with the worker and the parameter. The CLUS_WORKER must be zeroed, or its
    /// thread must have exited. Fails with ERROR_NOT_READY while it has a running thread or a pending stop request.
    fn ClusWorkerCreate(
        lpworker: *mut CLUS_WORKER,
        lpstartaddress: PWORKER_START_ROUTINE,
        lpparameter: *mut c_void,
    ) -> code u32 {
        let routine = lpstartaddress.ok_or(INVALID)?;
        let block = WorkerBlock::new(lpworker)?;
        // The same function with an ABI that allows ExitThread to unwind.
        let routine = std::mem::transmute::<DeclaredRoutine, WorkerRoutine>(routine);
        create(&block, Routine::Worker(routine, lpworker, lpparameter))
    }

    /// Returns whether the worker was asked to stop.
    fn ClusWorkerCheckTerminate(lpworker: *mut CLUS_WORKER) -> boolean BOOL {
        Ok(WorkerBlock::new(lpworker)?.terminate.load(Ordering::SeqCst) != 0)
    }

    /// Asks a worker to stop, waits for it and zeroes its CLUS_WORKER. Does nothing if it has no thread. A worker may
    /// call this on itself, which does not wait.
    fn ClusWorkerTerminate(lpworker: *const CLUS_WORKER) -> void () {
        let block = WorkerBlock::new(lpworker.cast_mut())?;
        if block.is_current_thread() {
            block.terminate.store(1, Ordering::SeqCst);
            return Ok(());
        }
        wait_for(&[block], INFINITE, true)
    }

    /// Like [`ClusWorkerTerminate`] with a timeout. After WAIT_TIMEOUT the worker runs until it sees the request. With
    /// `waitonly` it is not asked to stop. A worker that waits for itself gets ERROR_INVALID_PARAMETER.
    fn ClusWorkerTerminateEx(clusworker: *mut CLUS_WORKER, timeoutinmilliseconds: u32, waitonly: BOOL) -> code u32 {
        wait_for(&[WorkerBlock::new(clusworker)?], timeoutinmilliseconds, waitonly == 0)
    }

    /// Like [`ClusWorkerTerminateEx`] for several workers, with one shared timeout.
    fn ClusWorkersTerminate(
        clusworkers: *mut *mut CLUS_WORKER,
        clusworkerscount: usize,
        timeoutinmilliseconds: u32,
        waitonly: BOOL,
    ) -> code u32 {
        if clusworkers.is_null() || clusworkerscount > isize::MAX as usize / size_of::<*mut CLUS_WORKER>() {
            return Err(INVALID);
        }
        let workers = std::slice::from_raw_parts(clusworkers, clusworkerscount);
        let blocks = workers.iter().map(|worker| WorkerBlock::new(*worker)).collect::<Win32Result<Vec<_>>>()?;
        wait_for(&blocks, timeoutinmilliseconds, waitonly == 0)
    }
}

/// Held while a CLUS_WORKER is inspected or changed, never during a wait.
static BLOCKS: Mutex<()> = Mutex::new(());

/// An atomic view of the caller's CLUS_WORKER, which several threads access concurrently.
struct WorkerBlock<'a> {
    thread: &'a AtomicPtr<c_void>,
    terminate: &'a AtomicI32,
}

impl<'a> WorkerBlock<'a> {
    /// # Safety
    /// `worker` is null, or stays valid during the call and is changed only by these functions.
    unsafe fn new(worker: *mut CLUS_WORKER) -> Win32Result<WorkerBlock<'a>> {
        check_not_null(worker)?;
        // SAFETY: as above; the fields have the size and alignment of the atomic types.
        unsafe {
            Ok(WorkerBlock {
                thread: AtomicPtr::from_ptr(&raw mut (*worker).hThread),
                terminate: AtomicI32::from_ptr(&raw mut (*worker).Terminate),
            })
        }
    }

    /// Returns the worker's handle and thread, if it has one.
    fn worker(&self) -> Option<(isize, Arc<Thread>)> {
        let number = self.thread.load(Ordering::SeqCst).addr().cast_signed();
        handle::get(number).ok().map(|worker| (number, worker))
    }

    fn is_current_thread(&self) -> bool {
        self.worker().is_some_and(|(_, worker)| worker.is_current())
    }

    fn set(&self, thread: isize) {
        self.thread.store(handle::to_pointer(thread), Ordering::SeqCst);
    }

    /// Zeroes the block after `thread` has exited, unless it has a new thread by now.
    fn clear(&self, thread: isize) {
        let _guard = lock(&BLOCKS);
        if self.thread.load(Ordering::SeqCst).addr().cast_signed() == thread {
            self.set(0);
            self.terminate.store(0, Ordering::SeqCst);
            close_thread(thread);
        }
    }
}

/// # Safety
/// The routine may be called with the block and the parameter on another thread.
unsafe fn create(block: &WorkerBlock<'_>, routine: Routine) -> Win32Result<()> {
    let _guard = lock(&BLOCKS);
    if block.terminate.load(Ordering::SeqCst) != 0 {
        return Err(Fail(Win32Code::ERROR_NOT_READY));
    }
    let before = block.worker();
    match &before {
        Some((_, thread)) if !thread.has_exited() => return Err(Fail(Win32Code::ERROR_NOT_READY)),
        None if !block.thread.load(Ordering::SeqCst).is_null() => return Err(INVALID),
        _ => {}
    }
    let thread = Arc::new(Thread::new()?);
    let number = handle::insert_shared(Arc::clone(&thread));
    // Set the handle first, because the routine may read its block immediately.
    block.set(number);
    let before = before.map_or(0, |(ended, _)| ended);
    // SAFETY: as above.
    let started = unsafe { thread.start(routine, 0) };
    if started.is_err() {
        block.set(before);
    }
    close_thread(if started.is_ok() { before } else { number });
    started
}

/// Closes the handle of a thread, if there is one.
fn close_thread(thread: isize) {
    let _: Win32Result<Arc<Thread>> = handle::remove(thread);
}

/// Waits for all workers within one timeout, after asking them to stop if `request_stop` is set. Blocks without a
/// thread are skipped.
fn wait_for(blocks: &[WorkerBlock<'_>], milliseconds: u32, request_stop: bool) -> Win32Result<()> {
    let workers: Vec<_> = {
        let _guard = lock(&BLOCKS);
        let workers = blocks.iter().filter_map(|block| block.worker().map(|(number, worker)| (block, number, worker)));
        let workers: Vec<_> = workers.collect();
        if workers.iter().any(|(_, _, worker)| worker.is_current()) {
            return Err(INVALID);
        }
        if request_stop {
            workers.iter().for_each(|(block, _, _)| block.terminate.store(1, Ordering::SeqCst));
        }
        workers
    };
    let (started_at, timeout) = (Instant::now(), timeout(milliseconds));
    let mut all_exited = true;
    for (block, number, worker) in workers {
        if worker.wait(timeout.map(|timeout| timeout.saturating_sub(started_at.elapsed())))? {
            block.clear(number);
        } else {
            all_exited = false;
        }
    }
    if all_exited { Ok(()) } else { Err(Fail(Win32Code::WAIT_TIMEOUT)) }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::sync::mpsc::{Receiver, Sender, channel};
    use std::thread::ThreadId;

    /// Allocates a CLUS_WORKER that the test shares with its thread.
    fn block() -> *mut CLUS_WORKER {
        Box::into_raw(Box::new(CLUS_WORKER { hThread: std::ptr::null_mut(), Terminate: 0 }))
    }

    fn free(block: *mut CLUS_WORKER) {
        // SAFETY: the block came from a `Box` and is no longer used.
        let block = unsafe { Box::from_raw(block) };
        assert!(block.hThread.is_null() && block.Terminate == 0, "it is as it was before it had a thread");
    }

    /// Reports that it is running, and returns when released.
    unsafe extern "system" fn run_until_released(_: *mut CLUS_WORKER, parameter: *mut c_void) -> u32 {
        // SAFETY: this is the box that `start_worker` leaked.
        let (runs, go) = unsafe { *Box::from_raw(parameter.cast::<(Sender<ThreadId>, Receiver<()>)>()) };
        runs.send(std::thread::current().id()).expect("the test waits");
        go.recv().map_or(1, |()| 0)
    }

    /// Starts a worker and returns the sender that releases it.
    unsafe fn start_worker(block: *mut CLUS_WORKER) -> Sender<()> {
        let ((runs, is_running), (release, go)) = (channel::<ThreadId>(), channel());
        let parameter = Box::into_raw(Box::new((runs, go)));
        // SAFETY: the test owns the block, and the parameter has the type that the routine expects.
        assert_eq!(unsafe { ClusWorkerCreate(block, Some(run_until_released), parameter.cast()) }, 0);
        assert_ne!(is_running.recv().expect("it runs"), std::thread::current().id());
        release
    }

    /// Waits for the thread, as a program would with WaitForSingleObject.
    unsafe fn wait_for_exit(block: *mut CLUS_WORKER) {
        // SAFETY: the test owns the block.
        let worker = unsafe { WorkerBlock::new(block) }.and_then(|block| block.worker().ok_or(INVALID));
        assert_eq!(worker.and_then(|(_, worker)| worker.wait(None)), Ok(true));
    }

    #[test]
    fn block_has_one_thread_at_a_time() {
        let block = block();
        // SAFETY: the block stays alive, and is read only after its threads have exited.
        unsafe {
            let release = start_worker(block);
            assert_eq!(ClusWorkerCreate(block, Some(run_until_released), std::ptr::null_mut()), 21);
            assert_eq!(ClusWorkerTerminateEx(block, 0, 1), 258);
            assert_eq!(ClusWorkerCheckTerminate(block), 0, "it was only waited for");
            assert_eq!(ClusWorkerTerminateEx(block, 1, 0), 258);
            assert_eq!(ClusWorkerCheckTerminate(block), 1);
            assert_eq!(ClusWorkerCreate(block, Some(run_until_released), std::ptr::null_mut()), 21);
            release.send(()).expect("it waits");
            assert_eq!(ClusWorkerTerminateEx(block, INFINITE, 1), 0);
            // A block whose worker exited by itself can be reused too.
            drop(start_worker(block));
            wait_for_exit(block);
            drop(start_worker(block));
            ClusWorkerTerminate(block);
            ClusWorkerTerminate(block);
        }
        free(block);
    }

    #[test]
    fn several_workers_share_one_timeout() {
        let blocks = [block(), block(), block()];
        let mut list = blocks;
        // SAFETY: as above; the third block has no thread.
        unsafe {
            let (first, second) = (start_worker(blocks[0]), start_worker(blocks[1]));
            drop(first);
            wait_for_exit(blocks[0]);
            assert_eq!(ClusWorkersTerminate(list.as_mut_ptr(), 3, 1, 0), 258);
            assert_eq!(blocks.map(|block| ClusWorkerCheckTerminate(block)), [0, 1, 0], "the first has ended");
            drop(second);
            assert_eq!(ClusWorkersTerminate(list.as_mut_ptr(), 3, INFINITE, 0), 0);
            list[1] = std::ptr::null_mut();
            assert_eq!(ClusWorkersTerminate(list.as_mut_ptr(), 3, 0, 0), 87);
            assert_eq!(ClusWorkersTerminate(list.as_mut_ptr(), usize::MAX, 0, 0), 87);
            assert_eq!(ClusWorkersTerminate(std::ptr::null_mut(), 0, 0, 0), 87);
            assert_eq!(ClusWorkersTerminate(list.as_mut_ptr(), 0, 0, 0), 0);
        }
        blocks.into_iter().for_each(free);
    }

    /// Tries to wait for itself, then asks itself to stop, and sends the results.
    unsafe extern "system" fn terminate_self(worker: *mut CLUS_WORKER, parameter: *mut c_void) -> u32 {
        // SAFETY: the block is the worker's own, and the parameter is the box that the test below leaked.
        unsafe {
            let results = Box::from_raw(parameter.cast::<Sender<[u32; 4]>>());
            let mut list = [worker];
            let refused = [
                ClusWorkerTerminateEx(worker, INFINITE, 0),
                ClusWorkersTerminate(list.as_mut_ptr(), 1, INFINITE, 0),
                ClusWorkerCheckTerminate(worker).cast_unsigned(),
            ];
            ClusWorkerTerminate(worker);
            let should_stop = ClusWorkerCheckTerminate(worker).cast_unsigned();
            results.send([refused[0], refused[1], refused[2], should_stop]).expect("the test waits");
        }
        0
    }

    #[test]
    fn worker_cannot_wait_for_itself() {
        let (block, (results, receiver)) = (block(), channel::<[u32; 4]>());
        let parameter = Box::into_raw(Box::new(results)).cast();
        // SAFETY: as above.
        unsafe {
            assert_eq!(ClusWorkerCreate(block, Some(terminate_self), parameter), 0);
            assert_eq!(receiver.recv(), Ok([87, 87, 0, 1]));
            ClusWorkerTerminate(block);
        }
        free(block);
    }

    #[test]
    fn invalid_block_is_rejected() {
        let null = std::ptr::null_mut();
        let mut forged = CLUS_WORKER { hThread: std::ptr::without_provenance_mut(0x7777), Terminate: 0 };
        // SAFETY: each pointer is null or a valid block.
        unsafe {
            assert_eq!(ClusWorkerCreate(null, Some(run_until_released), null.cast()), 87);
            assert_eq!(ClusWorkerCreate(&raw mut forged, None, null.cast()), 87);
            assert_eq!(ClusWorkerCreate(&raw mut forged, Some(run_until_released), null.cast()), 87);
            assert_eq!((ClusWorkerCheckTerminate(null), ClusWorkerTerminateEx(null, 0, 0)), (0, 87));
            ClusWorkerTerminate(null);
            ClusWorkerTerminate(&raw const forged);
        }
        assert_eq!((forged.hThread.addr(), forged.Terminate), (0x7777, 0));
    }
}
