//! Taking a change back: the cluster database as it would be without it.
//!
//! What was built on the change since is not thrown away: the change is then refused, and the refusal names what was built when. What only adds to
//! the same list, as a further resource in a group, stays.

use crate::relations;
use crate::stored::{Names, class_and_key, kind_of, list, objects};
use crate::telling::is_default;
use api::command::PropertyScope;
use api::history::{Change, ChangedObject, ChangedValue, Fate, name_of};
use api::keys::{self, PARAMETERS};
use api::new_ids::renumbered;
use model::hive::join;
use model::name::shorten;
use model::{Guid, Hive, Refusal, Value, WallTime, Win32Code};
use std::collections::{BTreeMap, BTreeSet};

/// Of no meaning here: nothing looks at the times of what is only wanted.
const NOW: WallTime = WallTime(0);

/// `changes` are all that are known, in their order. What was deleted comes back with new ids: an id stands for one life of an object.
pub fn undone(
    present: &Hive,
    changes: &[Change],
    number: u64,
    new_id: &mut dyn FnMut() -> Guid,
) -> Result<Hive, Refusal> {
    let Some(at) = changes.iter().position(|change| change.number == number) else {
        let message = match (changes.first(), changes.last()) {
            (Some(first), Some(last)) => {
                format!("There is no change {number}: those from {} to {} are known", first.number, last.number)
            }
            _ => format!("There is no change {number}: none is known yet"),
        };
        return Err(Refusal::new(Win32Code::ERROR_FILE_NOT_FOUND, message).next("quorate history"));
    };
    let change = &changes[at];
    if change.is_cut {
        let message = format!("Change {number} was too large to be kept with what was there before");
        return Err(Refusal::new(Win32Code::ERROR_NOT_SUPPORTED, message).next("quorate history"));
    }
    let later = &changes[at + 1..];
    let mut undo = Undo { present, names: Names::of(present), hive: present.clone(), later, number };
    for object in &change.objects {
        match object.fate {
            Fate::Deleted => undo.bring_back(object)?,
            Fate::Made => undo.take_away(object)?,
            Fate::Changed => undo.change_back(object)?,
        }
    }
    undo.check_providers(&change.objects)?;
    undo.check_dependents(&change.objects)?;
    let deleted = change.objects.iter().filter(|object| object.fate == Fate::Deleted);
    let ids = deleted.map(|object| class_and_key(&object.path));
    // Affinity rules and resource types have names for keys.
    let ids = ids.filter(|(class, _)| ![keys::AFFINITY_RULES, keys::RESOURCE_TYPES].contains(class));
    let ids: Vec<String> = ids.map(|(_, key)| key.to_owned()).collect();
    Ok(renumbered(&undo.hive, &ids, new_id))
}

struct Undo<'a> {
    present: &'a Hive,
    names: Names,
    hive: Hive,
    /// The changes after the one that is taken back.
    later: &'a [Change],
    number: u64,
}

