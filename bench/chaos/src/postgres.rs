//! The replicated PostgreSQL: its role, clients, processes and data directories.

use crate::cluster::TestCluster;
use crate::workload::Workload;
use lab::sql_clients::{SqlClients, sql};
use lab::{Node, Process, Skip};
use std::collections::BTreeSet;
use std::time::Duration;

pub const ADDRESS: &str = "10.77.0.100";
pub const READ_ADDRESS: &str = "10.77.0.101";
pub const REPLICA_GROUP: &str = "Postgres-replica";
const DATA: &str = "/var/lib/postgresql/Postgres";
const RESTORED: &str = "/var/lib/postgresql/restored";
const RESTORE_TIMEOUT: Duration = Duration::from_secs(600);
const ARCHIVING: &str = "Settings=archive_mode=on,archive_command=pgbackrest --stanza=DB archive-push %p";
/// A transaction with more subtransactions than a standby can track, which stays open while checkpoints are taken.
const BATCH_JOB: &str = "DO $$ BEGIN FOR i IN 1..100 LOOP
    BEGIN INSERT INTO batch SELECT generate_series(1, 200); EXCEPTION WHEN unique_violation THEN NULL; END;
    END LOOP; PERFORM pg_sleep(15); END $$";
/// Truncating conflicts with the reports on the standbys.
const CLEAN_UP: &str = "CHECKPOINT; SET lock_timeout = '20s'; TRUNCATE batch";
const REPORT: &str = "SELECT count(*), pg_sleep(20) FROM batch";

pub fn create(cluster: &TestCluster) -> Result<(), Skip> {
    let replicas = cluster.nodes().len();
    let role = ["role", "create", "database", &Workload::Postgres.group(), "--replicas", &replicas.to_string()];
    let access =
        ["--address", ADDRESS, "--read-address", READ_ADDRESS, "ClientAuthentication=host all postgres all trust"];
    let (directory, repository) = (cluster.lab.dir().display().to_string(), cluster.file("pgbackrest"));
    let settings = format!(
        "[global]\nrepo1-path={repository}\nstart-fast=y\ncompress-type=lz4\nlock-path={repository}/locks\n[DB]\npg1-path={DATA}\npg1-socket-path={DATA}.quorate\n"
    );
    for node in cluster.lab.nodes() {
        node.write("/etc/pgbackrest.conf", &settings)?;
        node.run("sh", &["-ec", &format!("chmod 755 {directory}; install -d -o postgres {repository}")])?;
    }
    cluster.run(&[&role[..], &access, &[ARCHIVING]].concat())?;
    wait_for_standbys(cluster)?;
    run_pgbackrest(cluster, "stanza-create")?;
    back_up(cluster)
}

/// Runs a command of pgBackRest on the primary.
fn run_pgbackrest(cluster: &TestCluster, command: &str) -> Result<(), Skip> {
    cluster.retry(|| {
        let primary = sql(&cluster.lab, ADDRESS, "SELECT pg_read_file('/proc/sys/kernel/hostname')")?;
        as_postgres(cluster.lab.node(&primary), &format!("pgbackrest --stanza=DB {command}"))
    })
}

fn as_postgres(node: &Node, script: &str) -> Result<(), Skip> {
    node.run("runuser", &["-u", "postgres", "--", "sh", "-ec", &format!("cd /; exec 1>&2; {script}")]).map(drop)
}

pub fn back_up(cluster: &TestCluster) -> Result<(), Skip> {
    run_pgbackrest(cluster, "backup")
}

/// Restores the latest backup beside the replica on n1, and returns how many of the commits until now it lacks.
pub fn count_missing_in_archive(cluster: &TestCluster, clients: &SqlClients) -> Result<usize, Skip> {
    let committed = clients.rows("committed");
    run_pgbackrest(cluster, "check")?;
    // A file that the archive keeps refusing would need an administrator.
    cluster.retry(|| {
        let replicas = cluster.run_on(cluster.member(), &["replica", "list"])?;
        if replicas.contains("archive") { Err(Skip(replicas)) } else { Ok(()) }
    })?;
    let script = format!(
        "pgbackrest --stanza=DB --pg1-path={RESTORED} --archive-mode=off restore
        echo 'host all all all trust' >{RESTORED}/pg_hba.conf
        $(ls /usr/lib/postgresql/*/bin/pg_ctl | tail -1) start -t 600 -D {RESTORED} -l {RESTORED}.log -o '-p 5433 -h 0.0.0.0 -k {RESTORED}' ||
            {{ tail {RESTORED}.log; false; }}"
    );
    as_postgres(cluster.lab.node("n1"), &script)?;
    let restored = format!("{} port=5433 target_session_attrs=primary", lab::client_address(1));
    let stored = lab::wait::within(RESTORE_TIMEOUT, || sql(&cluster.lab, &restored, "TABLE ledger").ok());
    let stored = stored.ok_or_else(|| Skip("the restore does not end".into()))?;
    let stored: BTreeSet<u64> = stored.lines().filter_map(|line| line.parse().ok()).collect();
    Ok(committed.iter().filter(|(_, id)| !stored.contains(id)).count())
}

fn wait_for_standbys(cluster: &TestCluster) -> Result<(), Skip> {
    let wanted = (cluster.nodes().len() - 1).to_string();
    cluster.retry(|| {
        let count =
            sql(&cluster.lab, ADDRESS, "SELECT count(*) FROM pg_stat_replication WHERE replay_lsn IS NOT NULL")?;
        if count == wanted { Ok(()) } else { Err(Skip(format!("PostgreSQL has {count} of {wanted} standbys"))) }
    })
}

/// Starts a client at the address and one on each node, so that there are writers on both sides of every partition.
pub fn start_clients(cluster: &TestCluster) -> Result<SqlClients, Skip> {
    let mut clients = SqlClients::start(&cluster.lab, &[ADDRESS])?;
    sql(&cluster.lab, ADDRESS, "CREATE TABLE batch (id int)")?;
    for (host, statement, pause_s) in [(ADDRESS, BATCH_JOB, 1), (ADDRESS, CLEAN_UP, 7), (READ_ADDRESS, REPORT, 1)] {
        clients.repeat(&cluster.lab, host, statement, pause_s)?;
    }
    cluster.nodes().iter().try_for_each(|node| clients.start_on(&cluster.lab, node))?;
    Ok(clients)
}

/// Takes a cold copy of each data directory, for [`restore_data`].
pub fn save_data(cluster: &TestCluster) -> Result<(), Skip> {
    cluster.run(&["group", "offline", REPLICA_GROUP])?;
    for node in cluster.lab.nodes() {
        node.run("cp", &["-a", DATA, &format!("{DATA}.old")])?;
    }
    cluster.run(&["group", "online", REPLICA_GROUP])?;
    wait_for_standbys(cluster)
}

/// Replaces the data of a stopped server with the old copy. The replaced data is the old copy for the next time.
pub fn restore_data(node: &Node) -> Result<(), Skip> {
    let script = format!("mv {DATA} {DATA}.new; cp -a {DATA}.old {DATA}; rm -r {DATA}.old; mv {DATA}.new {DATA}.old");
    node.run("sh", &["-ec", &script]).map(drop)
}

pub fn is_server(process: &Process) -> bool {
    process.name == "postgres"
}

/// Returns the ID of the server's main process. Its children change their command lines, though not at once.
pub fn postmaster(node: &Node) -> Option<u32> {
    let is_main = |process: &Process| process.arguments.first().is_some_and(|program| program.ends_with("/postgres"));
    node.processes().into_iter().filter(is_main).map(|process| process.pid_inside).min()
}
