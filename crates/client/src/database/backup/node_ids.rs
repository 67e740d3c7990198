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
            let path = join(class, object.name());
            let is_node = |id: &&str| current.key(&join(NODES, id)).is_some();
            let remaining = owners.iter().map(|id| new_id(id).unwrap_or(id)).filter(is_node);
            let mut value = Some(Value::MultiSz(remaining.map(str::to_owned).collect()));
            // The last possible owner cannot be removed.
            if property == keys::POSSIBLE_OWNERS && value == Some(Value::MultiSz(Vec::new())) {
                value = current.value(&path, property).cloned();
            }
            let changed = match value {
                Some(value) => translated.set_value(&path, property, value, object.last_write()).map(drop),
                None => translated.delete_value(&path, property, object.last_write()).map(drop),
            };
            changed.expect("it replaces a list of an existing key");
        }
    }
    translated
}
