//! Two machines that each take themselves for the same thing: two lives of one node, or two clusters that were forced out of one. Neither side can
//! know which is meant to stay, so each raises a health fault. It stays until an administrator removes it.

use crate::api::node_name;
use crate::event_loop::EventLoop;
use cluster_state::command::{ClusterCommand, Command};
use membership::message::Heartbeat;
use model::health::HealthFault;
use model::{Guid, Incarnation, NodeId};
use node::{Input, Now};
use std::collections::BTreeMap;

/// So often two lives have to speak in turn. A few heartbeats of a life that has ended may still be on their way.
const TURNS: u32 = 8;

#[derive(Clone, PartialEq, Eq, Debug)]
pub enum SplitBrain {
    /// Two lives of the node send heartbeats at the same time.
    TwoLives(NodeId),
    /// The machine at the node's address is in another cluster, which was forced out of these.
    OtherCluster { node: NodeId, forced_from: Vec<Guid> },
}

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
        let state = self.node.state();
        let (id, description) = match seen {
            SplitBrain::TwoLives(node) => {
                let node = node_name(state, node);
                let description = format!(
                    "Two machines run as {node}, and its groups may run twice. Stop the copy, and reset it: quorate node reset --force"
                );
                (format!("copy of {node}"), description)
            }
            SplitBrain::OtherCluster { node, forced_from }
                if forced_from.iter().any(|old| state.has_left_behind(*old)) =>
            {
                let node = node_name(state, node);
                let description = format!(
                    "Quorum was also forced on the side of {node}: another cluster runs the same groups there. On the side that is to go: \
                     quorate cluster shutdown --force"
                );
                (format!("other cluster at {node}"), description)
            }
            SplitBrain::OtherCluster { .. } => return,
        };
        if state.health_faults().iter().all(|fault| fault.id != id) {
            tracing::error!("{description}");
            let fault = HealthFault { id, description, provider: "quorate".into(), ..HealthFault::default() };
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
