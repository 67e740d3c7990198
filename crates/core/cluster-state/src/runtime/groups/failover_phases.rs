//! How a group came to be online where it is: the phases of a failover or a move, each with its time, told in the event that ends
//! it.

use crate::apply::Apply;
use crate::command::ReportAges;
use model::{ClusterTime, GroupId, ResourceId};

/// In the order in which they come.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Phase {
    /// The leader heard the owner for the last time.
    LastContact,
    /// The last lease that the owner can have had was over by its own clock.
    LeaseEnd,
    /// A move was asked for, or a failed resource has its group moved.
    Requested,
    /// The leader proposed to give the group to another node.
    Decided,
    /// The new owner knew it.
    Committed,
    /// The new owner's resource host was told to start the first resource.
    Started,
    /// The group was Online.
    Online,
}

impl Phase {
    pub const ALL: [Phase; 7] = [
        Phase::LastContact,
        Phase::LeaseEnd,
        Phase::Requested,
        Phase::Decided,
        Phase::Committed,
        Phase::Started,
        Phase::Online,
    ];

    /// As in JSON.
    pub fn name(self) -> &'static str {
        match self {
            Phase::LastContact => "last_contact",
            Phase::LeaseEnd => "lease_end",
            Phase::Requested => "requested",
            Phase::Decided => "decided",
            Phase::Committed => "committed",
            Phase::Started => "started",
            Phase::Online => "online",
        }
    }
}

/// The phases so far; empty for a group that is not on its way.
pub type PhaseTimes = Vec<(Phase, ClusterTime)>;

impl Apply<'_> {
    /// The owner's incarnation is over. `silent_ms`: how long the leader had not heard it, 0 when it said so itself.
    pub(crate) fn start_failover_timing(&mut self, group: GroupId, silent_ms: u32) {
        let (now, lease_ms) = (self.state.time, self.state.runtime.lease.current_ms);
        let mut phases = Vec::new();
        if silent_ms > 0 {
            let last_contact = ClusterTime(now.0.saturating_sub(u64::from(silent_ms)));
            phases.push((Phase::LastContact, last_contact));
            phases.push((Phase::LeaseEnd, last_contact.plus_ms(lease_ms)));
        }
        phases.push((Phase::Decided, now));
        self.change_group(group, |group| group.phase_times = phases);
    }

    pub(crate) fn start_move_timing(&mut self, group: GroupId) {
        let now = self.state.time;
        self.change_group(group, |group| group.phase_times = vec![(Phase::Requested, now)]);
    }

    /// The group has left its owner; a failover has decided that before.
    pub(crate) fn time_owner_change(&mut self, group: GroupId) {
        let now = self.state.time;
        if self.state.group(group).phase_times.last().is_some_and(|(phase, _)| *phase == Phase::Requested) {
            self.change_group(group, |group| group.phase_times.push((Phase::Decided, now)));
        }
    }

    /// The first resource of a group on its way came online.
    pub(crate) fn time_first_start(&mut self, resource: ResourceId, ages: ReportAges) {
        let (now, group) = (self.state.time, self.state.config.resource(resource).group);
        if self.state.group(group).phase_times.last().is_none_or(|(phase, _)| *phase != Phase::Decided) {
            return;
        }
        let ago = |ms: u32| ClusterTime(now.0.saturating_sub(u64::from(ms)));
        self.change_group(group, |group| {
            group.phase_times.push((Phase::Committed, ago(ages.seen_ms)));
            group.phase_times.push((Phase::Started, ago(ages.started_ms)));
        });
    }

    /// Ends the course of a group that has come online; each phase in milliseconds after the first.
    pub(crate) fn finish_timing(&mut self, group: GroupId) -> Vec<(Phase, u32)> {
        let now = self.state.time;
        let mut phases = self.state.group(group).phase_times.clone();
        let Some((_, started_at)) = phases.first().copied() else { return Vec::new() };
        self.change_group(group, |group| group.phase_times.clear());
        phases.push((Phase::Online, now));
        let after = |at: ClusterTime| u32::try_from(at.since_ms(started_at)).unwrap_or(u32::MAX);
        phases.into_iter().map(|(phase, at)| (phase, after(at))).collect()
    }
}
