//! The commands that nodes issue.

use crate::apply::Apply;
use crate::command::{MemberCommand, ReplicaCommand};
use crate::outcome::Reply;
use model::{
    Epoch, GroupId, Incarnation, NOT_RELEASED, NodeId, NodeState, Refused, ReleaseCause, ResourceState, Win32Code,
    message,
};
use replication::Change;
use replication::streaming::{Details, Report};

impl Apply<'_> {
    pub(super) fn old_member_command(&mut self, command: &MemberCommand) -> Result<Reply, Refused> {
        let rules = self.rules();
        match command {
            MemberCommand::Add(node) if rules.no_membership_history => self.add_node(node),
            MemberCommand::Evict { node } if rules.no_membership_history => self.old_eviction(node),
            MemberCommand::Join { node, versions, .. } if rules.quarantine_refuses_join && self.is_kept_out(*node) => {
                self.check_version(*node, *versions)?;
                let message =
                    message!(NodeMayNotJoinYet { node: self.state.config.node(*node).name, how_long: "for now" });
                Err(Refused::new(Win32Code::ERROR_CLUSTER_NODE_QUARANTINED, message))
            }
            MemberCommand::Stopping { node, incarnation } if rules.stop_only_drains => {
                Ok(self.old_stopping(*node, *incarnation))
            }
            MemberCommand::Released { node, incarnation, cause, groups } if rules.no_stop_confirmation => {
                self.old_release(*node, *incarnation, *cause, groups)
            }
            MemberCommand::Described { node, incarnation, description } if rules.no_storage_records => {
                let is_online = || {
                    let state = self.state.runtime.resources[&description.resource].state;
                    matches!(state, ResourceState::Online | ResourceState::OnlinePending)
                };
                let is_current = self.state.is_current_description(*node, *incarnation, description);
                if !is_current || rules.ignores_stop_failures && !is_online() {
                    return Ok(Reply::Done);
                }
                self.describe_resource(*node, description)
            }
            MemberCommand::MissingVolumes { node, incarnation, missing } if rules.no_machine_requirements => {
                let volumes = missing.iter().filter(|(id, _)| self.state.is_shared_volume(*id));
                self.set_missing_volumes(*node, *incarnation, &Vec::from_iter(volumes.cloned()))
            }
            MemberCommand::Replica(command) => self.old_replica_command(command),
            _ => self.apply_member(command),
        }
    }

    fn is_kept_out(&self, node: NodeId) -> bool {
        self.state.quarantine_of(node).is_some() && self.state.runtime.nodes[&node].incarnation.is_none()
    }

    fn old_eviction(&mut self, node: &str) -> Result<Reply, Refused> {
        let state = self.state.runtime.nodes[&self.state.resolve_node(node)?].state;
        if self.rules().evicts_only_down_nodes && self.state.config.nodes.len() > 1 && state != NodeState::Down {
            let message = message!(StopServiceBeforeEviction { node, state });
            return Err(Refused::new(Win32Code::ERROR_CANT_EVICT_ACTIVE_NODE, message));
        }
        self.evict_node(node)
    }

    fn old_stopping(&mut self, node: NodeId, incarnation: Incarnation) -> Reply {
        let state = &*self.state;
        let drains = state.config.cluster.drain_on_shutdown && state.another_accepts_groups(node);
        if state.active_incarnation(node) != Some(incarnation) || !drains {
            return Reply::Done;
        }
        if !state.is_about_to_stop(node) {
            self.announce_stop(node);
            self.drain_before_stop(node);
        }
        Reply::Pending
    }

    fn old_release(
        &mut self,
        node: NodeId,
        incarnation: Incarnation,
        cause: ReleaseCause,
        groups: &[(GroupId, Epoch)],
    ) -> Result<Reply, Refused> {
        let mut failed = groups.iter().filter(|(_, epoch)| *epoch == NOT_RELEASED).peekable();
        if failed.peek().is_some() && self.state.was_removed(node, incarnation) {
            self.forget_removed(node, &self.state.describe_release(node, cause, false));
            return Ok(Reply::Done);
        }
        if self.rules().ignores_incomplete_release && failed.any(|(id, _)| self.state.runtime.groups.contains_key(id)) {
            return Ok(Reply::Done);
        }
        self.release_node(node, incarnation, cause, groups, false)
    }

    fn old_replica_command(&mut self, command: &ReplicaCommand) -> Result<Reply, Refused> {
        match &command.change {
            Change::Force { node } if self.rules().no_foreign_data => {
                self.force_promotion(command.resource, *node, None)
            }
            Change::Report(report) if self.rules().no_replica_details => {
                let change = Change::Report(Box::new(Report { details: Details::default(), ..Report::clone(report) }));
                self.apply_replica_command(&ReplicaCommand { change, ..*command })
            }
            _ => self.apply_replica_command(command),
        }
    }
}
