//! Starts the processes of an attempt: under the lease, known to the guard, in the attempt's cgroup where there is one.

use crate::cgroup::Cgroup;
use crate::children::{Children, Owner};
use crate::exec::Step;
use crate::identity;
use crate::job;
use crate::lease::Lease;
use crate::output::Output;
use crate::polling::{Tally, Unread};
use crate::procfs;
use crate::shared_programs::{Part, SharedPrograms, UsedPart};
use crate::subreaper_link::{LOOK_MIN, Run, Subreaper};
use model::Win32Code;
use resource_types::process::{LineReceiver, Ran, Signal, Stream};
use resource_types::{Call, Exit, Failure, NodeIdentity, Process, ProcessCommand, Processes};
use resource_types::{SharedOrder, SharedProgram};
use rustix::process::{Pid, test_kill_process_group};
use std::cell::{Cell, RefCell};
use std::io;
use std::os::fd::OwnedFd;
use std::rc::Rc;
use std::time::Duration;
use tokio::task::{spawn_local, yield_now};
use tokio::time::{Instant, sleep_until};

/// How long the output of an ended process is waited for when others hold it open.
const OUTPUT_PATIENCE: Duration = Duration::from_millis(200);
/// What a process has started may end so much later than it does.
const PARTING: Duration = Duration::from_millis(100);

/// What every start of this host needs.
pub(crate) struct Starter {
    pub(crate) lease: Rc<Lease>,
    pub(crate) children: Rc<Children>,
    pub(crate) node: Rc<NodeIdentity>,
    /// The soft limit of open files that applications get; the host raised its own.
    pub(crate) file_limit: Option<u64>,
    pub(crate) shared: SharedPrograms,
    /// The health checks of which nothing was heard yet.
    pub(crate) unheard: Tally,
}

/// When processes may be started.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Permit {
    /// While the lease is held.
    Lease,
    /// They only end something. They get no cgroup, because the guard may still be killing all that is in the one of this life.
    Always,
}

/// The processes of one attempt.
pub(crate) struct AttemptProcesses {
    starter: Rc<Starter>,
    owner: Owner,
    permit: Permit,
    /// From the first start until the attempt's processes have ended.
    cgroup: RefCell<Option<Cgroup>>,
    /// During a health check.
    unread: Cell<Option<Unread>>,
    /// What it has in programs of its group.
    parts: RefCell<Vec<Rc<Part>>>,
}

impl AttemptProcesses {
    pub(crate) fn new(starter: Rc<Starter>, owner: Owner, permit: Permit) -> AttemptProcesses {
        let (cgroup, unread, parts) = Default::default();
        AttemptProcesses { starter, owner, permit, cgroup, unread, parts }
    }

    /// Programs that start from now on run at once, but nothing is heard of them for so long.
    pub(crate) fn leave_unread(&self, unread: Option<Unread>) {
        self.unread.set(unread);
    }

    /// Kills every process of the attempt and ends when none is left.
    pub(crate) async fn end(&self) {
        for part in self.parts.take() {
            part.leave(Duration::ZERO).await;
        }
        let cgroup = self.cgroup.borrow().clone();
        self.starter.children.end(self.owner, cgroup.as_ref()).await;
        self.cgroup.take();
    }

    fn make_cgroup(&self) -> Result<(), Failure> {
        let needs_one = self.permit == Permit::Lease && self.cgroup.borrow().is_none();
        let Some(life) = self.starter.children.cgroup.as_ref().filter(|_| needs_one) else { return Ok(()) };
        let made = life.create_for_resource(self.owner.resource).map_err(|error| {
            Failure::new(Win32Code::ERROR_RESMON_CREATE_FAILED, format!("its cgroup cannot be made: {error}"))
        })?;
        self.cgroup.replace(Some(made));
        Ok(())
    }

    pub(crate) fn require_lease(&self) -> Result<(), Failure> {
        if self.permit == Permit::Always || self.starter.lease.held() { Ok(()) } else { Err(no_lease()) }
    }

