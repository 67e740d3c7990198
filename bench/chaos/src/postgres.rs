//! The replicated PostgreSQL: its role, clients, processes and data directories.

use crate::cluster::TestCluster;
use crate::workload::Workload;
use lab::sql_clients::{SqlClients, sql};
use lab::{Node, Process, Skip};

pub const ADDRESS: &str = "10.77.0.100";
pub const READ_ADDRESS: &str = "10.77.0.101";
pub const REPLICA_GROUP: &str = "Postgres-replica";
const DATA: &str = "/var/lib/postgresql/Postgres";

pub fn create(cluster: &TestCluster) -> Result<(), Skip> {
    let replicas = cluster.nodes().len();
    let role = ["role", "create", "database", &Workload::Postgres.group(), "--replicas", &replicas.to_string()];
    let access =
        ["--address", ADDRESS, "--read-address", READ_ADDRESS, "ClientAuthentication=host all postgres all trust"];
    cluster.run(&[&role[..], &access].concat())?;
    wait_for_standbys(cluster)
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
    let clients = SqlClients::start(&cluster.lab, &[ADDRESS])?;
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
