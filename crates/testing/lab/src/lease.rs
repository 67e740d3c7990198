//! Lease durations for clusters under test.

use crate::services::DEADLINE;
use crate::wait;
use std::fmt::Display;
use std::process::Output;

/// A lease duration for tests. The product's default of one second does not survive a busy machine without real-time
/// priority.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Lease {
    /// 30 s, for tests in which no lease is meant to expire.
    Long,
    /// 3 s, for tests that wait for a lease to expire.
    Short,
}

impl Lease {
    /// The default of `SameSubnetDelay`.
    const HEARTBEAT_MS: u64 = 250;

    pub fn ms(self) -> u64 {
        match self {
            Lease::Long => 30_000,
            Lease::Short => 3_000,
        }
    }

    /// Sets this lease through `run`, which runs `quorate` with the given arguments. Call it once, on a new cluster: a
    /// shorter lease takes effect only after twice the longer one has passed.
    ///
    /// The command is retried, because until it succeeds the cluster has the default lease, which may expire on a busy
    /// machine.
    pub fn set<E: Display>(self, mut run: impl FnMut(&[&str]) -> Result<(), E>) {
        let threshold = format!("SameSubnetThreshold={}", self.ms() / Lease::HEARTBEAT_MS);
        let mut last_error = String::new();
        let attempt = || run(&["cluster", "set", &threshold]).map_err(|error| last_error = error.to_string()).ok();
        assert!(wait::within(DEADLINE, attempt).is_some(), "the lease was not set within {DEADLINE:?}: {last_error}");
    }

    /// Like [`Lease::set`], for a function that returns the command's `Output`.
    pub fn set_with_output(self, mut run: impl FnMut(&[&str]) -> Output) {
        self.set(|arguments| {
            let output = run(arguments);
            output.status.success().then_some(()).ok_or_else(|| String::from_utf8_lossy(&output.stderr).into_owned())
        });
    }
}
