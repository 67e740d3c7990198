//! Tests quorum with real services: file share and cloud witnesses, dynamic quorum, the second vote of a two-node
//! cluster, and forced quorum.

#[allow(dead_code, reason = "the places are tried elsewhere")]
#[path = "../../../daemon/witness/tests/places/kinds.rs"]
mod kinds;
use crate::support::{DEADLINE, Services, bootstrap, bootstrap_with_short_lease, kill, quorate, wait_until};
use lab::quorate::witness_is_free;
use rustix::process::Signal;
use serde_json::Value as Json;
use std::path::Path;
use std::process::Output;
use std::time::{Duration, Instant};

const GROUP: &str = "Sleeper";

fn set_up_witness(share: &Path, services: &Services) {
    services.wait_all_up();
    let set = services.json(1, &["quorum", "set", "--file-share", share.to_str().unwrap()]);
    assert_eq!(set["code"], 0, "{set}");
    let quorum = services.json(2, &["quorum", "show"]);
    assert_eq!(
        (&quorum["losses_left"], &quorum["decisive"]),
        (&(quorum["votes"].as_u64().unwrap() / 2).into(), &Json::Array(vec![]))
    );
    services.bring_sleeper_online(GROUP);
}

fn group(services: &Services, via: u32) -> Option<Json> {
    services.try_json(via, &["group", "show", GROUP])
}

fn wait_online_at(services: &Services, node: u32) {
    wait_until("the group is online there", DEADLINE, || {
        let group = group(services, node)?;
        (group["state"] == "Online" && group["owner_id"] == node).then_some(())
    });
}

/// Waits until the witness's vote is free. The node that used it returns it once the other node is back; only then can
/// the cluster survive another loss.
fn wait_for_free_witness(share: &Path) {
    wait_until("the witness's vote is free", DEADLINE, || witness_is_free(share).then_some(()));
}

#[test]
fn witness_lets_either_node_fail_in_turn() {
    let (dir, share) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
    let mut services = bootstrap_with_short_lease(dir.path(), 2);
    set_up_witness(share.path(), &services);
    for (lost, left) in [(1, 2), (2, 1), (1, 2)] {
        services.node(lost).kill_all();
        wait_online_at(&services, left);
        services.json(left, &["db", "set", "Kept", "Lost", &lost.to_string()]);
        services.node(lost).start();
        services.wait_all_up();
        services.json(lost, &["wait"]);
        wait_until("the witness's vote is free", DEADLINE, || witness_is_free(share.path()).then_some(()));
    }
}

#[test]
fn node_that_announces_its_stop_late_keeps_quorum() {
    assert_quorum_during_late_stop(2, Duration::ZERO);
}

#[test]
fn late_stop_of_one_of_three_nodes_keeps_quorum() {
    assert_quorum_during_late_stop(3, Duration::ZERO);
}

#[test]
#[ignore = "slow: ./check full ignored"]
fn late_stop_of_a_slow_application_keeps_quorum() {
    assert_quorum_during_late_stop(2, Duration::from_secs(35));
}

fn assert_quorum_during_late_stop(nodes: u32, stop_time: Duration) {
    let (dir, share) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
    let mut services = bootstrap(dir.path(), nodes);
    if nodes == 2 {
        set_up_witness(share.path(), &services);
        services.json(1, &["group", "offline", GROUP]);
    }
    let script = dir.path().join("stops-slowly");
    lab::write_script(&script, "#!/bin/sh\nwhile [ $1 = offline -a -e $0 ]; do touch $0.stopping; sleep 0.1; done\n");
    let path = format!("ScriptFilepath={}", script.display());
    services.json(1, &["group", "create", "Slow"]);
    services.json(1, &["resource", "create", "slow", "--group", "Slow", "--type", "Generic Script", &path]);
    let late = services.json(1, &["group", "online", "Slow"])["owner_id"].as_u64().unwrap() as u32;
    let early: Vec<u32> = (1..=nodes).filter(|node| *node != late).collect();
    services.json(1, &["cluster", "transfer-leader", &format!("n{}", early[0])]);

    let pid = services.node(late).pid();
    kill(pid, Signal::STOP);
    kill(pid, Signal::TERM);
    let socket = services.socket(late);
    std::thread::scope(|scope| {
        for service in early.iter().map(|node| &services.nodes[*node as usize - 1]) {
            scope.spawn(|| service.stop());
        }
        wait_until("a node stays for the late one", DEADLINE, || {
            early.iter().find(|node| services.log(**node).contains("other nodes need its vote"))
        });
        kill(pid, Signal::CONT);
        wait_until("the resource stops", DEADLINE, || script.with_extension("stopping").exists().then_some(()));
        let end = Instant::now() + stop_time;
        let write = wait_until("the stop has taken its time", DEADLINE, || {
            let write = quorate().arg("--cluster").arg(&socket).args(["db", "set", "Kept", "Quorum", "1"]).output();
            write.ok().filter(|write| !write.status.success() || Instant::now() >= end)
        });
        std::fs::remove_file(&script).unwrap();
        assert!(write.status.success(), "{write:?}");
    });
}

