//! A bug in the state machine must not leave a cluster that cannot start (decision 0027).

use crate::fixture::Fixture;
use cluster_state::State;
use cluster_state::command::*;
use consensus::io::Voters;
use model::{Guid, Incarnation, NodeId, RequestId, ResourceId, ResourceState, Win32Code};
use node::quorum::forced::replay_onto;
use node::{ClientResponse, InjectedFaults, Input, SnapshotTask};

const FIRST: ResourceId = ResourceId(Guid([8; 16]));
const SECOND: ResourceId = ResourceId(Guid([9; 16]));

fn bug() -> cluster_state::InjectedFaults {
    cluster_state::InjectedFaults { panic_on_failure: true, ..Default::default() }
}

/// Returns a cluster whose leader is starting two resources. The given nodes run a release with the bug.
fn cluster(buggy_nodes: &[usize]) -> Fixture {
    let mut fixture = Fixture::new();
    for node in buggy_nodes {
        fixture.nodes[*node].inject_faults(InjectedFaults { policies: bug(), ..Default::default() });
    }
    fixture.make_host_ready(1);
    fixture.advance(3_000);
    for id in [FIRST, SECOND] {
        let create = ResourceCommand::Create {
            id,
            group: "Cluster Group".into(),
            name: format!("app{}", id.0.0[0]),
            type_name: "Generic Application".into(),
            separate_monitor: false,
        };
        propose(&mut fixture, Command::Resource(create));
        propose(&mut fixture, Command::Resource(ResourceCommand::Online { resource: id.to_string(), flags: 0 }));
    }
    fixture.advance(100);
    fixture
}

fn propose(fixture: &mut Fixture, command: impl Into<LogCommand>) {
    fixture.nodes[0].handle(fixture.now, Input::Proposal(command.into()));
}

fn reports(fixture: &Fixture, statuses: &[(ResourceId, ReportStatus)]) -> LogCommand {
    let reports = statuses.iter().map(|&(resource, status)| {
        let runtime = fixture.nodes[0].state().resource_runtime(resource).unwrap();
        ResourceReport {
            resource,
            epoch: runtime.epoch,
            attempt: runtime.attempt,
            sequence: 1,
            status,
            code: 0,
            message: String::new(),
            ages: ReportAges::default(),
            file: None,
        }
    });
    LogCommand::Reports(Reports { node: NodeId(1), incarnation: Incarnation(1), reports: reports.collect() })
}

/// Sends three requests at once. The second one runs into the bug, but only after the first one has been applied.
fn trigger_bug(fixture: &mut Fixture) {
    let online = reports(fixture, &[(FIRST, ReportStatus::Online)]);
    propose(fixture, online);
    fixture.advance(100);
    let commands = [
        ResourceCommand::Rename { resource: FIRST.to_string(), name: "before".into() },
        ResourceCommand::Fail { resource: "before".into() },
        ResourceCommand::Rename { resource: "before".into(), name: "after".into() },
    ];
    for (ticket, command) in (1u64..).zip(commands) {
        let request = RequestId(ticket.into()).into();
        let command = Command::Resource(command).into();
        fixture.nodes[0].handle(fixture.now, Input::Request { ticket, request, command });
    }
    fixture.advance(100);
}

fn assert_only_the_failure_is_missing(state: &State) {
    assert_eq!(state.resolve_resource("after"), Ok(FIRST));
    assert_eq!(state.resource_runtime(FIRST).unwrap().state, ResourceState::Online);
}

fn faults(fixture: &Fixture) -> Vec<String> {
    fixture.nodes[1].state().health_faults().into_iter().map(|fault| fault.id).collect()
}

