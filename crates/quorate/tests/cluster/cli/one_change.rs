//! Tests that one command is one change.

use crate::support::bootstrap;
use crate::support::shell::Shell;

const CREATING: [&str; 6] = [
    "group-set create Tier --group Spare",
    "role create application Shop --command 'sleep 1000' --address 10.1.0.9 --network-name shop --offline RestartDelay=7",
    "role create address Front --address 10.1.0.8 --check tcp:localhost:1 --command 'sleep 1000' --offline",
    "role create database DB --replicas 2 --address 10.1.0.7 --read-address 10.1.0.6 --offline",
    "resource create app --group Spare --type 'Generic Application' CommandLine=true RestartDelay=7",
    "task create nightly --group Spare --schedule @yearly --command true",
];

#[test]
fn killed_command_leaves_all_or_nothing() {
    let dir = tempfile::tempdir().unwrap();
    let services = bootstrap(dir.path(), 2);
    let sh = Shell(&services);
    sh.ok("quorate group create Spare");
    let state = || sh.ok("quorate export; quorate -o json secret list | grep -v changed");
    let changes = || sh.json("quorate history --limit 0").as_array().unwrap().len();
    let (nothing, mut random) = (state(), fastrand::Rng::with_seed(59));
    for command in CREATING {
        let (before, started) = (changes(), std::time::Instant::now());
        sh.ok(&format!("quorate {command}"));
        let (seconds, all) = (started.elapsed().as_secs_f64(), state());
        assert_eq!(changes(), before + 1, "{command}");
        for _ in 0..8 {
            // The killed command's request may still be on its way, so this does not assume which state it finds.
            if state() == all {
                sh.ok("quorate revert last");
            }
            sh.run(&format!("timeout --signal KILL {:.3} quorate {command}", 0.001 + seconds * random.f64()));
            let left = state();
            assert!(left == all || left == nothing, "{command} has left {left}");
        }
        sh.run(&format!("quorate {command}"));
        sh.ok("quorate revert last");
        assert_eq!(state(), nothing, "{command}");
    }
}

#[test]
fn killed_change_of_the_witness_is_completed() {
    let dir = tempfile::tempdir().unwrap();
    let services = bootstrap(dir.path(), 2);
    let sh = Shell(&services);
    let share = dir.path().join("share");
    std::fs::create_dir(&share).unwrap();
    let command = format!("quorate quorum set --file-share {}", share.display());
    let (nothing, started) = (sh.ok("quorate export"), std::time::Instant::now());
    sh.ok(&command);
    let (seconds, mut random) = (started.elapsed().as_secs_f64(), fastrand::Rng::with_seed(59));
    for _ in 0..6 {
        sh.ok("quorate quorum set --none");
        assert_eq!(sh.ok("quorate export"), nothing);
        // `cat` ends when the last process of the command has.
        sh.run(&format!("timeout --signal KILL {:.3} {command} | cat", 0.001 + seconds * random.f64()));
        let has_resource = sh.ok("quorate resource list").contains("File Share Witness");
        assert_eq!(sh.ok("quorate quorum show").contains(share.to_str().unwrap()), has_resource);
    }
}

#[test]
fn command_that_waits_between_its_changes_has_one_entry() {
    let dir = tempfile::tempdir().unwrap();
    let services = bootstrap(dir.path(), 2);
    let sh = Shell(&services);
    let entries = |limit: u32| sh.json(&format!("quorate history --limit {limit}")).as_array().unwrap().clone();
    let before = entries(0).len();
    for (count, name) in [(1, "first"), (2, "second")] {
        let command = format!("quorate quorum set --file-share {}", dir.path().join(name).display());
        sh.fails(&command, "cannot be the witness");
        std::fs::create_dir(dir.path().join(name)).unwrap();
        sh.ok(&command);
        assert_eq!(entries(0).len(), before + count, "{}", sh.ok("quorate history"));
        assert_eq!(entries(1), entries(0)[before + count - 1..]);
    }
    let first = format!("quorate quorum set --file-share {}", dir.path().join("first").display());
    sh.fails("quorate revert last", &first);
    sh.fails(&format!("quorate revert {}", entries(0)[before]["number"]), "quorate quorum set --none");
    sh.ok("quorate quorum set --none");
    assert_eq!(entries(0).len(), before + 3);
    let step = entries(0)[before]["number"].as_u64().unwrap() + 1;
    sh.prints(&format!("quorate revert {step}"), "no longer in effect");
}

