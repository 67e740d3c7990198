//! Builds the causal chain that led to an event, as far back as events are retained.
//!
//! The arguments of an event name its cause, and its predecessor is the latest earlier event about that cause. A
//! chain ends at an event that is stored as plain text, without arguments.

use crate::outcome::{Event, Level, ObjectKind};
use crate::state::State;
use model::message::MessageKind;
use model::{GroupId, Message, MessageArg, NetworkId, NodeId, ResourceId};

/// Maximum length of a chain. A longer one would not help the reader.
const STEPS_MAX: usize = 12;

type Matcher = fn(&MessageKind) -> bool;

/// A possible cause of an event.
enum Cause {
    /// A matching event about the named object.
    Event(ObjectKind, String, Matcher),
    /// Any event of the named group, except changes of state or settings.
    Group(String),
    /// An earlier restart in place of the same resource within its restart period.
    Restart { within_ms: u64 },
}

/// The event subjects that belong to a group: the group itself and its resources.
struct GroupSubjects {
    group: String,
    resources: Vec<String>,
}

impl GroupSubjects {
    fn has(&self, event: &Event) -> bool {
        match event.subject.kind {
            ObjectKind::Group => event.subject.id == self.group,
            ObjectKind::Resource => self.resources.contains(&event.subject.id),
            _ => false,
        }
    }
}

impl State {
    pub(super) fn chain_of_group(&self, id: GroupId) -> Vec<Event> {
        let subjects = self.subjects(id);
        self.chain_to(self.latest_event(|event| subjects.has(event)))
    }

    pub(super) fn chain_of_resource(&self, id: ResourceId) -> Vec<Event> {
        let subjects =
            GroupSubjects { group: self.config.resource(id).group.to_string(), resources: vec![id.to_string()] };
        self.chain_to(self.latest_event(|event| subjects.has(event)))
    }

    /// Returns the chain of a node's latest event, followed by what happened to its groups.
    pub(super) fn chain_of_node(&self, id: NodeId) -> Vec<Event> {
        let (name, id) = (self.node_name(id), id.to_string());
        let of_node = |event: &Event| event.subject.kind == ObjectKind::Node && event.subject.id == id;
        let mut chain = self.chain_to(self.latest_event(of_node));
        let Some(first) = chain.first().map(|event| event.sequence) else { return chain };
        let left = |event: &&Event| match event.text.id() {
            MessageKind::GroupMoved { from, .. } | MessageKind::GroupWentAndWaits { from, .. } => {
                from.to_string() == name
            }
            MessageKind::GroupStaysOnDrainedNode { owner, .. } => owner.to_string() == name,
            _ => false,
        };
        let remaining = STEPS_MAX.saturating_sub(chain.len());
        chain.extend(self.events.iter().filter(|event| event.sequence > first).filter(left).take(remaining).cloned());
        chain.sort_by_key(|event| event.sequence);
        chain
    }

    /// Returns the latest events of a network and its interfaces. These are only state changes, so there are no causes
    /// to follow.
    pub(super) fn chain_of_network(&self, id: NetworkId) -> Vec<Event> {
        const EVENTS_SHOWN: usize = 6;
        let interfaces: Vec<String> = self.config.interfaces_of_network(id).map(|it| it.id.to_string()).collect();
        let is_relevant = |event: &&Event| match event.subject.kind {
            ObjectKind::Network => event.subject.id == id.to_string(),
            ObjectKind::NetworkInterface => interfaces.contains(&event.subject.id),
            _ => false,
        };
        let mut events: Vec<Event> = self.events.iter().rev().filter(is_relevant).take(EVENTS_SHOWN).cloned().collect();
        events.reverse();
        events
    }

    /// Returns the chain of the latest warning or error.
    pub(super) fn chain_of_last_problem(&self) -> Vec<Event> {
        self.chain_to(self.latest_event(|event| event.level > Level::Information))
    }

    fn subjects(&self, id: GroupId) -> GroupSubjects {
        GroupSubjects {
            group: id.to_string(),
            resources: self.resources_of(id).iter().map(ToString::to_string).collect(),
        }
    }

