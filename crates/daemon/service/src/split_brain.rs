//! Detects two copies of a node from their heartbeats, and reports a split brain as a health fault.

use crate::event_loop::EventLoop;
use cluster_state::command::{ClusterCommand, Command};
use membership::message::Heartbeat;
use model::{Incarnation, NodeId};
use node::split_brain::SplitBrain;
use node::{Input, Now};
use std::collections::BTreeMap;

/// So often two lives have to speak in turn. A few heartbeats of a life that has ended may still be on their way.
const TURNS: u32 = 8;

/// The two latest lives of each node, from their heartbeats.
#[derive(Default)]
pub struct Lives(BTreeMap<NodeId, Heard>);

struct Heard {
    /// Each with the highest number of its heartbeats.
    latest: (Incarnation, u64),
    other: Option<(Incarnation, u64)>,
    turns: u32,
}

impl Lives {
    /// Whether the node has two lives; true again and again while that lasts. A heartbeat that is repeated counts for nothing.
    pub fn has_two(&mut self, node: NodeId, heartbeat: &Heartbeat) -> bool {
        let life @ (incarnation, number) = (heartbeat.incarnation, heartbeat.number);
        let heard = self.0.entry(node).or_insert(Heard { latest: life, other: None, turns: 0 });
        if heard.latest.0 == incarnation {
            heard.latest.1 = heard.latest.1.max(number);
            return false;
        }
        let turns = match heard.other.filter(|(other, _)| *other == incarnation) {
            Some((_, highest)) if number <= highest => return false,
            Some(_) => heard.turns + 1,
            None => 0,
        };
        *heard = Heard { latest: life, other: Some(heard.latest), turns: turns % TURNS };
        turns == TURNS
    }
}

impl EventLoop {
    pub(crate) fn report_split_brain(&mut self, now: Now, seen: SplitBrain) {
        if let Some(fault) = seen.health_fault(self.node.state()) {
            tracing::error!("{}", fault.description);
            self.node.handle(now, Input::Proposal(Command::Cluster(ClusterCommand::AddHealthFault(fault)).into()));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use model::BootTime;

    /// Heartbeats of one node, as incarnation and number.
    fn has_two(heartbeats: impl IntoIterator<Item = (u64, u64)>) -> bool {
        let mut lives = Lives::default();
        heartbeats.into_iter().any(|(life, number)| {
            let heartbeat =
                Heartbeat { incarnation: Incarnation(life), number, sent: BootTime(0), term: 1, left: None };
            lives.has_two(NodeId(2), &heartbeat)
        })
    }

    #[test]
    fn only_lives_that_both_go_on_are_two() {
        assert!(has_two((1..20).flat_map(|number| [(1, 500 + number), (2, number)])));
        assert!(!has_two((1..20).flat_map(|life| [(life, 1), (life, 2)])), "it restarts");
        assert!(!has_two([(1, 5), (2, 1), (1, 6), (2, 2), (1, 7), (2, 3), (2, 4)]), "some were late");
        assert!(!has_two((1..20).flat_map(|number| [(1, 500), (2, number)])), "one is replayed");
    }
}
