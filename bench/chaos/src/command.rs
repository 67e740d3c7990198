//! The kinds of command that an administrator gives while faults occur.

use crate::workload::Workload;
use clap::ValueEnum;

#[derive(ValueEnum, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Command {
    /// Move all applications to the node
    Moves,
    /// Make another PostgreSQL replica the primary
    Switchover,
    /// Drain the node, and resume it after the repair
    Drain,
    /// Put the cluster into maintenance mode, and stop two workloads by hand
    Maintenance,
    /// Put two workloads into maintenance mode, and stop them by hand
    GroupMaintenance,
    /// Run a rolling update of the node
    Update,
    /// Restore a backup
    Restore,
    /// Hand the service over to a new program, as an upgrade does
    HandOver,
    /// Make the node the leader
    LeaderTransfer,
    /// Run the task now
    TaskRun,
}

impl Command {
    pub fn workload_needed(self) -> Option<Workload> {
        match self {
            Command::Switchover => Some(Workload::Postgres),
            Command::TaskRun => Some(Workload::Task),
            _ => None,
        }
    }

    pub fn is_maintenance(self) -> bool {
        matches!(self, Command::Maintenance | Command::GroupMaintenance)
    }

    pub fn drains(self) -> bool {
        matches!(self, Command::Drain | Command::Update)
    }

    /// Returns whether the command itself is a reason to stop and start this workload.
    pub fn restarts(self, workload: Workload) -> bool {
        match self {
            Command::Moves => workload.is_singleton(),
            Command::Switchover => workload == Workload::Postgres,
            Command::Maintenance | Command::GroupMaintenance => STOPPED_BY_HAND.contains(&workload),
            _ => self.drains(),
        }
    }
}

/// The workloads that the administrator works on in maintenance mode. The cluster can freeze only the first.
pub const STOPPED_BY_HAND: [Workload; 2] = [Workload::Plain, Workload::Script];
