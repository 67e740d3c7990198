//! The migration of old data, and the results that the log stores (decision 0008).

use crate::fixture::Fixture;
use cluster_state::State;
use cluster_state::command::{LogCommand, MemberCommand};
use consensus::io::LogEntry;
use model::level::SUPPORTED_VERSIONS;
use model::{NodeId, Version, VoterId, Win32Code};
use node::{EndCause, Input, NodeError};

const OLD: Version = Version { level: 2, revision: 0 };

fn entries(fixture: &Fixture) -> Vec<(LogCommand, Option<u32>)> {
    let decoded = fixture.log.iter().filter_map(|it| store_proto::decode_entry_and_result(it.command()?).ok());
    decoded.map(|(entry, result)| (entry.command, result)).collect()
}

fn started(version: Version) -> Fixture {
    let mut fixture = Fixture::formed_at(version);
    (1..=3).for_each(|node| fixture.make_host_ready(node));
    fixture
}

fn call_from_third(fixture: &mut Fixture, is_older: bool) {
    let by = VoterId { node: NodeId(3), storage: 1 };
    for node in &mut fixture.nodes[..2] {
        node.handle(fixture.now, Input::PeerConnected { by, is_member: true, is_older });
    }
}

#[test]
fn old_data_is_raised_before_any_join_and_every_node_takes_a_snapshot() {
    let mut fixture = started(OLD);
    fixture.advance(5_000);
    let log = entries(&fixture);
    assert!(matches!(log[0].0, LogCommand::Form(_)));
    assert_eq!(log[1].0, LogCommand::Migrate(SUPPORTED_VERSIONS.highest));
    assert!((1..=3).all(|node| fixture.is_up(node)));
    fixture.snapshots.sort();
    assert_eq!(fixture.snapshots, [0, 1, 2].map(|node| (node, SUPPORTED_VERSIONS.highest.level)));
}

#[test]
fn node_gives_way_to_an_older_peer_while_the_data_is_old() {
    let mut fixture = started(OLD);
    call_from_third(&mut fixture, true);
    fixture.advance(10_000);
    assert_eq!(entries(&fixture).len(), 1, "nothing follows the old log");
    assert_eq!(fixture.ended[..2], [Some(EndCause::OlderPeer(NodeId(3))); 2]);
}

#[test]
fn older_peer_is_no_obstacle_once_it_is_upgraded_or_at_its_own_level() {
    for (version, is_upgraded) in [(OLD, true), (SUPPORTED_VERSIONS.lowest, false)] {
        let mut fixture = started(version);
        call_from_third(&mut fixture, true);
        call_from_third(&mut fixture, !is_upgraded);
        fixture.advance(10_000);
        assert!(fixture.ended == [None; 3] && fixture.is_up(1), "{version}");
    }
}

#[test]
fn results_are_stored_from_this_level_on() {
    for (version, expected) in [(SUPPORTED_VERSIONS.lowest, None), (SUPPORTED_VERSIONS.highest, Some(0))] {
        let mut fixture = started(version);
        fixture.advance(5_000);
        let mut log = entries(&fixture).into_iter();
        let join = log.find(|(command, _)| matches!(command, LogCommand::Member(MemberCommand::Join { .. })));
        assert_eq!(join.unwrap().1, expected);
    }
}

#[test]
fn replay_that_disagrees_with_a_stored_result_stops() {
    let mut fixture = started(SUPPORTED_VERSIONS.highest);
    fixture.advance(5_000);
    let replay = |log: &[LogEntry]| node::quorum::forced::replay_onto(State::empty(), log).map(drop);
    assert!(replay(&fixture.log).is_ok());
    let first = fixture.log.iter_mut().find(|entry| entry.command().is_some()).unwrap();
    let index = first.index;
    first.data = store_proto::with_result(&first.data, Win32Code::ERROR_ACCESS_DENIED);
    let error = replay(&fixture.log).unwrap_err();
    assert!(matches!(error, NodeError::ResultDiffers { index: at, stored: 5, replayed: 0 } if at == index), "{error}");
}
