//! Stores the metadata of an OCF agent below the key of its resource type: timeouts as properties of the type, and one
//! subkey of `Agent` per parameter. The stored metadata is used to list private properties.

use api::keys::{Object, PARAMETERS};
use api::stored::text;
use cluster_state::State;
use cluster_state::command::{BatchStep, Command, PropertyChange, PropertyScope, ResourceCommand, ResourceTypeCommand};
use model::fold::Folded;
use model::hive::{Key, join};
use model::limit::milliseconds;
use model::release::TERMINATE_TIMEOUT;
use model::{ObjectKind, Refusal, Value, Win32Code, fold, shell_word};
use ocf::{AgentMetadata, ValueType};
use proto::client as wire;
use proto::command::value_to_wire;
use resource_schema::ocf::value_types::{AGENT_KEY, BOOLEAN, INTEGER, TYPE_VALUE};
use resource_schema::ocf::{AgentName, MONITOR_DEPTH, MONITOR_TIMEOUT, RELOAD_ACTION, RELOADABLE, is_parameter};
use resource_schema::{LEFTOVER, Leftover};
use std::collections::BTreeMap;
use std::time::Duration;

// Value names in the key of a parameter.
const PARAMETER_DESCRIPTION: &str = "Meaning";
const DEFAULT: &str = "Default";
const REQUIRED: &str = "Required";
const UNIQUE: &str = "Unique";

/// Minimum of the property DeadlockTimeout.
const DEADLOCK_TIMEOUT_MIN: Duration = Duration::from_secs(30);

/// Returns the batch that writes the agent's metadata below the key of the type.
pub(super) fn metadata_steps(type_name: &str, definition: &AgentMetadata) -> Vec<BatchStep> {
    let set = |name: &str, value: Value| BatchStep::SetValue { name: name.into(), value };
    let text = |name: &str, text: &str| (!text.is_empty()).then(|| set(name, Value::Sz(text.into())));
    let ms = |name: &str, time: Duration| set(name, Value::Dword(milliseconds(time)));
    let mut steps: Vec<BatchStep> = text("Description", &definition.description).into_iter().collect();
    if let Some(limit) = definition.timeout(&["start", "stop"]) {
        let limit = limit.max(definition.timeout(&["promote", "demote", "notify"]).unwrap_or_default());
        steps.extend([ms("PendingTimeout", limit), ms("DeadlockTimeout", limit.max(DEADLOCK_TIMEOUT_MIN))]);
    }
    steps.push(BatchStep::CreateKey { path: PARAMETERS.into() });
    steps.extend(definition.timeout(&["monitor"]).map(|limit| ms(MONITOR_TIMEOUT, limit)));
    let terminate_timeout_ms = AgentName::parse(type_name).ok().and_then(|agent| agent.terminate_timeout_ms());
    steps.extend(terminate_timeout_ms.map(|ms| set(TERMINATE_TIMEOUT, Value::Dword(ms))));
    steps.extend(definition.thorough_check().map(|check| set(MONITOR_DEPTH, Value::Dword(check.depth))));
    if let Some(action) = definition.reload_action() {
        let reloadable = definition.parameters.iter().filter(|parameter| parameter.reloadable);
        let names = reloadable.map(|parameter| parameter.name.clone()).collect();
        steps.extend([set(RELOAD_ACTION, Value::Sz(action.into())), set(RELOADABLE, Value::MultiSz(names))]);
    }
    steps.push(BatchStep::CreateKey { path: AGENT_KEY.into() });
    for parameter in definition.parameters.iter().filter(|parameter| is_parameter(&parameter.name)) {
        steps.push(BatchStep::CreateKey { path: join(AGENT_KEY, &parameter.name) });
        steps.extend(
            [text(PARAMETER_DESCRIPTION, &parameter.description), text(DEFAULT, &parameter.default)]
                .into_iter()
                .flatten(),
        );
        let type_name = match parameter.value_type {
            ValueType::Text => "",
            ValueType::Integer => INTEGER,
            ValueType::Boolean => BOOLEAN,
        };
        steps.extend(text(TYPE_VALUE, type_name));
        let flags = [(REQUIRED, parameter.required), (UNIQUE, parameter.unique)];
        steps.extend(flags.into_iter().filter(|(_, on)| *on).map(|(name, _)| set(name, Value::Dword(1))));
    }
    steps
}

pub(super) fn has_agent_metadata(state: &State, type_name: &str) -> bool {
    agent(state, type_name).is_some()
}

fn agent<'a>(state: &'a State, type_name: &str) -> Option<&'a Key> {
    state.hive().key(&join(&Object::ResourceType(type_name.into()).path(), AGENT_KEY))
}

/// Types of the resources that a transaction is about to create, by resource name and by id.
type PendingResources = BTreeMap<Folded, String>;

/// Returns the type name of a resource or resource type.
fn type_of(state: &State, pending: &PendingResources, kind: ObjectKind, name: &str) -> Option<String> {
    Some(match kind {
        ObjectKind::Resource => match pending.get(&fold::fold(name)) {
            Some(type_name) => type_name.clone(),
            None => {
                let id = state.resolve_resource(name).ok()?;
                state.config().resources.get(&id)?.type_name.clone()
            }
        },
        ObjectKind::ResourceType => state.resolve_type(name).ok()?.name.clone(),
        _ => return None,
    })
}

