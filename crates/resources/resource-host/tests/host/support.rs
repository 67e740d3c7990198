//! Test harness that drives a resource host as its service would, with a real process, real sockets and real
//! applications.

pub use crate::processes::*;
use bytes::Bytes;
use host_proto::host::{
    Controlled, CutLease, Described, Finish, Finished, FromHost, Hello, Maintain, Peers, Property, Start, Stop,
    Terminate, ToHost,
};
use host_proto::host::{from_host, to_host};
use model::{BootTime, Epoch, GroupId, Guid, Incarnation, NodeId, ResourceId, Value};
use proto::log::{ResourceReport, resource_report::Status};
use resource_host::launch::{LeaseSender, launch_program};
use resource_host::released::{self, SignedReleased};
use resource_host::wire::{FrameReader, write_message};
use rustix::process::{Pid, Signal, kill_process};
use std::collections::BTreeSet;
use std::fs;
use std::net::{SocketAddr, UdpSocket};
use std::path::{Path, PathBuf};
use std::process::Child;
use std::time::Duration;
use tempfile::TempDir;
use tokio::net::UnixStream;
use tokio::net::unix::{OwnedReadHalf, OwnedWriteHalf};

/// Timeout for every wait. It is generous, so only a failing test reaches it.
pub const TEST_TIMEOUT: Duration = Duration::from_secs(20);
const PROGRAM: &str = env!("CARGO_BIN_EXE_host-under-test");
const SEED: [u8; 32] = [7; 32];
pub const NODE: NodeId = NodeId(2);

/// Waits for a condition.
#[track_caller]
pub fn eventually(what: &str, mut condition: impl FnMut() -> bool) {
    let met = lab::wait::within(TEST_TIMEOUT, || condition().then_some(()));
    assert!(met.is_some(), "gave up waiting: {what}");
}

/// Returns `None`, and skips the test, if cgroups are unavailable.
pub fn cgroups_or_skip() -> Option<()> {
    let skip = |error| lab::skip(format!("run it as root, on a machine with control groups of version 2 ({error})"));
    resource_host::check_cgroups().map_err(skip).ok()
}

pub fn resource(number: u8) -> ResourceId {
    ResourceId(Guid([number; 16]))
}

pub fn group(number: u8) -> GroupId {
    GroupId(Guid([0x60 | number; 16]))
}

/// A node's state directory, and the peer socket that receives its release messages.
pub struct Node {
    pub dir: TempDir,
    pub peer: UdpSocket,
    pub incarnation: Incarnation,
}

impl Node {
    pub fn new() -> Node {
        let peer = UdpSocket::bind("127.0.0.1:0").unwrap();
        peer.set_read_timeout(Some(TEST_TIMEOUT)).unwrap();
        // Unique for each node, so that a stray process of another test is never mistaken for ours.
        let incarnation =
            Incarnation(u64::from(peer.local_addr().unwrap().port()) << 32 | u64::from(std::process::id()));
        Node { dir: TempDir::new().unwrap(), peer, incarnation }
    }

    pub fn path(&self) -> PathBuf {
        fs::canonicalize(self.dir.path()).unwrap()
    }

    pub fn file(&self, name: &str) -> PathBuf {
        self.path().join(name)
    }

    pub fn text(&self, name: &str) -> String {
        fs::read_to_string(self.file(name)).unwrap_or_default()
    }

    /// Waits for a file that contains a number, such as a pid written by an application, and returns it.
    #[track_caller]
    pub fn number(&self, name: &str) -> i32 {
        eventually(name, || self.text(name).ends_with('\n'));
        self.text(name).trim().parse().unwrap()
    }

    /// Receives the next release message and verifies its signature. Returns it with the sender's address.
    #[track_caller]
    pub fn released(&self) -> (SignedReleased, SocketAddr) {
        let mut buffer = vec![0; 70_000];
        let (length, from) = self.peer.recv_from(&mut buffer).expect("a host lets go in time");
        let signed = released::decode(&buffer[..length]).unwrap();
        assert!(signed.verify(&released::public_key(&SEED).unwrap()), "the signature is right");
        assert_eq!(signed.released.node, NODE);
        assert_eq!(signed.released.incarnation, self.incarnation);
        (signed, from)
    }

