//! Tests pauses that are longer than a lease: applications are frozen, and continue unless another node took over.

use crate::fixture::{DEADLINE, RoleFixture, assert_single_owner, start_fixture, start_fixture_with};
use lab::quorate::{Address, Cluster, GROUP};
use lab::{Lab, Networks, fake_s3, monotonic_ns, wait};
use std::collections::BTreeMap;
use std::process::{Child, Stdio};
use std::time::{Duration, Instant};

pub const PAUSE_SECONDS: [u64; 3] = [2, 5, 20];
const BUCKET_ADDRESS: &str = "10.77.0.250:9000";

/// A fault that hits all nodes at once.
#[derive(Clone, Copy, Debug)]
pub enum Pause {
    /// The switches forward nothing.
    Network,
    /// The switches restart, so no interface has a carrier.
    Carrier,
    /// No process runs, as during a hypervisor's snapshot.
    Machines,
}

impl Pause {
    pub const ALL: [Pause; 2] = [Pause::Network, Pause::Machines];

    /// Returns when the pause is over.
    pub fn inject(self, lab: &Lab, seconds: u64) {
        for node in lab.nodes() {
            match self {
                Pause::Network => lab.isolate(node.name(), Networks::Both),
                Pause::Carrier => lab.link_down(node.name(), Networks::Both),
                Pause::Machines => drop(lab.freeze(node.name(), |_| true)),
            }
        }
        wait_until(Instant::now() + Duration::from_secs(seconds));
        for node in lab.nodes() {
            match self {
                Pause::Network | Pause::Carrier => lab.heal(node.name(), Networks::Both),
                Pause::Machines => lab.thaw(node.name()),
            }
        }
    }
}

fn wait_until(end: Instant) {
    wait::until("time passes", DEADLINE, || (Instant::now() >= end).then_some(()));
}

/// A witness on the client's machine, which a node without a network cannot reach.
pub struct BucketWitness(Child);

impl BucketWitness {
    pub fn start(lab: &Lab) -> BucketWitness {
        let mut server = lab.client(lab::tool().unwrap().to_str().unwrap());
        let witness = BucketWitness(server.args(["bucket", BUCKET_ADDRESS]).stdin(Stdio::piped()).spawn().unwrap());
        let mut set = lab.node("n1").command(env!("CARGO_BIN_EXE_quorate"));
        set.env_remove("QUORATE_CLUSTER").env("AWS_ACCESS_KEY_ID", "id").env("AWS_SECRET_ACCESS_KEY", "key");
        set.args(["quorum", "set", "--cloud", &format!("s3://{}", fake_s3::NAME)]);
        set.args(["--endpoint", &format!("http://{BUCKET_ADDRESS}")]);
        wait::until("the witness votes", DEADLINE, || set.output().unwrap().status.success().then_some(()));
        witness
    }

    /// A leader that still holds the vote from an earlier pause has a majority by itself, and rightly takes over.
    pub fn wait_until_free(&self, lab: &Lab) {
        let get = |path: &str| {
            let url = format!("http://{BUCKET_ADDRESS}/{}{path}", fake_s3::NAME);
            let output = lab.client("curl").args(["--silent", "--noproxy", "*", &url]).output().unwrap();
            String::from_utf8(output.stdout).unwrap()
        };
        wait::until("the witness's vote is free", DEADLINE, || {
            let listing = get("?prefix=quorate-");
            let keys = listing.split("<Key>").filter_map(|rest| Some(rest.split_once("</Key>")?.0));
            // Keys are listed in order. `quorum set` leaves a trial record beside the real one.
            let versions = keys.filter_map(|key| key.rsplit_once('/')).filter(|(_, name)| name.parse::<u64>().is_ok());
            let latest = BTreeMap::from_iter(versions);
            let is_free = |(record, version)| get(&format!("/{record}/{version}")).contains("free_after");
            (!latest.is_empty() && latest.into_iter().all(is_free)).then_some(())
        });
    }
}

impl Drop for BucketWitness {
    fn drop(&mut self) {
        // `wait` closes the server's stdin, which ends it.
        let _ = self.0.wait();
    }
}

fn cgroups_or_skip() -> Option<()> {
    lab::root_or_skip("freeze applications")?;
    resource_host::check_cgroups().map_err(|error| lab::skip(format!("it needs cgroups v2 ({error})"))).ok()
}

/// Returns the process IDs of the role's application on all nodes.
fn application_pids(lab: &Lab) -> Vec<u32> {
    let processes = lab.nodes().iter().flat_map(|node| node.processes());
    processes.filter(|process| process.arguments.get(1).is_some_and(|word| word == "echo")).map(|it| it.pid).collect()
}

fn run(cluster: &Cluster, lab: &Lab, node: &str, arguments: &[&str]) -> serde_json::Value {
    cluster.json(lab, node, arguments).unwrap_or_else(|error| panic!("{error}"))
}

