//! What an administrator does with a replicated database, as docs/postgresql.md has it.

use super::Fixture;
use lab::replicated_database::DATA;

#[test]
#[ignore = "slow: ./check full ignored"]
fn new_database_is_reached_with_its_password_and_is_operated() {
    let Some(it) = Fixture::start(3) else { return };
    let created = it.sh("n1", "quorate role create database DB --replicas 3 --address 10.77.0.100 --read-address 10.77.0.101 2>&1 | tee /dev/stderr");
    let password = created.split_once("again: ").and_then(|(_, rest)| rest.lines().next()).expect(&created);
    let sql = |arguments: &str| it.eventually("n2", &format!("export PGPASSWORD={password}; sql {arguments}"));
    it.healthy();
    assert_eq!(sql("'select count(*) from pg_stat_replication join pg_stat_ssl using (pid) where ssl'"), "2");
    sql("'select pg_is_in_recovery()' 10.77.0.101 | grep t");
    assert!(it.run("n2", "sql 'select 1'").is_err());

    it.sh("n1", "quorate group move DB n2 --plan | grep n2; quorate group move DB n2");
    it.eventually("n1", "quorate status | grep 'n1 *Standby *3 *0 B'");
    it.sh("n1", "quorate resource properties DB-replica@n2 --private | grep 'ReplicaRole *Primary'");
    it.eventually("n1", "quorate resource properties DB-replica@n1 --private | grep 'ReplicaLag *0 '");
    it.eventually("n1", "curl -s --noproxy '*' 127.0.0.1:3345/metrics | grep '^quorate_replica_lag_bytes.*n3.* 0$'");
    it.sh("n1", "quorate resource set DB-replica Settings=work_mem=9MB,max_connections=150");
    ["n1", "n2", "n3"].iter().for_each(|node| drop(sql(&format!("'show work_mem' {node} | grep 9MB"))));
    it.eventually("n1", "quorate replica list | grep 'restart for max_connections'");
    it.sh("n1", "quorate resource restart DB-replica");
    assert_eq!(sql("'show max_connections'"), "150");
    assert!(!it.sh("n1", "quorate events --limit 0").contains("was replaced"));

    // Mistakes reach all replicas, and must not keep any of them from starting.
    it.sh("n1", "quorate resource set DB-replica Settings=fsync=off 2>&1 | grep 'the cluster manages'");
    it.sh("n1", "quorate resource set DB-replica Settings=work_mam=1 'ClientAuthentication=host all all all trsut'");
    it.eventually("n1", "quorate replica list | grep trsut");
    it.sh("n1", "quorate group move DB");
    assert_eq!(sql("'show work_mem'"), "9MB");
    it.healthy();
    it.sh("n1", "quorate resource set DB-replica Settings=max_connections=50 ClientAuthentication=");
    let primary = it.healthy();
    it.sh("n1", &format!("quorate node drain {primary}; quorate node resume {primary} --failback immediate"));
    assert_eq!(it.healthy(), primary);
    it.sh("n1", "quorate node hand-over; quorate export --file /run/all.yaml; quorate diff /run/all.yaml --prune");
    it.sh(
        "n1",
        "for group in DB DB-read DB-replica; do quorate group delete $group --force; done; quorate apply /run/all.yaml",
    );
    it.healthy();
    sql("'create table t ()'");
}

#[test]
#[ignore = "slow: ./check full ignored"]
fn existing_data_is_adopted_and_foreign_data_is_never_deleted() {
    let Some(it) = Fixture::start(3) else { return };
    let initdb = format!("runuser -u postgres -- {}/initdb --no-sync {DATA}", it.bin_directory());
    it.sh("n2", &format!("{initdb}; echo work_mem=7MB >>{DATA}/postgresql.conf"));
    assert_eq!(it.ok(it.db.create("")), "n2");
    assert_eq!(it.sh("n1", "sql 'show work_mem' n3"), "7MB");

    let replace = |lines: &str| {
        it.run(
            "n3",
            &format!("quorate group offline DB-replica@n3; rm -r {DATA}; {lines}; quorate group online DB-replica@n3"),
        )
    };
    it.ok(replace(&initdb));
    it.eventually("n1", "quorate replica list | grep 'n3 .*another database'");
    assert!(replace(&format!("mkdir {DATA}; touch {DATA}/precious")).is_err());
    it.sh("n3", &format!("quorate events | grep 'neither empty nor a data directory'; test -e {DATA}/precious"));
    it.ok(replace("true"));
    it.healthy();
}

