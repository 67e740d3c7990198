//! Which changes of the configuration were made, by whom and why, and what was there before: so that each can be looked up and taken back
//! (policies 29). From functional level 2 on.

use crate::apply::Apply;
use crate::command::Command;
use crate::outcome::Reply;
use crate::state::State;
use api::history::{Change, ChangedObject, Fate, changed_objects};
use api::keys::{self, PathKind};
use imbl::Vector;
use model::{GroupId, Hive, Refused, ResourceId, Version};
use std::sync::Arc;

/// Changes that are kept, unless they are large.
pub const CHANGES_MAX: usize = 1_000;
/// Bytes that all of them take together: the earliest are forgotten first.
const HISTORY_BYTES_MAX: usize = 16 << 20;
/// Bytes of one change; a larger one is kept without its values.
const CHANGE_BYTES_MAX: usize = 4 << 20;

#[derive(Clone, PartialEq, Debug, Default)]
pub struct History {
    /// Oldest first, without gaps.
    changes: Vector<Arc<Change>>,
    bytes: usize,
}

impl History {
    /// As an image has them.
    pub fn new(changes: Vector<Arc<Change>>) -> History {
        let bytes = changes.iter().map(|change| change.size()).sum();
        History { changes, bytes }
    }

    pub fn changes(&self) -> &Vector<Arc<Change>> {
        &self.changes
    }

    /// The number of the latest change; 0 when there was none.
    pub fn latest(&self) -> u64 {
        self.changes.last().map_or(0, |change| change.number)
    }

    fn push(&mut self, mut change: Change) {
        if change.size() > CHANGE_BYTES_MAX {
            change.is_cut = true;
            change.objects.iter_mut().for_each(|object| object.values = Vec::new());
        }
        self.bytes += change.size();
        self.changes.push_back(Arc::new(change));
        while self.changes.len() > CHANGES_MAX || self.bytes > HISTORY_BYTES_MAX && self.changes.len() > 1 {
            let earliest = self.changes.pop_front().expect("there are several");
            self.bytes -= earliest.size();
        }
    }
}

impl State {
    pub fn history(&self) -> &History {
        &self.history
    }
}

impl Apply<'_> {
    /// Does what a client asks for, and keeps what that changed of the configuration.
    pub(crate) fn apply_with_history(&mut self, command: &Command) -> Result<Reply, Refused> {
        if self.state.version() < Version::SECOND || !command.is_configuration() {
            return self.apply_client_command(command);
        }
        let (before, deleting) = (self.state.hive.clone(), self.state.config.deleting.clone());
        let reply = self.apply_client_command(command)?;
        let gone: Vec<GroupId> =
            self.state.config.deleting.iter().filter(|id| !deleting.contains(*id)).copied().collect();
        let after = if gone.is_empty() { self.state.hive.clone() } else { self.state.hive_without(&gone) };
        self.push_history(changed_objects(&before, &after));
        Ok(reply)
    }

    fn push_history(&mut self, mut objects: Vec<ChangedObject>) {
        if objects.is_empty() {
            return;
        }
        for object in &mut objects {
            object.group = self.state.group_of(object);
        }
        let name = |id: &ResourceId| self.state.config.resources.get(id).map(|resource| resource.name.clone());
        let change = Change {
            number: self.state.history.latest() + 1,
            wall: self.state.wall,
            request: self.request,
            reason: self.reason.clone(),
            requester: self.requester.clone(),
            objects,
            is_cut: false,
            to_restart: self.to_restart.iter().filter_map(name).collect(),
        };
        self.state.history.push(change);
    }
}

impl State {
    /// As it will be when these groups, which are only waiting for their resources to stop, are deleted.
    fn hive_without(&self, groups: &[GroupId]) -> Hive {
        let mut later = self.clone();
        let mut apply = Apply::new(&mut later);
        groups.iter().for_each(|group| apply.delete_stopped_group(*group));
        later.hive
    }

    /// The group that a resource is in.
    fn group_of(&self, object: &ChangedObject) -> String {
        let PathKind::Object { class: keys::RESOURCES, key } = keys::classify_path(&object.path) else {
            return String::new();
        };
        let resource = key.parse::<ResourceId>().ok().and_then(|id| self.config.resources.get(&id));
        let group = resource.filter(|_| object.fate != Fate::Deleted).map(|resource| self.config.group(resource.group));
        group.map(|group| group.name.clone()).unwrap_or_default()
    }
}