    /// Returns the processes that have this node's marker in their environment.
    pub fn processes(&self) -> Vec<i32> {
        let marker = format!("QUORATE_NODE_DIR={}", self.path().display());
        all_pids().into_iter().filter(|pid| environment(*pid).contains(&marker)).collect()
    }

    #[track_caller]
    pub fn expect_nothing_left(&self) {
        eventually("nothing is left", || self.processes().is_empty());
    }

    #[track_caller]
    pub fn expect_nothing_left_but(&self, host: i32) {
        eventually("nothing is left but the host", || self.processes() == [host]);
    }

    /// Waits until only the host, the guard and idle subreapers are left.
    #[track_caller]
    pub fn expect_only_host_and_guard(&self, host: i32) {
        let guard = self.guard();
        let is_idle = |pid: i32| is_subreaper(pid) && children(pid).is_empty();
        eventually("only host and guard are left", || {
            self.processes().iter().all(|pid| [host, guard].contains(pid) || is_idle(*pid))
        });
    }

    /// Returns the subreapers and the fork server, which is started before them.
    pub fn subreapers(&self) -> BTreeSet<i32> {
        let named: BTreeSet<i32> = self.processes().into_iter().filter(|pid| is_subreaper(*pid)).collect();
        // A newly forked child looks like its subreaper until it calls `exec`.
        let is_forked_child = |pid: &i32| parent(*pid).is_none_or(|parent| named.contains(&parent));
        named.iter().copied().filter(|pid| !is_forked_child(pid)).collect()
    }

    /// Returns the subreaper of the only running program.
    pub fn busy_subreaper(&self) -> i32 {
        self.subreapers().into_iter().find(|pid| !children(*pid).is_empty()).unwrap()
    }

    /// Stops the guard until the result is dropped. In that time only the host can kill anything, and it is not killed
    /// for being slow.
    #[must_use]
    pub fn freeze_guard(&self) -> Frozen {
        let guard = self.guard();
        signal(guard, Signal::STOP);
        Frozen(guard)
    }

    /// Waits until exactly one guard is running, and returns its pid.
    #[track_caller]
    pub fn guard(&self) -> i32 {
        let is_guard = |pid: &i32| arguments(*pid).get(1).is_some_and(|argument| argument == "resource-guard");
        let mut found = Vec::new();
        eventually("a guard runs", || {
            found = self.processes().into_iter().filter(is_guard).collect();
            found.len() == 1
        });
        found[0]
    }
}

impl Drop for Node {
    /// Cleans up, so that even a failed test leaves nothing behind.
    fn drop(&mut self) {
        let _ = resource_host::leftovers::clean_up(self.dir.path());
    }
}

/// Resumes a stopped process when dropped.
pub struct Frozen(i32);

impl Drop for Frozen {
    fn drop(&mut self) {
        let _ = kill_process(Pid::from_raw(self.0).unwrap(), Signal::CONT);
    }
}

/// Builds a start message with the default timeouts.
pub fn start(number: u8, attempt: u64, type_name: &str, properties: &[(&str, Value)]) -> Start {
    let properties = properties
        .iter()
        .map(|(name, value)| Property { name: (*name).to_owned(), value: Some(value_to_wire(value)) })
        .collect();
    Start {
        resource: Bytes::copy_from_slice(&resource(number).0.0),
        name: format!("resource {number}"),
        type_name: type_name.to_owned(),
        group: Bytes::copy_from_slice(&group(1).0.0),
        group_name: "Web".to_owned(),
        epoch: 5,
        attempt,
        properties,
        looks_alive_ms: 5_000,
        is_alive_ms: 60_000,
        pending_timeout_ms: 180_000,
        deadlock_timeout_ms: 300_000,
        separate_monitor: false,
        implementation: String::new(),
        network_names: None,
        checkpoints: Vec::new(),
        continues: false,
        freezable: true,
        ..Start::default()
    }
}

/// Delays health checks beyond the end of the test, so that only a notification can reveal a failure.
pub fn without_health_checks(start: Start) -> Start {
    Start { looks_alive_ms: 3_600_000, is_alive_ms: 3_600_000, ..start }
}