#[test]
fn held_witness_vote_is_a_problem_on_both_nodes() {
    let (dir, share) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
    // With the long lease, the vote is not returned during the test.
    let mut services = bootstrap(dir.path(), 2);
    set_up_witness(share.path(), &services);
    services.node(2).kill_all();
    wait_until("n1 holds the vote", DEADLINE, || (!witness_is_free(share.path())).then_some(()));
    services.node(2).start();
    for via in [2, 1] {
        wait_until("the held vote is reported", DEADLINE, || {
            let (status, quorum) = (services.try_json(via, &["status"])?, services.try_json(via, &["quorum", "show"])?);
            let is_problem = status["problems"].to_string().contains("n1: it has not returned the witness's vote");
            (is_problem && status["losses_left"] == 0 && quorum["decisive"] == Json::from(["n1"])).then_some(())
        });
    }
}

/// Without a witness, one of two nodes has a second vote. The cluster survives a crash of the other node, and a
/// graceful stop of this one.
#[test]
fn second_vote_breaks_tie_without_witness() {
    let dir = tempfile::tempdir().unwrap();
    let mut services = bootstrap_with_short_lease(dir.path(), 2);
    let second_vote_holder = |services: &Services, via: u32| {
        wait_until("a node has the second vote", DEADLINE, || {
            let name = services.try_json(via, &["quorum", "show"])?["second_vote"].as_str()?.to_owned();
            name.trim_start_matches('n').parse::<u32>().ok()
        })
    };
    services.bring_sleeper_online(GROUP);
    let tie_breaker = group(&services, 1).unwrap()["owner_id"].as_u64().unwrap() as u32;
    wait_until("the second vote has followed the group", DEADLINE, || {
        (second_vote_holder(&services, tie_breaker) == tie_breaker).then_some(())
    });
    let other = 3 - tie_breaker;
    services.node(other).kill_all();
    wait_online_at(&services, tie_breaker);
    services.json(tie_breaker, &["db", "set", "Kept", "Value", "1"]);
    services.node(other).start();
    services.wait_all_up();
    assert!(services.node(tie_breaker).stop().success());
    wait_online_at(&services, other);
    assert_eq!(second_vote_holder(&services, other), other);
}

#[test]
#[ignore = "slow: ./check full ignored"]
fn dynamic_quorum_shrinks_five_nodes_to_one() {
    let (dir, share) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
    let mut services = bootstrap_with_short_lease(dir.path(), 5);
    set_up_witness(share.path(), &services);
    for lost in [1, 2, 3, 4] {
        services.node(lost).kill_all();
        wait_until("the votes bear the next loss", DEADLINE, || {
            let quorum = services.try_json(5, &["quorum", "show"])?;
            let left = quorum["voters_up"].as_array()?.len();
            (left == 5 - lost as usize && (left == 1 || quorum["losses_left"].as_u64()? >= 1)).then_some(())
        });
        wait_until("the group is online", DEADLINE, || (group(&services, 5)?["state"] == "Online").then_some(()));
        // The leader may have needed the witness to change the votes.
        if lost < 4 {
            wait_for_free_witness(share.path());
        }
    }
    wait_online_at(&services, 5);
}

