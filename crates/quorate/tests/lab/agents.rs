//! PostgreSQL under its real agent, with its address, in three machines that share its folder. Needs Debian's packages:
//! `./check full ignored` installs them and runs this.

use crate::cluster::DEADLINE;
use lab::commits::{Commits, Kept};
use lab::quorate::{Cluster, GROUP};
use lab::{Lab, wait};
use std::fs::{self, Permissions};
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::Instant;

const ADDRESS: &str = "10.77.0.100";

struct Database {
    folder: PathBuf,
    log: PathBuf,
}

impl Database {
    fn make(lab: &Lab) -> Database {
        let versions = fs::read_dir("/usr/lib/postgresql").expect("PostgreSQL is installed");
        let newest = versions.flatten().map(|entry| entry.path()).max().expect("in some version");
        let home = lab.folder().join("postgres");
        fs::create_dir(&home).unwrap();
        // The account of the server has to get through.
        fs::set_permissions(lab.folder(), Permissions::from_mode(0o711)).unwrap();
        done(Command::new("chown").arg("postgres").arg(&home));
        let database = Database { folder: home.join("data"), log: home.join("log") };
        let mut initdb = Command::new("runuser");
        initdb.args(["-u", "postgres", "--"]).arg(newest.join("bin/initdb"));
        done(initdb.args(["--auth=trust", "--pgdata"]).arg(&database.folder).current_dir("/"));
        let add = |name: &str, text: &str| {
            let path = database.folder.join(name);
            fs::write(&path, fs::read_to_string(&path).unwrap() + text).unwrap();
        };
        add("postgresql.conf", "\nlisten_addresses = '*'\nunix_socket_directories = '/run/postgresql'\n");
        add("pg_hba.conf", "\nhost all all 10.77.0.0/24 trust\n");
        database
    }

    fn parameters(&self) -> [String; 3] {
        [
            format!("pgdata={}", self.folder.display()),
            format!("logfile={}", self.log.display()),
            "socketdir=/run/postgresql".to_owned(),
        ]
    }

    /// What its log has of the ends of the server.
    fn ends(&self) -> Ends {
        let log = fs::read_to_string(&self.log).unwrap_or_default();
        let count = |words: &str| log.matches(words).count();
        Ends {
            fast: count("received fast shutdown request"),
            immediate: count("received immediate shutdown request"),
            finished: count("database system is shut down"),
            recovered: count("was not properly shut down"),
        }
    }
}

/// How often the server ended in which way.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
struct Ends {
    /// It was told to end in order, also with clients connected.
    fast: usize,
    /// It was told to drop everything.
    immediate: usize,
    /// It has written everything.
    finished: usize,
    /// The next one began with what a killed one had left.
    recovered: usize,
}

fn done(command: &mut Command) -> String {
    let output = command.stdin(Stdio::null()).output().expect("the program is installed");
    assert!(output.status.success(), "{command:?}: {}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8(output.stdout).expect("text")
}

fn moves_and_outlives_its_service(lab: &Lab, cluster: &Cluster, database: &Database, writer: &Commits<'_>) {
    writer.wait_for_more(DEADLINE);
    let owner = || wait::until("it is online", DEADLINE, || cluster.owner(lab));
    for _ in 0..3 {
        let (before, seen, begin) = (owner(), database.ends(), Instant::now());
        cluster.json(lab, "n1", &["group", "move", GROUP]).unwrap_or_else(|error| panic!("{error}"));
        let moved = begin.elapsed();
        assert_ne!(owner(), before);
        writer.wait_for_more(DEADLINE);
        eprintln!("planned move: {:?} without a commit (command: {moved:?})", writer.gap_since(begin));
        let expected = Ends { fast: seen.fast + 1, finished: seen.finished + 1, ..seen };
        assert_eq!(database.ends(), expected, "a planned move ends it in order, and only so");
    }
    for _ in 0..2 {
        let (before, seen, begin) = (owner(), database.ends(), Instant::now());
        lab.node(&before).kill_at_once(|process| cluster.is_service(process));
        wait::until("another node has it", DEADLINE, || cluster.owner(lab).filter(|owner| *owner != before));
        writer.wait_for_more(DEADLINE);
        eprintln!("killed service: {:?} without a commit", writer.gap_since(begin));
        let expected = Ends { recovered: seen.recovered + 1, ..seen };
        assert_eq!(database.ends(), expected, "it was to be killed with its service");
        lab.node(&before).kill_at_once(|process| cluster.is_daemon(process));
        cluster.start(lab, &before);
        wait::until("the node is back", DEADLINE, || cluster.is_settled(lab).then_some(()));
    }
}

#[test]
#[ignore = "needs Debian's packages: ./check full ignored"]
fn postgresql_loses_no_commit() {
    let lab = Lab::new().unwrap_or_else(|error| panic!("{error}"));
    let binary = Path::new(env!("CARGO_BIN_EXE_quorate"));
    let cluster = Cluster::found(&lab, binary).unwrap_or_else(|error| panic!("{error}"));
    let database = Database::make(&lab);
    let command =
        |arguments: &[&str]| drop(cluster.json(&lab, "n1", arguments).unwrap_or_else(|error| panic!("{error}")));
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
    command(&["resource", "depend", "db", "--add", "address"]);
    command(&["group", "online", GROUP]);

    let client = |program: &str| lab.client(program);
    let writer = Commits::begin(&client, ADDRESS);
    let seen = std::panic::catch_unwind(std::panic::AssertUnwindSafe(|| {
        writer.write_during(|| moves_and_outlives_its_service(&lab, &cluster, &database, &writer));
    }));
    if let Err(panic) = seen {
        eprintln!("{}", fs::read_to_string(&database.log).unwrap_or_default());
        std::panic::resume_unwind(panic);
    }
    let Kept { acknowledged, kept, lost } = writer.check();
    assert!(lost.is_empty(), "{} of {acknowledged} commits are lost: {lost:?}", lost.len());
    eprintln!("{acknowledged} acknowledged commits, {kept} kept; {:?}", database.ends());
}
