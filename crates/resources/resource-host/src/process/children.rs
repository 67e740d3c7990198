//! Every process below the host: which attempt it belongs to, and how it is ended and reaped.
//!
//! The host's own children are the guard and the [subreapers](crate::subreaper), each with one program and all that this has left. So an
//! attempt is ended by ending its subreapers' families. Cgroups, where there are any, do it at one blow. A subreaper of whose program nothing is
//! left runs the next one, of any resource: so a health check costs no process but its own.
//!
//! The host is a subreaper itself: when one of them was killed, its family comes here, and is killed too.

use crate::async_fd::LazyAsyncFd;
use crate::lease::guard::GuardMessage;
use crate::lease::guard_link::GuardLink;
use crate::process::cgroup::Cgroup;
use crate::process::inherited_env;
use crate::process::job::{self, JobEvent};
use crate::process::procfs;
use crate::process::subreaper::link::{POLL_INTERVAL_MAX, POLL_INTERVAL_MIN, Subreaper, next_events};
use crate::process::sweep::kill_exact;
use crate::services::held_service::HeldService;
use crate::subcommands;
use model::{Attempt, BootTime, Incarnation, ResourceId};
use resource_types::context::environment::{INCARNATION, NODE_DIR};
use rustix::event::{PollFd, PollFlags, Timespec, poll};
use rustix::process::{Pid, Signal, WaitOptions, kill_process, wait};
use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::os::fd::{AsFd, OwnedFd};
use std::os::unix::net::UnixStream;
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::rc::Rc;
use std::time::{Duration, Instant};
use tokio::io::Interest;
use tokio::sync::Notify;

/// Enough for the checks of a thousand resources that are made together ([`crate::monitor::check_schedule`]).
const IDLE_MAX: usize = 256;
/// A subreaper that has not ended its family by then may be killed itself.
pub(crate) const SUBREAPER_EXIT_TIMEOUT: Duration = Duration::from_secs(1);

/// Names an attempt among all that the host ever ran.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) struct Owner {
    pub(crate) resource: ResourceId,
    pub(crate) attempt: Attempt,
}

pub(crate) struct Children {
    /// By process id, until they are reaped. One of them is the template.
    subreapers: RefCell<BTreeMap<i32, Rc<Subreaper>>>,
    /// Makes the others, and runs nothing itself.
    fork_server: RefCell<Option<Rc<Subreaper>>>,
    /// Those that have nothing to do, the last used last.
    idle: RefCell<Vec<Rc<Subreaper>>>,
    /// How many were asked for and are not known yet.
    pending_spawns: Cell<usize>,
    /// What systemd runs for this host.
    services: RefCell<BTreeSet<HeldService>>,
    guard: RefCell<GuardLink>,
    guard_knows_lease: Cell<bool>,
    state_dir: PathBuf,
    incarnation: Incarnation,
    /// The cgroup of this life, where there is one.
    pub(crate) cgroup: Option<Cgroup>,
    /// Wakes who waits for what an attempt has started. With a thousand attempts, one that ends must not wake all.
    waiting: RefCell<BTreeMap<Owner, Rc<Notify>>>,
    /// Wakes who waits for everything.
    reaped: Notify,
    /// A subreaper did not end its family: what is left of it is a child of this process.
    has_orphans: Cell<bool>,
}

impl Children {
    /// Starts the guard, which then knows the cgroup.
    pub(crate) fn new(state_dir: &Path, incarnation: Incarnation, cgroup: Option<Cgroup>) -> io::Result<Children> {
        rustix::process::set_child_subreaper(Some(rustix::process::getpid()))?;
        let children = Children {
            subreapers: RefCell::default(),
            fork_server: RefCell::default(),
            idle: RefCell::default(),
            pending_spawns: Cell::new(0),
            services: RefCell::default(),
            guard: RefCell::new(GuardLink::start(state_dir, incarnation)?),
            guard_knows_lease: Cell::new(false),
            state_dir: state_dir.to_owned(),
            incarnation,
            cgroup,
            waiting: RefCell::default(),
            reaped: Notify::new(),
            has_orphans: Cell::new(false),
        };
        children.send_state_to_guard()?;
        Ok(children)
    }

