//! How it came to this: from an event back to the first sign, as far as the events go.
//!
//! An event names in its facts what it follows from. The step before it is the latest earlier event about that. What was recorded at
//! functional level 1 is words alone, and names nothing: there a chain ends.

use crate::outcome::{Event, Level, ObjectKind};
use crate::state::State;
use model::message::Sentence;
use model::{Fact, GroupId, Message, NetworkId, NodeId, ResourceId};

/// A chain that is longer tells no more.
const STEPS_MAX: usize = 12;

type Is = fn(&Sentence) -> bool;

/// What an event may follow from.
enum Lead {
    /// An event of this kind about the object.
    Event(ObjectKind, String, Is),
    /// Whatever happened to the group of this name.
    Group(String),
    /// An earlier restart in place of the same resource that still counted.
    Restart { within_ms: u64 },
}

/// Whose events tell about a group: its own, and those of its resources.
struct Company {
    group: String,
    resources: Vec<String>,
}

impl Company {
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
        let company = self.company(id);
        self.chain_to(self.latest(|event| company.has(event)))
    }

    pub(super) fn chain_of_resource(&self, id: ResourceId) -> Vec<Event> {
        let company = Company { group: self.config.resource(id).group.to_string(), resources: vec![id.to_string()] };
        self.chain_to(self.latest(|event| company.has(event)))
    }

    /// With what became of its groups.
    pub(super) fn chain_of_node(&self, id: NodeId) -> Vec<Event> {
        let (name, id) = (self.node_name(id), id.to_string());
        let of_node = |event: &Event| event.subject.kind == ObjectKind::Node && event.subject.id == id;
        let mut chain = self.chain_to(self.latest(of_node));
        let Some(first) = chain.first().map(|event| event.sequence) else { return chain };
        let left = |event: &&Event| match event.text.sentence() {
            Sentence::GroupMoved { from, .. } | Sentence::GroupWentAndWaits { from, .. } => from.to_string() == name,
            Sentence::GroupStaysOnDrainedNode { owner, .. } => owner.to_string() == name,
            _ => false,
        };
        let room = STEPS_MAX.saturating_sub(chain.len());
        chain.extend(self.events.iter().filter(|event| event.sequence > first).filter(left).take(room).cloned());
        chain.sort_by_key(|event| event.sequence);
        chain
    }

    /// All that is told of a network is that its state changes, and those of its interfaces.
    pub(super) fn chain_of_network(&self, id: NetworkId) -> Vec<Event> {
        const SHOWN: usize = 6;
        let interfaces: Vec<String> = self.config.interfaces_of_network(id).map(|it| it.id.to_string()).collect();
        let about = |event: &&Event| match event.subject.kind {
            ObjectKind::Network => event.subject.id == id.to_string(),
            ObjectKind::NetworkInterface => interfaces.contains(&event.subject.id),
            _ => false,
        };
        let mut latest: Vec<Event> = self.events.iter().rev().filter(about).take(SHOWN).cloned().collect();
        latest.reverse();
        latest
    }

    /// To the latest event that is no mere information.
    pub(super) fn chain_of_trouble(&self) -> Vec<Event> {
        self.chain_to(self.latest(|event| event.level > Level::Information))
    }

    fn company(&self, id: GroupId) -> Company {
        Company { group: id.to_string(), resources: self.resources_of(id).iter().map(ToString::to_string).collect() }
    }

    /// Changes of settings lead to nothing by themselves.
    fn latest(&self, is: impl Fn(&Event) -> bool) -> Option<&Event> {
        self.events.iter().rev().find(|event| is(event) && !event.text.is_about_settings())
    }

    /// From the first sign to this event.
    pub(super) fn chain_to(&self, last: Option<&Event>) -> Vec<Event> {
        let (mut chain, mut next) = (Vec::new(), last);
        while let Some(event) = next.filter(|_| chain.len() < STEPS_MAX) {
            chain.push(event.clone());
            next = self.step_before(event);
        }
        chain.reverse();
        chain
    }

    /// What the event follows from.
    pub(super) fn step_before(&self, event: &Event) -> Option<&Event> {
        leads(event).into_iter().find_map(|lead| self.find_before(event, &lead))
    }

    fn find_before(&self, event: &Event, lead: &Lead) -> Option<&Event> {
        let mut earlier = self.events.iter().rev().filter(|other| other.sequence < event.sequence);
        match lead {
            Lead::Event(kind, name, is) => earlier
                .find(|other| other.subject.kind == *kind && other.subject.name == *name && is(other.text.sentence())),
            Lead::Group(name) => {
                let company = self.company(self.resolve_group(name).ok()?);
                let led = |other: &&Event| !other.text.is_about_settings() && !is_state(&other.text);
                earlier.filter(led).find(|other| company.has(other))
            }
            Lead::Restart { within_ms } => earlier
                .take_while(|other| event.wall.0.saturating_sub(other.wall.0) < *within_ms)
                .filter(|other| matches!(other.text.sentence(), Sentence::ResourceIsRestarted { .. }))
                .find(|other| other.subject == event.subject),
        }
    }
}

