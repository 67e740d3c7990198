//! Times the phases of a failover or move. The timings are reported in the event that shows the group Online again.

use crate::apply::Apply;
use crate::command::ReportAges;
use crate::runtime::Phase;
use crate::state::State;
use model::{ClusterTime, GroupId, NodeId, ResourceId};

/// A start counts as a takeover for this long after the first phase of a failover or move.
const TAKEOVER_MS: u64 = 3_000;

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

    /// Returns the name used in JSON.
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

/// When the leader last saw a node that it has removed, and when that node's last lease expired.
#[derive(Clone, Copy)]
pub(crate) struct Silence {
    last_contact: ClusterTime,
    lease_end: ClusterTime,
}

impl Apply<'_> {
    /// Starts timing a failover after the owner's incarnation has ended. There is no `silence` if the owner reported its
    /// own end.
    pub(crate) fn start_failover_timing(&mut self, group: GroupId, silence: Option<Silence>) {
        let has_waited = self.state.group(group).phase_times.last().is_some_and(|(phase, _)| *phase == Phase::LeaseEnd);
        if !has_waited {
            self.start_wait_timing(group, silence);
        }
        let now = self.state.time;
        self.change_group(group, |group| group.phase_times.push((Phase::Decided, now)));
    }

    /// Records the phases before the decision, which comes later for a group that waits for its isolated owner.
    pub(crate) fn start_wait_timing(&mut self, group: GroupId, silence: Option<Silence>) {
        let phases = silence.map(|it| vec![(Phase::LastContact, it.last_contact), (Phase::LeaseEnd, it.lease_end)]);
        self.change_group(group, |group| group.phase_times = phases.unwrap_or_default());
    }

    pub(crate) fn start_move_timing(&mut self, group: GroupId) {
        let now = self.state.time;
        self.change_group(group, |group| group.phase_times = vec![(Phase::Requested, now)]);
    }

    /// Records the owner change of a move. A failover has already recorded this phase.
    pub(crate) fn time_owner_change(&mut self, group: GroupId) {
        let now = self.state.time;
        if self.state.group(group).phase_times.last().is_some_and(|(phase, _)| *phase == Phase::Requested) {
            self.change_group(group, |group| group.phase_times.push((Phase::Decided, now)));
        }
    }

    /// Records the Committed and Started phases when the first resource comes online on the new owner.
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

    /// Ends the timing of a group that has come online. Returns each phase in milliseconds after the first.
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

impl State {
    /// Dates the silence of a member that is about to be removed. `silent_ms` is 0 if the leader has never seen it.
    pub(crate) fn silence_of(&self, node: NodeId, silent_ms: u32) -> Option<Silence> {
        let (silent_ms, normal_ms) = (u64::from(silent_ms), self.runtime.lease.current_ms);
        // The leader does not wait out a hand-over's lease if the node has confirmed a normal one since.
        let longest_ms = self.runtime.nodes[&node].longest_lease_ms(normal_ms);
        let has_waited_longest = !self.config.old_logs.times_normal_lease && silent_ms >= longest_ms;
        let lease_ms = if has_waited_longest { longest_ms } else { normal_ms };
        let last_contact = ClusterTime(self.time.0.saturating_sub(silent_ms));
        (silent_ms > 0).then(|| Silence { last_contact, lease_end: last_contact.plus_ms(lease_ms) })
    }

    /// Returns whether a resource that has been online before is starting in a failover or move that has just begun.
    pub(crate) fn is_takeover(&self, resource: ResourceId) -> bool {
        let group = self.group(self.config.resource(resource).group);
        let is_recent = |at: &ClusterTime| self.time.since_ms(*at) < TAKEOVER_MS;
        let has_just_begun = group.phase_times.first().is_some_and(|(_, at)| is_recent(at));
        // A resource that has caused the failover may not have been online for a long time.
        let has_failed = group.failovers.last().is_some_and(is_recent);
        has_just_begun && !has_failed && self.resource(resource).durations.start_ms.is_some()
    }
}
