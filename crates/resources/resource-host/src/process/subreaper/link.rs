//! The host's side of a [subreaper](crate::subreaper): gives it a program, and hears what becomes of that.

use crate::async_fd::LazyAsyncFd;
use crate::process::children::Owner;
use crate::process::exec::ExecStep;
use crate::process::job::JobEvent;
use crate::process::subreaper::fd_passing::{receive_into, send};
use resource_types::Exit;
use rustix::net::{Shutdown, shutdown};
use rustix::process::{Pid, Signal};
use std::cell::{Cell, RefCell};
use std::io;
use std::os::fd::{AsFd, BorrowedFd, OwnedFd};
use std::os::unix::net::UnixStream;
use std::rc::Rc;
use std::time::Duration;
use tokio::io::Interest;
use tokio::sync::{Mutex, Notify};
use tokio::time::timeout;

/// Words that are taken at once.
const EVENTS_PER_READ: usize = 16;

pub(crate) struct Subreaper {
    pub(crate) pid: Pid,
    /// With the process id it names the process for good.
    pub(crate) start_time: u64,
    /// Non-blocking. It is only listened to while there is a program.
    control: UnixStream,
    /// Many attempts ask the template at once, and only one of them can wait for room in its socket.
    send_lock: Mutex<()>,
    /// What it runs, or has run last.
    run: RefCell<Option<Rc<ProgramRun>>>,
    is_dismissed: Cell<bool>,
}

/// A program, from before its start until nothing is left of it.
pub(crate) struct ProgramRun {
    owner: Owner,
    /// The process group that it leads, or why it does not run.
    started: Cell<Option<Result<Pid, (ExecStep, i32)>>>,
    exit: Cell<Option<Exit>>,
    gone: Cell<bool>,
    /// Nobody waits for more of its output.
    output_done: Cell<bool>,
    changed: Notify,
}

impl Subreaper {
    pub(crate) fn new(pid: Pid, start_time: u64, control: UnixStream) -> Subreaper {
        Subreaper {
            pid,
            start_time,
            control,
            send_lock: Mutex::new(()),
            run: RefCell::default(),
            is_dismissed: Cell::new(false),
        }
    }

    /// Whose program it runs, or what is left of one.
    pub(crate) fn owner(&self) -> Option<Owner> {
        self.run.borrow().as_ref().map(|run| run.owner)
    }

    /// From now on it is this attempt's, until nothing is left of the program that it will get.
    pub(crate) fn assign_to(&self, owner: Owner) -> Rc<ProgramRun> {
        let run = Rc::new(ProgramRun {
            owner,
            started: Cell::new(None),
            exit: Cell::new(None),
            gone: Cell::new(false),
            output_done: Cell::new(false),
            changed: Notify::new(),
        });
        *self.run.borrow_mut() = Some(Rc::clone(&run));
        run
    }

