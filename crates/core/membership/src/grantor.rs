//! The leader's state for each incarnation that is active in the applied state: Granting, then Removing (leases,
//! "States").
//!
//! Out of scope: rounds. The caller grants only what a completed round covers, and removes only after a round that
//! started after [`Grantor::due`] has completed.

use crate::members::Members;
use crate::renewals::Renewals;
use crate::timing::{PROPOSAL_REPEAT_MS, removal_due};
use model::{BootTime, Incarnation, NodeId};
use std::collections::BTreeMap;

struct Entry {
    incarnation: Incarnation,
    generation: u64,
    /// No grant of this leadership that the incarnation may hold started later than this (leases 4).
    bound: BootTime,
    /// End of the longest lease granted in this leadership, including margin and release time. Reducing L does not move
    /// it earlier.
    covered_until: BootTime,
    /// Midpoint of the lease that was granted last, regardless of later changes to L.
    lease_midpoint: BootTime,
    /// Time of the last `NodeDown` proposal. `Some` represents the Removing state.
    removing: Option<BootTime>,
}

/// A removal that this leadership has proposed.
struct Removal {
    incarnation: Incarnation,
    generation: u64,
    /// End of the release time, which a removal may not have waited for (leases 6).
    releasing_until: BootTime,
}

pub(crate) struct Grantor {
    entries: BTreeMap<NodeId, Entry>,
    /// Per node, the incarnation and generation whose removal was proposed last. It stays in Removing even if it joins
    /// again, because another copy of the proposal may still be in flight.
    removed: BTreeMap<NodeId, Removal>,
    /// The inherited bound (leases 5). Unknown while the leader is Fresh.
    inherited: Option<BootTime>,
    /// Time at which the last round completed.
    confirmed_at: Option<BootTime>,
    /// End of the grace period, before which no node is removed (leases 31).
    grace_until: BootTime,
}

impl Grantor {
    pub(crate) fn new(members: &Members) -> Grantor {
        let mut grantor = Grantor {
            entries: BTreeMap::new(),
            removed: BTreeMap::new(),
            inherited: None,
            confirmed_at: None,
            grace_until: BootTime(0),
        };
        grantor.handle_members(BootTime(0), members);
        grantor
    }

    /// Updates the active incarnations. One that becomes active during this leadership starts with a bound of `now`,
    /// which is safe because it errs on the late side. The inherited bound may be so old that the incarnation would be
    /// removed before its first renewal.
    pub(crate) fn handle_members(&mut self, now: BootTime, members: &Members) {
        self.entries.retain(|node, entry| {
            members.is_active(*node, entry.incarnation) && members.generation(*node) == entry.generation
        });
        for (node, incarnation) in members.active() {
            let generation = members.generation(node);
            let is_same = |removal: &Removal| removal.incarnation == incarnation && removal.generation == generation;
            let removing = self.removed.get(&node).is_some_and(is_same).then_some(now);
            let entry = Entry {
                incarnation,
                generation,
                bound: now,
                covered_until: BootTime(0),
                lease_midpoint: BootTime(0),
                removing,
            };
            self.entries.entry(node).or_insert(entry);
        }
    }

    pub(crate) fn settle(&mut self, inherited: BootTime) {
        self.inherited = Some(inherited);
    }

    /// Records that a round has completed. After a gap in which no node could renew its lease, a grace period begins.
    pub(crate) fn record_quorum(&mut self, now: BootTime, members: &Members) {
        let Some(previous) = self.confirmed_at.or(self.inherited) else { return };
        self.confirmed_at = Some(now);
        if members.freeze_timeout_ms() > 0 && now > previous.plus_ms(members.lease_ms()) {
            self.grace_until = now.plus_ms(members.lease_ms());
        }
    }

    pub(crate) fn is_settled(&self) -> bool {
        self.inherited.is_some()
    }

    /// Returns the node's incarnation if it may be granted a lease. One in Removing qualifies only with
    /// `allow_removing`, a test-only fault.
    pub(crate) fn grantable(&self, node: NodeId, allow_removing: bool) -> Option<Incarnation> {
        let entry = self.entries.get(&node)?;
        (allow_removing || entry.removing.is_none()).then_some(entry.incarnation)
    }

    /// Records a grant for a renewal that arrived at `arrived`.
    pub(crate) fn record_grant(&mut self, node: NodeId, arrived: BootTime, lease_ms: u64) {
        if let Some(entry) = self.entries.get_mut(&node) {
            entry.bound = entry.bound.max(arrived);
            entry.covered_until = entry.covered_until.max(removal_due(arrived, lease_ms));
            entry.lease_midpoint = arrived.plus_ms(lease_ms / 2);
        }
    }

