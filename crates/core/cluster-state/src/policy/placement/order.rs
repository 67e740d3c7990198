//! The order in which placement tries nodes (policies 9.2 to 9.4): the preferred owners, then the rest.

use super::PlacementTrigger;
use crate::hash::StableHash;
use crate::runtime::RosterEntry;
use crate::state::State;
use model::{Epoch, GroupId, Guid, NodeId};
use std::vec::IntoIter;

/// Iterates over all nodes except the owner, best first. The order of the remaining nodes is computed only when the
/// preferred owners are exhausted.
pub(super) struct Candidates<'a> {
    roster: &'a [RosterEntry],
    owner: NodeId,
    preferred: IntoIter<NodeId>,
    rest: Rest,
}

enum Rest {
    /// The preferred owners are still being tried.
    Pending {
        preferred: Vec<NodeId>,
        shuffle: Option<Shuffle>,
    },
    /// Random rank and roster position of each remaining node.
    Shuffled(Vec<(u64, usize)>),
    InOrder(IntoIter<usize>),
}

impl<'a> Candidates<'a> {
    /// Returns `None` if the group does not exist, or is a copy.
    pub fn new(state: &'a State, group: GroupId, trigger: PlacementTrigger) -> Option<Candidates<'a>> {
        let (config, runtime) = (state.config.groups.get(&group)?, state.runtime.groups.get(&group)?);
        if state.config.is_copy(group) {
            return None;
        }
        let owner = runtime.owner;
        let preferred = match trigger {
            PlacementTrigger::Failure if !config.takes_best_owner => rotate_after(owner, &config.preferred_owners),
            _ => config.preferred_owners.clone(),
        };
        let cluster = &state.config.cluster;
        let shuffle = (!cluster.disable_preferred_owner_randomization)
            .then(|| Shuffle::new(cluster.instance, group, runtime.epoch));
        Some(Candidates {
            roster: &state.roster,
            owner,
            preferred: preferred.clone().into_iter(),
            rest: Rest::Pending { preferred, shuffle },
        })
    }

    fn order_rest(&mut self) {
        let Rest::Pending { preferred, shuffle } = &self.rest else { return };
        let listed = |entry: &RosterEntry| entry.node == self.owner || preferred.contains(&entry.node);
        let positions = self.roster.iter().enumerate().filter(|(_, entry)| !listed(entry));
        self.rest = match shuffle {
            Some(order) => Rest::Shuffled(positions.map(|(at, entry)| (order.rank(entry.node), at)).collect()),
            None => {
                let after_owner = self.roster.partition_point(|entry| entry.node <= self.owner);
                let mut positions: Vec<usize> = positions.map(|(at, _)| at).collect();
                positions.sort_by_key(|at| (*at < after_owner, *at));
                Rest::InOrder(positions.into_iter())
            }
        };
    }
}

impl<'a> Iterator for Candidates<'a> {
    type Item = &'a RosterEntry;

    fn next(&mut self) -> Option<&'a RosterEntry> {
        for node in self.preferred.by_ref() {
            if node == self.owner {
                continue;
            }
            if let Ok(position) = self.roster.binary_search_by_key(&node, |entry| entry.node) {
                return Some(&self.roster[position]);
            }
        }
        let position = match &mut self.rest {
            Rest::Pending { .. } => {
                self.order_rest();
                return self.next();
            }
            Rest::Shuffled(ranks) => {
                let (lowest, _) = ranks.iter().enumerate().min_by_key(|(_, rank)| **rank)?;
                ranks.swap_remove(lowest).1
            }
            Rest::InOrder(positions) => positions.next()?,
        };
        Some(&self.roster[position])
    }
}

/// Rotates the list to start after `owner`. Leaves it unchanged if the owner is not in it.
fn rotate_after(owner: NodeId, list: &[NodeId]) -> Vec<NodeId> {
    let start = list.iter().position(|node| *node == owner).map_or(0, |position| position + 1);
    list[start..].iter().chain(&list[..start]).copied().collect()
}

/// The pseudo-random node order of one placement (policies 9.4). It is seeded with the cluster id and the group id, and
/// the epoch reshuffles it for each move.
#[derive(Clone, Copy)]
struct Shuffle(StableHash);

impl Shuffle {
    fn new(instance: Guid, group: GroupId, epoch: Epoch) -> Shuffle {
        Shuffle(StableHash::new(&instance.0).update(&group.0.0).update(&epoch.0.to_le_bytes()))
    }

    fn rank(self, node: NodeId) -> u64 {
        self.0.update(&node.0.to_le_bytes()).finish()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn preferred_list_continues_after_the_owner_and_wraps() {
        let list = [NodeId(1), NodeId(2), NodeId(3)];
        assert_eq!(rotate_after(NodeId(2), &list), [NodeId(3), NodeId(1), NodeId(2)]);
        assert_eq!(rotate_after(NodeId(9), &list), list);
        assert_eq!(rotate_after(NodeId(9), &[]), []);
    }

    #[test]
    fn shuffle_spreads_groups_evenly() {
        let mut taken = [0; 4];
        for number in 0..4_000_u32 {
            let mut bytes = [0; 16];
            bytes[..4].copy_from_slice(&number.to_le_bytes());
            let ranks = Shuffle::new(Guid([7; 16]), GroupId(Guid(bytes)), Epoch(1));
            let winner = (1..=4).min_by_key(|node| ranks.rank(NodeId(*node))).unwrap();
            taken[winner as usize - 1] += 1;
        }
        assert!(taken.iter().all(|count| (900..1_100).contains(count)), "{taken:?}");
    }
}