fn value_to_wire(value: &Value) -> proto::log::Value {
    use proto::log::value::Value as Wire;
    let value = match value {
        Value::Sz(text) => Wire::Sz(text.clone()),
        Value::Dword(number) => Wire::Dword(*number),
        Value::MultiSz(items) => Wire::MultiSz(proto::log::MultiSz { items: items.clone() }),
        other => panic!("no test uses {other:?}"),
    };
    proto::log::Value { value: Some(value) }
}

pub fn text(value: impl Into<String>) -> Value {
    Value::Sz(value.into())
}

/// Builds a Generic Application that runs a shell script. `$D` is the state directory.
pub fn shell(node: &Node, number: u8, attempt: u64, script: &str) -> Start {
    let path = node.file(&format!("application-{number}-{attempt}.sh"));
    fs::write(&path, format!("D='{}'\n{script}\n", node.path().display())).unwrap();
    application(number, attempt, &format!("/bin/sh '{}'", path.display()))
}

pub fn application(number: u8, attempt: u64, command_line: &str) -> Start {
    start(number, attempt, "Generic Application", &[("CommandLine", text(command_line))])
}

pub fn with_property(mut start: Start, name: &str, value: Value) -> Start {
    start.properties.push(Property { name: name.to_owned(), value: Some(value_to_wire(&value)) });
    start
}

/// The service's side of one host.
pub struct Host {
    /// `None` after `close` has handed the process to the caller.
    child: Option<Child>,
    pid: i32,
    pub reader: FrameReader<OwnedReadHalf>,
    pub writer: OwnedWriteHalf,
    pub lease: LeaseSender,
    /// Reports that were received but not consumed yet, in order.
    pub reports: Vec<ResourceReport>,
    /// Log lines, as (resource, stream number, line).
    pub lines: Vec<(Bytes, i32, String)>,
    pub finished: Option<Finished>,
    /// The shortened lease expiry that the host has confirmed.
    pub cut: Option<BootTime>,
    /// Responses to control codes.
    pub controlled: Vec<Controlled>,
    /// Descriptions that online resources have sent.
    pub described: Vec<Described>,
    pub ready: bool,
    pub is_frozen: bool,
    pub watchdog: Option<model::watchdog::WatchdogStatus>,
    pub aborted: Vec<Bytes>,
}

impl Host {
    /// Starts a host that is ready and holds a one-hour lease, so that the lease cannot expire during a test.
    pub async fn start(node: &Node) -> Host {
        Host::start_in(node, false).await
    }

    pub async fn start_in(node: &Node, without_cgroups: bool) -> Host {
        let host = Host::start_without_lease(node, without_cgroups).await;
        host.lease_ms(3_600_000);
        host
    }

    pub async fn start_without_lease(node: &Node, without_cgroups: bool) -> Host {
        Host::launch(node).handshake(node, without_cgroups).await
    }

    async fn handshake(mut self, node: &Node, without_cgroups: bool) -> Host {
        let hello = Hello { without_cgroups, ..self.hello(node) };
        self.send(to_host::Message::Hello(hello)).await;
        while !self.ready {
            assert!(self.receive().await, "the host went away");
        }
        self
    }

    /// Starts a host, without a lease, that finds systemd on this bus.
    pub async fn start_with_systemd(node: &Node, bus: &str) -> Host {
        Host::start_with_env(node, "DBUS_SYSTEM_BUS_ADDRESS", bus).await
    }

    /// Starts a host, without a lease, with this environment variable.
    pub async fn start_with_env(node: &Node, name: &str, value: &str) -> Host {
        Host::start_wrapped(node, &format!("env {name}='{value}'")).await
    }

    /// Starts a host, without a lease, through a wrapper command.
    pub async fn start_wrapped(node: &Node, command: &str) -> Host {
        let script = node.file("wrapped-host");
        lab::write_script(&script, &format!("#!/bin/sh\nexec {command} {PROGRAM} \"$@\"\n"));
        Host::launch_program(node, &script).handshake(node, false).await
    }

    /// Launches a host without sending Hello.
    pub fn launch(node: &Node) -> Host {
        Host::launch_program(node, Path::new(PROGRAM))
    }

