//! Test data for the unit tests of the types.

use model::{Attempt, Epoch, GroupId, Guid, ResourceId, Value};
use resource_schema::Start;

/// Creates an attempt with the default timeouts.
pub(crate) fn start(type_name: &str, properties: &[(&str, Value)]) -> Start {
    Start {
        resource: ResourceId(Guid([1; 16])),
        resource_name: "Data".into(),
        type_name: type_name.into(),
        implementation: String::new(),
        group: GroupId(Guid([2; 16])),
        group_name: "Files".into(),
        epoch: Epoch(1),
        attempt: Attempt(1),
        properties: properties.iter().map(|(name, value)| ((*name).to_owned(), value.clone())).collect(),
        looks_alive_ms: 5_000,
        is_alive_ms: 60_000,
        pending_timeout_ms: 180_000,
        deadlock_timeout_ms: 300_000,
        separate_monitor: false,
        network_names: None,
        checkpoints: Vec::new(),
        continues: false,
        freezable: false,
        is_takeover: false,
        is_first_start: false,
        survives_embedded_failure: false,
        agent_call: String::new(),
        priority: 0,
        secrets: Default::default(),
    }
}