/// The group came to its node by it.
pub(super) fn is_arrival(text: &Message) -> bool {
    match text.sentence() {
        Sentence::GroupMoved { .. } | Sentence::GroupWentAndWaits { .. } => true,
        Sentence::Words { .. } => {
            let words = text.to_string();
            words.starts_with("Group \"") && (words.contains("\" moved from ") || words.contains("\" went from "))
        }
        _ => false,
    }
}

/// It says in which state a group is, and not why.
pub(super) fn is_state(text: &Message) -> bool {
    match text.sentence() {
        Sentence::GroupIsOnline { .. }
        | Sentence::GroupIsOffline { .. }
        | Sentence::GroupIsPartialOnline { .. }
        | Sentence::GroupIsFailed { .. } => true,
        Sentence::Words { .. } => {
            const STATES: [&str; 4] =
                ["\" is Online on ", "\" is Offline.", "\" is PartialOnline on ", "\" is Failed on "];
            let words = text.to_string();
            words.starts_with("Group \"") && STATES.iter().any(|state| words.contains(state))
        }
        _ => false,
    }
}

fn is_end_of_node(said: &Sentence) -> bool {
    matches!(said, Sentence::NodeIsDownBecause { .. } | Sentence::NodeIsDownReleased { .. })
}

fn is_drain(said: &Sentence) -> bool {
    matches!(said, Sentence::NodeIsDrained { .. } | Sentence::NodeIsAboutToStop { .. })
}

fn is_failure(said: &Sentence) -> bool {
    matches!(
        said,
        Sentence::Sentence { .. }
            | Sentence::ResourceIsRestarted { .. }
            | Sentence::ResourceFailsOver { .. }
            | Sentence::ResourceStaysFailed { .. }
            | Sentence::GroupGoesToNetwork { .. }
            | Sentence::GroupWaitsForNetwork { .. }
            | Sentence::FailedInMaintenance { .. }
            | Sentence::MoveFailedAndGoesBack { .. }
    )
}

fn about(kind: ObjectKind, name: &Fact, is: Is) -> Vec<Lead> {
    vec![Lead::Event(kind, name.to_string(), is)]
}

/// The likeliest first.
fn leads(event: &Event) -> Vec<Lead> {
    use ObjectKind::{Group, Node, Resource};
    let subject = &event.subject;
    let own = |is: Is| vec![Lead::Event(subject.kind, subject.name.clone(), is)];
    match event.text.sentence() {
        Sentence::GroupIsFailed { resource, .. } => about(Resource, resource, is_failure),
        _ if is_state(&event.text) => vec![Lead::Group(subject.name.clone())],
        Sentence::GroupMoved { from, to, because, .. } | Sentence::GroupWentAndWaits { from, to, because, .. } => {
            leads_of_reason(event, because, Some((from, to)))
        }
        Sentence::GroupStaysOffline { because, .. } => leads_of_reason(event, because, None),
        Sentence::GroupGoesWith { with, .. } => vec![Lead::Group(with.to_string())],
        Sentence::GroupMakesRoom { group, .. } => about(Group, group, |said| {
            matches!(said, Sentence::GroupStaysOffline { .. } | Sentence::GroupWentAndWaits { .. })
        }),
        Sentence::GroupFailsBack { to_name: node, .. } | Sentence::FailbackWaitsForWindow { to: node, .. } => {
            about(Node, node, |said| matches!(said, Sentence::NodeJoined { .. } | Sentence::NodeWasResumed { .. }))
        }
        Sentence::QueuedMoveBegins { .. } => own(|said| matches!(said, Sentence::MoveWasQueued { .. })),
        Sentence::GroupWaitIsOver { .. } => own(|said| matches!(said, Sentence::GroupDoesNotStartYet { .. })),
        Sentence::GroupDoesNotStartYet { what: Fact::Said(what), .. } => match what.sentence() {
            Sentence::StartsAfterGroup { group, .. } => vec![Lead::Group(group.to_string())],
            _ => Vec::new(),
        },
        Sentence::GroupStaysOnDrainedNode { owner, .. } => about(Node, owner, is_drain),
        Sentence::GroupWaitsForTerminate { node, .. } | Sentence::GroupNotStartedAfterTerminateFailed { node, .. } => {
            about(Node, node, is_end_of_node)
        }
        Sentence::GroupMayStart { .. } => own(|said| {
            matches!(
                said,
                Sentence::GroupWaitsForTerminate { .. } | Sentence::GroupNotStartedAfterTerminateFailed { .. }
            )
        }),
        Sentence::DrainCompleted { .. } | Sentence::DrainFailed { .. } => own(is_drain),
        Sentence::NodeIsQuarantined { .. } | Sentence::NodeIsNotQuarantined { .. } => own(is_end_of_node),
        Sentence::ResourceIsTriedAgain { .. } | Sentence::NetworkIsBack { .. } => own(is_failure),
        Sentence::ResourceFailsOver { why, .. } | Sentence::ResourceStaysFailed { why, .. } => leads_of_failure(why),
        Sentence::ResourceIsRestarted { number: Fact::Number(2..), period: Fact::Milliseconds(within_ms), .. } => {
            vec![Lead::Restart { within_ms: *within_ms }]
        }
        _ => Vec::new(),
    }
}

