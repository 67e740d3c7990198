//! Service hand-over: the service replaces its binary while the resource host keeps running, and that incarnation gets
//! longer leases meanwhile (leases 12, 17).
//!
//! Out of scope: granting leases. `membership` does that, based on [`crate::view::MembershipInfo`].

use crate::apply::Apply;
use crate::next_command::node_command;
use crate::outcome::{Level, Reply};
use crate::policy::events::{duration, name_of_node};
use crate::runtime::{HandOverLease, NodeRuntime, Timer};
use model::{Incarnation, NodeId, Refused, Win32Code, message};

/// Upper limit of the hand-over lease H. The other nodes must wait this long if the machine dies during a hand-over
/// (leases 12).
pub const HAND_OVER_MS_MAX: u64 = 10_000;

impl Apply<'_> {
    /// Starts a hand-over. Refuses with 5023 if the incarnation is not the active one, and with 87 if the length is 0
    /// or above [`HAND_OVER_MS_MAX`].
    pub(crate) fn start_hand_over(
        &mut self,
        node: NodeId,
        incarnation: Incarnation,
        number: u32,
        lease_ms: u64,
    ) -> Result<Reply, Refused> {
        self.check_active(node, incarnation)?;
        if lease_ms == 0 || lease_ms > HAND_OVER_MS_MAX {
            let message = message!(HandOverLeaseLength { hand_over_ms_max: HAND_OVER_MS_MAX, lease_ms });
            return Err(Refused::new(Win32Code::ERROR_INVALID_PARAMETER, message));
        }
        let before = self.state.runtime.nodes.get(&node).and_then(|node| node.hand_over_lease);
        // A retried request does not extend the hand-over.
        if before.is_some_and(|lease| lease.number >= number) {
            return Ok(Reply::Done);
        }
        let longest_ms = lease_ms.max(before.map_or(0, |lease| lease.longest_ms));
        let until = self.state.time.plus_ms(2 * longest_ms);
        self.set_hand_over_lease(node, Some(HandOverLease { number, current_ms: Some(lease_ms), longest_ms, until }));
        let (name, length) = (name_of_node(self.state, node), duration(lease_ms));
        let text = message!(ServiceIsReplaced { node: name, length });
        self.record_node(Level::Information, node, "leases 12", text, Vec::new());
        Ok(Reply::Done)
    }

    /// Finishes a hand-over, because the successor has its own lease or there is no successor. Refuses with 5023 if the
    /// incarnation is not the active one.
    pub(crate) fn finish_hand_over(
        &mut self,
        node: NodeId,
        incarnation: Incarnation,
        number: u32,
        version: &str,
    ) -> Result<Reply, Refused> {
        self.check_active(node, incarnation)?;
        let Some(before) = self.state.runtime.nodes.get(&node).cloned() else { return Ok(Reply::Done) };
        if before.version != version {
            self.change_node(node, |runtime| runtime.version = version.into());
        }
        if before.hand_over_lease.is_some_and(|lease| lease.number == number && lease.current_ms.is_some()) {
            self.restore_cluster_lease(node);
            let name = name_of_node(self.state, node);
            let text = message!(ServiceWasReplaced { node: name, version });
            self.record_node(Level::Information, node, "leases 17", text, Vec::new());
        }
        Ok(Reply::Done)
    }

    fn check_active(&self, node: NodeId, incarnation: Incarnation) -> Result<(), Refused> {
        if self.state.active_incarnation(node) == Some(incarnation) {
            return Ok(());
        }
        let name = name_of_node(self.state, node);
        let message = message!(NotMemberUnderIncarnation { node: name, incarnation });
        Err(Refused::new(Win32Code::ERROR_INVALID_STATE, message).next(node_command("show", &name)))
    }

    /// Returns the incarnation to the cluster's L. Failure detection keeps assuming the longer lease until none of that
    /// length can be valid.
    fn restore_cluster_lease(&mut self, node: NodeId) {
        let Some(lease) = self.state.runtime.nodes.get(&node).and_then(|node| node.hand_over_lease) else { return };
        let until = self.state.time.plus_ms(2 * lease.longest_ms);
        self.set_hand_over_lease(node, Some(HandOverLease { current_ms: None, until, ..lease }));
    }

    /// Handles the timer for [`HandOverLease::until`].
    pub(crate) fn hand_over_lease_due(&mut self, node: NodeId) {
        let lease = self.state.runtime.nodes.get(&node).and_then(|node| node.hand_over_lease);
        if lease.is_none_or(|lease| lease.current_ms.is_none()) {
            return self.set_hand_over_lease(node, None);
        }
        self.restore_cluster_lease(node);
        let name = name_of_node(self.state, node);
        let text = message!(ServiceReplacementWasNotSaid { node: name });
        self.record_node(Level::Warning, node, "leases 17", text, Vec::new());
    }

    /// Sets the hand-over lease. All writes must go through here to keep the timer in sync.
    pub(crate) fn set_hand_over_lease(&mut self, node: NodeId, lease: Option<HandOverLease>) {
        let before = self.state.runtime.nodes.get(&node).and_then(|node| node.hand_over_lease);
        if before != lease {
            let until = |lease: Option<HandOverLease>| lease.map(|lease| lease.until);
            self.move_timer(Timer::HandOverLease(node), until(before), until(lease));
            self.change_node(node, |runtime| runtime.hand_over_lease = lease);
        }
    }
}

impl NodeRuntime {
    /// Returns L for this incarnation: H if that is longer than the cluster's.
    pub(crate) fn lease_ms(&self, cluster_ms: u64) -> u64 {
        self.hand_over_lease.and_then(|lease| lease.current_ms).unwrap_or(0).max(cluster_ms)
    }

    /// Returns L* for this incarnation.
    pub(crate) fn longest_lease_ms(&self, cluster_ms: u64) -> u64 {
        self.hand_over_lease.map_or(0, |lease| lease.longest_ms).max(cluster_ms)
    }
}
