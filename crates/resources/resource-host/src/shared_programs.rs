//! Programs that resources of one group have in common: each adds its part to the configuration, the first starts the program, and it ends with
//! the last.
//!
//! Such a program belongs to no attempt but to the group, under whose id its processes are known; so none of its users ends it for the others.

use crate::children::Owner;
use crate::process::{AttemptProcesses, Permit, Starter};
use model::{Attempt, GroupId, ResourceId, Win32Code, fold};
use resource_types::process::Signal;
use resource_types::{Call, Exit, Failure, Process, ProcessCommand, Processes, SharedOrder, SharedProgram};
use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::rc::Rc;
use std::time::Duration;
use std::{fs, io};
use tokio::sync::Mutex;
use tokio::time::{sleep, timeout};

/// Between two looks whether it still runs.
const LOOK: Duration = Duration::from_millis(200);

/// By the files of their configurations. One that does not run now stays in the list, so that it is not started twice.
#[derive(Default)]
pub(crate) struct SharedPrograms(RefCell<BTreeMap<PathBuf, Rc<Shared>>>);

struct Shared {
    configuration: PathBuf,
    /// Taken for as long as the program is started, changed or ended.
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    head: String,
    parts: BTreeMap<ResourceId, PartText>,
    program: Option<Program>,
}

struct PartText {
    name: String,
    text: String,
}

struct Program {
    processes: AttemptProcesses,
    process: Box<dyn Process>,
}

/// What one attempt has in a program.
pub(crate) struct Part {
    shared: Rc<Shared>,
    resource: ResourceId,
    ran_before: Cell<bool>,
}

impl SharedPrograms {
    /// Of the program with this configuration; nothing is in there yet.
    pub(crate) fn part_of(&self, resource: ResourceId, configuration: &Path) -> Rc<Part> {
        let configuration = configuration.to_owned();
        let mut known = self.0.borrow_mut();
        let shared = known
            .entry(configuration.clone())
            .or_insert_with(|| Rc::new(Shared { configuration, state: Mutex::default() }));
        Rc::new(Part { shared: Rc::clone(shared), resource, ran_before: Cell::new(false) })
    }
}

impl State {
    async fn runs(&mut self) -> bool {
        match &mut self.program {
            Some(program) => program.process.exited_within(Duration::ZERO).await.is_none(),
            None => false,
        }
    }

    /// Of two with one name the program would take one, and it would not be known which.
    fn check_name(&self, resource: ResourceId, name: &str) -> Result<(), Failure> {
        let is_taken = |(other, part): (&ResourceId, &PartText)| *other != resource && fold::equals(&part.name, name);
        match self.parts.iter().any(is_taken) {
            false => Ok(()),
            true => {
                let message = format!("another resource of its group has the name `{name}` online");
                Err(Failure::new(Win32Code::ERROR_ALREADY_EXISTS, message))
            }
        }
    }

    async fn start(
        &mut self,
        starter: &Rc<Starter>,
        group: GroupId,
        command: ProcessCommand,
        configuration: &Path,
    ) -> Result<(), Failure> {
        self.write(configuration)?;
        let owner = Owner { resource: ResourceId(group.0), attempt: Attempt(0) };
        let processes = AttemptProcesses::new(Rc::clone(starter), owner, Permit::Lease);
        match Processes::start(&processes, command).await {
            Ok(process) => {
                self.program = Some(Program { processes, process });
                Ok(())
            }
            Err(failure) => {
                end(&processes).await;
                Err(failure)
            }
        }
    }

    /// A reader of the file sees the old one or the new one.
    fn write(&self, configuration: &Path) -> Result<(), Failure> {
        let text: String =
            [&self.head].into_iter().chain(self.parts.values().map(|part| &part.text)).map(String::as_str).collect();
        let new = configuration.with_extension("new");
        let written = fs::write(&new, text).and_then(|()| fs::rename(&new, configuration));
        written.map_err(|error: io::Error| {
            let message = format!("{} cannot be written: {error}", configuration.display());
            Failure::new(Win32Code::ERROR_RESMON_CREATE_FAILED, message)
        })
    }

    async fn end(&mut self, patience: Duration) {
        let Some(Program { processes, mut process }) = self.program.take() else { return };
        if !patience.is_zero() {
            process.signal_group(Signal::TERMINATE);
            process.group_ended(patience).await;
        }
        drop(process);
        end(&processes).await;
    }
}

/// Boxed, because the end of an attempt ends its parts, and the last part the processes of the program.
fn end(processes: &AttemptProcesses) -> Call<'_, ()> {
    Box::pin(processes.end())
}

impl Part {
    /// The caller has the part leave, also when this fails or is dropped half way.
    pub(crate) async fn join(&self, starter: &Rc<Starter>, order: SharedOrder) -> Result<(), Failure> {
        let SharedOrder { group, command, check, head, part: text, name, .. } = order;
        let mut state = self.shared.state.lock().await;
        state.check_name(self.resource, &name)?;
        state.parts.insert(self.resource, PartText { name, text });
        if state.runs().await {
            self.ran_before.set(true);
            return state.write(&self.shared.configuration);
        }
        state.end(Duration::ZERO).await;
        check()?;
        state.head = head;
        state.start(starter, group, command, &self.shared.configuration).await
    }

    /// Answers whether the program runs on for others. Does nothing when it was called before.
    pub(crate) async fn leave(&self, patience: Duration) -> bool {
        let mut state = self.shared.state.lock().await;
        if state.parts.remove(&self.resource).is_none() {
            return !state.parts.is_empty();
        }
        if state.parts.is_empty() {
            state.end(patience).await;
            return false;
        }
        // An older configuration has a part too many, and nothing else wrong.
        let _ = state.write(&self.shared.configuration);
        state.runs().await
    }

    async fn look(&self) -> Option<Exit> {
        let mut state = self.shared.state.lock().await;
        match &mut state.program {
            Some(program) => program.process.exited_within(Duration::ZERO).await,
            None => Some(Exit::Signal(Signal::KILL.number())),
        }
    }
}

/// The part as its type has it: what is left of it ends with the attempt.
pub(crate) struct UsedPart(pub(crate) Rc<Part>);

impl SharedProgram for UsedPart {
    fn ran_before(&self) -> bool {
        self.0.ran_before.get()
    }

    fn ended(&self) -> Call<'_, Exit> {
        Box::pin(async {
            loop {
                if let Some(exit) = self.0.look().await {
                    return exit;
                }
                sleep(LOOK).await;
            }
        })
    }

    fn ended_within(&self, patience: Duration) -> Call<'_, Option<Exit>> {
        Box::pin(async move { timeout(patience, self.ended()).await.ok() })
    }

    fn leave(&self, patience: Duration) -> Call<'_, bool> {
        Box::pin(self.0.leave(patience))
    }
}
