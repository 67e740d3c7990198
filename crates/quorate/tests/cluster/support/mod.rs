//! Test support for running the binary: single commands, clusters of services, and `quorate dev`.

pub mod recorder;
pub mod shell;
pub mod terminal;

pub use lab::services::command;
pub use lab::wait::until as wait_until;
pub use lab::{Lease, Services, kill, processes_mentioning};

use serde_json::Value as Json;
use std::io::{BufRead, BufReader};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Output, Stdio};
use std::sync::{Arc, Mutex};
use std::time::Duration;

/// Timeout for anything that a test expects to happen.
pub const DEADLINE: Duration = Duration::from_secs(60);

/// Returns the path of the `quorate` binary of this build.
pub fn program() -> &'static Path {
    Path::new(env!("CARGO_BIN_EXE_quorate"))
}

pub fn quorate() -> Command {
    command(program())
}

/// Creates a cluster of nodes n1, n2, ... with long leases, and waits until all are up.
pub fn bootstrap(dir: &Path, count: u32) -> Services {
    Services::bootstrap(program(), dir, count).with_lease(Lease::Long)
}

/// Like [`bootstrap`], for a test that waits for a lease to expire.
pub fn bootstrap_with_short_lease(dir: &Path, count: u32) -> Services {
    Services::bootstrap(program(), dir, count).with_lease(Lease::Short)
}

/// Starts `count` services that do not belong to any cluster yet.
pub fn unconfigured(dir: &Path, count: u32) -> Services {
    Services::unconfigured(program(), dir, count)
}

/// Runs `quorate` to completion.
pub fn run(arguments: &[&str]) -> Output {
    quorate().args(arguments).stdin(Stdio::null()).output().expect("the binary runs")
}

pub fn stdout(output: &Output) -> String {
    String::from_utf8(output.stdout.clone()).expect("the output is text")
}

pub fn stderr(output: &Output) -> String {
    String::from_utf8(output.stderr.clone()).expect("the output is text")
}

/// Number of ports that `quorate dev` needs: two for each of five nodes, and one for the demo.
const DEV_PORTS: u16 = 11;

/// A running `quorate dev`. Dropping it stops every process that it started.
pub struct DevCluster {
    pub dir: PathBuf,
    child: Child,
    /// Its stdout and stderr so far.
    printed: Arc<Mutex<String>>,
}

impl DevCluster {
    /// Starts `quorate dev` in `dir` and waits until it is ready. A new cluster gets long leases.
    pub fn start(dir: &Path, extra_args: &[&str]) -> DevCluster {
        DevCluster::start_with(dir, extra_args, &[])
    }

    /// Like [`DevCluster::start`], for a test that waits for a lease to expire.
    pub fn start_with_short_lease(dir: &Path, extra_args: &[&str]) -> DevCluster {
        DevCluster::launch(dir, extra_args, &[], Lease::Short)
    }

    /// Like [`DevCluster::start`], with extra environment variables for the services and their resources.
    pub fn start_with(dir: &Path, extra_args: &[&str], variables: &[(&str, &Path)]) -> DevCluster {
        DevCluster::launch(dir, extra_args, variables, Lease::Long)
    }

    pub fn launch(dir: &Path, extra_args: &[&str], variables: &[(&str, &Path)], lease: Lease) -> DevCluster {
        let is_new = !dir.join("cluster.json").exists();
        let base_port = is_new.then(|| format!("--base-port={}", lab::services::free_ports(DEV_PORTS)));
        let extra_args: Vec<&str> = extra_args.iter().copied().chain(base_port.as_deref()).collect();
        let mut dev = DevCluster::spawn(dir, &extra_args, variables);
        wait_until("quorate dev is ready", DEADLINE, || {
            if let Some(status) = dev.child.try_wait().expect("it is our child") {
                panic!("quorate dev ended with {status}:\n{}", dev.printed());
            }
            dev.printed().contains("Ctrl-C stops all nodes").then_some(())
        });
        if is_new {
            lease.set_with_output(|arguments| dev.run(arguments));
        }
        dev
    }

    fn spawn(dir: &Path, extra_args: &[&str], variables: &[(&str, &Path)]) -> DevCluster {
        let mut child = quorate()
            .args(["dev", "--dir"])
            .arg(dir)
            .args(extra_args)
            .envs(variables.iter().copied())
            .stdin(Stdio::null())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .spawn()
            .expect("the binary runs");
        let printed = Arc::new(Mutex::new(String::new()));
        collect(child.stdout.take().expect("piped"), &printed);
        collect(child.stderr.take().expect("piped"), &printed);
        DevCluster { dir: dir.to_owned(), child, printed }
    }

    pub fn printed(&self) -> String {
        self.printed.lock().expect("no test panics here").clone()
    }

    pub fn pid(&self) -> u32 {
        self.child.id()
    }

    /// Runs a command against this cluster.
    pub fn run(&self, arguments: &[&str]) -> Output {
        self.command(arguments).output().expect("the binary runs")
    }

    pub fn command(&self, arguments: &[&str]) -> Command {
        let mut command = quorate();
        command.arg("--cluster").arg(&self.dir).args(arguments).stdin(Stdio::null());
        command
    }

