//! Decides which resources may start and which must stop now, so that a resource only runs while its providers are
//! online (policies 2).
//!
//! Pure, and called for one group at a time, because dependencies never cross groups. It runs again after every change
//! and stores no plan: from any set of states it returns the next step.

use model::dependency::Expression;
use model::{ResourceId, ResourceState};

/// One resource of the group.
#[derive(Clone, Copy, Debug)]
pub struct Member<'a> {
    pub id: ResourceId,
    pub state: ResourceState,
    /// Something of the resource may be running.
    pub may_be_running: bool,
    /// The resource has failed, and its leftovers must be terminated.
    pub to_terminate: bool,
    /// The resource should come online, or stay online.
    pub desired: bool,
    /// Nothing but its providers can block a start.
    pub startable: bool,
    pub needs: &'a Expression<ResourceId>,
}

/// Actions that can run in parallel. Nothing in `start` waits for anything in `stop`.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Steps {
    pub terminate: Vec<ResourceId>,
    pub stop: Vec<ResourceId>,
    pub start: Vec<ResourceId>,
}

impl Steps {
    pub fn is_empty(&self) -> bool {
        self.terminate.is_empty() && self.stop.is_empty() && self.start.is_empty()
    }
}

/// Returns the next steps of a group.
///
/// - A resource stops when it should be offline, or when one of its OR sets has no member left that is online and stays
///   online. It first waits for every dependent that needs it to stop.
/// - The leftovers of a failed resource are terminated in the same order: never while a dependent that needs it still
///   runs.
/// - A resource starts when each of its OR sets has such a member. It first waits until the dependents that lost it
///   have fully stopped.
pub fn plan_steps(members: &[Member<'_>]) -> Steps {
    let has_step =
        |member: &Member<'_>| is_active(member.state) || member.to_terminate || (member.desired && member.startable);
    if !members.iter().any(has_step) {
        return Steps::default();
    }
    let graph = DependencyGraph::new(members);
    let mut steps = Steps::default();
    for (position, member) in members.iter().enumerate() {
        if is_active(member.state) {
            if !graph.stays[position] && graph.is_unneeded(position) {
                steps.stop.push(member.id);
            }
        } else if member.to_terminate {
            if graph.is_unneeded(position) {
                steps.terminate.push(member.id);
            }
        } else if member.desired
            && member.startable
            && !member.may_be_running
            && graph.satisfied(position)
            && graph.is_unneeded(position)
        {
            steps.start.push(member.id);
        }
    }
    steps
}

/// Returns whether the resource is online or coming online.
pub fn is_active(state: ResourceState) -> bool {
    matches!(state, ResourceState::Online | ResourceState::OnlinePending)
}

struct DependencyGraph<'a> {
    members: &'a [Member<'a>],
    /// Index of each resource in `members`, sorted by id.
    positions: Vec<(ResourceId, usize)>,
    /// For each member, its dependents and the index of the OR set through which they depend on it.
    dependents: Vec<Vec<(usize, usize)>>,
    /// For each member, whether it keeps running: it is active, should be online, and its providers keep running.
    stays: Vec<bool>,
}

impl<'a> DependencyGraph<'a> {
    fn new(members: &'a [Member<'a>]) -> DependencyGraph<'a> {
        let mut positions: Vec<_> = members.iter().enumerate().map(|(i, member)| (member.id, i)).collect();
        positions.sort_unstable();
        let mut dependents = vec![Vec::new(); members.len()];
        for (dependent, member) in members.iter().enumerate() {
            for (set, providers) in member.needs.sets().iter().enumerate() {
                for provider in providers.iter().filter_map(|id| find(&positions, id)) {
                    dependents[provider].push((dependent, set));
                }
            }
        }
        let mut graph = DependencyGraph { members, positions, dependents, stays: vec![false; members.len()] };
        let mut known = vec![None; members.len()];
        for position in 0..members.len() {
            graph.stays[position] = graph.compute_stays(position, &mut known);
        }
        graph
    }

    /// Computes `stays` recursively; the dependency tree is at most 100 deep (policies 1). A resource in a cycle, which
    /// only a damaged configuration can contain, does not stay.
    fn compute_stays(&self, position: usize, known: &mut [Option<bool>]) -> bool {
        if let Some(stays) = known[position] {
            return stays;
        }
        known[position] = Some(false);
        let member = &self.members[position];
        let stays = is_active(member.state)
            && member.desired
            && member.needs.satisfied(|id| {
                find(&self.positions, id).is_some_and(|provider| {
                    self.members[provider].state == ResourceState::Online && self.compute_stays(provider, known)
                })
            });
        known[position] = Some(stays);
        stays
    }

    /// Returns whether the resource is online and not about to be stopped.
    fn serves(&self, id: &ResourceId) -> bool {
        find(&self.positions, id)
            .is_some_and(|provider| self.members[provider].state == ResourceState::Online && self.stays[provider])
    }

    fn satisfied(&self, position: usize) -> bool {
        self.members[position].needs.satisfied(|id| self.serves(id))
    }

    /// Returns whether no dependent that may be running relies on this resource as the last provider of an OR set.
    fn is_unneeded(&self, position: usize) -> bool {
        let id = self.members[position].id;
        self.dependents[position].iter().all(|&(dependent, set)| {
            let dependent = &self.members[dependent];
            !dependent.may_be_running
                || dependent.needs.sets()[set].iter().any(|other| *other != id && self.serves(other))
        })
    }
}

