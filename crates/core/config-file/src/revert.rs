//! Reverts a change, by computing the cluster database as it would be without it.
//!
//! Later changes that build on it are never discarded: the revert is refused instead, and the refusal names the
//! conflicting change. Later additions to the same list, such as another resource in a group, are preserved.

use crate::diff::is_default;
use crate::diff::kind_name;
use crate::relations;
use crate::stored::{NameIndex, class_and_key, kind_of, list, objects};
use api::command::PropertyScope;
use api::history::{Change, ChangedObject, ChangedValue, Fate, name_of};
use api::https;
use api::keys::{self, PARAMETERS};
use api::new_ids::{renumbered, replace_ids};
use api::record::{RecordKind, resource_of};
use model::fold::{Folded, fold};
use model::hive::join;
use model::name::shorten;
use model::security::access::{self, AccessList};
use model::security::sid::Account;
use model::{Guid, Hive, Refusal, Value, WallTime, Win32Code, shell_word};
use std::collections::{BTreeMap, BTreeSet};

/// Placeholder timestamp. Nothing reads the write times of a hive that is only a target.
const NOW: WallTime = WallTime(0);

/// Returns `current` with change `number` reverted. `changes` is the whole retained history, in order. Deleted objects
/// are recreated with new ids, because ids are never reused.
pub fn revert_change(
    current: &Hive,
    changes: &[Change],
    number: u64,
    new_id: &mut dyn FnMut() -> Guid,
) -> Result<Hive, Refusal> {
    let Some(at) = changes.iter().position(|change| change.number == number) else {
        let message = match (changes.first(), changes.last()) {
            (Some(first), Some(last)) => {
                format!(
                    "There is no change {number}: the history has the changes from {} to {}",
                    first.number, last.number
                )
            }
            _ => format!("There is no change {number}: the history is empty"),
        };
        return Err(Refusal::new(Win32Code::ERROR_FILE_NOT_FOUND, message).next("quorate history"));
    };
    let change = &changes[at];
    if change.is_cut {
        let message = format!("Change {number} was too large for its previous values to be stored");
        return Err(Refusal::new(Win32Code::ERROR_NOT_SUPPORTED, message).next("quorate history"));
    }
    let later = &changes[at + 1..];
    let names = NameIndex::of(current);
    let change = &with_present_ids(change, later, &names);
    check_identity_is_unchanged(change, current)?;
    check_no_token_is_revived(change)?;
    check_no_witness_is_replaced(change)?;
    let mut reverter = Reverter { current, names, hive: current.clone(), later, number };
    for object in &change.objects {
        match object.fate {
            Fate::Deleted => reverter.recreate(object)?,
            Fate::Made => reverter.delete_created(object)?,
            Fate::Changed => reverter.restore_values(object)?,
        }
    }
    reverter.check_providers(&change.objects)?;
    reverter.check_dependents(&change.objects)?;
    let deleted = change.objects.iter().filter(|object| object.fate == Fate::Deleted);
    let ids = deleted.map(|object| class_and_key(&object.path));
    // Records, affinity rules and resource types are keyed by name.
    let ids = ids.filter(|(class, _)| !["", keys::AFFINITY_RULES, keys::RESOURCE_TYPES].contains(class));
    let ids: Vec<String> = ids.map(|(_, key)| key.to_owned()).collect();
    Ok(renumbered(&reverter.hive, &ids, new_id))
}

/// Objects that were deleted and recreated after the change have new ids, by which it has to refer to them now. Those
/// that the change itself created are left out, so that their successors are not deleted.
fn with_present_ids(change: &Change, later: &[Change], names: &NameIndex) -> Change {
    let is_created = |path: &str| change.objects.iter().any(|it| it.fate == Fate::Made && it.path == path);
    let deleted = later.iter().flat_map(|later| &later.objects);
    let deleted = deleted.filter(|object| object.fate == Fate::Deleted && !object.is_membership_change());
    let successor = |object: &ChangedObject| {
        let (class, old) = class_and_key(&object.path);
        Some((fold(old), names.id(class, &object.name).filter(|_| !is_created(&object.path))?.to_owned()))
    };
    let ids: BTreeMap<Folded, String> = deleted.filter_map(successor).collect();
    let mut change = change.clone();
    for object in change.objects.iter_mut().filter(|_| !ids.is_empty()) {
        object.path = replace_ids(&object.path, &ids);
        let values = object.values.iter_mut().flat_map(|value| value.before.iter_mut().chain(&mut value.after));
        values.flat_map(Value::texts_mut).for_each(|text| *text = replace_ids(text, &ids));
    }
    change
}

