//! A subreaper stands between the host and one program for as long as anything of it is left. Then it is free for the next one.
//!
//! Every process that a program leaves behind, also in a session of its own or without its environment, becomes a child of this process
//! (`PR_SET_CHILD_SUBREAPER`, `prctl(2)`): so all of them can be ended, with or without cgroups, and none is left when there is no child. They are
//! ended when the connection to the host ends, because the host closes it or is killed, alone or with others.
//!
//! It has one thread, so that a program's process can be a copy of it. What is said on the connection is in [`job`](crate::job).

pub(crate) mod fd_passing;
pub(crate) mod fork_server;
pub(crate) mod link;
pub(crate) mod output_pipes;

use crate::process::exec::{self, ExecStep};
use crate::process::job::{self, JOB, JobEvent};
use crate::process::procfs;
use fd_passing::{receive, send};
use nix::sys::signal::{SigSet, Signal as Kind};
use nix::sys::signalfd::{SfdFlags, SignalFd};
use output_pipes::OutputPipes;
use resource_types::Exit;
use rustix::event::{PollFd, PollFlags, Timespec, poll};
use rustix::io::Errno;
use rustix::pipe::{PipeFlags, pipe_with};
use rustix::process::{
    Pid, Signal, WaitOptions, getpid, kill_process, kill_process_group, set_child_subreaper, setpgid, wait,
};
use std::fs::File;
use std::io::{self, Read};
use std::os::fd::{AsFd, OwnedFd};
use std::os::unix::net::UnixStream;
use std::os::unix::process::ExitStatusExt;
use std::process::ExitStatus;
use std::time::Duration;

/// Between two rounds of killing.
const KILL_INTERVAL_MIN: Duration = Duration::from_micros(100);
const KILL_INTERVAL_MAX: Duration = Duration::from_millis(50);

/// What ends a terminal's processes does not end this one, and the ends of its children are read as they come.
pub(crate) fn block_signals() -> io::Result<()> {
    let mut blocked = sigchld_set();
    [Kind::SIGINT, Kind::SIGTERM, Kind::SIGHUP].into_iter().for_each(|kind| blocked.add(kind));
    Ok(blocked.thread_block()?)
}

fn sigchld_set() -> SigSet {
    SigSet::from(Kind::SIGCHLD)
}

/// Instead of a subreaper.
pub(crate) fn report_fork_failure(host: &UnixStream, error: &io::Error) {
    EventBatch::new(&[JobEvent::Failed(ExecStep::Prepare, errno_of(error))]).send_to(host);
}

fn errno_of(error: &io::Error) -> i32 {
    error.raw_os_error().unwrap_or(Errno::INVAL.raw_os_error())
}

/// What the host is told in one piece.
#[derive(Default)]
struct EventBatch {
    events: Vec<JobEvent>,
    /// Those of [`JobEvent::Output`].
    pipes: Option<[OwnedFd; 2]>,
}

impl EventBatch {
    fn new(events: &[JobEvent]) -> EventBatch {
        EventBatch { events: events.to_vec(), pipes: None }
    }

    fn send_to(self, host: &UnixStream) {
        let bytes: Vec<u8> = self.events.iter().flat_map(|event| event.encode()).collect();
        let pipes: Vec<_> = self.pipes.iter().flatten().map(AsFd::as_fd).collect();
        if !bytes.is_empty() {
            // The kernel may refuse the pipes (ETOOMANYREFS): the host waits for the words all the same. One that is gone needs neither.
            let _ = send(host, &bytes, &pipes).or_else(|_| send(host, &bytes, &[]));
        }
    }
}

/// Runs one job after the other until the host closes the connection.
pub(crate) fn serve(host: UnixStream) -> io::Result<()> {
    set_child_subreaper(Some(getpid()))?;
    setpgid(None, None)?;
    let sigchld = SignalFd::with_flags(&sigchld_set(), SfdFlags::SFD_CLOEXEC | SfdFlags::SFD_NONBLOCK)?;
    let subreaper = Subreaper { host, sigchld };
    EventBatch::new(&[JobEvent::Ready(getpid().as_raw_pid())]).send_to(&subreaper.host);
    while let Some(job) = subreaper.next_job()? {
        subreaper.run(&job)?;
    }
    Ok(())
}

struct Subreaper {
    host: UnixStream,
    /// Readable when a child has ended.
    sigchld: SignalFd,
}

/// A program, and all that it has left.
struct ProcessTree {
    leader: Pid,
    /// Closed when the program runs; `None` once that was told.
    status_pipe: Option<File>,
    /// `None` once the host has it, or knows that there is none.
    output: Option<OutputPipes>,
}

impl Subreaper {
    fn next_job(&self) -> io::Result<Option<Vec<u8>>> {
        loop {
            // A wait in `receive` would also be woken when the host reads what was said last.
            wait_for(&mut [readable(&self.host)], None)?;
            match receive(&self.host)? {
                Some((JOB, _)) => return job::read(&mut &self.host).map(Some),
                // A signal for a program that had ended.
                Some(_) => {}
                None => return Ok(None),
            }
        }
    }

