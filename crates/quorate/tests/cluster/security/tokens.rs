//! Tests remote clients, which authenticate with a token or certificate on the peer port.

use crate::support::{DEADLINE, DevCluster, bootstrap_with_short_lease, command, stderr, stdout, wait_until};
use serde_json::Value as Json;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::Output;

/// A simulated remote machine: a home directory with the user's files, and no service socket.
struct Laptop {
    home: tempfile::TempDir,
}

impl Laptop {
    fn save(&self, name: &str, file: &str, mode: u32) -> PathBuf {
        let dir = self.home.path().join(".config/quorate/clusters");
        std::fs::create_dir_all(&dir).unwrap();
        let path = dir.join(name);
        std::fs::write(&path, file).unwrap();
        std::fs::set_permissions(&path, std::fs::Permissions::from_mode(mode)).unwrap();
        path
    }

    fn run(&self, cluster: &str, arguments: &[&str]) -> Output {
        let mut command = command(Path::new(env!("CARGO_BIN_EXE_quorate")));
        command.env("HOME", self.home.path()).env_remove("XDG_CONFIG_HOME").current_dir(self.home.path());
        command.args(["--cluster", cluster]).args(arguments).output().unwrap()
    }

    fn assert_refused(&self, cluster: &str, arguments: &[&str], expected: &str) {
        let output = self.run(cluster, arguments);
        assert!(
            !output.status.success() && stderr(&output).contains(expected),
            "{}{}",
            stdout(&output),
            stderr(&output)
        );
    }

    fn run_ok(&self, cluster: &str, arguments: &[&str]) -> String {
        let output = self.run(cluster, arguments);
        assert!(output.status.success(), "{}", stderr(&output));
        stdout(&output)
    }
}

fn token(dev: &DevCluster, name: &str, rights: &str) -> String {
    dev.json(&["access", "token", name, rights])["file"].as_str().unwrap().to_owned()
}

#[test]
fn token_grants_its_rights_until_revoked() {
    let dir = tempfile::tempdir().unwrap();
    let dev = DevCluster::start(&dir.path().join("dev"), &["--nodes", "2", "--no-demo"]);
    let laptop = Laptop { home: tempfile::tempdir().unwrap() };
    let read_token = token(&dev, "ada-laptop", "read");
    laptop.save("lab", &read_token, 0o600);
    assert!(laptop.run_ok("lab", &["node", "list"]).contains("n2"));
    laptop.assert_refused("lab", &["group", "create", "G"], "ERROR_ACCESS_DENIED");

    // The same token saved with a BOM and CRLF line endings, and given by its path.
    let windows = laptop.save("windows", &format!("\u{feff}{}", read_token.replace('\n', "\r\n")), 0o600);
    assert!(laptop.run_ok(windows.to_str().unwrap(), &["node", "list"]).contains("n2"));
    laptop.save("open", &read_token, 0o644);
    laptop.assert_refused("open", &["node", "list"], "chmod 600");

    // Changes are recorded under the token's name.
    let full_token = token(&dev, "deploy", "full");
    laptop.save("full", &full_token, 0o600);
    laptop.run_ok("full", &["group", "create", "G"]);
    let events = dev.json(&["events"]);
    let created = events.as_array().unwrap().iter().find(|event| event["account"] == "key:deploy");
    assert_eq!(created.expect("an event of it")["machine"], "127.0.0.1");
    let list = dev.json(&["access", "list"]);
    let rows: Vec<&Json> = list.as_array().unwrap().iter().map(|row| &row["account"]).collect();
    assert_eq!(rows, ["key:ada-laptop", "key:deploy"]);

    // Plaintext connections and unknown keys get no access, not even the rights of Everyone.
    let node = read_token.lines().last().unwrap().split(' ').next().unwrap();
    dev.json(&["access", "grant", "Everyone", "read"]);
    laptop.assert_refused(node, &["node", "list"], "quorate access token");
    let unknown_key = read_token.lines().map(|line| {
        if line.starts_with("token") { format!("token {}\n", "07".repeat(32)) } else { format!("{line}\n") }
    });
    laptop.save("strange", &unknown_key.collect::<String>(), 0o600);
    laptop.assert_refused("strange", &["node", "list"], "ERROR_ACCESS_DENIED");

    // The client refuses a service whose key differs from the one in the token file.
    let key = read_token.lines().last().unwrap().rsplit(' ').next().unwrap();
    let other = read_token.lines().filter(|line| !line.contains(':') || line.contains(node));
    let other = other.map(|line| line.replace(key, &"ab".repeat(32)) + "\n").collect::<String>();
    laptop.save("other", &other, 0o600);
    laptop.assert_refused("other", &["node", "list"], "another key");

    let again = dev.refused(&["access", "token", "ada-laptop", "read"]);
    assert_eq!(again["name"], "ERROR_ALREADY_EXISTS");
    dev.json(&["access", "remove", "key:ada-laptop"]);
    laptop.assert_refused("lab", &["node", "list"], "ERROR_ACCESS_DENIED");
    laptop.run_ok("full", &["node", "list"]);
}

