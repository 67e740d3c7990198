//! Keeps warnings, errors and failovers when routine events push them out of the event log.

use crate::outcome::{Event, Level};
use crate::state::State;
use imbl::Vector;
use model::{Feature, ObjectKind, WallTime};
use std::collections::BTreeMap;

pub const ARCHIVE_MAX: usize = 6_000;
/// A full archive shrinks to this, so that trimming is rare.
const TRIMMED_LEN: usize = ARCHIVE_MAX / 10 * 9;
/// An event is expendable after 90 days.
const KEPT_MS: u64 = 90 * 24 * 3_600_000;
/// The reasons against nodes are what makes an event large.
const REFUSED_MAX: usize = 4;

impl State {
    /// Returns the archived events. All precede [`State::events_after`].
    pub fn archived_events(&self) -> impl Iterator<Item = &Event> {
        self.archive.iter()
    }

    /// Returns the archive and then the log.
    pub fn retained_events(&self) -> impl DoubleEndedIterator<Item = &Event> {
        self.archive.iter().chain(&self.events)
    }

    /// Takes an event that has left the log.
    pub(crate) fn archive_event(&mut self, mut event: Event) {
        let is_notable = event.level > Level::Information || !event.phases.is_empty();
        if !is_notable || !self.version().supports(Feature::EventArchive) {
            return;
        }
        event.refused.truncate(REFUSED_MAX);
        self.archive.push_back(event);
        if self.archive.len() > ARCHIVE_MAX {
            self.archive = trimmed(&self.archive, self.wall);
        }
    }
}

/// Drops expired events first, and then those that are repeated most often since, so that a resource which keeps
/// failing displaces only its own record.
fn trimmed(archive: &Vector<Event>, now: WallTime) -> Vector<Event> {
    let mut counts: BTreeMap<(ObjectKind, &str, u32, &str), usize> = BTreeMap::new();
    let mut ranked = Vec::new();
    for (age, event) in archive.iter().rev().enumerate() {
        let kind = (event.subject.kind, &*event.subject.id, event.text.id().number(), &*event.rule);
        let repetitions = counts.entry(kind).and_modify(|count| *count += 1).or_default();
        ranked.push(((event.wall.0 + KEPT_MS < now.0, *repetitions, age), event));
    }
    ranked.sort_unstable_by_key(|(rank, _)| *rank);
    ranked.truncate(TRIMMED_LEN);
    ranked.sort_unstable_by_key(|(_, event)| event.sequence);
    ranked.into_iter().map(|(_, event)| event.clone()).collect()
}
