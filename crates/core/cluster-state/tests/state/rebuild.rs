//! A cluster with copies is rebuilt from its backup, and a lost node is replaced.

use crate::cases::script::set_up;
use crate::invariants;
use crate::world::World;
use model::{GroupState, NodeId};

fn cluster_with_copies() -> World {
    let mut world = World::new();
    set_up(&mut world, &["nodes n1 n2", "up n1 n2", "group Cache", "resource cache in Cache"]);
    set_up(&mut world, &["set group Cache Copies 4294967295", "online group Cache", "settle"]);
    world
}

fn owner_and_state(world: &World, group: &str) -> (NodeId, GroupState) {
    let runtime = world.state.group_runtime(world.group(group).unwrap()).unwrap();
    (runtime.owner, runtime.state)
}

fn assert_lost_node_can_be_replaced(mut world: World) {
    set_up(&mut world, &["up n1", "settle", "node n2 evict"]);
    assert!(world.group("Cache@n2").is_err());
    invariants::check_derived(&world.state);
    set_up(&mut world, &["wait 60s", "node n2 add id 2", "up n2", "settle"]);
    assert_eq!(owner_and_state(&world, "Cache@n1"), (NodeId(1), GroupState::Online));
    assert_eq!(owner_and_state(&world, "Cache@n2"), (NodeId(2), GroupState::Online));
}

#[test]
fn copies_stay_with_their_lost_nodes() {
    let mut world = cluster_with_copies();
    world.rebuild(NodeId(1));
    assert_eq!(owner_and_state(&world, "Cache@n2"), (NodeId(2), GroupState::Offline));
    assert_lost_node_can_be_replaced(world);
}

#[test]
fn eviction_removes_the_copies_that_an_older_release_has_misplaced() {
    let mut world = cluster_with_copies();
    world.rebuild_with_misplaced_copies(NodeId(1));
    assert_lost_node_can_be_replaced(world);
}