    async fn start(&self, mut command: ProcessCommand, unread: Option<Unread>) -> Result<Box<dyn Process>, Failure> {
        self.require_lease()?;
        self.make_cgroup()?;
        let job = job::encode(&command, self.starter.file_limit, self.cgroup.borrow().as_ref().map(Cgroup::path));
        // The next of many checks takes this memory while it is still in the cache.
        command.environment = Vec::new();
        let cannot = |error: io::Error| {
            Failure::new(Win32Code::ERROR_RESMON_CREATE_FAILED, format!("no process can be created: {error}"))
        };
        let until = self.starter.lease.until();
        let subreaper = self.starter.children.free_subreaper(until).await.map_err(cannot)?;
        // From here on dropping the process kills it.
        let process = HostedProcess::new(self.owner, subreaper);
        let _unheard = unread.map(|_| self.starter.unheard.one_more());
        if unread.is_some() {
            // The program competes with the host, which first prepares the other checks that are due.
            yield_now().await;
        }
        // Leases 7, C6: as late as can be.
        self.require_lease()?;
        process.subreaper.give(&job, &[]).await.map_err(cannot)?;
        drop(job);
        let heard_from = unread.map(|unread| unread.until(self.starter.unheard.count()));
        process.follow(Rc::clone(&self.starter.children), Rc::clone(&command.receive_line), heard_from);
        match process.run.started().await {
            Ok(()) => Ok(Box::new(process)),
            Err((step, number)) => Err(not_run(&command, step, &io::Error::from_raw_os_error(number))),
        }
    }
}

impl Processes for AttemptProcesses {
    fn start(&self, command: ProcessCommand) -> Call<'_, Result<Box<dyn Process>, Failure>> {
        Box::pin(self.start(command, self.unread.get()))
    }

    fn run(&self, command: ProcessCommand, limit: Duration) -> Call<'_, Option<Ran>> {
        let unread = self.unread.get().map(|unread| unread.within(Some(limit)));
        let running = async move {
            let mut process = self.start(command, unread).await?;
            let exit = process.exited().await;
            Ok((process, exit))
        };
        Box::pin(async move { tokio::time::timeout(limit, running).await.ok() })
    }

    fn share(&self, order: SharedOrder) -> Call<'_, Result<Box<dyn SharedProgram>, Failure>> {
        Box::pin(async {
            let part = self.starter.shared.part_of(self.owner.resource, &order.configuration);
            self.parts.borrow_mut().push(Rc::clone(&part));
            part.join(&self.starter, order).await?;
            Ok(Box::new(UsedPart(part)) as Box<dyn SharedProgram>)
        })
    }
}

pub(crate) fn no_lease() -> Failure {
    Failure::new(Win32Code::ERROR_CLUSTER_NODE_NOT_MEMBER, "the node holds no lease, so nothing may be started on it")
}

fn not_run(command: &ProcessCommand, step: Step, error: &io::Error) -> Failure {
    let program = &command.program;
    if let Some(why) = identity::explain(&command.identity, step, error) {
        let code = Win32Code::ERROR_CLUSTER_RESOURCE_CONFIGURATION_ERROR;
        return Failure::new(code, format!("`{program}` cannot {why}"));
    }
    let code = match error.kind() {
        io::ErrorKind::NotFound => Win32Code::ERROR_FILE_NOT_FOUND,
        io::ErrorKind::PermissionDenied => Win32Code::ERROR_ACCESS_DENIED,
        _ => Win32Code::ERROR_RESMON_ONLINE_FAILED,
    };
    match step {
        Step::Run => Failure::new(code, format!("`{program}` cannot be run: {error}")),
        Step::EnterCgroup => Failure::new(code, format!("`{program}` cannot enter its cgroup: {error}")),
        Step::EnterDirectory => {
            let message = format!("CurrentDirectory {}: {error}", command.directory.display());
            Failure::new(Win32Code::ERROR_CLUSTER_RESOURCE_CONFIGURATION_ERROR, message)
        }
        _ => Failure::new(code, format!("`{program}` cannot be prepared: {error}")),
    }
}