    fn launch_program(node: &Node, program: &Path) -> Host {
        let launched = launch_program(program, node.dir.path(), node.incarnation).unwrap();
        let (reading, writer) = UnixStream::from_std(launched.socket).unwrap().into_split();
        Host {
            pid: launched.child.id() as i32,
            child: Some(launched.child),
            reader: FrameReader::new(reading),
            writer,
            lease: launched.lease,
            reports: Vec::new(),
            lines: Vec::new(),
            finished: None,
            cut: None,
            controlled: Vec::new(),
            described: Vec::new(),
            ready: false,
            is_frozen: false,
            watchdog: None,
            aborted: Vec::new(),
        }
    }

    pub fn hello(&self, node: &Node) -> Hello {
        Hello {
            node: NODE.0,
            node_name: "n2".to_owned(),
            cluster_name: "test".to_owned(),
            incarnation: node.incarnation.0,
            release_seed: Bytes::copy_from_slice(&SEED),
            peers: Some(Peers { addresses: vec![node.peer.local_addr().unwrap().to_string()] }),
            state_dir: node.path().display().to_string(),
            without_cgroups: false,
            socket: "/run/quorate/quorate.sock".to_owned(),
        }
    }

    pub fn pid(&self) -> i32 {
        self.pid
    }

    /// Closes the connection, as the death of the service would, and returns the process.
    pub fn close(mut self) -> Child {
        self.child.take().expect("it is given away once")
    }

    /// Renews the lease until `ms` from now, and returns the expiry.
    pub fn lease_ms(&self, ms: u64) -> BootTime {
        let until = resource_host::boot_now().plus_ms(ms);
        self.lease.send(until).unwrap();
        until
    }

    /// Cuts the long lease, which lets a start take any time, and renews it once more. Returns the final expiry.
    pub async fn renew_for_the_last_time(&mut self) -> BootTime {
        self.cut_lease(resource_host::boot_now().plus_ms(3_000)).await;
        let until = self.lease_ms(3_300);
        // This cut shortens nothing, but is confirmed only once the guard has the renewal too. A host frozen before
        // that would not forward it.
        self.cut_lease(until).await;
        until
    }

    /// Shortens the lease and waits for the host's confirmation.
    pub async fn cut_lease(&mut self, until: BootTime) {
        self.send(to_host::Message::CutLease(CutLease { until_ns: until.0 })).await;
        while self.cut != Some(until) {
            assert!(self.receive().await, "the host went away");
        }
    }

    pub async fn send(&mut self, message: to_host::Message) {
        write_message(&mut self.writer, &ToHost { message: Some(message) }).await.unwrap();
    }

    pub async fn send_start(&mut self, start: Start) {
        self.send(to_host::Message::Start(start)).await;
    }

    pub async fn send_stop(&mut self, number: u8, attempt: u64) {
        let resource = Bytes::copy_from_slice(&resource(number).0.0);
        self.send(to_host::Message::Stop(Stop { resource, attempt, all_nodes_are_members: true, ..Stop::default() }))
            .await;
    }

    pub async fn send_terminate(&mut self, number: u8, attempt: u64) {
        let resource = Bytes::copy_from_slice(&resource(number).0.0);
        self.send(to_host::Message::Terminate(Terminate {
            resource,
            attempt,
            all_nodes_are_members: true,
            cause: None,
        }))
        .await;
    }

    pub async fn send_maintain(&mut self, number: u8, attempt: u64, on: bool) {
        let resource = Bytes::copy_from_slice(&resource(number).0.0);
        self.send(to_host::Message::Maintain(Maintain { resource, attempt, on })).await;
    }

    pub async fn send_finish(&mut self) {
        self.send(to_host::Message::Finish(Finish {})).await;
    }

    fn store(&mut self, message: FromHost) {
        match message.message.expect("every message has one") {
            from_host::Message::Ready(_) => assert!(!std::mem::replace(&mut self.ready, true), "Ready is said once"),
            from_host::Message::Report(report) => self.reports.push(report),
            from_host::Message::Log(log) => self.lines.push((log.resource, log.stream, log.line)),
            from_host::Message::Finished(finished) => self.finished = Some(finished),
            from_host::Message::Controlled(response) => self.controlled.push(response),
            from_host::Message::Described(described) => self.described.push(described),
            from_host::Message::WatchdogSet(set) => self.watchdog = Some(proto::watchdog::status_from_wire(set.status)),
            from_host::Message::Unterminated(_) => assert!(!self.ready, "a host with leftovers is not ready"),
            from_host::Message::Frozen(_) => self.is_frozen = true,
            from_host::Message::ThawedAfterMs(_) => self.is_frozen = false,
            from_host::Message::Aborted(list) => self.aborted.extend(list.attempts.into_iter().map(|id| id.resource)),
            from_host::Message::LeaseCut(cut) => self.cut = Some(BootTime(cut.until_ns)),
        }
    }

