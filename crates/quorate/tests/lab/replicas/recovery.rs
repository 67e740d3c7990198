//! The database comes back by itself, and no data is deleted before it has been replaced.

use super::Fixture;
use lab::replicated_database::DATA;

const BATCH_JOB: &str =
    "do \\$\\$ begin for i in 1..100 loop begin insert into t values (i); exception when others then raise; end;
    end loop; perform pg_sleep(600); end \\$\\$";

/// While this job runs, a replica that restarts accepts no connections.
fn start_batch_job(it: &Fixture) {
    it.sh(
        "n1",
        &format!("sql 'create table t (id int)'; psql -U postgres -h 10.77.0.100 -c \"{BATCH_JOB}\" >/dev/null 2>&1 &"),
    );
    it.eventually("n1", "sql \"select 1 from pg_stat_activity where wait_event = 'PgSleep'\" | grep 1");
    it.sh("n1", "sql checkpoint; sql 'set synchronous_commit = remote_apply; create table u (t text)'");
    it.eventually("n1", "for node in n2 n3; do sql 'table u' $node; sql checkpoint $node; done");
}

#[test]
#[ignore = "slow: ./check full ignored"]
fn status_says_that_a_replica_accepts_no_readers() {
    let Some(it) = Fixture::with_database(3, "Settings=autovacuum=off") else { return };
    start_batch_job(&it);
    it.db.lab.power_off("n3");
    it.ok(it.db.boot("n3", ""));
    it.eventually("n1", "quorate status | grep 'accepts no readers yet'");
    it.sh("n1", "sql \"select pg_terminate_backend(pid) from pg_stat_activity where wait_event = 'PgSleep'\"");
    it.sh("n1", "sql checkpoint");
    assert_eq!(it.healthy(), "n1");
}

/// The replicas end at different positions, in a log with a switch and with records of several pages.
#[test]
fn database_returns_although_no_server_opens() {
    let Some(it) = Fixture::with_database(3, "Settings=wal_sender_timeout=0") else { return };
    start_batch_job(&it);
    it.stall(&["n2"]);
    it.sh("n1", "sql 'select pg_switch_wal()'; sql \"select pg_logical_emit_message(false, 'x', repeat('x', 99999))\"");
    it.sh("n1", "sql 'insert into u select generate_series(1, 1000)'");
    ["n1", "n2", "n3"].iter().for_each(|node| it.db.lab.power_off(node));
    // Clients that keep trying must not hide that replay has ended.
    let client = "while ! pg_isready -q -h 127.0.0.1; do :; done >/dev/null 2>&1 &";
    ["n2", "n3"].iter().for_each(|node| it.ok(it.db.boot(node, client)));
    assert_eq!(it.eventually("n2", "sql 'select count(*) from u'"), "1000");
    it.ok(it.db.boot("n1", ""));
    assert_eq!(it.healthy(), "n3");
}

/// The switches keep the log at the end of a segment, as `archive_timeout` does on an idle primary.
#[test]
#[ignore = "slow: ./check full ignored"]
fn rewound_replica_joins_an_idle_primary() {
    let Some(it) = Fixture::with_database(3, "Settings=autovacuum=off") else { return };
    it.healthy();
    it.stall(&["n2", "n3"]);
    it.sh("n1", "sql 'set synchronous_commit = local; create table diverged ()'");
    it.db.lab.power_off("n1");
    it.eventually("n2", "sql 'create table if not exists t ()'");
    let group = it.ok(it.db.cluster.json_any(&it.db.lab, &["group", "show", "DB"]));
    // The background writer would add one more record within 15 s.
    it.sh(
        group["owner"].as_str().unwrap(),
        "kill -STOP $(sql \"select pid from pg_stat_activity where backend_type = 'background writer'\")
        printf '%s' 'select pg_switch_wal() \\watch 0.02' | psql -U postgres -h 10.77.0.100 >/dev/null 2>&1 &",
    );
    it.ok(it.db.boot("n1", ""));
    it.healthy();
    it.sh("n1", "quorate events | grep 'is rewound'");
}

#[test]
#[ignore = "slow: ./check full ignored"]
fn adoption_keeps_unlogged_tables_and_ignores_an_old_recovery_target() {
    let Some(it) = Fixture::start(3) else { return };
    let bin = it.bin_directory();
    it.sh(
        "n1",
        &format!(
            "runuser -u postgres -- {bin}/initdb --no-sync {DATA}
            printf '%s\\n' \"recovery_target_xid = '3'\" 'synchronous_commit = remote_apply' >>{DATA}/postgresql.auto.conf
            echo 'create unlogged table t as select 7' | runuser -u postgres -- {bin}/postgres --single -D {DATA} postgres"
        ),
    );
    assert_eq!(it.ok(it.db.create("")), "n1");
    assert_eq!(it.sh("n1", "sql 'table t'; sql 'show synchronous_commit'"), "7\nremote_apply");
    it.sh(
        "n1",
        "quorate resource set DB-replica EmptyUnloggedTables=1; quorate group move DB n2; sql 'create table u ()'",
    );
    it.healthy();
}

