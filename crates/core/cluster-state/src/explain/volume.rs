//! Explains why applications cannot use a shared volume, or are blocked on it.

use super::{Statement, with_period};
use crate::state::State;
use model::{GroupId, shell_word};

impl State {
    /// Returns the obstacles of the group's shared volume; empty if it has none.
    pub(super) fn volume_obstacles(&self, group: GroupId) -> Vec<Statement> {
        let mut disks = self.resources_of(group).iter().copied().filter(|disk| self.is_shared_volume(*disk));
        let Some(disk) = disks.next() else { return Vec::new() };
        if self.config.resource(disk).in_maintenance {
            let text = "It is in maintenance mode: only its owner has the disk, and no node has the volume.";
            let next = format!("quorate volume maintenance {} off", shell_word(&self.config.group(group).name));
            return vec![Statement::new(text).with_rule("policies 4.12").next(next)];
        }
        let mut found = self.missing_on_nodes(group);
        if self.coordinator(disk).is_none() {
            let text = "No node serves the volume now: programs that read or write there wait.";
            found.push(Statement::new(text).with_rule("policies 17.7").next("quorate volume list"));
        }
        found
    }

    pub(super) fn missing_on_nodes(&self, group: GroupId) -> Vec<Statement> {
        let missing = self.nodes_without_volume(group).into_iter().map(|(node, why)| {
            let node = self.node_name(node);
            let text = format!("{node} does not have the volume: {}", with_period(why));
            Statement { node, ..Statement::new(text).with_rule("policies 17.6").next("quorate volume list") }
        });
        missing.collect()
    }
}
