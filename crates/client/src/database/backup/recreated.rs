//! Ids of the objects that a restore creates again.
//!
//! An id is never reused, but the new one begins like the old one. So a second restore of the same backup can tell such an
//! object from one that merely has the same name.

use super::objects::CLASSES;
use api::new_ids::renumbered;
use model::hive::Key;
use model::{Guid, Hive};
use std::collections::BTreeMap;

const INHERITED_BYTES: usize = 6;

/// Gives the `missing` objects new ids.
pub(super) fn with_new_ids(backup: &Hive, missing: &[String], new_id: &mut dyn FnMut() -> Guid) -> Hive {
    let mut old_ids = missing.iter().map(|id| id.parse::<Guid>().ok());
    renumbered(backup, missing, || {
        let mut id = new_id();
        if let Some(old) = old_ids.next().flatten() {
            id.0[..INHERITED_BYTES].copy_from_slice(&old.0[..INHERITED_BYTES]);
        }
        id
    })
}

/// Gives the objects that an earlier restore has created again the ids that they have now.
pub(super) fn with_current_ids(backup: &Hive, current: &Hive) -> Hive {
    let (mut old_ids, mut new_ids) = (Vec::new(), Vec::new());
    for class in CLASSES {
        let mut newer = BTreeMap::from_iter(ids_only_in(current, backup, class.key).map(|id| (prefix(id), id)));
        for old in ids_only_in(backup, current, class.key) {
            if let Some(new) = newer.remove(&prefix(old)) {
                old_ids.push(old.to_string());
                new_ids.push(new);
            }
        }
    }
    let mut new_ids = new_ids.into_iter();
    renumbered(backup, &old_ids, || new_ids.next().expect("there is one for each old id"))
}

fn prefix(id: Guid) -> Vec<u8> {
    id.0[..INHERITED_BYTES].to_vec()
}

fn ids_only_in<'a>(hive: &'a Hive, other: &'a Hive, class: &'a str) -> impl Iterator<Item = Guid> + 'a {
    let is_in_other = move |object: &Key| other.key(class).is_some_and(|it| it.subkey(object.name()).is_some());
    let objects = hive.key(class).into_iter().flat_map(Key::subkeys);
    objects.filter(move |object| !is_in_other(object)).filter_map(|object| object.name().parse().ok())
}