    /// One that has nothing to do. What it is given may run until the lease ends, and the guard knows both when this returns.
    pub(crate) async fn acquire_subreaper(self: &Rc<Self>, until: Option<BootTime>) -> io::Result<Rc<Subreaper>> {
        // The keeper tells of every renewal, but maybe not yet of the first. With an older one the guard only acts earlier.
        if let Some(until) = until.filter(|_| !self.guard_knows_lease.get()) {
            self.guard.borrow_mut().send(&GuardMessage::Lease(until)).map_err(guard_error)?;
            self.guard_knows_lease.set(true);
        }
        if let Some(idle) = self.idle.borrow_mut().pop() {
            return Ok(idle);
        }
        let _pending = PendingSpawn::new(self);
        let (control, child_end) = UnixStream::pair()?;
        control.set_nonblocking(true)?;
        self.fork_server()?.send_all(&[job::JOB], &[child_end.as_fd()]).await?;
        drop(child_end);
        let (events, _) =
            next_events(&mut LazyAsyncFd::new(control.as_fd(), Interest::READABLE)).await.unwrap_or_default();
        let pid = match events.first() {
            Some(JobEvent::Ready(pid)) => *pid,
            Some(JobEvent::Failed(_, number)) => return Err(io::Error::from_raw_os_error(*number)),
            _ => return Err(io::Error::other("the process that makes others has ended")),
        };
        self.add(pid, control)
    }

    /// Starts it when there is none.
    fn fork_server(&self) -> io::Result<Rc<Subreaper>> {
        if let Some(fork_server) = &*self.fork_server.borrow() {
            return Ok(Rc::clone(fork_server));
        }
        let (control, child_end) = UnixStream::pair()?;
        control.set_nonblocking(true)?;
        let mut command = Command::new(subcommands::own_program()?);
        inherited_env::sanitize(&mut command);
        let child = command
            .arg(subcommands::SUBREAPER)
            .env(NODE_DIR, &self.state_dir)
            .env(INCARNATION, self.incarnation.to_string())
            .stdin(Stdio::from(OwnedFd::from(child_end)))
            .stdout(Stdio::null())
            .stderr(Stdio::null())
            .process_group(0)
            .spawn()?;
        let fork_server = self.add(child.id().cast_signed(), control)?;
        *self.fork_server.borrow_mut() = Some(Rc::clone(&fork_server));
        Ok(fork_server)
    }

    /// The guard knows the subreaper when this returns. Refuses one that was killed since it answered: if it is reaped already, the host would wait for
    /// it forever, and kill whoever gets its number.
    fn add(&self, pid: i32, control: UnixStream) -> io::Result<Rc<Subreaper>> {
        // In this order: while its connection is open, the number is its own.
        let process = procfs::stat(pid).filter(|_| !is_closed(&control));
        let start_time = process.ok_or_else(|| io::Error::other("its subreaper has ended"))?.start_time;
        let id = Pid::from_raw(pid).ok_or_else(|| io::Error::other("a process has no id"))?;
        let subreaper = Rc::new(Subreaper::new(id, start_time, control));
        self.subreapers.borrow_mut().insert(pid, Rc::clone(&subreaper));
        if let Err(error) = self.guard.borrow_mut().send(&GuardMessage::Add { subreaper: pid, start_time }) {
            subreaper.dismiss();
            return Err(guard_error(error));
        }
        Ok(subreaper)
    }

    /// Keeps a subreaper for the next program when nothing is left of its last one.
    pub(crate) fn recycle_if_idle(&self, subreaper: &Rc<Subreaper>) {
        let Some(owner) = subreaper.unassign_if_done() else { return };
        self.wake(owner);
        let mut idle = self.idle.borrow_mut();
        if idle.len() >= IDLE_MAX {
            subreaper.dismiss();
        } else if !subreaper.is_dismissed() {
            idle.push(Rc::clone(subreaper));
        }
    }

    fn wake(&self, owner: Owner) {
        if let Some(waiting) = self.waiting.borrow().get(&owner) {
            waiting.notify_waiters();
        }
    }

    /// A service of systemd that may run until the lease ends. The guard knows it when this returns.
    pub(crate) fn register_service(&self, service: &HeldService) -> io::Result<()> {
        self.services.borrow_mut().insert(service.clone());
        self.guard.borrow_mut().send(&GuardMessage::Service(service.clone()))
    }

