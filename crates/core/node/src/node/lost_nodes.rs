//! Deals with nodes that are Down but alive. Such a node reports what it has stopped. The others wait for that report,
//! and announce their addresses again (leases 34, 38).

use super::Node;
use crate::effects::Effects;
use crate::host::{HostCommand, HostEvent};
use crate::injected_faults::injected;
use crate::input::Now;
use cluster_state::command::{LeftoverReport, MemberCommand};
use model::{BootTime, ClusterTime, Incarnation, NodeId, ResourceId};
use std::collections::{BTreeMap, BTreeSet};

/// Interval for repeating a report that has not been applied yet.
const REPORT_RETRY_MS: u64 = 250;
/// A node is silent once it has missed this many heartbeats.
const MISSED_HEARTBEATS: u64 = 3;
/// A service that restarts is not silent, however short the interval between heartbeats is.
const SILENCE_MS_MIN: u64 = 2_000;

#[derive(Default)]
pub(super) struct LostNodes {
    /// The time of the last message from each node while it was Down.
    heard_at: BTreeMap<NodeId, BootTime>,
    /// The same without probes, which do not show that the node can be reached.
    reached_at: BTreeMap<NodeId, BootTime>,
    member_count: usize,
    must_announce: bool,
    /// What is left of this node's earlier incarnations, once its host has tried to terminate them.
    unterminated: Option<BTreeSet<ResourceId>>,
    report_at: BootTime,
    powering_off: BTreeSet<NodeId>,
}

impl LostNodes {
    pub(super) fn track_power_agent(&mut self, node: NodeId, is_running: bool) {
        if is_running {
            self.powering_off.insert(node)
        } else {
            self.powering_off.remove(&node)
        };
    }

    /// Such a node must not join, or it would get groups just before it is switched off.
    pub(super) fn is_being_powered_off(&self, node: NodeId) -> bool {
        self.powering_off.contains(&node)
    }
}

impl Node {
    /// Without an incarnation, `apply` cannot tell whether the machine has been switched on and lost again meanwhile. Only
    /// a leader that has applied all earlier terms can (leases 23). Otherwise the fencing is repeated.
    pub(super) fn handle_powered_off(&mut self, now: Now, node: NodeId, incarnation: Option<Incarnation>, index: u64) {
        let command = MemberCommand::PoweredOff { node, incarnation }.into();
        let stayed_down =
            self.state.node_runtime(node).is_some_and(|it| it.incarnation.is_none() && it.removed_at_index <= index);
        if incarnation.is_some() {
            self.proposals.push(command);
        } else if stayed_down && self.is_leader() && self.applied_term == self.status.term {
            self.propose_own(now, command);
        }
    }

    pub(super) fn handle_heard_from_down(&mut self, now: BootTime, node: NodeId, is_probe: bool) {
        let before = self.lost.heard_at.insert(node, now);
        // A machine that wakes up may have just answered ARP requests, and only those who asked have seen that.
        self.lost.must_announce |= !self.is_recent(now, before);
        if !is_probe {
            self.note_contact(now, node);
        }
    }

    /// Messages of the log count too, because a firewall may drop only the heartbeats.
    pub(super) fn note_contact(&mut self, now: BootTime, node: NodeId) {
        if self.state.node_runtime(node).is_some_and(|runtime| runtime.incarnation.is_none()) {
            self.lost.reached_at.insert(node, now);
        }
    }

    fn is_recent(&self, now: BootTime, message_at: Option<BootTime>) -> bool {
        let silence_ms = MISSED_HEARTBEATS * u64::from(self.state.config().cluster.heartbeat_ms);
        message_at.is_some_and(|at| now < at.plus_ms(silence_ms.max(SILENCE_MS_MIN)))
    }

    /// Announces the addresses when a node joins too, because a node without a vote does not hear all others.
    pub(super) fn announce_addresses(&mut self, effects: &mut Effects) {
        if let Some(view) = &effects.members {
            let count = view.members.iter().filter(|member| member.active.is_some()).count();
            self.lost.must_announce |= std::mem::replace(&mut self.lost.member_count, count) < count;
        }
        if std::mem::take(&mut self.lost.must_announce) && self.is_member() && self.can_command_host() {
            effects.host.push(HostCommand::Announce);
        }
    }

    /// Keeps the tick at `time` from ending waits for nodes that can be reached.
    pub(super) fn block_overdue_stops(&mut self, now: Now, time: ClusterTime) {
        if injected!(self.faults.trust_elapsed_time) {
            return;
        }
        for node in BTreeSet::from_iter(self.state.leftover_waits_due(time).map(|(_, node)| node)) {
            if node == self.me.node || self.is_recent(now.boot, self.lost.reached_at.get(&node).copied()) {
                self.proposals.push(MemberCommand::StopOverdue { node }.into());
            }
        }
    }

    pub(super) fn track_cleanup(&mut self, event: &HostEvent) {
        match event {
            HostEvent::Ready => self.lost.unterminated = Some(BTreeSet::new()),
            HostEvent::Unterminated(resources) => self.lost.unterminated = Some(resources.clone()),
            _ => {}
        }
    }

    /// Reports the result of the cleanup while this incarnation cannot join, which would imply it.
    pub(super) fn report_leftovers(&mut self, now: BootTime) {
        let has_never_run = !self.was_member && !self.is_catching_up();
        if !has_never_run || now < self.lost.report_at || !self.state.is_formed() {
            return;
        }
        let Some(unterminated) = self.lost.unterminated.clone() else { return };
        self.lost.report_at = now.plus_ms(REPORT_RETRY_MS);
        let report = LeftoverReport { node: self.me.node, index: self.state.index(), unterminated };
        if self.state.is_news(&report) {
            self.proposals.push(MemberCommand::Leftovers(report).into());
        }
    }
}
