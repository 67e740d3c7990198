//! Tests of networks and routes. With random adapter reports from any node in any order, the networks stay consistent
//! and no object is left over or missing.

use crate::world::World;
use cluster_state::State;
use cluster_state::command::{
    Adapter, Command, LogCommand, MemberCommand, NetworkCommand, PropertyChange, PropertyScope,
};
use model::{NetInterfaceState, NodeId, ReleaseCause, Subnet, Value};
use proptest::collection::vec;
use proptest::prelude::*;
use std::collections::BTreeSet;

const NODES: u32 = 3;

#[derive(Clone, Debug)]
enum Action {
    Adapters(u32, Vec<Adapter>),
    Join(u32),
    Stop(u32),
    Rename(usize, u32),
}

/// Draws from few names and subnets, so that they collide.
fn adapters() -> impl Strategy<Value = Vec<Adapter>> {
    let subnet = (0..5u8, 1..4u8).prop_map(|(net, host)| match net {
        4 => format!("fd77::{host}/64"),
        net => format!("10.77.{net}.{host}/24"),
    });
    let adapter = (0..4u8, any::<bool>(), vec(subnet, 0..3)).prop_map(|(name, ready, addresses)| Adapter {
        name: format!("eth{name}"),
        id: String::new(),
        ready,
        dhcp: false,
        addresses: addresses.iter().map(|text| text.parse().expect("a subnet")).collect(),
    });
    vec(adapter, 0..4).prop_map(|mut adapters| {
        let mut seen = BTreeSet::new();
        adapters.retain(|adapter: &Adapter| seen.insert(adapter.name.clone()));
        adapters
    })
}

fn action() -> impl Strategy<Value = Action> {
    prop_oneof![
        8 => (1..=NODES, adapters()).prop_map(|(node, adapters)| Action::Adapters(node, adapters)),
        1 => (1..=NODES).prop_map(Action::Join),
        1 => (1..=NODES).prop_map(Action::Stop),
        1 => (0..4usize, 0..3u32).prop_map(|(network, name)| Action::Rename(network, name)),
    ]
}

fn formed() -> World {
    let mut world = World::new();
    let form = world.form("C", (1..=NODES).map(|id| format!("n{id}")));
    world.apply(form);
    world
}

fn command(world: &mut World, action: &Action) -> Option<LogCommand> {
    Some(match action {
        Action::Adapters(node, adapters) => {
            let incarnation = world.state.active_incarnation(NodeId(*node))?;
            LogCommand::Member(MemberCommand::Adapters { node: NodeId(*node), incarnation, adapters: adapters.clone() })
        }
        Action::Join(node) => {
            let down = world.state.active_incarnation(NodeId(*node)).is_none();
            return down.then(|| world.join(NodeId(*node), false));
        }
        Action::Stop(node) => {
            let node = NodeId(*node);
            let incarnation = world.state.active_incarnation(node)?;
            let wanted = world.state.assignments(node);
            let groups = wanted.into_iter().map(|wanted| (wanted.group, wanted.epoch)).collect();
            LogCommand::Member(MemberCommand::Released { node, incarnation, cause: ReleaseCause::Stopped, groups })
        }
        Action::Rename(network, name) => {
            let network = world.state.config().networks.keys().nth(*network)?.to_string();
            let name = format!("Cluster Network {name}");
            Command::Network(NetworkCommand::Rename { network, name }).into()
        }
    })
}

