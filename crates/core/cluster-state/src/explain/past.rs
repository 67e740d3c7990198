//! Explains an object at an earlier time, from the events alone. Events record decisions and their reasons rather than
//! the full state, so the explanation lists what is missing.

use super::{Explanation, Statement, chain};
use crate::outcome::{Event, Level, ObjectKind, Subject};
use crate::state::State;
use api::keys::Object;
use model::message::MessageKind;
use model::{Message, NodeId, Refused, WallTime};

/// Maximum number of events shown as obstacles, and as what happened next.
const EVENTS_SHOWN: usize = 3;

/// An object's state and owner, as reconstructed from events.
#[derive(Default)]
struct PastStatus {
    state: String,
    owner: String,
}

impl State {
    /// Like [`State::explain`], for the time `at`. Also works for a deleted object while an event still mentions it.
    pub fn explain_past(&self, kind: Option<ObjectKind>, name: &str, at: WallTime) -> Result<Explanation, Refused> {
        let (subject, object, others) = match self.resolve_explained(kind, name) {
            Ok((object, others)) => (self.subject(&object), Some(object), others),
            Err(refused) => (self.subject_of_events(kind, name).ok_or(refused)?, None, Vec::new()),
        };
        let subjects = self.related_subjects(&subject, object.as_ref());
        let is_related = |of: &Subject| subjects.iter().any(|(kind, id)| *kind == of.kind && *id == of.id);
        let related = || self.events.iter().filter(|event| is_related(&event.subject));
        let before: Vec<&Event> = related().filter(|event| event.wall <= at).collect();
        let status = past_status(&before, subject.kind);
        let is_about = |event: &&&Event| event.subject.kind == ObjectKind::Group && !event.refused.is_empty();
        let placed = before.iter().rev().find(|event| chain::is_arrival(&event.text));
        let refused = before.iter().rev().find(is_about);
        let since = before.iter().rposition(|event| matches!(event.text.id(), MessageKind::GroupIsOnline { .. }));
        let problems = before[since.map_or(0, |at| at + 1)..].iter().filter(|event| event.level > Level::Information);
        let next = related().filter(|event| event.wall > at && !event.text.is_settings_change()).take(EVENTS_SHOWN);
        let last = before.iter().rev().find(|event| !event.text.is_settings_change()).copied();
        let summary = summary(&subject, &status);
        Ok(Explanation {
            kind: subject.kind,
            owner: status.owner,
            state: status.state,
            wall: at,
            summary,
            placed: placed.map(|event| Statement::from_event(event)),
            nodes: refused.map(|event| self.rejected_nodes(event)).unwrap_or_default(),
            obstacles: problems.rev().take(EVENTS_SHOWN).map(|event| Statement::from_event(event)).collect(),
            upcoming: next.map(|event| Statement::from_event(event).due_in(event.wall.0 - at.0)).collect(),
            chain: self.chain_to(last),
            next: object.iter().map(|_| self.explain_command(subject.kind, &subject.name)).collect(),
            not_recorded: self.gaps(subject.kind, at, refused.is_some()),
            others,
            id: subject.id,
            name: subject.name,
        })
    }

    /// Finds a deleted object in the latest event about it.
    fn subject_of_events(&self, kind: Option<ObjectKind>, name: &str) -> Option<Subject> {
        let has_name = |subject: &&Subject| {
            kind.is_none_or(|kind| subject.kind == kind)
                && (model::fold::equals(&subject.name, name) || subject.id == name)
        };
        self.events.iter().rev().map(|event| &event.subject).find(has_name).cloned()
    }

    /// Returns the subjects whose events concern the object: itself, plus a group's resources or a resource's group.
    fn related_subjects(&self, subject: &Subject, object: Option<&Object>) -> Vec<(ObjectKind, String)> {
        let mut subjects = vec![(subject.kind, subject.id.clone())];
        match object {
            Some(Object::Group(id)) => {
                let resources = self.resources_of(*id).iter();
                subjects.extend(resources.map(|resource| (ObjectKind::Resource, resource.to_string())));
            }
            Some(Object::Resource(id)) => {
                subjects.push((ObjectKind::Group, self.config.resource(*id).group.to_string()));
            }
            _ => {}
        }
        subjects
    }

