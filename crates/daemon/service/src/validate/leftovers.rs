//! Finds resources whose `Leftover` the cluster may misjudge, so that they could still be active on an unresponsive
//! node when their group starts elsewhere.

use crate::finding::finding;
use cluster_state::State;
use model::shell_word;
use proto::client::{Finding, Severity};
use resource_schema::LEFTOVER;
use resource_schema::ocf::AgentName;
use std::collections::BTreeMap;

const CHECK: &str = "leftover";

/// Returns at most one finding per resource type.
pub fn findings(state: &State) -> Vec<Finding> {
    let mut found = BTreeMap::new();
    for resource in state.config().resources.values() {
        let (id, type_name) = (resource.id, &resource.type_name);
        let is_unknown = AgentName::parse(type_name).is_ok_and(|agent| !agent.is_classified());
        if is_unknown && state.private_sz(id, LEFTOVER).is_none_or(|word| word.is_empty()) {
            let text = format!("it is not known what {type_name} leaves on a lost node: none, service or exclusive");
            let next = format!("quorate resource-type set {} --private {LEFTOVER}=exclusive", shell_word(type_name));
            found.entry(type_name).or_insert_with(|| finding(Severity::Warning, "", CHECK, text, &next));
        }
    }
    found.into_values().collect()
}
