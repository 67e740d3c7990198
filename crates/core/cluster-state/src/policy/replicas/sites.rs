//! Tells `replication` where the replicas are, and keeps a primary role from crossing an asynchronous link by itself
//! (policies 38.3 to 38.5).

use super::RoleKind;
use crate::apply::Apply;
use crate::hash::StableHash;
use crate::runtime::{GroupRuntime, MoveCause};
use crate::state::State;
use model::flags::ResumeFailback;
use model::{GroupId, Message, NodeId, NodeState, ResourceId, message};
use replication::Record;
use replication::sites::{Site, Sites};

impl Apply<'_> {
    /// Resumes the only node that has all writes of the group's role, because a paused node would not start it. The
    /// drains that wait for the role in that site end too, because its commits need their standbys.
    pub(crate) fn give_up_drain(&mut self, group: GroupId, node: NodeId) {
        let state = &*self.state;
        let copies =
            state.role_target(group).into_iter().flat_map(|original| state.config.copies_of_resource(original));
        let site = state.site_for_spread(node);
        let waits = |other| site.is_some() && state.site_for_spread(other) == site && state.draining(other).is_some();
        let nodes = copies.map(|(other, _)| other).filter(|other| *other == node || waits(*other));
        let nodes = Vec::from_iter(nodes.filter(|node| state.node_state(*node) == NodeState::Paused));
        self.resume_nodes(&nodes, ResumeFailback::None);
    }
}

impl State {
    pub(super) fn sites_of_replicas(&self, original: ResourceId) -> Sites {
        if self.config.fault_domains.is_empty() || !self.has_site_rules() {
            return Sites::default();
        }
        Sites::new(self.config.copies_of_resource(original).map(|(node, _)| {
            let site = self.roster_entry(node).and_then(|entry| entry.site).map(|id| Site {
                id: StableHash::new(&id.0.0).finish(),
                is_asynchronous: self.config.fault_domains[&id].is_asynchronous,
            });
            (node.0, site.unwrap_or_default())
        }))
    }

    /// A failback, and the drain of a node that stops, are the cluster's own decisions.
    pub(super) fn is_moved_by_administrator(&self, group: &GroupRuntime) -> bool {
        group.moving.is_some_and(|moving| match moving.why {
            MoveCause::Requested | MoveCause::Resumed | MoveCause::Cancelled | MoveCause::Returning(_) => true,
            MoveCause::Drained => !self.is_about_to_stop(group.owner),
            _ => false,
        })
    }

    /// Returns whether the group has a primary role, and the node is beyond an asynchronous link from it.
    pub(crate) fn is_distant_for(&self, group: GroupId, node: NodeId) -> bool {
        let record = || self.role_target(group).and_then(|original| self.replication(original));
        !self.config.fault_domains.is_empty()
            && record().is_some_and(|record| record.home().is_distant(node.0))
            && self.roles_of(group).any(|(_, kind)| kind == RoleKind::Primary)
    }

    /// Returns whether the primary role is on its way out of the node's site, and may have to return.
    pub(crate) fn hands_log_over(&self, template: GroupId, node: NodeId) -> bool {
        let Some(original) = self.replicated_resource_in(template) else { return false };
        let Some(role) = self.primary_roles(original).next().filter(|role| self.is_requested_online(*role)) else {
            return false;
        };
        let (group, site) = (self.group(self.config.resource(role).group), self.site_for_spread(node));
        let is_here = |node| site.is_some() && self.site_for_spread(node) == site;
        let is_needed =
            |record: &Record| matches!(record, Record::Streaming(it) if it.needs_site_of_last_primary(node.0));
        group.moving.is_some_and(|moving| is_here(group.owner) && !is_here(moving.to))
            || self.replication(original).is_some_and(|record| is_needed(&record))
    }

    /// Returns why placement must not choose the node. Only an administrator's drain goes that far.
    pub(crate) fn asynchronous_obstacle(&self, group: GroupId, node: NodeId) -> Option<Message> {
        let is_drained = |owner| self.draining(owner).is_some() && !self.is_about_to_stop(owner);
        (self.is_distant_for(group, node) && !is_drained(self.group(group).owner))
            .then(|| message!(IsBeyondAsynchronousLink))
    }
}
