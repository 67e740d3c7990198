//! What a process costs, as the kernel counts it.

use std::time::Duration;

#[derive(Clone, Copy)]
pub struct Memory {
    /// With the pages of the program itself.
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

/// Time on a processor, also of threads that have ended.
pub fn cpu_time(pid: u32) -> Option<Duration> {
    times(pid).map(|[own, _]| own)
}

/// The child of this process that was started with this argument.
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

/// Time on a processor of the children of this process that run, but for one; and of all that has ended below it.
pub fn cpu_time_below(pid: u32, but: u32) -> Option<(Duration, Duration)> {
    let [_, ended] = times(pid)?;
    let running: Vec<u32> = children(pid)?.into_iter().filter(|child| *child != but).collect();
    // One that ends now is missed until its parent has reaped it.
    let reaped = running.iter().filter_map(|child| times(*child)).map(|[_, reaped]| reaped).sum::<Duration>();
    Some((running.into_iter().filter_map(time_of_one_thread).sum(), ended + reaped))
}

/// Finer than [`times`], which would round a hundred processes down a hundred times.
fn time_of_one_thread(pid: u32) -> Option<Duration> {
    let text = std::fs::read_to_string(format!("/proc/{pid}/schedstat")).ok()?;
    text.split_whitespace().next()?.parse().ok().map(Duration::from_nanos)
}

/// Of the process itself, and of its children that have ended (`proc_pid_stat(5)`).
fn times(pid: u32) -> Option<[Duration; 2]> {
    const TICK: Duration = Duration::from_millis(10);
    let stat = std::fs::read_to_string(format!("/proc/{pid}/stat")).ok()?;
    let fields: Vec<&str> = stat.rsplit_once(')')?.1.split_whitespace().collect();
    let ticks = |field: usize| fields.get(field)?.parse::<u32>().ok();
    Some([TICK * (ticks(11)? + ticks(12)?), TICK * (ticks(13)? + ticks(14)?)])
}
