//! Freezes the host's resources when its lease expires, and thaws them on the service's order (leases 27 to 29). Tells
//! the main loop when it has to release instead.

use super::Host;
use super::abort::{AbortError, RunningAttempt, abort_group};
use crate::async_fd::watch;
use crate::lease::clock::{boot_now, create_boot_timer, set_boot_timer};
use crate::monitor::context_factory::ContextFactory;
use host_proto::host::from_host;
use model::{Attempt, BootTime, GroupId, ResourceId};
use proto::log::Nothing;
use resource_types::Stopwatch;
use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::os::fd::OwnedFd;
use std::rc::Rc;
use std::time::Duration;
use tokio::io::unix::AsyncFd;
use tokio::task::JoinSet;

/// Time for the service to acknowledge a freeze while other nodes wait for an aborted group. If the service hangs, only
/// a release tells them that the group is gone.
const ACKNOWLEDGE_TIMEOUT_MS: u64 = 1_000;

/// A reason to release everything after the lease has expired.
#[derive(Debug, thiserror::Error)]
pub(super) enum FreezeFailure {
    #[error("the node has had no lease for longer than FreezeTimeout")]
    TimedOut,
    #[error("the lease has expired and the service does not respond")]
    ServiceHangs,
    #[error(transparent)]
    Abort(#[from] AbortError),
}

pub(super) struct Freeze {
    timeout_ms: u64,
    /// The expiry of the lease, while the resources are frozen.
    frozen_since: Option<BootTime>,
    acknowledge_by: Option<BootTime>,
    timer: AsyncFd<OwnedFd>,
    aborts: JoinSet<Result<(), AbortError>>,
}

impl Freeze {
    pub(super) fn new() -> io::Result<Freeze> {
        let timer = watch(create_boot_timer()?)?;
        Ok(Freeze { timeout_ms: 0, frozen_since: None, acknowledge_by: None, timer, aborts: JoinSet::new() })
    }

    pub(super) fn is_enabled(&self) -> bool {
        self.timeout_ms > 0
    }

    pub(super) fn is_frozen(&self) -> bool {
        self.frozen_since.is_some()
    }

    pub(super) fn acknowledge(&mut self) {
        self.acknowledge_by = None;
    }

    pub(super) fn cancel_aborts(&mut self) {
        self.aborts.abort_all();
    }

    /// Waits until the host has to release.
    pub(super) async fn failed(&mut self) -> io::Result<FreezeFailure> {
        loop {
            let timed_out = self.frozen_since.map(|since| (since.plus_ms(self.timeout_ms), FreezeFailure::TimedOut));
            let hangs = self.acknowledge_by.map(|at| (at, FreezeFailure::ServiceHangs));
            match timed_out.into_iter().chain(hangs).min_by_key(|(at, _)| *at) {
                Some((at, failure)) if boot_now() >= at => return Ok(failure),
                Some((at, _)) => set_boot_timer(self.timer.get_ref(), at)?,
                None => {}
            }
            tokio::select! {
                ready = self.timer.readable() => ready?.clear_ready(),
                Some(aborted) = self.aborts.join_next() => if let Err(error) = aborted? {
                    return Ok(error.into());
                },
            }
        }
    }
}

impl Host {
    pub(super) fn set_freeze_timeout(&mut self, ms: u64) {
        self.freeze.timeout_ms = ms;
        self.context_factory.spawner.children.set_freeze_timeout(ms);
    }

    /// Handles the expiry of the lease. Returns false if the host has to release instead.
    pub(super) fn try_freeze(&mut self) -> bool {
        let spawner = &self.context_factory.spawner;
        let until = spawner.lease.until().unwrap_or_default();
        if !self.freeze.is_enabled() || self.finishing.is_some() {
            return false;
        }
        if let Err(error) = spawner.children.freeze(until) {
            self.outbox.log_host(&format!("the resources cannot be frozen, so they are killed: {error}"));
            return false;
        }
        self.freeze.frozen_since = Some(until);
        self.outbox.send(from_host::Message::Frozen(Nothing {}));
        let has_cgroups = spawner.children.cgroup.is_some();
        let unfreezable = self
            .running()
            .filter(|(_, attempt)| !has_cgroups || !attempt.start.freezable || attempt.may_have_escaped());
        let groups: BTreeSet<GroupId> = unfreezable.map(|(group, _)| group).collect();
        let attempts = self.running().filter(|(group, _)| groups.contains(group));
        let attempts = attempts.map(|(_, attempt)| (attempt.start.resource, attempt.start.attempt)).collect();
        if self.running().any(|(_, attempt)| attempt.start.blocks_failover()) {
            self.freeze.acknowledge_by = Some(boot_now().plus_ms(ACKNOWLEDGE_TIMEOUT_MS));
        }
        self.abort(attempts);
        true
    }

    /// Returns the attempts that have neither finished nor been aborted, with their current groups.
    fn running(&self) -> impl Iterator<Item = (GroupId, &RunningAttempt)> {
        let unfinished = self.records.values().filter(|record| !record.completion.is_done());
        unfinished.filter_map(|record| Some((record.group, record.running.as_ref()?)))
    }

    /// Aborts those of the attempts that are still running. The end of any other has been or will be reported anyway.
    pub(super) fn abort(&mut self, attempts: Vec<(ResourceId, Attempt)>) {
        let mut groups: BTreeMap<GroupId, Vec<RunningAttempt>> = BTreeMap::new();
        for (resource, attempt) in attempts {
            let record = self.records.get_mut(&resource).filter(|it| it.attempt == attempt && !it.completion.is_done());
            if let Some((group, running)) = record.and_then(|record| Some((record.group, record.running.take()?))) {
                groups.entry(group).or_default().push(running);
            }
        }
        for attempts in groups.into_values() {
            let (terminations, outbox) = (Rc::clone(&self.terminations), Rc::clone(&self.outbox));
            self.freeze.aborts.spawn_local(abort_group(attempts, self.context_factory.clone(), terminations, outbox));
        }
    }

    /// Continues under a lease that ends at `until`, unless that has passed.
    pub(super) async fn thaw(&mut self, until: BootTime) -> io::Result<()> {
        let Some(since) = self.freeze.frozen_since.take_if(|_| boot_now() < until) else { return Ok(()) };
        let ContextFactory { spawner, addresses, .. } = &self.context_factory;
        spawner.lease.revive(until);
        // The kernel may have removed the addresses, and applications must find them in place. After an error the gates
        // stay closed until the next renewal.
        let _ = addresses.keeper().sync_lease().await;
        Stopwatch::exclude(Duration::from_nanos(boot_now().since_ns(since)));
        spawner.lease.resume();
        if !spawner.lease.has_expired() {
            spawner.children.thaw()?;
        }
        self.outbox.send(from_host::Message::ThawedAfterMs(boot_now().since_ns(since) / 1_000_000));
        Ok(())
    }
}
