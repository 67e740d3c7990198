//! A subreaper stands between the host and one program for as long as anything of it is left. Then it is free for the next one.
//!
//! Every process that a program leaves behind, also in a session of its own or without its environment, becomes a child of this process
//! (`PR_SET_CHILD_SUBREAPER`, `prctl(2)`): so all of them can be ended, with or without cgroups, and none is left when there is no child. They are
//! ended when the connection to the host ends, because the host closes it or is killed, alone or with others.
//!
//! It has one thread, so that a program's process can be a copy of it. What is said on the connection is in [`job`](crate::job).

use crate::descriptors::receive;
use crate::exec::{self, Step};
use crate::job::{self, JOB, Job, Word};
use crate::procfs;
use nix::sys::signal::{SigSet, Signal as Kind};
use nix::sys::signalfd::{SfdFlags, SignalFd};
use resource_types::Exit;
use rustix::event::{PollFd, PollFlags, Timespec, poll};
use rustix::io::Errno;
use rustix::pipe::{PipeFlags, pipe_with};
use rustix::process::{
    Pid, Signal, WaitOptions, getpid, kill_process, kill_process_group, set_child_subreaper, setpgid, wait,
};
use std::fs::File;
use std::io::{self, Read, Write};
use std::os::fd::{AsFd, OwnedFd};
use std::os::unix::net::UnixStream;
use std::os::unix::process::ExitStatusExt;
use std::process::ExitStatus;
use std::time::Duration;

/// Between two rounds of killing.
const ROUND_MIN: Duration = Duration::from_micros(100);
const ROUND_MAX: Duration = Duration::from_millis(50);

/// What ends a terminal's processes does not end this one, and the ends of its children are read as they come.
pub(crate) fn hold_back_signals() -> io::Result<()> {
    let mut held = ends_of_children();
    [Kind::SIGINT, Kind::SIGTERM, Kind::SIGHUP].into_iter().for_each(|kind| held.add(kind));
    Ok(held.thread_block()?)
}

fn ends_of_children() -> SigSet {
    SigSet::from(Kind::SIGCHLD)
}

/// Instead of a subreaper.
pub(crate) fn refuse(host: &UnixStream, error: &io::Error) {
    say(host, &[Word::Failed(Step::Prepare, number_of(error))]);
}

fn number_of(error: &io::Error) -> i32 {
    error.raw_os_error().unwrap_or(Errno::INVAL.raw_os_error())
}

/// The host may be gone: then nobody needs to hear it.
fn say(mut host: &UnixStream, words: &[Word]) {
    if !words.is_empty() {
        let _ = host.write_all(&words.iter().flat_map(|word| word.encode()).collect::<Vec<u8>>());
    }
}

/// Runs one job after the other until the host closes the connection.
pub(crate) fn serve(host: UnixStream) -> io::Result<()> {
    set_child_subreaper(Some(getpid()))?;
    setpgid(None, None)?;
    let ended = SignalFd::with_flags(&ends_of_children(), SfdFlags::SFD_CLOEXEC | SfdFlags::SFD_NONBLOCK)?;
    let subreaper = Subreaper { host, ended };
    say(&subreaper.host, &[Word::Ready(getpid().as_raw_pid())]);
    while let Some((job, output)) = subreaper.next_job()? {
        subreaper.run(&job, output)?;
    }
    Ok(())
}

struct Subreaper {
    host: UnixStream,
    /// Readable when a child has ended.
    ended: SignalFd,
}

/// A program, and all that it has left.
struct Family {
    leader: Pid,
    /// Closed when the program runs; `None` once that was told.
    answer: Option<File>,
}

impl Subreaper {
    fn next_job(&self) -> io::Result<Option<(Job, Vec<OwnedFd>)>> {
        loop {
            // A wait in `receive` would also be woken when the host reads what was said last.
            wait_for(&mut [readable(&self.host)], None)?;
            match receive(&self.host)? {
                Some((JOB, output)) => return Ok(Some((job::read(&mut &self.host)?, output))),
                // A signal for a program that had ended.
                Some(_) => {}
                None => return Ok(None),
            }
        }
    }

    /// Ends when nothing of it is left.
    fn run(&self, job: &Job, output: Vec<OwnedFd>) -> io::Result<()> {
        let (answer, theirs) = pipe_with(PipeFlags::CLOEXEC)?;
        let parent = getpid();
        let leader = match fork::fork() {
            Ok(None) => exec::begin(job, &output, parent, theirs),
            Ok(Some(leader)) => leader,
            Err(error) => {
                say(&self.host, &[Word::Failed(Step::Prepare, number_of(&error)), Word::Gone]);
                return Ok(());
            }
        };
        // So readers of its output see its end.
        drop((output, theirs));
        let mut family = Family { leader, answer: Some(File::from(answer)) };
        loop {
            let [is_asked, has_ended, has_answered] = self.wait(family.answer.as_ref())?;
            let mut words = Vec::new();
            if has_answered {
                words.extend(family.take_answer());
            }
            let is_gone = has_ended && self.reap(&mut family, &mut words)?;
            if is_gone {
                words.push(Word::Gone);
            }
            say(&self.host, &words);
            if is_gone {
                return Ok(());
            }
            if is_asked {
                match receive(&self.host) {
                    Ok(Some((signal, _))) => family.signal(signal),
                    Ok(None) | Err(_) => return self.end(&mut family),
                }
            }
        }
    }

    /// Whether the host has said something, a child has ended, and the program runs or cannot.
    fn wait(&self, answer: Option<&File>) -> io::Result<[bool; 3]> {
        let mut waiting = vec![readable(&self.host), readable(&self.ended)];
        waiting.extend(answer.map(readable));
        wait_for(&mut waiting, None)?;
        Ok([0, 1, 2].map(|index| waiting.get(index).is_some_and(|waited| !waited.revents().is_empty())))
    }

    /// Whether nothing is left.
    fn reap(&self, family: &mut Family, words: &mut Vec<Word>) -> io::Result<bool> {
        // Before the children are looked at: the end of a later one is told again.
        self.ended.read_signal()?;
        loop {
            match wait(WaitOptions::NOHANG) {
                Ok(Some((pid, status))) if pid == family.leader => {
                    words.extend(family.take_answer());
                    words.push(Word::Ended(exit(ExitStatus::from_raw(status.as_raw()))));
                }
                Ok(Some(_)) => {}
                Ok(None) => return Ok(false),
                Err(Errno::CHILD) => return Ok(true),
                Err(error) => return Err(error.into()),
            }
        }
    }

    /// Kills everything there is.
    fn end(&self, family: &mut Family) -> io::Result<()> {
        let (mut pause, mut words) = (ROUND_MIN, Vec::new());
        loop {
            // Parents before their children, which then come to this process.
            for child in children() {
                let _ = kill_process(child, Signal::KILL);
            }
            wait_for(&mut [readable(&self.ended)], Timespec::try_from(pause).ok())?;
            let is_gone = self.reap(family, &mut words)?;
            say(&self.host, &std::mem::take(&mut words));
            if is_gone {
                return Ok(());
            }
            pause = (pause * 2).min(ROUND_MAX);
        }
    }
}

impl Family {
    fn take_answer(&mut self) -> Option<Word> {
        let mut answer = Vec::new();
        // One that was killed before it had a program has said nothing, and its end tells.
        let _ = self.answer.take()?.read_to_end(&mut answer);
        let runs = Word::Runs(self.leader.as_raw_pid());
        Some(exec::decode_failure(&answer).map_or(runs, |(step, number)| Word::Failed(step, number)))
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
