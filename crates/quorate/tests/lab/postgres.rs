//! Tests PostgreSQL under its real OCF agent, with an IP address, on three nodes that share its data directory.
//! Requires Debian packages: `./check full ignored` installs them and runs this.

use crate::fixture::DEADLINE;
use crate::pauses::{BucketWitness, PAUSE_SECONDS, Pause};
use lab::postgres::{CommitReport, CommitWriter};
use lab::quorate::{Cluster, GROUP};
use lab::{Lab, wait};
use std::fs::{self, Permissions};
use std::io::{BufRead, BufReader, Write};
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::Instant;

const ADDRESS: &str = "10.77.0.100";

struct Database {
    data_dir: PathBuf,
    log: PathBuf,
}

impl Database {
    fn create(lab: &Lab) -> Database {
        let versions = fs::read_dir("/usr/lib/postgresql").expect("PostgreSQL is installed");
        let newest = versions.flatten().map(|entry| entry.path()).max().expect("in some version");
        let home = lab.dir().join("postgres");
        fs::create_dir(&home).unwrap();
        // The server's account needs to traverse this directory.
        fs::set_permissions(lab.dir(), Permissions::from_mode(0o711)).unwrap();
        run_ok(Command::new("chown").arg("postgres").arg(&home));
        let database = Database { data_dir: home.join("data"), log: home.join("log") };
        let mut initdb = Command::new("runuser");
        initdb.args(["-u", "postgres", "--"]).arg(newest.join("bin/initdb"));
        run_ok(initdb.args(["--auth=trust", "--pgdata"]).arg(&database.data_dir).current_dir("/"));
        let add = |name: &str, text: &str| {
            let path = database.data_dir.join(name);
            fs::write(&path, fs::read_to_string(&path).unwrap() + text).unwrap();
        };
        add("postgresql.conf", "\nlisten_addresses = '*'\nunix_socket_directories = '/run/postgresql'\n");
        add("pg_hba.conf", "\nhost all all 10.77.0.0/24 trust\n");
        database
    }

    fn parameters(&self) -> [String; 3] {
        [
            format!("pgdata={}", self.data_dir.display()),
            format!("logfile={}", self.log.display()),
            "socketdir=/run/postgresql".to_owned(),
        ]
    }

    /// Counts the shutdowns and crash recoveries in the server's log.
    fn shutdown_counts(&self) -> ShutdownCounts {
        let log = fs::read_to_string(&self.log).unwrap_or_default();
        let count = |text: &str| log.matches(text).count();
        ShutdownCounts {
            fast: count("received fast shutdown request"),
            immediate: count("received immediate shutdown request"),
            finished: count("database system is shut down"),
            recovered: count("was not properly shut down"),
        }
    }
}

/// Counts of the ways in which the server has stopped.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
struct ShutdownCounts {
    /// Fast shutdown requests: an orderly stop even with clients connected.
    fast: usize,
    /// Immediate shutdown requests: an abort without a checkpoint.
    immediate: usize,
    /// Completed shutdowns.
    finished: usize,
    /// Crash recoveries after the server was killed.
    recovered: usize,
}

