//! Applies the properties of the objects in a file.

use super::{Builder, FileObject};
use crate::error::ConfigFileError;
use crate::file_format;
use crate::properties::{PropertySchema, ResolvedProperty};
use crate::value;
use crate::yaml_parser::{Key, Node};
use api::command::PropertyScope;
use api::keys::PARAMETERS;
use model::fold::{Folded, fold};
use model::hive::join;
use model::name::shorten;
use model::secret::check_not_masked;
use std::collections::BTreeSet;

impl Builder<'_> {
    pub(super) fn properties(
        &mut self,
        item: &FileObject<'_>,
        schema: PropertySchema<'_>,
    ) -> Result<(), ConfigFileError> {
        let mut mentioned: BTreeSet<(PropertyScope, Folded)> = BTreeSet::new();
        for section in ["properties", "privateProperties"] {
            let Some(node) = item.fields.get(section) else { continue };
            for (key, node) in file_format::named_entries(node, section)? {
                let resolved = match section {
                    "properties" => schema.find(&key.text).map_err(|near| no_such_property(item, key, near))?,
                    _ => schema.find_private(&key.text),
                };
                if !mentioned.insert((resolved.scope, fold(&resolved.name))) {
                    let message = format!(
                        "{} of {:?} appears under both properties and privateProperties",
                        resolved.name, item.name
                    );
                    return Err(ConfigFileError::new(key.position, message));
                }
                self.property(item, schema, &resolved, node)?;
            }
        }
        let Some(key) = self.current.key(&item.path) else { return Ok(()) };
        for setting in schema.settings(key).0 {
            let resolved = setting.resolved;
            if !mentioned.contains(&(resolved.scope, fold(&resolved.name))) {
                self.prune_setting(&path_of(item, resolved.scope), &resolved.name);
            }
        }
        Ok(())
    }

    fn property(
        &mut self,
        item: &FileObject<'_>,
        schema: PropertySchema<'_>,
        resolved: &ResolvedProperty,
        node: &Node,
    ) -> Result<(), ConfigFileError> {
        let path = path_of(item, resolved.scope);
        let current = self.current.value(&path, &resolved.name);
        let value = value::read(&resolved.name, resolved.expected, current, node)?;
        if let Some(value) = value.as_ref().filter(|value| Some(*value) != current) {
            check_not_masked(&resolved.name, value)
                .map_err(|refusal| ConfigFileError::new(node.position, refusal.message))?;
        }
        let is_default = value.as_ref().is_none_or(|value| schema.is_default(resolved, value));
        if current.is_none() && is_default {
            return Ok(());
        }
        self.set(&path, &resolved.name, value, node.position)
    }
}

fn path_of(item: &FileObject<'_>, scope: PropertyScope) -> String {
    match scope {
        PropertyScope::Common => item.path.clone(),
        PropertyScope::Private => join(&item.path, PARAMETERS),
    }
}

fn no_such_property(item: &FileObject<'_>, key: &Key, near: Option<&str>) -> ConfigFileError {
    let hint = near.map(|near| format!("; did you mean {near}?")).unwrap_or_default();
    ConfigFileError::new(key.position, format!("{:?} has no property {:?}{hint}", item.name, shorten(&key.text)))
}