fn assert_survives(fixture: &RoleFixture, pause: Pause, seconds: u64) {
    let (owner, pids, start) = (fixture.settle(), application_pids(&fixture.lab), monotonic_ns());
    assert_eq!(pids.len(), 1);
    pause.inject(&fixture.lab, seconds);
    let end = monotonic_ns();
    let after = (fixture.settle(), application_pids(&fixture.lab));
    let events = run(&fixture.cluster, &fixture.lab, &owner, &["events"]);
    assert_eq!(after, (owner, pids), "{pause:?} for {seconds} s: {events:#}");
    assert_single_owner(&fixture.outage_since(start));
    let (nodes, gap) = (fixture.lab.nodes().len(), fixture.outage_since(end).longest_gap_ms);
    eprintln!("{nodes} nodes, {pause:?} for {seconds} s: served again after {gap:.0} ms");
}

fn assert_survives_all(fixture: &RoleFixture, witness: Option<&BucketWitness>) {
    for (seconds, owner_leads) in PAUSE_SECONDS.into_iter().zip([false, true, false]) {
        for pause in Pause::ALL {
            fixture.settle_with_leader(owner_leads);
            if let Some(witness) = witness {
                witness.wait_until_free(&fixture.lab);
            }
            assert_survives(fixture, pause, seconds);
        }
    }
}

#[test]
fn application_survives_short_pause() {
    let Some(fixture) = cgroups_or_skip().and_then(|()| start_fixture(None, Address::Resource)) else { return };
    for pause in Pause::ALL {
        assert_survives(&fixture, pause, 2);
    }
    let events = run(&fixture.cluster, &fixture.lab, "n1", &["events"]).to_string();
    assert!(events.contains("its frozen resources continue"), "{events}");
}

#[test]
#[ignore = "slow: ./check full ignored"]
fn three_nodes_survive_each_pause() {
    let Some(fixture) = cgroups_or_skip().and_then(|()| start_fixture(None, Address::Resource)) else { return };
    assert_survives_all(&fixture, None);
}

#[test]
#[ignore = "slow: ./check full ignored"]
fn two_nodes_with_witness_survive_each_pause() {
    let start = |()| start_fixture_with(2, Address::Resource, |_, _| Ok(()));
    let Some(fixture) = cgroups_or_skip().and_then(start) else { return };
    let witness = BucketWitness::start(&fixture.lab);
    assert_survives_all(&fixture, Some(&witness));
}

#[test]
#[ignore = "slow: ./check full ignored"]
fn leader_keeps_its_group_when_all_carriers_are_lost() {
    let start = |()| start_fixture_with(2, Address::Resource, |_, _| Ok(()));
    let Some(fixture) = cgroups_or_skip().and_then(start) else { return };
    let witness = BucketWitness::start(&fixture.lab);
    for seconds in [3, 5, 8] {
        fixture.settle_with_leader(true);
        witness.wait_until_free(&fixture.lab);
        assert_survives(&fixture, Pause::Carrier, seconds);
    }
}

#[test]
fn only_group_with_resiliency_period_waits_for_isolated_owner() {
    let Some(fixture) = cgroups_or_skip().and_then(|()| start_fixture(None, Address::Resource)) else { return };
    let (lab, cluster) = (&fixture.lab, &fixture.cluster);
    let owner = fixture.settle();
    let on_other = |arguments: &[&str]| run(cluster, lab, fixture.other(&owner), arguments);
    on_other(&["group", "set", GROUP, "ResiliencyPeriod=10"]);
    let ledger = lab.dir().join("ledger");
    let writer =
        format!("CommandLine=/bin/sh -c 'while sleep 0.01; do echo $QUORATE_NODE >>{}; done'", ledger.display());
    run(cluster, lab, &owner, &["group", "create", "Writer"]);
    on_other(&["resource", "create", "writer", "--group", "Writer", "--type", "Generic Application", &writer]);
    on_other(&["group", "online", "Writer"]);
    let writers = || {
        let text = std::fs::read_to_string(&ledger).unwrap_or_default();
        let mut nodes: Vec<String> = text.lines().map(str::to_owned).collect();
        nodes.dedup();
        nodes
    };
    wait::until("the owner writes", DEADLINE, || (writers() == [owner.as_str()]).then_some(()));
    let (pids, start) = (application_pids(lab), Instant::now());

    lab.isolate(&owner, Networks::Both);
    wait::until("another node writes", DEADLINE, || (writers().len() > 1).then_some(()));
    assert_eq!(on_other(&["node", "show", &owner])["status_information"], 1, "the node is isolated");
    // SIGCONT must not wake a frozen process.
    lab.thaw(&owner);
    wait_until(start + Duration::from_secs(5));
    lab.heal(&owner, Networks::Both);

    assert_eq!((fixture.settle(), application_pids(lab)), (owner.clone(), pids));
    assert_eq!(writers().len(), 2, "the frozen copy wrote again: {:?}", writers());
    let processes = lab.node(&owner).processes();
    assert!(!processes.iter().any(|process| process.arguments.concat().contains("ledger")), "{processes:?}");
}
