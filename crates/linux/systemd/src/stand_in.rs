//! A systemd for tests: it serves what this crate asks, on a bus of its own, and runs real processes, in real control groups where the machine has
//! them. Its files are in a folder of its own. Needs `dbus-daemon`, and `setpriv` of util-linux.
//!
//! It has no dependencies, no timeouts and one kind of service, which runs as soon as it is started.

mod calls;
mod processes;

use calls::Manager;
use std::fs;
use std::io::{BufRead, BufReader};
use std::path::{Path, PathBuf};
use std::process::{Child, Stdio};
use std::sync::mpsc;
use tempfile::TempDir;

/// It ends with this, and with the process that started it.
pub struct StandIn {
    /// For DBUS_SYSTEM_BUS_ADDRESS.
    pub address: String,
    root: TempDir,
    has_groups: bool,
    bus_process: u32,
    /// Dropped to end it.
    _running: tokio::sync::oneshot::Sender<()>,
}

impl StandIn {
    /// Ready when this returns.
    pub fn start() -> StandIn {
        let root = TempDir::new().expect("a folder can be made");
        for directory in DIRECTORIES {
            fs::create_dir_all(root.path().join(directory)).expect("the folder can be written");
        }
        let (folder, (told, address)) = (root.path().to_owned(), mpsc::channel());
        let (running, ended) = tokio::sync::oneshot::channel();
        // All processes are started by this thread, and end with it.
        std::thread::spawn(move || {
            let mut daemon = start_bus(&folder);
            let bus_process = daemon.id();
            let output = daemon.stdout.take().expect("it was asked to be a pipe");
            let mut address = String::new();
            BufReader::new(output).read_line(&mut address).expect("the bus says its address");
            let address = address.trim().to_owned();
            let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().expect("a runtime");
            runtime.block_on(async {
                let manager = Manager::connect(&address, &folder).await;
                told.send((address, manager.has_groups(), bus_process)).expect("the test waits for it");
                manager.serve(ended).await;
            });
            drop((daemon.kill(), daemon.wait()));
        });
        let (address, has_groups, bus_process) = address.recv().expect("the stand-in starts");
        StandIn { address, root, has_groups, bus_process, _running: running }
    }

    /// Makes the file of a service that runs a command of the shell; more lines may follow that.
    pub fn define(&self, service: &str, command: &str) {
        let text = format!("[Service]\nExecStart={command}\n");
        fs::write(self.root.path().join(OF_PACKAGES).join(service), text).expect("the folder can be written");
    }

    /// As `systemctl enable`.
    pub fn enable(&self, service: &str) {
        let folder = self.root.path().join(WANTED);
        fs::create_dir_all(&folder).expect("the folder can be written");
        let file = self.root.path().join(OF_PACKAGES).join(service);
        std::os::unix::fs::symlink(file, folder.join(service)).expect("the folder can be written");
    }

    pub fn is_enabled(&self, service: &str) -> bool {
        self.root.path().join(WANTED).join(service).symlink_metadata().is_ok()
    }

    /// It may not be started or stopped from now on.
    pub fn forbid(&self, service: &str) {
        let folder = self.root.path().join(FORBIDDEN);
        let written = fs::create_dir_all(&folder).and_then(|()| fs::write(folder.join(service), ""));
        written.expect("the folder can be written");
    }

    /// As `systemctl mask`.
    pub fn mask(&self, service: &str) {
        let path = self.root.path().join(OF_ADMINISTRATORS).join(service);
        std::os::unix::fs::symlink("/dev/null", path).expect("the folder can be written");
    }

    /// Whether its services run in control groups, as on most machines.
    pub fn has_groups(&self) -> bool {
        self.has_groups
    }

    /// For tests in which it hangs.
    pub fn bus_process(&self) -> i32 {
        self.bus_process.cast_signed()
    }

    /// All that systemd reads and that lasts as long as a boot is below it.
    pub fn root(&self) -> &Path {
        self.root.path()
    }
}

/// A key of a service's file that systemd does not know: its stop is cancelled.
pub const CANNOT_STOP: &str = "X-CannotStop";

/// Below it lie the names of services that may not be started or stopped.
const FORBIDDEN: &str = "forbidden";

/// What the machine starts when it boots.
const WANTED: &str = "etc/systemd/system/multi-user.target.wants";
const OF_ADMINISTRATORS: &str = "etc/systemd/system";
const OF_THIS_BOOT: &str = "run/systemd/system";
const OF_PACKAGES: &str = "usr/lib/systemd/system";
/// The first that has a file of a unit counts; drop-ins count from all.
const DIRECTORIES: [&str; 3] = [OF_ADMINISTRATORS, OF_THIS_BOOT, OF_PACKAGES];

fn start_bus(folder: &Path) -> Child {
    let settings: PathBuf = folder.join("bus.conf");
    let text = format!(
        "<busconfig><type>session</type><listen>unix:dir={}</listen><auth>EXTERNAL</auth><policy context=\"default\">\
         <allow user=\"*\"/><allow own=\"*\"/><allow send_destination=\"*\" eavesdrop=\"true\"/>\
         <allow eavesdrop=\"true\"/></policy></busconfig>",
        folder.display()
    );
    fs::write(&settings, text).expect("the folder can be written");
    let mut command = processes::ending_with_this_thread("dbus-daemon");
    command.arg("--nofork").arg("--print-address=1").arg(format!("--config-file={}", settings.display()));
    command.stdout(Stdio::piped()).spawn().expect("dbus-daemon is installed")
}
