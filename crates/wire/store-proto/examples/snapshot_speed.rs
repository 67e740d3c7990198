//! Measures how long it takes to encode and decode a snapshot of a large database, and to rebuild the state from it.
//!
//!     cargo run --release -p store-proto --example snapshot_speed

use cluster_state::State;
use cluster_state::command::{Command, Entry, RegistryCommand};
use model::{ClusterTime, Value, WallTime};
use std::time::Instant;
use store_proto::snapshot::{decode_snapshot, encode_snapshot};

fn main() {
    let state = large_state();
    let (bytes, write_ms) = timed(|| encode_snapshot(&state.to_image()));
    let (image, read_ms) = timed(|| decode_snapshot(&bytes).expect("a snapshot just written is whole"));
    let (restored, derive_ms) = timed(|| State::from_image(image).expect("an image of a state is whole"));
    assert!(restored == state);
    let megabytes = bytes.len() / 1_000_000;
    println!(
        "1,000,000 values of 64 bytes, {megabytes} MB: written in {write_ms} ms, read in {read_ms} ms, derived in {derive_ms} ms"
    );
}

fn timed<T>(work: impl FnOnce() -> T) -> (T, u128) {
    let started_at = Instant::now();
    let result = work();
    (result, started_at.elapsed().as_millis())
}

/// Builds a state with 64 MB of 64-byte values, 1,000 per key.
fn large_state() -> State {
    let mut state = State::empty();
    let mut index = 0;
    let mut apply = |command| {
        index += 1;
        let time = ClusterTime(index);
        let entry = Entry {
            time,
            wall: WallTime(index),
            zone_offset_s: 0,
            request: None,
            request_age_ms: 0,
            reason: None,
            requester: None,
            command: Command::Registry(command).into(),
        };
        let reply = state.apply(index, &entry).reply;
        assert!(matches!(reply, Some(Ok(_))), "{reply:?}");
    };
    for key in 0..1_000u64 {
        let path = format!("App\\Key {key}");
        apply(RegistryCommand::CreateKey { path: path.clone() });
        for number in 0..1_000 {
            let value = Value::Binary(vec![7; 64].into());
            apply(RegistryCommand::SetValue { path: path.clone(), name: format!("v{number}"), value });
        }
    }
    state
}
