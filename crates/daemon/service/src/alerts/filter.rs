//! Selects the events that an alert reports, by topic, level and subject.

use api::alert::{About, Alert, Choice, FAULT_PROVIDER, Topic};
use cluster_state::State;
use cluster_state::outcome::{Event, Level};
use model::message::MessageKind;
use model::{GroupId, ObjectKind, ResourceId};

/// Returns the topics of an event.
pub fn topics_of(event: &Event) -> &'static [Topic] {
    // Requested operations are only informational, so a higher level means an unplanned one.
    let is_serious = event.level > Level::Information;
    match event.text.id() {
        MessageKind::GroupMoved { .. } if is_serious => &[Topic::Failover],
        MessageKind::GroupWentAndWaits { .. } if is_serious => &[Topic::Failover, Topic::GroupFailed],
        MessageKind::GroupIsFailed { .. } if is_serious => &[Topic::GroupFailed],
        MessageKind::GroupStaysOffline { .. }
        | MessageKind::GroupWaitsForMaintenance { .. }
        | MessageKind::GroupStillWaitsForMaintenance { .. }
        | MessageKind::GroupWaitsForMount { .. }
        | MessageKind::GroupWaitsForProof { .. }
        | MessageKind::GroupWaitsForConfirmation { .. }
        | MessageKind::GroupNotStartedAfterTerminateFailed { .. } => &[Topic::GroupFailed],
        MessageKind::NodeIsDownBecause { .. } | MessageKind::NodeIsDownReleased { .. } if is_serious => {
            &[Topic::NodeDown]
        }
        MessageKind::NodeIsQuarantined { .. } | MessageKind::NodeIsIsolated { .. } => &[Topic::NodeDown],
        MessageKind::NodeJoined { .. } | MessageKind::NodeHasRejoined { .. } | MessageKind::ClusterStarts { .. } => {
            &[Topic::NodeUp]
        }
        MessageKind::ResourceIsRestarted { .. }
        | MessageKind::ResourceFailsOver { .. }
        | MessageKind::ResourceStaysFailed { .. }
        | MessageKind::MoveFailedAndGoesBack { .. }
        | MessageKind::FailedInMaintenance { .. }
        | MessageKind::GroupGoesToNetwork { .. }
        | MessageKind::GroupWaitsForNetwork { .. }
        | MessageKind::GroupGoesToVolume { .. }
        | MessageKind::GroupWaitsForVolume { .. }
        | MessageKind::FailureIsNotCounted { .. }
        | MessageKind::ResourceDidNotStopCleanly { .. } => &[Topic::ResourceFailed],
        MessageKind::QuorumWasForced { .. } => &[Topic::Quorum],
        MessageKind::HealthFaultReported { .. }
        | MessageKind::HealthFaultRemoved { .. }
        | MessageKind::WatchdogHasFailed { .. } => &[Topic::Health],
        _ => &[],
    }
}

pub fn matches_event(alert: &Alert, state: &State, event: &Event) -> bool {
    !is_delivery_fault(event)
        && alert.on.iter().any(|choice| matches_choice(*choice, event))
        && (alert.about.is_empty() || alert.about.iter().any(|about| matches_subject(about, state, event)))
}

/// Returns true for events about failed alert deliveries. Reporting those would loop forever.
fn is_delivery_fault(event: &Event) -> bool {
    let is_of_alert = |fault: &str| fault.starts_with(&api::alert::fault_id(""));
    match event.text.id() {
        MessageKind::HealthFaultReported { by, .. } => by.to_string().ends_with(FAULT_PROVIDER),
        MessageKind::HealthFaultRemoved { fault } => is_of_alert(&fault.to_string()),
        _ => false,
    }
}

fn matches_choice(choice: Choice, event: &Event) -> bool {
    match choice {
        Choice::All => true,
        Choice::Warnings => event.level >= Level::Warning,
        Choice::Errors => event.level >= Level::Error,
        Choice::Topic(topic) => topics_of(event).contains(&topic),
        Choice::Sentence(number) => event.text.id().number() == number,
    }
}

