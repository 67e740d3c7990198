//! Finds the objects that a file or a change is about, so that a caller need not read the whole configuration.

use crate::file_format::{self, Fields, VERSION_FIELD};
use crate::stored::class_and_key;
use crate::yaml_parser::{self, Key, Node};
use api::history::ChangedObject;
use api::keys;
use model::hive::join;
use model::{Guid, Hive};
use std::collections::BTreeSet;
use std::sync::Arc;

/// Parsing a longer file twice would cost more than it saves.
const FILE_BYTES_MAX: usize = 256 << 10;
/// The other sections can affect groups that the file does not name.
const LOCAL_SECTIONS: [&str; 3] = [VERSION_FIELD, "groups", "nodeChecks"];

/// Returns the names of a file's groups, their resources and their providers. `None` if it needs more than those, or has
/// a mistake.
pub fn names_in_file(text: &str) -> Option<Vec<String>> {
    let node = (text.len() <= FILE_BYTES_MAX).then(|| yaml_parser::read(text))?.ok()??;
    let file = Fields::read(&node, "", file_format::FILE).ok()?;
    if file_format::FILE.iter().any(|it| !LOCAL_SECTIONS.contains(&it.name) && file.get(it.name).is_some()) {
        return None;
    }
    let mut names = Vec::new();
    for (name, group) in entries(file.get("groups"))? {
        let group = Fields::read(group, "", file_format::GROUP).ok()?;
        names.push(name.text.clone());
        names.extend(entries(group.get("resources"))?.iter().map(|(name, _)| name.text.clone()));
        if let Some(providers) = group.get("dependsOn") {
            names.extend(file_format::list(providers, "").ok()?.into_iter().map(|(name, _)| name.to_owned()));
        }
    }
    Some(names)
}

fn entries(section: Option<&Arc<Node>>) -> Option<&[(Key, Arc<Node>)]> {
    section.map_or(Some(&[]), |node| file_format::named_entries(node, "").ok())
}

/// Returns the ids of the changed objects, and all that their values mention.
pub fn ids_in_changes<'a>(objects: impl Iterator<Item = &'a ChangedObject>) -> BTreeSet<String> {
    let mut ids = BTreeSet::new();
    for object in objects {
        let values = object.values.iter().flat_map(|value| [&value.before, &value.after]).flatten();
        let texts = values.flat_map(|value| value.texts()).chain([&object.path]);
        let words = texts.flat_map(|text| text.split(|c: char| !c.is_ascii_hexdigit() && c != '-'));
        ids.extend(words.filter(|word| word.parse::<Guid>().is_ok()).map(str::to_owned));
    }
    ids
}

/// Returns whether each id in the changes has a name there or in the hive.
pub fn are_all_ids_known<'a>(hive: &Hive, objects: impl Iterator<Item = &'a ChangedObject> + Clone) -> bool {
    let changed = BTreeSet::from_iter(objects.clone().map(|object| class_and_key(&object.path).1));
    let exists = |id: &str| keys::CLASSES.iter().any(|class| hive.key(&join(class, id)).is_some());
    ids_in_changes(objects).iter().all(|id| changed.contains(id.as_str()) || exists(id))
}