#[test]
fn cluster_survives_loss_of_witness() {
    let (dir, share) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
    let services = bootstrap_with_short_lease(dir.path(), 2);
    set_up_witness(share.path(), &services);
    let backup = dir.path().join("backup");
    services.json(1, &["cluster", "backup", backup.to_str().unwrap()]);
    services.json(1, &["cluster", "restore", backup.to_str().unwrap()]);
    assert_ne!(services.json(1, &["quorum", "show"])["witness"], Json::Null, "a backup says nothing of the votes");
    std::fs::remove_dir_all(share.path()).unwrap();
    services.json(2, &["db", "set", "Kept", "Value", "1"]);
    services.json(1, &["group", "move", GROUP, "n2"]);
    wait_online_at(&services, 2);
}

#[test]
fn plans_do_not_count_on_a_broken_witness() {
    let (dir, share) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
    let services = bootstrap(dir.path(), 2);
    set_up_witness(share.path(), &services);
    let loses_quorum = |step| services.json(2, &["plan", step, "n1"])["quorum_lost"] == true;
    assert_eq!(["stop", "node-loss"].map(loses_quorum), [false, false]);
    std::fs::remove_dir_all(share.path()).unwrap();
    assert!(!services.run(2, &["validate", "--check"]).status.success());
    let predicted = ["stop", "node-loss"].map(loses_quorum);
    // The leader replaces the witness with a second vote within about a minute.
    let is_replaced = services.json(2, &["quorum", "show"])["witness"]["votes"] == false;
    assert!(is_replaced || predicted == [true, true], "{predicted:?}");
}

#[test]
fn update_checks_the_witness_again_before_a_reboot() {
    let (dir, share) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
    let services = bootstrap(dir.path(), 2);
    set_up_witness(share.path(), &services);
    assert_eq!(services.json(1, &["plan", "stop", "n1"])["quorum_lost"], false);
    std::fs::remove_dir_all(share.path()).unwrap();
    let update = services.run(1, &["cluster", "update", "--command", "true", "--reboot-command", "false"]);
    let error = String::from_utf8_lossy(&update.stderr);
    assert!(error.contains("would have no quorum without it"), "{error}");
}

#[test]
fn setting_the_same_share_replaces_only_a_lost_record() {
    let (dir, share) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
    let mut services = bootstrap_with_short_lease(dir.path(), 2);
    set_up_witness(share.path(), &services);
    let records = || Vec::from_iter(std::fs::read_dir(share.path()).unwrap().map(|entry| entry.unwrap().path()));
    let set_again = || services.json(1, &["quorum", "set", "--file-share", share.path().to_str().unwrap()]);
    let before = records();
    set_again();
    assert_eq!(records(), before);
    before.iter().for_each(|record| std::fs::remove_dir_all(record).unwrap());
    set_again();
    assert!(!records().is_empty());
    wait_for_free_witness(share.path());
    services.node(1).kill_all();
    wait_online_at(&services, 2);
}

#[test]
fn cloud_witness_provides_quorum() {
    for kind in kinds::kinds() {
        let kinds::Kind::Cloud { bucket, .. } = &kind else { continue };
        let is_s3 = bucket.provider == witness::Provider::S3;
        let url =
            if is_s3 { format!("s3://{}", bucket.name) } else { format!("az://{}/{}", bucket.account, bucket.name) };
        let dir = tempfile::tempdir().unwrap();
        let mut services = bootstrap_with_short_lease(dir.path(), 2);
        services.wait_all_up();
        let socket = services.socket(1);
        let mut set = crate::support::quorate();
        set.args(["--cluster", socket.to_str().unwrap(), "quorum", "set", "--cloud", &url]);
        set.args(["--endpoint", &bucket.endpoint]);
        set.env("AWS_ACCESS_KEY_ID", &bucket.account).env("AWS_SECRET_ACCESS_KEY", kinds::SECRET);
        let output = set.env("AZURE_STORAGE_KEY", kinds::SECRET).output().unwrap();
        assert!(output.status.success() && output.stderr.is_empty(), "{}", crate::support::stderr(&output));
        let properties = services.json(1, &["resource", "properties", "Cloud Witness", "--private"]);
        assert!(!properties.to_string().contains(kinds::SECRET), "it is stored as it was given");
        let quorum = services.json(2, &["quorum", "show"]);
        assert_eq!((&quorum["witness"]["place"], &quorum["witness"]["votes"]), (&url.into(), &true.into()));
        services.bring_sleeper_online(GROUP);
        services.node(1).kill_all();
        wait_online_at(&services, 2);
        services.json(2, &["db", "set", "Kept", "Value", "1"]);
    }
}

