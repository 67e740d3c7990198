//! A compact list of the nodes with their states and sites, so that placement needs no lookups. It is rebuilt whenever
//! the configuration or runtime state of a node changes.

use crate::apply::Apply;
use crate::config::Config;
use crate::runtime::{Roster, RosterEntry, Runtime};
use crate::state::State;
use model::{NodeId, NodeState};
use std::sync::Arc;

pub(crate) fn build_roster(config: &Config, runtime: &Runtime) -> Roster {
    let entry = |node: &NodeId| {
        let node_runtime = runtime.nodes.get(node);
        RosterEntry {
            node: *node,
            state: node_runtime.map_or(NodeState::Down, |node_runtime| node_runtime.state),
            stopping: node_runtime.is_some_and(|node_runtime| node_runtime.stopping),
            avoid: node_runtime.is_some_and(|node_runtime| node_runtime.avoid_placement),
            quarantined: node_runtime.is_some_and(|node_runtime| node_runtime.quarantine.is_some()),
            site: config.site_of_node(*node),
            outermost: config.outermost_of_node(*node),
        }
    };
    Arc::new(config.nodes.keys().map(entry).collect())
}

impl Apply<'_> {
    pub(crate) fn refresh_roster(&mut self) {
        self.state.roster = build_roster(&self.state.config, &self.state.runtime);
    }
}

impl State {
    pub(crate) fn roster_entry(&self, node: NodeId) -> Option<&RosterEntry> {
        let position = self.roster.binary_search_by_key(&node, |entry| entry.node).ok()?;
        self.roster.get(position)
    }
}
