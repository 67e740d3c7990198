//! One machine of the lab: its boot, files, processes and optional disk.

use crate::disk::{Disk, DiskCondition};
use crate::holder::{Holder, MachineKind};
use crate::process::{self, Process};
use crate::programs::{Skip, tool};
use crate::topology;
use crate::wait;
use rustix::process::Signal;
use std::ffi::OsStr;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::atomic::{AtomicI64, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

const DEADLINE: Duration = Duration::from_secs(10);

/// A node of the lab, powered on or off. Its `/etc`, `/var/lib` and `/var/log` are overlays on the host's: writes are
/// private and survive [`crate::Lab::power_off`]. `/run` and `/dev/shm` are empty at each boot. Everything else is the
/// host's root file system, which is read-only except for the temporary directory.
#[derive(Debug)]
pub struct Node {
    name: &'static str,
    number: u8,
    files: PathBuf,
    in_user_namespace: bool,
    holder: Mutex<Option<Holder>>,
    disk: Mutex<Option<Disk>>,
    /// The links that [`Node::expose`] has made since the node booted.
    links: Mutex<Vec<PathBuf>>,
    /// Offset of the node's boot clock from the host's, in seconds.
    clock_ahead: AtomicI64,
}

impl Node {
    pub(crate) fn new(name: &'static str, number: u8, dir: &Path, in_user_namespace: bool) -> Node {
        Node {
            name,
            number,
            files: dir.join(name),
            in_user_namespace,
            holder: Mutex::default(),
            disk: Mutex::default(),
            links: Mutex::default(),
            clock_ahead: AtomicI64::new(0),
        }
    }

    pub fn name(&self) -> &'static str {
        self.name
    }

    /// Returns the node's number, starting at 1.
    pub fn number(&self) -> u8 {
        self.number
    }

    /// Returns the node's directory in the lab, which holds the logs of its daemons. The path is the same inside and
    /// outside the node.
    pub fn files(&self) -> &Path {
        &self.files
    }

    pub fn is_on(&self) -> bool {
        self.holder().is_some()
    }

    /// Returns a command that runs in all of the node's namespaces, with `/` as its working directory. The spawned
    /// process is `nsenter`, which waits for the program and does not forward signals. Use [`Node::spawn`] for daemons.
    ///
    /// # Panics
    /// If the node is off.
    pub fn command(&self, program: impl AsRef<OsStr>) -> Command {
        self.holder().as_ref().unwrap_or_else(|| panic!("{} is off", self.name)).command(program)
    }

    /// Runs a command to completion. Returns its stdout, or its stderr as the error.
    pub fn run(&self, program: &str, arguments: &[&str]) -> Result<String, Skip> {
        crate::programs::run(self.command(program).args(arguments))
    }

    /// Writes a file inside the node, creating parent directories as needed.
    pub fn write(&self, path: &str, content: &str) -> Result<(), Skip> {
        use std::io::Write;
        let failed = |error: std::io::Error| Skip(format!("{path} on {}: {error}", self.name));
        if let Some(dir) = Path::new(path).parent().and_then(Path::to_str) {
            self.run("mkdir", &["-p", dir])?;
        }
        let mut tee =
            self.command("tee").arg(path).stdin(Stdio::piped()).stdout(Stdio::null()).spawn().map_err(failed)?;
        tee.stdin.take().expect("piped").write_all(content.as_bytes()).map_err(failed)?;
        let status = tee.wait().map_err(failed)?;
        if status.success() { Ok(()) } else { Err(Skip(format!("{path} on {} cannot be written", self.name))) }
    }

    /// Starts a daemon as a child of the node's pid 1. Its output is appended to [`Node::log`].
    ///
    /// # Panics
    /// If the program cannot be started.
    pub fn spawn(&self, log: &str, command: &[&str]) -> Process {
        let tool = tool().expect("there is a lab, so there is its program");
        let output = self
            .command(tool)
            .arg("spawn")
            .arg(self.log(log))
            .args(command)
            .stdin(Stdio::null())
            .output()
            .expect("nsenter runs");
        let stdout = String::from_utf8_lossy(&output.stdout);
        let pid_inside: u32 = stdout.trim().parse().unwrap_or_else(|_| {
            panic!("{}: {command:?}: {}", self.name, String::from_utf8_lossy(&output.stderr).trim());
        });
        wait::until("a spawned process is seen", DEADLINE, || {
            // The parent resumes during `execve`, a moment before the new program has its name and arguments.
            let is_spawned = |process: &Process| process.pid_inside == pid_inside && !process.arguments.is_empty();
            let found = self.processes().into_iter().find(is_spawned);
            // It may have exited already; its log says why.
            found.or_else(|| {
                (!self.is_alive(pid_inside)).then(|| Process {
                    pid: 0,
                    pid_inside,
                    name: String::new(),
                    arguments: Vec::new(),
                })
            })
        })
    }

    fn is_alive(&self, pid_inside: u32) -> bool {
        self.run("test", &["-d", &format!("/proc/{pid_inside}")]).is_ok()
    }

    /// Returns the path of a daemon's log file.
    pub fn log(&self, log: &str) -> PathBuf {
        self.files.join(format!("{log}.log"))
    }

    /// Returns all of the node's processes except pid 1; empty if the node is off.
    pub fn processes(&self) -> Vec<Process> {
        self.pid().map(process::in_namespace_of).unwrap_or_default()
    }

    /// Sends `signal` to the processes that match `filter`, and returns them.
    pub fn signal(&self, signal: Signal, filter: impl Fn(&Process) -> bool) -> Vec<Process> {
        let matching: Vec<Process> = self.processes().into_iter().filter(filter).collect();
        for process in &matching {
            process.signal(signal);
        }
        matching
    }

    /// Kills the processes that match `filter` as if at the same instant: all are stopped first, so that none sees
    /// another die.
    pub fn kill_at_once(&self, filter: impl Fn(&Process) -> bool) {
        let matching = self.signal(Signal::STOP, filter);
        for process in &matching {
            process.signal(Signal::KILL);
        }
    }

    /// Returns the host pid of the node's pid 1, or `None` if the node is off.
    pub fn pid(&self) -> Option<u32> {
        self.holder().as_ref().map(Holder::pid)
    }

    /// Makes `link` a symbolic link to `path` inside the node, until the node is powered off. The link names the node
    /// by its pid, so it must not outlive it: the pid's next owner may be a node of another cluster.
    pub fn expose(&self, path: &str, link: &Path) -> Result<(), Skip> {
        let pid = self.pid().ok_or_else(|| Skip(format!("{} is off", self.name)))?;
        let _ = std::fs::remove_file(link);
        std::os::unix::fs::symlink(format!("/proc/{pid}/root{path}"), link)
            .map_err(|error| Skip(format!("{}: {error}", link.display())))?;
        self.links().push(link.to_owned());
        Ok(())
    }

    /// Mounts a private disk at `mount_point`, now and after every later boot. Requires root.
    pub fn add_disk(&self, mount_point: &str) -> Result<(), Skip> {
        *self.disk() = Some(Disk::create(&self.files, mount_point)?);
        self.mount_disk()
    }

    /// Sets the condition of the node's private disk.
    ///
    /// # Panics
    /// If the node has no private disk.
    pub fn set_disk(&self, condition: DiskCondition) -> Result<(), Skip> {
        self.disk().as_mut().unwrap_or_else(|| panic!("{} has no disk of its own", self.name)).set(condition)
    }

    /// Sets the offset of the node's boot clock from the host's, effective from its next boot (`time_namespaces(7)`).
    /// The offset may be negative. Requires root.
    pub fn set_clock_ahead(&self, seconds: i64) {
        self.clock_ahead.store(seconds, Ordering::Relaxed);
    }

    fn mount_disk(&self) -> Result<(), Skip> {
        let Some((image, mount_point)) =
            self.disk().as_ref().map(|disk| (disk.image.clone(), disk.mount_point.clone()))
        else {
            return Ok(());
        };
        self.run("mkdir", &["-p", &mount_point])?;
        crate::programs::run(self.command("mount").args(["-o", "loop"]).arg(image).arg(mount_point)).map(drop)
    }

    fn disk(&self) -> MutexGuard<'_, Option<Disk>> {
        self.disk.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn links(&self) -> MutexGuard<'_, Vec<PathBuf>> {
        self.links.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn holder(&self) -> MutexGuard<'_, Option<Holder>> {
        self.holder.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Creates the node's namespaces and connects it to the switch.
    pub(crate) fn start(&self, switch: &Holder) -> Result<(), Skip> {
        std::fs::create_dir_all(&self.files).map_err(|error| Skip(error.to_string()))?;
        let files = self.files.to_str().ok_or_else(|| Skip("the temporary folder's name is no text".to_owned()))?;
        let kind = MachineKind::Node { clock_ahead: self.clock_ahead.load(Ordering::Relaxed) };
        let holder = Holder::start(kind, self.in_user_namespace, Some(switch), &["node", self.name, files])?;
        let eth1 = format!("02:00:00:00:4e:{:02x}", self.number);
        let eth0 = topology::client_mac(self.number);
        switch.ip(&format!(
            "{}{}",
            topology::veth_commands("c", self.name, "eth0", &eth0, holder.pid()),
            topology::veth_commands("h", self.name, "eth1", &eth1, holder.pid()),
        ))?;
        holder.ip(&topology::node_commands(self.number))?;
        *self.holder() = Some(holder);
        self.mount_disk()
    }

    pub(crate) fn kill(&self) {
        for link in self.links().drain(..) {
            let _ = std::fs::remove_file(link);
        }
        if let Some(mut holder) = self.holder().take() {
            holder.kill();
        }
    }

    /// Releases the private disk when the lab is torn down.
    pub(crate) fn remove_disk(&self) {
        drop(self.disk().take());
    }
}
