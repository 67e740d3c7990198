//! No service panics. One that has crashed is restarted, so only its log may show it.

use crate::finding::{Finding, Kind};

pub fn judge(log: &str) -> impl Iterator<Item = Finding> {
    log.lines().filter(|line| line.contains("panicked at")).map(|line| Finding::new(Kind::Panic, line))
}
