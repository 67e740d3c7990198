//! Properties of the objects of a file.

use super::{Builder, Item};
use crate::form;
use crate::problem::Problem;
use crate::settings::{Found, Known};
use crate::value;
use crate::yaml::{Key, Node};
use api::command::PropertyScope;
use api::keys::PARAMETERS;
use model::fold::{Folded, fold};
use model::hive::join;
use model::name::shorten;
use std::collections::BTreeSet;

impl Builder<'_> {
    pub(super) fn properties(&mut self, item: &Item<'_>, known: Known<'_>) -> Result<(), Problem> {
        let mut mentioned: BTreeSet<(PropertyScope, Folded)> = BTreeSet::new();
        for section in ["properties", "privateProperties"] {
            let Some(node) = item.fields.get(section) else { continue };
            for (key, node) in form::named(node, section)? {
                let found = match section {
                    "properties" => known.find(&key.text).map_err(|near| no_such_property(item, key, near))?,
                    _ => known.find_private(&key.text),
                };
                if !mentioned.insert((found.scope, fold(&found.name))) {
                    let message = format!("{} of {:?} stands in both sections", found.name, item.name);
                    return Err(Problem::new(key.position, message));
                }
                self.property(item, known, &found, node)?;
            }
        }
        let Some(key) = self.present.key(&item.path) else { return Ok(()) };
        for setting in known.settings(key).0 {
            let found = setting.found;
            if !mentioned.contains(&(found.scope, fold(&found.name))) {
                self.absent(&path_of(item, found.scope), &found.name);
            }
        }
        Ok(())
    }

    fn property(&mut self, item: &Item<'_>, known: Known<'_>, found: &Found, node: &Node) -> Result<(), Problem> {
        let path = path_of(item, found.scope);
        let present = self.present.value(&path, &found.name);
        let value = value::read(&found.name, found.expected, present, node)?;
        let is_default = value.as_ref().is_none_or(|value| known.is_default(found, value));
        if present.is_none() && is_default {
            return Ok(());
        }
        self.set(&path, &found.name, value, node.position)
    }
}

fn path_of(item: &Item<'_>, scope: PropertyScope) -> String {
    match scope {
        PropertyScope::Common => item.path.clone(),
        PropertyScope::Private => join(&item.path, PARAMETERS),
    }
}

fn no_such_property(item: &Item<'_>, key: &Key, near: Option<&str>) -> Problem {
    let advice = near.map(|near| format!("; did you mean {near}?")).unwrap_or_default();
    Problem::new(key.position, format!("{:?} has no property {:?}{advice}", item.name, shorten(&key.text)))
}