/// Describes the optional properties of a resource or type, and merges the metadata of its agent's parameters.
pub(super) fn add_parameters(state: &State, kind: ObjectKind, name: &str, listed: &mut Vec<wire::PropertyView>) {
    let Some(type_name) = type_of(state, &PendingResources::new(), kind, name) else { return };
    for row in resource_schema::find(&type_name).into_iter().flat_map(|known| known.optional) {
        if let Some(view) = listed.iter_mut().find(|view| fold::equals(&view.name, row.name)) {
            (view.meaning, view.unit) = (row.meaning.into(), row.unit.into());
        }
    }
    let Some(agent) = agent(state, &type_name) else { return };
    let of_type = Object::ResourceType(type_name).parameters_path();
    for parameter in agent.subkeys() {
        let default = Value::Sz(text(parameter, DEFAULT).into());
        let position = listed.iter().position(|view| fold::equals(&view.name, parameter.name()));
        let index = position.unwrap_or_else(|| {
            let value = state.hive().value(&of_type, parameter.name()).unwrap_or(&default);
            listed.push(wire::PropertyView {
                name: parameter.name().into(),
                syntax: value.type_name().into(),
                value: Some(value_to_wire(value)),
                is_default: true,
                ..wire::PropertyView::default()
            });
            listed.len() - 1
        });
        let view = &mut listed[index];
        view.default_value = Some(value_to_wire(&default));
        view.meaning = text(parameter, PARAMETER_DESCRIPTION).into();
        let required = if parameter.value(REQUIRED).is_some() { "required" } else { "" };
        let words = [text(parameter, TYPE_VALUE), required].into_iter().filter(|word| !word.is_empty());
        view.range = words.collect::<Vec<_>>().join(", ");
    }
}

/// Rejects an invalid Leftover, and corrects each parameter name to the agent's spelling, because shell
/// variables are case-sensitive (`pgdata`, not `PGDATA`).
pub(super) fn check_agent_parameters(state: &State, command: &mut Command) -> Result<(), Refusal> {
    let mut pending = PendingResources::new();
    let Command::Transaction(transaction) = command else { return check_command(state, &pending, command) };
    for (index, step) in transaction.steps.iter_mut().enumerate() {
        if let Command::Resource(ResourceCommand::Create { id, name, type_name, .. }) = step {
            let names = [fold::fold(name), fold::fold(&id.to_string())];
            pending.extend(names.map(|name| (name, type_name.clone())));
        }
        check_command(state, &pending, step).map_err(|refusal| refusal.of_step(index))?;
    }
    Ok(())
}

fn check_command(state: &State, pending: &PendingResources, command: &mut Command) -> Result<(), Refusal> {
    let (kind, object, changes) = match command {
        Command::Resource(ResourceCommand::SetProperties { resource, scope: PropertyScope::Private, changes }) => {
            (ObjectKind::Resource, &*resource, changes)
        }
        Command::ResourceType(ResourceTypeCommand::SetProperties {
            type_name,
            scope: PropertyScope::Private,
            changes,
        }) => (ObjectKind::ResourceType, &*type_name, changes),
        _ => return Ok(()),
    };
    let Some(type_name) = type_of(state, pending, kind, object) else { return Ok(()) };
    let agent = agent(state, &type_name);
    let is_script = resource_schema::implementation(&type_name)
        .is_some_and(|known| model::property::find(known.optional, LEFTOVER).is_some());
    if agent.is_none() && !is_script {
        return Ok(());
    }
    for change in changes {
        if let Some(parameter) = agent.and_then(|agent| agent.subkey(&change.name)) {
            change.name = parameter.name().into();
        } else if !is_valid_leftover(change) {
            let noun = if kind == ObjectKind::Resource { "resource" } else { "resource-type" };
            let next = format!("quorate {noun} properties {} --private", shell_word(object));
            let message = format!("{LEFTOVER} has to be none, harmless, service or exclusive");
            return Err(Refusal::new(Win32Code::ERROR_INVALID_PARAMETER, message).next(next));
        }
    }
    Ok(())
}

fn is_valid_leftover(change: &PropertyChange) -> bool {
    match change.value.as_ref().filter(|_| fold::equals(&change.name, LEFTOVER)) {
        None => true,
        Some(Value::Sz(word) | Value::ExpandSz(word)) => word.is_empty() || Leftover::parse(word).is_some(),
        Some(_) => false,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use ocf::Parameter;

    fn parameter(name: &str, value_type: ValueType) -> Parameter {
        let description = "what it is".into();
        Parameter {
            name: name.into(),
            description,
            value_type,
            default: String::new(),
            required: true,
            unique: false,
            reloadable: false,
        }
    }

    #[test]
    fn parameters_get_keys_except_for_reserved_names() {
        let parameters = vec![parameter("port", ValueType::Integer), parameter("MonitorDepth", ValueType::Text)];
        let definition = AgentMetadata { description: "x".into(), parameters, actions: Vec::new() };
        let steps = metadata_steps("ocf:mine:keeper", &definition);
        let keys = steps.iter().filter_map(|step| match step {
            BatchStep::CreateKey { path } => Some(path.as_str()),
            _ => None,
        });
        assert_eq!(keys.collect::<Vec<_>>(), ["Parameters", "Agent", "Agent\\port"]);
    }
}
