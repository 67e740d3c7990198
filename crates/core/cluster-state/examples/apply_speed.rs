//! Benchmark of registry commands per second on one core, for several cluster sizes, and of the time to rebuild the
//! state from the image of a large database.
//!
//!     cargo run --release -p cluster-state --example apply_speed

use cluster_state::State;
use cluster_state::command::{BatchStep, Command, GroupCommand, LogCommand, RegistryCommand, ResourceCommand};
use cluster_state::outcome::Reply;
use model::{GroupId, Guid, NodeId, ResourceId, Value};
use state_fixture::{entry, formed};
use std::time::Instant;

struct Cluster {
    state: State,
    index: u64,
}

impl Cluster {
    fn apply(&mut self, command: impl Into<LogCommand>) {
        self.index += 1;
        let outcome = self.state.apply(self.index, &entry(self.index, command));
        assert!(matches!(outcome.reply, Some(Ok(Reply::Done))), "{:?}", outcome.reply);
    }

    fn registry(&mut self, command: RegistryCommand) {
        self.apply(Command::Registry(command));
    }
}

fn guid(number: u64) -> Guid {
    let mut bytes = [0; 16];
    bytes[8..].copy_from_slice(&number.to_be_bytes());
    Guid(bytes)
}

fn cluster(groups: u64) -> Cluster {
    let state = formed(3);
    let mut cluster = Cluster { index: state.index(), state };
    for number in 0..groups {
        let (id, name) = (GroupId(guid(100 + number * 2)), format!("group {number}"));
        cluster.apply(Command::Group(GroupCommand::Create {
            id,
            name: name.clone(),
            group_type: 9999,
            owner: NodeId(1),
        }));
        cluster.apply(Command::Resource(ResourceCommand::Create {
            id: ResourceId(guid(101 + number * 2)),
            group: name,
            name: format!("resource {number}"),
            type_name: "Generic Application".into(),
            separate_monitor: false,
        }));
    }
    cluster
}

fn main() {
    for groups in [0, 1_000, 8_000] {
        let started_at = Instant::now();
        let mut cluster = cluster(groups);
        let setup_ms = started_at.elapsed().as_millis();
        cluster.registry(RegistryCommand::CreateKey { path: "App\\Data".into() });
        println!("{groups} groups, made in {setup_ms} ms:");
        measure("SetValue, 10,000 values", &mut cluster, 200_000, |number| set_value(number % 10_000));
        measure("SetValue, growing", &mut cluster, 200_000, |number| set_value(10_000 + number));
        measure("Batch of 4 steps", &mut cluster, 50_000, |number| batch(number % 10_000));
        measure("SetValue of a property", &mut cluster, 20_000, |number| RegistryCommand::SetValue {
            path: format!("Groups\\{}", guid(2)),
            name: "FailoverThreshold".into(),
            value: Value::Dword(number as u32),
        });
    }
    measure_large_restore();
}

fn measure(label: &str, cluster: &mut Cluster, count: u64, command: impl Fn(u64) -> RegistryCommand) {
    let commands: Vec<RegistryCommand> = (0..count).map(command).collect();
    let started_at = Instant::now();
    for command in commands {
        cluster.registry(command);
    }
    let seconds = started_at.elapsed().as_secs_f64();
    println!("  {label:30} {:>10.0} commands/s", count as f64 / seconds);
}

fn set_value(number: u64) -> RegistryCommand {
    RegistryCommand::SetValue {
        path: "App\\Data".into(),
        name: format!("value {number}"),
        value: Value::Sz(format!("{number:064}")),
    }
}

fn batch(number: u64) -> RegistryCommand {
    let name = format!("value {number}");
    let steps = vec![
        BatchStep::ValueExists { name: name.clone() },
        BatchStep::SetValue { name: name.clone(), value: Value::Dword(1) },
        BatchStep::SetValue { name: format!("{name} too"), value: Value::Dword(2) },
        BatchStep::DeleteValue { name: format!("{name} too") },
    ];
    RegistryCommand::Batch { root: "App\\Data".into(), steps }
}

/// Measures restoring 64 MB of 64-byte values: the work of a restart apart from reading the bytes.
fn measure_large_restore() {
    let mut cluster = cluster(1_000);
    for key in 0..1_000u64 {
        let path = format!("App\\Key {key}");
        cluster.registry(RegistryCommand::CreateKey { path: path.clone() });
        for number in 0..1_000 {
            let value = Value::Binary(vec![7; 64].into());
            cluster.registry(RegistryCommand::SetValue { path: path.clone(), name: format!("v{number}"), value });
        }
    }
    let started_at = Instant::now();
    let image = cluster.state.to_image();
    let image_us = started_at.elapsed().as_micros();
    let started_at = Instant::now();
    let state = State::from_image(image).expect("an image of a state is whole");
    println!(
        "1,000,000 values of 64 bytes: image in {image_us} us, derived in {} ms",
        started_at.elapsed().as_millis()
    );
    assert!(state == cluster.state);
}
