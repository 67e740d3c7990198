//! Everything that an entry point may use: the parameters of its attempt, the host's capabilities, and the reporter for
//! logs and status.
//!
//! The submodules define one interface per capability. The resource host implements them.

pub mod address;
pub mod disk;
pub mod dns_names;
pub mod environment;
pub mod probe;
pub mod process;
pub mod resource_limit;
pub mod shared_program;
pub(crate) mod signal;
pub mod start_progress;
pub(crate) mod status_update;
pub mod system_service;

use crate::config_error::ConfigError;
use address::Addresses;
use disk::Disks;
use start_progress::StartProgress;
use status_update::StatusUpdate;

use crate::{Call, Failure};
use dns_names::Names;
use model::{Incarnation, NodeId, ResourceId};
use probe::Probes;
use process::{LineReceiver, Process, ProcessCommand, Processes, RunResult, Stream};
use resource_schema::{NetworkNames, Start};
use shared_program::{SharedProgram, SharedProgramSpec};
use std::cell::RefCell;
use std::path::{Path, PathBuf};
use std::rc::{Rc, Weak};
use std::time::Duration;
use system_service::SystemServices;

/// Interval at which progress is reported while waiting for something to stop.
const STOP_PROGRESS_INTERVAL: Duration = Duration::from_secs(10);

/// Identity of the node that the host runs on.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct NodeIdentity {
    pub id: NodeId,
    pub name: String,
    pub cluster_name: String,
    pub incarnation: Incarnation,
    /// The node's state directory, as an absolute path.
    pub state_dir: PathBuf,
    /// The service's client socket.
    pub socket: PathBuf,
}

/// See [`Context::resource_directory`].
pub fn resource_directory(state_dir: &Path, resource: ResourceId) -> PathBuf {
    state_dir.join(RESOURCES_DIR).join(resource.to_string())
}

/// Subdirectory of the state directory with the private directory of each resource.
pub const RESOURCES_DIR: &str = "resources";

/// Receives a type's reports about an attempt.
pub trait Reporter {
    /// Reports that a pending call is making progress.
    fn progress(&self);
    /// Writes a line to the cluster's log.
    fn log(&self, stream: Stream, line: &str);
    /// Sets the status text that the cluster shows next to the state once the resource is online.
    fn set_status(&self, text: &str);
    /// Updates the status of a resource that is online or about to be.
    fn update_status(&self, status: &StatusUpdate);
    /// Reports that something had to be killed while the resource was taken offline, and why.
    fn report_forced_stop(&self, why: &str);
    /// Reports that another node has the attempt's complete state, and will resume it once this one is offline.
    fn report_handed_over(&self);
    /// Locks or unlocks the resource against requests. A lock lasts until it is lifted or the attempt ends.
    fn lock(&self, locked: bool);
}

/// Operating-system services available to one attempt of a resource.
///
/// Resource types use these instead of calling the system, so that the host can undo everything when the lease expires.
pub struct Capabilities {
    pub processes: Rc<dyn Processes>,
    pub addresses: Rc<dyn Addresses>,
    pub services: Rc<dyn SystemServices>,
    pub probes: Rc<dyn Probes>,
    pub disks: Rc<dyn Disks>,
    pub names: Rc<dyn Names>,
}

/// The context that the host passes to every entry point of one attempt.
pub struct Context {
    pub start: Start,
    pub node: Rc<NodeIdentity>,
    capabilities: Capabilities,
    reporter: Rc<dyn Reporter>,
    /// Owned by the pending [`Context::waiting`] call, so it disappears when that call ends.
    wait_reason: RefCell<Weak<String>>,
    start_progress: StartProgress,
}

impl Context {
    pub fn new(
        start: Start,
        node: Rc<NodeIdentity>,
        capabilities: Capabilities,
        reporter: Rc<dyn Reporter>,
    ) -> Context {
        let start_progress = StartProgress::new(Rc::clone(&reporter));
        Context { start, node, capabilities, reporter, wait_reason: RefCell::default(), start_progress }
    }

    /// Returns the resource's default working directory, under the node's state directory.
    pub fn resource_directory(&self) -> PathBuf {
        resource_directory(&self.node.state_dir, self.start.resource)
    }

    /// Like [`Context::resource_directory`], but creates the directory if it is missing.
    pub(crate) fn create_resource_directory(&self) -> Result<PathBuf, ConfigError> {
        let directory = self.resource_directory();
        // This runs before every health check, and a stat is cheaper than a mkdir.
        match if directory.is_dir() { Ok(()) } else { std::fs::create_dir_all(&directory) } {
            Ok(()) => Ok(directory),
            Err(source) => Err(ConfigError::CreateDirectory { path: directory, source }),
        }
    }

    /// Returns the variables that every process of the attempt gets in addition to the host's own.
    pub fn environment(&self) -> Vec<(String, String)> {
        environment::variables(&self.start, &self.node)
    }