    /// Returns the latest matching event. Settings changes are skipped, because they cause nothing on their own.
    fn latest_event(&self, is_match: impl Fn(&Event) -> bool) -> Option<&Event> {
        self.events.iter().rev().find(|event| is_match(event) && !event.text.is_settings_change())
    }

    /// Returns the chain from the root cause to `last`.
    pub(super) fn chain_to(&self, last: Option<&Event>) -> Vec<Event> {
        let (mut chain, mut next) = (Vec::new(), last);
        while let Some(event) = next.filter(|_| chain.len() < STEPS_MAX) {
            chain.push(event.clone());
            next = self.cause_of(event);
        }
        chain.reverse();
        chain
    }

    /// Returns the event that caused this one.
    pub(super) fn cause_of(&self, event: &Event) -> Option<&Event> {
        causes(event).into_iter().find_map(|cause| self.find_before(event, &cause))
    }

    fn find_before(&self, event: &Event, cause: &Cause) -> Option<&Event> {
        let mut earlier = self.events.iter().rev().filter(|other| other.sequence < event.sequence);
        match cause {
            Cause::Event(kind, name, is_match) => earlier
                .find(|other| other.subject.kind == *kind && other.subject.name == *name && is_match(other.text.id())),
            Cause::Group(name) => {
                let subjects = self.subjects(self.resolve_group(name).ok()?);
                let is_cause = |other: &&Event| !other.text.is_settings_change() && !is_state(&other.text);
                earlier.filter(is_cause).find(|other| subjects.has(other))
            }
            Cause::Restart { within_ms } => earlier
                .take_while(|other| event.wall.0.saturating_sub(other.wall.0) < *within_ms)
                .filter(|other| matches!(other.text.id(), MessageKind::ResourceIsRestarted { .. }))
                .find(|other| other.subject == event.subject),
        }
    }
}

/// Returns whether the message reports a group's arrival on a node.
pub(super) fn is_arrival(text: &Message) -> bool {
    match text.id() {
        MessageKind::GroupMoved { .. } | MessageKind::GroupWentAndWaits { .. } => true,
        MessageKind::Words { .. } => {
            let rendered = text.to_string();
            rendered.starts_with("Group \"")
                && (rendered.contains("\" moved from ") || rendered.contains("\" went from "))
        }
        _ => false,
    }
}

/// Returns whether the message only reports a group's state, without a cause.
pub(super) fn is_state(text: &Message) -> bool {
    match text.id() {
        MessageKind::GroupIsOnline { .. }
        | MessageKind::GroupIsOffline { .. }
        | MessageKind::GroupIsPartialOnline { .. }
        | MessageKind::GroupIsFailed { .. } => true,
        MessageKind::Words { .. } => {
            const STATES: [&str; 4] =
                ["\" is Online on ", "\" is Offline.", "\" is PartialOnline on ", "\" is Failed on "];
            let rendered = text.to_string();
            rendered.starts_with("Group \"") && STATES.iter().any(|state| rendered.contains(state))
        }
        _ => false,
    }
}

fn node_with_leftovers(sentence: &MessageKind) -> Option<&MessageArg> {
    match sentence {
        MessageKind::GroupWaitsForTerminate { node, .. }
        | MessageKind::GroupWaitsForMount { node, .. }
        | MessageKind::GroupWaitsForProof { node, .. }
        | MessageKind::GroupWaitsForMaintenance { node, .. }
        | MessageKind::GroupStillWaitsForMaintenance { node, .. }
        | MessageKind::GroupWaitsForPowerAgent { node, .. }
        | MessageKind::GroupWaitsForReset { node, .. }
        | MessageKind::GroupWaitsForConfirmation { node, .. }
        | MessageKind::GroupNotStartedAfterTerminateFailed { node, .. } => Some(node),
        _ => None,
    }
}

fn is_node_down(sentence: &MessageKind) -> bool {
    matches!(
        sentence,
        MessageKind::NodeIsDownBecause { .. }
            | MessageKind::NodeIsDownReleased { .. }
            | MessageKind::NodeIsIsolated { .. }
    )
}

fn is_drain(sentence: &MessageKind) -> bool {
    matches!(sentence, MessageKind::NodeIsDrained { .. } | MessageKind::NodeIsAboutToStop { .. })
}