    /// Sends bytes, with descriptors beside the first of them.
    pub(crate) async fn send_all(&self, mut bytes: &[u8], mut descriptors: &[BorrowedFd<'_>]) -> io::Result<()> {
        let _lock = self.send_lock.lock().await;
        let mut control = LazyAsyncFd::new(self.control.as_fd(), Interest::WRITABLE);
        while !bytes.is_empty() {
            let sent = control.when_ready(|control| send(control, bytes, descriptors)).await?;
            bytes = &bytes[sent..];
            descriptors = &[];
        }
        Ok(())
    }

    /// To all processes of the program's group.
    pub(crate) fn signal(&self, number: u8) {
        // An error means that nothing is left.
        let _ = send(&self.control, &[number], &[]);
    }

    /// It sees the connection end, kills all there is, and ends.
    pub(crate) fn dismiss(&self) {
        self.is_dismissed.set(true);
        // An error means that it is gone.
        let _ = shutdown(&self.control, Shutdown::Write);
    }

    pub(crate) fn is_dismissed(&self) -> bool {
        self.is_dismissed.get()
    }

    /// Takes what it says of a program until nothing is left of that, also when it was reaped before it was heard. One that cannot be heard is dismissed.
    pub(crate) async fn receive_events(&self, run: &ProgramRun, read_output: impl Fn(Vec<OwnedFd>)) {
        let mut control = LazyAsyncFd::new(self.control.as_fd(), Interest::READABLE);
        while let Some((events, pipes)) = next_events(&mut control).await {
            if events.contains(&JobEvent::Output) {
                read_output(pipes);
            }
            events.iter().for_each(|event| run.apply(*event));
            if events.contains(&JobEvent::Gone) {
                return;
            }
        }
        self.dismiss();
    }

    /// It was reaped. What it had not ended itself has come to the host.
    pub(crate) fn mark_reaped(&self) {
        if let Some(run) = self.run.borrow().as_ref() {
            run.apply(JobEvent::Gone);
        }
    }

    /// Whose program it was of which nothing is left now. It is nobody's then.
    pub(crate) fn unassign_if_done(&self) -> Option<Owner> {
        self.run.borrow_mut().take_if(|run| run.is_gone()).map(|run| run.owner)
    }
}

/// With the descriptors that came with them. `None` when the other end is closed.
pub(crate) async fn next_events(control: &mut LazyAsyncFd<'_>) -> Option<(Vec<JobEvent>, Vec<OwnedFd>)> {
    let mut bytes = [0; EVENTS_PER_READ * JobEvent::BYTES];
    // Each is written as a whole, and there is room for a whole number of them.
    let Ok((length @ 1.., descriptors)) = control.when_ready(|control| receive_into(control, &mut bytes)).await else {
        return None;
    };
    Some((bytes[..length].as_chunks().0.iter().map(|event| JobEvent::decode(*event)).collect(), descriptors))
}

impl ProgramRun {
    fn apply(&self, event: JobEvent) {
        match event {
            JobEvent::Ready(_) | JobEvent::Output => {}
            JobEvent::NoOutput => self.output_done.set(true),
            JobEvent::Running(group) => self.started.set(Pid::from_raw(group).map(Ok)),
            JobEvent::Failed(step, number) => self.started.set(Some(Err((step, number)))),
            JobEvent::Exited(exit) => self.exit.set(Some(exit)),
            JobEvent::Gone => {
                // The kernel has killed the program with its parent.
                self.exit.set(self.exit.get().or(Some(Exit::Signal(Signal::KILL.as_raw()))));
                self.gone.set(true);
            }
        }
        self.changed.notify_waiters();
    }

    /// Nothing is left of it.
    pub(crate) fn is_gone(&self) -> bool {
        self.gone.get()
    }

    /// It runs, or never will.
    pub(crate) fn has_start_result(&self) -> bool {
        self.started.get().is_some()
    }

    /// The process group that it leads; `None` before it runs.
    pub(crate) fn group(&self) -> Option<Pid> {
        self.started.get()?.ok()
    }

    /// Ends when it runs, or with the reason why it does not. One that was killed before it ran has ended.
    pub(crate) async fn started(&self) -> Result<(), (ExecStep, i32)> {
        loop {
            match self.started.get() {
                Some(Err(failure)) => return Err(failure),
                None if !self.gone.get() => self.changed.notified().await,
                _ => return Ok(()),
            }
        }
    }

    pub(crate) async fn exited(&self) -> Exit {
        loop {
            match self.exit.get() {
                Some(exit) => return exit,
                None => self.changed.notified().await,
            }
        }
    }

    pub(crate) fn end_output(&self) {
        self.output_done.set(true);
        self.changed.notify_waiters();
    }

    pub(crate) async fn output_ended(&self) {
        while !self.output_done.get() {
            self.changed.notified().await;
        }
    }

    /// Waits a little, less when there is news of it.
    pub(crate) async fn wait_with_backoff(&self, delay: &mut Duration) {
        let _ = timeout(*delay, self.changed.notified()).await;
        *delay = (*delay * 2).min(POLL_INTERVAL_MAX);
    }
}

/// Between two looks while waiting for processes to go.
pub(crate) const POLL_INTERVAL_MIN: Duration = Duration::from_millis(1);
pub(crate) const POLL_INTERVAL_MAX: Duration = Duration::from_millis(50);

#[cfg(test)]
mod tests {
    use super::*;
    use tokio::io::AsyncReadExt;

    #[tokio::test(flavor = "current_thread")]
    async fn concurrent_sends_do_not_interleave() {
        let (control, peer) = tokio::net::UnixStream::pair().unwrap();
        let (fork_server, mut peer) = (Subreaper::new(Pid::INIT, 0, control.into_std().unwrap()), peer);
        let (first, second) = (vec![1; 4 << 20], vec![2; 4 << 20]);
        let mut read = vec![0; first.len() + second.len()];
        tokio::try_join!(
            fork_server.send_all(&first, &[]),
            fork_server.send_all(&second, &[]),
            peer.read_exact(&mut read)
        )
        .unwrap();
        assert!(read == [first, second].concat(), "each comes in one piece");
    }
}
