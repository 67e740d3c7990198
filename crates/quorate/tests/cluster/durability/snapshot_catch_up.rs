//! Tests that a node that missed more than the log retains receives a snapshot and converges with the others.

use crate::support::{DEADLINE, bootstrap, wait_until};
use client::Client;
use model::Value;
use std::time::{Duration, Instant};

/// Default number of commands. The guarantee is for QUORATE_TEST_COMMANDS=100000; fewer, larger commands fill the log
/// just as much.
const COMMANDS: u64 = 4_000;
/// Total size written: enough for the other nodes to discard the entries that the node missed.
const BYTES: u64 = 24 << 20;
const CLIENTS: u64 = 256;
/// Number of distinct values. They are overwritten, so the snapshot is smaller than the log that it replaces.
const VALUES: u64 = 500;

const CATCH_UP_TIMEOUT: Duration = Duration::from_secs(300);

fn runtime() -> tokio::runtime::Runtime {
    tokio::runtime::Builder::new_multi_thread().worker_threads(2).enable_all().build().expect("a runtime")
}

/// Sets values from many concurrent clients, each with one request in flight.
async fn write(endpoint: &client::Endpoint, commands: u64) {
    let client = Client::connect(endpoint).await.expect("the service answers").with_request_timeout(CATCH_UP_TIMEOUT);
    let bytes = (BYTES / commands).max(64) as usize;
    client.create_key("Many").await.expect("the key is made");
    let mut clients = tokio::task::JoinSet::new();
    for first in 0..CLIENTS {
        let client = client.clone();
        clients.spawn(async move {
            for number in (first..commands).step_by(CLIENTS as usize) {
                let name = format!("value {}", number % VALUES);
                let mut value = number.to_le_bytes().repeat(bytes / 8);
                value.truncate(bytes);
                client.set_value("Many", &name, Value::Binary(value.into())).await.expect("the value is set");
            }
        });
    }
    while let Some(result) = clients.join_next().await {
        result.expect("a client does not panic");
    }
}

#[test]
fn lagging_node_catches_up_by_snapshot() {
    let commands =
        std::env::var("QUORATE_TEST_COMMANDS").ok().and_then(|number| number.parse().ok()).unwrap_or(COMMANDS);
    let dir = tempfile::tempdir().unwrap();
    let mut services = bootstrap(dir.path(), 3);
    assert!(services.node(3).stop().success());
    let started_at = Instant::now();
    runtime().block_on(write(&client::Endpoint::unix(services.socket(1)), commands));
    eprintln!("{commands} commands without node 3: {:?}", started_at.elapsed());
    let target_index = services.json(1, &["status"])["applied_index"].as_u64().unwrap();
    assert!(target_index > commands);

    let started_at = Instant::now();
    services.node(3).start();
    wait_until("node 3 has applied everything", CATCH_UP_TIMEOUT, || {
        (services.try_json(3, &["status"])?["applied_index"].as_u64()? >= target_index).then_some(())
    });
    eprintln!("node 3 caught up after {:?}", started_at.elapsed());
    wait_until("node 3 is up", DEADLINE, || {
        (services.try_json(1, &["node", "show", "n3"])?["state"] == "Up").then_some(())
    });
    let log = services.log(3);
    assert!(log.contains("installed a snapshot: "), "{log}");

    let values = |id| services.json(id, &["--local", "db", "list", "Many"])["values"].clone();
    let expected = values(1);
    assert_eq!(expected.as_array().unwrap().len() as u64, VALUES.min(commands));
    assert_eq!(values(3), expected);

    // It also recovers this state from its own disk, and votes again.
    services.node(3).kill_all();
    services.node(3).start();
    services.wait_all_up();
    assert_eq!(services.json(3, &["--local", "db", "list", "Many"])["values"], expected);
    services.node(2).kill_all();
    services.json(3, &["db", "set", "Many", "after", "written with node 3's vote"]);
}
