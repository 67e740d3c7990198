//! Creates and deletes resource types. A type's name is its key, so it cannot be renamed.

use super::super::Draft;
use crate::apply::Apply;
use crate::command::ResourceTypeCommand;
use crate::config::shorten;
use crate::next_command::{resource_command, type_command};
use crate::notifications::{cluster_flag, type_flag};
use crate::outcome::{Level, Reply};
use api::keys::{self, Object};
use model::ObjectKind;
use model::{Refused, Value, Win32Code, fold, message, name};

impl Apply<'_> {
    pub(crate) fn apply_resource_type(&mut self, command: &ResourceTypeCommand) -> Result<Reply, Refused> {
        match command {
            ResourceTypeCommand::Create { name, display_name, dll_name, looks_alive_ms, is_alive_ms } => {
                self.create_type(name, display_name, dll_name, *looks_alive_ms, *is_alive_ms)
            }
            ResourceTypeCommand::Delete { type_name } => self.delete_type(type_name),
            ResourceTypeCommand::SetProperties { type_name, scope, changes } => {
                let target = self.state.resolve_object(ObjectKind::ResourceType, type_name)?;
                self.set_properties(target, *scope, changes)
            }
        }
    }

    /// Creates a type. An interval of 0 selects the default. The implementation need not be installed on any node.
    fn create_type(
        &mut self,
        type_name: &str,
        display_name: &str,
        dll_name: &str,
        looks_alive_ms: u32,
        is_alive_ms: u32,
    ) -> Result<Reply, Refused> {
        self.check_formed()?;
        name::check_resource_type_name(type_name)?;
        if type_name.contains('\\') {
            let message = message!(ResourceTypeHasBackslash { name: shorten(type_name) });
            return Err(Refused::new(Win32Code::ERROR_INVALID_NAME, message));
        }
        if let Some(other) = self.state.config.types.get(&fold::fold(type_name)) {
            let message = message!(ResourceTypeExists { of_type: other.name });
            let next = type_command("show", &other.name);
            return Err(Refused::new(Win32Code::ERROR_ALREADY_EXISTS, message).next(next));
        }
        let object = Object::ResourceType(type_name.into());
        let mut draft = Draft::new(self.state);
        draft.create(&object)?;
        let shown = if display_name.is_empty() { type_name } else { display_name };
        draft.set(&object, keys::NAME, Value::Sz(shown.into()))?;
        draft.set(&object, keys::DLL_NAME, Value::Sz(dll_name.into()))?;
        for (name, interval_ms) in [("LooksAlivePollInterval", looks_alive_ms), ("IsAlivePollInterval", is_alive_ms)] {
            if interval_ms != 0 {
                draft.set(&object, name, Value::Dword(interval_ms))?;
            }
        }
        self.commit(draft);
        self.announce_cluster(cluster_flag::RESOURCE_TYPE_ADDED, String::new(), String::new(), type_name, Vec::new());
        self.record_change(&object, "policies 19", message!(WasCreated));
        Ok(Reply::Done)
    }

    fn delete_type(&mut self, type_name: &str) -> Result<Reply, Refused> {
        let of_type = self.state.resolve_type(type_name)?;
        let mut resources = self.state.config.resources.values();
        if let Some(resource) = resources.find(|resource| fold::equals(&resource.type_name, &of_type.name)) {
            let message = message!(ResourceIsOfType { resource: resource.name, of_type: of_type.name });
            return Err(
                Refused::new(Win32Code::ERROR_DIR_NOT_EMPTY, message).next(resource_command("show", &resource.name))
            );
        }
        let object = Object::ResourceType(of_type.name.clone());
        let subject = self.state.subject(&object);
        let mut draft = Draft::new(self.state);
        draft.remove(&object)?;
        self.commit(draft);
        self.announce_type(&of_type.name, type_flag::DELETED, Vec::new());
        let text = message!(ResourceTypeWasDeleted { of_type: of_type.name });
        self.record(Level::Information, subject, "policies 19", text, Vec::new());
        Ok(Reply::Done)
    }
}
