//! What an entry point may use: the attempt it works for, processes, and the two ways to speak.

pub mod address;
pub mod disk;
pub mod dns_names;
pub mod environment;
pub(crate) mod network_names;
pub mod probe;
pub mod process;
pub mod resource_limit;
pub mod shared_program;
pub(crate) mod signal;
pub(crate) mod start;
pub(crate) mod status_update;
pub mod system_service;

use address::Addresses;
use disk::Disks;
use status_update::StatusUpdate;

use crate::{Call, Failure, NetworkNames};
use dns_names::Names;
use model::{Incarnation, NodeId, ResourceId};
use probe::Probes;
use process::{LineReceiver, Process, ProcessCommand, Processes, RunResult, Stream};
use shared_program::{SharedProgram, SharedProgramSpec};
use start::Start;
use std::cell::{Cell, RefCell};
use std::path::{Path, PathBuf};
use std::rc::{Rc, Weak};
use std::time::Duration;
use system_service::SystemServices;

/// What is asked to end is told so often that it may still take its time.
const STOP_PROGRESS_INTERVAL: Duration = Duration::from_secs(10);

/// The node that the host belongs to.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct NodeIdentity {
    pub id: NodeId,
    pub name: String,
    pub cluster_name: String,
    pub incarnation: Incarnation,
    /// Absolute.
    pub state_dir: PathBuf,
    /// Where its service listens for clients; empty when an older service did not say.
    pub socket: PathBuf,
}

/// See [`Context::resource_directory`].
pub fn resource_directory(state_dir: &Path, resource: ResourceId) -> PathBuf {
    state_dir.join("resources").join(resource.to_string())
}

/// Hears what a type has to say about an attempt.
pub trait Reporter {
    /// A pending call goes on.
    fn progress(&self);
    /// A line for the cluster's log.
    fn log(&self, stream: Stream, line: &str);
    /// What the cluster shows of the resource while it is online, besides its state.
    fn set_status(&self, text: &str);
    /// The same when there is something new to say of a resource that is online, or is about to be.
    fn update_status(&self, status: &StatusUpdate);
    /// Something of it had to be killed while it was taken offline, and why.
    fn report_forced_stop(&self, why: &str);
    /// Another node has all that the attempt was, and goes on with it when this one is offline.
    fn report_handed_over(&self);
    /// Whether requests are to leave the resource alone until the attempt is over or this is said otherwise.
    fn lock(&self, locked: bool);
}

/// What a host lends an attempt.
pub struct Capabilities {
    pub processes: Rc<dyn Processes>,
    pub addresses: Rc<dyn Addresses>,
    pub services: Rc<dyn SystemServices>,
    pub probes: Rc<dyn Probes>,
    pub disks: Rc<dyn Disks>,
    pub names: Rc<dyn Names>,
}

/// One attempt of one resource, as its type sees it.
pub struct Context {
    pub start: Start,
    pub node: Rc<NodeIdentity>,
    capabilities: Capabilities,
    reporter: Rc<dyn Reporter>,
    /// Belongs to the [`Context::waiting`] that is under way, and ends with it.
    wait_reason: RefCell<Weak<String>>,
}

impl Context {
    pub fn new(
        start: Start,
        node: Rc<NodeIdentity>,
        capabilities: Capabilities,
        reporter: Rc<dyn Reporter>,
    ) -> Context {
        Context { start, node, capabilities, reporter, wait_reason: RefCell::default() }
    }

    /// Where a resource works unless it is told otherwise: a directory of its own below the node's.
    pub fn resource_directory(&self) -> PathBuf {
        resource_directory(&self.node.state_dir, self.start.resource)
    }

    /// As [`Context::resource_directory`], which is made if there is none yet.
    pub fn create_resource_directory(&self) -> Result<PathBuf, String> {
        let directory = self.resource_directory();
        // Asked before each health check, and looking costs less than trying.
        match if directory.is_dir() { Ok(()) } else { std::fs::create_dir_all(&directory) } {
            Ok(()) => Ok(directory),
            Err(error) => Err(format!("the directory {} cannot be made: {error}", directory.display())),
        }
    }

    /// The variables that every process of the attempt gets, on top of the host's own.
    pub fn environment(&self) -> Vec<(String, String)> {
        environment::variables(&self.start, &self.node)
    }

