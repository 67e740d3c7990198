//! One resource that an agent runs. `online` is `start`, `offline` and `terminate` are `stop`, and the two checks are `monitor`, the thorough one at the
//! depth that the type names.
//!
//! What `start` leaves running is a part of the resource and is ended with it. What it has others run, only `stop` ends.

use super::name::AgentName;
use super::reload::{differences, takes_at_once};
use super::status::{self, in_words};
use super::variables::{ActionVariables, action_variables, agent_variables, instance_name, parameters};
use super::{MONITOR_DEPTH, MONITOR_TIMEOUT, MONITOR_TIMEOUT_MS, REASON, RELOAD_ACTION, RELOADABLE};
use crate::last_words::LastWords;
use crate::process::{Exit, Identity, LineReceiver, Process, ProcessCommand, Signal, Stream};
use crate::{Call, Context, Failure, ResourceType};
use model::{Value, Win32Code, limit};
use std::cell::{OnceCell, RefCell};
use std::rc::Rc;
use std::time::Duration;

/// Where agents keep the ids of processes. The package of the agents has it made at each boot, by systemd.
const RUN_DIRECTORY: &str = "/run/resource-agents";
/// How long the rest of a call's process group gets to disappear once it was killed.
const GROUP_PATIENCE: Duration = Duration::from_secs(2);

#[derive(Default)]
pub(crate) struct OcfAgent {
    thorough: Thorough,
    /// Of its data, where that says which programs the agent needs.
    version: OnceCell<String>,
    /// The calls of `start` and of reloads that have left processes, if those are the whole service: the resource starts nothing elsewhere.
    service: RefCell<Vec<Box<dyn Process>>>,
}

/// What is known of the agent's thorough check since the start.
#[derive(Clone, Copy, PartialEq, Eq, Default, Debug)]
enum Thorough {
    #[default]
    Untried,
    Works,
    /// It was never good while the cheap one was: it needs something that has not been set up.
    Unusable,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Action {
    ValidateAll,
    /// The first look at a service.
    Probe,
    Start,
    Stop,
    Monitor(u32),
    /// As the standard was before version 1.1, and since.
    Reload,
    ReloadAgent,
}

impl Action {
    fn word(self) -> &'static str {
        match self {
            Action::ValidateAll => "validate-all",
            Action::Probe | Action::Monitor(_) => "monitor",
            Action::Start => "start",
            Action::Stop => "stop",
            Action::Reload => "reload",
            Action::ReloadAgent => "reload-agent",
        }
    }

    fn variables(self, context: &Context) -> ActionVariables {
        let start = &context.start;
        let known = |ms: u32| limit::of_number(ms).map(|ms| Duration::from_millis(ms.into()));
        let (limit, interval, depth) = match self {
            Action::Start | Action::Stop | Action::Reload | Action::ReloadAgent => {
                let limits = [start.pending_timeout_ms, start.deadlock_timeout_ms];
                (limits.into_iter().filter_map(known).min(), None, 0)
            }
            Action::Monitor(depth) => {
                let interval = if depth == 0 { start.looks_alive_ms } else { start.is_alive_ms };
                // Zero would say that it is the first look.
                (None, Some(known(interval).unwrap_or_default().max(Duration::from_secs(1))), depth)
            }
            Action::ValidateAll | Action::Probe => (None, None, 0),
        };
        let monitor = || Duration::from_millis(start.dword(MONITOR_TIMEOUT, MONITOR_TIMEOUT_MS).into());
        ActionVariables { limit: limit.unwrap_or_else(monitor), interval: interval.unwrap_or_default(), depth }
    }
}

/// How a call ended, and what it said last.
struct Outcome {
    exit: Exit,
    reason: String,
}

impl Outcome {
    fn status(&self) -> Option<i32> {
        match self.exit {
            Exit::Status(status) => Some(status),
            Exit::Signal(_) => None,
        }
    }

    fn is(&self, good: impl Fn(i32) -> bool) -> bool {
        self.status().is_some_and(good)
    }

