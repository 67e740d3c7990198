//! Names of nodes and groups, and times, as users read them.

use cluster_state::State;
use model::{GroupId, NodeId, WallTime};

pub fn node_name(state: &State, node: NodeId) -> String {
    state.config().nodes.get(&node).map_or_else(|| format!("node {node}"), |node| node.name.clone())
}

pub fn group_name(state: &State, group: GroupId) -> String {
    state.config().groups.get(&group).map_or_else(|| group.to_string(), |group| group.name.clone())
}

/// Formats a time as RFC 3339 in UTC with milliseconds; empty before the first log entry.
pub fn rfc3339(time: WallTime) -> String {
    match jiff::Timestamp::from_millisecond(time.0 as i64) {
        Ok(timestamp) if time.0 > 0 => format!("{timestamp:.3}"),
        _ => String::new(),
    }
}
