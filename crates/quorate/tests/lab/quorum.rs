//! Tests quorum with a file share witness: two nodes under various faults, and five nodes that fail one by one. Clients
//! must see only one owner.

use crate::failover::{assert_failover_as_follower_and_leader, restart_service};
use crate::fixture::{DEADLINE, RoleFixture, assert_single_owner, start_fixture_with};
use lab::quorate::{Address, Profile, witness_is_free};
use lab::{Cut, DiskCondition, Traffic, monotonic_ns, wait};
use serde_json::Value as Json;
use std::path::Path;
use std::time::Duration;

/// Mount point of the witness's disk on all nodes.
const SHARE: &str = "/var/lib/witness";
const BACKUP: &str = "/var/lib/witness-backup";
/// Timeout for the leader to notice a change. It polls a witness that it does not need only once a minute.
const WITNESS_POLL_TIMEOUT: Duration = Duration::from_secs(150);

/// Starts two nodes that mount the same disk as their witness. Requires root.
fn two_nodes() -> Option<RoleFixture> {
    lab::root_or_skip("mount a disk")?;
    start_fixture_with(2, Address::Resource, |lab, cluster| {
        lab.node("n1").add_disk(SHARE)?;
        mount(lab, "n2");
        cluster.json(lab, "n1", &["quorum", "set", "--file-share", SHARE]).map(drop)
    })
}

/// Mounts the witness's disk on a node. The disk belongs to n1, which mounts it automatically at boot.
fn mount(lab: &lab::Lab, node: &str) {
    let image = lab.node("n1").files().join("disk");
    let image = image.to_str().expect("the lab's folder has a plain name");
    let mounted = lab.node(node).run("mkdir", &["-p", SHARE]).and_then(|_| {
        let mount = ["-o", "loop", image, SHARE];
        if node == "n1" { Ok(String::new()) } else { lab.node(node).run("mount", &mount) }
    });
    mounted.unwrap_or_else(|error| panic!("{error}"));
}

/// Returns `quorum show` from any node that responds.
fn quorum(fixture: &RoleFixture) -> Option<Json> {
    fixture.cluster.json_any(&fixture.lab, &["quorum", "show"]).ok()
}

fn wait_for_witness_vote(fixture: &RoleFixture) {
    wait::until("the witness votes", WITNESS_POLL_TIMEOUT, || {
        (quorum(fixture)?["witness"]["votes"] == true).then_some(())
    });
}

/// Waits until the witness's vote is free. The test restores the share only then, which is the least dangerous case
/// (witness 8).
fn wait_for_free_witness(fixture: &RoleFixture) {
    wait_for_witness_vote(fixture);
    let share = format!("/proc/{}/root{SHARE}", fixture.lab.node("n1").pid().expect("it is on"));
    wait::until("the witness's vote is free", DEADLINE, || witness_is_free(Path::new(&share)).then_some(()));
}

fn power_on(fixture: &RoleFixture, node: &str) {
    fixture.lab.power_on(node);
    mount(&fixture.lab, node);
    fixture.cluster.start(&fixture.lab, node);
}

fn assert_power_loss_failover(fixture: &RoleFixture) {
    assert_failover_as_follower_and_leader(
        fixture,
        |owner| fixture.lab.power_off(owner),
        |owner| power_on(fixture, owner),
    );
}

#[test]
#[ignore = "slow: ./check full ignored"]
fn two_nodes_with_witness_survive_each_fault() {
    let Some(fixture) = two_nodes() else { return };
    let (lab, cluster) = (&fixture.lab, &fixture.cluster);
    assert_power_loss_failover(&fixture);
    let service = |owner: &str| lab.node(owner).kill_at_once(|process| cluster.is_service(process));
    assert_failover_as_follower_and_leader(&fixture, service, |owner| restart_service(&fixture, owner));
    let all = |owner: &str| lab.node(owner).kill_at_once(|_| true);
    assert_failover_as_follower_and_leader(&fixture, all, |owner| restart_service(&fixture, owner));
    assert_failover_as_follower_and_leader(
        &fixture,
        |owner| drop(lab.freeze(owner, |_| true)),
        |owner| lab.thaw(owner),
    );
}

/// Both nodes reach the clients and the witness, but only one of them owns the role at any time.
#[test]
fn partitioned_nodes_keep_single_owner() {
    let Some(fixture) = two_nodes() else { return };
    for owner_leads in [true, false] {
        let owner = fixture.settle_with_leader(owner_leads);
        let partition = [("n1", "n2"), ("n2", "n1")].map(|(from, to)| Cut { from, to, traffic: Traffic::All });
        let cut = |_: &str| fixture.lab.cut(&partition).unwrap_or_else(|error| panic!("{error}"));
        let observed = fixture.inject(&owner, cut, |_| true);
        assert_single_owner(&observed);
        let from = monotonic_ns();
        fixture.lab.cut(&[]).unwrap_or_else(|error| panic!("{error}"));
        fixture.settle();
        assert_single_owner(&fixture.outage_since(from));
    }
}

