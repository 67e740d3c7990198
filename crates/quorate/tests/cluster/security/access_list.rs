//! Tests the cluster's access list with other local users on the Unix socket of a real service.

use crate::support::{DEADLINE, DevCluster, command, stderr, stdout, wait_until};
use serde_json::Value as Json;
use std::os::unix::fs::PermissionsExt;
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Output, Stdio};

/// Ids without an account, so they belong to no group on this machine.
const ADA: u32 = 61_234;
const STAFF: u32 = 61_235;

/// A cluster, and a copy of the binary that every user can run.
struct Fixture {
    _dir: tempfile::TempDir,
    dev: DevCluster,
    program: PathBuf,
}

impl Fixture {
    fn new() -> Fixture {
        let dir = tempfile::tempdir().unwrap();
        let files = dir.path().join("dev");
        let dev = DevCluster::start(&files, &["--nodes", "1", "--no-demo"]);
        let program = dir.path().join("quorate");
        std::fs::copy(env!("CARGO_BIN_EXE_quorate"), &program).unwrap();
        for open in [dir.path(), &files, &files.join("node1"), &program] {
            std::fs::set_permissions(open, std::fs::Permissions::from_mode(0o755)).unwrap();
        }
        Fixture { _dir: dir, dev, program }
    }

    fn socket(&self) -> PathBuf {
        self.dev.dir.join("node1/quorate.sock")
    }

    /// Returns a command that runs as `uid`, with `gid` as its only group.
    fn command(&self, uid: u32, gid: u32, arguments: &[&str]) -> Command {
        let mut command = command(&self.program);
        command.uid(uid).gid(gid).current_dir("/").arg("--cluster").arg(self.socket()).args(arguments);
        command
    }

    fn run(&self, uid: u32, gid: u32, arguments: &[&str]) -> Output {
        self.command(uid, gid, arguments).stdin(Stdio::null()).output().unwrap()
    }

    /// Asserts that the command fails with ERROR_ACCESS_DENIED and that the error contains `expected`.
    fn assert_denied(&self, uid: u32, gid: u32, arguments: &[&str], expected: &str) {
        let output = self.run(uid, gid, arguments);
        let error = stderr(&output);
        assert!(
            !output.status.success() && error.contains("ERROR_ACCESS_DENIED") && error.contains(expected),
            "{error}"
        );
    }

    fn mode(&self) -> u32 {
        std::fs::metadata(self.socket()).unwrap().permissions().mode() & 0o777
    }

    fn wait_for_mode(&self, mode: u32) {
        wait_until("the socket's mode", DEADLINE, || (self.mode() == mode).then_some(()));
    }
}

fn sid(kind: u32, id: u32) -> String {
    format!("S-1-22-{kind}-{id}")
}