fn check(state: &State) {
    let config = state.config();
    let again = State::from_image(state.to_image()).expect("its parts belong together");
    assert!(again == *state, "a snapshot of it is another state");
    let subnets: BTreeSet<Subnet> = config.networks.values().map(|network| network.subnet).collect();
    assert_eq!(subnets.len(), config.networks.len(), "two networks are known by one subnet");
    for network in config.networks.values() {
        assert!(config.interfaces_of_network(network.id).next().is_some(), "a network without an interface is left");
        assert!(state.subnets_of(network.id).contains(&network.subnet), "its own subnet is not among its subnets");
    }
    for node in config.nodes.keys() {
        for adapter in state.adapters_of(*node).into_iter().flatten() {
            let connected = config.interfaces_of_node(*node).any(|interface| {
                let subnet = config.networks[&interface.network].subnet;
                adapter.addresses.iter().any(|own| own.network() == subnet)
            });
            assert!(connected || adapter.addresses.is_empty(), "{adapter:?} of node {node} is in no network");
        }
        for interface in config.interfaces_of_node(*node) {
            let up = state.interface_state(interface.id) == NetInterfaceState::Up;
            assert!(!up || state.active_incarnation(*node).is_some(), "{} of a dead node is Up", interface.name);
        }
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(200))]

    #[test]
    fn networks_stay_consistent_under_random_reports(actions in vec(action(), 1..40)) {
        let mut world = formed();
        for node in 1..=NODES {
            let join = world.join(NodeId(node), false);
            world.apply(join);
        }
        for action in &actions {
            let Some(command) = command(&mut world, action) else { continue };
            let before = world.state.clone();
            let outcome = world.apply(command.clone());
            check(&world.state);
            // A repeated report changes nothing and causes no notification.
            if matches!(action, Action::Adapters(..)) {
                let config = world.state.config().clone();
                let again = world.apply(command);
                prop_assert!(again.notifications.is_empty() && *world.state.config() == config);
            }
            if matches!(outcome.reply, Some(Err(_))) {
                prop_assert_eq!(before.config(), world.state.config());
            }
        }
    }
}

/// Returns the addresses of the routes from node 1 to node 2.
fn routes(world: &World) -> Vec<String> {
    let added_at = (1..=NODES).map(|id| (NodeId(id), format!("10.78.0.{id}:3343").parse().expect("an address")));
    let added_at = added_at.collect();
    let state = &world.state;
    let routes = &state.routes(NodeId(1), &added_at)[&NodeId(2)];
    // The destination address belongs to the target node, and the source address to the caller.
    for route in routes.iter().filter(|route| route.from.is_some()) {
        let address: std::net::SocketAddr = route.address.parse().expect("an address");
        assert!(state.secondary_addresses_of(NodeId(2), &added_at).contains(&address.ip()));
        assert!(state.secondary_addresses_of(NodeId(1), &added_at).contains(&route.from.expect("looked at")));
    }
    routes.iter().map(|route| route.address.clone()).collect()
}

#[test]
fn routes_cover_every_internal_network() {
    let mut world = formed();
    for node in 1..=NODES {
        let join = world.join(NodeId(node), false);
        world.apply(join);
    }
    assert_eq!(routes(&world), ["n2:3343"], "nothing is known of the networks");
    for node in 1..=NODES {
        let adapter = |name: &str, address: String| Adapter {
            name: name.into(),
            id: String::new(),
            ready: true,
            dhcp: false,
            addresses: vec![address.parse().expect("a subnet")],
        };
        // The third network is local to each machine.
        let adapters = vec![
            adapter("eth0", format!("10.77.0.{node}/24")),
            adapter("eth1", format!("10.78.0.{node}/24")),
            adapter("virbr0", "192.168.122.1/24".into()),
        ];
        let command = Action::Adapters(node, adapters);
        let command = self::command(&mut world, &command).expect("the node is up");
        world.apply(command);
    }
    let mut set = |network: &str, name: &str, value: u32| {
        let changes = vec![PropertyChange { name: name.into(), value: Some(Value::Dword(value)) }];
        let network = network.to_owned();
        world.apply(Command::Network(NetworkCommand::SetProperties { network, scope: PropertyScope::Common, changes }));
        routes(&world)
    };
    let clients = "Cluster Network 1";
    assert_eq!(set(clients, "Role", 3), ["n2:3343", "10.77.0.2:3343"]);
    assert_eq!(set(clients, "Metric", 10), ["10.77.0.2:3343", "n2:3343"], "the lowest Metric first");
    assert_eq!(
        set("Cluster Network 2", "Role", 0),
        ["10.77.0.2:3343"],
        "nodes may not use the one in which they were added"
    );
    assert_eq!(set(clients, "Role", 1), ["10.77.0.2:3343"]);
}
