//! The kinds of workload that the cluster runs during the faults.

use clap::ValueEnum;

#[derive(ValueEnum, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Workload {
    /// An application
    Plain,
    /// An application whose group waits for a silent owner, as that of a database role does
    Resilient,
    /// An application with an IPv4 and an IPv6 address
    Address,
    /// An application that needs seconds to start and to stop
    Slow,
    /// A script whose service another daemon runs, outside of the script's cgroup
    Script,
    /// An application that exits unless it gets a lock on a shared file
    Lock,
    /// A web server on every node
    Copies,
    /// An application that follows node checks of the link and of the local web server
    NodeChecks,
    /// An application with hooks
    Hooks,
    /// A task that runs every minute
    Task,
    /// A replicated PostgreSQL, with a client at its address and one on each node
    Postgres,
    /// Clients that read and write the cluster database
    Registry,
}

impl Workload {
    /// Returns the name of its group, which is also that of its main resource and of its ledger.
    pub fn group(self) -> String {
        format!("{self:?}")
    }

    /// Returns whether a group or a resource is part of this workload. Roles and copies append to the group's name.
    pub fn includes(self, object: &str) -> bool {
        object.split(['-', '@']).next() == Some(&self.group())
    }

    pub fn addresses(self) -> &'static [&'static str] {
        match self {
            Workload::Address => &["10.77.0.102", "fd77::102"],
            Workload::Postgres => &[crate::postgres::ADDRESS, crate::postgres::READ_ADDRESS],
            _ => &[],
        }
    }

    /// Returns whether exactly one process of it should run at any time.
    pub fn is_singleton(self) -> bool {
        !matches!(self, Workload::Copies | Workload::Task | Workload::Postgres | Workload::Registry)
    }
}
