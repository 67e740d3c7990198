//! What has happened since the service was started, counted from the events of the cluster.

use super::histogram::{Histogram, LONG_S};
use super::table as of;
use super::text::Text;
use crate::alerts;
use crate::happened::Happened;
use crate::published::Latest;
use api::alert::Topic;
use cluster_state::State;
use cluster_state::outcome::{Event, Level};
use cluster_state::runtime::Phase;
use model::message::Sentence;
use model::{GroupId, ResourceId};
use std::collections::BTreeMap;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

/// Of this process.
static COUNTED: Mutex<Counted> = Mutex::new(Counted::new());

/// By the ids of objects, so that they may be renamed.
type Counts = BTreeMap<String, u64>;

#[derive(Default)]
pub struct Counted {
    /// By level.
    events: [u64; 3],
    failovers: Counts,
    failures: Counts,
    restarts: Counts,
    /// By cause and phase.
    gaps: BTreeMap<(&'static str, &'static str), Histogram>,
}

/// As long as the service runs.
pub async fn count(latest: Latest) {
    let mut happened = Happened::from_now(latest);
    while let Some((_, events)) = happened.next().await {
        let mut counted = COUNTED.lock().unwrap_or_else(PoisonError::into_inner);
        events.iter().for_each(|event| counted.take(event));
    }
}

pub fn write_all(text: &mut Text, state: &State) {
    COUNTED.lock().unwrap_or_else(PoisonError::into_inner).write(text, state);
}

/// Why a group is on its way, by its first phase: a node that is lost is not asked.
pub fn cause_of(first: Phase) -> &'static str {
    if first == Phase::Requested { "move" } else { "node" }
}

impl Counted {
    pub const fn new() -> Counted {
        Counted {
            events: [0; 3],
            failovers: BTreeMap::new(),
            failures: BTreeMap::new(),
            restarts: BTreeMap::new(),
            gaps: BTreeMap::new(),
        }
    }

    pub fn take(&mut self, event: &Event) {
        self.events[event.level as usize] += 1;
        let mut add =
            |counts: fn(&mut Counted) -> &mut Counts| *counts(self).entry(event.subject.id.clone()).or_default() += 1;
        for topic in alerts::topics_of(event) {
            match topic {
                Topic::Failover => add(|counted| &mut counted.failovers),
                Topic::ResourceFailed => add(|counted| &mut counted.failures),
                _ => {}
            }
        }
        if matches!(event.text.sentence(), Sentence::ResourceIsRestarted { .. }) {
            add(|counted| &mut counted.restarts);
        }
        self.take_phases(&event.phases);
    }

    /// Each phase is the time since the one before it.
    fn take_phases(&mut self, phases: &[(Phase, u32)]) {
        let [(first, begun_ms), .., (_, online_ms)] = phases else { return };
        let cause = cause_of(*first);
        let mut add = |phase, ms: u32| {
            let gap = self.gaps.entry((cause, phase)).or_insert_with(|| Histogram::new(LONG_S));
            gap.note(Duration::from_millis(ms.into()));
        };
        for pair in phases.windows(2) {
            add(pair[1].0.name(), pair[1].1.saturating_sub(pair[0].1));
        }
        add("total", online_ms.saturating_sub(*begun_ms));
    }

    pub fn write(&self, text: &mut Text, state: &State) {
        text.add(&of::EVENTS, |samples| {
            for (level, name) in
                [(Level::Information, "information"), (Level::Warning, "warning"), (Level::Error, "error")]
            {
                samples.add(&[name], self.events[level as usize]);
            }
        });
        // What was deleted since has no name.
        let group = |id: &str| Some(state.config().groups.get(&id.parse::<GroupId>().ok()?)?.name.clone());
        let resource = |id: &str| Some(state.config().resources.get(&id.parse::<ResourceId>().ok()?)?.name.clone());
        text.add(&of::FAILOVERS, |samples| {
            let named = self.failovers.iter().filter_map(|(id, count)| Some((group(id)?, count)));
            named.for_each(|(name, count)| samples.add(&[&name], count));
        });
        for (metric, counts) in [(&of::FAILURES, &self.failures), (&of::RESTARTS, &self.restarts)] {
            text.add(metric, |samples| {
                let named = counts.iter().filter_map(|(id, count)| Some((resource(id)?, count)));
                named.for_each(|(name, count)| samples.add(&[&name], count));
            });
        }
        text.add(&of::GAP, |samples| {
            self.gaps.iter().for_each(|((cause, phase), gap)| samples.add_histogram(&[cause, phase], gap));
        });
    }
}
