//! Hashes a plan, so that two plans can be compared.

use super::changes::GroupChange;
use crate::hash::StableHash;
use crate::outcome::Event;
use model::{Message, MessageArg};

/// Returns a hash that is equal for plans with the same outcome. It covers names, but not ids, durations or the order
/// of groups and events.
pub(super) fn of(groups: &[GroupChange], events: &[Event]) -> u64 {
    let group_hashes = groups.iter().map(|group| {
        let fields = (&group.name, group.effect, &group.from, &group.to, group.before, group.after);
        let resources = group.resources.iter().map(|it| (&it.name, it.before, it.after, it.restarts));
        StableHash::new(format!("{fields:?} {:?}", resources.collect::<Vec<_>>()).as_bytes()).finish()
    });
    let event_hashes = events.iter().map(|event| {
        let about = format!("{:?} {}", event.subject.kind, event.subject.name);
        hash_message(StableHash::new(about.as_bytes()), &event.text).finish()
    });
    group_hashes.chain(event_hashes).fold(0, u64::wrapping_add)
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