    /// Nothing is left of it, and nothing starts it.
    pub(crate) fn unregister_service(&self, service: &HeldService) {
        if self.services.borrow_mut().remove(service) {
            self.guard.borrow_mut().send_or_queue(GuardMessage::ServiceGone(service.clone()));
        }
    }

    /// Reaps every child that has ended, and kills what a killed subreaper has left.
    pub(crate) fn reap(&self) {
        while let Ok(Some((pid, status))) = wait(WaitOptions::NOHANG) {
            let child = pid.as_raw_pid();
            let known = self.subreapers.borrow_mut().remove(&child);
            // One that ends in order has ended its family. What it has left otherwise came here before it was reaped.
            if known.is_none() || status.exit_status() != Some(0) {
                self.has_orphans.set(true);
            }
            if let Some(subreaper) = known {
                self.guard.borrow_mut().send_or_queue(GuardMessage::Remove { subreaper: child });
                self.forget(&subreaper);
            }
        }
        if self.has_orphans.get() {
            // A list that is empty twice is empty.
            let found = self.kill_orphans() || self.kill_orphans();
            self.has_orphans.set(found);
        }
        self.reaped.notify_waiters();
    }

    fn forget(&self, subreaper: &Rc<Subreaper>) {
        subreaper.mark_reaped();
        if let Some(owner) = subreaper.unassign_if_done() {
            self.wake(owner);
        }
        self.idle.borrow_mut().retain(|idle| idle.pid != subreaper.pid);
        self.fork_server.borrow_mut().take_if(|fork_server| fork_server.pid == subreaper.pid);
    }

    /// Whether there were any, or may be.
    fn kill_orphans(&self) -> bool {
        // A new subreaper that is not known yet would be taken for one.
        if self.pending_spawns.get() > 0 {
            return true;
        }
        let (guard, subreapers) = (self.guard.borrow().pid(), self.subreapers.borrow());
        let children = procfs::own_children().unwrap_or_default().into_iter();
        let orphans: Vec<i32> = children.filter(|child| *child != guard && !subreapers.contains_key(child)).collect();
        for orphan in orphans.iter().copied().filter_map(Pid::from_raw) {
            let _ = kill_process(orphan, Signal::KILL);
        }
        !orphans.is_empty()
    }

    /// Waits a little, less when something of the attempt has gone.
    async fn wait_with_backoff(&self, owner: Owner, delay: &mut Duration) {
        let waiting = Rc::clone(self.waiting.borrow_mut().entry(owner).or_default());
        let _ = tokio::time::timeout(*delay, waiting.notified()).await;
        *delay = (*delay * 2).min(POLL_INTERVAL_MAX);
    }

    /// Kills everything of an attempt and ends when nothing of it is left.
    pub(crate) async fn kill_attempt(&self, owner: Owner, cgroup: Option<&Cgroup>) {
        let (mut delay, started_at) = (POLL_INTERVAL_MIN, Instant::now());
        let is_owned = |subreaper: &Subreaper| subreaper.owner() == Some(owner);
        // Only a stopped subreaper is killed. Any other waits for a process that hangs on a disk, which would become a stray: all attempts wait for those.
        let is_stopped = |pid: Pid| procfs::stat(pid.as_raw_pid()).is_some_and(|process| process.stopped);
        while self
            .kill_matching(is_owned, cgroup, |pid| started_at.elapsed() > SUBREAPER_EXIT_TIMEOUT && is_stopped(pid))
        {
            self.wait_with_backoff(owner, &mut delay).await;
        }
        self.waiting.borrow_mut().remove(&owner);
        if let Some(cgroup) = cgroup {
            // One that cannot be removed is removed with the life's.
            let _ = cgroup.remove();
        }
    }

    /// Kills everything there is and ends when nothing is left but the guard.
    pub(crate) async fn kill_all(&self) {
        self.idle.take();
        self.fork_server.take();
        let (mut delay, started_at) = (POLL_INTERVAL_MIN, Instant::now());
        while self.kill_matching(|_| true, self.cgroup.as_ref(), |_| started_at.elapsed() > SUBREAPER_EXIT_TIMEOUT) {
            let _ = tokio::time::timeout(delay, self.reaped.notified()).await;
            delay = (delay * 2).min(POLL_INTERVAL_MAX);
        }
    }