fn find(positions: &[(ResourceId, usize)], id: &ResourceId) -> Option<usize> {
    positions.binary_search_by_key(id, |(member, _)| *member).ok().map(|found| positions[found].1)
}

#[cfg(test)]
mod tests {
    use super::*;
    use ResourceState::{Failed, Offline, OfflinePending, Online, OnlinePending};
    use model::Guid;

    fn id(number: u8) -> ResourceId {
        ResourceId(Guid([number; 16]))
    }

    fn needs(sets: &[&[u8]]) -> Expression<ResourceId> {
        Expression::from_sets(sets.iter().map(|set| set.iter().map(|&number| id(number)).collect()))
    }

    /// Plans for members given as (number, state, desired, needs). Any state but Offline or Failed counts as running.
    fn plan(members: &[(u8, ResourceState, bool, &Expression<ResourceId>)]) -> (Vec<u8>, Vec<u8>) {
        let members: Vec<_> = members
            .iter()
            .map(|&(number, state, desired, needs)| Member {
                id: id(number),
                state,
                may_be_running: !matches!(state, Offline | Failed),
                to_terminate: false,
                desired,
                startable: true,
                needs,
            })
            .collect();
        let numbers = |ids: Vec<ResourceId>| ids.into_iter().map(|id| id.0.0[0]).collect();
        let steps = plan_steps(&members);
        (numbers(steps.stop), numbers(steps.start))
    }

    #[test]
    fn providers_start_first_and_stop_last() {
        let (none, on_1) = (needs(&[]), needs(&[&[1]]));
        assert_eq!(plan(&[(1, Offline, true, &none), (2, Offline, true, &on_1)]), (vec![], vec![1]));
        assert_eq!(plan(&[(1, OnlinePending, true, &none), (2, Offline, true, &on_1)]), (vec![], vec![]));
        assert_eq!(plan(&[(1, Online, true, &none), (2, Offline, true, &on_1)]), (vec![], vec![2]));
        assert_eq!(plan(&[(1, Online, false, &none), (2, Online, false, &on_1)]), (vec![2], vec![]));
        assert_eq!(plan(&[(1, Online, false, &none), (2, OfflinePending, false, &on_1)]), (vec![], vec![]));
        assert_eq!(plan(&[(1, Online, false, &none), (2, Offline, false, &on_1)]), (vec![1], vec![]));
    }

    #[test]
    fn failed_provider_restarts_after_its_dependent_stops() {
        let (none, on_1) = (needs(&[]), needs(&[&[1]]));
        assert_eq!(plan(&[(1, Failed, true, &none), (2, Online, true, &on_1)]), (vec![2], vec![]));
        assert_eq!(plan(&[(1, Failed, true, &none), (2, OfflinePending, true, &on_1)]), (vec![], vec![]));
        assert_eq!(plan(&[(1, Failed, true, &none), (2, Offline, true, &on_1)]), (vec![], vec![1]));
    }

    #[test]
    fn or_set_needs_only_one_online_member() {
        let (none, on_either) = (needs(&[]), needs(&[&[1, 2]]));
        let with = |first: ResourceState, second: ResourceState, desired: bool| {
            plan(&[(1, first, desired, &none), (2, second, true, &none), (3, Online, true, &on_either)])
        };
        assert_eq!(with(Online, Online, false), (vec![1], vec![]), "the other member carries the dependent");
        assert_eq!(with(Failed, Online, true), (vec![], vec![1]), "restarted beside a running dependent");
        assert_eq!(with(Online, Failed, false), (vec![3], vec![]), "the last member takes the dependent down first");
    }

    #[test]
    fn or_set_members_stop_after_their_dependent() {
        let (none, on_either) = (needs(&[]), needs(&[&[1, 2]]));
        let all = |third| plan(&[(1, Online, false, &none), (2, Online, false, &none), (3, third, false, &on_either)]);
        assert_eq!(all(Online), (vec![3], vec![]));
        assert_eq!(all(OfflinePending), (vec![], vec![]));
        assert_eq!(all(Offline), (vec![1, 2], vec![]));
    }
}
