//! Counters and histograms derived from the cluster events since this service started.

use super::table as of;
use super::text_format::TextEncoder;
use crate::alerts;
use crate::runtime::event_feed::EventFeed;
use crate::runtime::histogram::{Histogram, LONG_BUCKETS_S};
use crate::runtime::published_state::StateReader;
use api::alert::Topic;
use cluster_state::State;
use cluster_state::outcome::{Event, Level};
use cluster_state::runtime::Phase;
use model::NodeId;
use model::message::MessageKind;
use std::collections::BTreeMap;
use std::sync::{LazyLock, Mutex, PoisonError};
use std::time::Duration;

/// The counters of this process.
static COUNTERS: LazyLock<Mutex<EventCounters>> = LazyLock::new(Mutex::default);

/// Counts by object id, so that they survive renames.
type Counts = BTreeMap<String, u64>;

#[derive(Default)]
pub struct EventCounters {
    /// Event counts by level.
    events: [u64; 3],
    failovers: Counts,
    failures: Counts,
    restarts: Counts,
    /// Downtime of groups, by cause and phase.
    gaps: BTreeMap<(&'static str, &'static str), Histogram>,
}

/// Counts events until the service stops.
pub async fn count_events(latest: StateReader) {
    let mut feed = EventFeed::from_now(latest);
    while let Some((_, events)) = feed.next().await {
        let mut counters = COUNTERS.lock().unwrap_or_else(PoisonError::into_inner);
        events.iter().for_each(|event| counters.record(event));
    }
}

pub fn write_all(text: &mut TextEncoder, state: &State, is_in_scope: impl Fn(NodeId) -> bool) {
    COUNTERS.lock().unwrap_or_else(PoisonError::into_inner).write(text, state, is_in_scope);
}

/// Returns the `cause` label for a group's move, given its first phase. A move after the loss of a node has no
/// Requested phase.
pub fn cause_of(first: Phase) -> &'static str {
    if first == Phase::Requested { "move" } else { "node" }
}

impl EventCounters {
    pub fn record(&mut self, event: &Event) {
        self.events[event.level as usize] += 1;
        let mut add = |counts: fn(&mut EventCounters) -> &mut Counts| {
            *counts(self).entry(event.subject.id.clone()).or_default() += 1
        };
        for topic in alerts::topics_of(event) {
            match topic {
                Topic::Failover => add(|counters| &mut counters.failovers),
                Topic::ResourceFailed => add(|counters| &mut counters.failures),
                _ => {}
            }
        }
        if matches!(event.text.id(), MessageKind::ResourceIsRestarted { .. }) {
            add(|counters| &mut counters.restarts);
        }
        self.record_phases(&event.phases);
    }

    /// Records the duration of each phase, which is the time since the previous one.
    fn record_phases(&mut self, phases: &[(Phase, u32)]) {
        let [(first, started_ms), .., (_, online_ms)] = phases else { return };
        let cause = cause_of(*first);
        let mut add = |phase, ms: u32| {
            let gap = self.gaps.entry((cause, phase)).or_insert_with(|| Histogram::new(LONG_BUCKETS_S));
            gap.observe(Duration::from_millis(ms.into()));
        };
        for pair in phases.windows(2) {
            add(pair[1].0.name(), pair[1].1.saturating_sub(pair[0].1));
        }
        add("total", online_ms.saturating_sub(*started_ms));
    }

    pub fn write(&self, text: &mut TextEncoder, state: &State, is_in_scope: impl Fn(NodeId) -> bool) {
        text.add(&of::EVENTS, |samples| {
            for (level, name) in
                [(Level::Information, "information"), (Level::Warning, "warning"), (Level::Error, "error")]
            {
                samples.add(&[name], self.events[level as usize]);
            }
        });
        // Objects in scope have a sample from the start, or Prometheus would not see their first event as an increase.
        let count = |counts: &Counts, id: String, group| {
            counts.get(&id).copied().or_else(|| is_in_scope(state.group_runtime(group)?.owner).then_some(0))
        };
        text.add(&of::FAILOVERS, |samples| {
            for group in state.config().groups.values() {
                if let Some(count) = count(&self.failovers, group.id.to_string(), group.id) {
                    samples.add(&[&group.name], count);
                }
            }
        });
        for (metric, counts) in [(&of::FAILURES, &self.failures), (&of::RESTARTS, &self.restarts)] {
            text.add(metric, |samples| {
                for resource in state.config().resources.values() {
                    if let Some(count) = count(counts, resource.id.to_string(), resource.group) {
                        samples.add(&[&resource.name], count);
                    }
                }
            });
        }
        text.add(&of::GAP, |samples| {
            for cause in ["move", "node"].into_iter().filter(|cause| !self.gaps.contains_key(&(cause, "total"))) {
                samples.add_histogram(&[cause, "total"], &Histogram::new(LONG_BUCKETS_S));
            }
            self.gaps.iter().for_each(|((cause, phase), gap)| samples.add_histogram(&[cause, phase], gap));
        });
    }
}