/// A resource that is not restarted in place any more was so as often as it may.
fn leads_of_failure(why: &Fact) -> Vec<Lead> {
    let Fact::Said(why) = why else { return Vec::new() };
    match why.sentence() {
        Sentence::RestartsUsedUp { period: Fact::Milliseconds(within_ms), .. } => {
            vec![Lead::Restart { within_ms: *within_ms }]
        }
        Sentence::AndRestartActionIsOne { why } | Sentence::AndObstacle { why, .. } => leads_of_failure(why),
        _ => Vec::new(),
    }
}

/// `because`: the reason in the event. `way`: from which node to which one the group went.
fn leads_of_reason(event: &Event, because: &Fact, way: Option<(&Fact, &Fact)>) -> Vec<Lead> {
    use ObjectKind::{Node, Resource};
    let Fact::Said(reason) = because else { return Vec::new() };
    let own = |is: Is| vec![Lead::Event(event.subject.kind, event.subject.name.clone(), is)];
    match (reason.sentence(), way) {
        (Sentence::Because { because }, _) => leads_of_reason(event, because, way),
        (
            Sentence::NodeWasSilent { node }
            | Sentence::ServiceStartedAnew { node }
            | Sentence::ServiceDied { node }
            | Sentence::NodeLostLease { node }
            | Sentence::ServiceWasStopped { node }
            | Sentence::MachineIsOff { node },
            _,
        ) => about(Node, node, is_end_of_node),
        (Sentence::ItsOwnerIsDrained {} | Sentence::OwnerIsDrainedAndNobodyCanRunIt {}, Some((from, _))) => {
            about(Node, from, is_drain)
        }
        (Sentence::NodeItCameFromIsResumed {}, Some((_, to))) => {
            about(Node, to, |said| matches!(said, Sentence::NodeWasResumed { .. }))
        }
        (Sentence::ItWasRequested {}, _) => own(|said| {
            matches!(
                said,
                Sentence::RequestMove { .. }
                    | Sentence::RequestOnlineOn { .. }
                    | Sentence::QueuedMoveBegins { .. }
                    | Sentence::GroupGoesWith { .. }
            )
        }),
        (Sentence::ItPrefersThatNode {}, _) => {
            own(|said| matches!(said, Sentence::GroupFailsBack { .. } | Sentence::GroupGoesWith { .. }))
        }
        (Sentence::ItsMoveWasCancelled {}, _) => {
            own(|said| matches!(said, Sentence::MoveWasCancelledAndGoesBack { .. }))
        }
        (Sentence::MadeRoomForGroup { .. }, _) => own(|said| matches!(said, Sentence::GroupMakesRoom { .. })),
        (Sentence::ResourceFailedShort { resource } | Sentence::MoveFailedBecauseOf { resource }, _) => {
            about(Resource, resource, is_failure)
        }
        (Sentence::ClientsDoNotReach { resource }, _) => {
            about(Resource, resource, |said| matches!(said, Sentence::GroupLeavesCutOff { .. }))
        }
        _ => Vec::new(),
    }
}