/// Each response from the witness takes up to a third of a second, and two are needed.
#[test]
#[ignore = "slow: ./check full ignored"]
fn failover_works_with_slow_witness() {
    let Some(fixture) = two_nodes() else { return };
    // The surviving node needs both responses within its lease, even while others use the disk. Otherwise the cluster
    // restarts, and the group waits for its old node.
    let profile = Profile { delay_ms: 1_000, threshold: 4 };
    fixture.cluster.set_profile(&fixture.lab, profile).unwrap_or_else(|error| panic!("{error}"));
    let set = |condition| fixture.lab.node("n1").set_disk(condition).unwrap_or_else(|error| panic!("{error}"));
    let owner = fixture.settle_with_leader(true);
    // The disk belongs to n1, so n2 has to be the node that fails.
    if owner == "n1" {
        fixture.cluster.json(&fixture.lab, "n2", &["group", "move", lab::quorate::GROUP, "n2"]).unwrap();
    }
    let owner = fixture.settle_with_leader(true);
    set(DiskCondition::Slow);
    let observed = fixture.inject(&owner, |owner| fixture.lab.power_off(owner), |node| node != owner);
    set(DiskCondition::Healthy);
    assert_single_owner(&observed);
    eprintln!("a slow witness: {:.0} ms", observed.longest_gap_ms);
    power_on(&fixture, &owner);
    fixture.settle();
}

/// The witness is rolled back or wiped. No group moves, and once the witness is back, the cluster again survives the
/// loss of either node.
#[test]
#[ignore = "slow: ./check full ignored"]
fn cluster_survives_witness_data_loss() {
    let Some(fixture) = two_nodes() else { return };
    // Every wait in this test is a multiple of the lease, so shorten it.
    fixture
        .cluster
        .set_profile(&fixture.lab, Profile { delay_ms: 100, threshold: 4 })
        .unwrap_or_else(|error| panic!("{error}"));
    let on_share = |script: &str| {
        let script = format!("cd {SHARE} && {script}");
        fixture.lab.node("n1").run("sh", &["-c", &script]).unwrap_or_else(|error| panic!("{error}"))
    };
    // The leader may create and remove a draft at any moment, so copy only records, and only ever rename a whole
    // directory.
    wait_for_free_witness(&fixture);
    on_share(&format!("mkdir {BACKUP} && cp -a --parents quorate-*/0* {BACKUP}"));
    assert_power_loss_failover(&fixture);
    let owner = fixture.settle();
    wait_for_free_witness(&fixture);
    let from = monotonic_ns();
    let empty = "mv quorate-* $(mktemp -d lost.XXXXXX)";
    for (name, fault) in [("an older copy", &*format!("{empty} && cp -a {BACKUP}/* .")), ("emptied", empty)] {
        let before = on_share("ls -d quorate-*");
        on_share(fault);
        assert_eq!(fixture.settle(), owner, "{name}");
        let observed = fixture.outage_since(from);
        assert_single_owner(&observed);
        assert_eq!(observed.path(), owner, "{name}: {observed:?}");
        if name == "emptied" {
            wait::until("there is a new witness", WITNESS_POLL_TIMEOUT, || {
                let now = on_share("ls -d quorate-* 2>/dev/null || true");
                (!now.is_empty() && now != before).then_some(())
            });
            wait_for_witness_vote(&fixture);
        }
    }
    assert_power_loss_failover(&fixture);
}

/// Dynamic quorum removes the votes of lost nodes, and the last node survives with the witness.
#[test]
#[ignore = "slow: ./check full ignored"]
fn role_survives_losing_four_of_five_nodes_in_turn() {
    let share = |lab: &lab::Lab| lab.dir().join("witness");
    let fixture = start_fixture_with(5, Address::Resource, |lab, cluster| {
        let share = share(lab);
        std::fs::create_dir(&share).map_err(|error| lab::Skip(error.to_string()))?;
        cluster.json(lab, "n1", &["quorum", "set", "--file-share", &share.display().to_string()]).map(drop)
    });
    let Some(fixture) = fixture else { return };
    let mut owner = fixture.settle();
    for remaining in (1..5).rev() {
        let observed = fixture.inject(&owner, |owner| fixture.lab.power_off(owner), |node| node != owner);
        assert_single_owner(&observed);
        owner = fixture.cluster.owner(&fixture.lab).expect("it is served");
        eprintln!("{remaining} are left: {:.0} ms, {}", observed.longest_gap_ms, observed.path());
        wait::until("the votes bear the next loss", DEADLINE, || {
            let quorum = quorum(&fixture)?;
            let voters_match = quorum["voters_up"].as_array()?.len() == remaining;
            let survives_next_loss =
                remaining == 1 || quorum["losses_left"].as_u64()? >= 1 && witness_is_free(&share(&fixture.lab));
            (voters_match && survives_next_loss).then_some(())
        });
    }
    fixture
        .cluster
        .json(&fixture.lab, &owner, &["db", "set", "Kept", "By", "the last one"])
        .unwrap_or_else(|error| panic!("{error}"));
}
