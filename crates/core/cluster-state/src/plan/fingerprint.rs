//! Hashes a plan, so that two plans can be compared.

use super::changes::{Effect, GroupChange};
use crate::hash::StableHash;
use crate::outcome::Event;
use model::{Message, MessageArg, ObjectKind};
use std::collections::BTreeSet;

/// Returns a hash that is equal for plans with the same outcome. It covers names, but not ids, durations or the order
/// of groups and events. Of a new group it covers only the names, because its placement depends on its random id.
pub(super) fn of(groups: &[GroupChange], events: &[Event]) -> u64 {
    let (created, existing): (Vec<_>, Vec<_>) = groups.iter().partition(|group| group.effect == Effect::Created);
    let mut new_objects = BTreeSet::new();
    for group in created {
        new_objects.insert(describe(ObjectKind::Group, &group.name));
        new_objects.extend(group.resources.iter().map(|resource| describe(ObjectKind::Resource, &resource.name)));
    }
    let name_hashes = new_objects.iter().map(|object| StableHash::new(object.as_bytes()).finish());
    let group_hashes = existing.iter().map(|group| {
        let fields = (&group.name, group.effect, &group.from, &group.to, group.before, group.after);
        let resources = group.resources.iter().map(|it| (&it.name, it.before, it.after, it.restarts));
        StableHash::new(format!("{fields:?} {:?}", resources.collect::<Vec<_>>()).as_bytes()).finish()
    });
    let event_hashes = events.iter().filter_map(|event| {
        let about = describe(event.subject.kind, &event.subject.name);
        (!new_objects.contains(&about)).then(|| hash_message(StableHash::new(about.as_bytes()), &event.text).finish())
    });
    group_hashes.chain(name_hashes).chain(event_hashes).fold(0, u64::wrapping_add)
}

fn describe(kind: ObjectKind, name: &str) -> String {
    format!("{kind:?} {name}")
}

fn hash_message(hash: StableHash, message: &Message) -> StableHash {
    let sentence = message.id();
    let hash = hash.update(&sentence.number().to_le_bytes());
    sentence.args().into_iter().fold(hash, hash_argument)
}

fn hash_argument(hash: StableHash, fact: &MessageArg) -> StableHash {
    match fact {
        MessageArg::Milliseconds(_) => hash,
        MessageArg::Nested(message) => hash_message(hash, message),
        MessageArg::List(items) => items.iter().fold(hash, hash_argument),
        other => hash.update(other.to_string().as_bytes()).update(&[0]),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use model::message;

    #[test]
    fn fingerprint_covers_names_but_not_durations() {
        let number = |message: Message| hash_message(StableHash::new(&[]), &message).finish();
        let waits = |name: &str, ms| {
            message!(GroupWaitsForTerminate { group: name, limit: MessageArg::Milliseconds(ms), node: "n1" })
        };
        assert_eq!(number(waits("Web", 5)), number(waits("Web", 9_000)));
        assert_ne!(number(waits("Web", 5)), number(waits("Wiki", 5)));
    }
}
