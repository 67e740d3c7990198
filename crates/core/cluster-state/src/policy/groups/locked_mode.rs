//! Locked mode (policies 10.9). A group refuses requests while one of its resources is locked by its type, and refuses
//! moves while its LockedFromMoving property is set.

use crate::apply::Apply;
use crate::next_command::{group_command, resource_command};
use crate::outcome::Level;
use crate::state::State;
use model::{GroupId, Refused, ResourceId, Win32Code, message};

impl Apply<'_> {
    /// Applies a lock or unlock reported by the resource type. The lock also ends with the attempt.
    pub(crate) fn set_resource_locked(&mut self, resource: ResourceId, locked: bool) {
        if self.state.resource(resource).locked == locked {
            return;
        }
        self.change_resource(resource, |resource| resource.locked = locked);
        let name = &self.state.config.resource(resource).name;
        let text = match locked {
            true => message!(ResourceIsLocked { resource: name }),
            false => message!(ResourceIsUnlocked { resource: name }),
        };
        self.record_resource(Level::Information, resource, "policies 10.9", text, Vec::new());
    }
}

impl State {
    /// Returns a resource of the group that is locked by its type.
    pub(crate) fn locked_resource(&self, group: GroupId) -> Option<ResourceId> {
        self.config.group(group).resources.iter().copied().find(|id| self.resource(*id).locked)
    }

    /// Returns whether the group is in locked mode, as shown in its StatusInformation.
    pub fn is_locked(&self, group: GroupId) -> bool {
        self.config.groups.get(&group).is_some_and(|config| config.locked_from_moving)
            || self.config.groups.contains_key(&group) && self.locked_resource(group).is_some()
    }

    /// Refuses with ERROR_CLUSTER_RESOURCE_LOCKED_STATUS (5960) while a resource of the group is locked.
    pub(crate) fn check_group_not_locked(&self, group: GroupId) -> Result<(), Refused> {
        self.locked_resource(group).map_or(Ok(()), |locked| Err(self.locked_refusal(locked)))
    }

    /// Like [`State::check_group_not_locked`], and also refuses while LockedFromMoving is 1.
    pub(crate) fn check_may_be_moved(&self, group: GroupId) -> Result<(), Refused> {
        self.check_group_not_locked(group)?;
        let config = self.config.group(group);
        if !config.locked_from_moving {
            return Ok(());
        }
        let message = message!(GroupIsLockedFromMoving { group: config.name });
        let next = format!("{} LockedFromMoving=0", group_command("set", &config.name));
        Err(Refused::new(Win32Code::ERROR_CLUSTER_RESOURCE_LOCKED_STATUS, message).next(next))
    }

    /// Refuses with 5960 if any of the resources is locked.
    pub(crate) fn check_none_locked(&self, mut resources: impl Iterator<Item = ResourceId>) -> Result<(), Refused> {
        resources.find(|id| self.resource(*id).locked).map_or(Ok(()), |locked| Err(self.locked_refusal(locked)))
    }

    fn locked_refusal(&self, resource: ResourceId) -> Refused {
        let name = &self.config.resource(resource).name;
        let message = message!(ResourceIsLockedByType { resource: name });
        Refused::new(Win32Code::ERROR_CLUSTER_RESOURCE_LOCKED_STATUS, message).next(resource_command("show", name))
    }
}
