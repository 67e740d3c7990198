//! Child processes of a test. Each is this test binary, run again in a role and driven by one command per line on
//! stdin.

use std::io::{BufRead, BufReader, Write};
use std::process::{Child, ChildStdin, Command, Stdio};
use std::sync::mpsc::{Receiver, RecvTimeoutError, channel};
use std::time::{Duration, Instant};

/// Environment variable that selects the role of a child process.
pub const ROLE: &str = "GATE_TEST_ROLE";
/// Prefix that distinguishes replies from the output of the test harness.
const REPLY_PREFIX: &str = "@ ";
/// Timeout for every wait, far longer than anything here should take.
const DEADLINE: Duration = Duration::from_secs(20);

pub struct Actor {
    child: Child,
    stdin: ChildStdin,
    replies: Receiver<String>,
}

impl Actor {
    pub fn start(role: &str) -> Actor {
        Actor::spawn(role, Command::new(std::env::current_exe().expect("this program has a path")))
    }

    /// Starts the role in its own network namespace.
    pub fn start_in_new_netns(role: &str) -> Actor {
        Actor::start_with_unshare(role, "-n")
    }

    /// Starts an owner that has no privileges in this network namespace.
    pub fn start_unprivileged() -> Actor {
        Actor::start_with_unshare("owner", "-U")
    }

    /// Starts an owner that is root only in its own user and network namespace: it can create nftables tables, but
    /// cannot load eBPF programs.
    pub fn start_in_user_namespace() -> Actor {
        Actor::start_with_unshare("owner", "-Urn")
    }

    /// Starts an owner whose boot clock is a day ahead of the kernel's. Returns `None` if no time namespace can be
    /// created.
    pub fn start_in_time_namespace() -> Option<Actor> {
        const FLAGS: &str = "--time --fork --boottime 86400";
        let possible = Command::new("unshare").args(FLAGS.split(' ')).arg("true").output();
        possible.is_ok_and(|output| output.status.success()).then(|| Actor::start_with_unshare("owner", FLAGS))
    }

    /// Starts the role under unshare(1) with these flags.
    fn start_with_unshare(role: &str, flags: &str) -> Actor {
        let mut command = Command::new("unshare");
        command.args(flags.split(' ')).arg(std::env::current_exe().expect("this program has a path"));
        Actor::spawn(role, command)
    }

    fn spawn(role: &str, mut command: Command) -> Actor {
        let mut child = command
            .args(["role", "--exact", "--nocapture", "--test-threads=1"])
            .env(ROLE, role)
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()
            .expect("the role starts");
        let stdin = child.stdin.take().expect("a pipe");
        let stdout = BufReader::new(child.stdout.take().expect("a pipe"));
        let (sender, replies) = channel();
        std::thread::spawn(move || {
            for line in stdout.lines().map_while(Result::ok) {
                if let Some(reply) = line.strip_prefix(REPLY_PREFIX)
                    && sender.send(reply.to_string()).is_err()
                {
                    break;
                }
            }
        });
        let mut actor = Actor { child, stdin, replies };
        assert_eq!(actor.receive(), "ready", "the role {role}");
        actor
    }

    pub fn pid(&self) -> u32 {
        self.child.id()
    }

    /// Sends a command and returns the reply.
    pub fn call(&mut self, line: &str) -> String {
        self.send(line);
        self.receive()
    }

    pub fn send(&mut self, line: &str) {
        writeln!(self.stdin, "{line}").expect("the role listens");
    }

    pub fn receive(&mut self) -> String {
        match self.replies.recv_timeout(DEADLINE) {
            Ok(reply) => reply,
            Err(RecvTimeoutError::Timeout) => panic!("no answer within {DEADLINE:?}"),
            Err(RecvTimeoutError::Disconnected) => panic!("the role ended"),
        }
    }

    pub fn signal(&self, signal: rustix::process::Signal) {
        let pid = rustix::process::Pid::from_raw(self.pid() as i32).expect("a pid");
        rustix::process::kill_process(pid, signal).expect("the role is there");
    }

    /// Returns whether `/proc` reports the process as stopped.
    pub fn is_stopped(&self) -> bool {
        let stat = std::fs::read_to_string(format!("/proc/{}/stat", self.pid())).expect("the role is there");
        stat.rsplit(") ").next().is_some_and(|fields| fields.starts_with('T'))
    }

    pub fn kill(&mut self) {
        self.child.kill().expect("the role can be killed");
        self.child.wait().expect("the role ended");
    }
}

impl Drop for Actor {
    fn drop(&mut self) {
        // Leave no process behind, however the test ended.
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

/// Main loop of a role: replies to each command with the result of `handler`, until the test ends.
pub fn serve(mut handler: impl FnMut(&str, &str) -> String) {
    println!("\n{REPLY_PREFIX}ready");
    for line in std::io::stdin().lines() {
        let Ok(line) = line else { return };
        let (verb, args) = line.split_once(' ').unwrap_or((&line, ""));
        println!("\n{REPLY_PREFIX}{}", handler(verb, args));
    }
}

/// Waits until `condition` holds.
pub fn wait_until(description: &str, mut condition: impl FnMut() -> bool) {
    let started_at = Instant::now();
    while !condition() {
        assert!(started_at.elapsed() < DEADLINE, "not within {DEADLINE:?}: {description}");
        std::thread::sleep(Duration::from_millis(1));
    }
}
