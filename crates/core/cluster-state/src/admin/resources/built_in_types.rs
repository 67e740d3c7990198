//! Registers the built-in resource types.

use crate::admin::draft::Draft;
use crate::config::Config;
use api::keys::{self, Object};
use model::{ObjectKind, Refused, Value, property};
use resource_schema::{BUILT_IN_TYPES, BuiltInType};

impl Config {
    pub fn built_in_type(&self, name: &str) -> Option<&'static BuiltInType> {
        resource_schema::find(name).filter(|built_in| self.old_logs.knows_type(built_in.name))
    }
}

/// Registers the chosen types. A user-defined type with the same name becomes the built-in one.
pub(crate) fn write_built_in_types(draft: &mut Draft, is_chosen: impl Fn(&str) -> bool) -> Result<(), Refused> {
    BUILT_IN_TYPES
        .iter()
        .filter(|built_in| is_chosen(built_in.name))
        .try_for_each(|built_in| write_type(draft, built_in))
}

fn write_type(draft: &mut Draft, built_in: &BuiltInType) -> Result<(), Refused> {
    let (table, object) = (property::table(ObjectKind::ResourceType), Object::ResourceType(built_in.name.into()));
    draft.create(&object)?;
    draft.set(&object, keys::NAME, Value::Sz(built_in.name.into()))?;
    draft.set(&object, keys::DLL_NAME, Value::Sz(built_in.implementation.into()))?;
    let intervals = [
        ("LooksAlivePollInterval", built_in.looks_alive_poll_interval_ms),
        ("IsAlivePollInterval", built_in.is_alive_poll_interval_ms),
    ];
    for (name, interval_ms) in intervals {
        let value = Value::Dword(interval_ms);
        if property::find(table, name).map(property::default_value) != Some(value.clone()) {
            draft.set(&object, name, value)?;
        }
    }
    Ok(())
}
