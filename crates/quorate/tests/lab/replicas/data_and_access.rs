//! Tests that a planned move leaves no data behind, and that an adoption lets nobody else in.

use super::Fixture;
use lab::replicated_database::DATA;

#[test]
#[ignore = "slow: ./check full ignored"]
fn switchover_that_empties_unlogged_tables_needs_a_consent() {
    let Some(it) = Fixture::with_database(3, "") else { return };
    it.sh(
        "n1",
        "sql 'create unlogged table t (id int primary key)'; quorate group move DB n2; sql 'insert into t values (7)'",
    );
    for command in ["group move DB n1", "node drain n2", "resource restart DB-replica", "group offline DB-replica"] {
        it.sh("n1", &format!("quorate {command} 2>&1 | grep EmptyUnloggedTables=1"));
    }
    assert_eq!(it.sh("n1", "sql 'table t'"), "7");
    it.healthy();
    it.sh("n1", "quorate resource set DB-replica EmptyUnloggedTables=1; quorate group move DB n1");
}

#[test]
#[ignore = "slow: ./check full ignored"]
fn failback_keeps_a_copy_of_unlogged_tables() {
    let Some(it) = Fixture::with_database(3, "") else { return };
    it.sh("n1", "sql 'create unlogged table t (id int primary key)'; sql 'insert into t values (7)'");
    it.sh("n1", "quorate group owners DB n2 n1; quorate group set DB AutoFailbackType=1");
    it.db.lab.power_off("n2");
    it.ok(it.db.boot("n2", ""));
    it.sh("n1", "quorate wait group:DB --on n2");
    it.healthy();
    assert_eq!(it.sh("n1", "sql 'select count(*) from t'"), "0");
    // The steps of the manual.
    let (bin, scratch) = (it.bin_directory(), format!("{DATA}.scratch"));
    let steps = format!(
        "{bin}/pg_basebackup -h {DATA}.quorate --checkpoint=fast --no-sync -D {scratch}; cd {scratch}; rm -f standby.signal
         {bin}/postgres --single -D . postgres </dev/null >/dev/null; cp -r {DATA}.quorate/unlogged/*/. .
         echo table t | {bin}/postgres --single -D . postgres"
    );
    it.sh("n1", &format!("install -d -m 700 -o postgres {scratch}"));
    assert!(it.sh("n1", &format!("cd /; runuser -u postgres -- sh -ec '{steps}'")).contains("id = \"7\""));
}

#[test]
#[ignore = "slow: ./check full ignored"]
fn adoption_keeps_the_file_of_rules_and_widens_none() {
    let Some(it) = Fixture::start(3) else { return };
    it.sh("n1", &format!("runuser -u postgres -- {}/initdb --no-sync {DATA}", it.bin_directory()));
    it.sh("n1", &format!("echo \"hba_file = '{DATA}/own.conf'\" >>{DATA}/postgresql.conf"));
    it.sh("n1", &format!("echo 'hostssl all all samenet scram-sha-256' >{DATA}/own.conf"));
    assert!(it.db.create("").is_err());
    it.sh("n1", "quorate events | grep 'hostssl all all samenet scram-sha-256. would admit'");
    it.sh("n1", "quorate resource set DB-replica 'Settings=listen_addresses=*'");
    it.eventually("n1", "quorate group online DB-replica && quorate group online DB");
    it.healthy();
    let query = "select auth_method from pg_hba_file_rules where user_name = '{all}'";
    assert_eq!(it.sh("n1", &format!("sql \"{query}\"")), "scram-sha-256", "the rules of initdb are not used");
}

#[test]
#[ignore = "slow: ./check full ignored"]
fn database_on_a_local_disk_stays_with_it() {
    let Some(it) = Fixture::start(2) else { return };
    for node in ["n1", "n2"] {
        it.sh(node, &format!("runuser -u postgres -- {}/initdb --no-sync {DATA}", it.bin_directory()));
        it.sh(node, "install -d -o postgres /run/postgresql");
    }
    it.sh("n1", &format!("quorate role create database Solo --data {DATA} --address 10.77.0.100"));
    it.eventually("n1", "quorate resource properties Solo --private | grep node=n1");
    for command in ["group move Solo n2", "node drain n1", "cluster update --command true"] {
        it.sh("n1", &format!("quorate {command} 2>&1 | grep 'cannot follow it to n2'"));
    }
    it.sh("n1", "quorate group offline Solo; ! quorate group online Solo --node n2");
    it.sh("n1", "quorate events | grep 'is not the data that it has last used on n1'");
}