impl Undo<'_> {
    fn bring_back(&mut self, object: &ChangedObject) -> Result<(), Refusal> {
        let (class, key) = class_and_key(&object.path);
        if let Some(namesake) = self.names.id(class, &object.name) {
            // An id has one life; the keys of rules and types are names.
            let is_named = [keys::AFFINITY_RULES, keys::RESOURCE_TYPES].contains(&class);
            let how = if namesake == key && !is_named { "is still being deleted" } else { "was made again" };
            let message = format!("Change {} cannot be taken back: {} {how}", self.number, titled(object));
            return Err(Refusal::new(Win32Code::ERROR_INVALID_STATE, message).next("quorate history"));
        }
        self.hive.create_key(&object.path, NOW)?;
        object.values.iter().try_for_each(|value| self.set(object, value, value.before.clone()))
    }

    fn take_away(&mut self, object: &ChangedObject) -> Result<(), Refusal> {
        if self.present.key(&object.path).is_none() {
            return Ok(());
        }
        let later = self.later.iter().flat_map(|change| &change.objects).filter(|other| other.path == object.path);
        for value in later.flat_map(|other| &other.values).filter(|value| !is_members(value)) {
            let made = object.values.iter().find(|made| (made.scope, &made.name) == (value.scope, &value.name));
            if !self.is_same(object, value, self.value(object, value), made.and_then(|made| made.after.as_ref())) {
                return Err(self.built_on(object, &value.name, &object.path));
            }
        }
        self.hive.delete_key(&object.path, true, NOW)?;
        Ok(())
    }

    fn change_back(&mut self, object: &ChangedObject) -> Result<(), Refusal> {
        if self.present.key(&object.path).is_none() {
            return Err(self.deleted_since(&object.path, &object.name));
        }
        for value in &object.values {
            let present = self.value(object, value).cloned();
            if is_members(value) {
                let members = merged(present.as_ref(), value);
                self.set(object, value, Some(Value::MultiSz(members)))?;
            } else if self.is_same(object, value, present.as_ref(), value.after.as_ref()) {
                self.set(object, value, value.before.clone())?;
            } else if !self.is_same(object, value, present.as_ref(), value.before.as_ref())
                && self.latest(&object.path, &value.name).is_some()
            {
                return Err(self.built_on(object, &value.name, &object.path));
            }
        }
        Ok(())
    }

    /// What comes back may name only what is there. Members that are gone are just no longer among the others.
    fn check_providers(&mut self, changed: &[ChangedObject]) -> Result<(), Refusal> {
        for object in changed.iter().filter(|object| object.fate != Fate::Made) {
            let (class, _) = class_and_key(&object.path);
            let is_changed = |name: &str| object.values.iter().any(|value| value.name == name);
            for relation in relations::of_class(class).filter(|relation| is_changed(relation.value)) {
                let Some((of, ids)) = relation.ids(self.hive.value(&object.path, relation.value)) else { continue };
                let (there, gone): (Vec<String>, Vec<String>) =
                    ids.into_iter().partition(|id| self.hive.key(&join(of, id)).is_some());
                match gone.first() {
                    None => {}
                    Some(_) if relation.value == keys::CONTAINS => {
                        self.hive.set_value(&object.path, relation.value, Value::MultiSz(there), NOW)?;
                    }
                    // Owner lists are for the nodes that there are.
                    Some(_) if of == keys::NODES => {}
                    Some(id) => return Err(self.deleted_since(&join(of, id), id)),
                }
            }
        }
        Ok(())
    }

    /// Nothing that stays may name what goes, and no group that goes may have anything that stays.
    fn check_dependents(&self, changed: &[ChangedObject]) -> Result<(), Refusal> {
        let made = changed.iter().filter(|object| object.fate == Fate::Made);
        let gone: BTreeMap<&str, &ChangedObject> =
            made.filter(|it| self.present.key(&it.path).is_some()).map(|it| (class_and_key(&it.path).1, it)).collect();
        let at_home: BTreeSet<&String> =
            objects(&self.hive, keys::GROUPS).flat_map(|group| list(group, keys::CONTAINS)).collect();
        for object in gone.values().filter(|object| class_and_key(&object.path).0 == keys::GROUPS) {
            let members = self.present.key(&object.path).map_or(&[][..], |key| list(key, keys::CONTAINS));
            // Those that have come from another group go back there.
            let resources = members.iter().filter(|id| !at_home.contains(id)).map(|id| join(keys::RESOURCES, id));
            if let Some(resource) = resources.into_iter().find(|path| self.hive.key(path).is_some()) {
                return Err(self.built_on(object, "", &resource));
            }
        }
        for class in keys::CLASSES.iter().filter(|_| !gone.is_empty()) {
            for key in objects(&self.hive, class) {
                for relation in relations::of_class(class) {
                    let Some((_, ids)) = relation.ids(key.value(relation.value)) else { continue };
                    if let Some(object) = ids.iter().find_map(|id| gone.get(id.as_str())) {
                        return Err(self.built_on(object, relation.value, &join(class, key.name())));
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
            Some((number, name)) => (format!(" by change {number}"), name, revert(number)),
            None => (String::new(), name.to_owned(), "quorate history".to_owned()),
        };
        let message = format!(
            "The {} \"{}\" was deleted{by}, and change {} cannot be taken back without it",
            kind_of(class_and_key(path).0).name(),
            shorten(&name),
            self.number
        );
        Refusal::new(Win32Code::ERROR_FILE_NOT_FOUND, message).next(next)
    }

    /// `by`: the object that has something to do with it now, perhaps itself.
    fn built_on(&self, object: &ChangedObject, value: &str, by: &str) -> Refusal {
        let latest = self.latest(by, value).or_else(|| self.latest(by, "")).or_else(|| self.latest(&object.path, ""));
        let since = latest.map(|number| format!(" by change {number}")).unwrap_or_default();
        let how = match by == object.path {
            true => format!("{value} of {} was changed{since}", titled(object)),
            false => {
                let (class, key) = class_and_key(by);
                let name = self.present.key(by).map_or_else(|| key.to_owned(), |key| name_of(class, key));
                format!("The {} \"{}\" was tied to {}{since}", kind_of(class).name(), shorten(&name), titled(object))
            }
        };
        let message = format!("{how}, and change {} cannot be taken back before that", self.number);
        let next = latest.map_or_else(|| "quorate history".to_owned(), revert);
        Refusal::new(Win32Code::ERROR_INVALID_STATE, message).next(next)
    }

    /// Nothing was built on a property that was only set to its default.
    fn is_same(&self, object: &ChangedObject, changed: &ChangedValue, a: Option<&Value>, b: Option<&Value>) -> bool {
        let counts = |value: &&Value| !is_default(self.present, object, changed, value);
        a == b || a.filter(counts) == b.filter(counts)
    }

    /// The latest later change of this value of an object; of any when it is empty.
    fn latest(&self, path: &str, value: &str) -> Option<u64> {
        let is_it = |other: &ChangedObject| {
            other.path == path && (value.is_empty() || other.values.iter().any(|changed| changed.name == value))
        };
        self.later.iter().rev().find(|change| change.objects.iter().any(is_it)).map(|change| change.number)
    }

    fn value(&self, object: &ChangedObject, value: &ChangedValue) -> Option<&Value> {
        self.present.value(&path_of(object, value), &value.name)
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

/// The key that has the value.
fn path_of(object: &ChangedObject, value: &ChangedValue) -> String {
    match value.scope {
        PropertyScope::Common => object.path.clone(),
        PropertyScope::Private => join(&object.path, PARAMETERS),
    }
}

fn is_members(value: &ChangedValue) -> bool {
    value.scope == PropertyScope::Common && value.name == keys::CONTAINS
}

/// The members that are there now without those that the change added, and with those that it took away.
fn merged(present: Option<&Value>, value: &ChangedValue) -> Vec<String> {
    let of = |value: Option<&Value>| match value {
        Some(Value::MultiSz(members)) => members.clone(),
        _ => Vec::new(),
    };
    let (before, after) = (of(value.before.as_ref()), of(value.after.as_ref()));
    let mut members = of(present);
    members.retain(|member| before.contains(member) || !after.contains(member));
    let taken: Vec<String> = before.into_iter().filter(|it| !after.contains(it) && !members.contains(it)).collect();
    members.extend(taken);
    members
}

/// In a sentence.
fn titled(object: &ChangedObject) -> String {
    format!("the {} \"{}\"", kind_of(class_and_key(&object.path).0).name(), shorten(&object.name))
}

fn revert(number: u64) -> String {
    format!("quorate revert {number}")
}
