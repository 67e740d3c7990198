//! Registers the built-in resource types: at cluster creation for the initial functional level, and on upgrade for
//! later levels.

use crate::admin::draft::Draft;
use crate::config::Config;
use api::keys::{self, Object};
use model::{ObjectKind, Refused, Value, property};
use resource_schema::{BUILT_IN_TYPES, BuiltInType};
use std::ops::RangeInclusive;

impl Config {
    /// Looks up a built-in type that exists at the cluster's functional level. A type from a later level counts as
    /// user-defined, because that is how older releases treat it.
    pub fn built_in_type(&self, name: &str) -> Option<&'static BuiltInType> {
        resource_schema::find(name).filter(|built_in| built_in.level <= self.cluster.version.level)
    }
}

/// Registers the types introduced at `levels`. A user-defined type with the same name becomes the built-in one.
pub(crate) fn write_built_in_types(draft: &mut Draft, levels: &RangeInclusive<u16>) -> Result<(), Refused> {
    BUILT_IN_TYPES
        .iter()
        .filter(|built_in| levels.contains(&built_in.level))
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

#[cfg(test)]
mod tests {
    use super::*;
    use crate::State;
    use model::Version;

    #[test]
    fn types_are_registered_at_their_level() {
        let written = |levels| {
            let mut draft = Draft::new(&State::empty());
            write_built_in_types(&mut draft, &levels).expect("the hive takes the types");
            draft.touched().len()
        };
        let first_level_count = BUILT_IN_TYPES.iter().filter(|built_in| built_in.level == Version::FIRST.level).count();
        assert_eq!(written(1..=1), first_level_count);
        assert_eq!(written(1..=u16::MAX), BUILT_IN_TYPES.len());
        assert_eq!(written(std::ops::RangeInclusive::new(2, 1)), 0);
    }
}
