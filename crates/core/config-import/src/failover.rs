//! Estimates how long each group is down when its node is lost, with the default settings of a cluster.

use crate::configuration::{Configuration, Group, Resource, WATCHDOG_TIMEOUT};
use config_file::writer::Tree;
use model::Value;
use model::release::TERMINATE_TIMEOUT_MS;
use resource_schema::ocf::AgentName;
use resource_schema::{LEFTOVER, Leftover, ResourceSettings};
use serde_json::{Value as Json, json};
use std::collections::BTreeMap;
use std::fmt;

/// The default lease, with its margins.
const DETECTION_MS: u64 = 1_500;
/// The imported properties on which a leftover can depend.
const LEFTOVER_INPUTS: [&str; 4] = [LEFTOVER, "Protocol", "fstype", "device"];

/// The time from the loss of a node until a group starts on another one.
#[derive(Debug)]
pub(crate) struct Failover {
    group: String,
    /// `None` if the group waits until the node is known to be off.
    ms: Option<u64>,
    /// The resources that may outlive the lease.
    awaited: Vec<String>,
    has_watchdog: bool,
    /// The groups that have to be online first.
    providers: Vec<String>,
}

pub(crate) fn estimate(configuration: &Configuration) -> Vec<Failover> {
    let by_name: BTreeMap<&String, &Group> = configuration.groups.iter().map(|(name, group)| (name, group)).collect();
    let movable = || configuration.groups.iter().filter(|(_, group)| !group.is_template());
    let awaited: Vec<_> = movable().map(|(_, group)| awaited_resources(group, &by_name)).collect();
    let stop_ms = |resources: &[&Resource]| resources.iter().map(|it| terminate_ms(it)).sum::<u64>();
    // A node has as much time to stop as its slowest group needs.
    let reset_ms = match configuration.cluster_properties.get(WATCHDOG_TIMEOUT) {
        Some(Tree::Number(seconds)) => awaited.iter().map(|it| (stop_ms(it) + seconds * 1_000) * 5 / 4).max(),
        _ => None,
    };
    let estimate = |((name, group), awaited): (&(String, Group), Vec<&Resource>)| {
        let fenced: Vec<&Resource> = awaited.iter().copied().filter(|it| leftover(it) != Leftover::Harmless).collect();
        let longest_ms = awaited.iter().map(|it| terminate_ms(it)).max().unwrap_or(0);
        let wait_ms = if fenced.is_empty() { Some(longest_ms) } else { reset_ms };
        Failover {
            group: name.clone(),
            ms: wait_ms.map(|ms| DETECTION_MS + ms),
            awaited: if fenced.is_empty() { &awaited } else { &fenced }.iter().map(|it| it.name.clone()).collect(),
            has_watchdog: reset_ms.is_some() && !fenced.is_empty(),
            providers: group
                .depends_on
                .iter()
                .filter(|it| by_name.get(it).is_some_and(|it| !it.is_template()))
                .cloned()
                .collect(),
        }
    };
    movable().zip(awaited).map(estimate).collect()
}

/// A Primary Role also waits for the copy that it has promoted.
fn awaited_resources<'a>(group: &'a Group, by_name: &BTreeMap<&String, &'a Group>) -> Vec<&'a Resource> {
    let is_primary = group.resources.iter().any(|it| it.type_name == "Primary Role");
    let providers = group.depends_on.iter().filter(|_| is_primary).filter_map(|name| by_name.get(name));
    let promoted = providers.flat_map(|it| &it.resources).filter(|it| it.properties.get("PromotedMax").is_some());
    let is_awaited =
        |it: &&Resource| matches!(leftover(it), Leftover::Harmless | Leftover::Service | Leftover::Exclusive);
    group.resources.iter().chain(promoted).filter(is_awaited).collect()
}

fn leftover(resource: &Resource) -> Leftover {
    let values =
        LEFTOVER_INPUTS.map(|name| match resource.properties.get(name).or(resource.private_properties.get(name)) {
            Some(Tree::Text(text)) => Some(Value::Sz(text.as_str().into())),
            _ => None,
        });
    let property = |wanted: &str| values[LEFTOVER_INPUTS.iter().position(|name| *name == wanted)?].as_ref();
    ResourceSettings { type_name: &resource.type_name, property: &property }.leftover()
}

fn terminate_ms(resource: &Resource) -> u64 {
    let own = AgentName::parse(&resource.type_name).ok().and_then(|agent| agent.terminate_timeout_ms());
    own.unwrap_or(TERMINATE_TIMEOUT_MS).into()
}

impl Failover {
    pub(crate) fn to_json(&self) -> Json {
        json!({"group": self.group, "ms": self.ms, "awaited_resources": self.awaited, "awaited_groups": self.providers})
    }
}

impl fmt::Display for Failover {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (group, awaited) = (&self.group, self.awaited.join(", "));
        let Some(ms) = self.ms else {
            return write!(
                f,
                "group {group} waits until a lost node is known to be off, because of {awaited}; it needs a watchdog or a power agent"
            );
        };
        write!(f, "group {group} starts about {:.1} s after its node is lost", ms as f64 / 1e3)?;
        if !self.providers.is_empty() {
            write!(f, ", but not before {}", self.providers.join(", "))?;
        }
        match self.has_watchdog {
            _ if awaited.is_empty() => Ok(()),
            true => write!(f, "; it waits for the watchdog because of {awaited}"),
            false => write!(f, "; it leaves the node time to stop {awaited} (Leftover, TerminateTimeout)"),
        }
    }
}
