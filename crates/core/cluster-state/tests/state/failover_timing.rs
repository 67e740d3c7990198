//! The phases that the event of a failover reports.

use crate::cases::script::set_up;
use crate::world::World;
use cluster_state::command::{DownCause, MemberCommand};
use cluster_state::runtime::Phase;

/// Returns the reported end of n1's lease, in milliseconds after the last contact.
fn lease_end_ms(steps: &[&str], silent_ms: u32) -> u32 {
    let mut world = World::new();
    set_up(&mut world, &["nodes n1 n2 n3", "up n1 n2 n3", "group Web on n1", "resource app in Web"]);
    set_up(&mut world, &["online group Web", "settle", "wait 60s"]);
    set_up(&mut world, steps);
    let node = world.node("n1").unwrap();
    let (incarnation, cause) = (world.incarnation(node, false), DownCause::LeaseExpired);
    world.apply(MemberCommand::Down { node, incarnation, generation: 0, cause, silent_ms });
    set_up(&mut world, &["settle"]);
    let mut phases = world.state.events_after(0, usize::MAX).into_iter().flat_map(|event| event.phases);
    phases.find(|(phase, _)| *phase == Phase::LeaseEnd).unwrap().1
}

#[test]
fn lease_end_shows_the_lease_of_a_hand_over() {
    assert_eq!(lease_end_ms(&[], 1_450), 1_000);
    assert_eq!(lease_end_ms(&["node n1 hand-over 4000"], 4_450), 4_000);
    let completed = ["node n1 hand-over 4000", "node n1 handed-over"];
    assert_eq!(lease_end_ms(&completed, 4_450), 4_000);
    assert_eq!(lease_end_ms(&completed, 1_450), 1_000, "it had a normal lease again");
}
