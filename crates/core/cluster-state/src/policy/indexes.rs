//! Rebuilds the indexes of the runtime state, which the policies otherwise keep up to date change by change.

use crate::config::Config;
use crate::runtime::{Failback, ProviderIndex, Quarantine, Runtime, Timer};

impl Runtime {
    /// Rebuilds the indexes from the objects, for example after loading a snapshot.
    pub(crate) fn rebuild_indexes(&mut self, config: &Config) {
        self.owned.clear();
        self.parked.clear();
        self.queued.clear();
        self.deferred.clear();
        self.timers.clear();
        self.starting.clear();
        self.window_waits.clear();
        for (&id, group) in &self.groups {
            self.owned.entry(group.owner).or_default().insert(id);
            if group.parked {
                self.parked.insert(id);
            }
            if let Some(at) = group.provider_wait.and_then(|wait| wait.until) {
                self.timers.insert((at, Timer::ProviderWait(id)));
            }
            if let Some(at) = group.leftover_wait.and_then(|leftover_wait| leftover_wait.until) {
                self.timers.insert((at, Timer::LeftoverWait(id)));
            }
            self.timers.extend(group.leave_at.map(|at| (at, Timer::LeaveOwner(id))));
            self.deferred.extend(group.has_deferred_steps.then_some(id));
            if group.queued.is_some() {
                self.queued.insert(id);
            }
            if let Some(starting) = group.starting {
                self.starting.insert(starting.index_key(id));
                self.timers.extend(starting.due().map(|at| (at, Timer::StartDelay(id))));
            }
            if group.failback.is_some_and(Failback::waits_for_window) {
                self.window_waits.insert(id);
            }
        }
        for (&id, node) in &self.nodes {
            if let Some(until) = node.quarantine.and_then(Quarantine::due) {
                self.timers.insert((until, Timer::Quarantine(id)));
            }
            self.timers.extend(node.resiliency_due().map(|at| (at, Timer::Resiliency(id))));
        }
        for (&id, resource) in &self.resources {
            if let Some(at) = resource.pending_until {
                self.timers.insert((at, Timer::Pending(id)));
            }
            if let Some(at) = resource.recovery.due() {
                self.timers.insert((at, Timer::Recovery(id)));
            }
            self.timers.extend(resource.restart_gate_due().map(|at| (at, Timer::RestartGate(id))));
        }
        for (&id, node) in &self.nodes {
            if let Some(own) = node.hand_over_lease {
                self.timers.insert((own.until, Timer::HandOverLease(id)));
            }
        }
        for (&id, set) in &self.group_sets {
            if let Some(at) = set.readiness.due() {
                self.timers.insert((at, Timer::SetReady(id)));
            }
        }
        self.providers = ProviderIndex::derive(config, &self.groups);
        if let Some(earlier) = self.lease.earlier {
            self.timers.insert((earlier.until, Timer::LeaseLength));
        }
        self.timers.extend(self.startup.preferred_until.map(|at| (at, Timer::PreferredWait)));
        self.timers.extend(self.startup.level_until.map(|at| (at, Timer::StartLevel)));
        self.timers.extend(self.next_hour.map(|at| (at, Timer::LocalHour)));
        self.timers.extend(self.balance_at.map(|at| (at, Timer::Balancing)));
        self.timers.extend(self.update.as_ref().and_then(|update| update.gate.due).map(|at| (at, Timer::Update)));
    }
}
