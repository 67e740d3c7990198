//! The whole state as plain data, for snapshots.
//!
//! An image shares its memory with the state, so it is free to create and can be written out while the state keeps
//! changing. Typed objects and indexes are derived again on load. An image may come from a damaged disk or another
//! program, so [`State::from_image`] validates it and never panics.

use crate::config::{Config, Corruption};
use crate::dedup::{DedupLimits, RecentOutcomes};
use crate::history::History;
#[cfg(feature = "fault-injection")]
use crate::injected_faults::InjectedFaults;
use crate::outcome::{EVENTS_MAX, Event, Reply};
use crate::policy::build_roster;
use crate::runtime::Runtime;
use crate::state::State;
use api::history::Change;
use imbl::{OrdMap, Vector};
use model::{ClusterTime, Hive, Refused, RequestId, WallTime};
use std::sync::Arc;

#[derive(Clone, PartialEq, Debug)]
pub struct StateImage {
    pub time: ClusterTime,
    pub wall: WallTime,
    /// Index of the last applied entry.
    pub index: u64,
    pub hive: Hive,
    /// Runtime state. Its indexes are ignored and rebuilt on load.
    pub runtime: Runtime,
    /// Retained events, oldest first, without gaps.
    pub events: Vector<Event>,
    pub next_event: u64,
    /// Configuration history, oldest first, without gaps.
    pub changes: Vector<Arc<Change>>,
    pub replies: OrdMap<RequestId, Result<Reply, Refused>>,
    /// Ids of the requests with a cached reply, oldest first.
    pub reply_order: Vector<RequestId>,
    /// Result codes of recent requests.
    pub recent_outcomes: RecentOutcomes,
}

impl State {
    pub fn to_image(&self) -> StateImage {
        StateImage {
            time: self.time,
            wall: self.wall,
            index: self.index,
            hive: self.hive.clone(),
            runtime: self.runtime.clone(),
            events: self.archive.clone() + self.events.clone(),
            next_event: self.next_event,
            changes: self.history.changes().clone(),
            replies: self.replies.clone(),
            reply_order: self.reply_order.clone(),
            recent_outcomes: self.recent_outcomes.clone(),
        }
    }

    /// Restores a state from an image. Returns a description of the damage if the image is inconsistent.
    pub fn from_image(image: StateImage) -> Result<State, Corruption> {
        let config = Config::derive_all(&image.hive)?;
        check_runtime(&config, &image.runtime)?;
        check_history(&image)?;
        let mut runtime = image.runtime;
        runtime.rebuild_indexes(&config);
        runtime.rebuild_occupancy(&config);
        let roster = build_roster(&config, &runtime);
        let (archive, events) = split_events(&image.events);
        Ok(State {
            hive: image.hive,
            config,
            runtime,
            roster,
            time: image.time,
            wall: image.wall,
            index: image.index,
            events,
            archive,
            next_event: image.next_event,
            history: History::new(image.changes),
            replies: image.replies,
            reply_order: image.reply_order,
            recent_outcomes: image.recent_outcomes,
            dedup_limits: DedupLimits::default(),
            #[cfg(feature = "fault-injection")]
            injected_faults: InjectedFaults::default(),
        })
    }
}

/// Checks that configured objects and runtime objects match one to one, and that every owner is a node.
fn check_runtime(config: &Config, runtime: &Runtime) -> Result<(), Corruption> {
    let same = config.nodes.keys().eq(runtime.nodes.keys())
        && config.groups.keys().eq(runtime.groups.keys())
        && config.resources.keys().eq(runtime.resources.keys())
        && config.group_sets.keys().eq(runtime.group_sets.keys());
    if !same {
        return Err(Corruption("The objects in the hive do not match those in the runtime state".into()));
    }
    // Move targets are not checked. A target may have been evicted while the group was going offline, and is validated
    // again before the owner changes.
    match runtime.groups.iter().find(|(_, group)| !config.nodes.contains_key(&group.owner)) {
        None => Ok(()),
        Some((id, _)) => Err(Corruption(format!("The owner of {id:?} is not a node of the cluster"))),
    }
}

/// Returns the archive and the log. Only a full log has an archive before it.
fn split_events(events: &Vector<Event>) -> (Vector<Event>, Vector<Event>) {
    events.clone().split_at(events.len().saturating_sub(EVENTS_MAX))
}

fn check_history(image: &StateImage) -> Result<(), Corruption> {
    let (_, log) = split_events(&image.events);
    let first = image.next_event.checked_sub(log.len() as u64);
    let sequences = log.iter().map(|event| event.sequence);
    let contiguous = first.is_some_and(|first| first > 0 && sequences.eq(first..image.next_event));
    if !contiguous || !image.events.iter().is_sorted_by(|one, next| one.sequence < next.sequence) {
        return Err(Corruption("The event numbers are not consecutive".into()));
    }
    let numbers = image.changes.iter().map(|change| change.number);
    let first = image.changes.front().map_or(1, |change| change.number);
    if first == 0 || !numbers.eq(first..first.saturating_add(image.changes.len() as u64)) {
        return Err(Corruption("The change numbers are not consecutive".into()));
    }
    let known = image.reply_order.iter().all(|request| image.replies.contains_key(request));
    if !known || image.reply_order.len() != image.replies.len() {
        return Err(Corruption("The completed requests do not match the cached replies".into()));
    }
    Ok(())
}
