//! A ledger is a file to which every process of a workload, on whichever node, appends a line every 10 ms. It shows
//! when each of them really ran: a frozen process writes nothing.

use super::activity::Activity;
use lab::{Tail, monotonic_ns};
use std::fs::File;
use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::time::Duration;

pub const NODE: &str = "QUORATE_NODE";
pub const EPOCH: &str = "QUORATE_GROUP_EPOCH";
const INTERVAL: Duration = Duration::from_millis(10);

pub fn variable(name: &str) -> io::Result<String> {
    std::env::var(name).map_err(|error| io::Error::other(format!("{name}: {error}")))
}

pub fn write_until(path: &Path, is_done: impl Fn() -> bool) -> io::Result<()> {
    let identity = format!("{} {} {} {}", variable(EPOCH)?, variable(NODE)?, std::process::id(), monotonic_ns());
    let mut file = File::options().create(true).append(true).open(path)?;
    while !is_done() {
        // A single write keeps the lines of different processes apart. The leading newline ends a line that SIGKILL
        // has cut at a page boundary, and the full stop marks a complete one.
        file.write_all(format!("\n{identity} {}.\n", monotonic_ns()).as_bytes())?;
        std::thread::sleep(INTERVAL);
    }
    Ok(())
}

/// One process, from its start to its last line.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Instance {
    pub epoch: u64,
    pub node: String,
    pub pid: u32,
    pub started_ns: u64,
    pub last_ns: u64,
}

impl Instance {
    pub fn parse(line: &str) -> Option<Instance> {
        let fields: Vec<&str> = line.split(' ').collect();
        let [epoch, node, pid, started, last] = fields[..] else { return None };
        Some(Instance {
            epoch: epoch.parse().ok()?,
            node: node.to_owned(),
            pid: pid.parse().ok()?,
            started_ns: started.parse().ok()?,
            last_ns: last.parse().ok()?,
        })
    }
}

pub struct Ledger {
    tail: Tail,
    pub instances: Vec<Instance>,
    pub activity: Activity,
}

impl Ledger {
    pub fn new(path: PathBuf) -> Ledger {
        Ledger { tail: Tail::new(path), instances: Vec::new(), activity: Activity::default() }
    }

    pub fn update(&mut self) -> io::Result<()> {
        let lines = self.tail.read()?;
        self.add(&lines)
    }

    fn add(&mut self, lines: &str) -> io::Result<()> {
        for line in lines.lines().filter_map(|line| line.strip_suffix('.')) {
            let seen =
                Instance::parse(line).ok_or_else(|| io::Error::other(format!("bad line in a ledger: {line}")))?;
            self.activity.record(seen.last_ns);
            match self
                .instances
                .iter_mut()
                .rfind(|known| known.started_ns == seen.started_ns && known.node == seen.node)
            {
                Some(known) => known.last_ns = seen.last_ns,
                None => self.instances.push(seen),
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn complete_lines_extend_their_instance() {
        let mut ledger = Ledger::new(PathBuf::new());
        ledger.add("3 n1 7 10 11.\n4 n2 7 60 61.\n3 n1 7 10 62.\n3 n1 7 10 7\n").unwrap();
        assert_eq!(ledger.instances, ["3 n1 7 10 62", "4 n2 7 60 61"].map(|line| Instance::parse(line).unwrap()));
        assert!(ledger.add("3 n1 10.\n").is_err());
    }
}
