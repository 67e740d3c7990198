//! The Timeline RPC: works out from the retained events where each group ran, and when.

use crate::alerts::topics_of;
use crate::runtime::display::{node_name, rfc3339};
use api::alert::Topic;
use cluster_state::State;
use cluster_state::outcome::{Event, Subject};
use model::message::MessageKind;
use model::{GroupId, GroupState, ObjectKind, Refusal, ResourceId, WallTime};
use proto::client::{EventPhase, OnlinePeriod, TimelineReply, TimelineRequest};
use std::cmp::Reverse;
use std::collections::BTreeMap;

pub(super) fn build(state: &State, request: &TimelineRequest) -> Result<TimelineReply, Refusal> {
    let events = state.events_after(0, usize::MAX);
    let mut histories: BTreeMap<GroupId, History> = BTreeMap::new();
    for event in &events {
        let Subject { kind, id, name } = &event.subject;
        let topics = topics_of(event);
        match kind {
            ObjectKind::Group => id.parse().into_iter().for_each(|id| histories.entry(id).or_default().add(event)),
            ObjectKind::Node if topics.contains(&Topic::NodeDown) => {
                histories.values_mut().filter(|it| it.runs_on(name)).for_each(|it| it.interrupt(event));
            }
            ObjectKind::Resource if topics.contains(&Topic::ResourceFailed) => {
                let resource = id.parse::<ResourceId>().ok().and_then(|id| state.config().resources.get(&id));
                resource.and_then(|it| histories.get_mut(&it.group)).into_iter().for_each(|it| it.failed = Some(event));
            }
            _ => {}
        }
    }
    let mut groups = match request.group.as_str() {
        "" => state.config().groups.keys().copied().filter(|group| state.config().is_ordinary(*group)).collect(),
        name => vec![state.resolve_group(name)?],
    };
    groups.sort_by_key(|group| Reverse(histories.get(group).map(|history| history.last_change)));
    let periods = groups.into_iter().map(|group| histories.remove(&group).unwrap_or_default().finish(state, group));
    let limit = if request.limit == 0 { usize::MAX } else { request.limit as usize };
    Ok(TimelineReply { periods: periods.filter(|periods| !periods.is_empty()).take(limit).flatten().collect() })
}

struct Period<'a> {
    node: String,
    started: Option<&'a Event>,
    cause: Option<&'a Event>,
    end: Option<WallTime>,
}

#[derive(Default)]
struct History<'a> {
    periods: Vec<Period<'a>>,
    /// The move after which the group has not started yet, and the node that it left.
    moved: Option<(&'a Event, String)>,
    /// The loss of its node, or the failure of a resource, since the group last started.
    failed: Option<&'a Event>,
    was_stopped: bool,
    last_change: u64,
}

impl<'a> History<'a> {
    fn add(&mut self, event: &'a Event) {
        match event.text.id() {
            MessageKind::GroupIsOnline { owner, .. } | MessageKind::GroupIsPartialOnline { owner, .. } => {
                self.start(event, owner.to_string())
            }
            MessageKind::GroupIsOffline { .. } | MessageKind::GroupIsFailed { .. } => {
                self.was_stopped = true;
                self.end_by(event.wall);
            }
            MessageKind::GroupMoved { from, .. } | MessageKind::GroupWentAndWaits { from, .. } => {
                // The first move after a failure names it. Later ones only find a node.
                if self.failed.is_none() || self.moved.is_none() {
                    self.moved = Some((event, from.to_string()));
                }
                self.end_by(event.wall);
            }
            _ => return,
        }
        self.last_change = event.sequence;
    }

    fn runs_on(&self, node: &str) -> bool {
        self.periods.last().is_some_and(|last| last.end.is_none() && last.node == node)
    }

    fn interrupt(&mut self, event: &'a Event) {
        (self.failed, self.last_change) = (Some(event), event.sequence);
        self.end_by(event.wall);
    }

    fn start(&mut self, event: &'a Event, node: String) {
        let failed = self.failed.take();
        match failed {
            Some(failed) => self.end_by(failed.wall),
            None if self.runs_on(&node) => return,
            None => {}
        }
        let (moved, from) = self.moved.take().unzip();
        let downtime_ms = event.phases.last().map_or(0, |(_, ms)| u64::from(*ms));
        let began = WallTime(event.wall.0.saturating_sub(downtime_ms));
        // The first phase of a failover precedes the move, so the group ran there even if that event is gone.
        let has_failed_over = moved.is_some_and(|moved| began < moved.wall) && !self.was_stopped;
        if let Some(node) = from.filter(|_| has_failed_over && self.periods.is_empty()) {
            self.periods.push(Period { node, started: None, cause: None, end: None });
        }
        self.end_by(began);
        self.periods.push(Period { node, started: Some(event), cause: moved.or(failed), end: None });
    }

    fn end_by(&mut self, time: WallTime) {
        if let Some(last) = self.periods.last_mut() {
            let time = last.started.map_or(time, |started| time.max(started.wall));
            last.end = Some(last.end.map_or(time, |end| end.min(time)));
        }
    }

    fn finish(mut self, state: &State, group: GroupId) -> Vec<OnlinePeriod> {
        let is_running = matches!(state.group_state(group), GroupState::Online | GroupState::PartialOnline);
        if let Some(runtime) = state.group_runtime(group).filter(|_| is_running && self.periods.is_empty()) {
            self.periods.push(Period { node: node_name(state, runtime.owner), started: None, cause: None, end: None });
        }
        let to_wire = |period: Period| {
            let mut wire = OnlinePeriod::default();
            (wire.group, wire.group_id) = (state.config().groups[&group].name.clone(), group.to_string());
            (wire.node, wire.end) = (period.node, period.end.map(rfc3339).unwrap_or_default());
            if let Some(started) = period.started {
                wire.start = rfc3339(started.wall);
                wire.phases.extend(
                    started.phases.iter().map(|(phase, ms)| EventPhase { phase: phase.name().into(), ms: *ms }),
                );
            }
            if let Some(cause) = period.cause {
                (wire.cause, wire.rule) = (cause.text.to_string(), cause.rule.clone());
            }
            wire
        };
        self.periods.into_iter().map(to_wire).collect()
    }
}
