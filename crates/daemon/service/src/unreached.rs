//! Interfaces of other nodes that do not answer this one, although those nodes do over another network, told to the cluster (policies 16.24).

use crate::event_loop::EventLoop;
use cluster_state::command::MemberCommand;
use model::{BootTime, NetInterfaceId, Version};
use node::{Input, Now};
use std::collections::{BTreeMap, BTreeSet};

/// A connection that breaks is made again long before.
const LASTS_AFTER_MS: u64 = 2_000;
/// A report is said again until the state shows it: the log may have dropped it.
const SAY_AGAIN_MS: u64 = 500;

/// Empty at the beginning.
#[derive(Default)]
pub struct Unreached {
    since: BTreeMap<NetInterfaceId, BootTime>,
    said: Option<BootTime>,
}

impl Unreached {
    /// Those that have been so for a while.
    fn lasting(&mut self, now: BootTime, broken: &BTreeSet<NetInterfaceId>) -> BTreeSet<NetInterfaceId> {
        self.since.retain(|interface, _| broken.contains(interface));
        for interface in broken {
            self.since.entry(*interface).or_insert(now);
        }
        let lasts = |(_, since): &(&NetInterfaceId, &BootTime)| now >= since.plus_ms(LASTS_AFTER_MS);
        self.since.iter().filter(lasts).map(|(interface, _)| *interface).collect()
    }
}

impl EventLoop {
    /// Only as a member, only what the state does not show yet, and nothing that an adapter without a carrier explains.
    pub(crate) fn tell_unreached(&mut self, now: Now) {
        let (state, me) = (self.node.state(), self.host.node());
        let Some(incarnation) = state.active_incarnation(me).filter(|_| state.version() >= Version::SECOND) else {
            return;
        };
        let mut broken = self.peers.broken();
        broken.retain(|id| {
            let network = state.config().interfaces.get(id).map(|interface| interface.network);
            let own = network.and_then(|network| state.config().interface_between(me, network));
            own.is_some_and(|own| state.has_working_adapter(own.id)) && state.has_working_adapter(*id)
        });
        let memory = &mut self.memory.unreached;
        let lasting = memory.lasting(now.boot, &broken);
        let again = memory.said.is_none_or(|said| now.boot >= said.plus_ms(SAY_AGAIN_MS));
        if state.unreached_by(me) != Some(&lasting) && again {
            memory.said = Some(now.boot);
            let interfaces = lasting.into_iter().collect();
            let report = MemberCommand::Unreached { node: me, incarnation, interfaces };
            self.node.handle(now, Input::Proposal(report.into()));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use model::Guid;

    #[test]
    fn a_moment_is_not_told() {
        let interface = NetInterfaceId(Guid([1; 16]));
        let (broken, works) = (BTreeSet::from([interface]), BTreeSet::new());
        let mut unreached = Unreached::default();
        let mut lasts = |ms: u64, broken| !unreached.lasting(BootTime(0).plus_ms(ms), broken).is_empty();
        assert!(!lasts(0, &broken) && !lasts(1_900, &broken) && !lasts(1_950, &works));
        assert!(!lasts(2_000, &broken) && !lasts(3_900, &broken) && lasts(4_000, &broken));
        assert!(!lasts(4_010, &works));
    }
}
