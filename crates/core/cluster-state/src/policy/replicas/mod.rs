//! Connects replicated resources and their roles to the crate `replication` (policies 34, 35; decision 0026).
//!
//! A replicated resource is in a template, and its runtime has the record. A role is in an ordinary group that depends
//! on that template.

mod commands;
mod events;
mod lookup;
mod roles;
mod sites;
mod status;
mod switchover;

pub(crate) use lookup::RoleKind;
pub use status::{ReplicaRole, ReplicaState};

use super::resources::dependency_order::Steps;
use crate::apply::Apply;
use crate::config::GroupKind;
use crate::outcome::Demand;
use crate::state::State;
use model::{GroupId, NodeId, ResourceId, ResourceState, message};
use replication::promotable::Operation;
use replication::streaming::CommitPolicy;
use replication::{CopyState, Facts, Record};
use resource_schema::types::postgresql::{MINIMUM_STANDBYS, SYNCHRONOUS_STANDBYS};
use std::sync::Arc;

impl Apply<'_> {
    /// Advances the records that concern a group, and then its roles. Returns whether a role has changed its state.
    pub(super) fn advance_replication(&mut self, group: GroupId) -> bool {
        for original in self.state.replicated_resources_for(group) {
            self.fail_copy_without_provider(group, original);
            let facts = self.state.replication_facts(original);
            self.change_record(original, |record| record.advance(&facts));
        }
        Vec::from_iter(self.state.roles_of(group)).into_iter().any(|(role, kind)| self.advance_role(role, kind))
    }

    /// An orderly demotion and stop would wait for the agent to give up on a server that is gone (policies 34.14).
    fn fail_copy_without_provider(&mut self, group: GroupId, original: ResourceId) {
        let state = &*self.state;
        let is_agent = matches!(state.replication(original).as_deref(), Some(Record::Promotable(_)));
        let has_not_failed = |id: &ResourceId| state.resource(*id).state != ResourceState::Failed;
        let lacks_provider = |copy: &ResourceId| !state.config.resource(*copy).dependencies.satisfied(has_not_failed);
        let is_copy = matches!(state.config.kind(group), GroupKind::Copy { .. });
        if is_agent
            && is_copy
            && state.config.has_current_policies()
            && let Some(copy) = state.config.counterpart_in(group, original).filter(lacks_provider)
        {
            self.fail_replica(copy, message!(ItsProviderFailed));
        }
    }

    /// Holds back the start or stop of a promotable copy until the other copies have been notified (policies 34.5).
    pub(super) fn announce_steps(&mut self, group: GroupId, steps: &mut Steps) {
        let GroupKind::Copy { template, node } = self.state.config.kind(group) else { return };
        let Some(original) = self.state.replicated_resource_in(template) else { return };
        let Some(id) = self.state.config.counterpart_in(group, original) else { return };
        let is_orderly = self.state.resource(id).state == ResourceState::Online && !self.state.resource(id).force_stop;
        let stop = (steps.stop.contains(&id) && is_orderly).then_some(Operation::Stop);
        let operation = steps.start.contains(&id).then_some(Operation::Start).or(stop);
        let may_begin = self.change_record(original, |record| match record {
            Record::Promotable(record) => record.announce(node.0, operation),
            Record::Streaming(_) => true,
        });
        if operation.is_some() && !may_begin {
            steps.start.retain(|other| *other != id);
            steps.stop.retain(|other| *other != id);
        }
    }

    /// After forced quorum or a rebuild, the other nodes may have commits that the records do not know (policies 35.10).
    pub(crate) fn distrust_replication_records(&mut self, survivor: NodeId) {
        for original in Vec::from_iter(self.state.replicated_resources()) {
            let nodes = self.state.config.copies_of_resource(original).map(|(node, _)| node.0);
            let others = nodes.filter(|node| *node != survivor.0).collect();
            self.change_record(original, |record| match record {
                Record::Streaming(record) => record.distrust(others),
                Record::Promotable(record) => record.positions.distrust(),
            });
        }
    }

    fn change_record<T>(&mut self, original: ResourceId, change: impl FnOnce(&mut Record) -> T) -> T {
        let before = self.state.replication(original).expect("the resource is replicated");
        let mut after = Record::clone(&before);
        let result = change(&mut after);
        if after != *before {
            self.record_replication_events(original, &before, &after);
            self.change_resource(original, |resource| resource.replication = Some(Arc::new(after)));
            let config = &self.state.config;
            self.dirty.extend(config.copies_of(config.resource(original).group).map(|(_, copy)| copy));
        }
        result
    }
}

impl State {
    fn replication_facts(&self, original: ResourceId) -> Facts {
        let copies = self.config.copies_of_resource(original).map(|(node, id)| {
            let copy = self.resource(id);
            let state = CopyState {
                attempt: copy.may_be_running.then_some(copy.attempt.0),
                is_starting: copy.state == ResourceState::OnlinePending,
                is_online: copy.state == ResourceState::Online,
                is_node_up: self.active_incarnation(node).is_some(),
            };
            (node.0, state)
        });
        let role = self.primary_roles(original).next().filter(|role| self.may_be_running(*role));
        let group = role.map(|role| self.group(self.config.resource(role).group));
        // A role that has failed keeps its copy promoted until its dependents have stopped.
        let is_wanted = role.is_some_and(|role| matches!(self.resource(role).demand(), Demand::Run | Demand::Wait));
        let [synchronous, minimum] =
            [SYNCHRONOUS_STANDBYS, MINIMUM_STANDBYS].map(|name| self.private_count(original, name).unwrap_or(1));
        Facts {
            copies: copies.collect(),
            wanted_on: group.filter(|_| is_wanted).map(|group| group.owner.0),
            successor: group.and_then(|group| group.moving).map(|moving| moving.to.0),
            is_move_requested: group.is_some_and(|group| self.is_moved_by_administrator(group)),
            sites: self.sites_of_replicas(original),
            policy: CommitPolicy { synchronous, minimum },
            method: self.replication_method(original),
            tracks_forced_promotions: self.has_site_rules(),
            tracks_abandoned_timelines: !self.config.old_logs.no_abandoned_timelines,
        }
    }
}
