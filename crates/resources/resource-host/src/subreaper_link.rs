//! The host's side of a [subreaper](crate::subreaper): gives it a program, and hears what becomes of that.

use crate::children::Owner;
use crate::descriptors::{receive_into, send};
use crate::exec::Step;
use crate::job::Word;
use crate::readable::OnDemand;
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
const WORDS: usize = 16;

pub(crate) struct Subreaper {
    pub(crate) pid: Pid,
    /// With the process id it names the process for good.
    pub(crate) start_time: u64,
    /// Non-blocking. It is only listened to while there is a program.
    control: UnixStream,
    /// Many attempts ask the template at once, and only one of them can wait for room in its socket.
    giving: Mutex<()>,
    /// What it runs, or has run last.
    run: RefCell<Option<Rc<Run>>>,
    is_dismissed: Cell<bool>,
}

/// A program, from before its start until nothing is left of it.
pub(crate) struct Run {
    owner: Owner,
    /// The process group that it leads, or why it does not run.
    started: Cell<Option<Result<Pid, (Step, i32)>>>,
    exit: Cell<Option<Exit>>,
    gone: Cell<bool>,
    /// Nobody waits for more of its output.
    has_said_all: Cell<bool>,
    changed: Notify,
}

impl Subreaper {
    pub(crate) fn new(pid: Pid, start_time: u64, control: UnixStream) -> Subreaper {
        Subreaper {
            pid,
            start_time,
            control,
            giving: Mutex::new(()),
            run: RefCell::default(),
            is_dismissed: Cell::new(false),
        }
    }

    /// Whose program it runs, or what is left of one.
    pub(crate) fn owner(&self) -> Option<Owner> {
        self.run.borrow().as_ref().map(|run| run.owner)
    }

    /// From now on it is this attempt's, until nothing is left of the program that it will get.
    pub(crate) fn take_for(&self, owner: Owner) -> Rc<Run> {
        let run = Rc::new(Run {
            owner,
            started: Cell::new(None),
            exit: Cell::new(None),
            gone: Cell::new(false),
            has_said_all: Cell::new(false),
            changed: Notify::new(),
        });
        *self.run.borrow_mut() = Some(Rc::clone(&run));
        run
    }

    /// Sends bytes, with descriptors beside the first of them.
    pub(crate) async fn give(&self, mut bytes: &[u8], mut descriptors: &[BorrowedFd<'_>]) -> io::Result<()> {
        let _turn = self.giving.lock().await;
        let mut control = OnDemand::new(self.control.as_fd(), Interest::WRITABLE);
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
    pub(crate) async fn hear(&self, run: &Run, read_output: impl Fn(Vec<OwnedFd>)) {
        let mut control = OnDemand::new(self.control.as_fd(), Interest::READABLE);
        while let Some((words, pipes)) = next_words(&mut control).await {
            if words.contains(&Word::Writes) {
                read_output(pipes);
            }
            words.iter().for_each(|word| run.take(*word));
            if words.contains(&Word::Gone) {
                return;
            }
        }
        self.dismiss();
    }

    /// It was reaped. What it had not ended itself has come to the host.
    pub(crate) fn was_reaped(&self) {
        if let Some(run) = self.run.borrow().as_ref() {
            run.take(Word::Gone);
        }
    }

    /// Whose program it was of which nothing is left now. It is nobody's then.
    pub(crate) fn set_free(&self) -> Option<Owner> {
        self.run.borrow_mut().take_if(|run| run.is_gone()).map(|run| run.owner)
    }
}

/// With the descriptors that came with them. `None` when the other end is closed.
pub(crate) async fn next_words(control: &mut OnDemand<'_>) -> Option<(Vec<Word>, Vec<OwnedFd>)> {
    let mut bytes = [0; WORDS * Word::BYTES];
    // Each is written as a whole, and there is room for a whole number of them.
    let Ok((length @ 1.., descriptors)) = control.when_ready(|control| receive_into(control, &mut bytes)).await else {
        return None;
    };
    Some((bytes[..length].as_chunks().0.iter().map(|word| Word::decode(*word)).collect(), descriptors))
}

impl Run {
    fn take(&self, word: Word) {
        match word {
            Word::Ready(_) | Word::Writes => {}
            Word::Silent => self.has_said_all.set(true),
            Word::Runs(group) => self.started.set(Pid::from_raw(group).map(Ok)),
            Word::Failed(step, number) => self.started.set(Some(Err((step, number)))),
            Word::Ended(exit) => self.exit.set(Some(exit)),
            Word::Gone => {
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
    pub(crate) fn has_begun(&self) -> bool {
        self.started.get().is_some()
    }

    /// The process group that it leads; `None` before it runs.
    pub(crate) fn group(&self) -> Option<Pid> {
        self.started.get()?.ok()
    }

    /// Ends when it runs, or with the reason why it does not. One that was killed before it ran has ended.
    pub(crate) async fn started(&self) -> Result<(), (Step, i32)> {
        loop {
            match self.started.get() {
                Some(Err(why)) => return Err(why),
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
        self.has_said_all.set(true);
        self.changed.notify_waiters();
    }

    pub(crate) async fn output_ended(&self) {
        while !self.has_said_all.get() {
            self.changed.notified().await;
        }
    }

    /// Waits a little, less when there is news of it.
    pub(crate) async fn look_again(&self, pause: &mut Duration) {
        let _ = timeout(*pause, self.changed.notified()).await;
        *pause = (*pause * 2).min(LOOK_MAX);
    }
}

/// Between two looks while waiting for processes to go.
pub(crate) const LOOK_MIN: Duration = Duration::from_millis(1);
pub(crate) const LOOK_MAX: Duration = Duration::from_millis(50);

#[cfg(test)]
mod tests {
    use super::*;
    use tokio::io::AsyncReadExt;

    #[tokio::test(flavor = "current_thread")]
    async fn several_wait_for_room_in_one_socket() {
        let (control, theirs) = tokio::net::UnixStream::pair().unwrap();
        let (template, mut theirs) = (Subreaper::new(Pid::INIT, 0, control.into_std().unwrap()), theirs);
        let (first, second) = (vec![1; 4 << 20], vec![2; 4 << 20]);
        let mut read = vec![0; first.len() + second.len()];
        tokio::try_join!(template.give(&first, &[]), template.give(&second, &[]), theirs.read_exact(&mut read))
            .unwrap();
        assert!(read == [first, second].concat(), "each comes in one piece");
    }
}