/// Membership involves the machine itself, and the history has none of the keys for HTTPS.
fn check_identity_is_unchanged(change: &Change, current: &Hive) -> Result<(), Refusal> {
    for object in &change.objects {
        let enabled = object.values.iter().find(|value| value.name == https::ENABLED).and_then(|it| it.after.as_ref());
        let (what, next) = match (object.fate, enabled) {
            (Fate::Made, _) if object.is_membership_change() && current.key(&object.path).is_none() => {
                ("added a node that has since been evicted", "node list".into())
            }
            (Fate::Made, _) if object.is_membership_change() => {
                ("added a node", format!("node evict {}", shell_word(&object.name)))
            }
            _ if object.is_membership_change() => ("evicted a node", "node add --help".into()),
            _ if object.path != https::KEY => continue,
            (_, Some(Value::Dword(0))) => ("turned HTTPS off", "web enable".into()),
            (_, Some(_)) => ("turned HTTPS on", "web disable".into()),
            (_, None) => ("changed the settings of HTTPS", "web enable --help".into()),
        };
        let message = format!("Change {} {what}, which a revert cannot undo", change.number);
        return Err(Refusal::new(Win32Code::ERROR_NOT_SUPPORTED, message).next(format!("quorate {next}")));
    }
    Ok(())
}

/// A token is revoked because somebody else may have it, and its name and expiry are deleted with it.
fn check_no_token_is_revived(change: &Change) -> Result<(), Refusal> {
    let list = |value: &Option<Value>| match value {
        Some(Value::Binary(bytes)) => AccessList::of_property(bytes),
        _ => None,
    };
    let values = change.objects.iter().filter(|object| object.path.is_empty()).flat_map(|object| &object.values);
    for value in values.filter(|value| value.name == access::PROPERTY) {
        let (before, after) = (list(&value.before), list(&value.after));
        let is_removed =
            |entry: &access::Entry| after.iter().flat_map(AccessList::entries).all(|it| it.sid != entry.sid);
        let is_token = |entry: &&access::Entry| matches!(entry.sid.account(), Some(Account::Key(_)));
        if before.iter().flat_map(AccessList::entries).filter(is_token).any(is_removed) {
            let message = format!("Change {} revoked a token, which stays revoked; create a new one", change.number);
            return Err(Refusal::new(Win32Code::ERROR_NOT_SUPPORTED, message).next("quorate access token --help"));
        }
    }
    Ok(())
}

/// A witness has to be online before it votes, and must stop voting before it goes, which no transaction can do.
fn check_no_witness_is_replaced(change: &Change) -> Result<(), Refusal> {
    let values = || change.objects.iter().flat_map(|object| &object.values);
    let Some(witness) =
        values().find(|value| value.scope == PropertyScope::Common && value.name == keys::QUORUM_RESOURCE)
    else {
        return Ok(());
    };
    // A program has only chosen another of the core group's resources.
    if !values().any(is_members) {
        return Ok(());
    }
    let text = |value: &Option<Value>| value.as_ref().map(|value| value.texts().concat());
    let old = text(&witness.before).map(|id| join(keys::RESOURCES, &id));
    let old = old.map(|path| change.objects.iter().find(|object| object.path == path));
    let share = old.flatten().and_then(|old| text(&old.values.iter().find(|value| value.name == "SharePath")?.before));
    let option = match (old, share) {
        (None, _) => "--none".to_owned(),
        (_, Some(share)) => format!("--file-share {}", shell_word(&share)),
        (Some(Some(disk)), _) if disk.fate == Fate::Changed => format!("--disk {}", shell_word(&disk.name)),
        _ => "--help".to_owned(),
    };
    let message =
        format!("Change {} replaced the witness, which a revert cannot do; set the old one again", change.number);
    Err(Refusal::new(Win32Code::ERROR_NOT_SUPPORTED, message).next(format!("quorate quorum set {option}")))
}

struct Reverter<'a> {
    current: &'a Hive,
    names: NameIndex,
    hive: Hive,
    /// The changes after the one being reverted.
    later: &'a [Change],
    number: u64,
}

