//! Sets properties of any object, for both the property commands and the registry.
//!
//! All changes of a request are validated before any is committed, so the request is atomic for every kind of object.

use super::super::Draft;
use crate::apply::Apply;
use crate::command::{PropertyChange, PropertyScope};
use crate::config::shorten;
use crate::outcome::Reply;
use crate::state::State;
use api::keys::{self, Object};
use model::property::{self, Access, Property};
use model::security::{Descriptor, access};
use model::{Refused, ResourceId, ResourceState, Value, Win32Code, message, near_name};
use resource_schema::data_in_use::{DATA_IN_USE, GIVE_UP_DATA};
use resource_schema::ocf::{AgentName, MAY_LOSE_WRITES, RELOADABLE, can_reload};
use resource_schema::types::{postgresql, scheduled_task};

/// Common resource properties that the host reads when an attempt starts. A change takes effect at the next start.
const READ_AT_START: &[&str] =
    &["LooksAlivePollInterval", "IsAlivePollInterval", "DeadlockTimeout", "SeparateMonitor", "Freezable"];

/// These are read when a request or a start needs them, and not by what runs.
const CONSENTS: [&str; 3] = [GIVE_UP_DATA.name, postgresql::EMPTY_UNLOGGED_TABLES, postgresql::LEAVE_SLOTS];

impl Apply<'_> {
    pub(crate) fn set_properties(
        &mut self,
        object: Object,
        scope: PropertyScope,
        changes: &[PropertyChange],
    ) -> Result<Reply, Refused> {
        self.check_not_deleting(&object)?;
        self.state.check_witness_location_unchanged(&object, scope, changes)?;
        let mut draft = Draft::new(self.state);
        let mut changed = Vec::new();
        for change in changes {
            let name = self.state.check_property(&object, scope, &change.name, change.value.as_ref())?;
            if draft.change_property_if_different(&object, scope, &name, change.value.clone())? {
                changed.push(name);
            }
        }
        if changed.is_empty() {
            return Ok(Reply::Done);
        }
        self.state.check_rules(&mut draft)?;
        let reply = self.note_change(&object, scope, &changed);
        self.commit_and_record(draft);
        Ok(reply)
    }

    /// Commits what was written through the registry. A program may keep its own values beside the known properties.
    pub(super) fn commit_registry_writes(&mut self, draft: Draft) {
        for ((object, scope), changes) in draft.changed_properties() {
            let is_known = |name: &str| self.state.property_row(object, *scope, name).is_some();
            let changed = changes.iter().filter(|it| it.before != it.value && is_known(&it.name));
            let names = Vec::from_iter(changed.map(|it| it.name.clone()));
            if self.state.has_live_changes() && !names.is_empty() {
                self.note_change(object, *scope, &names);
            }
        }
        self.commit_and_record(draft);
    }

    /// Marks the resources that get the change only with their next start.
    fn note_change(&mut self, object: &Object, scope: PropertyScope, changed: &[String]) -> Reply {
        let reply = self.state.reply_for_change(object, scope, changed);
        if let (Reply::Stored, Object::Resource(resource)) = (&reply, object) {
            self.state.config.with_copies(*resource).into_iter().for_each(|id| self.require_restart(id));
        }
        reply
    }
}

impl State {
    /// Validates a client's change to a property. Returns the name under which the hive stores it.
    pub(crate) fn check_property(
        &self,
        object: &Object,
        scope: PropertyScope,
        name: &str,
        value: Option<&Value>,
    ) -> Result<String, Refused> {
        match scope {
            PropertyScope::Common => self.check_common(object, name, value),
            PropertyScope::Private => self.check_private(object, name, value),
        }
    }

