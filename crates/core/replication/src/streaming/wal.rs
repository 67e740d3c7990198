//! Positions in the write-ahead log, and whether one server's log continues that of another.

use serde::{Deserialize, Serialize};
use std::fmt;

/// Positions are ordered by timeline first. That is sound, because the record never uses a timeline twice.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Default, Debug, Serialize, Deserialize)]
pub struct Position {
    pub timeline: u32,
    pub lsn: u64,
}

/// The log of one server.
#[derive(Clone, PartialEq, Eq, Default, Debug, Serialize, Deserialize)]
pub struct Wal {
    /// The system identifier, which all replicas of a database share.
    pub system: u64,
    pub end: Position,
    /// The ends of the latest earlier timelines, oldest first.
    pub history: Vec<Position>,
}

impl Wal {
    /// Returns whether a server with the log `other` can stream this one.
    pub fn continues(&self, other: &Wal) -> bool {
        let Some(index) = self.history.iter().chain([&self.end]).position(|end| end.timeline == other.end.timeline)
        else {
            return false;
        };
        // After forced quorum, two timelines may have one number. They begin at different positions.
        let is_same_timeline = index == 0 || other.history.last() == Some(&self.history[index - 1]);
        self.system == other.system && is_same_timeline && self.history.get(index).is_none_or(|fork| other.end <= *fork)
    }

    pub fn position_of(&self, lsn: u64) -> Position {
        let timeline = self.history.iter().find(|end| lsn <= end.lsn).unwrap_or(&self.end).timeline;
        Position { timeline, lsn }
    }
}

impl fmt::Display for Position {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:X}/{:X} on timeline {}", self.lsn >> 32, self.lsn & u64::from(u32::MAX), self.timeline)
    }
}
