//! The shared test fixture: a cluster in a lab with a role online, a probe on that role, and measurement of a fault's
//! effect.

use lab::quorate::{Address, Cluster, Profile};
use lab::{Lab, Lease, NODES, Outage, Probe, Skip, monotonic_ns, outage, wait};
use rustix::process::Signal;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Condvar, Mutex};
use std::time::Duration;

/// Timeout for anything that a test expects to happen.
pub const DEADLINE: Duration = Duration::from_secs(60);
/// Time for which one owner must respond without interruption to count as settled.
const STEADY: Duration = Duration::from_millis(500);

/// Maximum number of concurrent labs. Their probes and heartbeats never pause, so more would only slow each other down.
const LABS_MAX: usize = 3;
static LABS: Mutex<usize> = Mutex::new(0);
static LAB_ENDED: Condvar = Condvar::new();

/// A semaphore permit to run a lab, holding this many of the `LABS_MAX` slots.
pub struct Permit(usize);

impl Permit {
    pub fn acquire(weight: usize) -> Permit {
        *LAB_ENDED.wait_while(LABS.lock().unwrap(), |labs| *labs + weight > LABS_MAX).unwrap() += weight;
        Permit(weight)
    }
}

impl Drop for Permit {
    fn drop(&mut self) {
        *LABS.lock().unwrap() -= self.0;
        LAB_ENDED.notify_all();
    }
}

/// A cluster with the role online and a client that probes it continuously.
pub struct RoleFixture {
    // Fields are dropped in this order.
    pub probe: Probe,
    pub cluster: Cluster,
    pub lab: Lab,
    _permit: Permit,
}

/// Starts a fixture with three nodes. Skips and returns `None` if no lab can be created.
pub fn start_fixture(profile: Option<Profile>, address: Address) -> Option<RoleFixture> {
    start_fixture_with(NODES.len(), address, |lab, cluster| {
        profile.map_or(Ok(()), |profile| cluster.set_profile(lab, profile))
    })
}

/// Like [`start_fixture`], with `nodes` nodes, and a `prepare` step that runs before the role is created.
pub fn start_fixture_with(
    nodes: usize,
    address: Address,
    prepare: impl FnOnce(&Lab, &Cluster) -> Result<(), Skip>,
) -> Option<RoleFixture> {
    start(Permit::acquire(1), nodes, address, prepare)
}

/// Like [`start_fixture`], while no other lab runs. For tests whose probes need the whole machine.
pub fn start_exclusive_fixture(address: Address) -> Option<RoleFixture> {
    start(Permit::acquire(LABS_MAX), NODES.len(), address, |_, _| Ok(()))
}

fn start(
    permit: Permit,
    nodes: usize,
    address: Address,
    prepare: impl FnOnce(&Lab, &Cluster) -> Result<(), Skip>,
) -> Option<RoleFixture> {
    let lab = Lab::with_nodes_or_skip(nodes)?;
    let cluster =
        Cluster::bootstrap(&lab, Path::new(env!("CARGO_BIN_EXE_quorate"))).unwrap_or_else(|error| panic!("{error}"));
    // With real-time priority for heartbeats, which root has, test the product's default lease.
    if lab.real_time_prefix().is_empty() {
        Lease::Short.set(|arguments| cluster.json_any(&lab, arguments).map(drop));
    }
    prepare(&lab, &cluster).unwrap_or_else(|error| panic!("{error}"));
    cluster.create_role(&lab, address).unwrap_or_else(|error| panic!("{error}"));
    let probe = Probe::start(&lab, &[Cluster::role()]).unwrap_or_else(|error| panic!("{error}"));
    let fixture = RoleFixture { probe, cluster, lab, _permit: permit };
    fixture.settle();
    Some(fixture)
}

impl RoleFixture {
    /// Waits until all nodes are members, the role is online and its owner responds steadily. Returns the owner.
    pub fn settle(&self) -> String {
        wait::until("the role is served and all nodes take part", DEADLINE, || {
            if !self.cluster.is_settled(&self.lab) {
                return None;
            }
            self.steady().filter(|owner| self.cluster.owner(&self.lab).as_ref() == Some(owner))
        })
    }

