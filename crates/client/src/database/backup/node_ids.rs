//! Translates the owner lists of a backup. A node that was evicted and added again, as after forced quorum or a
//! rebuild, has its old name but a new id.

use api::keys::{self, NODES};
use api::stored::{list, text};
use model::Value;
use model::fold::equals;
use model::hive::{Hive, Key, join};

pub(super) fn translate(backup: &Hive, current: &Hive) -> Hive {
    let new_id = |id: &str| {
        let name = text(backup.key(&join(NODES, id))?, keys::NODE_NAME);
        current.key(NODES)?.subkeys().find(|node| equals(text(node, keys::NODE_NAME), name)).map(Key::name)
    };
    let mut translated = backup.clone();
    for (class, property) in [
        (keys::GROUPS, keys::PREFERRED_OWNERS),
        (keys::RESOURCES, keys::POSSIBLE_OWNERS),
        (keys::RESOURCE_TYPES, keys::POSSIBLE_OWNERS),
    ] {
        for object in backup.key(class).into_iter().flat_map(Key::subkeys) {
            let Some(owners) = list(object, property) else { continue };
            let owners = owners.iter().map(|id| new_id(id).unwrap_or(id).to_owned()).collect();
            let set = translated.set_value(
                &join(class, object.name()),
                property,
                Value::MultiSz(owners),
                object.last_write(),
            );
            set.expect("it replaces a list of the same length");
        }
    }
    translated
}
