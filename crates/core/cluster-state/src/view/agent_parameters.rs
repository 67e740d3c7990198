//! Adapts the properties of a resource to its OCF agent.

use crate::config::ResourceConfig;
use crate::state::State;
use api::keys::Object;
use model::hive::join;
use model::{Value, limit};
use resource_schema::ocf::value_types::{AGENT_KEY, BOOLEAN, TYPE_VALUE, normalize_true};
use resource_schema::ocf::{AgentName, MONITOR_TIMEOUT};

impl State {
    /// Returns the limit for one call to the resource. An agent does all the work of an action in one call, so the
    /// DeadlockTimeout of its type yields to the timeouts of the actions (policies 3.7).
    pub fn call_timeout_ms(&self, config: &ResourceConfig) -> u32 {
        let has_own = || self.hive.value(&Object::Resource(config.id).path(), "DeadlockTimeout").is_some();
        if !AgentName::is_agent_type(&config.type_name) || has_own() {
            return config.deadlock_timeout_ms;
        }
        let monitor_ms = match self.explicit_private(config.id, MONITOR_TIMEOUT) {
            Some(Value::Dword(ms)) => Some(*ms),
            _ => None,
        };
        let of_actions = monitor_ms.into_iter().chain([config.pending_timeout_ms]).filter_map(limit::from_number);
        of_actions.fold(config.deadlock_timeout_ms, u32::max)
    }

    /// Respells booleans such as `Yes` for the agent. The stored values stay as they were typed.
    pub(crate) fn normalize_agent_booleans(&self, type_name: &str, properties: &mut [(String, Value)]) {
        if !AgentName::is_agent_type(type_name) {
            return;
        }
        let metadata = join(&Object::ResourceType(type_name.into()).path(), AGENT_KEY);
        for (name, value) in properties {
            if let Value::Sz(text) = value
                && let Some(word) = normalize_true(text)
                && self.hive.value(&join(&metadata, name), TYPE_VALUE) == Some(&Value::Sz(BOOLEAN.into()))
            {
                *text = word.into();
            }
        }
    }
}
