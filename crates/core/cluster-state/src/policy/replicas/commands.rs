//! Applies what replicas report, and an administrator's forced promotion or rebuild.

use crate::apply::Apply;
use crate::command::ReplicaCommand;
use crate::config::GroupKind;
use crate::next_command::resource_command;
use crate::outcome::{Level, Reply};
use crate::policy::events::name_of_resource;
use crate::state::State;
use model::{GroupId, Message, NodeId, Refused, ResourceId, Win32Code, message};
use replication::promotable::{ATTRIBUTE_BYTES_MAX, ATTRIBUTES_MAX};
use replication::{Candidacy, Change, Node, Record};
use std::collections::BTreeSet;

fn refused(code: Win32Code, message: Message) -> Refused {
    Refused::new(code, message).next("quorate replica list")
}

impl Apply<'_> {
    /// Refuses a change from an attempt that has ended, so that a node without its lease changes nothing.
    pub(crate) fn apply_replica_command(&mut self, command: &ReplicaCommand) -> Result<Reply, Refused> {
        match command.change {
            Change::Force { node } => return self.force_promotion(command.resource, node, node),
            Change::Rebuild { node } => return self.rebuild_replica(command.resource, node),
            _ => {}
        }
        let (original, node) = self.state.running_replica(command.resource, command.attempt.0)?;
        let candidates = self.state.promotion_candidates(original);
        let failure = self.change_record(original, |record| {
            match (record, &command.change) {
                (Record::Streaming(record), Change::Report(report)) => record.report(node.0, report),
                (Record::Promotable(record), Change::StepDone { step, error }) => {
                    let may_continue = record.finish_step(node.0, *step, error.is_none());
                    return Ok(error.as_ref().filter(|_| !may_continue));
                }
                (Record::Promotable(record), Change::Answer { step, position, is_stuck }) => {
                    record.finish_question(node.0, *step, position.clone(), *is_stuck)
                }
                (Record::Promotable(record), Change::Link { term, problem }) => {
                    record.note_link(node.0, *term, problem.clone())
                }
                (Record::Promotable(record), Change::SetAttribute { scope, name, value }) => {
                    if value.as_ref().is_some_and(|value| !record.attributes.has_room(*scope, name, value)) {
                        return Err(message!(TooManyAttributes { most: ATTRIBUTES_MAX, bytes: ATTRIBUTE_BYTES_MAX }));
                    }
                    record.attributes.set(*scope, name, value.as_deref());
                }
                _ => return Err(message!(IsNoRunningReplica)),
            }
            Ok(None)
        });
        if let Some(error) = failure.map_err(|message| refused(Win32Code::ERROR_INVALID_PARAMETER, message))? {
            self.fail_replica(command.resource, Message::from_text(error));
        }
        for node in self.state.promotion_candidates(original).into_iter().filter(|node| !candidates.contains(node)) {
            self.fail_back_to_recovered(
                node,
                self.state.config.template_dependents(self.state.config.resource(original).group),
            );
        }
        Ok(Reply::Done)
    }

    /// `foreign` is a node whose data is accepted even if it is not that of the last primary.
    pub(crate) fn force_promotion(
        &mut self,
        original: ResourceId,
        node: Option<Node>,
        foreign: Option<Node>,
    ) -> Result<Reply, Refused> {
        let nothing_to_force = || refused(Win32Code::ERROR_INVALID_STATE, message!(NothingToForce));
        self.state.replication(original).ok_or_else(nothing_to_force)?;
        let chosen = self.change_record(original, |record| match record {
            Record::Streaming(record) => foreign.and_then(|node| record.accept(node)).or_else(|| record.force(node)),
            Record::Promotable(record) => record.force(node),
        });
        let node = self.state.node_list([chosen.ok_or_else(nothing_to_force)?]);
        let text = message!(PromotionWasForced { resource: name_of_resource(self.state, original), node });
        self.record_resource(Level::Warning, original, "policies 35.8", text, Vec::new());
        Ok(Reply::Done)
    }

    fn rebuild_replica(&mut self, original: ResourceId, node: Node) -> Result<Reply, Refused> {
        let name = self.state.node_list([node]);
        let refusal = refused(Win32Code::ERROR_INVALID_STATE, message!(NothingToRebuild { node: name }));
        if self.state.replication(original).is_none() {
            return Err(refusal);
        }
        self.state.check_commits_continue(original, &[NodeId(node)])?;
        let is_accepted = self.change_record(original, |record| match record {
            Record::Streaming(record) => record.discard(node),
            Record::Promotable(record) => record.trust(node),
        });
        if !is_accepted {
            return Err(refusal);
        }
        let text = message!(RebuildWasRequested { resource: name_of_resource(self.state, original), node: name });
        self.record_resource(Level::Warning, original, "policies 35.12", text, Vec::new());
        Ok(Reply::Done)
    }
}

