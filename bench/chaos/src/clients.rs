//! The database workload: clients that continuously read, write and compare-and-swap, and record the history.

use crate::judge::linearizability::{Operation, Record, Records, Value};
use client::{BatchStep, Client, Endpoint, Refusal, Value as Stored, Win32Code};
use std::cell::{Cell, RefCell};
use std::path::PathBuf;
use std::rc::Rc;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};
use tokio::task::{JoinSet, LocalSet};
use tokio::time::sleep;

/// The database key that holds all values. It belongs to a node, because a restore rolls all other keys back.
pub const KEY: &str = r"Nodes\1\Chaos";
/// Timeout for one request, after which its outcome counts as unknown.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(3);
const PAUSE_MS: std::ops::Range<u64> = 5..300;
/// Number of value names in use at one time.
const NAMES: usize = 3;
/// Time after which the clients switch to new value names, because the checker needs short histories.
const NAME_ROTATION: Duration = Duration::from_secs(4);
/// Number of clients that fail over to the next node, in addition to one fixed client per node.
const ROAMING_CLIENTS: usize = 2;

/// The history and logical clock that all clients share.
struct Recorder {
    started_at: Instant,
    clock: Cell<usize>,
    records: RefCell<Records>,
}

impl Recorder {
    fn tick(&self) -> usize {
        self.clock.replace(self.clock.get() + 1)
    }
}

/// Runs all clients until `meanwhile` returns, and returns their history with its result.
pub fn run_during<T>(sockets: Vec<PathBuf>, seed: u64, meanwhile: impl FnOnce() -> T) -> (Records, T) {
    let stop = Arc::new(AtomicBool::new(false));
    let stopped = Arc::clone(&stop);
    let clients = std::thread::spawn(move || run(&sockets, seed, &stopped));
    let result = meanwhile();
    stop.store(true, Ordering::Relaxed);
    (clients.join().expect("the clients do not panic"), result)
}

fn run(sockets: &[PathBuf], seed: u64, stop: &Arc<AtomicBool>) -> Records {
    let recorder = Rc::new(Recorder { started_at: Instant::now(), clock: Cell::new(1), records: RefCell::default() });
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().expect("a runtime can be made");
    let fixed = sockets.iter().map(Endpoint::unix);
    let roaming = (0..ROAMING_CLIENTS).filter_map(|first| {
        let from_there = sockets.iter().cycle().skip(first).take(sockets.len()).map(Endpoint::unix);
        from_there.reduce(Endpoint::or)
    });
    LocalSet::new().block_on(&runtime, async {
        let mut clients = JoinSet::new();
        for (number, endpoint) in fixed.chain(roaming).enumerate() {
            let rng = fastrand::Rng::with_seed(seed.wrapping_add(number as u64));
            clients.spawn_local(run_client(Rc::clone(&recorder), number, endpoint, rng, Arc::clone(stop)));
        }
        clients.join_all().await
    });
    recorder.records.take()
}

async fn run_client(
    recorder: Rc<Recorder>,
    number: usize,
    endpoint: Endpoint,
    mut rng: fastrand::Rng,
    stop: Arc<AtomicBool>,
) {
    let mut connected = None;
    // The name and value that this client last observed, for its next compare-and-swap.
    let mut last_seen = (String::new(), 0);
    let mut is_answered = true;
    while !stop.load(Ordering::Relaxed) {
        sleep(Duration::from_millis(rng.u64(PAUSE_MS))).await;
        if connected.is_none() {
            connected =
                Client::connect(&endpoint).await.ok().map(|client| client.with_request_timeout(REQUEST_TIMEOUT));
        }
        let Some(client) = &connected else { continue };
        let generation = recorder.started_at.elapsed().as_secs() / NAME_ROTATION.as_secs();
        let name = format!("{generation}-{}", rng.usize(0..NAMES));
        let known = if last_seen.0 == name { last_seen.1 } else { 0 };
        let called_at = recorder.tick();
        // After an unknown outcome the next operation is a read, so a dead node leaves only a few writes open.
        let choice = if is_answered { rng.u8(0..4) } else { 0 };
        let request = match choice {
            0 | 1 => Operation::Read(0),
            2 => Operation::Write(called_at as Value),
            _ => Operation::CompareAndSwap { from: known, to: called_at as Value, swapped: None },
        };
        let response = execute(client, &name, request).await;
        is_answered = response.is_some();
        last_seen = (name.clone(), response.map_or(0, observed_value));
        let record = Record {
            client: number,
            operation: response.unwrap_or(request),
            called_at,
            returned_at: response.map(|_| recorder.tick()),
        };
        recorder.records.borrow_mut().add(&name, record);
    }
}

/// Returns the value after the operation, or 0 if the response does not reveal it.
fn observed_value(operation: Operation) -> Value {
    match operation {
        Operation::Read(value) | Operation::Write(value) => value,
        Operation::CompareAndSwap { to, swapped: Some(true), .. } => to,
        Operation::CompareAndSwap { .. } => 0,
    }
}

/// Executes an operation and returns it with its result, or `None` if the outcome is unknown.
async fn execute(client: &Client, name: &str, request: Operation) -> Option<Operation> {
    match request {
        Operation::Read(_) => match client.value(KEY, name).await {
            Ok(Stored::Qword(value)) => Some(Operation::Read(value)),
            Ok(other) => panic!("{name} is {other:?}, which no client wrote"),
            Err(refusal) => has_code(&refusal, Win32Code::ERROR_FILE_NOT_FOUND).then_some(Operation::Read(0)),
        },
        Operation::Write(value) => {
            client.set_value(KEY, name, Stored::Qword(value)).await.ok().map(|()| Operation::Write(value))
        }
        Operation::CompareAndSwap { from, to, .. } => {
            let name = name.to_owned();
            let condition = match from {
                0 => BatchStep::ValueNotExists { name: name.clone() },
                _ => BatchStep::ValueEquals { name: name.clone(), value: Stored::Qword(from) },
            };
            let swapped = match client
                .batch(KEY, vec![condition, BatchStep::SetValue { name, value: Stored::Qword(to) }])
                .await
            {
                Ok(()) => true,
                Err(refusal) if has_code(&refusal, Win32Code::ERROR_CLUSTER_DATABASE_UPDATE_CONDITION_FAILED) => false,
                Err(_) => return None,
            };
            Some(Operation::CompareAndSwap { from, to, swapped: Some(swapped) })
        }
    }
}

fn has_code(refusal: &Refusal, code: Win32Code) -> bool {
    refusal.code == code
}
