//! A fake systemd for tests. It serves the calls that this crate makes on a private bus, and runs real processes, in
//! real cgroups where available. Its files are in a temporary directory. Needs `dbus-daemon`, and `setpriv` from
//! util-linux.
//!
//! It has no dependencies, no timeouts and only one kind of service, which is active as soon as it is started.

mod calls;
mod processes;

use calls::Manager;
use std::fs;
use std::io::{BufRead, BufReader};
use std::path::{Path, PathBuf};
use std::process::{Child, Stdio};
use std::sync::mpsc;
use tempfile::TempDir;

/// A running fake systemd. It stops when this is dropped or the test process exits.
pub struct FakeSystemd {
    /// The value for DBUS_SYSTEM_BUS_ADDRESS.
    pub address: String,
    root: TempDir,
    has_cgroups: bool,
    bus_pid: u32,
    /// Dropping this stops the fake.
    _running: tokio::sync::oneshot::Sender<()>,
}

impl FakeSystemd {
    /// Starts the fake and waits until it is ready.
    pub fn start() -> FakeSystemd {
        let root = TempDir::new().expect("a folder can be made");
        for directory in UNIT_PATH {
            fs::create_dir_all(root.path().join(directory)).expect("the folder can be written");
        }
        let (root_path, (ready, address)) = (root.path().to_owned(), mpsc::channel());
        let (running, shutdown) = tokio::sync::oneshot::channel();
        // This thread spawns all processes, and they die with it.
        std::thread::spawn(move || {
            let mut daemon = start_bus(&root_path);
            let bus_pid = daemon.id();
            let output = daemon.stdout.take().expect("it was asked to be a pipe");
            let mut address = String::new();
            BufReader::new(output).read_line(&mut address).expect("the bus says its address");
            let address = address.trim().to_owned();
            let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().expect("a runtime");
            runtime.block_on(async {
                let manager = Manager::connect(&address, &root_path).await;
                ready.send((address, manager.has_cgroups(), bus_pid)).expect("the test waits for it");
                manager.serve(shutdown).await;
            });
            drop((daemon.kill(), daemon.wait()));
        });
        let (address, has_cgroups, bus_pid) = address.recv().expect("the stand-in starts");
        FakeSystemd { address, root, has_cgroups, bus_pid, _running: running }
    }

    /// Writes the unit file of a service that runs a shell command. `command` may be followed by more lines.
    pub fn define(&self, service: &str, command: &str) {
        let text = format!("[Service]\nExecStart={command}\n");
        fs::write(self.root.path().join(PACKAGE_UNITS).join(service), text).expect("the folder can be written");
    }

    /// Like `systemctl enable`.
    pub fn enable(&self, service: &str) {
        let directory = self.root.path().join(WANTS_DIRECTORY);
        fs::create_dir_all(&directory).expect("the folder can be written");
        let file = self.root.path().join(PACKAGE_UNITS).join(service);
        std::os::unix::fs::symlink(file, directory.join(service)).expect("the folder can be written");
    }

    pub fn is_enabled(&self, service: &str) -> bool {
        self.root.path().join(WANTS_DIRECTORY).join(service).symlink_metadata().is_ok()
    }

    /// Makes further requests to start or stop the service fail with "access denied".
    pub fn forbid(&self, service: &str) {
        let directory = self.root.path().join(FORBIDDEN);
        let written = fs::create_dir_all(&directory).and_then(|()| fs::write(directory.join(service), ""));
        written.expect("the folder can be written");
    }

    /// Like `systemctl mask`.
    pub fn mask(&self, service: &str) {
        let path = self.root.path().join(ADMIN_UNITS).join(service);
        std::os::unix::fs::symlink("/dev/null", path).expect("the folder can be written");
    }

    /// Returns true if services run in cgroups, as they do on most machines.
    pub fn has_cgroups(&self) -> bool {
        self.has_cgroups
    }

    /// Returns the PID of the bus daemon, for tests that make it hang.
    pub fn bus_pid(&self) -> i32 {
        self.bus_pid.cast_signed()
    }

    /// Returns the directory that stands for `/`. It holds the unit files and the runtime directory.
    pub fn root(&self) -> &Path {
        self.root.path()
    }
}

/// A unit file key that only the fake knows: it cancels the service's stop jobs.
pub const CANNOT_STOP: &str = "X-CannotStop";

/// Directory with one file for each service that may not be started or stopped.
const FORBIDDEN: &str = "forbidden";

/// Directory with the links to services that start at boot.
const WANTS_DIRECTORY: &str = "etc/systemd/system/multi-user.target.wants";
const ADMIN_UNITS: &str = "etc/systemd/system";
const RUNTIME_UNITS: &str = "run/systemd/system";
const PACKAGE_UNITS: &str = "usr/lib/systemd/system";
/// The unit search path. The first unit file found wins; drop-ins apply from all directories.
const UNIT_PATH: [&str; 3] = [ADMIN_UNITS, RUNTIME_UNITS, PACKAGE_UNITS];

fn start_bus(directory: &Path) -> Child {
    let settings: PathBuf = directory.join("bus.conf");
    let text = format!(
        "<busconfig><type>session</type><listen>unix:dir={}</listen><auth>EXTERNAL</auth><policy context=\"default\">\
         <allow user=\"*\"/><allow own=\"*\"/><allow send_destination=\"*\" eavesdrop=\"true\"/>\
         <allow eavesdrop=\"true\"/></policy></busconfig>",
        directory.display()
    );
    fs::write(&settings, text).expect("the folder can be written");
    let mut command = processes::thread_bound_command("dbus-daemon");
    command.arg("--nofork").arg("--print-address=1").arg(format!("--config-file={}", settings.display()));
    command.stdout(Stdio::piped()).spawn().expect("dbus-daemon is installed")
}
