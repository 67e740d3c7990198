//! What an application that can never start costs a cluster with default settings (policies 5.14, 5.19).

use super::script::set_up;
use crate::world::World;
use cluster_state::outcome::Level;
use model::ResourceState;

/// Lets every start of `app` fail for a day, in a group that has the further resources of `steps`.
fn fail_for_a_day(steps: &[&str]) -> (World, u64) {
    let mut world = World::new();
    set_up(&mut world, &["nodes n1 n2 n3", "up n1 n2 n3", "group Web", "resource app in Web"]);
    set_up(&mut world, steps);
    set_up(&mut world, &["online group Web"]);
    let end = world.state.time().plus_ms(24 * 3_600_000);
    let seen = world.state.to_image().next_event - 1;
    while world.state.time() < end {
        let state = |name| Some(world.state.resource_runtime(world.state.resolve_resource(name).ok()?)?.state);
        let step = match (state("db"), state("app")) {
            (Some(ResourceState::OnlinePending), _) => "report db online".into(),
            (Some(ResourceState::OfflinePending), _) => "report db offline".into(),
            (_, Some(ResourceState::OnlinePending)) => "report app failed".into(),
            _ => format!("wait {}ms", world.state.next_due().unwrap().since_ms(world.state.time())),
        };
        set_up(&mut world, &[&step]);
    }
    (world, seen)
}

fn starts(world: &World, resource: &str) -> u64 {
    world.state.resource_runtime(world.state.resolve_resource(resource).unwrap()).unwrap().attempt.0
}

#[test]
fn day_of_failures_has_bounded_starts_events_and_alerts() {
    let (world, seen) = fail_for_a_day(&[]);
    let events = world.state.events_after(seen, usize::MAX);
    let alerts = events.iter().filter(|event| event.level > Level::Information).count();
    assert_eq!((starts(&world, "app"), events.len(), alerts), (910, 613, 15));
}

/// Three starts belong to the first failovers, and two to each round that goes to the other nodes.
#[test]
fn day_of_failures_rarely_moves_a_working_database() {
    let (provider, _) = fail_for_a_day(&["resource db in Web", "depend app on db"]);
    assert_eq!(starts(&provider, "db"), 3 + 2 * 6);
    let (neighbour, _) = fail_for_a_day(&["resource db in Web"]);
    assert_eq!(starts(&neighbour, "db"), 3 + 2 * 4);
}
