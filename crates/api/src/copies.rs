//! Copies (clones, in Pacemaker) as the cluster database stores them.
//!
//! A group with the property [`COPIES`] is a *template*, and never runs itself. The cluster derives one group per node
//! from it. These copies are not configuration, so files, restores and the history leave them out.

use crate::keys::{GROUPS, RESOURCES};
use model::WallTime;
use model::hive::{Hive, Key, join};

/// Group property: the number of nodes that run a copy, or [`ALL_NODES`]; 0 for an ordinary group.
pub const COPIES: &str = "Copies";
pub const ALL_NODES: u32 = model::limit::NONE;
/// Read-only property of a copy and of its resources: the id of the group or resource that it was derived from.
pub const COPY_OF: &str = "CopyOf";
/// Read-only property of a copy: the id of its node.
pub const COPY_NODE: &str = "CopyNode";

/// Returns the name that the copy of a group or resource has on a node.
pub fn copy_name(name: &str, node: &str) -> String {
    format!("{name}@{node}")
}

/// Returns the database without the groups and resources that are copies.
pub fn without_copies(hive: &Hive) -> Hive {
    let mut configured = hive.clone();
    for class in [GROUPS, RESOURCES] {
        for copy in hive.key(class).into_iter().flat_map(Key::subkeys).filter(|key| key.value(COPY_OF).is_some()) {
            configured.delete_key(&join(class, copy.name()), true, WallTime(0)).expect("the key was just listed");
        }
    }
    configured
}