async fn read_output(pipes: Vec<OwnedFd>, receive_line: LineReceiver, run: Rc<Run>) {
    match Output::new(pipes, Rc::clone(&receive_line)) {
        Ok(output) => output.receive().await,
        Err(error) => receive_line(Stream::Host, &format!("its output cannot be read: {error}")),
    }
    run.end_output();
}

/// A program, by way of its subreaper.
struct HostedProcess {
    subreaper: Rc<Subreaper>,
    run: Rc<Run>,
    /// What is left of the group runs on when this is dropped.
    kept: bool,
}

impl HostedProcess {
    fn new(owner: Owner, subreaper: Rc<Subreaper>) -> HostedProcess {
        HostedProcess { run: subreaper.take_for(owner), subreaper, kept: false }
    }

    /// Hears what the program says and what becomes of it, until nothing of it is left. Goes on when this is dropped.
    fn follow(&self, children: Rc<Children>, receive_line: LineReceiver, from: Option<Instant>) {
        let (subreaper, run) = (Rc::clone(&self.subreaper), Rc::clone(&self.run));
        spawn_local(async move {
            if let Some(time) = from.filter(|time| *time > Instant::now()) {
                sleep_until(time).await;
            }
            let read = |pipes| drop(spawn_local(read_output(pipes, Rc::clone(&receive_line), Rc::clone(&run))));
            subreaper.hear(&run, read).await;
            children.keep_if_free(&subreaper);
        });
    }

    async fn group_gone(&self) {
        self.run.exited().await;
        let mut pause = LOOK_MIN;
        let exists = |group: Option<Pid>| group.is_some_and(|group| test_kill_process_group(group).is_ok());
        while !self.run.is_gone() && exists(self.run.group()) {
            self.run.look_again(&mut pause).await;
        }
    }
}

impl Process for HostedProcess {
    fn exited(&mut self) -> Call<'_, Exit> {
        Box::pin(self.run.exited())
    }

    fn exited_within(&mut self, patience: Duration) -> Call<'_, Option<Exit>> {
        Box::pin(async move { tokio::time::timeout(patience, self.run.exited()).await.ok() })
    }

    fn left_behind(&self) -> Call<'_, usize> {
        Box::pin(async {
            let (begun, mut pause) = (Instant::now(), LOOK_MIN);
            loop {
                // A process whose parent has ended becomes a child of the subreaper.
                let is_gone = self.run.is_gone();
                let count = if is_gone { 0 } else { procfs::living_children(self.subreaper.pid.as_raw_pid()) };
                if count == 0 || begun.elapsed() > PARTING {
                    return count;
                }
                self.run.look_again(&mut pause).await;
            }
        })
    }

    fn is_gone(&self) -> bool {
        self.run.is_gone()
    }

    fn signal_group(&self, signal: Signal) {
        if !self.run.is_gone() {
            self.subreaper.signal(signal.number() as u8);
        }
    }

    fn group_ended(&mut self, patience: Duration) -> Call<'_, bool> {
        Box::pin(async move { tokio::time::timeout(patience, self.group_gone()).await.is_ok() })
    }

    fn output_received(&mut self) -> Call<'_, ()> {
        Box::pin(async {
            if tokio::time::timeout(OUTPUT_PATIENCE, self.run.output_ended()).await.is_err() {
                self.run.end_output();
            }
        })
    }

    fn keep(mut self: Box<Self>) {
        self.kept = true;
    }
}

impl Drop for HostedProcess {
    fn drop(&mut self) {
        if self.run.is_gone() || self.kept {
            return;
        }
        match self.run.has_begun() {
            true => self.signal_group(Signal::KILL),
            // It may not have its whole job yet.
            false => self.subreaper.dismiss(),
        }
    }
}