    /// Starts a process of this attempt. Resolves once the program is executing or has failed to start.
    pub fn start_process(&self, command: ProcessCommand) -> Call<'_, Result<Box<dyn Process>, Failure>> {
        let (program, directory) = (&command.program, command.directory.display());
        let why = format!(
            "`{program}` has not started, perhaps because its file system or that of {directory} does not answer"
        );
        Box::pin(self.waiting(why, self.capabilities.processes.start(command)))
    }

    /// Runs a process of this attempt to completion. Returns `None` if that takes longer than `timeout`.
    pub(crate) fn run_process(&self, command: ProcessCommand, timeout: Duration) -> Call<'_, Option<RunResult>> {
        self.capabilities.processes.run(command, timeout)
    }

    /// Awaits something that may hang. If the entry point times out meanwhile, its failure message includes `why`.
    pub async fn waiting<T>(&self, why: String, work: impl Future<Output = T>) -> T {
        let why = Rc::new(why);
        self.wait_reason.replace(Rc::downgrade(&why));
        work.await
    }

    /// Returns the reason given to the pending [`Context::waiting`] call, if there is one.
    pub fn wait_reason(&self) -> Option<Rc<String>> {
        self.wait_reason.borrow().upgrade()
    }

    /// Joins a program that is shared with other resources of the group.
    pub fn share_program(&self, spec: SharedProgramSpec) -> Call<'_, Result<Box<dyn SharedProgram>, Failure>> {
        self.capabilities.processes.share(spec)
    }

    /// Returns the capability to run processes, for work that outlasts one call.
    pub(crate) fn processes(&self) -> Rc<dyn Processes> {
        Rc::clone(&self.capabilities.processes)
    }

    /// Returns the capability to serve client addresses.
    pub fn addresses(&self) -> &dyn Addresses {
        self.capabilities.addresses.as_ref()
    }

    /// Returns the capability to start systemd services.
    pub fn services(&self) -> &dyn SystemServices {
        self.capabilities.services.as_ref()
    }

    /// Returns the capability to find, reserve and mount disks.
    pub fn disks(&self) -> &dyn Disks {
        self.capabilities.disks.as_ref()
    }

    /// Returns the capability to send and answer network probes.
    pub fn probes(&self) -> &dyn Probes {
        self.capabilities.probes.as_ref()
    }

    /// Returns the capability to register DNS names.
    pub fn names(&self) -> &dyn Names {
        self.capabilities.names.as_ref()
    }

    /// Returns the variables that present the group's network name as the host name. Logs a warning if UseNetworkName
    /// is set but has no effect.
    pub fn network_variables(&self) -> Vec<(String, String)> {
        if self.start.dword("UseNetworkName", 0) == 1 && self.start.network_names.is_none() {
            let text = "UseNetworkName is set, but its group has no Network Name, so it sees the name of its node";
            self.log(Stream::Host, text);
        }
        let variables = self.start.host_names().into_iter().flat_map(NetworkNames::variables);
        variables.map(|(name, value)| (name.to_owned(), value)).collect()
    }

    /// Polls `poll_exit` for up to `limit`, reporting progress between polls. Returns `None` on timeout.
    pub(crate) async fn wait_for_exit<T>(
        &self,
        limit: Duration,
        mut poll_exit: impl AsyncFnMut(Duration) -> Option<T>,
    ) -> Option<T> {
        let mut remaining = limit;
        loop {
            let result = poll_exit(remaining.min(STOP_PROGRESS_INTERVAL)).await;
            remaining = remaining.saturating_sub(STOP_PROGRESS_INTERVAL);
            if result.is_some() || remaining.is_zero() {
                return result;
            }
            self.progress();
        }
    }

    /// Logs and reports that something had to be killed while the resource was taken offline.
    pub fn report_forced_stop(&self, why: &str) {
        self.reporter.log(Stream::Host, why);
        self.reporter.report_forced_stop(why);
    }

    /// Reports that another node has the complete state. Call this at the end of a successful `offline`.
    pub fn report_handed_over(&self) {
        self.reporter.report_handed_over();
    }

    /// Shows `text` as the status of the resource once it is online.
    pub fn set_status(&self, text: &str) {
        self.reporter.set_status(text);
    }

    /// Updates the status of the online resource.
    pub fn update_status(&self, status: &StatusUpdate) {
        self.reporter.update_status(status);
    }

    /// Stores read-only private properties, and leaves the status as it is.
    pub fn record_properties(&self, properties: Vec<(&'static str, model::Value)>) {
        let code = model::Win32Code(resource_schema::storage_in_use::KEEP_STATUS);
        self.reporter.update_status(&StatusUpdate { text: String::new(), code, properties });
    }

    /// Locks or unlocks the resource. Requests do not operate on a locked resource.
    pub fn lock(&self, locked: bool) {
        self.reporter.lock(locked);
    }

    /// Reports progress of a pending call, which restarts the pending timeout (policies 3).
    pub fn progress(&self) {
        self.reporter.progress();
    }

    pub fn log(&self, stream: Stream, line: &str) {
        self.reporter.log(stream, line);
    }

    /// Returns a receiver that sends each line of output to the cluster's log.
    pub fn log_lines(&self) -> LineReceiver {
        let reporter = Rc::clone(&self.reporter);
        Rc::new(move |stream, line| reporter.log(stream, line))
    }

    /// Like [`Context::log_lines`], but each line on stdout also counts as progress.
    pub fn log_lines_as_progress(&self) -> LineReceiver {
        let reporter = Rc::clone(&self.reporter);
        Rc::new(move |stream, line| {
            if stream == Stream::Stdout {
                reporter.progress();
            }
            reporter.log(stream, line);
        })
    }

    pub fn start_progress(&self) -> StartProgress {
        self.start_progress.clone()
    }
}