    fn failure(self, action: Action) -> Failure {
        let word = action.word();
        let exit = match self.exit {
            Exit::Status(status) => format!("`{word}` answered {}", in_words(status)),
            exit @ Exit::Signal(_) => format!("`{word}` {exit}"),
        };
        let code = match self.is(status::is_about_settings) {
            true => Win32Code::ERROR_CLUSTER_RESOURCE_CONFIGURATION_ERROR,
            false => Win32Code::ERROR_RESOURCE_FAILED,
        };
        Failure::new(code, if self.reason.is_empty() { exit } else { format!("{exit}: {}", self.reason) })
    }
}

fn wrong(message: String) -> Failure {
    Failure::new(Win32Code::ERROR_CLUSTER_RESOURCE_CONFIGURATION_ERROR, message)
}

fn timed_out(message: String) -> Failure {
    Failure::new(Win32Code::ERROR_RESOURCE_CALL_TIMED_OUT, message)
}

impl OcfAgent {
    async fn call(&self, context: &Context, action: Action) -> Result<Outcome, Failure> {
        let agent = AgentName::parse(&context.start.type_name).map_err(wrong)?;
        let directory = context.make_resource_directory().map_err(wrong)?;
        let told = action.variables(context);
        let instance = instance_name(&context.start.resource_name, &context.start.resource.to_string());
        let environment = [
            context.environment(),
            agent_variables(&agent, &instance),
            parameters(context, &agent, &self.version, told.limit).await.map_err(timed_out)?,
            action_variables(action.word(), &told),
        ];
        let (said, given) = (LastWords::default(), Rc::<RefCell<Option<String>>>::default());
        let command = ProcessCommand {
            program: agent.path().display().to_string(),
            arguments: vec![action.word().to_owned()],
            directory,
            environment: environment.into_iter().flatten().collect(),
            receive_line: said.listen(remember_reason(context.log_lines(), Rc::clone(&given))),
            identity: Identity::default(),
        };
        let (mut process, exit) = if matches!(action, Action::ValidateAll | Action::Probe | Action::Monitor(_)) {
            let late = || timed_out(format!("`{}` did not return within {} ms", action.word(), told.limit.as_millis()));
            context.run_process(command, told.limit).await.ok_or_else(late)??
        } else {
            // The host limits these itself.
            let mut process = context.start_process(command).await?;
            let exit = process.exited().await;
            (process, exit)
        };
        process.output_received().await;
        if exit.success() && matches!(action, Action::Start | Action::Reload | Action::ReloadAgent) {
            match !context.start.starts_elsewhere() && process.left_behind().await > 0 {
                true => self.service.borrow_mut().push(process),
                false => process.keep(),
            }
        } else {
            process.signal_group(Signal::KILL);
            process.group_ended(GROUP_PATIENCE).await;
        }
        let reason = given.take().unwrap_or_else(|| said.errors().trim_start().to_owned());
        Ok(Outcome { exit, reason })
    }

    async fn expect(&self, context: &Context, action: Action, good: impl Fn(i32) -> bool) -> Result<(), Failure> {
        let outcome = self.call(context, action).await?;
        if outcome.is(good) { Ok(()) } else { Err(outcome.failure(action)) }
    }

    /// Only told: some agents refuse here what they start with, as `nginx` its own default for the page of its status. `start` has the last word.
    async fn validate(&self, context: &Context) -> Result<(), Failure> {
        let outcome = self.call(context, Action::ValidateAll).await?;
        if !outcome.is(|status| matches!(status, status::SUCCESS | status::UNIMPLEMENTED)) {
            context.log(Stream::Host, &outcome.failure(Action::ValidateAll).message);
        }
        Ok(())
    }

    /// What runs already was started outside the cluster, and nothing would end it with the lease.
    async fn start(&self, context: &Context) -> Result<(), Failure> {
        // An error means that it is there, or that the agent can do without.
        let _ = std::fs::create_dir(RUN_DIRECTORY);
        if self.call(context, Action::Probe).await?.is(status::runs) {
            context.log(Stream::Host, "it runs already, started outside the cluster: it is stopped first");
            self.stop(context).await?;
        }
        self.expect(context, Action::Start, |status| status == status::SUCCESS).await
    }

