//! A group's resources with all that is known about each, looked up once. Finding objects among a hundred thousand is most of
//! what a small decision costs: code that asks several things about each resource of a group uses its members.

use super::super::{Hold, ResourceRuntime};
use crate::config::{GroupConfig, ResourceConfig};
use crate::state::State;
use model::{GroupId, ResourceId};

/// One resource of a group.
#[derive(Clone, Copy)]
pub(crate) struct Member<'a> {
    pub config: &'a ResourceConfig,
    pub runtime: &'a ResourceRuntime,
    /// It is to be online now: what was last asked for, which is the persistent state unless the request left that alone.
    pub desired_online: bool,
}

impl State {
    /// In the order they were added.
    pub(crate) fn members_of<'a>(&'a self, group: &'a GroupConfig) -> impl Iterator<Item = Member<'a>> {
        group.resources.iter().map(|id| {
            let (config, runtime) = (&**self.config.resource(*id), self.resource(*id));
            Member {
                config,
                runtime,
                desired_online: runtime.requested_online.unwrap_or_else(|| config.persistent_online_in(group)),
            }
        })
    }

    /// The resources of a group, in the order they were added.
    pub(crate) fn resources_of(&self, group: GroupId) -> &[ResourceId] {
        self.config.groups.get(&group).map_or(&[], |group| &group.resources)
    }

    /// Whether anything of the group may be running.
    pub(crate) fn group_may_be_running(&self, group: GroupId) -> bool {
        self.resources_of(group).iter().any(|id| self.resource(*id).may_be_running)
    }

    /// Whether any resource of the group is wanted online, and not held back until a request.
    pub(crate) fn group_desired_online(&self, group: GroupId) -> bool {
        let free = |hold: Option<Hold>| hold.is_none_or(|hold| hold == Hold::Restarting);
        self.members_of(self.config.group(group)).any(|member| member.desired_online && free(member.runtime.hold))
    }

    /// As [`Member::desired_online`], of one resource.
    pub(crate) fn desired_online(&self, resource: ResourceId) -> bool {
        self.resource(resource).requested_online.unwrap_or_else(|| self.persistent_online(resource))
    }

    /// What the database wants of the resource (policies 2): its own persistent state, else the group's.
    pub fn persistent_online(&self, resource: ResourceId) -> bool {
        let resource = self.config.resource(resource);
        resource.persistent_online.unwrap_or_else(|| self.config.group(resource.group).persistent_online)
    }
}

impl ResourceConfig {
    /// What the database wants of a resource of this group.
    fn persistent_online_in(&self, group: &GroupConfig) -> bool {
        self.persistent_online.unwrap_or(group.persistent_online)
    }
}