#[test]
fn access_list_controls_other_local_users() {
    let Some(()) = lab::root_or_skip("act as other users") else { return };
    let fixture = Fixture::new();
    let (ada, staff) = (sid(1, ADA), sid(2, STAFF));
    assert_eq!(fixture.dev.json(&["access", "list"]), Json::Array(Vec::new()));
    assert_eq!(fixture.mode(), 0o600);
    fixture.assert_denied(ADA, ADA, &["node", "list"], "");

    let granted = fixture.dev.json(&["access", "grant", &ada, "read"]);
    assert_eq!(granted["message"], format!("Granted read access to {ada}"));
    fixture.wait_for_mode(0o666);
    let listed = fixture.run(ADA, ADA, &["-o", "json", "node", "list"]);
    assert!(listed.status.success(), "{}", stderr(&listed));
    assert!(stdout(&listed).contains("\"n1\""));
    let next = format!("next:  sudo quorate access grant {ada} full");
    fixture.assert_denied(ADA, ADA, &["group", "create", "G"], &next);
    fixture.assert_denied(ADA, ADA, &["cluster", "backup", "/tmp/nowhere"], "may not change");
    fixture.assert_denied(ADA, ADA, &["access", "grant", &ada, "full"], "may not change");
    fixture.assert_denied(STAFF, ADA, &["node", "list"], "may not read");

    // Access through a group.
    fixture.dev.json(&["access", "grant", &staff, "full"]);
    let created = fixture.run(ADA, STAFF, &["group", "create", "G"]);
    assert!(created.status.success(), "{}", stderr(&created));
    assert!(fixture.run(ADA + 1, STAFF, &["node", "list"]).status.success());

    // A blocked user receives nothing more, not even on an event stream that is already open.
    let mut follower = follow(&fixture);
    fixture.dev.json(&["access", "block", &ada]);
    fixture.assert_denied(ADA, STAFF, &["node", "list"], "may not read");
    fixture.dev.json(&["group", "create", "Secret"]);
    let (received, error) = wait_for_failure(&mut follower);
    assert!(error.contains("ERROR_ACCESS_DENIED"), "{error}");
    assert!(received.contains("\"G\"") && !received.contains("Secret"), "{received}");

    let list = fixture.dev.json(&["access", "list"]);
    let rows: Vec<[&str; 3]> = list
        .as_array()
        .unwrap()
        .iter()
        .map(|row| ["kind", "sid", "rights"].map(|name| row[name].as_str().unwrap()))
        .collect();
    assert_eq!(rows, [["deny", &*ada, "full"], ["allow", &*ada, "read"], ["allow", &*staff, "full"]]);
    fixture.dev.json(&["access", "remove", &ada]);
    assert_eq!(fixture.mode(), 0o666);
    fixture.dev.json(&["access", "remove", &staff]);
    fixture.wait_for_mode(0o600);
    assert_eq!(fixture.dev.json(&["access", "list"]), Json::Array(Vec::new()));
}

/// Starts `events --follow` as Ada and waits for the first event.
fn follow(fixture: &Fixture) -> (Child, std::fs::File, PathBuf) {
    let path = fixture.dev.dir.join("followed");
    let file = std::fs::File::create(&path).unwrap();
    let child = fixture
        .command(ADA, ADA, &["-o", "json", "events", "--follow"])
        .stdin(Stdio::null())
        .stdout(file.try_clone().unwrap())
        .stderr(Stdio::piped())
        .spawn()
        .unwrap();
    wait_until("an event is heard", DEADLINE, || {
        std::fs::read_to_string(&path).unwrap().contains("\"G\"").then_some(())
    });
    (child, file, path)
}

/// Waits for the follower to fail, and returns its stdout and stderr.
fn wait_for_failure((child, _, path): &mut (Child, std::fs::File, PathBuf)) -> (String, String) {
    let status = wait_until("it ends", DEADLINE, || child.try_wait().unwrap());
    assert!(!status.success());
    let mut error = String::new();
    std::io::Read::read_to_string(child.stderr.as_mut().unwrap(), &mut error).unwrap();
    (std::fs::read_to_string(Path::new(path)).unwrap(), error)
}

#[test]
fn unknown_account_is_refused() {
    let fixture = Fixture::new();
    let refused = fixture.dev.run(&["access", "grant", "no such account", "read"]);
    assert_eq!(refused.status.code(), Some(1));
    assert!(stderr(&refused).contains("1332 ERROR_NONE_MAPPED"), "{}", stderr(&refused));
    assert_eq!(fixture.dev.json(&["access", "list"]), Json::Array(Vec::new()));
}

#[test]
fn grant_does_not_hold_where_its_id_has_another_name() {
    let Some(()) = lab::root_or_skip("act as other users") else { return };
    let (fixture, daemon) = (Fixture::new(), 1);
    fixture.dev.json(&["access", "grant", &sid(1, daemon), "full"]);
    fixture.wait_for_mode(0o666);
    assert!(fixture.run(daemon, ADA, &["node", "list"]).status.success());
    // What a grant on a node with other users would have noted.
    fixture.dev.json(&["db", "get", "ClusterAccountNames", &sid(1, daemon)]);
    fixture.dev.json(&["db", "set", "ClusterAccountNames", &sid(1, daemon), "backup-operator"]);
    fixture.assert_denied(daemon, ADA, &["node", "list"], "may not read");
    fixture.dev.json(&["access", "grant", &sid(1, daemon), "read"]);
    assert!(fixture.run(daemon, ADA, &["node", "list"]).status.success());
    assert!(!fixture.run(daemon, ADA, &["group", "create", "Inherited"]).status.success());
}
