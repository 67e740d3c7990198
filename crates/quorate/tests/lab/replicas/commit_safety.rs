//! The rules of decision 0026 that depend on how PostgreSQL itself behaves.

use super::Fixture;
use lab::replicated_database::DATA;

/// A stalled standby stays in the quorum for as long as a test needs.
const PATIENT: &str = "Settings=wal_sender_timeout=0";
const WAITING_COMMIT: &str = "sql \"select 1 from pg_stat_activity where wait_event = 'SyncRep'\" 127.0.0.1 | grep 1";

fn begin_commit(it: &Fixture) {
    it.sh("n1", "(if sql 'insert into t values (0)' 127.0.0.1; then echo acknowledged; else echo failed; fi) >/run/commit 2>&1 &");
    it.eventually("n1", WAITING_COMMIT);
}

/// Rules 1, 3 and 4.
#[test]
fn commit_on_one_standby_survives_although_that_has_not_replayed_it() {
    let Some(it) = Fixture::with_database(3, PATIENT) else { return };
    it.sh("n1", "quorate group forbid DB n3; sql 'select pg_wal_replay_pause()' n3");
    it.stall(&["n2"]);
    it.sh("n1", "sql 'create table t as select generate_series(1, 1000)'");
    it.db.lab.power_off("n1");
    assert_eq!(it.eventually("n2", "sql 'select count(*) from t'"), "1000");
    it.ok(it.db.boot("n1", ""));
    assert_eq!(it.healthy(), "n2");
}

/// Rules 2 and 6.
#[test]
#[ignore = "slow: ./check full ignored"]
fn deposed_primary_that_keeps_running_commits_nothing() {
    let Some(it) = Fixture::with_database(3, "Settings=logging_collector=on") else { return };
    it.sh("n1", "sql 'create table t (id int)'");
    it.db.lab.freeze("n1", |process| process.name != "postgres");
    it.eventually("n2", "quorate --timeout 2s replica list | grep 'n[23] *Primary'");
    assert!(it.eventually("n2", "sql 'show synchronous_standby_names'").starts_with("ANY 1"));
    begin_commit(&it);
    assert_eq!(it.sh("n1", "sql 'select count(*) from pg_stat_replication' 127.0.0.1"), "0");
    it.db.lab.thaw("n1");
    it.eventually("n1", "grep failed /run/commit");
    it.healthy();
    assert_eq!(it.sh("n1", "sql 'select count(*) from t' n1"), "0");
    it.sh(
        "n1",
        &format!("quorate events | grep 'is rewound'; ls {DATA}.quorate/diverged/*/0* {DATA}.quorate/diverged/*/log/*"),
    );
    assert!(it.run("n1", "quorate events | grep 'n1 takes a base backup'").is_err());
}

/// Rules 7, 8 and 10.
#[test]
#[ignore = "slow: ./check full ignored"]
fn unconfirmed_commit_is_neither_acknowledged_nor_visible_after_a_restart() {
    let Some(it) = Fixture::with_database(3, "") else { return };
    it.sh("n1", "sql 'create table t (id int)'");
    it.stall(&["n2", "n3"]);
    begin_commit(&it);
    it.sh("n1", "quorate group offline DB; grep failed /run/commit");
    it.eventually("n1", "quorate replica list | grep 'n1 .*detached'");
    it.sh("n1", "quorate --no-wait group online DB");
    it.eventually("n1", "quorate resource show DB-primary | grep 'waits for its standbys'");
    it.sh("n1", "sql 'select * from t' 127.0.0.1 2>&1 | grep 'no pg_hba.conf entry'");

    // No standby has seen this timeline, and the next primary must not use its number.
    it.db.lab.power_off("n1");
    it.unstall(&["n2", "n3"]);
    assert_eq!(
        it.eventually("n2", "sql 'select count(*), left(pg_walfile_name(pg_current_wal_lsn()), 8) from t'"),
        "0|00000004"
    );
    it.ok(it.db.boot("n1", ""));
    it.healthy();
}

/// Rule 9.
#[test]
#[ignore = "slow: ./check full ignored"]
fn restored_standby_blocks_a_failover_until_it_is_forced() {
    let Some(it) = Fixture::with_database(3, PATIENT) else { return };
    it.sh(
        "n3",
        &format!("sql 'create table t (id int)'; quorate group offline DB-replica@n3; cp -a {DATA} {DATA}.old"),
    );
    it.sh("n3", "quorate group online DB-replica@n3");
    it.healthy();
    it.stall(&["n2"]);
    it.sh("n1", "sql 'insert into t values (1)'");
    ["n1", "n3"].iter().for_each(|node| it.db.lab.power_off(node));
    it.ok(it.db.boot("n3", &format!("rm -r {DATA}; mv {DATA}.old {DATA}")));
    it.eventually("n2", "quorate --timeout 2s explain DB | grep 'without the data of n1, n3'");
    assert!(it.run("n2", "sql 'select 1'").is_err());
    it.sh("n2", "quorate replica force-promotion DB --accept-data-loss");
    assert_eq!(it.eventually("n2", "sql 'select count(*) from t'"), "0");
    it.ok(it.db.boot("n1", ""));
    it.healthy();
}

/// Rule 5.
#[test]
#[ignore = "slow: ./check full ignored"]
fn primary_of_two_continues_alone_and_then_has_no_successor() {
    let Some(it) = Fixture::with_database(2, "") else { return };
    it.sh("n1", "quorate group offline DB-replica@n2; sql 'create table t (id int)'");
    it.sh("n1", "quorate resource set DB-replica MinimumStandbys=1");
    it.eventually("n1", "sql 'show synchronous_standby_names' | grep nobody");
    it.sh("n1", "sql checkpoint");
    begin_commit(&it);
    it.sh("n1", "quorate resource set DB-replica MinimumStandbys=0");
    it.eventually("n1", "grep acknowledged /run/commit");
    it.db.lab.power_off("n1");
    it.eventually(
        "n2",
        "quorate --timeout 5s group online DB-replica@n2; quorate status | grep 'only in the data of n1'",
    );
    it.ok(it.db.boot("n1", ""));
    let primary = it.healthy();
    it.db.lab.power_off(&primary);
    assert_eq!(it.eventually(if primary == "n1" { "n2" } else { "n1" }, "sql 'select count(*) from t'"), "1");
}

/// policies 35.10
#[test]
#[ignore = "slow: ./check full ignored"]
fn stale_replica_is_not_promoted_by_forced_quorum_alone() {
    let Some(it) = Fixture::with_database(2, "") else { return };
    it.db.lab.power_off("n1");
    it.eventually("n2", "sql 'create table if not exists t ()'");
    it.db.lab.power_off("n2");
    it.ok(it.db.boot("n1", "quorate quorum force --others-are-off"));
    it.eventually("n1", "quorate --timeout 2s explain DB | grep 'without the data of n2'");
    it.sh("n1", "quorate replica force-promotion DB --accept-data-loss");
    it.eventually("n1", "sql 'create table t ()'");
}
