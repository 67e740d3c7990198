//! Adapts the parameters of an OCF agent to what the agent can read.

use crate::state::State;
use api::keys::Object;
use model::Value;
use model::hive::join;
use resource_schema::ocf::AgentName;
use resource_schema::ocf::value_types::{AGENT_KEY, BOOLEAN, TYPE_VALUE, normalize_true};

impl State {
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
