//! Tests the ClusWorker* threads as a resource library uses them.

use crate::fixture::*;
use core::ffi::c_void;
use std::sync::atomic::{AtomicU32, Ordering};
use windows::Win32::Foundation::*;
use windows::Win32::Networking::Clustering::*;
use windows::Win32::System::Threading::{INFINITE, WaitForSingleObject};

/// Increments the counter until termination is requested.
unsafe extern "system" fn count(worker: *mut CLUS_WORKER, counter: *mut c_void) -> u32 {
    // SAFETY: the test below passes valid pointers and waits for this thread.
    unsafe {
        let counter = &*counter.cast::<AtomicU32>();
        while !ClusWorkerCheckTerminate(worker).as_bool() {
            counter.fetch_add(1, Ordering::SeqCst);
            std::thread::yield_now();
        }
    }
    0
}

#[test]
fn workers_run_until_terminated() {
    let counter = AtomicU32::new(0);
    let parameter = (&raw const counter).cast_mut().cast::<c_void>();
    let mut blocks = [CLUS_WORKER::default(), CLUS_WORKER::default()];
    let [first, second] = blocks.each_mut().map(|block| &raw mut *block);
    // SAFETY: the blocks and the counter outlive the workers.
    unsafe {
        assert_eq!(ClusWorkerCreate(first, None, parameter), ERROR_INVALID_PARAMETER.0);
        for _ in 0..2 {
            assert_eq!(ClusWorkerCreate(first, Some(count), parameter), 0);
            assert_eq!(ClusWorkerCreate(first, Some(count), parameter), ERROR_NOT_READY.0);
            let before = counter.load(Ordering::SeqCst);
            crate::services::wait_until("it counts", || (counter.load(Ordering::SeqCst) > before).then_some(()));
            assert_eq!(WaitForSingleObject((*first).hThread, 0), WAIT_TIMEOUT);
            assert_eq!(ClusWorkerTerminateEx(first, 0, true), WAIT_TIMEOUT.0);
            ClusWorkerTerminate(first);
            assert_eq!(*first, CLUS_WORKER::default());
        }
        assert_eq!([first, second].map(|block| ClusWorkerCreate(block, Some(count), parameter)), [0; 2]);
        assert_eq!(ClusWorkersTerminate(&mut [first, second], 0, true), WAIT_TIMEOUT.0);
        assert_eq!(ClusWorkersTerminate(&mut [first, std::ptr::null_mut()], 0, true), ERROR_INVALID_PARAMETER.0);
        let thread = (*second).hThread;
        assert_eq!(ClusWorkersTerminate(&mut [first, second], INFINITE, false), 0);
        assert_eq!(WaitForSingleObject(thread, INFINITE), WAIT_FAILED);
        assert_eq!(last_error(), ERROR_INVALID_HANDLE);
        assert_eq!(ClusWorkerTerminateEx(first, INFINITE, false), 0, "there is nothing to wait for");
        assert_eq!(ClusWorkerTerminateEx(std::ptr::null_mut(), 0, false), ERROR_INVALID_PARAMETER.0);
    }
}