    /// Returns whether more than half of the lease that this leadership granted to the node remains.
    pub(crate) fn has_over_half_lease_left(&self, now: BootTime, node: NodeId) -> bool {
        self.entries.get(&node).is_some_and(|entry| entry.lease_midpoint > now)
    }

    /// Returns, for each incarnation in Granting, the instant after which it holds nothing (leases 6). Empty while the
    /// leader is Fresh.
    pub(crate) fn due(
        &self,
        members: &Members,
        renewals: &Renewals,
        wait: RemovalWait,
    ) -> Vec<(NodeId, Incarnation, BootTime)> {
        let Some(inherited) = self.inherited else { return Vec::new() };
        let granting = self.entries.iter().filter(|(_, entry)| entry.removing.is_none());
        let due = |(node, entry): (&NodeId, &Entry)| {
            let left = members
                .handed_over(*node)
                .and_then(|hand_over| renewals.lease_left(*node, entry.incarnation, hand_over));
            let due = match left {
                Some(left) if wait == RemovalWait::Full => entry.due_after_hand_over(inherited, members, left),
                _ => entry.due(*node, inherited, members, wait),
            };
            let due = BootTime(due.0.saturating_sub(members.skipped_release_ms(*node) * 1_000_000));
            (*node, entry.incarnation, due.max(self.grace_until))
        };
        granting.map(due).collect()
    }

    /// Moves the incarnation to Removing: it gets no further grant during this leadership.
    pub(crate) fn remove(&mut self, now: BootTime, node: NodeId, members: &Members) {
        if let Some(entry) = self.entries.get_mut(&node) {
            entry.removing = Some(now);
            let releasing_until = now.plus_ms(members.skipped_release_ms(node));
            let removal = Removal { incarnation: entry.incarnation, generation: entry.generation, releasing_until };
            self.removed.insert(node, removal);
        }
    }

    /// Returns whether the release time of a node in Removing may not be over yet.
    pub(crate) fn is_releasing(&self, now: BootTime, node: NodeId) -> bool {
        self.removed.get(&node).is_some_and(|removal| now < removal.releasing_until)
    }

    /// Takes the removals whose proposal must be repeated now.
    pub(crate) fn take_repeats(&mut self, now: BootTime) -> Vec<(NodeId, Incarnation)> {
        let mut repeats = Vec::new();
        for (node, entry) in &mut self.entries {
            if entry.repeat_at().is_some_and(|at| at <= now) {
                entry.removing = Some(now);
                repeats.push((*node, entry.incarnation));
            }
        }
        repeats
    }

    pub(crate) fn next_repeat(&self) -> Option<BootTime> {
        self.entries.values().filter_map(Entry::repeat_at).min()
    }
}

/// The time that a removal waits for.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum RemovalWait {
    Full,
    /// Test-only fault: waits half a lease, so the lease may still be running.
    #[cfg(feature = "fault-injection")]
    HalfLease,
    /// Test-only fault: ignores the longer lease of an incarnation that is handing over.
    #[cfg(feature = "fault-injection")]
    ClusterLease,
    /// Test-only fault: treats a distant node as a near one.
    #[cfg(feature = "fault-injection")]
    NearLease,
}

impl Entry {
    fn due(&self, node: NodeId, inherited: BootTime, members: &Members, wait: RemovalWait) -> BootTime {
        #[cfg(feature = "fault-injection")]
        let bound = self.bound.max(inherited);
        match wait {
            // This leader knows its own grants exactly; for those of earlier leaders it must assume the longest lease.
            RemovalWait::Full => {
                let inherited_due = removal_due(inherited, members.longest_lease_ms_of(node));
                removal_due(self.bound, members.lease_ms_of(node)).max(inherited_due).max(self.covered_until)
            }
            #[cfg(feature = "fault-injection")]
            RemovalWait::ClusterLease => removal_due(bound, members.longest_lease_ms()),
            #[cfg(feature = "fault-injection")]
            RemovalWait::NearLease => removal_due(bound, members.lease_ms()),
            #[cfg(feature = "fault-injection")]
            RemovalWait::HalfLease => bound.plus_ms(members.lease_ms() / 2),
        }
    }

    /// Leases 17: uses the remaining time that the holder announced, instead of the wait that the state and this
    /// leader's own grants would require.
    fn due_after_hand_over(
        &self,
        inherited: BootTime,
        members: &Members,
        (announced_at, left_ms): (BootTime, u64),
    ) -> BootTime {
        removal_due(self.bound.max(inherited).max(announced_at), left_ms.max(members.longest_lease_ms()))
    }

    fn repeat_at(&self) -> Option<BootTime> {
        self.removing.map(|at| at.plus_ms(PROPOSAL_REPEAT_MS))
    }
}
