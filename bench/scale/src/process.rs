//! Reads the CPU and memory use of processes from `/proc`.

use std::time::Duration;

#[derive(Clone, Copy)]
pub struct Memory {
    /// Resident set size, including the pages of the executable.
    pub resident_mb: f64,
    pub anonymous_mb: f64,
}

pub fn memory(pid: u32) -> Option<Memory> {
    let status = std::fs::read_to_string(format!("/proc/{pid}/status")).ok()?;
    let mb = |name: &str| {
        let line = status.lines().find_map(|line| line.strip_prefix(name))?;
        Some(line.split_whitespace().next()?.parse::<f64>().ok()? / 1024.0)
    };
    Some(Memory { resident_mb: mb("VmRSS:")?, anonymous_mb: mb("RssAnon:")? })
}

/// Returns the process's CPU time, including threads that have exited.
pub fn cpu_time(pid: u32) -> Option<Duration> {
    times(pid).map(|[own, _]| own)
}

/// Returns the child of `pid` whose first argument is `argument`.
pub fn child_with_argument(pid: u32, argument: &str) -> Option<u32> {
    children(pid)?.into_iter().find(|child| {
        let line = std::fs::read(format!("/proc/{child}/cmdline")).unwrap_or_default();
        line.split(|byte| *byte == 0).nth(1) == Some(argument.as_bytes())
    })
}

fn children(pid: u32) -> Option<Vec<u32>> {
    let list = std::fs::read_to_string(format!("/proc/{pid}/task/{pid}/children")).ok()?;
    Some(list.split_whitespace().filter_map(|child| child.parse().ok()).collect())
}

/// Returns the CPU time of the running children of `pid` except `but`, and that of all its descendants that have
/// exited.
pub fn cpu_time_below(pid: u32, but: u32) -> Option<(Duration, Duration)> {
    let [_, ended] = times(pid)?;
    let running: Vec<u32> = children(pid)?.into_iter().filter(|child| *child != but).collect();
    // A process that has just exited is missed until its parent reaps it.
    let reaped = running.iter().filter_map(|child| times(*child)).map(|[_, reaped]| reaped).sum::<Duration>();
    Some((running.into_iter().filter_map(time_of_one_thread).sum(), ended + reaped))
}

/// Returns the CPU time of a single-threaded process. More precise than [`times`], whose rounding error would add up
/// over a hundred processes.
fn time_of_one_thread(pid: u32) -> Option<Duration> {
    let text = std::fs::read_to_string(format!("/proc/{pid}/schedstat")).ok()?;
    text.split_whitespace().next()?.parse().ok().map(Duration::from_nanos)
}

/// Returns the CPU time of the process and that of its reaped children (`proc_pid_stat(5)`).
fn times(pid: u32) -> Option<[Duration; 2]> {
    const TICK: Duration = Duration::from_millis(10);
    let stat = std::fs::read_to_string(format!("/proc/{pid}/stat")).ok()?;
    let fields: Vec<&str> = stat.rsplit_once(')')?.1.split_whitespace().collect();
    let ticks = |field: usize| fields.get(field)?.parse::<u32>().ok();
    Some([TICK * (ticks(11)? + ticks(12)?), TICK * (ticks(13)? + ticks(14)?)])
}
