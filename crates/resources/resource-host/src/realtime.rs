//! Real-time priority and memory locking, where the system permits them, for the threads that leases and client
//! addresses depend on.

use rustix::mm::{MlockAllFlags, mlockall};
use rustix::thread::CapabilitySet;
use thread_priority::unix::{
    RealtimeThreadSchedulePolicy, ThreadSchedulePolicy, set_thread_priority_and_policy, thread_native_id,
};
use thread_priority::{ThreadPriority, ThreadPriorityValue};

/// SCHED_FIFO priority: above ordinary real-time work, below the kernel's own threads.
const PRIORITY: u8 = 40;

/// Gives the calling thread real-time priority (`sched(7)`, SCHED_FIFO), and returns whether that succeeded. Without
/// the privilege (CAP_SYS_NICE or RLIMIT_RTPRIO) everything still works, but with more latency on a busy machine.
pub fn set_thread_priority() -> bool {
    let Ok(priority) = ThreadPriorityValue::try_from(PRIORITY) else { return false };
    set_thread_priority_and_policy(
        thread_native_id(),
        ThreadPriority::Crossplatform(priority),
        ThreadSchedulePolicy::Realtime(RealtimeThreadSchedulePolicy::Fifo),
    )
    .is_ok()
}

/// Locks this process's memory, so that a swapped-out page cannot cost a lease, and returns whether that succeeded.
/// Requires the privilege to lock without limit (CAP_IPC_LOCK), because allocations would fail once a limit is reached.
pub fn lock_memory() -> bool {
    let unlimited = rustix::thread::capabilities(None)
        .is_ok_and(|capabilities| capabilities.effective.contains(CapabilitySet::IPC_LOCK));
    // With ONFAULT, pages are locked when they are first used.
    unlimited && mlockall(MlockAllFlags::CURRENT | MlockAllFlags::FUTURE | MlockAllFlags::ONFAULT).is_ok()
}
