//! Fast path for numeric group and resource properties from which nothing else is derived. When one changes, only its
//! field is updated; the rest of the object and all indexes stay as they are.

use super::derive::{Corruption, KeyReader, default_number};
use super::{Config, GroupConfig, ResourceConfig};
use api::keys::Object;
use model::ObjectKind;
use model::hive::Hive;
use model::{NodeId, Value, limit};
use std::sync::Arc;

/// The ColdStartSetting that forbids the start (policies 8.5); 0 and 2 both allow it.
const COLD_START_NEVER: u32 = 1;

/// Function that stores a numeric property in an object.
enum Setter<T> {
    /// Receives the value, or the default from the property table.
    WithDefault(fn(&mut T, u32)),
    /// Receives the value, or `None` if it is unset.
    Optional(fn(&mut T, Option<u32>)),
}

use Setter::{Optional, WithDefault};

/// Time at which a property change takes effect.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum TakesEffect {
    /// Reconciliation or placement reads it, so the affected objects must be reconciled again.
    Now,
    /// Only operations in progress on the group, or others that wait for it, read it. An idle group is unaffected.
    IfInProgress,
    /// Only future events read it: a failure, a cluster start, the start of an attempt.
    Later,
}

use TakesEffect::{IfInProgress, Later, Now};

/// Table of numeric properties, keyed by their names in the property tables.
type NumericProperties<T> = &'static [(&'static str, TakesEffect, Setter<T>)];

const GROUP_PROPERTIES: NumericProperties<GroupConfig> = &[
    ("AutoFailbackType", Now, WithDefault(|group, number| group.failback_allowed = number != 0)),
    ("ColdStartSetting", Later, WithDefault(|group, number| group.cold_start = number != COLD_START_NEVER)),
    ("DefaultOwner", Now, Optional(|group, number| group.default_owner = number.map(NodeId))),
    ("FailoverPeriod", Later, WithDefault(|group, number| group.failover_period_hours = number)),
    ("FailoverThreshold", Later, WithDefault(|group, number| group.failover_threshold = limit::from_number(number))),
    ("GroupStartDelay", Later, WithDefault(|group, number| group.start_delay_ms = number)),
    ("LockedFromMoving", Now, WithDefault(|group, number| group.locked_from_moving = number != 0)),
    ("PersistentState", Now, WithDefault(|group, number| group.persistent_online = number != 0)),
    ("Priority", IfInProgress, WithDefault(|group, number| group.priority = number)),
    ("ResiliencyPeriod", Now, WithDefault(|group, number| group.resiliency_period_s = limit::from_number(number))),
];

const RESOURCE_PROPERTIES: NumericProperties<ResourceConfig> = &[
    (
        "PersistentState",
        Now,
        Optional(|resource, number| resource.persistent_online = number.map(|number| number != 0)),
    ),
    ("RestartAction", Later, WithDefault(|resource, number| resource.restart_action = number)),
    ("RestartDelay", Later, WithDefault(|resource, number| resource.restart_delay_ms = number)),
    ("RestartPeriod", Later, WithDefault(|resource, number| resource.restart_period_ms = number)),
    ("RestartThreshold", Later, WithDefault(|resource, number| resource.restart_threshold = number)),
    (
        "RetryPeriodOnFailure",
        Later,
        WithDefault(|resource, number| resource.retry_period_ms = limit::from_number(number)),
    ),
    ("SeparateMonitor", Later, WithDefault(|resource, number| resource.separate_monitor = number != 0)),
];

impl<T> Setter<T> {
    fn set(&self, object: &mut T, kind: ObjectKind, name: &str, number: Option<u32>) {
        match self {
            WithDefault(set) => set(object, number.unwrap_or_else(|| default_number(kind, name))),
            Optional(set) => set(object, number),
        }
    }
}

impl GroupConfig {
    pub(super) fn read_numeric_properties(&mut self, reader: &KeyReader<'_>) -> Result<(), Corruption> {
        read_all(self, GROUP_PROPERTIES, ObjectKind::Group, reader)
    }
}

impl ResourceConfig {
    pub(super) fn read_numeric_properties(&mut self, reader: &KeyReader<'_>) -> Result<(), Corruption> {
        read_all(self, RESOURCE_PROPERTIES, ObjectKind::Resource, reader)
    }
}

fn read_all<T>(
    object: &mut T,
    table: NumericProperties<T>,
    kind: ObjectKind,
    reader: &KeyReader<'_>,
) -> Result<(), Corruption> {
    for (name, _, setter) in table {
        setter.set(object, kind, name, reader.dword(name)?);
    }
    Ok(())
}

/// Returns when a change to this value of the object's key takes effect.
pub(crate) fn effect_timing(object: &Object, name: &str) -> TakesEffect {
    fn find<T>(table: NumericProperties<T>, name: &str) -> TakesEffect {
        table.iter().find(|(known, ..)| *known == name).map_or(Now, |(_, effect_timing, _)| *effect_timing)
    }
    match object {
        Object::Group(_) => find(GROUP_PROPERTIES, name),
        Object::Resource(_) => find(RESOURCE_PROPERTIES, name),
        _ => Now,
    }
}

impl Config {
    /// Updates an object after one value of its key has changed in the hive. `value` is `None` if it was removed.
    pub(crate) fn derive_value(
        &mut self,
        hive: &Hive,
        object: &Object,
        name: &str,
        value: Option<&Value>,
    ) -> Result<(), Corruption> {
        let updated = match object {
            Object::Group(id) => update_one(self.groups.get_mut(id), GROUP_PROPERTIES, ObjectKind::Group, name, value),
            Object::Resource(id) => {
                update_one(self.resources.get_mut(id), RESOURCE_PROPERTIES, ObjectKind::Resource, name, value)
            }
            _ => None,
        };
        if updated.is_some() { Ok(()) } else { self.derive(hive, object) }
    }
}

/// Updates one numeric field. Returns `None` if the value is not in the table or not a DWORD.
fn update_one<T: Clone>(
    object: Option<&mut Arc<T>>,
    table: NumericProperties<T>,
    kind: ObjectKind,
    name: &str,
    value: Option<&Value>,
) -> Option<()> {
    let number = match value {
        None => None,
        Some(Value::Dword(number)) => Some(*number),
        Some(_) => return None,
    };
    let (name, _, setter) = table.iter().find(|(known, ..)| *known == name)?;
    setter.set(Arc::make_mut(object?), kind, name, number);
    Some(())
}