    /// Like [`RoleFixture::settle`], then makes the owner the leader or not, according to `owner_leads`. Returns the
    /// owner.
    pub fn settle_with_leader(&self, owner_leads: bool) -> String {
        let owner = self.settle();
        let leader = self.cluster.leader(&self.lab).expect("a settled cluster has a leader");
        if (leader == owner) != owner_leads {
            let to = if owner_leads { owner.as_str() } else { self.other(&owner) };
            self.cluster.transfer_leader(&self.lab, to).unwrap_or_else(|error| panic!("{error}"));
        }
        assert_eq!(self.settle(), owner, "a leader that changes moves nothing");
        owner
    }

    /// Returns a node other than `node`.
    pub fn other(&self, node: &str) -> &'static str {
        NODES.into_iter().find(|other| *other != node).expect("there are three")
    }

    /// Injects `fault` on the owner and waits until a node that passes `accept` serves the role steadily. Returns what
    /// the probe saw.
    pub fn inject(&self, owner: &str, fault: impl FnOnce(&str), accept: impl Fn(&str) -> bool) -> Outage {
        let from = monotonic_ns();
        fault(owner);
        let recovered = wait::within(DEADLINE, || {
            self.probe.wait_for_owner(DEADLINE, &accept)?;
            self.steady().filter(|owner| accept(owner))
        });
        let observed = outage(&self.probe.responses(), 0, from, monotonic_ns());
        assert!(recovered.is_some(), "no node serves the role: {observed:?}");
        observed
    }

    /// Stops a node's service as systemd does, and waits until it has exited.
    pub fn stop_service(&self, node: &str) {
        let (node, is_service) = (self.lab.node(node), |process: &lab::Process| self.cluster.is_service(process));
        node.signal(Signal::TERM, is_service);
        wait::until("the service exits", DEADLINE, || (!node.processes().iter().any(is_service)).then_some(()));
    }

    /// Returns what the probe has seen since `from_ns` (CLOCK_MONOTONIC).
    pub fn outage_since(&self, from_ns: u64) -> Outage {
        outage(&self.probe.responses(), 0, from_ns, monotonic_ns())
    }

    /// Observes the role for `STEADY`, and returns the owner if it alone responded, with less than 100 ms lost.
    fn steady(&self) -> Option<String> {
        let owner = self.probe.responder(0)?;
        let from = monotonic_ns();
        let until = from + STEADY.as_nanos() as u64;
        wait::until("time passes", DEADLINE, || (monotonic_ns() > until).then_some(()));
        let observed = outage(&self.probe.responses(), 0, from, until);
        (observed.lost_ms < 100.0 && observed.path() == owner).then_some(owner)
    }
}

/// Asserts that two owners never responded at the same time.
pub fn assert_single_owner(observed: &Outage) {
    assert_eq!((observed.dual_responses, observed.late_responses), (0, 0), "two owners answered: {observed:?}");
}

/// Runs `test` while this many clients write through the node `via` without a break. Every write has to succeed.
pub fn with_writers<T>(lab: &Lab, cluster: &Cluster, via: &str, writers: usize, test: impl FnOnce() -> T) -> T {
    let is_done = AtomicBool::new(false);
    std::thread::scope(|scope| {
        for _ in 0..writers {
            scope.spawn(|| {
                for value in (0..).take_while(|_| !is_done.load(Ordering::Relaxed)) {
                    cluster.json(lab, via, &["db", "set", "Test", "a", &value.to_string()]).unwrap();
                }
            });
        }
        // The scope waits for the writers, so they have to stop after a panic too.
        let result = catch_unwind(AssertUnwindSafe(test));
        is_done.store(true, Ordering::Relaxed);
        result.unwrap_or_else(|panic| resume_unwind(panic))
    })
}
