//! The course of a stop on the last of three nodes, from each of its causes.

use crate::fixture::Fixture;
use cluster_state::command::{ClusterCommand, Command};
use model::{Incarnation, NodeId, ReleaseCause, Released};
use node::{Input, LinkState, StopCause, StopRequest};

fn running() -> Fixture {
    let mut fixture = Fixture::new();
    (1..=3).for_each(|node| fixture.make_host_ready(node));
    fixture.advance(3_000);
    let links = [1, 2].map(|node| (NodeId(node), LinkState::Connected));
    send(&mut fixture, Input::Links(links.into()));
    fixture
}

fn send(fixture: &mut Fixture, input: Input) {
    fixture.nodes[2].handle(fixture.now, input);
    fixture.advance(300);
}

fn command(fixture: &mut Fixture, command: ClusterCommand) {
    send(fixture, Input::Proposal(Command::Cluster(command).into()));
}

fn released(node: u32) -> Released {
    let incarnation = Incarnation(node.into());
    Released { node: NodeId(node), incarnation, cause: ReleaseCause::Stopped, groups: Vec::new() }
}

/// Returns how often the host was told to finish, and the exit.
fn progress(fixture: &Fixture) -> (usize, Option<StopCause>) {
    (fixture.stops.iter().filter(|stop| stop.finish_host).count(), fixture.stops.iter().find_map(|stop| stop.exit))
}

#[test]
fn sigterm_announces_then_finishes_the_host_then_exits() {
    let mut fixture = running();
    send(&mut fixture, Input::Stop(StopRequest::AfterDrain));
    assert!(fixture.nodes[0].state().is_about_to_stop(NodeId(3)));
    assert_eq!(progress(&fixture), (1, None));
    send(&mut fixture, Input::HostFinished(released(3)));
    assert_eq!(progress(&fixture), (1, Some(StopCause::Signal)));
    assert!(!fixture.is_up(3) && !fixture.has_ended);
}

#[test]
fn incarnation_ends_although_the_cluster_ignores_its_release() {
    let mut fixture = running();
    let ignored = Released { incarnation: Incarnation(99), ..released(3) };
    send(&mut fixture, Input::HostFinished(ignored));
    assert!(fixture.is_up(3) && !fixture.has_ended);
    fixture.advance(model::release::RELEASE_RESEND_TIMEOUT_MS);
    assert!(fixture.has_ended);
}

#[test]
fn second_signal_ends_the_drain() {
    let mut fixture = running();
    fixture.last_is_reachable = false;
    send(&mut fixture, Input::Stop(StopRequest::AfterDrain));
    assert_eq!(progress(&fixture), (0, None));
    send(&mut fixture, Input::Stop(StopRequest::Immediate));
    assert_eq!(progress(&fixture), (1, None));
    send(&mut fixture, Input::HostGone);
    assert_eq!(progress(&fixture), (1, Some(StopCause::Signal)));
}

#[test]
fn service_that_loses_its_lease_during_the_drain_does_not_restart() {
    let mut fixture = running();
    fixture.last_is_reachable = false;
    send(&mut fixture, Input::Stop(StopRequest::AfterDrain));
    send(&mut fixture, Input::LeaseEnded);
    assert_eq!((progress(&fixture), fixture.has_ended), ((0, Some(StopCause::Signal)), false));
}

#[test]
fn node_exits_from_a_shutdown_when_all_have_released() {
    let mut fixture = running();
    command(&mut fixture, ClusterCommand::Shutdown);
    // The machine powers off as well.
    send(&mut fixture, Input::Stop(StopRequest::AfterDrain));
    assert_eq!(progress(&fixture), (0, None), "n1 still has to stop its group");
    send(&mut fixture, Input::ProposeReleased(released(1)));
    send(&mut fixture, Input::HostFinished(released(3)));
    assert_eq!(progress(&fixture), (1, None), "n2 needs a majority for its release");
    send(&mut fixture, Input::ProposeReleased(released(2)));
    assert_eq!(progress(&fixture), (1, Some(StopCause::Shutdown)));
}

#[test]
fn destruction_takes_effect_during_another_stop() {
    let mut fixture = running();
    send(&mut fixture, Input::Stop(StopRequest::Immediate));
    command(&mut fixture, ClusterCommand::Destroy);
    (1..=2).for_each(|node| send(&mut fixture, Input::ProposeReleased(released(node))));
    send(&mut fixture, Input::HostFinished(released(3)));
    assert_eq!(progress(&fixture), (1, Some(StopCause::Destruction)));
}

#[test]
fn power_off_counts_only_if_the_node_has_been_down_since_it_began() {
    let mut fixture = running();
    let while_up = fixture.nodes[0].state().index();
    fixture.last_is_reachable = false;
    fixture.nodes[0].handle(fixture.now, Input::ProposeReleased(released(3)));
    fixture.advance(5_000);
    assert!(!fixture.is_up(3));
    let while_down = fixture.nodes[0].state().index();
    for (index, is_proposed) in [(while_up, false), (while_down, true)] {
        fixture.nodes[0].handle(fixture.now, Input::PoweredOff { node: NodeId(3), incarnation: None, index });
        let written = fixture.nodes[0].effects(fixture.now).persist;
        assert_eq!(written.iter().any(|batch| !batch.entries.is_empty()), is_proposed);
    }
}

#[test]
fn node_joins_only_after_its_power_agent_has_ended() {
    let mut fixture = Fixture::new();
    fixture.nodes[0].handle(fixture.now, Input::PoweringOff { node: NodeId(3), is_running: true });
    (1..=3).for_each(|node| fixture.make_host_ready(node));
    fixture.advance(3_000);
    assert!(fixture.is_up(2) && !fixture.is_up(3));
    fixture.nodes[0].handle(fixture.now, Input::PoweringOff { node: NodeId(3), is_running: false });
    fixture.advance(3_000);
    assert!(fixture.is_up(3));
}
