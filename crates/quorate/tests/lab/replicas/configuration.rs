//! Mistakes in the configuration, limits, and maintenance mode.

use super::Fixture;
use lab::replicated_database::DATA;

const NODES: [&str; 3] = ["n1", "n2", "n3"];

#[test]
#[ignore = "slow: ./check full ignored"]
fn mistakes_on_all_nodes_stop_no_server() {
    let Some(it) = Fixture::with_database(3, "Settings=work_mem=9MB") else { return };
    it.sh("n1", "sql 'alter system set temp_buffers = 999'");
    it.eventually("n1", "quorate replica list | grep 'n3 .*differs.*temp_buffers'");
    for node in NODES {
        it.sh(node, &format!("echo 'work_mam = 1' >>{DATA}/postgresql.conf"));
    }
    it.eventually("n1", "test $(quorate replica list | grep -c work_mam) = 3");
    it.sh("n1", "quorate group move DB n2");
    it.healthy();
    for node in NODES {
        it.sh(node, &format!("sed -i /work_mam/d {DATA}/postgresql.conf; sql 'alter system set shared_preload_libraries = misspelt' 127.0.0.1"));
    }
    it.eventually("n1", "test $(quorate replica list | grep -c 'restart for shared_preload') = 3");
    NODES.iter().for_each(|node| it.db.lab.power_off(node));
    NODES.iter().for_each(|node| it.ok(it.db.boot(node, "")));
    it.healthy();
    assert_eq!(it.sh("n1", "sql 'show work_mem'; sql 'show temp_buffers' n1"), "9MB\n7992kB");
    it.eventually(
        "n1",
        &format!("quorate replica list | grep 'n1 .*ALTER SYSTEM'; grep misspelt {DATA}.quorate/rejected.auto.conf"),
    );
}

#[test]
#[ignore = "slow: ./check full ignored"]
fn limits_are_lowered_and_raised() {
    let Some(it) = Fixture::with_database(3, "") else { return };
    it.sh("n1", "quorate resource set DB-replica Settings=max_connections=40");
    for shown in
        ["sql 'show max_connections'", "for node in n1 n2 n3; do sql 'show max_connections' $node; done | uniq"]
    {
        it.sh("n1", "quorate --timeout 3m resource restart DB-replica");
        it.healthy();
        assert_eq!(it.sh("n1", shown), "40");
    }
    it.eventually("n1", "! quorate replica list | grep restart");

    // Only the next primary gets more, which pauses the replay of the others.
    let primary = it.healthy();
    let next = NODES.into_iter().find(|node| *node != primary).unwrap();
    it.sh(next, &format!("sql 'alter system set max_connections = 60' 127.0.0.1; quorate group offline DB-replica@{next}; quorate group online DB-replica@{next}"));
    it.healthy();
    it.sh(next, &format!("quorate group move DB {next}; sql 'create table t ()'"));
    it.eventually("n1", "for node in n1 n2 n3; do sql 'table t' $node; done");
}

#[test]
#[ignore = "slow: ./check full ignored"]
fn server_is_left_alone_in_maintenance_mode() {
    let Some(it) = Fixture::with_database(3, "") else { return };
    let pg_ctl = format!("runuser -u postgres -- {}/pg_ctl -D {DATA} -l {DATA}.log", it.bin_directory());
    it.sh("n1", &format!("quorate group maintenance DB on; {pg_ctl} restart"));
    it.eventually(
        "n1",
        "sql 'create table if not exists t ()'; quorate replica list | grep 'n1 *Primary.*not supervised'",
    );
    let by_hand = it.sh("n1", &format!("head -1 {DATA}/postmaster.pid; quorate group maintenance DB off >/dev/null"));
    it.eventually("n1", &format!("test ! -e /proc/{by_hand}/cwd; sql 'drop table if exists t'"));
    assert_eq!(it.healthy(), "n1");
}

#[test]
#[ignore = "slow: ./check full ignored"]
fn settings_that_fail_late_are_taken_back() {
    let Some(it) = Fixture::with_database(3, "Settings=max_prepared_transactions=5") else { return };
    it.sh("n1", "sql \"begin; create table t (); prepare transaction 'p'\"");
    it.sh("n1", "quorate resource set DB-replica Settings=session_preload_libraries=misspelt");
    it.eventually("n1", "quorate replica list | grep 'n1 .*last configuration.*misspelt'; sql 'select 1'");
    for (settings, problem) in [
        ("max_prepared_transactions=5,max_replication_slots=1", "replication slots"),
        ("max_prepared_transactions=0", "prepared transactions"),
    ] {
        it.sh("n1", &format!("quorate resource set DB-replica Settings={settings}"));
        it.eventually("n1", "test $(quorate replica list | grep -c 'restart for') = 3");
        NODES.iter().for_each(|node| it.db.lab.power_off(node));
        NODES.iter().for_each(|node| it.ok(it.db.boot(node, "")));
        it.healthy();
        it.sh("n1", &format!("quorate replica list | grep '{problem}'"));
    }
    it.sh("n1", "sql \"commit prepared 'p'\"; sql 'table t'");
}
