//! Describes applied entries in the trace.

use crate::world::World;
use cluster_state::State;
use cluster_state::command::{Entry, LogCommand, MemberCommand};
use model::NodeId;

/// Longest description of one entry.
const TEXT_BYTES_MAX: usize = 400;

impl World {
    /// Traces the events that an entry caused, and counts its moves and removals.
    pub(crate) fn trace_entry(&mut self, node: NodeId, index: u64, entry: &Entry, before: &State, after: &State) {
        for group in after.config().groups.keys() {
            let owner = |state: &State| state.group_runtime(*group).map(|group| group.owner);
            if owner(before).is_some() && owner(before) != owner(after) {
                self.counts.moves += 1;
            }
        }
        if matches!(&entry.command, LogCommand::Member(MemberCommand::Down { node, incarnation, .. })
            if before.active_incarnation(*node) == Some(*incarnation))
        {
            self.counts.removals += 1;
        }
        if let LogCommand::Member(MemberCommand::Rejoin(rejoin)) = &entry.command {
            self.counts.rejoins +=
                u64::from(before.active_incarnation(rejoin.node) != after.active_incarnation(rejoin.node));
        }
        let events = after.events_after(before.to_image().next_event - 1, 20);
        if events.is_empty() {
            return;
        }
        let messages: Vec<String> = events.into_iter().map(|event| event.text.to_string()).collect();
        let mut text = format!("entry {index} (node {node} applied it first): {}", messages.join(" "));
        text.truncate(text.floor_char_boundary(TEXT_BYTES_MAX));
        self.log(text);
    }
}
