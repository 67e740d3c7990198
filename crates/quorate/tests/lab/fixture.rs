//! The building blocks: a cluster in a lab with a role online, its probe, and one measured fault.

use lab::quorate::{Address, Cluster, Profile};
use lab::{Lab, Lease, NODES, Outage, Probe, Skip, monotonic_ns, outage, wait};
use std::path::Path;
use std::sync::{Condvar, Mutex};
use std::time::Duration;

/// The longest that a test waits for something that has to happen.
pub const DEADLINE: Duration = Duration::from_secs(60);
/// How long one and the same owner answers without a pause before it counts as settled.
const STEADY: Duration = Duration::from_millis(500);

/// How many labs run at once. Their probes and heartbeats never pause, so more of them would only slow each other down.
const LABS_MAX: usize = 3;
static LABS: Mutex<usize> = Mutex::new(0);
static LAB_ENDED: Condvar = Condvar::new();

/// The right to run a lab that counts as so many.
struct Permit(usize);

impl Permit {
    fn acquire(weight: usize) -> Permit {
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

/// Three services, the role online, and a client that asks all the time.
pub struct RoleFixture {
    // In the order of their end.
    pub probe: Probe,
    pub cluster: Cluster,
    pub lab: Lab,
    _permit: Permit,
}

/// Nothing, with a line that says why, where there can be no lab.
pub fn start_fixture(profile: Option<Profile>, address: Address) -> Option<RoleFixture> {
    start_fixture_with(NODES.len(), address, |lab, cluster| {
        profile.map_or(Ok(()), |profile| cluster.set_profile(lab, profile))
    })
}

/// As [`served`], by so many nodes, and with what is to be done before there is a role.
pub fn start_fixture_with(
    nodes: usize,
    address: Address,
    prepare: impl FnOnce(&Lab, &Cluster) -> Result<(), Skip>,
) -> Option<RoleFixture> {
    start(Permit::acquire(1), nodes, address, prepare)
}

/// As [`served`], while no other lab runs: for a test whose probes take the whole machine.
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
    // Root's heartbeats have real-time priority, so root tests the product's default.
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
    /// Waits until all nodes are members, the role is online and its owner answers steadily. Answers the owner.
    pub fn settle(&self) -> String {
        wait::until("the role is served and all nodes take part", DEADLINE, || {
            if !self.cluster.is_settled(&self.lab) {
                return None;
            }
            self.steady().filter(|owner| self.cluster.owner(&self.lab).as_ref() == Some(owner))
        })
    }

    /// Makes the owner the leader, or another node. Answers the owner.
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

    /// A node that is not this one.
    pub fn other(&self, node: &str) -> &'static str {
        NODES.into_iter().find(|other| *other != node).expect("there are three")
    }

    /// Does something to the owner, and looks until the role is served steadily by a node that is accepted.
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

    /// What has been seen since this instant (CLOCK_MONOTONIC).
    pub fn outage_since(&self, from_ns: u64) -> Outage {
        outage(&self.probe.responses(), 0, from_ns, monotonic_ns())
    }

    /// The owner, if it alone has answered without a pause for a while.
    fn steady(&self) -> Option<String> {
        let owner = self.probe.responder(0)?;
        let from = monotonic_ns();
        let until = from + STEADY.as_nanos() as u64;
        wait::until("time passes", DEADLINE, || (monotonic_ns() > until).then_some(()));
        let observed = outage(&self.probe.responses(), 0, from, until);
        (observed.lost_ms < 100.0 && observed.path() == owner).then_some(owner)
    }
}

/// No client was ever answered by two owners.
pub fn assert_single_owner(observed: &Outage) {
    assert_eq!((observed.dual_responses, observed.late_responses), (0, 0), "two owners answered: {observed:?}");
}