    /// Ends when nothing of it is left.
    fn run(&self, job: &[u8]) -> io::Result<()> {
        let mut tree = match ProcessTree::start(job) {
            Ok(tree) => tree,
            Err(error) => {
                EventBatch::new(&[JobEvent::Failed(ExecStep::Prepare, errno_of(&error)), JobEvent::Gone])
                    .send_to(&self.host);
                return Ok(());
            }
        };
        loop {
            let [has_request, has_exited, has_started, has_written] = self.wait(&tree)?;
            let mut batch = EventBatch::default();
            if has_started {
                batch.events.extend(tree.take_start_result());
            }
            if has_written {
                tree.hand_off_output(&mut batch);
            }
            let is_gone = has_exited && self.reap(&mut tree, &mut batch)?;
            if is_gone {
                batch.events.push(JobEvent::Gone);
            }
            batch.send_to(&self.host);
            if is_gone {
                return Ok(());
            }
            if has_request {
                match receive(&self.host) {
                    Ok(Some((signal, _))) => tree.signal(signal),
                    Ok(None) | Err(_) => return self.kill_all(&mut tree),
                }
            }
        }
    }

    /// Whether the host has said something, a child has ended, the program runs or cannot, and it has written for the first time.
    fn wait(&self, tree: &ProcessTree) -> io::Result<[bool; 4]> {
        let mut waiting = vec![readable(&self.host), readable(&self.sigchld)];
        waiting.extend(tree.status_pipe.iter().map(readable));
        let output = waiting.len();
        waiting.extend(tree.output.iter().flat_map(OutputPipes::reading_ends).map(readable));
        wait_for(&mut waiting, None)?;
        let is_ready = |some: &[PollFd<'_>]| some.iter().any(|waited| !waited.revents().is_empty());
        Ok([&waiting[..1], &waiting[1..2], &waiting[2..output], &waiting[output..]].map(is_ready))
    }

    /// Whether nothing is left.
    fn reap(&self, tree: &mut ProcessTree, batch: &mut EventBatch) -> io::Result<bool> {
        // Before the children are looked at: the end of a later one is told again.
        self.sigchld.read_signal()?;
        loop {
            match wait(WaitOptions::NOHANG) {
                Ok(Some((pid, status))) if pid == tree.leader => {
                    batch.events.extend(tree.take_start_result());
                    tree.hand_off_output(batch);
                    batch.events.push(JobEvent::Exited(exit(ExitStatus::from_raw(status.as_raw()))));
                }
                Ok(Some(_)) => {}
                Ok(None) => return Ok(false),
                Err(Errno::CHILD) => return Ok(true),
                Err(error) => return Err(error.into()),
            }
        }
    }

    /// Kills everything there is.
    fn kill_all(&self, tree: &mut ProcessTree) -> io::Result<()> {
        let mut delay = KILL_INTERVAL_MIN;
        loop {
            // Parents before their children, which then come to this process.
            for child in children() {
                let _ = kill_process(child, Signal::KILL);
            }
            wait_for(&mut [readable(&self.sigchld)], Timespec::try_from(delay).ok())?;
            let mut batch = EventBatch::default();
            let is_gone = self.reap(tree, &mut batch)?;
            batch.send_to(&self.host);
            if is_gone {
                return Ok(());
            }
            delay = (delay * 2).min(KILL_INTERVAL_MAX);
        }
    }
}

impl ProcessTree {
    fn start(job: &[u8]) -> io::Result<ProcessTree> {
        let (output, (status_pipe, child_end)) = (OutputPipes::new()?, pipe_with(PipeFlags::CLOEXEC)?);
        let parent = getpid();
        let Some(leader) = sys::fork()? else { exec::run_child(job, output.writing_ends(), parent, child_end) };
        Ok(ProcessTree { leader, status_pipe: Some(File::from(status_pipe)), output: Some(output) })
    }

    fn hand_off_output(&mut self, batch: &mut EventBatch) {
        if let Some(output) = self.output.take() {
            batch.pipes = output.into_reading_ends();
            batch.events.push(if batch.pipes.is_some() { JobEvent::Output } else { JobEvent::NoOutput });
        }
    }

    fn take_start_result(&mut self) -> Option<JobEvent> {
        let mut status = [0; exec::FAILURE_BYTES];
        // One that was killed before it had a program has said nothing, and its end tells.
        let length = self.status_pipe.take()?.read(&mut status).unwrap_or(0);
        let running = JobEvent::Running(self.leader.as_raw_pid());
        Some(exec::decode_failure(&status[..length]).map_or(running, |(step, number)| JobEvent::Failed(step, number)))
    }

    /// A group's number may pass on when none of its processes waits to be reaped here.
    fn signal(&self, signal: u8) {
        let Some(signal) = Signal::from_named_raw(signal.into()) else { return };
        let number = self.leader.as_raw_pid();
        let is_member = |pid: &Pid| procfs::stat(pid.as_raw_pid()).is_some_and(|process| process.group == number);
        if children().iter().any(is_member) {
            // ESRCH: there is no living member.
            let _ = kill_process_group(self.leader, signal);
        }
    }
}

fn readable(descriptor: &impl AsFd) -> PollFd<'_> {
    PollFd::new(descriptor, PollFlags::IN)
}

fn wait_for(waiting: &mut [PollFd<'_>], limit: Option<Timespec>) -> io::Result<()> {
    match poll(waiting, limit.as_ref()) {
        Ok(_) | Err(Errno::INTR) => Ok(()),
        Err(error) => Err(error.into()),
    }
}

fn children() -> Vec<Pid> {
    procfs::own_children().unwrap_or_default().into_iter().filter_map(Pid::from_raw).collect()
}

fn exit(status: ExitStatus) -> Exit {
    match status.code() {
        Some(code) => Exit::Status(code),
        None => Exit::Signal(status.signal().unwrap_or(Signal::KILL.as_raw())),
    }
}