    /// Starts a process of this attempt; ends when it runs the program, or could not.
    pub fn start_process(&self, command: ProcessCommand) -> Call<'_, Result<Box<dyn Process>, Failure>> {
        let (program, directory) = (&command.program, command.directory.display());
        let why = format!("`{program}` has not begun, as when its file system or that of {directory} does not answer");
        Box::pin(self.waiting(why, self.capabilities.processes.start(command)))
    }

    /// Runs a process of this attempt to its end; `None` when that takes longer than `limit`.
    pub(crate) fn run_process(&self, command: ProcessCommand, timeout: Duration) -> Call<'_, Option<RunResult>> {
        self.capabilities.processes.run(command, timeout)
    }

    /// Waits for something that may hang. If the entry point times out meanwhile, its failure says `why`.
    pub async fn waiting<T>(&self, why: String, work: impl Future<Output = T>) -> T {
        let why = Rc::new(why);
        self.wait_reason.replace(Rc::downgrade(&why));
        work.await
    }

    /// What holds up the entry point that is under way, if it has said so.
    pub fn wait_reason(&self) -> Option<Rc<String>> {
        self.wait_reason.borrow().upgrade()
    }

    /// Takes part in a program that others of the group use too.
    pub fn share_program(&self, spec: SharedProgramSpec) -> Call<'_, Result<Box<dyn SharedProgram>, Failure>> {
        self.capabilities.processes.share(spec)
    }

    /// Where the attempt gets its client addresses from.
    pub fn addresses(&self) -> &dyn Addresses {
        self.capabilities.addresses.as_ref()
    }

    /// By what the attempt has services of systemd started.
    pub fn services(&self) -> &dyn SystemServices {
        self.capabilities.services.as_ref()
    }

    /// By what the attempt finds, reserves and mounts its disk.
    pub fn disks(&self) -> &dyn Disks {
        self.capabilities.disks.as_ref()
    }

    /// By what the attempt asks over the network whether something answers.
    pub fn probes(&self) -> &dyn Probes {
        self.capabilities.probes.as_ref()
    }

    /// By what the attempt has names registered.
    pub fn names(&self) -> &dyn Names {
        self.capabilities.names.as_ref()
    }

    /// The names that it is to see as those of its machine, as variables.
    pub fn network_variables(&self) -> Vec<(String, String)> {
        if self.start.dword("UseNetworkName", 0) == 1 && self.start.network_names.is_none() {
            let why = match self.start.level {
                1 => "before functional level 2 that has no effect: quorate cluster upgrade",
                _ => "its group has no Network Name: it sees the name of its node",
            };
            self.log(Stream::Host, &format!("UseNetworkName is set, but {why}"));
        }
        let variables = self.start.host_names().into_iter().flat_map(NetworkNames::variables);
        variables.map(|(name, value)| (name.to_owned(), value)).collect()
    }

    /// Asks `ended` for as long as `limit`, and tells in between that what is waited for may still take its time. `None` when it did not end.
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

    /// Tells the cluster that something of the resource had to be killed while it was taken offline.
    pub fn report_forced_stop(&self, why: &str) {
        self.reporter.log(Stream::Host, why);
        self.reporter.report_forced_stop(why);
    }

    /// Another node has everything, as the last word of an `offline` that ends well.
    pub fn report_handed_over(&self) {
        self.reporter.report_handed_over();
    }

    /// Shows `text` as the status of the resource once it is online.
    pub fn set_status(&self, text: &str) {
        self.reporter.set_status(text);
    }

    /// Has the cluster say something new of the online resource.
    pub fn update_status(&self, status: &StatusUpdate) {
        self.reporter.update_status(status);
    }

    /// Locks the resource, or gives it free: while it is locked it is not operated on.
    pub fn lock(&self, locked: bool) {
        self.reporter.lock(locked);
    }

    /// A pending call goes on: restarts the pending timeout (policies 3).
    pub fn progress(&self) {
        self.reporter.progress();
    }

    pub fn log(&self, stream: Stream, line: &str) {
        self.reporter.log(stream, line);
    }

    /// Sends each line of output to the cluster's log.
    pub fn log_lines(&self) -> LineReceiver {
        let reporter = Rc::clone(&self.reporter);
        Rc::new(move |stream, line| reporter.log(stream, line))
    }

    /// As [`Context::log_lines`]; lines of standard output are signs of progress as well.
    pub fn log_lines_as_progress(&self) -> LineReceiver {
        let reporter = Rc::clone(&self.reporter);
        Rc::new(move |stream, line| {
            if stream == Stream::Stdout {
                reporter.progress();
            }
            reporter.log(stream, line);
        })
    }

    /// As [`Context::log_lines`]; as long as `comes_up` holds, each line is a sign of progress as well.
    pub fn log_lines_during_startup(&self, is_starting: Rc<Cell<bool>>) -> LineReceiver {
        let reporter = Rc::clone(&self.reporter);
        Rc::new(move |stream, line| {
            if is_starting.get() {
                reporter.progress();
            }
            reporter.log(stream, line);
        })
    }
}
