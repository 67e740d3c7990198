//! Which events an alert is about.

use api::alert::{About, Alert, Choice, FAULT_PROVIDER, Topic};
use cluster_state::State;
use cluster_state::outcome::{Event, Level};
use model::message::Sentence;
use model::{GroupId, ObjectKind, ResourceId};

/// What an event tells of. Sentences are kept in words at functional level 1, and tell nothing then.
pub fn topics_of(event: &Event) -> &'static [Topic] {
    // What is as serious as that was not requested.
    let is_serious = event.level > Level::Information;
    match event.text.sentence() {
        Sentence::GroupMoved { .. } if is_serious => &[Topic::Failover],
        Sentence::GroupWentAndWaits { .. } if is_serious => &[Topic::Failover, Topic::GroupFailed],
        Sentence::GroupIsFailed { .. }
        | Sentence::GroupStaysOffline { .. }
        | Sentence::GroupNotStartedAfterTerminateFailed { .. } => &[Topic::GroupFailed],
        Sentence::NodeIsDownBecause { .. } | Sentence::NodeIsDownReleased { .. } if is_serious => &[Topic::NodeDown],
        Sentence::NodeIsQuarantined { .. } => &[Topic::NodeDown],
        Sentence::NodeJoined { .. } | Sentence::ClusterStarts { .. } => &[Topic::NodeUp],
        Sentence::ResourceIsRestarted { .. }
        | Sentence::ResourceFailsOver { .. }
        | Sentence::ResourceStaysFailed { .. }
        | Sentence::MoveFailedAndGoesBack { .. }
        | Sentence::FailedInMaintenance { .. }
        | Sentence::GroupGoesToNetwork { .. }
        | Sentence::GroupWaitsForNetwork { .. }
        | Sentence::ResourceDidNotStopCleanly { .. } => &[Topic::ResourceFailed],
        Sentence::QuorumWasForced { .. } => &[Topic::Quorum],
        Sentence::HealthFaultReported { .. } | Sentence::HealthFaultRemoved { .. } => &[Topic::Health],
        _ => &[],
    }
}

pub fn is_wanted(alert: &Alert, state: &State, event: &Event) -> bool {
    !is_own(event)
        && alert.on.iter().any(|choice| is_chosen(*choice, event))
        && (alert.about.is_empty() || alert.about.iter().any(|about| is_about(about, state, event)))
}

/// That an alert was not delivered is not reported, or it would never end.
fn is_own(event: &Event) -> bool {
    let is_of_alert = |fault: &str| fault.starts_with(&api::alert::fault_id(""));
    match event.text.sentence() {
        Sentence::HealthFaultReported { by, .. } => by.to_string().ends_with(FAULT_PROVIDER),
        Sentence::HealthFaultRemoved { fault } => is_of_alert(&fault.to_string()),
        _ => false,
    }
}

fn is_chosen(choice: Choice, event: &Event) -> bool {
    match choice {
        Choice::All => true,
        Choice::Warnings => event.level >= Level::Warning,
        Choice::Errors => event.level >= Level::Error,
        Choice::Topic(topic) => topics_of(event).contains(&topic),
        Choice::Sentence(number) => event.text.sentence().number() == number,
    }
}

fn is_about(about: &About, state: &State, event: &Event) -> bool {
    let subject = &event.subject;
    if subject.kind == about.kind {
        return subject.id == about.id;
    }
    // What happens to a resource happens to its group.
    let group = |id: ResourceId| state.config().resources.get(&id).map(|resource| resource.group);
    let of_group = || group(subject.id.parse().ok()?).map(|group: GroupId| group.to_string());
    about.kind == ObjectKind::Group && subject.kind == ObjectKind::Resource && of_group().as_ref() == Some(&about.id)
}

#[cfg(test)]
mod tests {
    use super::*;
    use api::alert::{AT_MOST, Way};
    use cluster_state::command::{ClusterCommand, Command, DownCause, GroupCommand, MemberCommand, NodeCommand};
    use model::health::HealthFault;
    use model::{Guid, Incarnation, NodeId};
    use state_fixture::{done, joined};

    fn alert(on: &[&str], about: &[GroupId]) -> Alert {
        let about = about.iter().map(|id| About { kind: ObjectKind::Group, id: id.to_string() });
        Alert {
            name: "ops".into(),
            enabled: true,
            on: on.iter().map(|word| word.parse().unwrap()).collect(),
            about: about.collect(),
            at_most: AT_MOST,
            way: Way::Mail { to: vec!["root".into()] },
        }
    }

    fn told(alert: &Alert, state: &State, after: u64) -> Vec<String> {
        let events = state.events_after(after, usize::MAX);
        events.iter().filter(|event| is_wanted(alert, state, event)).map(|event| event.text.to_string()).collect()
    }

    #[test]
    fn a_failover_is_told_and_a_move_that_somebody_asked_for_is_not() {
        let mut state = joined(3);
        let groups = ["Web", "DB"].map(|name| {
            let id = GroupId(Guid([name.len() as u8; 16]));
            let (name, owner) = (name.to_owned(), NodeId(2));
            done(&mut state, Command::Group(GroupCommand::Create { id, name, group_type: 9999, owner }));
            id
        });
        let before = state.last_event();
        let (group, node) = ("Web".to_owned(), Some("n3".to_owned()));
        done(&mut state, Command::Group(GroupCommand::Move { group, node, flags: 0, parameters: Vec::new() }));
        done(&mut state, Command::Node(NodeCommand::Pause { node: "n1".into() }));
        assert_eq!(told(&alert(&["failover", "node-down", "warning"], &[]), &state, before), Vec::<String>::new());
        let (node, incarnation, cause) = (NodeId(3), Incarnation(3), DownCause::LeaseExpired);
        done(&mut state, MemberCommand::Down { node, incarnation, cause, silent_ms: 0 });
        let failovers = told(&alert(&["failover"], &[]), &state, before);
        assert!(matches!(&failovers[..], [only] if only.contains("\"Web\" moved from n3 to n2")), "{failovers:?}");
        assert_eq!(told(&alert(&["node-down"], &[]), &state, before).len(), 1);
        assert_eq!(told(&alert(&["failover"], &groups[1..]), &state, before), Vec::<String>::new());
        assert_eq!(told(&alert(&["100"], &groups[..1]), &state, before).len(), 2, "both moves have that sentence");
    }

    #[test]
    fn that_nobody_could_be_told_is_not_told() {
        let mut state = joined(1);
        let before = state.last_event();
        let fault = |id: String, provider: &str| {
            let provider = provider.into();
            Command::Cluster(ClusterCommand::AddHealthFault(HealthFault { id, provider, ..HealthFault::default() }))
        };
        let own = api::alert::fault_id("ops");
        done(&mut state, fault(own.clone(), FAULT_PROVIDER));
        done(&mut state, Command::Cluster(ClusterCommand::RemoveHealthFault { id: own }));
        assert_eq!(told(&alert(&["all"], &[]), &state, before), Vec::<String>::new());
        done(&mut state, fault("disk".into(), "smart"));
        assert_eq!(told(&alert(&["health"], &[]), &state, before).len(), 1);
    }
}