#[test]
fn request_that_panics_is_refused_and_all_releases_agree() {
    let mut fixture = cluster(&[0, 1]);
    trigger_bug(&mut fixture);

    let [ClientResponse::Applied(Err(refusal)), ClientResponse::Applied(Ok(_)), ClientResponse::Applied(Ok(_))] =
        &fixture.responses[..]
    else {
        panic!("{:?}", fixture.responses);
    };
    assert_eq!(refusal.code, Win32Code::ERROR_INTERNAL_ERROR);
    assert!(refusal.message.contains("injected bug"));
    assert_eq!(faults(&fixture), ["bug-in-request"]);
    let after_upgrade = replay_onto(State::empty(), &fixture.log).unwrap().state;
    assert_only_the_failure_is_missing(&after_upgrade);
    for node in &fixture.nodes {
        assert!(node.state().to_image() == after_upgrade.to_image());
    }
}

/// Large values make Raft commit a batch in parts.
#[test]
fn leader_agrees_with_its_followers_after_batches_of_any_size() {
    for (count, bytes) in [(150_u64, 1), (60, 200_000)] {
        let mut fixture = cluster(&[]);
        propose(&mut fixture, Command::Registry(RegistryCommand::CreateKey { path: "App".into() }));
        fixture.advance(100);
        for ticket in 1..=count {
            let value = model::Value::Binary(vec![7; bytes].into());
            let command =
                Command::Registry(RegistryCommand::SetValue { path: "App".into(), name: ticket.to_string(), value })
                    .into();
            fixture.nodes[0]
                .handle(fixture.now, Input::Request { ticket, request: RequestId(ticket.into()).into(), command });
        }
        fixture.advance(500);
        let done = fixture.responses.iter().filter(|it| matches!(it, ClientResponse::Applied(Ok(_))));
        assert_eq!(done.count() as u64, count);
        assert!(fixture.nodes[0].state().to_image() == fixture.nodes[1].state().to_image());
    }
}

#[test]
fn report_that_panics_holds_up_no_other_and_floods_no_log() {
    let mut fixture = cluster(&[0, 1, 2]);
    let failed = (FIRST, ReportStatus::Failed { gone: true });
    let both = reports(&fixture, &[failed, (SECOND, ReportStatus::Online)]);
    propose(&mut fixture, both);
    fixture.advance(100);
    assert_eq!(fixture.nodes[1].state().resource_runtime(SECOND).unwrap().state, ResourceState::Online);
    assert_eq!(faults(&fixture), ["bug-in-decision"]);

    let entries = fixture.log.len();
    let retry = reports(&fixture, &[failed]);
    propose(&mut fixture, retry);
    fixture.advance(100);
    assert_eq!(fixture.log.len(), entries);
}

#[test]
#[should_panic(expected = "cannot be applied: injected bug. If another node runs, install its release here")]
fn follower_stops_rather_than_skip_what_another_release_has_applied() {
    trigger_bug(&mut cluster(&[1]));
}

#[test]
fn forced_quorum_skips_a_stored_entry_that_panics() {
    let mut fixture = cluster(&[]);
    trigger_bug(&mut fixture);
    let mut state = State::empty();
    state.inject_faults(bug());

    let replayed = replay_onto(state, &fixture.log).unwrap();

    assert_eq!(replayed.skipped.len(), 1);
    assert_only_the_failure_is_missing(&replayed.state);
}

#[test]
fn unreadable_snapshot_is_reported_and_tried_again_later() {
    let mut fixture = cluster(&[]);
    let mut image = fixture.nodes[0].state().to_image();
    image.hive.set_value("", "ClusterFunctionalLevel", model::Value::Dword(99), image.wall).unwrap();
    let task = SnapshotTask { state: State::from_image(image).unwrap(), index: 1, term: 1, voters: Voters::default() };
    let error = task.encode().unwrap_err();
    let follower = &mut fixture.nodes[1];
    follower.set_snapshot_interval(1, 0);
    assert!(follower.effects(fixture.now).snapshot.is_some());

    follower.handle(fixture.now, Input::SnapshotFailed(error));
    fixture.advance(100);

    assert_eq!(faults(&fixture), ["bug-in-snapshot"]);
    assert!(fixture.nodes[1].effects(fixture.now).snapshot.is_none());
    fixture.now.boot = fixture.now.boot.plus_ms(60_000);
    assert!(fixture.nodes[1].effects(fixture.now).snapshot.is_some());
}