impl Reverter<'_> {
    fn recreate(&mut self, object: &ChangedObject) -> Result<(), Refusal> {
        let (class, key) = class_and_key(&object.path);
        let is_record = RecordKind::of(&object.path).is_some();
        let resource = resource_of(&object.path).map(|id| join(keys::RESOURCES, id));
        if let Some(resource) = resource.filter(|resource| is_record && self.hive.key(resource).is_none()) {
            return Err(self.deleted_since(&resource, &object.name));
        }
        let record = self.current.key(&object.path).filter(|_| is_record).map(|record| record.name());
        if let Some(existing_id) = self.names.id(class, &object.name).or(record) {
            // Ids are never reused, so the same id means the same object. Rules and types are keyed by name instead.
            let is_named = [keys::AFFINITY_RULES, keys::RESOURCE_TYPES].contains(&class);
            let how = if existing_id == key && !is_named { "is still being deleted" } else { "was created again" };
            let message = format!("Change {} cannot be reverted: {} {how}", self.number, describe_object(object));
            return Err(Refusal::new(Win32Code::ERROR_INVALID_STATE, message).next("quorate history"));
        }
        self.hive.create_key(&object.path, NOW)?;
        object.values.iter().try_for_each(|value| self.set(object, value, value.before.clone()))
    }

    fn delete_created(&mut self, object: &ChangedObject) -> Result<(), Refusal> {
        if self.hive.key(&object.path).is_none() {
            return Ok(());
        }
        let later = self.later.iter().flat_map(|change| &change.objects).filter(|other| other.path == object.path);
        for value in later.flat_map(|other| &other.values).filter(|value| !is_members(value)) {
            let created =
                object.values.iter().find(|created| (created.scope, &created.name) == (value.scope, &value.name));
            if !self.is_same(
                object,
                value,
                self.value(object, value),
                created.and_then(|created| created.after.as_ref()),
            ) {
                return Err(self.conflict(object, &value.name, &object.path));
            }
        }
        self.hive.delete_key(&object.path, true, NOW)?;
        Ok(())
    }

    fn restore_values(&mut self, object: &ChangedObject) -> Result<(), Refusal> {
        if self.current.key(&object.path).is_none() {
            return Err(self.deleted_since(&object.path, &object.name));
        }
        for value in &object.values {
            let current = self.value(object, value).cloned();
            if is_members(value) {
                let members = revert_members(current.as_ref(), value);
                self.set(object, value, Some(Value::MultiSz(members)))?;
            } else if self.is_same(object, value, current.as_ref(), value.after.as_ref()) {
                self.set(object, value, value.before.clone())?;
            } else if !self.is_same(object, value, current.as_ref(), value.before.as_ref())
                && self.latest_change(&object.path, &value.name).is_some()
            {
                return Err(self.conflict(object, &value.name, &object.path));
            }
        }
        Ok(())
    }

    /// Checks that restored values refer only to existing objects. Members that no longer exist are dropped from their
    /// lists.
    fn check_providers(&mut self, changed: &[ChangedObject]) -> Result<(), Refusal> {
        for object in changed.iter().filter(|object| object.fate != Fate::Made) {
            let (class, _) = class_and_key(&object.path);
            let is_changed = |name: &str| object.values.iter().any(|value| value.name == name);
            for relation in relations::of_class(class).filter(|relation| is_changed(relation.value)) {
                let Some((of, ids)) = relation.ids(self.hive.value(&object.path, relation.value)) else { continue };
                let (existing, gone): (Vec<String>, Vec<String>) =
                    ids.into_iter().partition(|id| self.hive.key(&join(of, id)).is_some());
                match gone.first() {
                    None => {}
                    Some(_) if relation.value == keys::CONTAINS => {
                        self.hive.set_value(&object.path, relation.value, Value::MultiSz(existing), NOW)?;
                    }
                    // Owner lists may name nodes that no longer exist; those are ignored.
                    Some(_) if of == keys::NODES => {}
                    Some(id) => return Err(self.deleted_since(&join(of, id), id)),
                }
            }
        }
        Ok(())
    }

    /// Checks that no remaining object refers to a deleted one, and that no deleted group contains a remaining
    /// resource.
    fn check_dependents(&self, changed: &[ChangedObject]) -> Result<(), Refusal> {
        let created =
            changed.iter().filter(|object| object.fate == Fate::Made && RecordKind::of(&object.path).is_none());
        let gone: BTreeMap<&str, &ChangedObject> = created
            .filter(|it| self.current.key(&it.path).is_some())
            .map(|it| (class_and_key(&it.path).1, it))
            .collect();
        let in_remaining_groups: BTreeSet<&String> =
            objects(&self.hive, keys::GROUPS).flat_map(|group| list(group, keys::CONTAINS)).collect();
        for object in gone.values().filter(|object| class_and_key(&object.path).0 == keys::GROUPS) {
            let members = self.current.key(&object.path).map_or(&[][..], |key| list(key, keys::CONTAINS));
            // Resources that came from another group return to it.
            let resources =
                members.iter().filter(|id| !in_remaining_groups.contains(id)).map(|id| join(keys::RESOURCES, id));
            if let Some(resource) = resources.into_iter().find(|path| self.hive.key(path).is_some()) {
                return Err(self.conflict(object, "", &resource));
            }
        }
        for class in keys::CLASSES.iter().filter(|_| !gone.is_empty()) {
            for key in objects(&self.hive, class) {
                for relation in relations::of_class(class) {
                    let Some((_, ids)) = relation.ids(key.value(relation.value)) else { continue };
                    if let Some(object) = ids.iter().find_map(|id| gone.get(id.as_str())) {
                        return Err(self.conflict(object, relation.value, &join(class, key.name())));
                    }
                }
            }
        }
        Ok(())
    }

    fn deleted_since(&self, path: &str, name: &str) -> Refusal {
        let deleted = |change: &'_ Change| {
            let object = change.objects.iter().find(|other| other.path == path && other.fate == Fate::Deleted)?;
            Some((change.number, object.name.clone()))
        };
        let (by, name, next) = match self.later.iter().rev().find_map(deleted) {
            Some((number, name)) => (format!(" by change {number}"), name, revert_command(number)),
            None => (String::new(), name.to_owned(), "quorate history".to_owned()),
        };
        let message = format!(
            "The {} \"{}\" was deleted{by}, and change {} cannot be reverted without it",
            kind_name(path),
            shorten(&name),
            self.number
        );
        Refusal::new(Win32Code::ERROR_FILE_NOT_FOUND, message).next(next)
    }

    /// Returns the refusal for a later change that builds on `object`. `by` is the path of the dependent object, which
    /// may be `object` itself.
    fn conflict(&self, object: &ChangedObject, value: &str, by: &str) -> Refusal {
        let latest = self
            .latest_change(by, value)
            .or_else(|| self.latest_change(by, ""))
            .or_else(|| self.latest_change(&object.path, ""));
        let since = latest.map(|number| format!(" by change {number}")).unwrap_or_default();
        let how = match by == object.path {
            true => format!("{value} of {} was changed{since}", describe_object(object)),
            false => {
                let (class, key) = class_and_key(by);
                let name = self.current.key(by).map_or_else(|| key.to_owned(), |key| name_of(class, key));
                format!(
                    "The {} \"{}\" was linked to {}{since}",
                    kind_of(class).name(),
                    shorten(&name),
                    describe_object(object)
                )
            }
        };
        let message = format!("{how}, and change {} cannot be reverted until that is undone", self.number);
        let next = latest.map_or_else(|| "quorate history".to_owned(), revert_command);
        Refusal::new(Win32Code::ERROR_INVALID_STATE, message).next(next)
    }

    /// Compares two values, treating a property that is set to its default as unset.
    fn is_same(&self, object: &ChangedObject, changed: &ChangedValue, a: Option<&Value>, b: Option<&Value>) -> bool {
        let is_non_default = |value: &&Value| !is_default(self.current, object, changed, value);
        a == b || a.filter(is_non_default) == b.filter(is_non_default)
    }

    /// Returns the number of the latest subsequent change to this value of an object, or to any of its values if
    /// `value` is empty.
    fn latest_change(&self, path: &str, value: &str) -> Option<u64> {
        let touches_value = |other: &ChangedObject| {
            other.path == path && (value.is_empty() || other.values.iter().any(|changed| changed.name == value))
        };
        self.later.iter().rev().find(|change| change.objects.iter().any(touches_value)).map(|change| change.number)
    }

    fn value(&self, object: &ChangedObject, value: &ChangedValue) -> Option<&Value> {
        self.current.value(&path_of(object, value), &value.name)
    }

    fn set(&mut self, object: &ChangedObject, value: &ChangedValue, to: Option<Value>) -> Result<(), Refusal> {
        let path = path_of(object, value);
        if !path.is_empty() && self.hive.key(&path).is_none() {
            self.hive.create_key(&path, NOW)?;
        }
        match to {
            Some(to) => drop(self.hive.set_value(&path, &value.name, to, NOW)?),
            None => drop(self.hive.delete_value(&path, &value.name, NOW)?),
        }
        Ok(())
    }
}

