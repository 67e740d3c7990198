//! Benchmark of the hive: `cargo run --release -p model --example hive_speed`.
//!
//! Prints the writes per second on a tree of 100,000 keys, with and without periodic snapshots, and the time to build a
//! hive with 64 MB of 64-byte values. It measures CPU time, which is less sensitive to other load on the machine.

use model::hive::HiveBuilder;
use model::{Hive, Value, WallTime};
use std::time::Duration;

const GROUPS: u32 = 1_000;
const KEYS_PER_GROUP: u32 = 100;
const WRITES: u32 = 2_000_000;

fn main() {
    let mut hive = Hive::new(WallTime(0));
    // Use an order unrelated to that of the tree. 7919 is prime, so every key is visited.
    let keys = GROUPS * KEYS_PER_GROUP;
    let paths: Vec<String> = (0..keys).map(|n| path(n * 7919 % keys)).collect();
    for path in &paths {
        hive.create_key(path, WallTime(0)).expect("the path is good");
    }
    write(&mut hive, &paths, None, "first and later writes");
    write(&mut hive, &paths, None, "later writes");
    write(&mut hive, &paths, Some(1_000), "a clone kept every 1,000 writes");
    write(&mut hive, &paths, Some(1), "a clone kept before every write");
    build();
}

fn path(n: u32) -> String {
    // Use GUID-like names, as groups and resources have.
    let name = |n: u32| {
        let mixed = (u64::from(n) + 1).wrapping_mul(0x9E37_79B9_7F4A_7C15);
        format!("{:08x}-{:04x}-4000-8000-{mixed:012.12x}", mixed as u32, mixed >> 48)
    };
    format!("Resources\\{}\\{}", name(n / KEYS_PER_GROUP), name(n))
}

fn write(hive: &mut Hive, paths: &[String], clone_every: Option<u32>, what: &str) {
    let mut snapshot = hive.clone();
    if clone_every.is_none() {
        drop(std::mem::replace(&mut snapshot, Hive::new(WallTime(0))));
    }
    let start = cpu_time();
    for (n, path) in (0..WRITES).zip(paths.iter().cycle()) {
        if clone_every.is_some_and(|every| n % every == 0) {
            snapshot = hive.clone();
        }
        hive.set_value(path, "PersistentState", Value::Dword(n), WallTime(1)).expect("the key exists");
    }
    let seconds = (cpu_time() - start).as_secs_f64();
    println!("{:>12.0} set_value/s  {what}", f64::from(WRITES) / seconds);
    drop(snapshot);
}

fn build() {
    const KEYS: u32 = 10_000;
    const VALUES_PER_KEY: u32 = 100;
    let value = || Value::Sz("x".repeat(64));
    let mut values: Vec<_> = (0..KEYS * VALUES_PER_KEY).map(|_| value()).collect();
    let start = cpu_time();
    let mut builder = HiveBuilder::new(WallTime(0), None);
    builder.key("Keys", WallTime(0), None).expect("in order");
    for key in 0..KEYS {
        builder.key(&format!("Keys\\key{key:05}"), WallTime(0), None).expect("in order");
        for n in 0..VALUES_PER_KEY {
            builder.value(&format!("value{n:03}"), values.pop().expect("as many as needed")).expect("in order");
        }
    }
    let hive = builder.finish();
    println!("{:>12} ms to build 1,000,000 values of 64 bytes", (cpu_time() - start).as_millis());
    let start = cpu_time();
    let bytes: usize = hive.walk().flat_map(|(_, key)| key.values()).map(|(_, value)| value.size()).sum();
    println!("{:>12} ms to walk them ({bytes} bytes)", (cpu_time() - start).as_millis());
}

/// Returns the CPU time that this thread has used so far.
fn cpu_time() -> Duration {
    let statistics = std::fs::read_to_string("/proc/thread-self/schedstat").expect("this is Linux");
    let nanoseconds = statistics.split(' ').next().and_then(|first| first.parse().ok());
    Duration::from_nanos(nanoseconds.expect("the first field is a number of nanoseconds"))
}
