//! Reports to the cluster which interfaces of other nodes are unreachable from this one, although those nodes respond
//! over another network (policies 16.24).

use crate::event_loop::EventLoop;
use cluster_state::command::MemberCommand;
use model::{BootTime, NetInterfaceId};
use node::{Input, Now};
use std::collections::{BTreeMap, BTreeSet};

/// How long an interface must be unreachable before it is reported. A connection that merely broke is re-established
/// much sooner.
const REPORT_AFTER_MS: u64 = 2_000;
/// Interval at which a report is repeated until the state reflects it; the log may have dropped it.
const RESEND_INTERVAL_MS: u64 = 500;

/// Tracks since when each interface has been unreachable.
#[derive(Default)]
pub struct UnreachableTracker {
    since: BTreeMap<NetInterfaceId, BootTime>,
    sent_at: Option<BootTime>,
}

impl UnreachableTracker {
    /// Records the currently unreachable interfaces, and returns those that have been so long enough to report.
    fn persistent(&mut self, now: BootTime, broken: &BTreeSet<NetInterfaceId>) -> BTreeSet<NetInterfaceId> {
        self.since.retain(|interface, _| broken.contains(interface));
        for interface in broken {
            self.since.entry(*interface).or_insert(now);
        }
        let persists = |(_, since): &(&NetInterfaceId, &BootTime)| now >= since.plus_ms(REPORT_AFTER_MS);
        self.since.iter().filter(persists).map(|(interface, _)| *interface).collect()
    }
}

impl EventLoop {
    /// Proposes the report if this node is a member and the state does not reflect it yet. Omits interfaces for which
    /// an adapter without a carrier is the cause.
    pub(crate) fn report_unreachable(&mut self, now: Now) {
        let (state, me) = (self.node.state(), self.host.node());
        let Some(incarnation) = state.active_incarnation(me) else {
            return;
        };
        let mut broken = self.peers.unreachable_interfaces();
        broken.retain(|id| {
            let network = state.config().interfaces.get(id).map(|interface| interface.network);
            let own = network.and_then(|network| state.config().interface_between(me, network));
            own.is_some_and(|own| state.has_working_adapter(own.id)) && state.has_working_adapter(*id)
        });
        let tracker = &mut self.loop_state.unreachable;
        let persistent = tracker.persistent(now.boot, &broken);
        let is_due = tracker.sent_at.is_none_or(|sent_at| now.boot >= sent_at.plus_ms(RESEND_INTERVAL_MS));
        if state.unreachable_from(me) != Some(&persistent) && is_due {
            tracker.sent_at = Some(now.boot);
            let interfaces = persistent.into_iter().collect();
            let report = MemberCommand::UnreachableInterfaces { node: me, incarnation, interfaces };
            self.node.handle(now, Input::Proposal(report.into()));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use model::Guid;

    #[test]
    fn brief_outage_is_not_reported() {
        let interface = NetInterfaceId(Guid([1; 16]));
        let (broken, works) = (BTreeSet::from([interface]), BTreeSet::new());
        let mut tracker = UnreachableTracker::default();
        let mut persists = |ms: u64, broken| !tracker.persistent(BootTime(0).plus_ms(ms), broken).is_empty();
        assert!(!persists(0, &broken) && !persists(1_900, &broken) && !persists(1_950, &works));
        assert!(!persists(2_000, &broken) && !persists(3_900, &broken) && persists(4_000, &broken));
        assert!(!persists(4_010, &works));
    }
}
