//! Finds resources whose `Leftover` the cluster may misjudge, so that they could still be active on an unresponsive
//! node when their group starts elsewhere.

use crate::finding::finding;
use cluster_state::State;
use model::level::SUPPORTED_VERSIONS;
use model::shell_word;
use proto::client::{Finding, Severity};
use resource_schema::ocf::AgentName;
use resource_schema::{LEFTOVER, Leftover};
use std::collections::BTreeMap;

const CHECK: &str = "leftover";

/// Returns at most one finding per resource type.
pub fn findings(state: &State) -> Vec<Finding> {
    let mut found = BTreeMap::new();
    for resource in state.config().resources.values() {
        let (id, name, type_name) = (resource.id, &resource.name, &resource.type_name);
        let is_exclusive = |version| state.leftover_at(id, version) == Leftover::Exclusive;
        let is_unknown = AgentName::parse(type_name).is_ok_and(|agent| !agent.is_classified());
        let (text, next) = if is_unknown && state.private_sz(id, LEFTOVER).is_none_or(|word| word.is_empty()) {
            let text = format!("it is not known what {type_name} leaves on a lost node: none, service or exclusive");
            (text, format!("quorate resource-type set {} --private {LEFTOVER}=exclusive", shell_word(type_name)))
        } else if is_exclusive(SUPPORTED_VERSIONS.highest) && !is_exclusive(state.version()) {
            let text = format!("at this functional level, {name} may start while a silent node still has it");
            (text, "quorate cluster upgrade".to_owned())
        } else {
            continue;
        };
        found.entry(type_name).or_insert_with(|| finding(Severity::Warning, "", CHECK, text, &next));
    }
    found.into_values().collect()
}
