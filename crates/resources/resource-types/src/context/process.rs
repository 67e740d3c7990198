//! The interface through which resource types run processes. The host starts them under the lease, in a cgroup where
//! available, and with a guard that kills them if the host dies.

use crate::context::resource_limit::ResourceLimit;
use crate::context::shared_program::{SharedProgram, SharedProgramSpec};
pub use crate::context::signal::Signal;
use crate::{Call, Failure};
use std::fmt;
use std::path::PathBuf;
use std::rc::Rc;
use std::time::Duration;

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Stream {
    /// The host's own messages about a resource.
    Host,
    Stdout,
    Stderr,
}

/// Called with each line of output, without the newline, truncated to 8 KiB, and with invalid UTF-8 replaced.
pub type LineReceiver = Rc<dyn Fn(Stream, &str)>;

/// A program to run. No shell is involved; the arguments are passed as they are.
pub struct ProcessCommand {
    /// Looked up in PATH if it contains no slash.
    pub program: String,
    pub arguments: Vec<String>,
    /// The working directory, which must exist.
    pub directory: PathBuf,
    /// Added to the host's own environment.
    pub environment: Vec<(String, String)>,
    pub receive_line: LineReceiver,
    pub identity: Identity,
}

impl ProcessCommand {
    /// Creates a command that runs in `/` as the user of the service, and whose output is discarded.
    pub fn new(program: impl ToString, arguments: impl IntoIterator<Item: ToString>) -> ProcessCommand {
        ProcessCommand {
            program: program.to_string(),
            arguments: arguments.into_iter().map(|argument| argument.to_string()).collect(),
            directory: "/".into(),
            environment: Vec::new(),
            receive_line: Rc::new(|_, _| {}),
            identity: Identity::default(),
        }
    }
}

/// The user that a program runs as, and its resource limits. The default is the user and the limits of the service.
#[derive(Clone, PartialEq, Eq, Default, Debug)]
pub struct Identity {
    /// User name or id.
    pub user: String,
    /// Group name or id. If empty, the user's primary group.
    pub group: String,
    /// Start in the user's home directory instead of the command's directory.
    pub start_in_home: bool,
    pub limits: Vec<ResourceLimit>,
    /// The host name that the program sees, if the service is permitted to set one.
    pub host_name: String,
}

/// Limits for all processes of an attempt. 0 means no limit.
#[derive(Clone, Copy, PartialEq, Eq, Default, Debug)]
pub struct Quota {
    pub memory_mb: u32,
    /// Hundredths of a core.
    pub cpu_percent: u32,
}

/// A finished process with its exit, or the reason why it could not be started.
pub type RunResult = Result<(Box<dyn Process>, Exit), Failure>;

/// Starts the processes of one attempt.
pub trait Processes {
    /// Starts a program. Resolves once it is executing, or with the system's error.
    fn start(&self, command: ProcessCommand) -> Call<'_, Result<Box<dyn Process>, Failure>>;

    /// Runs a program to completion. After `timeout`, kills it and returns `None`.
    fn run(&self, command: ProcessCommand, timeout: Duration) -> Call<'_, Option<RunResult>>;

    /// Limits the memory and CPU time that the programs started from now on use together.
    fn set_quota(&self, quota: Quota);

    /// Names the memory limit, if the kernel has killed a process for exceeding it since the last call.
    fn take_memory_kill(&self) -> Option<String>;

    /// Call it when a health check has passed. Returns true if all background processes that were [kept](Process::keep)
    /// have exited, so that the check must have found an instance that somebody else has started.
    fn detect_escape(&self) -> bool;

    /// Waits, as between two runs of a program.
    fn sleep(&self, time: Duration) -> Call<'static, ()>;

    /// Joins a program that is shared with other resources of the group, and starts it if it is not running.
    fn share(&self, spec: SharedProgramSpec) -> Call<'_, Result<Box<dyn SharedProgram>, Failure>>;
}

/// A process that leads a process group. Dropping it kills the group, unless [`Process::keep`] was called.
pub trait Process {
    /// Resolves when the process has exited. Cancel-safe.
    fn exited(&mut self) -> Call<'_, Exit>;

    /// Like [`Process::exited`], but returns `None` if it is still running after `timeout`.
    fn exited_within(&mut self, timeout: Duration) -> Call<'_, Option<Exit>>;

    /// Returns the number of its descendants that are still running, including those outside its group. Waits briefly
    /// for any that are exiting.
    fn leftover_count(&self) -> Call<'_, usize>;

    /// Signals only the process itself. Returns false if it has exited.
    fn signal(&self, signal: Signal) -> bool;

    /// Signals every process in the group. Does nothing if none is left.
    fn signal_group(&self, signal: Signal);

    /// Waits up to `timeout` for the group to become empty. Returns true if it did.
    fn wait_for_group(&mut self, timeout: Duration) -> Call<'_, bool>;

    /// Resolves when all output of an exited process has been received. Waits only briefly for pipes that other
    /// processes hold open.
    fn output_received(&mut self) -> Call<'_, ()>;

    /// Lets the rest of the group keep running as part of the attempt. The host kills it when the attempt ends.
    /// With `must_stay_ours`, first finds out whether there is such a rest, for [`Processes::detect_escape`].
    fn keep(self: Box<Self>, must_stay_ours: bool) -> Call<'static, ()>;
}

/// The exit status of a process, or the signal that killed it.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Exit {
    Status(i32),
    Signal(i32),
}

impl Exit {
    pub fn success(self) -> bool {
        self == Exit::Status(0)
    }
}

impl fmt::Display for Exit {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Exit::Status(status) => write!(f, "ended with exit status {status}"),
            Exit::Signal(number) => {
                write!(f, "was ended by signal {number}")?;
                let name = Signal::from(*number).to_string();
                if name.starts_with("SIG") { write!(f, " ({name})") } else { Ok(()) }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn exit_is_formatted_for_users() {
        assert_eq!(Exit::Status(3).to_string(), "ended with exit status 3");
        assert_eq!(Exit::Signal(9).to_string(), "was ended by signal 9 (SIGKILL)");
        assert_eq!(Exit::Signal(40).to_string(), "was ended by signal 40");
        assert!(Exit::Status(0).success() && !Exit::Status(1).success() && !Exit::Signal(15).success());
    }
}