impl State {
    /// Refuses to take away nodes whose replicas the commits of a database need (policies 35.13).
    pub(crate) fn check_replicas_can_spare(&self, nodes: &[NodeId]) -> Result<(), Refused> {
        self.replicated_resources().try_for_each(|original| self.check_commits_continue(original, nodes))
    }

    /// Likewise refuses to take a copy offline, unless the database is to be offline too.
    pub(crate) fn check_copy_can_be_spared(&self, group: GroupId) -> Result<(), Refused> {
        let GroupKind::Copy { template, node } = self.config.kind(group) else { return Ok(()) };
        let is_wanted = |original: &ResourceId| {
            self.config.has_current_policies()
                && self.primary_group(*original).is_some_and(|role| self.group_desired_online(role))
        };
        let original = self.replicated_resource_in(template).filter(is_wanted);
        original.map_or(Ok(()), |original| self.check_commits_continue(original, &[node]))
    }

    fn check_commits_continue(&self, original: ResourceId, nodes: &[NodeId]) -> Result<(), Refused> {
        let Some(record) = self.replication(original) else { return Ok(()) };
        let is_leaving = |(node, copy): &(NodeId, ResourceId)| {
            self.draining(*node).is_some() || self.config.has_current_policies() && !self.persistent_online(*copy)
        };
        let leaving = self.config.copies_of_resource(original).filter(is_leaving);
        let mut gone = BTreeSet::from_iter(leaving.map(|(node, _)| node.0));
        if let Record::Streaming(record) = &*record {
            gone.extend(record.replicas.iter().filter(|(_, it)| it.discard.is_some()).map(|(node, _)| *node));
        }
        let blocks_commits_without = |gone: &BTreeSet<Node>| match &*record {
            Record::Streaming(record) => record.blocks_commits_without(gone),
            Record::Promotable(record) => record.blocks_commits_without(gone),
        };
        let nodes = BTreeSet::from_iter(nodes.iter().map(|node| node.0));
        if blocks_commits_without(&gone) || !blocks_commits_without(&(&gone | &nodes)) {
            return Ok(());
        }
        let (resource, node) = (name_of_resource(self, original), self.node_list(nodes));
        let next = match &*record {
            Record::Streaming(_) => format!("{} MinimumStandbys=0", resource_command("set", &resource)),
            Record::Promotable(_) => "quorate replica list".into(),
        };
        Err(Refused::new(Win32Code::ERROR_INVALID_STATE, message!(CommitsNeedReplica { resource, node })).next(next))
    }

    /// Returns the replicated resource and the node of a copy, if this attempt of it may be running.
    pub fn running_replica(&self, copy: ResourceId, attempt: u64) -> Result<(ResourceId, NodeId), Refused> {
        let running = self.assignment_for(copy).filter(|(_, assignment)| assignment.attempt.0 == attempt);
        let found = running.and_then(|(node, _)| Some((self.config.resource(copy).copy_of?, node)));
        found
            .filter(|(original, _)| self.replication(*original).is_some())
            .ok_or_else(|| refused(Win32Code::ERROR_RESOURCE_NOT_ONLINE, message!(IsNoRunningReplica)))
    }

    /// Returns the nodes to which a serving primary could switch over.
    fn promotion_candidates(&self, original: ResourceId) -> Vec<NodeId> {
        let Some(record) = self.replication(original).filter(|record| record.serving().is_some()) else {
            return Vec::new();
        };
        let nodes = self.config.copies_of_resource(original).map(|(node, _)| node);
        nodes.filter(|node| record.candidacy(node.0) == Candidacy::Best).collect()
    }

    /// Returns what the replicas would report next if none of them failed.
    pub fn expected_replica_commands(&self) -> impl Iterator<Item = (NodeId, ReplicaCommand)> {
        self.replicated_resources().flat_map(move |original| {
            self.config.copies_of_resource(original).filter_map(move |(node, resource)| {
                let change = self.replication(original)?.expected_change(node.0)?;
                Some((node, ReplicaCommand { resource, attempt: self.resource(resource).attempt, change }))
            })
        })
    }
}
