//! Programs shared by several resources of a group, such as a file server. Each resource adds a section to the
//! configuration. The first one starts the program, and it stops when the last one leaves.
//!
//! The processes are owned by the group rather than by an attempt, so that no resource stops the program for the
//! others.

use crate::lease::timeout::timeout;
use crate::process::attempt::{AttemptProcesses, SpawnPolicy, Spawner};
use crate::process::children::Owner;
use model::{Attempt, GroupId, ResourceId, Win32Code, fold};
use os::Durability::Volatile;
use resource_types::context::process::Signal;
use resource_types::{Call, Exit, Failure, Process, ProcessCommand, Processes, SharedProgram, SharedProgramSpec};
use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::io;
use std::path::{Path, PathBuf};
use std::rc::Rc;
use std::time::Duration;
use tokio::sync::Mutex;
use tokio::time::sleep;

/// Interval for checking whether the program is still running.
const POLL_INTERVAL: Duration = Duration::from_millis(200);

/// Shared programs by configuration file. Entries stay after the program has stopped, so that it is never started
/// twice.
#[derive(Default)]
pub(crate) struct SharedPrograms(RefCell<BTreeMap<PathBuf, Rc<Shared>>>);

struct Shared {
    configuration: PathBuf,
    /// Locked while the program is being started, reconfigured or stopped.
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    header: String,
    sections: BTreeMap<ResourceId, Section>,
    program: Option<Program>,
}

struct Section {
    name: String,
    text: String,
}

struct Program {
    processes: AttemptProcesses,
    process: Box<dyn Process>,
}

/// One attempt's membership in a shared program.
pub(crate) struct Membership {
    shared: Rc<Shared>,
    resource: ResourceId,
    ran_before: Cell<bool>,
}

impl SharedPrograms {
    /// Creates a membership for the program with this configuration file. It has no effect until it joins.
    pub(crate) fn membership_for(&self, resource: ResourceId, configuration: &Path) -> Rc<Membership> {
        let configuration = configuration.to_owned();
        let mut known = self.0.borrow_mut();
        let shared = known
            .entry(configuration.clone())
            .or_insert_with(|| Rc::new(Shared { configuration, state: Mutex::default() }));
        Rc::new(Membership { shared: Rc::clone(shared), resource, ran_before: Cell::new(false) })
    }
}

impl State {
    async fn is_running(&mut self) -> bool {
        match &mut self.program {
            Some(program) => program.process.exited_within(Duration::ZERO).await.is_none(),
            None => false,
        }
    }

    /// Rejects a duplicate name, because it is undefined which of the two sections the program would use.
    fn check_name(&self, resource: ResourceId, name: &str) -> Result<(), Failure> {
        let is_taken =
            |(other, section): (&ResourceId, &Section)| *other != resource && fold::equals(&section.name, name);
        match self.sections.iter().any(is_taken) {
            false => Ok(()),
            true => {
                let message = format!("another resource of its group has the name `{name}` online");
                Err(Failure::new(Win32Code::ERROR_ALREADY_EXISTS, message))
            }
        }
    }

    async fn start(
        &mut self,
        spawner: &Rc<Spawner>,
        group: GroupId,
        command: ProcessCommand,
        configuration: &Path,
    ) -> Result<(), Failure> {
        self.write(configuration)?;
        let owner = Owner { resource: ResourceId(group.0), attempt: Attempt(0) };
        let processes = AttemptProcesses::new(Rc::clone(spawner), owner, SpawnPolicy::UnderLease);
        match Processes::start(&processes, command).await {
            Ok(process) => {
                self.program = Some(Program { processes, process });
                Ok(())
            }
            Err(failure) => {
                kill_processes(&processes).await;
                Err(failure)
            }
        }
    }

    /// Replaces the configuration file atomically.
    fn write(&self, configuration: &Path) -> Result<(), Failure> {
        let text: String = [&self.header]
            .into_iter()
            .chain(self.sections.values().map(|section| &section.text))
            .map(String::as_str)
            .collect();
        os::file::replace(configuration, text.as_bytes(), 0o666, Volatile).map_err(|error: io::Error| {
            let message = format!("{} cannot be written: {error}", configuration.display());
            Failure::new(Win32Code::ERROR_RESMON_CREATE_FAILED, message)
        })
    }

    async fn stop(&mut self, grace_period: Duration) {
        let Some(Program { processes, mut process }) = self.program.take() else { return };
        if !grace_period.is_zero() {
            process.signal_group(Signal::TERMINATE);
            process.wait_for_group(grace_period).await;
        }
        drop(process);
        kill_processes(&processes).await;
    }
}

/// Kills the program's processes. Boxed because of recursion: stopping an attempt leaves its shared programs, and the
/// last one to leave stops the program's processes.
fn kill_processes(processes: &AttemptProcesses) -> Call<'_, ()> {
    Box::pin(processes.kill_all())
}

impl Membership {
    /// Adds the section, and starts the program if necessary. The caller must call `leave`, even if this fails or is
    /// dropped.
    pub(crate) async fn join(&self, spawner: &Rc<Spawner>, request: SharedProgramSpec) -> Result<(), Failure> {
        let SharedProgramSpec { group, command, check, header, section: text, name, .. } = request;
        let mut state = self.shared.state.lock().await;
        state.check_name(self.resource, &name)?;
        state.sections.insert(self.resource, Section { name, text });
        if state.is_running().await {
            self.ran_before.set(true);
            return state.write(&self.shared.configuration);
        }
        state.stop(Duration::ZERO).await;
        check()?;
        state.header = header;
        state.start(spawner, group, command, &self.shared.configuration).await
    }

    /// Removes the section, and returns whether the program keeps running for others. Idempotent.
    pub(crate) async fn leave(&self, grace_period: Duration) -> bool {
        let mut state = self.shared.state.lock().await;
        if state.sections.remove(&self.resource).is_none() {
            return !state.sections.is_empty();
        }
        if state.sections.is_empty() {
            state.stop(grace_period).await;
            return false;
        }
        // If this fails, the old configuration merely has one section too many.
        let _ = state.write(&self.shared.configuration);
        state.is_running().await
    }

    async fn poll_exit(&self) -> Option<Exit> {
        let mut state = self.shared.state.lock().await;
        match &mut state.program {
            Some(program) => program.process.exited_within(Duration::ZERO).await,
            None => Some(Exit::Signal(Signal::KILL.number())),
        }
    }
}

/// The membership as handed to the resource type. The attempt's cleanup leaves the program if the type has not.
pub(crate) struct MembershipHandle(pub(crate) Rc<Membership>);

impl SharedProgram for MembershipHandle {
    fn was_already_running(&self) -> bool {
        self.0.ran_before.get()
    }

    fn exited(&self) -> Call<'_, Exit> {
        Box::pin(async {
            loop {
                if let Some(exit) = self.0.poll_exit().await {
                    return exit;
                }
                sleep(POLL_INTERVAL).await;
            }
        })
    }

    fn exited_within(&self, limit: Duration) -> Call<'_, Option<Exit>> {
        Box::pin(timeout(limit, self.exited()))
    }

    fn leave(&self, grace_period: Duration) -> Call<'_, bool> {
        Box::pin(self.0.leave(grace_period))
    }
}