fn is_failure(sentence: &MessageKind) -> bool {
    matches!(
        sentence,
        MessageKind::Sentence { .. }
            | MessageKind::ResourceIsRestarted { .. }
            | MessageKind::ResourceFailsOver { .. }
            | MessageKind::ResourceStaysFailed { .. }
            | MessageKind::GroupGoesToNetwork { .. }
            | MessageKind::GroupWaitsForNetwork { .. }
            | MessageKind::GroupGoesToVolume { .. }
            | MessageKind::GroupWaitsForVolume { .. }
            | MessageKind::FailureIsNotCounted { .. }
            | MessageKind::RetryHasFailed { .. }
            | MessageKind::FailedInMaintenance { .. }
            | MessageKind::MoveFailedAndGoesBack { .. }
    )
}

fn event_about(kind: ObjectKind, name: &MessageArg, is_match: Matcher) -> Vec<Cause> {
    vec![Cause::Event(kind, name.to_string(), is_match)]
}

/// Returns the possible causes of an event, most likely first.
fn causes(event: &Event) -> Vec<Cause> {
    use ObjectKind::{Group, Node, Resource};
    let subject = &event.subject;
    let own = |is_match: Matcher| vec![Cause::Event(subject.kind, subject.name.clone(), is_match)];
    match event.text.id() {
        MessageKind::GroupIsFailed { resource, .. } => event_about(Resource, resource, is_failure),
        _ if is_state(&event.text) => vec![Cause::Group(subject.name.clone())],
        MessageKind::GroupMoved { from, to, because, .. }
        | MessageKind::GroupWentAndWaits { from, to, because, .. } => {
            causes_of_reason(event, because, Some((from, to)))
        }
        MessageKind::GroupStaysOffline { because, .. } => causes_of_reason(event, because, None),
        MessageKind::GroupLeavesUnhealthyNode { why, .. } | MessageKind::GroupStopsOnUnhealthyNode { why, .. } => {
            causes_of_reason(event, why, None)
        }
        MessageKind::GroupWaitsForOwner { node, .. } => event_about(Node, node, is_node_down),
        MessageKind::GroupGoesWith { with, .. } => vec![Cause::Group(with.to_string())],
        MessageKind::GroupMakesRoom { group, .. } => event_about(Group, group, |sentence| {
            matches!(sentence, MessageKind::GroupStaysOffline { .. } | MessageKind::GroupWentAndWaits { .. })
        }),
        MessageKind::GroupFailsBack { to_name: node, .. } | MessageKind::FailbackWaitsForWindow { to: node, .. } => {
            event_about(Node, node, |sentence| {
                matches!(sentence, MessageKind::NodeJoined { .. } | MessageKind::NodeWasResumed { .. })
            })
        }
        MessageKind::QueuedMoveBegins { .. } => own(|sentence| matches!(sentence, MessageKind::MoveWasQueued { .. })),
        MessageKind::GroupWaitIsOver { .. } => {
            own(|sentence| matches!(sentence, MessageKind::GroupDoesNotStartYet { .. }))
        }
        MessageKind::GroupDoesNotStartYet { what: MessageArg::Nested(what), .. } => match what.id() {
            MessageKind::StartsAfterGroup { group, .. } => vec![Cause::Group(group.to_string())],
            _ => Vec::new(),
        },
        MessageKind::GroupStaysOnDrainedNode { owner, .. } => event_about(Node, owner, is_drain),
        MessageKind::GroupMayStart { .. } => own(|sentence| node_with_leftovers(sentence).is_some()),
        MessageKind::DrainCompleted { .. } | MessageKind::DrainFailed { .. } => own(is_drain),
        MessageKind::NodeIsQuarantined { .. } | MessageKind::NodeIsNotQuarantined { .. } => own(is_node_down),
        MessageKind::ResourceIsTriedAgain { .. }
        | MessageKind::NetworkIsBack { .. }
        | MessageKind::VolumeIsBack { .. } => own(is_failure),
        MessageKind::ResourceFailsOver { why, .. } | MessageKind::ResourceStaysFailed { why, .. } => {
            causes_of_failure(why)
        }
        MessageKind::ResourceIsRestarted {
            number: MessageArg::Number(2..),
            period: MessageArg::Milliseconds(within_ms),
            ..
        } => {
            vec![Cause::Restart { within_ms: *within_ms }]
        }
        other => node_with_leftovers(other).map_or_else(Vec::new, |node| event_about(Node, node, is_node_down)),
    }
}