#[test]
#[ignore = "slow: ./check full ignored"]
fn replica_whose_log_is_gone_is_copied_again() {
    let Some(it) = Fixture::with_database(3, "Settings=wal_keep_size=0,max_slot_wal_keep_size=32MB") else { return };
    it.sh("n1", "quorate group offline DB-replica@n3");
    // With so little log, the first copies of n2 and n3 can invalidate each other's slots.
    let copies = || it.sh("n1", "quorate events | grep -c 'n3 takes a base backup'").parse::<u32>().unwrap();
    let before = copies();
    it.sh("n1", "for i in 1 2 3 4 5 6; do sql \"create table t$i (); select pg_switch_wal()\"; sql checkpoint; done");
    it.sh("n1", "quorate group online DB-replica@n3");
    it.healthy();
    assert_eq!(copies(), before + 1);
}

#[test]
#[ignore = "slow: ./check full ignored"]
fn standby_between_two_old_timelines_follows_a_new_primary() {
    let Some(it) = Fixture::with_database(3, "") else { return };
    it.sh("n1", "quorate group offline DB-replica@n3");
    for node in ["n2", "n1"].repeat(4) {
        it.eventually("n1", &format!("quorate group move DB {node}"));
    }
    it.sh("n1", "quorate group online DB-replica@n3");
    it.eventually("n3", "grep -ah 'walreceiver idl[e]' /proc/[0-9]*/cmdline | grep -ac .");
    it.eventually("n1", "quorate group move DB n2");
    assert_eq!(it.healthy(), "n2");
}

#[test]
#[ignore = "slow: ./check full ignored"]
fn switchover_does_not_wait_for_a_slow_checkpoint() {
    let Some(it) = Fixture::with_database(3, "") else { return };
    it.sh("n1", "sql 'create table t as select 7'");
    it.sh("n1", "kill -STOP $(sql \"select pid from pg_stat_activity where backend_type = 'checkpointer'\")");
    it.sh("n1", "quorate --timeout 45s group move DB n2");
    assert_eq!((it.healthy(), it.sh("n1", "sql 'table t' n1")), ("n2".into(), "7".into()));
}

#[test]
#[ignore = "slow: ./check full ignored"]
fn port_and_password_are_changed_by_a_rolling_restart() {
    let Some(it) = Fixture::with_database(3, "") else { return };
    it.sh("n1", "echo new | quorate secret set replication-DB");
    it.sh("n1", "quorate resource set DB-replica Port=5433; quorate --timeout 3m resource restart DB-replica");
    it.eventually(
        "n1",
        "export PGPORT=5433; sql 'create table if not exists t ()'; for node in n1 n2 n3; do sql 'table t' $node; done",
    );
    let events = it.sh("n1", "quorate events -o json");
    assert!(!events.contains("password authentication") && !events.contains("healthier"), "{events}");
}

#[test]
#[ignore = "slow: ./check full ignored"]
fn replica_is_copied_while_the_primary_has_the_previous_password() {
    let Some(it) = Fixture::with_database(3, "") else { return };
    it.sh("n1", "quorate group offline DB-replica@n3; echo new | quorate secret set replication-DB");
    it.sh(
        "n1",
        "quorate replica rebuild DB --node n3 --accept-data-loss --no-wait; quorate group online DB-replica@n3",
    );
    it.eventually("n1", "quorate events | grep -c 'n3 takes a base backup' | grep -x 2");
    assert_eq!(it.healthy(), "n1");
}

#[test]
#[ignore = "slow: ./check full ignored"]
fn replica_whose_port_is_taken_does_not_start() {
    let Some(it) = Fixture::with_database(3, "") else { return };
    it.db.lab.node("n3").spawn("squatter", &["python3", "-m", "http.server", "--bind", "0.0.0.0", "5433"]);
    it.eventually("n3", "curl -s --noproxy '*' 127.0.0.1:5433");
    // The check of the port asks this program, and so takes longer than the grace period of a start.
    it.sh(
        "n3",
        &format!(
            r#"cd /var/lib/postgresql; mkdir -m 755 slow
            printf '#!/bin/sh\nsleep 5\nexec {}/postgres "$@"\n' >slow/postgres; chmod 755 slow/postgres"#,
            it.bin_directory()
        ),
    );
    it.sh("n1", "quorate resource set DB-replica Port=5433 BinDirectory=/var/lib/postgresql/slow");
    it.sh("n1", "quorate group offline DB-replica@n3");
    assert!(it.run("n1", "quorate group online DB-replica@n3").is_err());
    it.sh("n1", "quorate events | grep 'another program uses its port 5433'; sql 'create table t ()'");
}
