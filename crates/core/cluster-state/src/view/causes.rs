//! Queries for why an object is in its current state, and since when. The results are derived from the event log;
//! nothing is stored for them.

use crate::outcome::{Event, ObjectKind};
use crate::state::State;
use model::message::MessageKind;
use model::{GroupId, GroupState, Message, MessageArg, NodeId, ResourceId, ResourceState, WallTime, message};
use std::collections::BTreeMap;

/// For each group, the latest event that caused its state.
pub struct GroupCauses(BTreeMap<String, Message>);

impl State {
    /// Collects the causes for the group `only`, or for all groups.
    pub fn group_causes(&self, only: Option<GroupId>) -> GroupCauses {
        let only = only.map(|group| group.to_string());
        let is_selected = |id: &String| only.as_ref().is_none_or(|only| only == id);
        let about = self.events.iter().filter(|it| it.subject.kind == ObjectKind::Group && is_selected(&it.subject.id));
        let mut causes: BTreeMap<&String, &Message> = BTreeMap::new();
        for event in about.filter(|event| !event.text.is_settings_change()) {
            match event.text.id() {
                MessageKind::GroupIsOnline { .. }
                    if causes.get(&event.subject.id).is_some_and(|text| stated(text).is_some() || is_wait(text)) =>
                {
                    causes.insert(&event.subject.id, &event.text);
                }
                // "Is online" is not a cause, but it is all that is known about a group that started with the cluster.
                MessageKind::GroupIsOnline { .. } => drop(causes.entry(&event.subject.id).or_insert(&event.text)),
                // "Is offline" must not replace the request that caused it.
                MessageKind::GroupIsOffline { .. }
                    if causes.get(&event.subject.id).is_some_and(|text| is_offline_request(text)) => {}
                _ => drop(causes.insert(&event.subject.id, &event.text)),
            }
        }
        GroupCauses(causes.into_iter().map(|(id, text)| (id.clone(), text.clone())).collect())
    }

    /// Returns why a group is in its state: an unhealthy resource, or else its latest event. Empty if that is no longer
    /// known.
    pub fn group_cause(&self, group: GroupId, causes: &GroupCauses) -> String {
        if self.config.groups.get(&group).is_none_or(|config| config.resources.is_empty()) {
            return message!(ItHasNoResources).to_string();
        }
        let state = self.group_state(group);
        if let Some(deferral) = self.deferral_statement(group).filter(|_| state == GroupState::Pending) {
            return deferral.text;
        }
        if self.is_on_standby(group) {
            return format!("on standby, because {}", self.standby_reason(group));
        }
        if self.config.is_template(group) && state != GroupState::Failed {
            return self.describe_copies(group);
        }
        let cannot_stop =
            |id: &ResourceId| Some((*id, self.resource_runtime(*id).filter(|it| it.stop_failure.is_some())?));
        if state == GroupState::Pending
            && let Some((id, runtime)) = self.resources_of(group).iter().find_map(cannot_stop)
        {
            let (resource, because) = (&self.config.resource(id).name, runtime.status_string());
            return message!(ResourceFailedBecause { resource, because }).to_string();
        }
        let is_unhealthy = matches!(state, GroupState::Failed | GroupState::PartialOnline);
        let part = if is_unhealthy { self.unhealthy_resource(group) } else { None };
        let recorded = part.or_else(|| {
            causes.0.get(&group.to_string()).filter(|text| stated(text).is_none_or(|stated| stated == state)).cloned()
        });
        let never = || (state == GroupState::Offline).then(|| message!(NobodyBroughtItOnline));
        recorded.or_else(never).map(|cause| cause.to_string()).unwrap_or_default()
    }

    /// Describes a failed resource of the group, or else one that is not online.
    fn unhealthy_resource(&self, group: GroupId) -> Option<Message> {
        let members = || self.resources_of(group).iter().filter_map(|id| Some((*id, self.resource_runtime(*id)?)));
        let name = |id: ResourceId| self.config.resource(id).name.clone();
        if let Some((id, failed)) = members().find(|(_, resource)| resource.state == ResourceState::Failed) {
            let because = failed.status_string();
            return Some(match because.is_empty() {
                true => message!(ResourceFailedShort { resource: name(id) }),
                false => message!(ResourceFailedBecause { resource: name(id), because }),
            });
        }
        let (id, other) = members().find(|(_, resource)| resource.state != ResourceState::Online)?;
        Some(message!(ResourceIsInState { resource: name(id), state: other.state }))
    }