#[test]
fn node_that_missed_revocation_refuses_writes() {
    let dir = tempfile::tempdir().unwrap();
    let mut services = bootstrap_with_short_lease(dir.path(), 3);
    let laptop = Laptop { home: tempfile::tempdir().unwrap() };
    let address = services.json(1, &["node", "show", "n3"])["address"].as_str().unwrap().to_owned();
    let file = services.json(1, &["access", "token", "ada", "full"])["file"].as_str().unwrap().to_owned();
    let of_n3 = file.lines().filter(|line| !line.contains(':') || line.contains(&address));
    laptop.save("n3", &of_n3.map(|line| format!("{line}\n")).collect::<String>(), 0o600);
    let knows_token = || laptop.run("n3", &["--local", "node", "list"]).status.success().then_some(());
    wait_until("n3 knows the token", DEADLINE, knows_token);
    // After a later entry, n3 also has on disk that the token's entry is committed.
    laptop.run_ok("n3", &["db", "set", "Test", "Before", "1"]);
    services.node(3).kill_all();
    services.json(1, &["access", "remove", "key:ada"]);
    for id in [1, 2] {
        services.node(id).kill_all();
    }
    services.node(3).start();
    wait_until("n3 still knows the token", DEADLINE, knows_token);
    std::thread::scope(|scope| {
        let change = ["--timeout", "60s", "db", "set", "Test", "After", "1"];
        let laptop = &laptop;
        scope.spawn(move || laptop.assert_refused("n3", &change, "ERROR_ACCESS_DENIED"));
        [1, 2].into_iter().for_each(|id| services.node(id).start());
    });
}

#[test]
fn certificate_can_replace_token() {
    let Some(openssl) = lab::program_or_skip("openssl") else { return };
    let dir = tempfile::tempdir().unwrap();
    let dev = DevCluster::start(&dir.path().join("dev"), &["--nodes", "1", "--no-demo"]);
    let laptop = Laptop { home: tempfile::tempdir().unwrap() };
    let [key, certificate] = ["key.pem", "certificate.pem"].map(|name| laptop.save(name, "", 0o600));
    let mut generate = std::process::Command::new(openssl);
    generate
        .args("req -x509 -newkey ed25519 -nodes -subj /CN=ada -keyout".split(' '))
        .arg(&key)
        .arg("-out")
        .arg(&certificate);
    assert!(generate.output().unwrap().status.success());
    let refused = dev.refused(&["access", "token", "ada", "read", "--certificate", key.to_str().unwrap()]);
    assert_eq!(refused["name"], "ERROR_INVALID_DATA");
    let file = dev.json(&["access", "token", "ada", "read", "--certificate", certificate.to_str().unwrap()]);
    laptop.save("lab", file["file"].as_str().unwrap(), 0o600);
    assert!(laptop.run_ok("lab", &["node", "list"]).contains("n1"));
}