    fn rejected_nodes(&self, event: &Event) -> Vec<Statement> {
        let statement = |(node, why): &(NodeId, Message)| {
            let node = self.node_name(*node);
            Statement {
                node: node.clone(),
                ..Statement::new(format!("{node} was not taken: {why}.")).with_rule(event.rule.clone())
            }
        };
        event.refused.iter().map(statement).collect()
    }

    fn gaps(&self, kind: ObjectKind, at: WallTime, has_refused: bool) -> Vec<String> {
        let mut gaps = Vec::new();
        if self.events.front().is_none_or(|oldest| oldest.wall > at) {
            gaps.push(match self.archive.front().is_some_and(|oldest| oldest.wall <= at) {
                true => "Only warnings, errors and failovers go back that far: see `quorate events --limit 0`.",
                false => "The retained events do not go back that far.",
            });
        }
        if matches!(kind, ObjectKind::Group | ObjectKind::Resource) && !has_refused {
            gaps.push("The reasons against other nodes are recorded only when a group is placed.");
        }
        if kind == ObjectKind::Resource {
            gaps.push("For a resource, only failures and requests are recorded, not every state change.");
        }
        gaps.push("What was scheduled next is not recorded; what actually happened next is shown instead.");
        gaps.into_iter().map(Into::into).collect()
    }
}

fn summary(subject: &Subject, status: &PastStatus) -> String {
    let (kind, name) = (subject.kind.name(), &subject.name);
    let label = if subject.kind == ObjectKind::Node { name.clone() } else { format!("{kind} \"{name}\"") };
    match (status.state.as_str(), status.owner.as_str()) {
        ("", "") => format!("The events do not show what state {label} was in."),
        ("", owner) => format!("The events show only that {label} was on {owner}."),
        (state, "") => format!("According to the events, {label} was {state}."),
        (state, owner) => format!("According to the events, {label} was {state} on {owner}."),
    }
}

/// Replays the events to find the object's last known state and owner.
fn past_status(before: &[&Event], kind: ObjectKind) -> PastStatus {
    let mut found = PastStatus::default();
    for event in before {
        let (state, owner) = match event.text.id() {
            MessageKind::GroupIsOnline { owner, .. } => (Some("Online"), Some(owner)),
            MessageKind::GroupIsPartialOnline { owner, .. } => (Some("PartialOnline"), Some(owner)),
            MessageKind::GroupIsFailed { owner, .. } => (Some("Failed"), Some(owner)),
            MessageKind::GroupIsOffline { .. } => (Some("Offline"), None),
            MessageKind::GroupMoved { to, .. } | MessageKind::GroupWentAndWaits { to, .. } => (None, Some(to)),
            MessageKind::NodeIsDownBecause { .. }
            | MessageKind::NodeIsDownReleased { .. }
            | MessageKind::NodeIsIsolated { .. } => (Some("Down"), None),
            MessageKind::NodeWasPaused { .. } | MessageKind::NodeIsDrained { .. } => (Some("Paused"), None),
            MessageKind::NodeWasResumed { .. }
            | MessageKind::NodeJoined { .. }
            | MessageKind::NodeHasRejoined { .. }
            | MessageKind::ClusterStarts { .. } => (Some("Up"), None),
            _ => continue,
        };
        match state {
            Some(state) if event.subject.kind == kind => found.state = state.into(),
            // All resources of an Online or Offline group are assumed to be in the same state.
            Some(state @ ("Online" | "Offline")) if kind == ObjectKind::Resource => found.state = state.into(),
            Some(_) if kind == ObjectKind::Resource => found.state = String::new(),
            _ => {}
        }
        if let Some(owner) = owner {
            found.owner = owner.to_string();
        }
    }
    found
}
