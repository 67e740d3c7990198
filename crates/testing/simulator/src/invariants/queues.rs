//! Policies 10.4: a queued move eventually starts, is cancelled, or is abandoned with an event. No move stays queued
//! unless something blocks it.

use super::{Invariant, InvariantError};
use crate::fact::{Fact, Scene};
use cluster_state::State;
use cluster_state::command::{Command, LogCommand};
use model::flags::MoveFlags;
use model::{GroupId, NodeId};

pub(super) struct Queues;

impl Invariant for Queues {
    fn name(&self) -> &'static str {
        "queues"
    }

    fn observe(&mut self, _scene: &Scene<'_>, fact: &Fact<'_>) -> Result<(), InvariantError> {
        match fact {
            Fact::TookEffect { index, entry, before, after, .. } => {
                check_dequeue_is_explained(*index, &entry.command, before, after)
            }
            Fact::Converged { state } => check_queued_moves_are_blocked(state),
            _ => Ok(()),
        }
    }
}

fn check_dequeue_is_explained(
    index: u64,
    command: &LogCommand,
    before: &State,
    after: &State,
) -> Result<(), InvariantError> {
    for config in after.config().groups.values() {
        let (Some(old), Some(new)) = (before.group_runtime(config.id), after.group_runtime(config.id)) else {
            continue;
        };
        let ended = old.queued.is_some() && new.queued.is_none();
        // Unless a request about the group ended it, the group must move or an event must explain why not.
        let requested = matches!(command, LogCommand::Client(Command::Group(_)));
        let moves = new.moving.is_some() || new.epoch != old.epoch;
        if ended && !requested && !moves && !has_new_event(before, after, config.id) {
            return Err(InvariantError(format!(
                "entry {index} ends the queued move of \"{}\" without a word",
                config.name
            )));
        }
    }
    Ok(())
}

fn has_new_event(before: &State, after: &State, group: GroupId) -> bool {
    let new = after.events_after(before.to_image().next_event - 1, usize::MAX);
    new.iter().any(|event| event.subject.id == group.to_string())
}

fn check_queued_moves_are_blocked(state: &State) -> Result<(), InvariantError> {
    for config in state.config().groups.values() {
        let Some(group) = state.group_runtime(config.id) else { continue };
        let Some(queued) = group.queued else { continue };
        let is_possible = |node: &NodeId| {
            let ignore_rules = queued.flags.has(MoveFlags::IGNORE_AFFINITY_RULE);
            *node != group.owner
                && state.obstacle(config.id, *node, ignore_rules).is_none()
                && state.unfit_for(config.id, *node).is_none()
        };
        let free = match &queued.to {
            Some(node) => Some(*node).filter(is_possible),
            None => state.config().nodes.keys().copied().find(is_possible),
        };
        if let Some(node) = free {
            return Err(InvariantError(format!(
                "the move of \"{}\" is queued, and nothing keeps it from node {node}",
                config.name
            )));
        }
    }
    Ok(())
}