#[test]
fn witness_is_created_in_a_renamed_core_group() {
    let dir = tempfile::tempdir().unwrap();
    let share = tempfile::tempdir().unwrap();
    let services = crate::support::bootstrap(dir.path(), 2);
    services.wait_all_up();
    services.json(1, &["group", "rename", "Cluster Group", "Core"]);
    services.json(1, &["group", "create", "Cluster Group"]);
    services.json(1, &["quorum", "set", "--file-share", share.path().to_str().unwrap()]);
    assert_eq!(services.json(1, &["resource", "show", "File Share Witness"])["group"], "Core");
}

#[test]
fn invalid_witness_is_refused_and_cleaned_up() {
    let dir = tempfile::tempdir().unwrap();
    let services = bootstrap_with_short_lease(dir.path(), 2);
    services.wait_all_up();
    let missing = dir.path().join("missing");
    let refused = services.refused(1, &["quorum", "set", "--file-share", missing.to_str().unwrap()]);
    assert_eq!(refused["code"], 5027, "{refused}");
    assert!(refused["message"].as_str().unwrap().contains("missing"), "{refused}");
    let relative = services.refused(1, &["quorum", "set", "--file-share", "share"]);
    assert_eq!(relative["code"], 5027, "{relative}");
    assert_eq!(services.json(1, &["quorum", "show"])["witness"], Json::Null);
    let resources = services.json(1, &["resource", "list"]);
    let names: Vec<&str> = resources.as_array().unwrap().iter().map(|it| it["name"].as_str().unwrap()).collect();
    assert_eq!(names, ["Cluster Name"]);
}

#[test]
fn failed_witness_change_keeps_old_witness() {
    let (dir, share) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
    let services = bootstrap_with_short_lease(dir.path(), 2);
    set_up_witness(share.path(), &services);
    let before = services.json(1, &["quorum", "show"])["witness"].clone();
    let mut set = crate::support::quorate();
    set.arg("--cluster").arg(services.socket(1)).args(["quorum", "set", "--cloud", "s3://votes"]);
    set.args(["--endpoint", "htp://127.0.0.1:1"]).env("AWS_ACCESS_KEY_ID", "id").env("AWS_SECRET_ACCESS_KEY", "key");
    let error = crate::support::stderr(&set.env_remove("AWS_SESSION_TOKEN").output().unwrap());
    assert!(error.contains("htp://127.0.0.1:1 is not an HTTP"), "{error}");
    assert_eq!(services.json(1, &["quorum", "show"])["witness"], before);
}

#[test]
fn quarantined_node_takes_over_when_no_other_node_is_up() {
    let (dir, share) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
    let mut services = bootstrap_with_short_lease(dir.path(), 2);
    set_up_witness(share.path(), &services);
    services.json(1, &["cluster", "set", "QuarantineThreshold=1", "ClusterGroupWaitDelay=0"]);
    services.node(2).kill_all();
    wait_until("n2 is quarantined", DEADLINE, || {
        services.try_json(1, &["node", "show", "n2"]).filter(|node| node["status_information"] == 2)
    });
    services.node(2).start();
    wait_until("n2 follows", DEADLINE, || services.try_json(2, &["node", "list"]));
    wait_for_free_witness(share.path());
    services.node(1).kill_all();
    wait_online_at(&services, 2);
}

/// Waits until all nodes know each other's keys, so that they recognize each other after a restart.
fn wait_for_keys(services: &Services, nodes: usize) {
    wait_until("the keys are known", DEADLINE, || {
        let keys = services.try_json(1, &["db", "get", "Cryptography\\Signing"])?;
        (keys["values"].as_array()?.len() == nodes).then_some(())
    });
}

fn run_force(services: &Services, node: u32, more: &[&str]) -> Output {
    let settings = services.files(node).join("node.toml");
    let arguments = [&["-o", "json", "quorum", "force", "--settings", settings.to_str().unwrap()], more].concat();
    crate::support::run(&arguments)
}

/// Forces quorum on a stopped node, asserting with `--others-are-off` that the other nodes are off.
fn force(services: &Services, node: u32) {
    let forced = run_force(services, node, &["--others-are-off"]);
    assert!(forced.status.success(), "{}", crate::support::stderr(&forced));
}

