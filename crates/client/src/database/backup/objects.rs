//! Compares the objects of a backup with those of the cluster, to find the ones that were created or deleted since.

use super::{subkey_names, text};
use api::keys;
use model::fold::{Folded, fold};
use model::hive::Key;
use model::{Hive, Refusal, Win32Code};
use std::collections::BTreeMap;

/// An object class: a key that has one subkey per object.
pub(super) struct Class {
    pub(super) key: &'static str,
    /// Name of the class in messages, in the singular.
    title: &'static str,
    /// Whether the subkeys are named by id rather than by object name.
    by_id: bool,
}

pub(super) const CLASSES: &[Class] = &[
    Class { key: keys::FAULT_DOMAINS, title: "Fault domain", by_id: true },
    Class { key: keys::RESOURCE_TYPES, title: "Resource type", by_id: false },
    Class { key: keys::GROUPS, title: "Group", by_id: true },
    Class { key: keys::RESOURCES, title: "Resource", by_id: true },
    Class { key: keys::GROUP_SETS, title: "Group set", by_id: true },
    Class { key: keys::AFFINITY_RULES, title: "Affinity rule", by_id: false },
];

/// The objects that exist in only one of two hives.
pub(super) struct Difference {
    missing: Vec<ObjectRef>,
    created_since: Vec<ObjectRef>,
}

struct ObjectRef {
    class: &'static Class,
    /// Name of the object's key.
    id: String,
    name: String,
}

impl ObjectRef {
    fn title(&self) -> String {
        format!("{} \"{}\"", self.class.title, self.name)
    }
}

impl Difference {
    pub(super) fn between(current: &Hive, target: &Hive) -> Difference {
        let (mut missing, mut created_since) = (Vec::new(), Vec::new());
        for class in CLASSES {
            let (now, then) = (current.key(class.key), target.key(class.key));
            for id in subkey_names(now, then) {
                let of = |class: Option<&'_ Key>| class.and_then(|class| class.subkey(&id)).cloned();
                let object = |key: &Key| {
                    let name = text(key, keys::NAME);
                    let name = if class.by_id && !name.is_empty() { name } else { key.name() };
                    ObjectRef { class, id: id.clone(), name: name.into() }
                };
                match (of(now), of(then)) {
                    // An upgrade has added this type.
                    (Some(key), None)
                        if class.key == keys::RESOURCE_TYPES && resource_schema::find(key.name()).is_some() => {}
                    (Some(key), None) => created_since.push(object(&key)),
                    (None, Some(key)) => missing.push(object(&key)),
                    _ => {}
                }
            }
        }
        Difference { missing, created_since }
    }

    pub(super) fn missing_ids(&self) -> Vec<String> {
        self.missing.iter().filter(|object| object.class.by_id).map(|object| object.id.clone()).collect()
    }

    /// Returns the display names of the missing objects and of those created since the backup.
    pub(super) fn titles(&self) -> (Vec<String>, Vec<String>) {
        let titles = |objects: &[ObjectRef]| objects.iter().map(ObjectRef::title).collect();
        (titles(&self.missing), titles(&self.created_since))
    }

    pub(super) fn check_same_objects(&self) -> Result<(), Refusal> {
        let (missing, created_since) = self.titles();
        if missing.is_empty() && created_since.is_empty() {
            return Ok(());
        }
        let part = |what: &str, names: &[String]| (!names.is_empty()).then(|| format!("{what}: {}", names.join(", ")));
        let parts = [
            part("deleted since the backup (with force they are recreated, offline)", &missing),
            part("created since the backup (they are left alone)", &created_since),
        ];
        let parts: Vec<String> = parts.into_iter().flatten().collect();
        let message = format!("The cluster's objects differ from those in the backup; {}", parts.join("; "));
        Err(Refusal::new(Win32Code::ERROR_INVALID_STATE, message).next("quorate cluster restore FILE --force"))
    }

    /// Fails if a newer object has the name of one that must be recreated.
    pub(super) fn check_names_available(&self) -> Result<(), Refusal> {
        let name_key = |object: &ObjectRef| (object.class.key, fold(&object.name));
        let taken: BTreeMap<(&str, Folded), &ObjectRef> =
            self.created_since.iter().map(|object| (name_key(object), object)).collect();
        match self.missing.iter().find_map(|object| taken.get(&name_key(object))) {
            None => Ok(()),
            Some(object) => {
                let message = format!("{} was deleted, and another one was created with the same name", object.title());
                let next = "rename the new one, and restore again";
                Err(Refusal::new(Win32Code::ERROR_OBJECT_ALREADY_EXISTS, message).next(next))
            }
        }
    }
}
