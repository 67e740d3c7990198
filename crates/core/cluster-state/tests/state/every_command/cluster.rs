//! The cluster on which each sequence starts, and the objects in a state.

use crate::cases::script::set_up;
use crate::world::World;
use api::keys::Object;
use cluster_state::State;
use model::level::SUPPORTED_VERSIONS;
use model::{ObjectKind, Version};

pub(super) const CHECKPOINT: &str = "/etc/script.conf";

/// Creates everything in `cluster.txt` .
pub(super) fn create(level: u16) -> World {
    let mut world = World::new();
    world.version = Version { level, revision: 0 };
    let steps = include_str!("cluster.txt").lines().filter(|line| !line.is_empty() && !line.starts_with('#'));
    set_up(&mut world, &Vec::from_iter(steps));
    let script = world.resource("script").unwrap();
    set_up(&mut world, &[&format!(r"reg create Resources\{script}\FileSync\{CHECKPOINT}")]);
    world
}

/// Defines the list of kinds together with an exhaustive match, so that a new kind has to be added to both.
macro_rules! object_kinds {
    ($config:ident; $($kind:ident => $objects:expr,)*) => {
        pub(super) const KINDS: &[ObjectKind] = &[$(ObjectKind::$kind),*];

        pub(super) fn objects(state: &State, kind: ObjectKind) -> Vec<Object> {
            let $config = state.config();
            match kind {
                $(ObjectKind::$kind => Vec::from_iter($objects),)*
            }
        }
    };
}

object_kinds! { config;
    Cluster => [Object::Cluster],
    Node => config.nodes.keys().copied().map(Object::Node),
    Group => config.groups.keys().copied().map(Object::Group),
    Resource => config.resources.keys().copied().map(Object::Resource),
    ResourceType => config.types.values().map(|found| Object::ResourceType(found.name.clone())),
    GroupSet => config.group_sets.keys().copied().map(Object::GroupSet),
    AffinityRule => config.affinity_rules.values().map(|rule| Object::AffinityRule(rule.name.clone())),
    FaultDomain => config.fault_domains.keys().copied().map(Object::FaultDomain),
    Network => config.networks.keys().copied().map(Object::Network),
    NetworkInterface => config.interfaces.keys().copied().map(Object::NetInterface),
}

#[test]
fn cluster_has_every_kind_of_object_and_resource() {
    let state = create(SUPPORTED_VERSIONS.highest.level).state;
    for kind in KINDS {
        assert!(!objects(&state, *kind).is_empty(), "cluster.txt has no {kind:?}");
    }
    for name in state.config().types.values().map(|found| &found.name) {
        let is_used = state.config().resources.values().any(|resource| resource.type_name == *name);
        assert!(is_used, "cluster.txt has no resource of type {name}");
    }
    assert_eq!(state.replicated_resources().count(), 2);
}
