//! What really runs at one moment, and what the cluster says about it.

use crate::workload::Workload;
use client::{EventView, GroupView, NodeView, ReplicaView};
use std::collections::{BTreeMap, BTreeSet};

#[derive(Clone, Default, Debug)]
pub struct Snapshot {
    /// The node and the ID of each process that runs.
    pub processes: BTreeMap<Workload, BTreeSet<(String, u32)>>,
    /// The nodes on which the script's `terminate` is at work.
    pub terminating: Vec<String>,
    /// The nodes that answer for each address. An address that the ordinary client does not reach is absent.
    pub addresses: BTreeMap<&'static str, BTreeSet<String>>,
    /// Whether PostgreSQL commits for the client at its address.
    pub commits: bool,
    /// The nodes on which the last hook was the one for the active role.
    pub active_hooks: Vec<&'static str>,
    /// The nodes that have just accepted a change.
    pub writable: Vec<&'static str>,
    /// The state according to each node that has answered.
    pub views: BTreeMap<&'static str, View>,
    /// The events since the start of the round.
    pub events: Vec<EventView>,
}

/// The state that one node has applied.
#[derive(Clone, Default, Debug)]
pub struct View {
    pub is_member: bool,
    pub applied_index: u64,
    pub nodes: Vec<NodeView>,
    pub groups: Vec<GroupView>,
    pub replicas: Vec<ReplicaView>,
}

impl Snapshot {
    pub fn nodes_running(&self, workload: Workload) -> Vec<&str> {
        self.processes.get(&workload).into_iter().flatten().map(|(node, _)| node.as_str()).collect()
    }

    pub fn newest_view(&self) -> Option<&View> {
        self.views.values().max_by_key(|view| view.applied_index)
    }

    pub fn node(&self, name: &str) -> Option<&NodeView> {
        self.newest_view()?.nodes.iter().find(|node| node.name == name)
    }

    pub fn group(&self, name: &str) -> Option<&GroupView> {
        self.newest_view()?.groups.iter().find(|group| group.name == name)
    }

    pub fn is_online_but_silent(&self, workload: Workload) -> bool {
        let is_silent = match workload {
            Workload::Postgres => !self.commits,
            _ => workload.is_singleton() && self.nodes_running(workload).is_empty(),
        };
        is_silent && self.group(&workload.group()).is_some_and(|group| group.state == "Online")
    }
}
