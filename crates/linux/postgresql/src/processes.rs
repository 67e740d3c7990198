//! The processes of the server, which are all that the supervisor has below it.

use os::process::{self, ProcessStat};
use rustix::process::{Pid, Signal, kill_process};

fn all() -> Vec<ProcessStat> {
    let own = Vec::from_iter(process::stat(process::own_pid()).ok().flatten());
    process::descendants(&own, &process::all().unwrap_or_default())
}

/// Returns whether the server computes or waits for a disk, and no part of it was stopped.
pub(crate) fn is_working() -> bool {
    let all = all();
    all.iter().all(|it| !it.stopped) && all.iter().any(|it| !it.sleeping && !it.exited)
}

pub(crate) fn waits_for_disk() -> bool {
    all().iter().any(|it| it.uninterruptible)
}

/// Returns whether the package was updated under the running server.
pub(crate) fn is_outdated(postmaster: u32) -> bool {
    std::fs::read_link(format!("/proc/{postmaster}/exe")).is_ok_and(|exe| exe.to_string_lossy().ends_with(" (deleted)"))
}

/// Ends the sessions without a reply, and does not wait.
pub fn kill_server() {
    // An error means that it has exited.
    all().iter().filter_map(|it| Pid::from_raw(it.pid)).for_each(|pid| _ = kill_process(pid, Signal::KILL));
}
