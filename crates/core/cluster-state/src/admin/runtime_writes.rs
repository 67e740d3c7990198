//! Configuration writes made by the runtime policies, such as persistent states and the pause flag.
//!
//! These are internal changes that cannot be refused. Most are skipped if the value is already set.

use super::Draft;
use crate::apply::Apply;
use crate::command::PropertyScope;
use api::keys::{self, Object};
use api::rolling_update::{self, UpdateRun};
use model::property::Access;
use model::{GroupId, NodeId, Refused, ResourceId, Value};

pub(super) const PERSISTENT_STATE: &str = "PersistentState";
use resource_schema::types::virtual_machine::TAKE_FROM_OTHERS;

impl Apply<'_> {
    /// Persists the pause flag, so that a paused node is still paused after a restart.
    pub(crate) fn write_node_paused(&mut self, node: NodeId, paused: bool) {
        if self.state.config.node(node).paused == paused {
            return;
        }
        let value = paused.then_some(Value::Dword(1));
        self.write(|draft| draft.change(&Object::Node(node), keys::PAUSED, value));
    }

    /// Persists the state last requested for a group (policies 8).
    pub(crate) fn write_group_persistent(&mut self, group: GroupId, online: bool) {
        if self.state.config.group(group).persistent_online == online {
            return;
        }
        let value = Some(Value::Dword(online.into()));
        self.write(|draft| {
            draft.change_property(&Object::Group(group), PropertyScope::Common, PERSISTENT_STATE, value)
        });
    }

    /// Persists the state last requested for a resource; with `None` it follows its group (policies 2).
    pub(crate) fn write_resource_persistent(&mut self, resource: ResourceId, online: Option<bool>) {
        if self.state.config.resource(resource).persistent_online == online {
            return;
        }
        let value = online.map(|online| Value::Dword(online.into()));
        self.write(|draft| {
            draft.change_property(&Object::Resource(resource), PropertyScope::Common, PERSISTENT_STATE, value)
        });
    }

    /// Persists maintenance mode until it is cleared (policies 4.12).
    pub(crate) fn write_maintenance(&mut self, resource: ResourceId, on: bool) {
        let value = on.then_some(Value::Dword(1));
        self.write(|draft| draft.change(&Object::Resource(resource), keys::MAINTENANCE_MODE, value));
    }

    /// Persists the node that a group was last moved to on request (policies 9.13).
    pub(crate) fn write_default_owner(&mut self, group: GroupId, node: NodeId) {
        if self.state.config.group(group).default_owner == Some(node) {
            return;
        }
        let value = Some(Value::Dword(node.0));
        self.write(|draft| draft.change_property(&Object::Group(group), PropertyScope::Common, "DefaultOwner", value));
    }

    /// Writes read-only private properties reported by the resource's type. Unknown or writable properties, and values
    /// of the wrong type, are ignored.
    pub(crate) fn write_read_only_properties(&mut self, resource: ResourceId, values: &[(String, Value)]) {
        let object = Object::Resource(resource);
        let (mut draft, mut any_changed) = (Draft::new(self.state), false);
        for (name, value) in values {
            let row = self
                .state
                .property_row(&object, PropertyScope::Private, name)
                .filter(|row| row.access == Access::ReadOnly);
            let matching = row.filter(|row| row.syntax.value_type_name() == value.type_name());
            let changed = matching.map(|row| {
                draft.change_property_if_different(&object, PropertyScope::Private, row.name, Some(value.clone()))
            });
            any_changed |= matches!(changed, Some(Ok(true)));
        }
        if any_changed {
            self.commit(draft);
        }
    }

    /// Ends the consent to take a disk from others once the resource has it (policies 25.8). It would also take the disk
    /// from whoever is given it later.
    pub(crate) fn use_up_takeover(&mut self, resource: ResourceId) {
        let (object, type_name) = (Object::Resource(resource), &self.state.config.resource(resource).type_name);
        let path = model::hive::join(&object.path(), api::keys::PARAMETERS);
        if resource_schema::data(type_name).recorded_device().is_some()
            && self.state.hive.value(&path, TAKE_FROM_OTHERS) == Some(&Value::Dword(1))
            && self.state.version().supports(model::Feature::SingleTakeover)
        {
            let (mut draft, off) = (Draft::new(self.state), Some(Value::Dword(0)));
            if draft.change_property_if_different(&object, PropertyScope::Private, TAKE_FROM_OTHERS, off).is_ok() {
                self.commit(draft);
            }
        }
    }

    /// Stores the next revision of a rolling update. A run that a client has made too large to store is deleted.
    pub(crate) fn write_update_run(&mut self, run: &UpdateRun) {
        let mut draft = Draft::new(self.state);
        let mut values = run.values().into_iter();
        match values.try_for_each(|(name, value)| draft.change_value(rolling_update::KEY, name, Some(value))) {
            Ok(()) => drop(self.commit(draft)),
            Err(_) => self.write(|draft| draft.delete_key(rolling_update::KEY, true)),
        }
    }

    pub(crate) fn write(&mut self, change: impl FnOnce(&mut Draft) -> Result<(), Refused>) {
        let mut draft = Draft::new(self.state);
        change(&mut draft).unwrap_or_else(|refusal| panic!("the hive rejected an internal write: {refusal}"));
        self.commit(draft);
    }
}
