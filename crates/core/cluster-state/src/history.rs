//! The history of configuration changes: who made each one, why, and the previous values, so that it can be inspected
//! and undone (policies 29).

use crate::apply::Apply;
use crate::command::{Command, RegistryCommand};
use crate::outcome::Level;
use crate::outcome::Reply;
use crate::state::State;
use api::history::{Change, ChangedObject, Fate, changed_objects};
use api::record::{self, RecordKind, changed_records};
use api::{https, keys};
use imbl::Vector;
use model::message;
use model::{Hive, Refused, ResourceId};
use std::collections::BTreeSet;
use std::sync::Arc;

/// Maximum number of retained changes.
pub const CHANGES_MAX: usize = 1_000;
/// Maximum total size of the retained changes. The oldest are dropped first.
const HISTORY_BYTES_MAX: usize = 16 << 20;
/// Maximum size of one change. A larger one is stored without its values.
const CHANGE_BYTES_MAX: usize = 4 << 20;
/// Maximum number of records in one change that get an event, so that it does not evict older events.
const RECORD_EVENTS_MAX: usize = 100;

#[derive(Clone, PartialEq, Debug, Default)]
pub struct History {
    /// Retained changes, oldest first, without gaps.
    changes: Vector<Arc<Change>>,
    bytes: usize,
}

impl History {
    /// Restores the history from the changes in a snapshot.
    pub fn new(changes: Vector<Arc<Change>>) -> History {
        let bytes = changes.iter().map(|change| change.size()).sum();
        History { changes, bytes }
    }

    pub fn changes(&self) -> &Vector<Arc<Change>> {
        &self.changes
    }

    /// Returns the number of the latest change; 0 if there is none.
    pub fn latest(&self) -> u64 {
        self.changes.last().map_or(0, |change| change.number)
    }