/// Traces a resource that is no longer restarted in place back to the restarts that used up its budget.
fn causes_of_failure(why: &MessageArg) -> Vec<Cause> {
    let MessageArg::Nested(why) = why else { return Vec::new() };
    match why.id() {
        MessageKind::RestartsUsedUp { period: MessageArg::Milliseconds(within_ms), .. } => {
            vec![Cause::Restart { within_ms: *within_ms }]
        }
        MessageKind::AndRestartActionIsOne { why } | MessageKind::AndObstacle { why, .. } => causes_of_failure(why),
        _ => Vec::new(),
    }
}

/// Returns the possible causes for `because`, the reason given in the event. `route` is the source and target node of a
/// move.
fn causes_of_reason(event: &Event, because: &MessageArg, route: Option<(&MessageArg, &MessageArg)>) -> Vec<Cause> {
    use ObjectKind::{Node, Resource};
    let MessageArg::Nested(reason) = because else { return Vec::new() };
    let own = |is_match: Matcher| vec![Cause::Event(event.subject.kind, event.subject.name.clone(), is_match)];
    match (reason.id(), route) {
        (MessageKind::Because { because }, _) => causes_of_reason(event, because, route),
        (
            MessageKind::NodeWasSilent { node }
            | MessageKind::ServiceStartedAnew { node }
            | MessageKind::ServiceDied { node }
            | MessageKind::NodeLostLease { node }
            | MessageKind::ServiceWasStopped { node }
            | MessageKind::MachineIsOff { node },
            _,
        ) => event_about(Node, node, is_node_down),
        (MessageKind::ItsOwnerIsDrained {} | MessageKind::OwnerIsDrainedAndNobodyCanRunIt {}, Some((from, _))) => {
            event_about(Node, from, is_drain)
        }
        (MessageKind::NodeItCameFromIsResumed {}, Some((_, to))) => {
            event_about(Node, to, |sentence| matches!(sentence, MessageKind::NodeWasResumed { .. }))
        }
        (MessageKind::ItWasRequested {}, _) => own(|sentence| {
            matches!(
                sentence,
                MessageKind::RequestMove { .. }
                    | MessageKind::RequestOnlineOn { .. }
                    | MessageKind::QueuedMoveBegins { .. }
                    | MessageKind::GroupGoesWith { .. }
            )
        }),
        (MessageKind::ThatNodeHasMoreRoom {}, _) => {
            own(|sentence| matches!(sentence, MessageKind::GroupIsBalanced { .. }))
        }
        (MessageKind::ItPrefersThatNode {}, _) => {
            own(|sentence| matches!(sentence, MessageKind::GroupFailsBack { .. } | MessageKind::GroupGoesWith { .. }))
        }
        (MessageKind::ThatNodeIsHealthier {} | MessageKind::ItsCopyWasUnusable {}, _) => own(|sentence| {
            matches!(sentence, MessageKind::GroupLeavesUnhealthyNode { .. } | MessageKind::GroupGoesWith { .. })
        }),
        (MessageKind::NodeAndObstacle { node, obstacle: MessageArg::Nested(obstacle) }, _)
            if matches!(obstacle.id(), MessageKind::FailsNodeCheck { .. }) =>
        {
            event_about(Node, node, |sentence| matches!(sentence, MessageKind::NodeCheckFailed { .. }))
        }
        (MessageKind::ItsMoveWasCancelled {}, _) => {
            own(|sentence| matches!(sentence, MessageKind::MoveWasCancelledAndGoesBack { .. }))
        }
        (MessageKind::MadeRoomForGroup { .. }, _) => {
            own(|sentence| matches!(sentence, MessageKind::GroupMakesRoom { .. }))
        }
        (MessageKind::ResourceFailedShort { resource } | MessageKind::MoveFailedBecauseOf { resource }, _) => {
            event_about(Resource, resource, is_failure)
        }
        (MessageKind::ClientsDoNotReach { resource }, _) => {
            event_about(Resource, resource, |sentence| matches!(sentence, MessageKind::GroupLeavesCutOff { .. }))
        }
        _ => Vec::new(),
    }
}
