//! Tests that the record of an incident survives other events.

use cluster_state::State;
use cluster_state::archive::ARCHIVE_MAX;
use cluster_state::command::{ClusterCommand, Command};
use cluster_state::outcome::EVENTS_MAX;
use model::health::HealthFault;
use state_fixture::{apply_ok, joined};

/// Causes a warning and a routine event.
fn make_noise(state: &mut State) {
    let fault = HealthFault { id: "noise".into(), ..HealthFault::default() };
    apply_ok(state, Command::Cluster(ClusterCommand::AddHealthFault(fault)));
    apply_ok(state, Command::Cluster(ClusterCommand::RemoveHealthFault { id: "noise".into() }));
}

#[test]
fn loss_of_a_node_outlasts_routine_events_and_repeated_warnings() {
    let mut state = joined(3);
    let (node, before) = (model::NodeId(3), state.last_event());
    let (incarnation, cause) = (state.active_incarnation(node).unwrap(), model::release::ReleaseCause::ServiceDied);
    apply_ok(
        &mut state,
        cluster_state::command::MemberCommand::Released { node, incarnation, cause, groups: Vec::new() },
    );
    let loss = state.events_after(before, 1).remove(0);
    let (mut earlier, mut for_readers) = (state.clone(), state.for_readers(None));
    for round in 0..EVENTS_MAX + ARCHIVE_MAX {
        make_noise(&mut state);
        if round % 500 == 0 {
            for_readers = state.for_readers(Some(model::hive::Earlier { original: &earlier, filtered: &for_readers }));
            earlier = state.clone();
            let numbers = |state: &State| Vec::from_iter(state.archived_events().map(|event| event.sequence));
            assert_eq!(numbers(&for_readers), numbers(&state));
        }
    }
    assert!(state.archived_events().any(|event| *event == loss));
    assert!((ARCHIVE_MAX / 2..=ARCHIVE_MAX).contains(&state.archived_events().count()));
    assert_eq!(State::from_image(state.to_image()).unwrap(), state);
}