#[test]
fn membership_is_in_the_history_but_is_not_reverted() {
    let dir = tempfile::tempdir().unwrap();
    let services = bootstrap(dir.path(), 3);
    let sh = Shell(&services);
    services.kill(3);
    sh.eventually("quorate node list | grep 'n3.*Down'");
    let before = sh.json("quorate history").as_array().unwrap().len();
    sh.ok("quorate node evict n3 --reason retired");
    assert_eq!(sh.json("quorate history").as_array().unwrap().len(), before + 1);
    sh.prints("quorate history --limit 1", "retired");
    sh.fails("quorate revert last", "evicted a node");
}

#[test]
fn backup_is_restored_twice() {
    let dir = tempfile::tempdir().unwrap();
    let services = bootstrap(dir.path(), 1);
    let sh = Shell(&services);
    let file = dir.path().join("backup").display().to_string();
    sh.ok(&format!("quorate {}; quorate cluster backup {file}", CREATING[1]));
    let saved = sh.ok("quorate export");
    sh.ok(&format!("quorate role delete Shop; quorate cluster restore {file} --force"));
    sh.ok(&format!("quorate resource set Shop RestartDelay=9; quorate cluster restore {file}"));
    assert_eq!(sh.ok("quorate export"), saved);
    sh.ok("quorate role delete Shop; quorate group create Shop");
    sh.fails(&format!("quorate cluster restore {file} --force"), "another one was created with the same name");
}

#[test]
fn role_is_listed_restarted_and_deleted_as_a_whole() {
    let dir = tempfile::tempdir().unwrap();
    let services = bootstrap(dir.path(), 2);
    let sh = Shell(&services);
    let empty = sh.ok("quorate export");
    sh.ok(&format!("quorate {}; quorate {}", CREATING[2], CREATING[3]));
    sh.ok("quorate role create application Shop --command 'sleep 1000'");
    let roles = sh.json("quorate role list");
    let mut names = Vec::from_iter(roles.as_array().unwrap().iter().map(|role| role["name"].as_str().unwrap()));
    names.sort_unstable();
    assert_eq!(names, ["DB", "Front", "Shop"]);

    let attempt = || sh.json("quorate resource show Shop")["attempt"].as_u64().unwrap();
    let before = attempt();
    sh.prints("quorate group restart Shop --dry-run", "Shop");
    sh.prints("quorate group restart Shop", "is online");
    assert_eq!(attempt(), before + 1);

    sh.ok("quorate resource create idle --group Shop --type 'Generic Application' CommandLine=/nonexistent");
    sh.ok("quorate group restart Shop; quorate node pause n1");
    sh.fails("quorate group restart Shop", "PAUSED");
    sh.ok("quorate node resume n1");
    assert_eq!((attempt(), sh.json("quorate group show Shop")["state"].as_str()), (before + 2, Some("PartialOnline")));

    sh.fails("quorate role delete Shop", "role delete Shop --force");
    sh.ok("quorate role delete Shop --force; quorate role delete Front; quorate role delete DB");
    assert_eq!(sh.ok("quorate export"), empty);
    sh.ok("quorate revert last; quorate group show DB-read");
}

#[test]
fn failed_task_is_a_problem_until_it_succeeds() {
    let dir = tempfile::tempdir().unwrap();
    let services = bootstrap(dir.path(), 1);
    let sh = Shell(&services);
    sh.ok("quorate task create dump --schedule @yearly --command 'exit 3'");
    sh.fails("quorate task run dump", "exit status 3");
    sh.fails("quorate status --check", "its last run");
    sh.prints("quorate task set dump --command true --schedule @monthly", "@monthly");
    sh.ok("quorate task run dump; quorate status --check; quorate node pause n1");
    sh.prints("quorate task set dump MemoryLimit=100 2>&1", "keeps its old settings until it restarts");
}

#[test]
fn revoked_token_is_not_revived() {
    let dir = tempfile::tempdir().unwrap();
    let services = bootstrap(dir.path(), 1);
    let sh = Shell(&services);
    sh.ok("quorate access token deploy full");
    sh.prints("quorate history", "key:deploy full");
    sh.ok("quorate access remove key:deploy");
    sh.prints("quorate history", " full]");
    sh.fails("quorate revert last", "stays revoked");
}
