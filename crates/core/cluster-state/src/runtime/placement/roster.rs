//! The nodes as placement asks for them, in one list: their states, their sites. Derived from the configuration and from the
//! facts of nodes whenever one of these changes, so that a choice looks nothing up.

use super::super::Runtime;
use crate::apply::Apply;
use crate::config::Config;
use crate::config::topology::Outermost;
use crate::state::State;
use model::{FaultDomainId, NodeId, NodeState};
use std::sync::Arc;

/// In the order of their ids.
pub(crate) type Roster = Arc<Vec<RosterEntry>>;

/// One node.
#[derive(Clone, PartialEq, Debug)]
pub(crate) struct RosterEntry {
    pub node: NodeId,
    pub state: NodeState,
    /// Its service is about to stop.
    pub stopping: bool,
    /// The status AvoidPlacement.
    pub avoid: bool,
    pub site: Option<FaultDomainId>,
    pub outermost: Outermost,
}

pub(crate) fn build_roster(config: &Config, runtime: &Runtime) -> Roster {
    let entry = |node: &NodeId| {
        let node_runtime = runtime.nodes.get(node);
        RosterEntry {
            node: *node,
            state: node_runtime.map_or(NodeState::Down, |node_runtime| node_runtime.state),
            stopping: node_runtime.is_some_and(|node_runtime| node_runtime.stopping),
            avoid: node_runtime.is_some_and(|node_runtime| node_runtime.avoid_placement),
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