fn matches_subject(about: &About, state: &State, event: &Event) -> bool {
    let subject = &event.subject;
    if subject.kind == about.kind {
        return subject.id == about.id;
    }
    // An event of a resource also concerns its group.
    let group = |id: ResourceId| state.config().resources.get(&id).map(|resource| resource.group);
    let of_group = || group(subject.id.parse().ok()?).map(|group: GroupId| group.to_string());
    about.kind == ObjectKind::Group && subject.kind == ObjectKind::Resource && of_group().as_ref() == Some(&about.id)
}

#[cfg(test)]
mod tests {
    use super::*;
    use api::alert::{DEFAULT_RATE_LIMIT, Way};
    use cluster_state::command::{ClusterCommand, Command, DownCause, GroupCommand, MemberCommand, NodeCommand};
    use model::health::HealthFault;
    use model::{Guid, Incarnation, NodeId};
    use state_fixture::{apply_ok, joined};

    fn alert(on: &[&str], about: &[GroupId]) -> Alert {
        let about = about.iter().map(|id| About { kind: ObjectKind::Group, id: id.to_string() });
        Alert {
            name: "ops".into(),
            enabled: true,
            on: on.iter().map(|word| word.parse().unwrap()).collect(),
            about: about.collect(),
            at_most: DEFAULT_RATE_LIMIT,
            way: Way::Mail { to: vec!["root".into()] },
        }
    }

    fn reported(alert: &Alert, state: &State, after: u64) -> Vec<String> {
        let events = state.events_after(after, usize::MAX);
        events.iter().filter(|event| matches_event(alert, state, event)).map(|event| event.text.to_string()).collect()
    }

    #[test]
    fn failover_topic_excludes_requested_moves() {
        let mut state = joined(3);
        let groups = ["Web", "DB"].map(|name| {
            let id = GroupId(Guid([name.len() as u8; 16]));
            let (name, owner) = (name.to_owned(), NodeId(2));
            apply_ok(&mut state, Command::Group(GroupCommand::Create { id, name, group_type: 9999, owner }));
            id
        });
        let before = state.last_event();
        let (group, node) = ("Web".to_owned(), Some("n3".to_owned()));
        apply_ok(&mut state, Command::Group(GroupCommand::Move { group, node, flags: 0, parameters: Vec::new() }));
        apply_ok(&mut state, Command::Node(NodeCommand::Pause { node: "n1".into() }));
        assert_eq!(reported(&alert(&["failover", "node-down", "warning"], &[]), &state, before), Vec::<String>::new());
        let (node, incarnation, cause) = (NodeId(3), Incarnation(3), DownCause::LeaseExpired);
        apply_ok(&mut state, MemberCommand::Down { node, incarnation, generation: 0, cause, silent_ms: 0 });
        let failovers = reported(&alert(&["failover"], &[]), &state, before);
        assert!(matches!(&failovers[..], [only] if only.contains("\"Web\" moved from n3 to n2")), "{failovers:?}");
        assert_eq!(reported(&alert(&["node-down"], &[]), &state, before).len(), 1);
        assert_eq!(reported(&alert(&["failover"], &groups[1..]), &state, before), Vec::<String>::new());
        assert_eq!(reported(&alert(&["100"], &groups[..1]), &state, before).len(), 2, "both moves have that sentence");
    }

    #[test]
    fn delivery_faults_are_not_reported() {
        let mut state = joined(1);
        let before = state.last_event();
        let fault = |id: String, provider: &str| {
            let provider = provider.into();
            Command::Cluster(ClusterCommand::AddHealthFault(HealthFault { id, provider, ..HealthFault::default() }))
        };
        let own = api::alert::fault_id("ops");
        apply_ok(&mut state, fault(own.clone(), FAULT_PROVIDER));
        apply_ok(&mut state, Command::Cluster(ClusterCommand::RemoveHealthFault { id: own }));
        assert_eq!(reported(&alert(&["all"], &[]), &state, before), Vec::<String>::new());
        apply_ok(&mut state, fault("disk".into(), "smart"));
        assert_eq!(reported(&alert(&["health"], &[]), &state, before).len(), 1);
    }
}
