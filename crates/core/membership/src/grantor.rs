//! The leader's side, per incarnation that the applied state calls active: Granting, then Removing (leases, "States").
//!
//! Never here: rounds. The caller grants only what a completed round covers, and removes only when a round begun after
//! [`Grantor::due`] was completed.

use crate::members::Members;
use crate::renewals::Renewals;
use crate::timing::{PROPOSAL_REPEAT_MS, removal_due};
use model::{BootTime, Incarnation, NodeId};
use std::collections::BTreeMap;

struct Entry {
    incarnation: Incarnation,
    /// No grant of this leadership that the incarnation may hold was begun later (leases 4).
    bound: BootTime,
    /// When the longest lease granted in this leadership is over, margin and release time included: a shorter L makes it no sooner.
    covered_until: BootTime,
    /// When half of the lease that was granted last is over, whatever L is by then.
    lease_midpoint: BootTime,
    /// When `NodeDown` was last proposed; set is the state Removing.
    removing: Option<BootTime>,
}

pub(crate) struct Grantor {
    entries: BTreeMap<NodeId, Entry>,
    /// Per node, the incarnation whose removal was proposed last. It stays in Removing even if it joins again: another copy
    /// of the proposal may be on its way.
    removed: BTreeMap<NodeId, Incarnation>,
    /// Unknown while the leader is Fresh.
    inherited: Option<BootTime>,
}

impl Grantor {
    pub(crate) fn new(members: &Members) -> Grantor {
        let mut grantor = Grantor { entries: BTreeMap::new(), removed: BTreeMap::new(), inherited: None };
        grantor.handle_members(BootTime(0), members);
        grantor
    }

    /// An incarnation that becomes active during this leadership starts with a bound of now, which is safe because it is
    /// late; the inherited one may lie so far back that it would be removed before its first renewal.
    pub(crate) fn handle_members(&mut self, now: BootTime, members: &Members) {
        self.entries.retain(|node, entry| members.is_active(*node, entry.incarnation));
        for (node, incarnation) in members.active() {
            let removing = (self.removed.get(&node) == Some(&incarnation)).then_some(now);
            let entry =
                Entry { incarnation, bound: now, covered_until: BootTime(0), lease_midpoint: BootTime(0), removing };
            self.entries.entry(node).or_insert(entry);
        }
    }

    pub(crate) fn settle(&mut self, inherited: BootTime) {
        self.inherited = Some(inherited);
    }

    pub(crate) fn is_settled(&self) -> bool {
        self.inherited.is_some()
    }

    /// The incarnation of a node that may be granted a lease; one in Removing only under a test-only fault.
    pub(crate) fn grantable(&self, node: NodeId, allow_removing: bool) -> Option<Incarnation> {
        let entry = self.entries.get(&node)?;
        (allow_removing || entry.removing.is_none()).then_some(entry.incarnation)
    }

    /// A renewal that arrived then is answered.
    pub(crate) fn record_grant(&mut self, node: NodeId, arrived: BootTime, lease_ms: u64) {
        if let Some(entry) = self.entries.get_mut(&node) {
            entry.bound = entry.bound.max(arrived);
            entry.covered_until = entry.covered_until.max(removal_due(arrived, lease_ms));
            entry.lease_midpoint = arrived.plus_ms(lease_ms / 2);
        }
    }

    /// The lease that this leadership granted it runs for more than half of its length still.
    pub(crate) fn has_over_half_lease_left(&self, now: BootTime, node: NodeId) -> bool {
        self.entries.get(&node).is_some_and(|entry| entry.lease_midpoint > now)
    }

    /// Per incarnation in Granting, the instant after which it holds nothing any more (leases 6). Empty while Fresh.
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
            (*node, entry.incarnation, due)
        };
        granting.map(due).collect()
    }

    /// The incarnation gets no grant from here on, while this leadership lasts.
    pub(crate) fn remove(&mut self, now: BootTime, node: NodeId) {
        if let Some(entry) = self.entries.get_mut(&node) {
            entry.removing = Some(now);
            self.removed.insert(node, entry.incarnation);
        }
    }

    /// Removals whose proposal is to be repeated now.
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

/// How long a removal waits.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum RemovalWait {
    Full,
    /// Test-only fault: the lease may still run.
    HalfLease,
    /// Test-only fault: the longer lease of an incarnation that hands over is forgotten.
    ClusterLease,
    /// Test-only fault: the node counts as near.
    NearLease,
}

impl Entry {
    fn due(&self, node: NodeId, inherited: BootTime, members: &Members, wait: RemovalWait) -> BootTime {
        let bound = self.bound.max(inherited);
        match wait {
            // What this leader granted is known; what others may have, is not.
            RemovalWait::Full => {
                let inherited_due = removal_due(inherited, members.longest_lease_ms_of(node));
                removal_due(self.bound, members.lease_ms_of(node)).max(inherited_due).max(self.covered_until)
            }
            RemovalWait::ClusterLease => removal_due(bound, members.longest_lease_ms()),
            RemovalWait::NearLease => removal_due(bound, members.lease_ms()),
            RemovalWait::HalfLease => bound.plus_ms(members.lease_ms() / 2),
        }
    }

    /// Leases 17: the holder's own word, instead of what the state and this leader would have to wait for.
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
