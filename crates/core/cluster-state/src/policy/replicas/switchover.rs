//! Keeps a planned move from promoting a copy of an agent that may lack writes (policies 34.9, 34.10).

use super::RoleKind;
use crate::config::GroupKind;
use crate::next_command::group_command;
use crate::policy::events::name_of_group;
use crate::policy::placement::{HealthProblem, Severity, Unsuitable};
use crate::runtime::MoveCause;
use crate::state::State;
use model::{GroupId, GroupState, NodeId, Refused, ResourceId, Win32Code, message};
use replication::Record;
use replication::promotable::Method;
use resource_schema::ocf::{AgentName, MAY_LOSE_WRITES};

impl State {
    pub(super) fn replication_method(&self, original: ResourceId) -> Method {
        let type_name = &self.config.resource(original).type_name;
        // A resource host from before a hand-over cannot ask the servers.
        let can_ask = |node| self.host_of(node).is_none_or(|host| host.version >= self.version());
        let is_checked = AgentName::is_agent_type(type_name)
            && self.config.has_current_policies()
            && self.private_count(original, MAY_LOSE_WRITES) != Some(1)
            && self.config.copies_of_resource(original).all(|(node, _)| can_ask(node));
        if is_checked { Method::of_agent(type_name) } else { Method::Unchecked }
    }

    /// Returns whether nothing can show that a standby of the resource has all writes, and nobody has accepted that.
    pub fn needs_consent_to_move(&self, original: ResourceId) -> bool {
        matches!(self.replication(original).as_deref(), Some(Record::Promotable(_)))
            && Method::of_agent(&self.config.resource(original).type_name) == Method::Unknown
            && self.private_count(original, MAY_LOSE_WRITES) != Some(1)
    }

    /// Refuses to stop anything in the group of a primary's copy, if the role would then move without a consent.
    pub(crate) fn check_copy_may_stop(&self, group: GroupId) -> Result<(), Refused> {
        let GroupKind::Copy { template, node } = self.config.kind(group) else { return Ok(()) };
        let Some(original) = self.replicated_resource_in(template) else { return Ok(()) };
        let is_primary = self.replication(original).is_some_and(|record| record.promoted() == Some(node.0));
        let is_guarded = is_primary && self.replication_method(original) == Method::Unknown;
        let Some(role) = self.primary_group(original).filter(|role| is_guarded && self.group_desired_online(*role))
        else {
            return Ok(());
        };
        let (copy, role) = (name_of_group(self, group), name_of_group(self, role));
        let refused = Refused::new(Win32Code::ERROR_INVALID_STATE, message!(StopWouldLoseWrites { copy, group: role }));
        Err(refused.next(group_command("offline", &role)))
    }

    /// Like [`State::check_copy_may_stop`], if the group's dependents need the resource.
    pub(crate) fn check_part_of_copy_may_stop(&self, resource: ResourceId) -> Result<(), Refused> {
        let group = self.config.resource(resource).group;
        if self.is_needed_part_of_copy(resource) { self.check_copy_may_stop(group) } else { Ok(()) }
    }

    pub(crate) fn is_needed_part_of_copy(&self, resource: ResourceId) -> bool {
        self.config.resource(resource).copy_of.is_some_and(|original| self.persistent_online(original))
    }

    /// Returns why a group whose primary can go on serving must not move to the node.
    pub(crate) fn switchover_obstacle(&self, group: GroupId, node: NodeId) -> Option<Unsuitable> {
        let record = self.replication(self.role_target(group)?)?;
        let Record::Promotable(record) = &*record else { return None };
        let (obstacle, runtime) = (record.switchover_obstacle(node.0)?, self.group(group));
        let is_planned = match runtime.moving {
            Some(moving) => {
                !matches!(moving.why, MoveCause::ResourceFailed(_) | MoveCause::CutOff(_) | MoveCause::Unhealthy)
            }
            None => {
                matches!(runtime.state, GroupState::Online | GroupState::PartialOnline)
                    && self.owner_health(group).is_fit()
                    && !self.lacks_link(group, runtime.owner)
            }
        };
        let can_stay = record.active.contains(&runtime.owner.0)
            && self.active_incarnation(runtime.owner).is_some()
            && !self.is_about_to_stop(runtime.owner);
        let has_primary = self.roles_of(group).any(|(_, kind)| kind == RoleKind::Primary);
        let problem = HealthProblem::Replica { severity: Severity::Blocking, why: self.describe_obstacle(obstacle) };
        (node != runtime.owner && has_primary && is_planned && can_stay).then_some(Unsuitable::Unhealthy(problem))
    }
}