    /// Receives and stores the next message. Returns `false` at the end of the connection.
    pub async fn receive(&mut self) -> bool {
        let next = tokio::time::timeout(TEST_TIMEOUT, self.reader.next::<FromHost>());
        match next.await.expect("the host says something in time").expect("the host speaks the protocol") {
            Some(message) => {
                self.store(message);
                true
            }
            None => false,
        }
    }

    /// Returns the next report for the resource.
    pub async fn report(&mut self, number: u8) -> ResourceReport {
        let id = Bytes::copy_from_slice(&resource(number).0.0);
        loop {
            if let Some(found) = self.reports.iter().position(|report| report.resource == id) {
                return self.reports.remove(found);
            }
            assert!(self.receive().await, "the host went away");
        }
    }

    /// Returns the next report that is not progress. Output during a start may be reported before the program's exit or
    /// together with it.
    pub async fn outcome(&mut self, number: u8) -> ResourceReport {
        loop {
            let report = self.report(number).await;
            if status(&report) != "progress" {
                return report;
            }
        }
    }

    /// Starts a resource and waits until it is online.
    pub async fn bring_online(&mut self, start: Start) {
        let number = start.resource[0];
        let attempt = start.attempt;
        self.send_start(start).await;
        let report = self.report(number).await;
        assert_eq!(status(&report), "online", "{report:?}");
        assert_eq!((report.attempt, report.epoch, report.sequence), (attempt, 5, 1));
    }

    /// Waits for the first log line that contains `part`, and returns its stream number and text.
    pub async fn line(&mut self, part: &str) -> (i32, String) {
        loop {
            if let Some((_, stream, line)) = self.lines.iter().find(|(_, _, line)| line.contains(part)) {
                return (*stream, line.clone());
            }
            assert!(self.receive().await, "the host went away");
        }
    }

    /// Waits for Finished, and returns its release message.
    pub async fn release_message(&mut self) -> SignedReleased {
        while self.finished.is_none() {
            assert!(self.receive().await, "the host went away without a last word");
        }
        released::from_message(self.finished.take().unwrap().released.unwrap()).unwrap()
    }

    /// Kills the host process and reaps it.
    pub fn kill(&mut self) {
        let child = self.child.as_mut().expect("it was not given away");
        child.kill().unwrap();
        child.wait().unwrap();
    }

    /// Waits until the host exits, and checks whether it succeeded.
    #[track_caller]
    pub fn expect_exit(&mut self, success: bool) {
        let mut status = None;
        eventually("the host exits", || {
            status = self.child.as_mut().expect("it was not given away").try_wait().unwrap();
            status.is_some()
        });
        assert_eq!(status.unwrap().success(), success);
    }
}

impl Drop for Host {
    fn drop(&mut self) {
        if let Some(child) = &mut self.child {
            let _ = child.kill();
            let _ = child.wait();
        }
    }
}

/// Returns a report's status as a short string.
pub fn status(report: &ResourceReport) -> &'static str {
    match report.status.as_ref().expect("every report has a status") {
        Status::Progress(_) => "progress",
        Status::Online(_) => "online",
        Status::Offline(_) => "offline",
        Status::Aborted(_) => "aborted",
        Status::HandedOver(_) => "handed over",
        Status::Failed(true) => "failed, gone",
        Status::Failed(false) => "failed",
        Status::Gone(_) => "gone",
        Status::Locked(true) => "locked",
        Status::Locked(false) => "unlocked",
        Status::Health(true) => "healthy",
        Status::Health(false) => "unhealthy",
        Status::Saved(_) => "saved",
    }
}

pub fn groups(pairs: &[(u8, u64)]) -> Vec<(GroupId, Epoch)> {
    pairs.iter().map(|(number, epoch)| (group(*number), Epoch(*epoch))).collect()
}
