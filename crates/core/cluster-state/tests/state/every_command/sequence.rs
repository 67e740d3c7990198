//! One random sequence of commands, with the checks that follow them.

use super::Coverage;
use super::cluster::{KINDS, objects};
use super::generator::Generator;
use super::mirror::Mirror;
use crate::world::World;
use cluster_state::State;
use cluster_state::command::{LogCommand, MemberCommand, PropertyScope};
use fastrand::Rng;
use model::{GroupId, NodeId, RequestId};
use store_proto::snapshot::{decode_snapshot, encode_snapshot};

const COMMANDS: u64 = 250;
/// A snapshot costs as much as ten commands.
const ROUND_TRIP_INTERVAL: u64 = 25;
const MIRROR_INTERVAL: u64 = 10;

pub(super) struct Sequence<'a> {
    world: World,
    mirror: Mirror,
    random: Rng,
    focus: Vec<GroupId>,
    /// Nodes of an earlier cluster instance. They have to be evicted and added before they can join again.
    lost_nodes: Vec<NodeId>,
    coverage: &'a mut Coverage,
    is_traced: bool,
}

impl<'a> Sequence<'a> {
    /// `clusters` has one cluster for each functional level.
    pub(super) fn new(seed: u64, clusters: &[World], coverage: &'a mut Coverage, is_traced: bool) -> Sequence<'a> {
        let mut random = Rng::with_seed(seed);
        let world = if random.u32(..3) == 0 { random.choice(clusters) } else { clusters.last() }.unwrap().clone();
        let focus = random.choose_multiple(world.state.config().groups.keys().copied(), 4);
        Sequence {
            mirror: Mirror::read(&world.state),
            world,
            random,
            focus,
            lost_nodes: Vec::new(),
            coverage,
            is_traced,
        }
    }

    pub(super) fn run(mut self) -> World {
        // Slow hosts leave many operations pending, fast ones let them finish.
        let host_speed = self.random.choice([2, 3, 8]).unwrap();
        for number in 1..=COMMANDS {
            self.recover_from_disaster();
            self.apply_random_command();
            for _ in 0..self.random.u32(..host_speed) {
                self.complete_pending_work();
            }
            if self.world.recorder.is_some() {
                continue;
            }
            if self.is_traced || number % ROUND_TRIP_INTERVAL == 0 {
                check_round_trip(&self.world.state);
            }
            if self.is_traced || number % MIRROR_INTERVAL == 0 {
                self.mirror.assert_equals(&self.world.state);
            }
            if number % ROUND_TRIP_INTERVAL == 0 {
                run_queries(&self.world.state, &mut self.random);
            }
        }
        self.world
    }

    /// Occasionally changes the state in one of the two ways that bypass the log.
    fn recover_from_disaster(&mut self) {
        let nodes = Vec::from_iter(self.world.state.config().nodes.keys().copied());
        self.lost_nodes.retain(|node| nodes.contains(node));
        let node = *self.random.choice(&nodes).unwrap();
        match self.random.u64(..6 * COMMANDS) {
            _ if self.lost_nodes.contains(&node) => return,
            0 => self.world.rebuild(node),
            1 => self.world.rebuild_with_misplaced_copies(node),
            2 => self.world.continue_alone(node),
            _ => return,
        }
        self.mirror = Mirror::read(&self.world.state);
        self.lost_nodes = nodes.into_iter().filter(|other| *other != node).collect();
        self.trace(format_args!("node {node} continues alone"));
    }

    fn apply_random_command(&mut self) {
        let state = self.world.state.clone();
        let mut generator = Generator {
            state: &state,
            world: &mut self.world,
            random: &mut self.random,
            focus: &self.focus,
            offered: &mut self.coverage.offered,
            chosen: Vec::new(),
        };
        let command = loop {
            generator.chosen.clear();
            let command = generator.log_command();
            let is_lost = matches!(&command, LogCommand::Member(MemberCommand::Join { node, .. }) if self.lost_nodes.contains(node));
            if !is_lost {
                break command;
            }
        };
        let chosen = generator.chosen;
        self.world.now_ms += match command {
            LogCommand::Tick => self.random.choice([500, 500, 5_000, 60_000, 4_000_000]).unwrap(),
            _ => self.random.u64(..100),
        };
        // Some ids repeat, like those of retries.
        self.world.request = matches!(command, LogCommand::Client(_)).then(|| RequestId(self.random.u128(1..5_000)));
        if self.apply(command) {
            self.coverage.accepted.extend(chosen);
        }
    }

    /// Applies the next report of a healthy resource host or replica.
    fn complete_pending_work(&mut self) {
        let report = self.world.next_healthy_report(false).map(LogCommand::Reports);
        let replica = self.world.state.expected_replica_commands().next();
        let replica = replica.map(|(_, command)| MemberCommand::Replica(command).into());
        if let Some(command) = if self.random.bool() { report.or(replica) } else { replica.or(report) } {
            self.apply(command);
        }
    }

    /// Applies the command as the log would store it, and returns whether it was accepted.
    fn apply(&mut self, command: LogCommand) -> bool {
        self.trace(format_args!("{command:?}"));
        let stored = store_proto::encode_entry(&state_fixture::entry(0, command));
        let command = store_proto::decode_entry(&stored).expect("the log can be read").command;
        let last_event = self.world.state.last_event();
        let before = self.world.state.clone();
        self.world.notifications.clear();
        let reply = self.world.apply(command).reply;
        if self.world.recorder.is_some() {
            return true;
        }
        let World { state, notifications, .. } = &self.world;
        for notification in notifications.iter().chain(&state.unannounced_changes(&before, notifications)) {
            self.mirror.follow(state, notification);
        }
        self.trace(format_args!("    {reply:?}"));
        for event in self.world.state.events_after(last_event, usize::MAX) {
            self.trace(format_args!("    {}", event.text));
        }
        !matches!(reply, Some(Err(_)))
    }

    fn trace(&self, line: std::fmt::Arguments<'_>) {
        if self.is_traced {
            println!("{line}");
        }
    }
}

fn check_round_trip(state: &State) {
    let image = decode_snapshot(&encode_snapshot(&state.to_image())).expect("the snapshot can be decoded");
    let loaded = State::from_image(image).expect("the snapshot can be loaded");
    if loaded != *state {
        let [kept, loaded] = [state, &loaded].map(|state| format!("{state:#?}"));
        let line = kept.lines().zip(loaded.lines()).take_while(|(kept, loaded)| kept == loaded).count();
        let excerpt =
            |text: &str| String::from_iter(text.lines().skip(line.saturating_sub(12)).take(20).map(str::trim));
        panic!("the snapshot differs from the state\n kept: {}\nloaded: {}", excerpt(&kept), excerpt(&loaded));
    }
}

/// Reads the state as a service does. A query that panics would do so again after each restart.
fn run_queries(state: &State, random: &mut Rng) {
    state.members();
    state.electorate();
    state.known_names();
    state.group_causes(None);
    for resource in state.config().resources.keys() {
        state.next_start_spec(*resource);
    }
    for object in random.choose_multiple(KINDS.iter().flat_map(|kind| objects(state, *kind)), 8) {
        let name = object.to_string();
        for scope in [PropertyScope::Common, PropertyScope::Private] {
            state.properties(object.kind(), &name, scope).expect("every object has properties");
        }
        // Not every kind of object has an explanation.
        drop(state.explain(Some(object.kind()), &name));
    }
}
