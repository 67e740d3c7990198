//! Two nodes and a directory on a share, and five nodes that are lost one after the other: each has its witness, and clients see one owner.

use crate::cluster::{DEADLINE, Served, check_one_owner, served_by};
use crate::failover::{fails_over_either_way, start_again};
use lab::quorate::{Address, Profile, witness_is_free};
use lab::{Cut, Health, Traffic, monotonic_ns, wait};
use serde_json::Value as Json;
use std::path::Path;
use std::time::Duration;

/// Where all nodes have the disk that is the share.
const SHARE: &str = "/var/lib/witness";
const BACKUP: &str = "/var/lib/witness-backup";
/// A leader looks at a witness that it does not need each minute.
const NOTICED: Duration = Duration::from_secs(150);

/// Two nodes that have mounted the same disk. Needs root.
fn two_nodes() -> Option<Served> {
    lab::root_or_skip("mount a disk")?;
    served_by(2, Address::Resource, |lab, cluster| {
        lab.node("n1").add_disk(SHARE)?;
        mount(lab, "n2");
        cluster.json(lab, "n1", &["quorum", "set", "--file-share", SHARE]).map(drop)
    })
}

/// The disk is that of node 1, which has it again by itself when it starts.
fn mount(lab: &lab::Lab, node: &str) {
    let image = lab.node("n1").files().join("disk");
    let image = image.to_str().expect("the lab's folder has a plain name");
    let mounted = lab.node(node).run("mkdir", &["-p", SHARE]).and_then(|_| {
        let mount = ["-o", "loop", image, SHARE];
        if node == "n1" { Ok(String::new()) } else { lab.node(node).run("mount", &mount) }
    });
    mounted.unwrap_or_else(|error| panic!("{error}"));
}

/// By any node that answers.
fn quorum(served: &Served) -> Option<Json> {
    served.cluster.ask(&served.lab, &["quorum", "show"]).ok()
}

fn wait_until_it_votes(served: &Served) {
    wait::until("the witness votes", NOTICED, || (quorum(served)?["witness"]["votes"] == true).then_some(()));
}

/// The test restores the share only then, which makes it the least dangerous case (witness 8).
fn wait_until_it_is_free(served: &Served) {
    wait_until_it_votes(served);
    let share = format!("/proc/{}/root{SHARE}", served.lab.node("n1").pid().expect("it is on"));
    wait::until("the witness's vote is free", DEADLINE, || witness_is_free(Path::new(&share)).then_some(()));
}

fn switch_on(served: &Served, node: &str) {
    served.lab.power_on(node);
    mount(&served.lab, node);
    served.cluster.start(&served.lab, node);
}

fn loses_its_power(served: &Served) {
    fails_over_either_way(served, |owner| served.lab.power_off(owner), |owner| switch_on(served, owner));
}

#[test]
#[ignore = "slow: ./check full ignored"]
fn either_of_two_nodes_fails_in_every_way() {
    let Some(served) = two_nodes() else { return };
    let (lab, cluster) = (&served.lab, &served.cluster);
    loses_its_power(&served);
    let service = |owner: &str| lab.node(owner).kill_at_once(|process| cluster.is_service(process));
    fails_over_either_way(&served, service, |owner| start_again(&served, owner));
    let all = |owner: &str| lab.node(owner).kill_at_once(|_| true);
    fails_over_either_way(&served, all, |owner| start_again(&served, owner));
    fails_over_either_way(&served, |owner| drop(lab.freeze(owner, |_| true)), |owner| lab.thaw(owner));
}

/// Both reach the clients and the witness: one of them has the role, and it is one all the time.
#[test]
fn two_nodes_that_do_not_hear_each_other_are_one_owner() {
    let Some(served) = two_nodes() else { return };
    for owner_leads in [true, false] {
        let owner = served.settle_with_leader(owner_leads);
        let apart = [("n1", "n2"), ("n2", "n1")].map(|(from, to)| Cut { from, to, traffic: Traffic::All });
        let cut = |_: &str| served.lab.cut(&apart).unwrap_or_else(|error| panic!("{error}"));
        let seen = served.strike(&owner, cut, |_| true);
        check_one_owner(&seen);
        let from = monotonic_ns();
        served.lab.cut(&[]).unwrap_or_else(|error| panic!("{error}"));
        served.settle();
        check_one_owner(&served.seen_since(from));
    }
}