#[test]
#[ignore = "slow: ./check full ignored"]
fn reader_does_not_delay_a_failover() {
    let Some(it) = Fixture::with_database(
        3,
        "Settings=max_standby_streaming_delay=-1 MaximumReplayLag=2000 --read-address 10.77.0.101",
    ) else {
        return;
    };
    it.sh("n1", "sql 'create table t as select 1'");
    let reader = it.eventually(
        "n1",
        "sql 'table t' 10.77.0.101 >/dev/null; quorate group list | awk '$1 == \"DB-read\"' | grep -o 'n[23]' | uniq",
    );
    it.sh(&reader, "psql -U postgres -h 127.0.0.1 -c 'select pg_sleep(3600) from t' >/dev/null 2>&1 &");
    it.eventually(&reader, "sql \"select 1 from pg_stat_activity where wait_event = 'PgSleep'\" 127.0.0.1 | grep 1");
    it.sh("n1", "sql 'drop table t'; sql 'create table u ()'");
    it.eventually("n1", "sql 'table u' 10.77.0.101");
    it.sh("n1", &format!("quorate group move DB {reader} 2>&1 | grep lags"));
    it.db.lab.power_off("n1");
    it.eventually("n2", "sql 'drop table u'");
}

#[test]
#[ignore = "slow: ./check full ignored"]
fn old_data_stays_until_its_replacement_is_complete() {
    let Some(it) = Fixture::start(3) else { return };
    let disk = "/var/lib/postgresql/disk";
    let mount = format!("mkdir -p {disk}; mount -t tmpfs -o size=400m,mode=755,uid=$(id -u postgres) disk {disk}");
    ["n1", "n2", "n3"]
        .iter()
        .for_each(|node| drop(it.sh(node, &format!("{mount}; install -d -o postgres {disk}/fast"))));
    it.ok(it.db.create(&format!(
        "--data {disk}/DB Settings=wal_keep_size=0,max_slot_wal_keep_size=16MB,min_wal_size=32MB,max_wal_size=64MB"
    )));
    it.sh(
        "n1",
        &format!(
            "sql \"create tablespace fast location '{disk}/fast'\"; sql 'create table t tablespace fast as select 7'"
        ),
    );
    it.eventually("n3", "sql 'table t' 127.0.0.1; quorate group offline DB-replica@n3");
    it.sh("n1", "for i in 1 2 3 4 5; do sql \"create table t$i (); select pg_switch_wal()\"; sql checkpoint; done");

    it.sh("n3", &format!("fallocate -l $(($(df --output=avail {disk} | tail -1) - 70000))k {disk}/other; quorate group online DB-replica@n3"));
    it.eventually("n3", "quorate replica list | grep 'n3 .*no room'");
    it.sh("n1", "quorate node drain n2 2>&1 | grep 'would wait for a standby'");
    it.sh("n3", &format!("ls {disk}/fast/PG_*; quorate replica rebuild DB --node n3 --accept-data-loss"));
    it.healthy();
    assert_eq!(
        it.sh("n3", &format!("sql 'table t' 127.0.0.1; readlink {disk}/DB/pg_tblspc/*")),
        format!("7\n{disk}/fast")
    );

    it.sh("n3", &format!("quorate group offline DB-replica@n3; umount --lazy {disk}"));
    it.sh(
        "n3",
        &format!("quorate group online DB-replica@n3 2>&1 | grep 'nothing is mounted'; test -z \"$(ls {disk})\""),
    );
    it.sh("n3", &mount);
    it.healthy();
}

#[test]
#[ignore = "slow: ./check full ignored"]
fn slots_roles_and_the_database_postgres_are_repaired() {
    let Some(it) = Fixture::with_database(3, "") else { return };
    it.sh("n1", "quorate group offline DB-replica@n3");
    it.eventually("n1", "sql \"select pg_drop_replication_slot('quorate_3')\"");
    it.sh("n1", "sql \"alter role quorate_replication nologin password 'other'\"; quorate group online DB-replica@n3");
    it.healthy();
    it.sh("n1", "PGDATABASE=template1 sql 'drop database postgres with (force)'");
    it.eventually("n1", "sql 'alter role postgres nologin'");
    it.eventually("n1", "sql 'create table t ()'");
    it.db.lab.power_off("n1");
    it.eventually("n2", "sql 'drop table t'");
}

/// The primary has older segments than the one that it lacks, so only the refusal shows the gap.
#[test]
#[ignore = "slow: ./check full ignored"]
fn standby_is_copied_if_the_primary_lacks_one_segment() {
    let Some(it) = Fixture::with_database(3, "") else { return };
    it.sh("n1", "quorate group offline DB-replica@n3");
    let switch = |table: &str| {
        it.sh("n1", &format!("sql 'create table {table} ()'; sql 'select pg_walfile_name(pg_switch_wal())'"))
    };
    let [_, segment, _] = ["a", "b", "c"].map(switch);
    it.eventually("n1", "sql 'table c' n2");
    it.sh("n1", &format!("sql checkpoint; rm {DATA}/pg_wal/{segment}; quorate group online DB-replica@n3"));
    it.eventually("n1", "sql 'table c' n3");
}
