//! The machines that the manual refers to: n1, n2 and n3, with the addresses, shared directories and programs that it
//! assumes. They are lab namespaces, so the manual's commands work unchanged and cannot touch the host.

use crate::support::program;
use lab::Lab;
use lab::quorate::Cluster;
use std::io::{BufRead, BufReader};
use std::path::Path;
use std::process::{Command, Output, Stdio};

/// Fake programs for those that a test machine lacks. Installed in /usr/local/bin, where the manual puts its own
/// programs.
const FAKE_PROGRAMS: &[(&str, &str)] = &[
    ("clock", "exit 0"),
    ("initdb", r#"mkdir "${1#--pgdata=}/base""#),
    ("networkctl", "[ $1 = reload ] || echo '   Network File: /etc/systemd/network/10-eth0.network'"),
    ("sendmail", "cat >/dev/null"),
    ("update-node", "exit 0"),
];
/// Fake OCF agents, derived from the test agent (`ocf/keeper`) by renaming its parameters.
const FAKE_AGENTS: &[(&str, [(&str, &str); 3])] = &[
    ("pgsql", [("folder", "pgdata"), ("greeting", "logfile"), ("port", "pgport")]),
    ("Filesystem", [("folder", "directory"), ("greeting", "device"), ("port", "fstype")]),
    ("docker", [("folder", "mount_points"), ("greeting", "image"), ("port", "name")]),
];
/// Directories on the storage that all nodes share.
const SHARED_DIRS: &[&str] = &["bin", "home", "ocf/resource.d/heartbeat", "srv/db/data", "srv/witness"];
/// The `PATH` that systemd sets.
const PATH: &str = "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

pub struct Machines {
    cluster: Cluster,
    environment: [String; 3],
    lab: Lab,
}

impl Machines {
    /// Starts the cluster. Skips and returns `None` if namespaces are unavailable.
    pub fn start() -> Option<Machines> {
        let lab = Lab::new_or_skip()?;
        let shared = lab.dir().join("shared");
        for dir in SHARED_DIRS {
            std::fs::create_dir_all(shared.join(dir)).expect("the folder can be made");
        }
        install(&shared);
        let path = |dir: &str| shared.join(dir).display().to_string();
        for node in lab.nodes() {
            for (dir, mount_point) in [("bin", "/usr/local/bin"), ("srv", "/srv")] {
                node.run("mount", &["--bind", &path(dir), mount_point]).unwrap_or_else(|error| panic!("{error}"));
            }
        }
        let environment = [PATH.to_owned(), format!("OCF_ROOT={}", path("ocf")), format!("HOME={}", path("home"))];
        let cluster = Cluster::bootstrap_with(&lab, program(), &environment).unwrap_or_else(|error| panic!("{error}"));
        let machines = Machines { cluster, environment, lab };
        // Three debug builds share the CPU with other tests.
        machines.run_ok("quorate cluster set SameSubnetDelay=1000");
        Some(machines)
    }

    /// Returns a command that runs `line` in a shell on n1, in the home directory. Any failure in it counts, also in
    /// a pipeline.
    fn command(&self, line: &str) -> Command {
        let home = self.lab.dir().join("shared/home");
        let mut command = self.lab.node("n1").command("env");
        command.arg("--chdir").arg(home).args(&self.environment).args(["bash", "-eo", "pipefail", "-c", line]);
        // The examples of a cloud witness must not use the credentials of whoever runs the test.
        for credential in ["AWS_ACCESS_KEY_ID", "AZURE_STORAGE_KEY", "AZURE_STORAGE_SAS_TOKEN"] {
            command.env_remove(credential);
        }
        command.env_remove("QUORATE_CLUSTER").env_remove("QUORATE_LOG").env("NO_COLOR", "1").stdin(Stdio::null());
        command
    }

    pub fn run(&self, line: &str) -> Output {
        self.command(line).output().expect("there is a shell")
    }

    #[track_caller]
    pub fn run_ok(&self, line: &str) {
        let output = self.run(line);
        let streams = [&output.stdout, &output.stderr].map(|text| String::from_utf8_lossy(text));
        assert!(output.status.success(), "{line}\n{}{}", streams[0], streams[1]);
    }

    /// Returns whether a command that never exits prints a first line. The command dies with the node.
    pub fn prints_output(&self, line: &str) -> bool {
        let mut child = self.command(line).stdout(Stdio::piped()).spawn().expect("there is a shell");
        let mut first = String::new();
        let read = BufReader::new(child.stdout.take().expect("piped")).read_line(&mut first);
        child.kill().expect("it is our child");
        child.wait().expect("it is our child");
        read.is_ok_and(|bytes| bytes > 0)
    }

    /// Waits until no group is pending. A starting group cannot be deleted, and a drain does not wait for the groups
    /// that it has moved.
    pub fn wait_for_starts(&self) {
        lab::wait::until("no group is pending", crate::support::DEADLINE, || {
            let groups = self.cluster.json(&self.lab, "n1", &["group", "list"]).ok()?;
            groups.as_array()?.iter().all(|group| group["state"] != "Pending").then_some(())
        });
    }

    /// Deletes all non-core groups, for a page that creates its own.
    pub fn delete_groups(&self) {
        let groups = self.cluster.json(&self.lab, "n1", &["group", "list"]).unwrap_or_else(|error| panic!("{error}"));
        // A copy is deleted with its template.
        let is_copy = |group: &serde_json::Value| group["name"].as_str().expect("it has a name").contains('@');
        for group in groups.as_array().expect("a list").iter().filter(|group| group["core"] == false && !is_copy(group))
        {
            let name = group["id"].as_str().expect("it has an id");
            // Deleting one group can start another that depended on it.
            self.wait_for_starts();
            self.run_ok(&format!("quorate group delete {name} --force"));
        }
    }

    /// Deletes the checks of earlier pages, which may fail without their groups.
    pub fn delete_node_checks(&self) {
        let checks =
            self.cluster.json(&self.lab, "n1", &["node-check", "list"]).unwrap_or_else(|error| panic!("{error}"));
        for check in checks.as_array().expect("a list") {
            self.run_ok(&format!("quorate node-check delete {}", check["name"]));
        }
    }

    /// Waits until all services have exited, then starts them again.
    pub fn start_services(&self) {
        lab::wait::until("all services have ended", crate::support::DEADLINE, || {
            let mut processes = self.lab.nodes().iter().flat_map(lab::Node::processes);
            processes.all(|process| !self.cluster.is_daemon(&process)).then_some(())
        });
        self.lab.nodes().iter().for_each(|node| self.cluster.start(&self.lab, node.name()));
        self.cluster.wait_for_members(&self.lab).unwrap_or_else(|error| panic!("{error}"));
    }
}

fn install(shared: &Path) {
    std::os::unix::fs::symlink(program(), shared.join("bin/quorate")).expect("the folder is empty");
    for (name, body) in FAKE_PROGRAMS {
        lab::write_script(&shared.join("bin").join(name), &format!("#!/bin/sh\n{body}\n"));
    }
    for (name, parameters) in FAKE_AGENTS {
        let agent = include_str!("../../ocf/keeper").replace("\"integer\"", "\"string\"");
        let agent = parameters.iter().fold(agent, |text, (from, to)| text.replace(from, to));
        lab::write_script(&shared.join("ocf/resource.d/heartbeat").join(name), &agent);
    }
}