    fn check_common(&self, object: &Object, name: &str, value: Option<&Value>) -> Result<String, Refused> {
        let next = || self.suggest_properties(object, PropertyScope::Common);
        let Some(row) = self.property_row(object, PropertyScope::Common, name) else {
            let near = near_name(name, self.rows(object, PropertyScope::Common).map(|row| row.name));
            let suggestion = near.map(|near| message!(DidYouMeanProperty { near }));
            let message = message!(NoSuchProperty { kind: object.kind(), name: shorten(name), suggestion });
            return Err(Refused::new(Win32Code::ERROR_INVALID_PARAMETER, message).next(next()));
        };
        if let Some(command) = self.dedicated_command(object, row.name) {
            let message = message!(NotChangedAsProperty { property: row.name });
            return Err(Refused::new(Win32Code::ERROR_RESOURCE_PROPERTY_UNCHANGEABLE, message).next(command));
        }
        check_row(row, value, next)?;
        if let Object::GroupSet(id) = object {
            self.check_set_property(*id, row.name, value)?;
        }
        if let (Object::Group(id), keys::FORBIDDEN_NODES) = (object, row.name) {
            self.check_forbidden_nodes(*id, value.map_or(&[], Value::texts))?;
        }
        if let (Object::FaultDomain(id), keys::ASYNCHRONOUS) = (object, row.name) {
            self.check_asynchronous(*id, value)?;
        }
        match row.name {
            "PreferredSite" => self.check_preferred_site(value)?,
            keys::FAULT_DOMAIN_ID => self.check_fault_domain_id(value)?,
            keys::ROLE if matches!(object, Object::Network(_)) => self.check_role(value)?,
            access::PROPERTY => check_descriptor(value)?,
            _ => {}
        }
        Ok(row.name.into())
    }

    /// Returns the command to use instead, for a value that looks like a property but has its own rules.
    fn dedicated_command(&self, object: &Object, name: &str) -> Option<String> {
        let renamed =
            matches!(object, Object::Group(_) | Object::Resource(_) | Object::Network(_)) && name == keys::NAME;
        match (object, name) {
            (Object::AffinityRule(_), "Groups") => Some(format!("{} GROUP", self.object_command("add", object))),
            (Object::FaultDomain(_), keys::NAME) => Some(format!("{} --name NAME", self.object_command("set", object))),
            (Object::FaultDomain(_), "Parent") => Some(format!("{} --parent NAME", self.object_command("set", object))),
            _ => renamed.then(|| format!("{} NAME", self.object_command("rename", object))),
        }
    }

    fn check_private(&self, object: &Object, name: &str, value: Option<&Value>) -> Result<String, Refused> {
        if name.is_empty() {
            return Err(Refused::new(Win32Code::ERROR_INVALID_PARAMETER, message!(PropertyNeedsName)));
        }
        let next = || self.suggest_properties(object, PropertyScope::Private);
        match self.property_row(object, PropertyScope::Private, name) {
            Some(row) if self.is_first_data_record(object, row, value) => Ok(row.name.into()),
            Some(row) => check_row(row, value, next).map(|()| row.name.into()),
            // A user-defined property may have any type.
            None => Ok(name.into()),
        }
    }

    /// A restore gives a resource that it creates again the record of its data. That only forbids starts.
    fn is_first_data_record(&self, object: &Object, row: &Property, value: Option<&Value>) -> bool {
        matches!((object, value), (Object::Resource(id), Some(Value::MultiSz(_)))
            if row.name == DATA_IN_USE.name && self.recorded_list(*id, row.name).is_empty())
    }

