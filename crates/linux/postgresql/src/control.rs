//! The control file, as `pg_controldata` prints it.

use crate::wal_files::parse_lsn;
use replication::streaming::Position;
use std::collections::BTreeMap;

/// A hot standby needs these at least as high as its last primary had them. Each has its label in `pg_controldata`.
const LIMITS: [(&str, &str); 5] = [
    ("max_connections", "max_connections setting"),
    ("max_locks_per_transaction", "max_locks_per_xact setting"),
    ("max_prepared_transactions", "max_prepared_xacts setting"),
    ("max_wal_senders", "max_wal_senders setting"),
    ("max_worker_processes", "max_worker_processes setting"),
];

#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Control {
    pub system: u64,
    /// The server was a primary, and has written its shutdown checkpoint.
    pub is_shut_down: bool,
    pub checkpoint_lsn: u64,
    /// The data is consistent only once the log has been replayed up to here.
    pub recovery_end: Position,
    /// Replay has yet to reach the end of a base backup or a rewind.
    pub is_in_backup: bool,
    pub page_bytes: u32,
    pub segment_bytes: u32,
    pub limits: BTreeMap<&'static str, u32>,
}

impl Control {
    pub fn parse(text: &str) -> Option<Control> {
        let value =
            |label: &str| Some(text.lines().find_map(|line| line.strip_prefix(label)?.strip_prefix(':'))?.trim());
        let number = |label: &str| value(label)?.parse::<u32>().ok();
        let size = |label: &str| number(label).filter(|bytes| bytes.is_power_of_two() && *bytes >= 1024);
        let lsn = |label: &str| parse_lsn(value(label)?);
        Some(Control {
            system: value("Database system identifier")?.parse().ok()?,
            is_shut_down: value("Database cluster state")? == "shut down",
            checkpoint_lsn: lsn("Latest checkpoint location")?,
            recovery_end: Position {
                timeline: number("Min recovery ending loc's timeline")?,
                lsn: lsn("Minimum recovery ending location")?,
            },
            is_in_backup: lsn("Backup start location")? != 0,
            page_bytes: size("WAL block size")?,
            segment_bytes: size("Bytes per WAL segment")?,
            limits: LIMITS.iter().map(|(name, label)| Some((*name, number(label)?))).collect::<Option<_>>()?,
        })
    }
}
