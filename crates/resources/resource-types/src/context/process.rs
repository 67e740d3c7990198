//! Processes as a type sees them. The host makes them: with a guard that ends them should the host die, under the lease,
//! and in a cgroup where there are cgroups.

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
    /// The host's own words about a resource.
    Host,
    Stdout,
    Stderr,
}

/// Called with each line of output, without its end, cut at 8 KiB, invalid UTF-8 replaced.
pub type LineReceiver = Rc<dyn Fn(Stream, &str)>;

/// What to run. There is no shell: the words are the arguments.
pub struct ProcessCommand {
    /// Found in PATH when it has no slash.
    pub program: String,
    pub arguments: Vec<String>,
    /// Must exist.
    pub directory: PathBuf,
    /// Added to the host's own variables.
    pub environment: Vec<(String, String)>,
    pub receive_line: LineReceiver,
    pub identity: Identity,
}

/// The user as which a program runs, and its limits. The default is the service's own user, with the limits of the service.
#[derive(Clone, PartialEq, Eq, Default, Debug)]
pub struct Identity {
    /// By name or number.
    pub user: String,
    /// By name or number; that of the user when empty.
    pub group: String,
    /// Starts in the user's home directory, not in that of the command.
    pub start_in_home: bool,
    pub limits: Vec<ResourceLimit>,
    /// What it sees as the name of its machine, where the service may give it one.
    pub host_name: String,
}

/// A program that has ended, and how.
pub type RunResult = Result<(Box<dyn Process>, Exit), Failure>;

/// Starts the processes of one attempt.
pub trait Processes {
    /// Ends when the program runs, or with the system's reason why it does not.
    fn start(&self, command: ProcessCommand) -> Call<'_, Result<Box<dyn Process>, Failure>>;

    /// Ends when the program has ended or cannot run, or with `None` after `limit`; it is killed then.
    fn run(&self, command: ProcessCommand, timeout: Duration) -> Call<'_, Option<RunResult>>;

    /// Takes part in a program that others of the group use too, and starts it when it does not run.
    fn share(&self, spec: SharedProgramSpec) -> Call<'_, Result<Box<dyn SharedProgram>, Failure>>;
}

/// A process, which leads a process group. Dropping it kills the group, unless it was kept.
pub trait Process {
    /// Ends when the process has ended. May be dropped and called again.
    fn exited(&mut self) -> Call<'_, Exit>;

    /// As [`Process::exited`], and `None` when it still runs after `patience`.
    fn exited_within(&mut self, timeout: Duration) -> Call<'_, Option<Exit>>;

    /// How many processes are left that it has started, outside its group too. Those that are just ending get a moment.
    fn leftover_count(&self) -> Call<'_, usize>;

    /// It has ended, and so has every process that it has started.
    fn is_gone(&self) -> bool;

    /// Signals every process of the group; nothing happens when there is none left.
    fn signal_group(&self, signal: Signal);

    /// Ends when no process of the group is left, or after `patience`; says whether none is left.
    fn wait_for_group(&mut self, timeout: Duration) -> Call<'_, bool>;

    /// Ends when all output of an ended process was received. Output that others hold open is waited for only briefly.
    fn output_received(&mut self) -> Call<'_, ()>;

    /// Lets what is left of the group run on as a part of the attempt; the host ends it with the attempt.
    fn keep(self: Box<Self>);
}

/// How a process ended.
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
