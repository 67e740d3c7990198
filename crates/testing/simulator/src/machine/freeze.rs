//! How a simulated resource host freezes, aborts and thaws its applications (leases 27 to 29).

use crate::event::{HostEvent, HostNumber, ServiceEvent};
use crate::fact::Fact;
use crate::machine::resource_host::Phase;
use crate::world::World;
use model::{Attempt, BootTime, GroupId, NodeId, ReleaseCause, ResourceId};
use node::{FreezeCommand, HostCommand, Input};
use std::collections::{BTreeMap, BTreeSet};

#[derive(Default)]
pub(crate) struct Freeze {
    pub timeout_ms: u64,
    /// The host has frozen its applications.
    pub by_host: bool,
    /// Time at which the guard froze them for a stalled host.
    pub by_guard_at: Option<BootTime>,
    /// Commands and steps of applications that wait for the thaw.
    pub suspended: Vec<HostEvent>,
}

impl Freeze {
    pub(crate) fn is_frozen(&self) -> bool {
        self.by_host || self.by_guard_at.is_some()
    }
}

impl World {
    /// Freezes or releases if the host's lease has expired.
    pub(crate) fn enforce_lease(&mut self, node: NodeId, number: HostNumber) {
        let (boot, is_ignored) = (self.computers[&node].boot(self.now), self.canary.host_ignores_lease());
        let Some(host) = self.host(node, number) else { return };
        let Some(until) = host.until.filter(|until| *until <= boot && !is_ignored) else { return };
        if host.phase != Phase::Serving || boot >= until.plus_ms(host.freeze.timeout_ms) {
            return self.start_release(node, number, ReleaseCause::LeaseEnded);
        }
        if std::mem::replace(&mut host.freeze.by_host, true) {
            return;
        }
        let groups: BTreeSet<GroupId> =
            host.running().filter(|(_, it)| !it.freezable).map(|(_, it)| it.group).collect();
        let unfreezable =
            host.running().filter(|(_, it)| groups.contains(&it.group)).map(|(id, it)| (*id, it.attempt)).collect();
        self.log(format!("node {node}: host {number} freezes"));
        if !self.profile.only_pauses {
            self.check_exit_is_justified(node, "its lease expired");
        }
        self.notify_agent(node, number, node::HostEvent::Frozen);
        self.abort_attempts(node, number, unfreezable);
        self.schedule_lease_timer(node, number);
    }

    pub(crate) fn handle_freeze_command(&mut self, node: NodeId, number: HostNumber, command: FreezeCommand) {
        let Some(host) = self.host(node, number).filter(|host| host.phase == Phase::Serving) else { return };
        match command {
            FreezeCommand::SetTimeout { ms } => {
                host.freeze.timeout_ms = ms;
                self.schedule_lease_timer(node, number);
            }
            // A simulated host stays frozen even if its service does not answer, which is the harder case.
            FreezeCommand::StayFrozen => {}
            FreezeCommand::Abort(attempts) => self.abort_attempts(node, number, attempts),
            FreezeCommand::Thaw { until } => self.thaw_host(node, number, until),
        }
    }

    fn abort_attempts(&mut self, node: NodeId, number: HostNumber, attempts: Vec<(ResourceId, Attempt)>) {
        let Some(host) = self.host(node, number).filter(|_| !attempts.is_empty()) else { return };
        for (_, record) in host.records.iter_mut().filter(|(id, record)| attempts.contains(&(**id, record.attempt))) {
            record.process = None;
        }
        // Each group is reported by itself, so that a slow `terminate` holds up no other.
        let mut by_group: BTreeMap<Option<GroupId>, Vec<(ResourceId, Attempt)>> = BTreeMap::new();
        for attempt in &attempts {
            by_group.entry(host.records.get(&attempt.0).map(|record| record.group)).or_default().push(*attempt);
        }
        host.freeze.suspended.retain(|event| match event {
            HostEvent::Command(HostCommand::Start(spec)) => !attempts.contains(&(spec.resource, spec.attempt)),
            _ => true,
        });
        self.counts.aborts += 1;
        self.log(format!("node {node}: host {number} aborts {attempts:?}"));
        by_group.into_values().for_each(|attempts| self.finish_abort(node, number, attempts));
    }

    pub(crate) fn finish_abort(&mut self, node: NodeId, number: HostNumber, attempts: Vec<(ResourceId, Attempt)>) {
        match self.poll_terminate(node, number, HostEvent::Aborting(attempts.clone())) {
            Some(failed) if failed.is_empty() => self.notify_agent(node, number, node::HostEvent::Aborted(attempts)),
            Some(_) => self.start_release(node, number, ReleaseCause::LeaseEnded),
            None => {}
        }
    }

    fn thaw_host(&mut self, node: NodeId, number: HostNumber, until: BootTime) {
        let boot = self.computers[&node].boot(self.now);
        let Some(host) = self.host(node, number).filter(|host| host.freeze.by_host && boot < until) else { return };
        let frozen_ms = boot.since_ns(host.until.replace(until).unwrap_or_default()) / 1_000_000;
        (host.freeze.by_host, host.freeze.by_guard_at, host.thawed_late) = (false, None, false);
        let suspended = std::mem::take(&mut host.freeze.suspended);
        self.counts.thaws += 1;
        self.log(format!("node {node}: host {number} thaws after {frozen_ms} ms"));
        self.observe(&Fact::Thawed { node, host: number });
        self.notify_agent(node, number, node::HostEvent::Thawed { frozen_ms });
        self.schedule_lease_timer(node, number);
        suspended.into_iter().for_each(|event| self.handle_host(node, number, event));
    }

    pub(crate) fn notify_agent(&mut self, node: NodeId, number: HostNumber, event: node::HostEvent) {
        self.send_to_service(node, number, ServiceEvent::Input(Input::Host(event)));
    }
}
