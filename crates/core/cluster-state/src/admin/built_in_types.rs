//! The resource types that every cluster has: those of the first level from its creation, others once it is at their level.

use super::draft::Draft;
use crate::config::Config;
use api::keys::{self, Object};
use model::{ObjectKind, Refused, Value, property};
use resource_types::{BUILT_IN_TYPES, BuiltInType};
use std::ops::RangeInclusive;

impl Config {
    /// Programs that do not know a type decide as if it was the user's own, until the cluster is at its level.
    pub fn built_in_type(&self, name: &str) -> Option<&'static BuiltInType> {
        resource_types::find(name).filter(|known| known.level <= self.cluster.version.level)
    }
}

/// Writes the types that came with these levels. A type of the user's own that has the name of one becomes that one.
pub(super) fn write_built_in_types(draft: &mut Draft, levels: &RangeInclusive<u16>) -> Result<(), Refused> {
    BUILT_IN_TYPES.iter().filter(|known| levels.contains(&known.level)).try_for_each(|known| write(draft, known))
}

fn write(draft: &mut Draft, known: &BuiltInType) -> Result<(), Refused> {
    let (table, object) = (property::table(ObjectKind::ResourceType), Object::ResourceType(known.name.into()));
    draft.create(&object)?;
    draft.set(&object, keys::NAME, Value::Sz(known.name.into()))?;
    draft.set(&object, keys::DLL_NAME, Value::Sz(known.implementation.into()))?;
    let intervals = [
        ("LooksAlivePollInterval", known.looks_alive_poll_interval_ms),
        ("IsAlivePollInterval", known.is_alive_poll_interval_ms),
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
    fn a_type_comes_with_its_level() {
        let written = |levels| {
            let mut draft = Draft::new(&State::empty());
            write_built_in_types(&mut draft, &levels).expect("the hive takes the types");
            draft.touched().len()
        };
        let of_first = BUILT_IN_TYPES.iter().filter(|known| known.level == Version::FIRST.level).count();
        assert_eq!(written(1..=1), of_first);
        assert_eq!(written(1..=u16::MAX), BUILT_IN_TYPES.len());
        assert_eq!(written(std::ops::RangeInclusive::new(2, 1)), 0);
    }
}
