//! Uniqueness checks: a name must not equal the name or id of another object of the same class (policies 24.3).

use crate::config::shorten;
use crate::state::State;
use model::ObjectKind;
use model::fold::{Folded, fold};
use model::{GroupId, GroupSetId, Guid, NetworkId, NodeId, Refused, ResourceId, Win32Code, message};

impl State {
    /// Checks that no other group uses `name`. `owner` is the group that is to get the name; it may have it already.
    pub(super) fn check_group_name_free(&self, name: &str, owner: GroupId, code: Win32Code) -> Result<(), Refused> {
        let taken = is_taken_by_other(&self.config.group_names, name, &owner)
            || name.parse().is_ok_and(|id: GroupId| id != owner && self.config.groups.contains_key(&id));
        refuse_if(taken, code, ObjectKind::Group, name, "quorate group list")
    }

    pub(super) fn check_resource_name_free(
        &self,
        name: &str,
        owner: ResourceId,
        code: Win32Code,
    ) -> Result<(), Refused> {
        let taken = is_taken_by_other(&self.config.resource_names, name, &owner)
            || name.parse().is_ok_and(|id: ResourceId| id != owner && self.config.resources.contains_key(&id));
        refuse_if(taken, code, ObjectKind::Resource, name, "quorate resource list")
    }

    pub(super) fn check_node_name_free(&self, name: &str, owner: NodeId, code: Win32Code) -> Result<(), Refused> {
        let taken = is_taken_by_other(&self.config.node_names, name, &owner)
            || name.parse().is_ok_and(|id| NodeId(id) != owner && self.config.nodes.contains_key(&NodeId(id)));
        refuse_if(taken, code, ObjectKind::Node, name, "quorate node list")
    }

    pub(super) fn check_group_set_name_free(
        &self,
        name: &str,
        owner: GroupSetId,
        code: Win32Code,
    ) -> Result<(), Refused> {
        let taken = is_taken_by_other(&self.config.group_set_names, name, &owner)
            || name.parse().is_ok_and(|id: GroupSetId| id != owner && self.config.group_sets.contains_key(&id));
        refuse_if(taken, code, ObjectKind::GroupSet, name, "quorate group-set list")
    }

    pub(super) fn check_network_name_free(&self, name: &str, owner: NetworkId) -> Result<(), Refused> {
        let taken = is_taken_by_other(&self.config.network_names, name, &owner)
            || name.parse().is_ok_and(|id: NetworkId| id != owner && self.config.networks.contains_key(&id));
        refuse_if(taken, Win32Code::ERROR_ALREADY_EXISTS, ObjectKind::Network, name, "quorate network list")
    }

    /// Checks that a new id is neither the id nor the name of another group.
    pub(super) fn check_group_id_free(&self, id: GroupId) -> Result<(), Refused> {
        let taken = self.config.groups.contains_key(&id) || is_used_as_name(&self.config.group_names, id.0);
        let code = Win32Code::ERROR_OBJECT_ALREADY_EXISTS;
        refuse_if(taken, code, ObjectKind::Group, &id.to_string(), "quorate group list")
    }

    pub(super) fn check_group_set_id_free(&self, id: GroupSetId) -> Result<(), Refused> {
        let taken = self.config.group_sets.contains_key(&id) || is_used_as_name(&self.config.group_set_names, id.0);
        let code = Win32Code::ERROR_OBJECT_ALREADY_EXISTS;
        refuse_if(taken, code, ObjectKind::GroupSet, &id.to_string(), "quorate group-set list")
    }

    pub(super) fn check_resource_id_free(&self, id: ResourceId) -> Result<(), Refused> {
        let taken = self.config.resources.contains_key(&id) || is_used_as_name(&self.config.resource_names, id.0);
        let code = Win32Code::ERROR_OBJECT_ALREADY_EXISTS;
        refuse_if(taken, code, ObjectKind::Resource, &id.to_string(), "quorate resource list")
    }
}

fn is_taken_by_other<Id: PartialEq + Clone>(names: &imbl::OrdMap<Folded, Id>, name: &str, owner: &Id) -> bool {
    names.get(&fold(name)).is_some_and(|other| other != owner)
}

fn is_used_as_name<Id: Clone>(names: &imbl::OrdMap<Folded, Id>, id: Guid) -> bool {
    names.contains_key(&fold(&id.to_string())) || names.contains_key(&fold(&format!("{{{id}}}")))
}

fn refuse_if(taken: bool, code: Win32Code, kind: ObjectKind, name: &str, next: &str) -> Result<(), Refused> {
    match taken {
        false => Ok(()),
        true => {
            let message = message!(NameOrIdIsTaken { kind, name: shorten(name) });
            Err(Refused::new(code, message).next(next))
        }
    }
}