#[test]
fn quorum_is_not_forced_beside_nodes_that_answer() {
    let dir = tempfile::tempdir().unwrap();
    let mut services = bootstrap_with_short_lease(dir.path(), 3);
    wait_for_keys(&services, 3);
    services.node(3).stop();
    let refused = run_force(&services, 3, &["--others-are-off"]);
    assert!(crate::support::stderr(&refused).contains("n1 is not off"), "{refused:?}");
    services.node(3).start();
    services.wait_all_up();
}

/// Both nodes lose power, and one of them is restored from a copy that lacks the last change.
#[test]
fn restored_node_waits_for_the_other() {
    let (dir, share) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
    let mut services = bootstrap_with_short_lease(dir.path(), 2);
    set_up_witness(share.path(), &services);
    services.node(2).stop();
    let (files, image) = (services.files(2), dir.path().join("image"));
    assert!(std::process::Command::new("cp").arg("-a").arg(&files).arg(&image).status().unwrap().success());
    services.node(2).start();
    services.wait_all_up();
    wait_for_free_witness(share.path());
    services.json(1, &["db", "set", "Kept", "Value", "1"]);
    (1..=2).for_each(|id| services.node(id).kill_all());
    std::fs::remove_dir_all(&files).unwrap();
    std::fs::rename(&image, &files).unwrap();
    services.node(2).start();
    wait_until("it notices", DEADLINE, || services.log(2).contains("its files are copies").then_some(()));
    assert_eq!(services.try_json(2, &["--timeout", "6s", "db", "set", "Kept", "Later", "1"]), None);
    services.node(1).start();
    services.wait_all_up();
    assert_eq!(services.json(2, &["db", "get", "Kept", "Value"])["value"], "1");
    wait_for_free_witness(share.path());
    services.node(1).kill_all();
    wait_online_at(&services, 2);
    // An ordinary restart raises no doubt.
    services.node(2).kill_all();
    services.node(2).start();
    wait_online_at(&services, 2);
    assert_eq!(services.log(2).matches("may have been restored").count(), 1);
}

/// A copy of a whole disk leaves no trace, so the administrator has to say it.
#[test]
fn node_with_prevented_quorum_waits_for_the_other() {
    let (dir, share) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
    let mut services = bootstrap_with_short_lease(dir.path(), 2);
    set_up_witness(share.path(), &services);
    wait_for_free_witness(share.path());
    (1..=2).for_each(|id| services.node(id).kill_all());
    services.json(2, &["quorum", "prevent", "--settings", services.files(2).join("node.toml").to_str().unwrap()]);
    services.node(2).start();
    let is_prevented = |services: &Services| {
        let properties = services.try_json(2, &["--local", "cluster", "properties"])?;
        Some(properties.as_array()?.iter().find(|it| it["name"] == "PreventQuorum")?["value"] == 1)
    };
    assert!(wait_until("it answers", DEADLINE, || is_prevented(&services)));
    assert_eq!(services.try_json(2, &["--timeout", "6s", "db", "set", "Kept", "Later", "1"]), None);
    services.node(1).start();
    services.wait_all_up();
    wait_until("it has caught up", DEADLINE, || (is_prevented(&services) == Some(false)).then_some(()));
}

/// Starts the nodes that forced quorum left behind, and asserts that they exit without becoming members.
fn assert_exit_without_joining(services: &mut Services, left_behind: &[u32]) {
    let join_count = |services: &Services, id| services.log(id).matches("this node is a member of the cluster").count();
    let before: Vec<usize> = left_behind.iter().map(|id| join_count(services, *id)).collect();
    left_behind.iter().for_each(|id| services.node(*id).start());
    for (id, before) in left_behind.iter().zip(before) {
        wait_until("it ends", DEADLINE, || services.node(*id).exit_status());
        assert!(services.log(*id).contains("quorum was forced, and the cluster goes on without this node"));
        assert_eq!(join_count(services, *id), before);
    }
}

