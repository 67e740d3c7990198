//! Refuses a restart after which the PostgreSQL replicas could not reach each other.
//!
//! A supervisor of functional level 3 connects to the primary with its own port and password. The state machine cannot
//! refuse this, because nodes of that release would disagree.

use super::replicate::has_older_host;
use api::keys::Object;
use api::record::{SECRET_VALUE, SECRETS};
use cluster_state::State;
use model::fold::equals;
use model::hive::join;
use model::{Feature, Refusal, ResourceId, Value, WallTime, Win32Code, secret, shell_word};
use resource_schema::types::postgresql::{PORT, REPLICATION_PASSWORD, TYPE};

/// An unknown resource is left to the state machine.
pub(super) fn check(state: &State, resource: &str) -> Result<(), Refusal> {
    let config = state.config();
    let Ok(id) = state.resolve_resource(resource) else { return Ok(()) };
    let original = &config.resources[&config.resources[&id].copy_of.unwrap_or(id)];
    if original.type_name != TYPE.name {
        return Ok(());
    }
    let copies = Vec::from_iter(config.copies_of_resource(original.id));
    let is_supported = state.version().supports(Feature::ReplicaDetails)
        && !copies.iter().any(|(node, _)| has_older_host(state, *node));
    let outdated =
        copies.iter().filter_map(|(_, copy)| state.resource_runtime(*copy)).filter(|copy| copy.needs_restart);
    let since = outdated.map(|copy| copy.state_changed).min();
    if is_supported
        || copies.len() < 2
        || !since.is_some_and(|since| has_new_connection_settings(state, original.id, since))
    {
        return Ok(());
    }
    let group = &config.groups[&original.group].name;
    let message = format!(
        "A rolling restart for a new port or replication password needs functional level 4 and the current resource host \
         on every node; take \"{group}\" offline and online again instead"
    );
    Err(Refusal::new(Win32Code::ERROR_NOT_SUPPORTED, message)
        .next(format!("quorate group offline {}", shell_word(group))))
}

/// Only the history knows with which values the running replicas were started.
fn has_new_connection_settings(state: &State, original: ResourceId, since: WallTime) -> bool {
    let has_changed = |path: &str, name: &str, default: Option<Value>| {
        let changes = state.history().changes().iter().filter(|change| change.wall >= since);
        let objects = changes.flat_map(|change| &change.objects).filter(|object| equals(&object.path, path));
        let values =
            Vec::from_iter(objects.flat_map(|object| &object.values).filter(|value| equals(&value.name, name)));
        let effective = |value: &Option<Value>| value.clone().or(default.clone());
        values
            .first()
            .zip(values.last())
            .is_some_and(|(first, last)| effective(&first.before) != effective(&last.after))
    };
    let (path, start) = (Object::Resource(original).path(), state.next_start_spec(original));
    let password = start.map(|start| start.list(REPLICATION_PASSWORD).concat()).unwrap_or_default();
    let default = |name| model::property::find(TYPE.private, name).map(model::property::default_value);
    [PORT, REPLICATION_PASSWORD].into_iter().any(|name| has_changed(&path, name, default(name)))
        || secret::references(&password).any(|name| has_changed(&join(SECRETS, name), SECRET_VALUE, None))
}