fn run_ok(command: &mut Command) -> String {
    let output = command.stdin(Stdio::null()).output().expect("the program is installed");
    assert!(output.status.success(), "{command:?}: {}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8(output.stdout).expect("text")
}

fn move_and_fail_over(lab: &Lab, cluster: &Cluster, database: &Database, writer: &CommitWriter<'_>) {
    writer.wait_for_more(DEADLINE);
    let owner = || wait::until("it is online", DEADLINE, || cluster.owner(lab));
    for _ in 0..3 {
        let (before, counts, started_at) = (owner(), database.shutdown_counts(), Instant::now());
        cluster.json(lab, "n1", &["group", "move", GROUP]).unwrap_or_else(|error| panic!("{error}"));
        let moved = started_at.elapsed();
        assert_ne!(owner(), before);
        writer.wait_for_more(DEADLINE);
        eprintln!("planned move: {:?} without a commit (command: {moved:?})", writer.gap_since(started_at));
        let expected = ShutdownCounts { fast: counts.fast + 1, finished: counts.finished + 1, ..counts };
        assert_eq!(database.shutdown_counts(), expected, "a planned move ends it in order, and only so");
    }
    for _ in 0..2 {
        let (before, counts, started_at) = (owner(), database.shutdown_counts(), Instant::now());
        lab.node(&before).kill_at_once(|process| cluster.is_service(process));
        wait::until("another node has it", DEADLINE, || cluster.owner(lab).filter(|owner| *owner != before));
        writer.wait_for_more(DEADLINE);
        eprintln!("killed service: {:?} without a commit", writer.gap_since(started_at));
        let expected = ShutdownCounts { recovered: counts.recovered + 1, ..counts };
        assert_eq!(database.shutdown_counts(), expected, "it was to be killed with its service");
        lab.node(&before).kill_at_once(|process| cluster.is_daemon(process));
        cluster.start(lab, &before);
        wait::until("the node is back", DEADLINE, || cluster.is_settled(lab).then_some(()));
    }
}

/// Creates a cluster, and brings the server online in it.
fn start_role(lab: &Lab, leftover: &str) -> (Cluster, Database) {
    let binary = Path::new(env!("CARGO_BIN_EXE_quorate"));
    let cluster = Cluster::bootstrap(lab, binary).unwrap_or_else(|error| panic!("{error}"));
    let database = Database::create(lab);
    let command =
        |arguments: &[&str]| drop(cluster.json(lab, "n1", arguments).unwrap_or_else(|error| panic!("{error}")));
    command(&["cluster", "set", "QuarantineThreshold=0"]);
    command(&["group", "create", GROUP]);
    let address = format!("Address={ADDRESS}");
    command(&[
        "resource",
        "create",
        "address",
        "--group",
        GROUP,
        "--type",
        "IP Address",
        &address,
        "SubnetMask=255.255.255.0",
    ]);
    let parameters = database.parameters();
    let create = ["resource", "create", "db", "--group", GROUP, "--type", "ocf:heartbeat:pgsql"];
    command(&create.into_iter().chain(parameters.iter().map(String::as_str)).collect::<Vec<_>>());
    command(&["resource", "set", "db", "--private", &format!("Leftover={leftover}")]);
    command(&["resource", "depend", "db", "--add", "address"]);
    command(&["group", "online", GROUP]);
    (cluster, database)
}

#[test]
#[ignore = "needs Debian's packages: ./check full ignored"]
fn postgresql_loses_no_commit() {
    let lab = Lab::new().unwrap_or_else(|error| panic!("{error}"));
    let (cluster, database) = start_role(&lab, "service");
    let client = |program: &str| lab.client(program);
    let writer = CommitWriter::create(&client, ADDRESS);
    let result = std::panic::catch_unwind(std::panic::AssertUnwindSafe(|| {
        writer.write_during(|| move_and_fail_over(&lab, &cluster, &database, &writer));
    }));
    if let Err(panic) = result {
        eprintln!("{}", fs::read_to_string(&database.log).unwrap_or_default());
        std::panic::resume_unwind(panic);
    }
    let CommitReport { acknowledged, stored, lost } = writer.check();
    assert!(lost.is_empty(), "{} of {acknowledged} commits are lost: {lost:?}", lost.len());
    eprintln!("{acknowledged} acknowledged commits, {stored} kept; {:?}", database.shutdown_counts());
}

#[test]
#[ignore = "needs Debian's packages: ./check full ignored"]
fn postgresql_keeps_its_sessions_through_pauses() {
    for nodes in [3, 2] {
        let lab = Lab::with_nodes(nodes).unwrap_or_else(|error| panic!("{error}"));
        let (cluster, _database) = start_role(&lab, "none");
        let witness = (nodes == 2).then(|| BucketWitness::start(&lab));
        let mut psql = lab.client("psql");
        psql.args(["-XAtq", "-d", &format!("host={ADDRESS} user=postgres tcp_user_timeout=60000")]);
        let mut psql = psql.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().unwrap();
        let mut responses = BufReader::new(psql.stdout.take().unwrap()).lines();
        let mut backend_pid = || {
            writeln!(psql.stdin.as_ref().unwrap(), "select pg_backend_pid();").unwrap();
            responses.next().expect("the connection is open").unwrap()
        };
        let before = backend_pid();
        for seconds in PAUSE_SECONDS {
            for pause in Pause::ALL {
                if let Some(witness) = &witness {
                    witness.wait_until_free(&lab);
                }
                pause.inject(&lab, seconds);
                assert_eq!(backend_pid(), before, "{nodes} nodes, {pause:?} for {seconds} s");
                wait::until("all nodes are up", DEADLINE, || cluster.is_settled(&lab).then_some(()));
            }
        }
        assert!(psql.wait().unwrap().success());
    }
}