/// Two of three nodes are presumed lost and then return together. Their majority no longer counts.
#[test]
fn majority_left_behind_by_forced_quorum_runs_nothing() {
    let dir = tempfile::tempdir().unwrap();
    let mut services = bootstrap_with_short_lease(dir.path(), 3);
    services.bring_sleeper_online(GROUP);
    wait_for_keys(&services, 3);
    for id in 1..=3 {
        services.node(id).kill_all();
    }
    force(&services, 1);
    services.node(1).start();
    wait_online_at(&services, 1);
    assert_exit_without_joining(&mut services, &[2, 3]);
    // They also refuse to run later, while the forced node is down.
    services.node(1).kill_all();
    assert_exit_without_joining(&mut services, &[2, 3]);
    // A reset preserves the log, which may have entries that no other node has.
    let settings = services.files(2).join("node.toml");
    let reset = crate::support::run(&["node", "reset", "--force", "--settings", settings.to_str().unwrap()]);
    assert!(crate::support::stdout(&reset).contains("Its log is kept in "), "{reset:?}");
}

/// The node with the second vote is lost for good. The other node forces quorum and evicts it.
#[test]
fn forced_quorum_recovers_from_lost_majority() {
    let dir = tempfile::tempdir().unwrap();
    let mut services = bootstrap_with_short_lease(dir.path(), 2);
    services.bring_sleeper_online(GROUP);
    services.json(1, &["db", "set", "Kept", "Value", "1"]);
    let quorum = wait_until("one decides", DEADLINE, || {
        services.try_json(1, &["quorum", "show"]).filter(|quorum| quorum["second_vote"].is_string())
    });
    let tie_breaker: u32 = quorum["second_vote"].as_str().unwrap()[1..].parse().unwrap();
    let left = 3 - tie_breaker;
    services.node(tie_breaker).kill_all();
    let running = run_force(&services, left, &["--others-are-off"]);
    assert!(
        crate::support::stderr(&running).contains("5065") || crate::support::stderr(&running).contains("is running"),
        "{running:?}"
    );
    services.node(left).kill_all();
    assert_eq!(run_force(&services, left, &[]).status.code(), Some(2));
    force(&services, left);
    services.node(left).start();
    wait_online_at(&services, left);
    assert_eq!(services.json(left, &["db", "get", "Kept", "Value"])["value"], "1");
    let properties = services.json(left, &["cluster", "properties"]);
    let forced = properties.as_array().unwrap().iter().find(|it| it["name"] == "FixQuorum").expect("it is listed");
    assert_eq!(forced["value"], 1, "until a majority is there");
    // The old node has a majority of the old votes but still runs nothing: it is notified before it can lead.
    assert_exit_without_joining(&mut services, &[tie_breaker]);
    let lost = format!("n{tie_breaker}");
    wait_until("its lease has been waited out", DEADLINE, || {
        (services.json(left, &["node", "show", &lost])["state"] == "Down").then_some(())
    });
    services.json(left, &["node", "evict", &lost]);
    assert_eq!(services.json(left, &["node", "list"]).as_array().unwrap().len(), 1);
}

/// Forcing quorum on both sides of a partition creates two clusters, which never merge.
#[test]
fn two_forced_sides_never_merge_and_report_it() {
    let dir = tempfile::tempdir().unwrap();
    let mut services = bootstrap_with_short_lease(dir.path(), 2);
    services.bring_sleeper_online(GROUP);
    wait_for_keys(&services, 2);
    for id in [1, 2] {
        services.node(id).kill_all();
    }
    for id in [1, 2] {
        force(&services, id);
    }
    for id in [1, 2] {
        services.node(id).start();
    }
    for id in [1, 2] {
        wait_online_at(&services, id);
        services.json(id, &["db", "set", "Side", "Value", &id.to_string()]);
    }
    for id in [1, 2] {
        wait_until("it hears the other one", DEADLINE, || {
            services.log(id).contains("refused: this node belongs to another cluster").then_some(())
        });
        wait_until("status tells of the other one", DEADLINE, || {
            let status = crate::support::stdout(&services.run(id, &["status"]));
            status.contains("another cluster runs the same groups").then_some(())
        });
        assert_eq!(services.json(id, &["db", "get", "Side", "Value"])["value"], id.to_string());
        wait_until("the lease of the other node has been waited out", DEADLINE, || {
            let state = |node: u32| services.json(id, &["node", "show", &format!("n{node}")])["state"].clone();
            (state(id) == "Up" && state(3 - id) == "Down").then_some(())
        });
    }
}
