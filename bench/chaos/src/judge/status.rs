//! `quorate status` is true.

use super::Scenario;
use super::demand::{Demand, Stage};
use crate::fault::Fault;
use crate::finding::{Finding, Kind};
use crate::observe::snapshot::Snapshot;
use serde::Deserialize;

/// The output of `quorate status`.
#[derive(Deserialize, Debug)]
pub struct Status {
    pub node_name: String,
    pub quorum: bool,
    pub as_wanted: bool,
    pub problems: Vec<Problem>,
}

#[derive(Deserialize, Debug)]
pub struct Problem {
    pub kind: String,
    pub name: String,
}

/// Returns the nodes to ask: the healthy ones, and one that is merely cut off, which must not claim quorum.
pub fn speakers(scenario: &Scenario, demand: &Demand) -> Vec<&'static str> {
    let mut nodes = demand.nodes.clone();
    if let [only] = scenario.injections[..]
        && matches!(only.fault, Fault::CutOff | Fault::Isolated)
        && !nodes.contains(&only.node)
    {
        nodes.push(only.node);
    }
    nodes
}

/// Returns the false statements of one node at this moment. They become findings if they last until the deadline.
pub fn judge(scenario: &Scenario, demand: &Demand, now: &Snapshot, status: &Status) -> Vec<Finding> {
    let speaker = status.node_name.as_str();
    let reports =
        |kind: &str, name: &str| status.problems.iter().any(|problem| problem.kind == kind && problem.name == name);
    let mut errors = Vec::new();
    if status.quorum != now.writable.contains(&speaker) {
        errors.push(format!("quorum is {}, but {:?} accept changes", status.quorum, now.writable));
    }
    if status.as_wanted && (!status.quorum || !status.problems.is_empty()) {
        errors.push("all is well, despite its own problems".to_owned());
    }
    // Without quorum a node shows its last known state, and says so.
    if status.quorum {
        for workload in demand.workloads.iter().filter(|workload| workload.is_singleton()) {
            let name = workload.group();
            let running = now.nodes_running(*workload);
            let group = now.views.get(speaker).and_then(|view| view.groups.iter().find(|group| group.name == name));
            let owner = group.map(|group| group.owner.as_str());
            if reports("group", &name) == owner.is_some_and(|owner| running.contains(&owner)) {
                let claim = if reports("group", &name) { "has a problem" } else { "is well" };
                errors.push(format!("{name} {claim} on {owner:?}, but it runs on {running:?}"));
            }
        }
        for node in &scenario.nodes {
            let is_off = demand.stage == Stage::DuringFault && scenario.has_at(node, Fault::PowerLost);
            let is_up = demand.stage == Stage::Settled && now.views.get(node).is_some_and(|view| view.is_member);
            match reports("node", node) {
                false if is_off => errors.push(format!("{node} is well, but it has no power")),
                true if is_up => errors.push(format!("{node} has a problem, but it is a healthy member")),
                _ => {}
            }
        }
    }
    errors.into_iter().map(|error| Finding::new(Kind::StatusIsFalse, format!("{speaker} says that {error}"))).collect()
}
