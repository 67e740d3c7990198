//! Computes the configuration that restoring a backup leads to. Objects and records that are newer than the backup stay.

use crate::properties::PropertySchema;
use crate::stored::{groups_of_resources, list, objects, text};
use api::classification::{DataClass, RECORD_KEYS};
use api::command::PropertyScope;
use api::keys::{self, PARAMETERS};
use model::fold::equals;
use model::hive::{Key, diff_values, join};
use model::{Hive, Refusal, Value, WallTime};

/// Placeholder timestamp. Nothing reads the write times of a hive that is only a target.
const NOW: WallTime = WallTime(0);

/// Returns `current` with the configuration of `backup`, in which deleted objects already have their new ids.
pub fn restored_config(current: &Hive, backup: &Hive) -> Result<Hive, Refusal> {
    let mut target = current.clone();
    restore_object(&mut target, "", "", backup.root())?;
    for class in keys::CLASSES.iter().filter(|class| DataClass::of_key(class) == DataClass::Configuration) {
        objects(backup, class).try_for_each(|key| restore_object(&mut target, class, &join(class, key.name()), key))?;
    }
    for class in RECORD_KEYS {
        objects(backup, class).try_for_each(|key| replace_tree(&mut target, &join(class, key.name()), Some(key)))?;
    }
    keep_newer_resources(&mut target, current, backup)?;
    objects(current, keys::RESOURCES).try_for_each(|resource| disown_restored_files(&mut target, resource))?;
    keep_checkpoints_of_templates(&mut target, current)?;
    Ok(target)
}

/// No file follows a template, so the cluster takes no new checkpoint for one. An older backup may list some.
fn keep_checkpoints_of_templates(target: &mut Hive, current: &Hive) -> Result<(), Refusal> {
    let groups = target.clone();
    let is_template = |group: &&Key| matches!(group.value(api::copies::COPIES), Some(Value::Dword(1..)));
    for resource in objects(&groups, keys::GROUPS).filter(is_template).flat_map(|group| list(group, keys::CONTAINS)) {
        let path = [keys::RESOURCES, resource, keys::FILE_CHECKPOINTS].join("\\");
        replace_tree(target, &path, current.key(&path))?;
    }
    Ok(())
}

fn restore_object(target: &mut Hive, class: &str, path: &str, saved: &Key) -> Result<(), Refusal> {
    let types = target.clone();
    let schema = PropertySchema::of_object(&types, class, text(saved, keys::TYPE));
    let is_core = matches!(saved.value(keys::FLAGS), Some(model::Value::Dword(flags)) if flags & keys::FLAG_CORE != 0);
    let scopes = [
        (PropertyScope::Common, path.to_owned(), Some(saved)),
        (PropertyScope::Private, join(path, PARAMETERS), saved.subkey(PARAMETERS)),
    ];
    for (scope, path, saved) in scopes {
        // The core resource has the name of the cluster, which stays.
        let is_cluster_name =
            |name: &str| is_core && scope == PropertyScope::Private && name.eq_ignore_ascii_case(keys::NAME);
        replace_values(target, &path, saved, |name| {
            schema.data_class(scope, name) == DataClass::Configuration && !is_cluster_name(name)
        })?;
    }
    for checkpoints in [keys::FILE_CHECKPOINTS, keys::REGISTRY_CHECKPOINTS].iter().filter(|_| class == keys::RESOURCES)
    {
        replace_tree(target, &join(path, checkpoints), saved.subkey(checkpoints))?;
    }
    Ok(())
}

fn replace_values(
    target: &mut Hive,
    path: &str,
    saved: Option<&Key>,
    is_restored: impl Fn(&str) -> bool,
) -> Result<(), Refusal> {
    let present = target.key(path).cloned();
    if present.is_none() && saved.is_some() {
        target.create_key(path, NOW)?;
    }
    for value in diff_values(present.as_ref(), saved).into_iter().filter(|value| is_restored(value.name)) {
        match value.after {
            Some(saved) => drop(target.set_value(path, value.name, saved.clone(), NOW)?),
            None => drop(target.delete_value(path, value.name, NOW)?),
        }
    }
    Ok(())
}

fn replace_tree(target: &mut Hive, path: &str, saved: Option<&Key>) -> Result<(), Refusal> {
    if target.key(path).is_some() {
        target.delete_key(path, true, NOW)?;
    }
    replace_values(target, path, saved, |_| true)?;
    saved
        .into_iter()
        .flat_map(Key::subkeys)
        .try_for_each(|key| replace_tree(target, &join(path, key.name()), Some(key)))
}

/// A node keeps its own file if it has saved the checkpoint, so a file with restored content must be nobody's.
fn disown_restored_files(target: &mut Hive, resource: &Key) -> Result<(), Refusal> {
    for file in resource.subkey(keys::FILE_CHECKPOINTS).into_iter().flat_map(Key::subkeys) {
        let path = [keys::RESOURCES, resource.name(), keys::FILE_CHECKPOINTS, file.name()].join("\\");
        let Some(restored) = target.value(&path, keys::FILE_CONTENT) else { continue };
        match file.value(keys::FILE_NODE).filter(|_| file.value(keys::FILE_CONTENT) == Some(restored)) {
            Some(node) => drop(target.set_value(&path, keys::FILE_NODE, node.clone(), NOW)?),
            None => drop(target.delete_value(&path, keys::FILE_NODE, NOW)?),
        }
    }
    Ok(())
}

/// Every resource is in one group: that of the backup, or else the one that it is in now.
fn keep_newer_resources(target: &mut Hive, current: &Hive, backup: &Hive) -> Result<(), Refusal> {
    let saved_groups = groups_of_resources(backup);
    for group in objects(current, keys::GROUPS) {
        let path = join(keys::GROUPS, group.name());
        let belongs_here = |id: &&String| saved_groups.get(*id).is_none_or(|saved| equals(saved, group.name()));
        let mut members = Vec::from_iter(list(group, keys::CONTAINS).iter().filter(belongs_here).cloned());
        let saved = backup.key(&path).map_or(&[][..], |saved| list(saved, keys::CONTAINS));
        let returning = Vec::from_iter(saved.iter().filter(|id| !members.contains(id)).cloned());
        members.extend(returning);
        if target.key(&path).is_some_and(|key| list(key, keys::CONTAINS) != members) {
            target.set_value(&path, keys::CONTAINS, Value::MultiSz(members), NOW)?;
        }
    }
    Ok(())
}