    fn push(&mut self, mut change: Change) {
        if change.size() > CHANGE_BYTES_MAX {
            // Without the contents of files, the change can still be reverted.
            let files =
                change.objects.iter_mut().filter(|it| RecordKind::of(&it.path) == Some(RecordKind::FileCheckpoint));
            files.for_each(|file| file.values = Vec::new());
        }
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

pub(crate) fn is_batch_on_class(command: &Command) -> bool {
    let Command::Registry(RegistryCommand::Batch { root, .. }) = command else { return false };
    matches!(keys::classify_path(root), keys::PathKind::Class(_))
}

impl State {
    pub fn history(&self) -> &History {
        &self.history
    }
}

impl Apply<'_> {
    /// Executes a client command and records its configuration changes in the history.
    pub(crate) fn apply_with_history(&mut self, command: &Command) -> Result<Reply, Refused> {
        let is_https_change = https::changes_settings(command);
        if !(command.is_configuration()
            || is_batch_on_class(command)
            || record::changes_a_record(command)
            || is_https_change)
        {
            return self.apply_client_command(command);
        }
        let before = self.state.clone();
        let reply = self.apply_client_command(command)?;
        let after = self.state.hive_after_deletions(&before);
        let mut changed = changed_objects(&before.hive, &after);
        self.check_and_add_records(&before, &after, &mut changed)?;
        self.reconsider_failures(&changed);
        if is_https_change {
            changed.extend(https::changed_settings(&before.hive, &after));
        }
        self.push_history(changed);
        Ok(reply)
    }

    /// Adds the changed records to `changed`, and announces them. Rolls back to `before` if the change breaks a rule that
    /// spans several objects; these need not hold between the steps of a transaction.
    pub(crate) fn check_and_add_records(
        &mut self,
        before: &State,
        after: &Hive,
        changed: &mut Vec<ChangedObject>,
    ) -> Result<(), Refused> {
        let records = changed_records(&before.hive, after);
        let checked =
            self.state.check_copies(before, changed).and_then(|()| self.state.check_node_checks(changed, &records));
        if let Err(refused) = checked {
            self.roll_back(before.clone());
            return Err(refused);
        }
        changed.retain(|object| before.copy_at(&object.path).is_none());
        records.iter().take(RECORD_EVENTS_MAX).for_each(|record| self.announce_record(record));
        if !records.is_empty() {
            self.forget_deleted_checks();
        }
        changed.extend(records);
        Ok(())
    }

    /// Adds or evicts a node, and records that in the history (policies 29.7).
    pub(crate) fn change_membership(
        &mut self,
        change: impl FnOnce(&mut Self) -> Result<Reply, Refused>,
    ) -> Result<Reply, Refused> {
        let before = self.state.hive.clone();
        let reply = change(self)?;
        let mut changed = changed_objects(&before, &self.state.hive);
        changed.retain(ChangedObject::is_membership_change);
        self.push_history(changed);
        Ok(reply)
    }

    /// A change of a group or its resources concerns that group and its copies. Any other change may concern all.
    fn reconsider_failures(&mut self, changed: &[ChangedObject]) {
        let config = &self.state.config;
        let mut groups = BTreeSet::new();
        for object in changed.iter().filter(|it| it.fate != Fate::Deleted) {
            let group = match keys::classify_path(&object.path) {
                keys::PathKind::Object { class: keys::GROUPS, key } => key.parse().ok(),
                keys::PathKind::Object { class: keys::RESOURCES, key } => {
                    key.parse::<ResourceId>().ok().and_then(|id| Some(config.resources.get(&id)?.group))
                }
                _ => return self.hasten_retries(),
            };
            let Some(group) = group.filter(|id| config.groups.contains_key(id)) else { continue };
            groups.extend(config.copies_of(group).map(|(_, copy)| copy).chain([group]));
        }
        for group in groups {
            self.watch_carrier(group);
            for resource in self.state.resources_of(group).to_vec() {
                self.hasten_retry(resource);
            }
        }
    }

    fn announce_record(&mut self, record: &ChangedObject) {
        let kind = RecordKind::of(&record.path).map_or("", RecordKind::name);
        let how = match record.fate {
            Fate::Made => "created",
            Fate::Changed => "changed",
            Fate::Deleted => "deleted",
        };
        let (cluster, text) =
            (self.state.subject(&keys::Object::Cluster), message!(RecordWasChanged { kind, name: record.name, how }));
        self.record(Level::Information, cluster, "policies 29.5", text, Vec::new());
        if RecordKind::of(&record.path) == Some(RecordKind::Secret) {
            self.state.users_of_secret(&record.name).into_iter().for_each(|resource| self.require_restart(resource));
        }
    }

    pub(crate) fn push_history(&mut self, mut objects: Vec<ChangedObject>) {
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
    /// Returns the hive as it will be once the groups that were marked for deletion since `before` are gone. They only
    /// wait for their resources to stop.
    pub(crate) fn hive_after_deletions(&self, before: &State) -> Hive {
        let groups =
            Vec::from_iter(self.config.deleting.iter().filter(|id| !before.config.deleting.contains(*id)).copied());
        if groups.is_empty() {
            return self.hive.clone();
        }
        let mut later = self.clone();
        let mut apply = Apply::new(&mut later);
        groups.iter().for_each(|group| apply.delete_stopped_group(*group));
        later.hive
    }

    /// Returns the name of a changed resource's group; empty for other objects and for deleted resources.
    fn group_of(&self, object: &ChangedObject) -> String {
        let Some(key) = record::resource_of(&object.path) else {
            return String::new();
        };
        let resource = key.parse::<ResourceId>().ok().and_then(|id| self.config.resources.get(&id));
        let group = resource
            .filter(|_| object.fate != Fate::Deleted || RecordKind::of(&object.path).is_some())
            .map(|resource| self.config.group(resource.group));
        group.map(|group| group.name.clone()).unwrap_or_default()
    }
}