    /// Returns the properties that the object's kind (common) or type (private) defines.
    pub(crate) fn rows(
        &self,
        object: &Object,
        scope: PropertyScope,
    ) -> impl Iterator<Item = &'static Property> + use<> {
        let (table, is_known) = self.table(object, scope);
        table.iter().filter(is_known)
    }

    /// Looks up one of [`State::rows`] by name, ignoring case.
    pub(crate) fn property_row(&self, object: &Object, scope: PropertyScope, name: &str) -> Option<&'static Property> {
        let (table, is_known) = self.table(object, scope);
        property::find(table, name).filter(is_known)
    }

    fn table(
        &self,
        object: &Object,
        scope: PropertyScope,
    ) -> (&'static [Property], impl Fn(&&'static Property) -> bool + use<>) {
        let (table, type_name) = match scope {
            PropertyScope::Common => (property::table(object.kind()), None),
            PropertyScope::Private => self.type_of(object).map_or((&[][..], None), |it| (it.private, Some(it.name))),
        };
        (table, self.config.old_logs.known_properties(object.kind(), type_name))
    }

    fn type_of(&self, object: &Object) -> Option<&'static resource_schema::BuiltInType> {
        let type_name = match object {
            Object::Resource(id) => self.config.resources.get(id).map(|resource| &resource.type_name),
            Object::ResourceType(name) => Some(name),
            _ => None,
        };
        type_name.and_then(|name| self.config.built_in_type(name))
    }

    fn reply_for_change(&self, object: &Object, scope: PropertyScope, changed: &[String]) -> Reply {
        let Object::Resource(id) = object else {
            return Reply::Done;
        };
        let running =
            self.config.with_copies(*id).iter().filter_map(|id| self.runtime.resources.get(id)).any(|resource| {
                matches!(
                    resource.state,
                    ResourceState::Online | ResourceState::OnlinePending | ResourceState::OfflinePending
                )
            });
        let can_embed = self.is_machine(*id) || self.type_of(object).is_none();
        let at_start = |name: &String| {
            READ_AT_START.contains(&name.as_str())
                || name == "EmbeddedFailureAction" && can_embed && self.config.has_current_policies()
        };
        match scope {
            PropertyScope::Private if running && self.applies_while_online(*id, changed) => Reply::Done,
            PropertyScope::Private if running => Reply::Stored,
            PropertyScope::Common if running && changed.iter().any(at_start) => Reply::Stored,
            _ => Reply::Done,
        }
    }
}

impl State {
    fn has_live_changes(&self) -> bool {
        self.version().supports(model::Feature::LiveChanges)
    }

    /// Returns whether all changed properties take effect while the resource is online. OCF agents and some built-in
    /// types support that.
    fn applies_while_online(&self, resource: ResourceId, changed: &[String]) -> bool {
        let Some(config) = self.config.resources.get(&resource).filter(|_| !self.config.old_logs.changes_need_restart)
        else {
            return false;
        };
        match self.config.built_in_type(&config.type_name) {
            Some(built_in) => {
                let is_new_level = self.has_live_changes();
                let is_live = |name: &str| {
                    CONSENTS.contains(&name) && is_new_level
                        || built_in.reconfigurable.contains(&name)
                            && (is_new_level || built_in.name != scheduled_task::TYPE.name)
                };
                changed.iter().all(|name| is_live(name))
            }
            None if AgentName::is_agent_type(&config.type_name) => {
                let is_consent = |name: &&str| model::fold::equals(name, MAY_LOSE_WRITES) && self.has_live_changes();
                let others = Vec::from_iter(changed.iter().map(String::as_str).filter(|name| !is_consent(name)));
                others.is_empty() || can_reload(self.explicit_private(resource, RELOADABLE), others)
            }
            None => false,
        }
    }
}

fn check_row(row: &Property, value: Option<&Value>, next: impl FnOnce() -> String) -> Result<(), Refused> {
    let result = match value {
        Some(value) => property::check(row, value),
        None if row.access == Access::ReadOnly => {
            let message = message!(PropertyIsReadOnly { property: row.name });
            Err(Refused::new(Win32Code::ERROR_RESOURCE_PROPERTY_UNCHANGEABLE, message))
        }
        None => Ok(()),
    };
    result.map_err(|mut refusal| {
        // An invalid NodeWeight has its own error code.
        if row.name == "NodeWeight" && refusal.code == Win32Code::ERROR_CLUSTER_PARAMETER_OUT_OF_BOUNDS {
            refusal.code = Win32Code::ERROR_CLUSTER_INVALID_NODE_WEIGHT;
        }
        if refusal.next.is_empty() { refusal.next(next()) } else { refusal }
    })
}

/// Validates a security descriptor. An empty one counts as unset.
fn check_descriptor(value: Option<&Value>) -> Result<(), Refused> {
    match value {
        Some(Value::Binary(bytes)) if !bytes.is_empty() => {
            let parsed = Descriptor::parse(bytes).map(drop);
            parsed.map_err(|refusal| Refused {
                code: Win32Code::ERROR_CLUSTER_INVALID_SECURITY_DESCRIPTOR,
                ..Refused::from(refusal).next("quorate access list")
            })
        }
        _ => Ok(()),
    }
}