    /// Runs a command, asserts that it succeeds, and returns its JSON output.
    pub fn json(&self, arguments: &[&str]) -> Json {
        let output = self.run(&[&["-o", "json"], arguments].concat());
        assert!(output.status.success(), "{arguments:?}: {}", stderr(&output));
        serde_json::from_str(&stdout(&output)).expect("it is JSON")
    }

    /// Runs a command, asserts that it is refused, and returns the error as JSON.
    pub fn refused(&self, arguments: &[&str]) -> Json {
        let output = self.run(&[&["-o", "json"], arguments].concat());
        assert_eq!(output.status.code(), Some(1), "{arguments:?}: {}{}", stdout(&output), stderr(&output));
        serde_json::from_str(&stderr(&output)).expect("it is JSON")
    }

    /// Like [`DevCluster::json`], but returns `None` on failure.
    pub fn try_json(&self, arguments: &[&str]) -> Option<Json> {
        let output = self.run(&[&["-o", "json", "--timeout", "5s"], arguments].concat());
        serde_json::from_str(&stdout(&output)).ok()
    }

    /// Returns the name of a group's owner, or `None` unless the group is online.
    pub fn owner(&self, group: &str) -> Option<String> {
        let group = self.try_json(&["group", "show", group])?;
        (group["state"] == "Online").then(|| group["owner"].as_str().map(str::to_owned))?
    }

    /// Waits until the demo is online, and returns its owner. A busy machine can pause it at any time.
    pub fn wait_for_demo(&self) -> String {
        wait_until("the demo is online", DEADLINE, || self.owner("Web"))
    }

    /// Waits until the node is up, and returns the pid of its service.
    pub fn service_pid(&self, node: &str) -> u32 {
        wait_until("the node is up", DEADLINE, || {
            let node = self.try_json(&["node", "show", node])?;
            node["pid"].as_u64().and_then(|pid| u32::try_from(pid).ok())
        })
    }

    /// Sends SIGINT and waits for a clean exit.
    pub fn stop(&mut self) {
        kill(self.child.id(), rustix::process::Signal::INT);
        let status = wait_until("quorate dev stops", DEADLINE, || self.child.try_wait().expect("it is our child"));
        assert!(status.success(), "{status}:\n{}", self.printed());
    }

    /// Sends SIGKILL, so that it cannot clean up, and waits for it to exit.
    pub fn kill(&mut self) {
        self.child.kill().expect("it is our child");
        self.child.wait().expect("it is our child");
    }

    /// Returns the processes whose environment or command line mentions the cluster's directory, except `dev` itself.
    pub fn processes(&self) -> Vec<u32> {
        processes_mentioning(&self.dir).into_iter().filter(|pid| *pid != self.child.id()).collect()
    }
}

impl Drop for DevCluster {
    fn drop(&mut self) {
        if self.child.try_wait().is_ok_and(|exit_status| exit_status.is_none()) {
            kill(self.child.id(), rustix::process::Signal::TERM);
            lab::wait::within(DEADLINE, || self.child.try_wait().transpose());
            let _ = self.child.kill();
            let _ = self.child.wait();
        }
        for pid in processes_mentioning(&self.dir) {
            kill(pid, rustix::process::Signal::KILL);
        }
        if std::thread::panicking() {
            eprintln!("quorate dev printed:\n{}", self.printed());
            for node in 1..=5 {
                let log = self.dir.join(format!("node{node}/service.log"));
                if let Ok(text) = std::fs::read_to_string(&log) {
                    let lines: Vec<&str> = text.lines().collect();
                    eprintln!("{}:\n{}", log.display(), lines[lines.len().saturating_sub(60)..].join("\n"));
                }
            }
        }
    }
}

fn collect(from: impl std::io::Read + Send + 'static, to: &Arc<Mutex<String>>) {
    let to = Arc::clone(to);
    std::thread::spawn(move || {
        for line in BufReader::new(from).lines().map_while(Result::ok) {
            let mut printed = to.lock().expect("no test panics here");
            printed.push_str(&line);
            printed.push('\n');
        }
    });
}

/// Fetches the demo page. Returns `None` unless the response is 200.
pub fn page(url: &str) -> Option<String> {
    use std::io::{Read, Write};
    let address = url.strip_prefix("http://")?.strip_suffix('/')?;
    let address = address.parse().ok()?;
    let mut stream = std::net::TcpStream::connect_timeout(&address, Duration::from_secs(5)).ok()?;
    stream.set_read_timeout(Some(Duration::from_secs(5))).ok()?;
    stream.write_all(b"GET / HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n").ok()?;
    let mut response = String::new();
    stream.read_to_string(&mut response).ok()?;
    response.starts_with("HTTP/1.1 200").then_some(response)
}

/// Returns the node that serves the demo page.
pub fn page_node(url: &str) -> Option<String> {
    let page = page(url)?;
    let (_, rest) = page.split_once("This page comes from node ")?;
    rest.split_once('<').map(|(node, _)| node.to_owned())
}
