//! Runs the procedures of the manual for backups, restores and upgrades of PostgreSQL.

use super::Fixture;
use lab::replicated_database::DATA;

const MANUAL: &str = concat!(
    include_str!("../../../../../docs/postgresql-backups.md"),
    include_str!("../../../../../docs/postgresql-upgrade.md")
);

/// Returns the first block of a language after a heading.
fn block(heading: &str, language: &str) -> &'static str {
    let (_, section) = MANUAL.split_once(&format!("# {heading}")).expect("the heading exists");
    section
        .split_once(&format!("```{language}\n"))
        .and_then(|(_, rest)| rest.split("```").next())
        .expect("it has a block")
}

/// Returns the commands after a heading, with patience for a busy machine and an end to their waiting.
fn procedure(heading: &str) -> String {
    let (prelude, commands) = (r#"quorate() { command quorate --timeout 5m "$@"; }"#, block(heading, "sh"));
    format!("timeout 10m sh -ec \"$(cat <<'END'\n{prelude}\n{commands}END\n)\"")
}

fn with_backups() -> Option<Fixture> {
    lab::program_or_skip("pgbackrest")?;
    let it = Fixture::with_database(3, "")?;
    let repository = it.db.lab.dir().join("backup").display().to_string();
    // By default the locks are in /tmp, which all labs share.
    let settings = block("Backups", "ini").replace("[global]", "[global]\nlock-path=/srv/backup/locks");
    for node in it.db.lab.nodes() {
        it.ok(node.write("/etc/pgbackrest.conf", &settings.replace("/srv/backup", &repository)));
    }
    it.sh("n1", &format!("chmod 755 {}; install -d -o postgres {repository}", it.db.lab.dir().display()));
    it.sh("n1", &procedure("Backups"));
    it.healthy();
    Some(it)
}

#[test]
#[ignore = "slow: ./check full ignored"]
fn dropped_table_is_restored_from_an_archive_that_has_seen_a_failover() {
    let Some(it) = with_backups() else { return };
    let (primary, away) = (it.healthy(), "/etc/pgbackrest.conf");
    it.sh(&primary, &format!("mv {away} {away}.off; sql 'create table t as select 7'; sql 'select pg_switch_wal()'"));
    it.eventually("n1", "quorate replica list | grep 'cannot archive'");
    it.db.lab.power_off(&primary);
    let other = if primary == "n1" { "n2" } else { "n1" };
    it.eventually(other, "sql 'create table if not exists u ()'");
    it.sh(other, "quorate replica list | grep 'archive may lack'");
    it.ok(it.db.boot(&primary, ""));
    it.eventually(other, "quorate replica list | grep 'wait in .*unarchived'");
    it.sh(&primary, &format!("mv {away}.off {away}"));
    it.eventually(other, "! quorate replica list | grep archive");

    let target = it.sh("n1", "sql 'select now()'; sql 'drop table t'");
    it.sh(&it.healthy(), "runuser -u postgres -- pgbackrest --stanza=DB check");
    it.sh("n1", &format!("export TARGET='{target}'\n{}", procedure("Restore to a point in time")));
    assert_eq!(it.healthy(), "n1");
    assert_eq!(it.sh("n1", "sql 'table t' n2; sql 'table t' n3"), "7\n7");
    assert_eq!(it.sh("n1", "sql 'select name from pg_settings where pending_restart'"), "");
}

#[test]
#[ignore = "slow: ./check full ignored"]
fn archiving_continues_after_two_promotions_from_one_segment() {
    let Some(it) = with_backups() else { return };
    if it.healthy() != "n1" {
        it.sh("n1", "quorate group move DB n1");
        it.healthy();
    }
    let check = "runuser -u postgres -- pgbackrest --stanza=DB check";
    it.sh("n1", &format!("{check}; sql 'create table t as select 7'"));
    let block = "add table ip apart; add chain ip apart in { type filter hook input priority 0; }; \
        add rule ip apart in iif != lo tcp sport 5432 drop";
    ["n2", "n3"].iter().for_each(|node| drop(it.sh(node, &format!("nft '{block}'"))));
    // Only n1 has this part of the segment.
    it.sh("n1", "sql checkpoint");
    it.db.lab.power_off("n1");

    // The successor archives, but no standby sees its timeline.
    let has_archived = format!(
        "cd {DATA}; grep '^ready' postmaster.pid; test ! -e standby.signal; ls pg_wal/archive_status | (! grep ready)"
    );
    let successor = lab::wait::until("a successor has archived", super::DEADLINE, || {
        ["n2", "n3"].into_iter().find(|node| it.run(node, &has_archived).is_ok())
    });
    it.db.lab.power_off(successor);
    let survivor = if successor == "n2" { "n3" } else { "n2" };
    it.sh(survivor, "nft delete table ip apart");
    it.ok(it.db.boot("n1", ""));
    it.eventually(survivor, "sql 'create table if not exists u ()'");
    it.ok(it.db.boot(successor, ""));
    it.sh(&it.healthy(), check);
}

#[test]
#[ignore = "slow: ./check full ignored"]
fn drained_primary_archives_its_log_or_is_reported() {
    let Some(it) = with_backups() else { return };
    let slow = "archive_command=sleep 3; pgbackrest --stanza=DB archive-push %p";
    it.sh("n1", &format!("quorate resource set DB-replica 'Settings=archive_mode=on,{slow}'"));
    let drain = |node: &str| {
        it.eventually(node, "sql 'show archive_command' | grep sleep");
        it.sh(node, "sql 'create table t (); drop table t'");
        let segment = it.sh(node, "sql 'select pg_walfile_name(pg_switch_wal())'");
        it.sh(node, "sql 'create table t (); drop table t'");
        let is_archived = format!("find {}/backup/archive | grep {segment}-", it.db.lab.dir().display());
        (it.sh(node, &format!("quorate --timeout 5m node drain {node} 2>&1")), is_archived)
    };
    let first = it.healthy();
    let (output, is_archived) = drain(&first);
    assert!(!output.contains("archive"), "{output}");
    it.sh(&first, &is_archived);
    it.sh(&first, &format!("quorate node resume {first}"));

    let (second, away) = (it.healthy(), "/etc/pgbackrest.conf");
    it.sh(&second, &format!("mv {away} {away}.off"));
    let (output, is_archived) = drain(&second);
    assert!(output.contains("the archive may lack some of its log"), "{output}");
    assert!(it.run(&second, "quorate status --check").is_err());
    it.sh(&second, &format!("mv {away}.off {away}; quorate node resume {second}"));
    it.eventually(&second, &is_archived);
}

#[test]
#[ignore = "slow: ./check full ignored"]
fn failover_ends_the_wait_for_a_hung_archive() {
    let Some(it) = Fixture::with_database(3, "'Settings=archive_mode=on,archive_command=sleep 1000'") else { return };
    let first = it.healthy();
    it.sh(&first, &format!("quorate --no-wait node drain {first}"));
    it.eventually(&first, "quorate replica list | grep 'waits for the archive'");
    let row = it.sh(&first, &format!("quorate replica list | awk '$2 == \"{first}\"'"));
    assert!(row.contains(&first) && !row.contains("starting"), "{row}");
    it.db.lab.power_off(&it.sh(&first, "quorate replica list | awk '$3 == \"Primary\" { print $2 }'"));
    it.eventually(&first, "quorate resource log DB-replica | grep 'a failover may wait'");
}

#[test]
#[ignore = "slow: ./check full ignored"]
fn standby_without_a_primary_does_not_wait_for_a_hung_archive() {
    let Some(it) = Fixture::with_database(3, "'Settings=archive_mode=on,archive_command=sleep 1000'") else { return };
    let first = it.healthy();
    it.sh(&first, "quorate --timeout 5m group move DB");
    it.healthy();
    it.sh(&first, "quorate --timeout 5m group offline DB; quorate --no-wait group offline DB-replica");
    it.eventually(&first, "quorate resource log DB-replica | grep 'a failover may wait'");
}

#[test]
#[ignore = "slow: ./check full ignored"]
fn primary_that_is_lost_right_after_its_promotion_is_reported() {
    let Some(it) = Fixture::with_database(3, "Settings=archive_mode=on,archive_command=true") else { return };
    let first = it.healthy();
    let second = if first == "n1" { "n2" } else { "n1" };
    it.sh(&first, &format!("quorate --timeout 5m group move DB {second}"));
    it.db.lab.power_off(second);
    it.eventually(&first, "quorate replica list | grep 'the archive may lack'");
}

#[test]
#[ignore = "slow: ./check full ignored"]
fn no_backlog_remains_when_archiving_is_turned_off() {
    let Some(it) = Fixture::with_database(3, "Settings=archive_mode=on,archive_command=true") else { return };
    it.sh("n1", "quorate resource set DB-replica Settings=archive_mode=off");
    it.eventually("n1", "! sql 'show archive_command' | grep true");
    it.sh("n1", "sql 'create table t ()'; quorate --timeout 5m resource restart DB-replica");
    it.healthy();
    it.sh("n1", "! quorate replica list | grep 'the archive'");
}

/// `QUORATE_NEW_POSTGRESQL` names the programs of a later version. Without it, the upgrade is to the same one.
#[test]
#[ignore = "slow: ./check full ignored"]
fn upgraded_database_is_accepted_and_copied() {
    let Some(it) = Fixture::with_database(3, "") else { return };
    it.sh("n1", "sql 'create table t as select 7'");
    let old = it.bin_directory();
    let new = std::env::var("QUORATE_NEW_POSTGRESQL").unwrap_or(old.clone());
    let online = "quorate group online DB-replica";
    // The servers with the old data do not start with the new programs.
    let changed =
        format!("quorate resource set DB-replica BinDirectory={new}; quorate --no-wait group online DB-replica");
    let procedure =
        procedure("Upgrade to a new major version").replace(online, if new == old { online } else { &changed });
    it.sh("n1", &format!("export OLD={old} NEW={new}\n{procedure}"));
    assert_eq!(it.healthy(), "n1");
    it.db.lab.power_off("n1");
    assert_eq!(it.eventually("n2", "sql 'table t'"), "7");
    it.sh("n2", &format!("{new}/postgres --version | grep \" $(cat {DATA}/PG_VERSION)\\.\""));
}

#[test]
#[ignore = "slow: ./check full ignored"]
fn logical_slot_survives_a_failover_and_a_switchover_back() {
    let Ok(programs) = std::env::var("QUORATE_NEW_POSTGRESQL") else {
        return lab::skip("QUORATE_NEW_POSTGRESQL does not name the programs of PostgreSQL 17 or later");
    };
    let Some(it) = Fixture::with_database(3, &format!("BinDirectory={programs} Settings=wal_level=logical")) else {
        return;
    };
    let is_copied = |node: &str| {
        let advance = "sql \"select pg_replication_slot_advance('s', pg_current_wal_lsn())\"";
        it.eventually(
            node,
            &format!(
                "{advance}; sql 'select 1 from pg_replication_slots where synced and not temporary' {node} | grep 1"
            ),
        )
    };
    it.sh("n1", "sql 'create table t (id int)'; sql \"select pg_create_logical_replication_slot('s', 'test_decoding', failover => true)\"");
    ["n2", "n3"].iter().for_each(|node| drop(is_copied(node)));
    it.sh("n1", "sql 'insert into t values (7)'");
    it.db.lab.power_off("n1");
    it.eventually("n2", "sql \"select data from pg_logical_slot_peek_changes('s', null, null)\" | grep 'INSERT.*7'");
    it.ok(it.db.boot("n1", ""));
    is_copied("n1");
    it.healthy();
    it.sh("n1", "sql 'insert into t values (8)'; quorate group move DB n1");
    it.eventually("n2", "sql \"select data from pg_logical_slot_peek_changes('s', null, null)\" | grep 'INSERT.*8'");
}
