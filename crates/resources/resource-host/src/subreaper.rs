//! A subreaper stands between the host and one program for as long as anything of it is left. Then it is free for the next one.
//!
//! Every process that a program leaves behind, also in a session of its own or without its environment, becomes a child of this process
//! (`PR_SET_CHILD_SUBREAPER`, `prctl(2)`): so all of them can be ended, with or without cgroups, and none is left when there is no child. They are
//! ended when the connection to the host ends, because the host closes it or is killed, alone or with others.
//!
//! It has one thread, so that a program's process can be a copy of it. What is said on the connection is in [`job`](crate::job).

use crate::descriptors::{receive, send};
use crate::exec::{self, Step};
use crate::job::{self, JOB, Word};
use crate::procfs;
use crate::unused_output::UnusedOutput;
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
use std::io::{self, Read};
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
    News::of(&[Word::Failed(Step::Prepare, number_of(error))]).tell(host);
}

fn number_of(error: &io::Error) -> i32 {
    error.raw_os_error().unwrap_or(Errno::INVAL.raw_os_error())
}

/// What the host is told in one piece.
#[derive(Default)]
struct News {
    words: Vec<Word>,
    /// Those of [`Word::Writes`].
    pipes: Option<[OwnedFd; 2]>,
}

impl News {
    fn of(words: &[Word]) -> News {
        News { words: words.to_vec(), pipes: None }
    }

    fn tell(self, host: &UnixStream) {
        let bytes: Vec<u8> = self.words.iter().flat_map(|word| word.encode()).collect();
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
    let ended = SignalFd::with_flags(&ends_of_children(), SfdFlags::SFD_CLOEXEC | SfdFlags::SFD_NONBLOCK)?;
    let subreaper = Subreaper { host, ended };
    News::of(&[Word::Ready(getpid().as_raw_pid())]).tell(&subreaper.host);
    while let Some(job) = subreaper.next_job()? {
        subreaper.run(&job)?;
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
    /// `None` once the host has it, or knows that there is none.
    output: Option<UnusedOutput>,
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
        let mut family = match Family::start(job) {
            Ok(family) => family,
            Err(error) => {
                News::of(&[Word::Failed(Step::Prepare, number_of(&error)), Word::Gone]).tell(&self.host);
                return Ok(());
            }
        };
        loop {
            let [is_asked, has_ended, has_answered, has_written] = self.wait(&family)?;
            let mut news = News::default();
            if has_answered {
                news.words.extend(family.take_answer());
            }
            if has_written {
                family.give_up_output(&mut news);
            }
            let is_gone = has_ended && self.reap(&mut family, &mut news)?;
            if is_gone {
                news.words.push(Word::Gone);
            }
            news.tell(&self.host);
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

    /// Whether the host has said something, a child has ended, the program runs or cannot, and it has written for the first time.
    fn wait(&self, family: &Family) -> io::Result<[bool; 4]> {
        let mut waiting = vec![readable(&self.host), readable(&self.ended)];
        waiting.extend(family.answer.iter().map(readable));
        let output = waiting.len();
        waiting.extend(family.output.iter().flat_map(UnusedOutput::reading_ends).map(readable));
        wait_for(&mut waiting, None)?;
        let is_ready = |some: &[PollFd<'_>]| some.iter().any(|waited| !waited.revents().is_empty());
        Ok([&waiting[..1], &waiting[1..2], &waiting[2..output], &waiting[output..]].map(is_ready))
    }

    /// Whether nothing is left.
    fn reap(&self, family: &mut Family, news: &mut News) -> io::Result<bool> {
        // Before the children are looked at: the end of a later one is told again.
        self.ended.read_signal()?;
        loop {
            match wait(WaitOptions::NOHANG) {
                Ok(Some((pid, status))) if pid == family.leader => {
                    news.words.extend(family.take_answer());
                    family.give_up_output(news);
                    news.words.push(Word::Ended(exit(ExitStatus::from_raw(status.as_raw()))));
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
        let mut pause = ROUND_MIN;
        loop {
            // Parents before their children, which then come to this process.
            for child in children() {
                let _ = kill_process(child, Signal::KILL);
            }
            wait_for(&mut [readable(&self.ended)], Timespec::try_from(pause).ok())?;
            let mut news = News::default();
            let is_gone = self.reap(family, &mut news)?;
            news.tell(&self.host);
            if is_gone {
                return Ok(());
            }
            pause = (pause * 2).min(ROUND_MAX);
        }
    }
}

impl Family {
    fn start(job: &[u8]) -> io::Result<Family> {
        let (output, (answer, theirs)) = (UnusedOutput::new()?, pipe_with(PipeFlags::CLOEXEC)?);
        let parent = getpid();
        let Some(leader) = sys::fork()? else { exec::begin(job, output.writing_ends(), parent, theirs) };
        Ok(Family { leader, answer: Some(File::from(answer)), output: Some(output) })
    }

    fn give_up_output(&mut self, news: &mut News) {
        if let Some(output) = self.output.take() {
            news.pipes = output.give_up();
            news.words.push(if news.pipes.is_some() { Word::Writes } else { Word::Silent });
        }
    }

    fn take_answer(&mut self) -> Option<Word> {
        let mut answer = [0; exec::FAILURE_BYTES];
        // One that was killed before it had a program has said nothing, and its end tells.
        let length = self.answer.take()?.read(&mut answer).unwrap_or(0);
        let runs = Word::Runs(self.leader.as_raw_pid());
        Some(exec::decode_failure(&answer[..length]).map_or(runs, |(step, number)| Word::Failed(step, number)))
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
