//! Builds the lease machine's views of the log and of the members, and emits them only when they change.

use cluster_state::State;
use consensus::io::{Role, Status};
use membership::input::{ConsensusView, ExtraVoter, Member, MembersView, OwnLease};
use membership::message::Removed;
use model::{NodeId, VOTERS_MAX};

#[derive(Default)]
pub(crate) struct MembershipLink {
    consensus: ConsensusView,
    members: MembersView,
    /// Index of the state from which `members` was built. Most calls see the same state again.
    members_index: Option<u64>,
}

impl MembershipLink {
    /// Returns the view of the log if it has changed since the last call.
    pub(crate) fn consensus(
        &mut self,
        status: &Status,
        extra: Option<ExtraVoter>,
        behind: Vec<NodeId>,
    ) -> Option<ConsensusView> {
        let mut voters: Vec<NodeId> = status.voters.nodes().map(|voter| voter.node).collect();
        voters.sort_unstable();
        let view = ConsensusView {
            term: status.term,
            leading: status.role == Role::Leader,
            leader: status.leader.map(|leader| leader.node),
            own_term_applied: status.role == Role::Leader && status.own_term_committed,
            commit_index: status.commit_index,
            voters,
            extra,
            behind,
        };
        (view != self.consensus).then(|| {
            self.consensus = view.clone();
            view
        })
    }

    pub(crate) fn members(&mut self, me: NodeId, state: &State) -> Option<MembersView> {
        if self.members_index.replace(state.index()) == Some(state.index()) {
            return None;
        }
        let facts = state.members();
        let members = facts.members.into_iter().map(|(node, active)| Member { node, active }).collect();
        let hand_over =
            |node| state.node_runtime(node).and_then(|node| node.hand_over_lease).map_or(0, |own| own.number);
        let own_leases = facts.hand_over_leases.into_iter().map(|(node, lease_ms, longest_lease_ms)| OwnLease {
            node,
            hand_over: hand_over(node),
            lease_ms,
            longest_lease_ms,
        });
        let nodes = || state.config().nodes.keys().copied();
        let view = MembersView {
            members,
            own_leases: own_leases.collect(),
            delay_ms: facts.delay_ms,
            lease_ms: facts.lease_ms,
            distant: state.distant_members(me),
            longest_lease_ms: facts.longest_lease_ms,
            uses_relays: state.config().nodes.len() > VOTERS_MAX,
            freeze_timeout_ms: state.config().cluster.freeze_timeout_ms,
            isolated: state.isolated_incarnation(me),
            removed: nodes().filter_map(|node| Some((node, removal_of(state, node)?))).collect(),
            address_only: state.address_only_nodes().into_iter().collect(),
            generations: nodes()
                .map(|node| (node, state.generation(node)))
                .filter(|(_, generation)| *generation > 0)
                .collect(),
        };
        (view != self.members).then(|| {
            self.members = view.clone();
            view
        })
    }
}

fn removal_of(state: &State, node: NodeId) -> Option<Removed> {
    let incarnation = state.removed_incarnation(node)?.incarnation;
    Some(Removed { incarnation, isolated_in: state.isolated_incarnation(node).map(|_| state.generation(node)) })
}
