//! A plan in a number, to see whether another one is the same.

use super::account::GroupChange;
use crate::drawing::Drawing;
use crate::outcome::Event;
use model::{Fact, Message};

/// The same for everything that would happen in the same way: names count, and neither ids nor times. In which order things happen
/// that take different times does not count either.
pub(super) fn of(groups: &[GroupChange], events: &[Event]) -> u64 {
    let of_groups = groups.iter().map(|group| {
        let facts = (&group.name, group.effect, &group.from, &group.to, group.before, group.after);
        let resources = group.resources.iter().map(|it| (&it.name, it.before, it.after, it.restarts));
        Drawing::new(format!("{facts:?} {:?}", resources.collect::<Vec<_>>()).as_bytes()).number()
    });
    let of_events = events.iter().map(|event| {
        let about = format!("{:?} {}", event.subject.kind, event.subject.name);
        and_message(Drawing::new(about.as_bytes()), &event.text).number()
    });
    of_groups.chain(of_events).fold(0, u64::wrapping_add)
}

fn and_message(drawing: Drawing, message: &Message) -> Drawing {
    let sentence = message.sentence();
    let drawing = drawing.and(&sentence.number().to_le_bytes());
    sentence.facts().into_iter().fold(drawing, and_fact)
}

fn and_fact(drawing: Drawing, fact: &Fact) -> Drawing {
    match fact {
        Fact::Milliseconds(_) => drawing,
        Fact::Said(message) => and_message(drawing, message),
        Fact::List(facts) => facts.iter().fold(drawing, and_fact),
        other => drawing.and(other.to_string().as_bytes()).and(&[0]),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use model::say;

    #[test]
    fn lengths_of_time_do_not_count_and_names_do() {
        let number = |message: Message| and_message(Drawing::new(&[]), &message).number();
        let waits =
            |name: &str, ms| say!(GroupWaitsForTerminate { group: name, limit: Fact::Milliseconds(ms), node: "n1" });
        assert_eq!(number(waits("Web", 5)), number(waits("Web", 9_000)));
        assert_ne!(number(waits("Web", 5)), number(waits("Wiki", 5)));
    }
}