/// Returns the path of the key that holds the value.
fn path_of(object: &ChangedObject, value: &ChangedValue) -> String {
    match value.scope {
        PropertyScope::Common => object.path.clone(),
        PropertyScope::Private => join(&object.path, PARAMETERS),
    }
}

fn is_members(value: &ChangedValue) -> bool {
    value.scope == PropertyScope::Common && value.name == keys::CONTAINS
}

/// Returns the current members, minus those that the change added, plus those that it removed.
fn revert_members(current: Option<&Value>, value: &ChangedValue) -> Vec<String> {
    let of = |value: Option<&Value>| match value {
        Some(Value::MultiSz(members)) => members.clone(),
        _ => Vec::new(),
    };
    let (before, after) = (of(value.before.as_ref()), of(value.after.as_ref()));
    let mut members = of(current);
    members.retain(|member| before.contains(member) || !after.contains(member));
    let removed: Vec<String> = before.into_iter().filter(|it| !after.contains(it) && !members.contains(it)).collect();
    members.extend(removed);
    members
}

/// Formats an object's kind and name for use within a sentence.
fn describe_object(object: &ChangedObject) -> String {
    format!("the {} \"{}\"", kind_name(&object.path), shorten(&object.name))
}

fn revert_command(number: u64) -> String {
    format!("quorate revert {number}")
}