    async fn stop(&self, context: &Context) -> Result<(), Failure> {
        self.expect(context, Action::Stop, |status| matches!(status, status::SUCCESS | status::NOT_RUNNING)).await
    }

    async fn check(&self, context: &Context) -> Result<(), Failure> {
        let outcome = self.call(context, Action::Monitor(0)).await?;
        if outcome.status() == Some(status::DEGRADED) {
            context.log(Stream::Host, &format!("`monitor` answered {}", in_words(status::DEGRADED)));
        }
        if outcome.is(status::runs) { self.check_is_own() } else { Err(outcome.failure(Action::Monitor(0))) }
    }

    /// A service that somebody has restarted by hand is none of the host's processes, and would outlive the lease.
    fn check_is_own(&self) -> Result<(), Failure> {
        let calls = self.service.borrow();
        if !calls.is_empty() && calls.iter().all(|call| call.is_gone()) {
            let message = "the processes that the cluster started have ended, and what runs now was started outside it";
            return Err(Failure::new(Win32Code::ERROR_RESOURCE_FAILED, message));
        }
        Ok(())
    }

    /// Agents recommend checks that need more than the service, as `nginx` a page of its status. So one counts only after it was good once.
    async fn check_thoroughly(&mut self, context: &Context) -> Result<(), Failure> {
        let depth = context.start.dword(MONITOR_DEPTH, 0);
        if depth == 0 || self.thorough == Thorough::Unusable {
            return self.check(context).await;
        }
        let action = Action::Monitor(depth);
        let failure = match self.call(context, action).await {
            Ok(outcome) if outcome.is(status::runs) => {
                self.thorough = Thorough::Works;
                return self.check_is_own();
            }
            Ok(outcome) => outcome.failure(action),
            Err(failure) => failure,
        };
        if self.thorough == Thorough::Works {
            return Err(failure);
        }
        self.check(context).await?;
        self.thorough = Thorough::Unusable;
        let why = failure.message;
        let message =
            format!("the check at depth {depth} was never good, so the one at depth 0 stands in for it: {why}");
        context.log(Stream::Host, &message);
        Ok(())
    }
}

/// Passes lines on, and keeps what the agent gives as its reason. One that gives none is taken by its last words.
fn remember_reason(next: LineReceiver, given: Rc<RefCell<Option<String>>>) -> LineReceiver {
    Rc::new(move |stream, line| {
        if stream == Stream::Stderr
            && let Some(reason) = line.trim().strip_prefix(REASON)
        {
            given.replace(Some(reason.trim().to_owned()));
        }
        next(stream, line);
    })
}

impl ResourceType for OcfAgent {
    fn open<'a>(&'a mut self, context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(self.validate(context))
    }

    fn online<'a>(&'a mut self, context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(self.start(context))
    }

    fn offline<'a>(&'a mut self, context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(self.stop(context))
    }

    fn terminate<'a>(&'a mut self, context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(self.stop(context))
    }

    fn looks_alive<'a>(&'a mut self, context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(self.check(context))
    }

    fn is_alive<'a>(&'a mut self, context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(self.check_thoroughly(context))
    }

    fn takes(&self, context: &Context, properties: &[(String, Value)]) -> bool {
        let start = &context.start;
        takes_at_once(start.property(RELOADABLE), differences(&start.properties, properties))
    }

    fn change<'a>(&'a mut self, context: &'a Context) -> Call<'a, Result<(), Failure>> {
        let action = match context.start.text(RELOAD_ACTION) {
            "reload-agent" => Action::ReloadAgent,
            _ => Action::Reload,
        };
        Box::pin(self.expect(context, action, |status| status == status::SUCCESS))
    }

    fn close<'a>(&'a mut self, context: &'a Context) -> Call<'a, ()> {
        Box::pin(async {
            // Only when it is empty.
            let _ = std::fs::remove_dir(context.resource_directory());
        })
    }
}