    /// Returns when the resource entered maintenance mode, if that event is still retained.
    pub fn in_maintenance_since(&self, resource: ResourceId) -> Option<WallTime> {
        self.config.resources.get(&resource).filter(|resource| resource.in_maintenance)?;
        self.last_event_time(ObjectKind::Resource, &resource.to_string(), |sentence| {
            matches!(sentence, MessageKind::MaintenanceBegins { .. })
        })
    }

    /// Returns when the group entered locked mode, either through LockedFromMoving or because a resource was locked by
    /// its type.
    pub fn locked_since(&self, group: GroupId) -> Option<WallTime> {
        if self.config.groups.get(&group)?.locked_from_moving {
            let locks = |sentence: &MessageKind| match sentence {
                MessageKind::PropertyWasSet { property, .. } | MessageKind::PropertyWasSetFrom { property, .. } => {
                    *property == MessageArg::Text("LockedFromMoving".into())
                }
                _ => false,
            };
            return self.last_event_time(ObjectKind::Group, &group.to_string(), locks);
        }
        let locked = self.locked_resource(group)?;
        self.last_event_time(ObjectKind::Resource, &locked.to_string(), |sentence| {
            matches!(sentence, MessageKind::ResourceIsLocked { .. })
        })
    }

    /// Returns when the node was paused.
    pub fn paused_since(&self, node: NodeId) -> Option<WallTime> {
        self.config.nodes.get(&node).filter(|node| node.paused)?;
        let paused = |sentence: &MessageKind| {
            matches!(sentence, MessageKind::NodeWasPaused { .. } | MessageKind::NodeIsDrained { .. })
        };
        self.last_event_time(ObjectKind::Node, &node.to_string(), paused)
    }

    fn last_event_time(&self, kind: ObjectKind, id: &str, is_match: impl Fn(&MessageKind) -> bool) -> Option<WallTime> {
        let about = |event: &&Event| event.subject.kind == kind && event.subject.id == id;
        self.events.iter().rev().filter(about).find(|event| is_match(event.text.id())).map(|event| event.wall)
    }
}

/// Returns the state that a message says its group is in.
fn stated(text: &Message) -> Option<GroupState> {
    match text.id() {
        MessageKind::GroupIsOnline { .. } => Some(GroupState::Online),
        MessageKind::GroupIsOffline { .. } => Some(GroupState::Offline),
        MessageKind::GroupIsPartialOnline { .. } => Some(GroupState::PartialOnline),
        MessageKind::GroupIsFailed { .. } => Some(GroupState::Failed),
        _ => None,
    }
}

/// Returns whether a message says why its group has not started yet. Not every end of such a wait has an event.
fn is_wait(text: &Message) -> bool {
    matches!(
        text.id(),
        MessageKind::GroupDoesNotStartYet { .. }
            | MessageKind::GroupNotStartedAfterTerminateFailed { .. }
            | MessageKind::GroupNotStartedAutomatically { .. }
            | MessageKind::GroupStartIsDelayed { .. }
            | MessageKind::GroupStaysOffline { .. }
            | MessageKind::GroupWaitsForConfirmation { .. }
            | MessageKind::GroupWaitsForMaintenance { .. }
            | MessageKind::GroupStillWaitsForMaintenance { .. }
            | MessageKind::GroupWaitsForMount { .. }
            | MessageKind::GroupWaitsForProof { .. }
            | MessageKind::GroupWaitsForNode { .. }
            | MessageKind::GroupWaitsForReset { .. }
            | MessageKind::GroupWaitsForTerminate { .. }
            | MessageKind::GroupWentAndWaits { .. }
    )
}

fn is_offline_request(text: &Message) -> bool {
    matches!(text.id(), MessageKind::RequestOffline { .. })
}