/// Its answers take up to a third of a second, and two of them are needed.
#[test]
#[ignore = "slow: ./check full ignored"]
fn the_witness_is_slow() {
    let Some(served) = two_nodes() else { return };
    // The last node needs them within its lease, also while others use the disk. Otherwise the cluster starts again, and the group waits for its node.
    let profile = Profile { delay_ms: 1_000, threshold: 4 };
    served.cluster.set_profile(&served.lab, profile).unwrap_or_else(|error| panic!("{error}"));
    let set = |health| served.lab.node("n1").set_disk(health).unwrap_or_else(|error| panic!("{error}"));
    let owner = served.settle_with_leader(true);
    // Node 1 keeps the disk.
    if owner == "n1" {
        served.cluster.json(&served.lab, "n2", &["group", "move", lab::quorate::GROUP, "n2"]).unwrap();
    }
    let owner = served.settle_with_leader(true);
    set(Health::Slow);
    let seen = served.strike(&owner, |owner| served.lab.power_off(owner), |node| node != owner);
    set(Health::Well);
    check_one_owner(&seen);
    eprintln!("a slow witness: {:.0} ms", seen.longest_gap_ms);
    switch_on(&served, &owner);
    served.settle();
}

/// Lost, emptied, or another one in its place: nothing moves, and when the witness is there again, each node may be lost again.
#[test]
#[ignore = "slow: ./check full ignored"]
fn the_witness_loses_what_it_knew() {
    let Some(served) = two_nodes() else { return };
    // All that is waited for here is counted in leases.
    served
        .cluster
        .set_profile(&served.lab, Profile { delay_ms: 100, threshold: 4 })
        .unwrap_or_else(|error| panic!("{error}"));
    let on_share = |script: &str| {
        let script = format!("cd {SHARE} && {script}");
        served.lab.node("n1").run("sh", &["-c", &script]).unwrap_or_else(|error| panic!("{error}"))
    };
    // The leader may create and remove a draft at any moment, so only records are copied, and a whole folder is only renamed.
    wait_until_it_is_free(&served);
    on_share(&format!("mkdir {BACKUP} && cp -a --parents quorate-*/0* {BACKUP}"));
    loses_its_power(&served);
    let owner = served.settle();
    wait_until_it_is_free(&served);
    let from = monotonic_ns();
    let empty = "mv quorate-* $(mktemp -d lost.XXXXXX)";
    for (name, fault) in [("an older copy", &*format!("{empty} && cp -a {BACKUP}/* .")), ("emptied", empty)] {
        let before = on_share("ls -d quorate-*");
        on_share(fault);
        assert_eq!(served.settle(), owner, "{name}");
        let seen = served.seen_since(from);
        check_one_owner(&seen);
        assert_eq!(seen.path(), owner, "{name}: {seen:?}");
        if name == "emptied" {
            wait::until("there is a new witness", NOTICED, || {
                let now = on_share("ls -d quorate-* 2>/dev/null || true");
                (!now.is_empty() && now != before).then_some(())
            });
            wait_until_it_votes(&served);
        }
    }
    loses_its_power(&served);
}

/// Votes follow the nodes, and the last one has the witness.
#[test]
#[ignore = "slow: ./check full ignored"]
fn five_nodes_are_lost_one_after_the_other_and_the_role_is_served_throughout() {
    let share = |lab: &lab::Lab| lab.folder().join("witness");
    let served = served_by(5, Address::Resource, |lab, cluster| {
        let share = share(lab);
        std::fs::create_dir(&share).map_err(|error| lab::Skip(error.to_string()))?;
        cluster.json(lab, "n1", &["quorum", "set", "--file-share", &share.display().to_string()]).map(drop)
    });
    let Some(served) = served else { return };
    let mut owner = served.settle();
    for left in (1..5).rev() {
        let seen = served.strike(&owner, |owner| served.lab.power_off(owner), |node| node != owner);
        check_one_owner(&seen);
        owner = served.cluster.owner(&served.lab).expect("it is served");
        eprintln!("{left} are left: {:.0} ms, {}", seen.longest_gap_ms, seen.path());
        wait::until("the votes bear the next loss", DEADLINE, || {
            let quorum = quorum(&served)?;
            let there = quorum["voters_up"].as_array()?.len() == left;
            let bears = left == 1 || quorum["losses_left"].as_u64()? >= 1 && witness_is_free(&share(&served.lab));
            (there && bears).then_some(())
        });
    }
    served
        .cluster
        .json(&served.lab, &owner, &["db", "set", "Kept", "By", "the last one"])
        .unwrap_or_else(|error| panic!("{error}"));
}