    /// Whether anything is left.
    fn kill_matching(
        &self,
        matches: impl Fn(&Subreaper) -> bool,
        cgroup: Option<&Cgroup>,
        is_hung: impl Fn(Pid) -> bool,
    ) -> bool {
        if let Some(cgroup) = cgroup {
            let _ = cgroup.kill();
        }
        for subreaper in self.subreapers.borrow().values().filter(|subreaper| matches(subreaper)) {
            subreaper.dismiss();
            if is_hung(subreaper.pid) {
                kill_exact(subreaper.pid.as_raw_pid(), subreaper.start_time);
            }
        }
        self.reap();
        self.subreapers.borrow().values().any(|subreaper| matches(subreaper))
            || self.has_orphans.get()
            || cgroup.is_some_and(Cgroup::populated)
    }

    /// Nothing is started any more.
    pub(crate) fn remove_cgroup(&self) {
        if let Some(cgroup) = &self.cgroup {
            let _ = cgroup.remove();
        }
    }

    /// Where the guard is told of renewals.
    pub(crate) fn guard_pipe(&self) -> io::Result<OwnedFd> {
        self.guard.borrow().pipe()
    }

    /// The host is awake and ends everything itself.
    pub(crate) fn notify_guard_releasing(&self) {
        let _ = self.guard.borrow_mut().send(&GuardMessage::Releasing);
    }

    /// All that ran under the lease has ended; what runs now ends the rest.
    pub(crate) fn notify_guard_terminating(&self) {
        let _ = self.guard.borrow_mut().send(&GuardMessage::Terminating);
    }

    /// Nothing is left: the guard may go.
    pub(crate) fn dismiss_guard(&self) {
        // When it cannot be told, it finds nothing to end once the host is gone.
        let _ = self.guard.borrow_mut().send(&GuardMessage::Done);
    }

    /// Ends when the guard has died.
    pub(crate) async fn guard_died(&self) -> io::Result<()> {
        let pidfd = self.guard.borrow().pidfd();
        pidfd.readable().await?.retain_ready();
        Ok(())
    }

    /// Starts another guard and tells it everything.
    pub(crate) fn replace_guard(&self, lease: Option<BootTime>) -> io::Result<()> {
        self.guard.borrow_mut().reap();
        let guard = GuardLink::start(&self.state_dir, self.incarnation)?;
        *self.guard.borrow_mut() = guard;
        self.guard_knows_lease.set(false);
        self.send_state_to_guard()?;
        if let Some(until) = lease {
            self.guard.borrow_mut().send(&GuardMessage::Lease(until))?;
            self.guard_knows_lease.set(true);
        }
        Ok(())
    }

    fn send_state_to_guard(&self) -> io::Result<()> {
        let mut guard = self.guard.borrow_mut();
        if let Some(cgroup) = &self.cgroup {
            guard.send(&GuardMessage::Cgroup(cgroup.path().to_owned()))?;
        }
        for (pid, subreaper) in self.subreapers.borrow().iter() {
            guard.send(&GuardMessage::Add { subreaper: *pid, start_time: subreaper.start_time })?;
        }
        self.services.borrow().iter().try_for_each(|service| guard.send(&GuardMessage::Service(service.clone())))
    }
}

fn is_closed(control: &UnixStream) -> bool {
    let mut watched = [PollFd::new(control, PollFlags::empty())];
    poll(&mut watched, Some(&Timespec::default())).is_ok() && watched[0].revents().contains(PollFlags::HUP)
}

fn guard_error(error: io::Error) -> io::Error {
    io::Error::new(error.kind(), format!("the guard does not take it: {error}"))
}

/// Counts a subreaper that was asked for.
struct PendingSpawn(Rc<Children>);

impl PendingSpawn {
    fn new(children: &Rc<Children>) -> PendingSpawn {
        children.pending_spawns.update(|pending_spawns| pending_spawns + 1);
        PendingSpawn(Rc::clone(children))
    }
}

impl Drop for PendingSpawn {
    fn drop(&mut self) {
        self.0.pending_spawns.update(|pending_spawns| pending_spawns - 1);
        // What was put off.
        if self.0.has_orphans.get() {
            self.0.reap();
        }
    }
}
