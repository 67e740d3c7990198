//! The application that every group runs, and the checker of its output. It appends its epoch, node and time to a
//! ledger every 10 ms. All incarnations on all nodes share one file, which shows whether two ever ran at once.

use rustix::time::{ClockId, clock_gettime};
use std::fs::OpenOptions;
use std::io::{self, Write};
use std::path::Path;
use std::time::Duration;

const INTERVAL: Duration = Duration::from_millis(10);

/// Returns the host's boot clock, which is common to all nodes. `ahead_ns` is this node's offset from it.
fn now_ns(ahead_ns: i64) -> u64 {
    let now = clock_gettime(ClockId::Boottime);
    (now.tv_sec * 1_000_000_000 + now.tv_nsec - ahead_ns) as u64
}

/// Returns the boot clock offset of this process's time namespace (`time_namespaces(7)`).
fn ahead_ns() -> io::Result<i64> {
    let offsets = std::fs::read_to_string("/proc/self/timens_offsets")?;
    let fields = offsets.lines().find_map(|line| line.strip_prefix("boottime")).unwrap_or_default().split_whitespace();
    let numbers: Vec<i64> = fields.filter_map(|field| field.parse().ok()).collect();
    let [seconds, ns] = numbers[..] else { return Err(io::Error::other(format!("not understood: {offsets}"))) };
    Ok(seconds * 1_000_000_000 + ns)
}

/// Runs the application until it is killed.
pub fn write(file: &Path) -> io::Result<()> {
    let ahead_ns = ahead_ns()?;
    let started_at = now_ns(ahead_ns);
    let variable = |name: &str| std::env::var(name).map_err(|_| io::Error::other(format!("{name} is not set")));
    let (epoch, node) = (variable("QUORATE_GROUP_EPOCH")?, variable("QUORATE_NODE")?);
    let mut file = OpenOptions::new().create(true).append(true).open(file)?;
    loop {
        // Use a single write, so that lines are complete and in the order in which they were written.
        file.write_all(format!("{epoch} {node} {started_at} {}\n", now_ns(ahead_ns)).as_bytes())?;
        std::thread::sleep(INTERVAL);
    }
}

/// One run of the application, from its start to its last line.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct AppIncarnation {
    pub epoch: u64,
    pub node: String,
    pub started_ns: u64,
    pub last_ns: u64,
}

impl AppIncarnation {
    fn parse(line: &str) -> Option<AppIncarnation> {
        let fields: Vec<&str> = line.split(' ').collect();
        let [epoch, node, started_at, last] = fields[..] else { return None };
        Some(AppIncarnation {
            epoch: epoch.parse().ok()?,
            node: node.to_owned(),
            started_ns: started_at.parse().ok()?,
            last_ns: last.parse().ok()?,
        })
    }
}

/// Returns the incarnations in order of their first lines, or an error if two overlap or a line is malformed.
pub fn check(text: &str) -> Result<Vec<AppIncarnation>, String> {
    let mut incarnations: Vec<AppIncarnation> = Vec::new();
    for (line, number) in text.lines().zip(1..) {
        let current = AppIncarnation::parse(line).ok_or_else(|| format!("line {number} is not whole: {line:?}"))?;
        match incarnations.last_mut() {
            Some(last) if last.started_ns == current.started_ns && last.node == current.node => {
                last.last_ns = current.last_ns
            }
            Some(last) if current.started_ns <= last.last_ns || current.epoch < last.epoch => {
                let overlap_ms = last.last_ns.saturating_sub(current.started_ns) / 1_000_000;
                return Err(format!("two owners for {overlap_ms} ms, line {number}: {last:?} and {current:?}"));
            }
            Some(last) if current.epoch == last.epoch && current.node != last.node => {
                return Err(format!("two owners in one epoch, line {number}: {last:?} and {current:?}"));
            }
            _ => incarnations.push(current),
        }
    }
    Ok(incarnations)
}

/// Returns the longest time during which no owner was running.
pub fn longest_gap(incarnations: &[AppIncarnation]) -> Duration {
    let gaps = incarnations.windows(2).map(|pair| pair[1].started_ns - pair[0].last_ns);
    Duration::from_nanos(gaps.max().unwrap_or(0))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn consecutive_owners_pass() {
        let incarnations = check("3 n1 10 11\n3 n1 10 21\n3 n1 40 41\n4 n2 60 61\n4 n2 60 71\n").unwrap();
        assert_eq!(
            incarnations.iter().map(|incarnation| incarnation.node.as_str()).collect::<Vec<_>>(),
            ["n1", "n1", "n2"]
        );
        assert_eq!(longest_gap(&incarnations), Duration::from_nanos(19));
    }

    #[test]
    fn any_overlap_of_owners_is_detected() {
        for ledger in [
            // The old one writes once more.
            "3 n1 10 11\n4 n2 60 61\n3 n1 10 62\n",
            // The new one started before the old one stopped.
            "3 n1 10 70\n4 n2 60 71\n",
            // An earlier epoch reappears.
            "4 n1 10 11\n3 n2 60 61\n",
            "4 n1 10 11\n4 n2 60 61\n",
            // Two copies on one node.
            "3 n1 10 11\n3 n1 12 13\n3 n1 10 21\n",
        ] {
            assert!(check(ledger).unwrap_err().starts_with("two owners"), "{ledger}");
        }
    }

    #[test]
    fn truncated_line_is_an_error() {
        assert!(check("3 n1 10 11\n3 n1 10").unwrap_err().contains("not whole"));
    }
}
