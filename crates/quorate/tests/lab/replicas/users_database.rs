//! Tests that nothing in the user's database breaks a failover, and that what belongs to a node or to the role stays with it.

use super::Fixture;
use lab::replicated_database::DATA;

#[test]
#[ignore = "slow: ./check full ignored"]
fn triggers_and_defaults_do_not_stop_a_promotion() {
    let Some(it) = Fixture::with_database(3, "") else { return };
    it.sh(
        "n1",
        r#"sql "create table t (); create role app; grant all on t to app;
            create function frozen() returns event_trigger language plpgsql as 'begin raise division_by_zero; end';
            alter database postgres set role = app; alter database postgres set statement_timeout = '10s';
            create event trigger frozen on ddl_command_start execute function frozen(); alter event trigger frozen enable always""#,
    );
    it.db.lab.power_off("n1");
    it.eventually("n2", "sql 'insert into t default values'");
    it.ok(it.db.boot("n1", ""));
    it.healthy();
}

#[test]
#[ignore = "slow: ./check full ignored"]
fn database_postgres_comes_back_although_the_template_is_closed() {
    let Some(it) = Fixture::with_database(3, "") else { return };
    it.sh("n1", "sql 'create database app'; sql 'alter database template1 allow_connections false'");
    ["n1", "n2", "n3"].iter().for_each(|node| drop(it.eventually(node, &format!("grep app {DATA}.quorate/databases"))));
    let socket = format!("--host {DATA}.quorate");
    it.sh("n1", &format!("runuser -u postgres -- psql {socket} app --command 'drop database postgres with (force)'"));
    it.eventually("n2", "sql 'create table t ()'");
    assert_eq!(it.healthy(), "n1");
}

#[test]
#[ignore = "slow: ./check full ignored"]
fn password_is_changed_whatever_the_language_of_the_log() {
    let Some(it) = lab::program_or_skip("localedef").and_then(|_| Fixture::start(3)) else { return };
    for node in ["n1", "n2", "n3"] {
        let define = "mount -t tmpfs locale /usr/lib/locale; localedef --no-archive -i de_DE -f UTF-8 /usr/lib/locale/de_DE.utf8";
        let Some(_) =
            lab::or_skip(it.run(node, &format!("cp -a /usr/lib/locale /run; {define}; cp -a /run/locale /usr/lib")))
        else {
            return;
        };
    }
    it.ok(it.db.create("Settings=lc_messages=de_DE.UTF-8"));
    it.sh("n1", "echo new | quorate secret set replication-DB; quorate --timeout 3m resource restart DB-replica");
    it.healthy();
    it.sh("n1", "quorate resource log DB-replica --lines 1000 | grep Passwort-Authentifizierung");
}

#[test]
#[ignore = "slow: ./check full ignored"]
fn node_keeps_its_key_through_a_rewind_and_a_base_backup() {
    let Some(it) = Fixture::with_database(3, "") else { return };
    for node in ["n1", "n2", "n3"] {
        it.sh(node, &format!("echo {node} >/run/key; install -o postgres /run/key {DATA}/server.key"));
    }
    it.stall(&["n2", "n3"]);
    it.sh("n1", "sql 'set synchronous_commit = local; create table last ()'");
    it.db.lab.power_off("n1");
    it.unstall(&["n2", "n3"]);
    it.eventually("n2", "sql 'create table t ()'");
    it.ok(it.db.boot("n1", ""));
    it.healthy();
    assert_eq!(it.sh("n1", &format!("quorate events | grep -q 'is rewound'; cat {DATA}/server.key")), "n1");
    it.sh("n1", "quorate replica rebuild DB --node n1 --accept-data-loss");
    it.healthy();
    assert_eq!(it.sh("n1", &format!("cat {DATA}/server.key")), "n1");
}

#[test]
#[ignore = "slow: ./check full ignored"]
fn physical_slots_follow_and_logical_ones_need_a_consent() {
    let Some(it) = Fixture::with_database(3, "Settings=wal_level=logical") else { return };
    let slots =
        |node: &str| format!("sql \"select slot_name from pg_replication_slots where slot_name !~ 'quorate'\" {node}");
    it.sh("n1", "sql \"select pg_create_physical_replication_slot('vault', true)\"");
    it.sh("n1", "quorate group move DB n2");
    assert_eq!(it.sh("n1", &slots("")), "vault");
    it.healthy();
    it.sh(
        "n1",
        "sql \"select pg_drop_replication_slot('vault'), pg_create_logical_replication_slot('feed', 'pgoutput')\"",
    );
    it.eventually("n1", &format!("test -z \"$({})$({})\"", slots("n1"), slots("n3")));
    for command in ["group move DB n1", "node drain n2", "resource restart DB-replica"] {
        it.sh("n1", &format!("quorate {command} 2>&1 | grep 'slots feed'"));
    }
    it.sh("n1", "quorate resource set DB-replica LeaveSlots=1; quorate group move DB n1");
}
