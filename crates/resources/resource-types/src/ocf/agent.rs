//! Runs a resource through an OCF agent. `online` maps to `start`, `offline` and `terminate` map to `stop`, and both
//! checks map to `monitor`, the thorough one at the depth that the type specifies.
//!
//! Processes that `start` leaves running belong to the resource and are killed with it. Anything that it starts through
//! another daemon is only stopped by `stop`.

mod promotion;

use super::clone_environment::{call_at_start, clone_variables, meta, notify_variables};
use super::parameters::parameters;
use super::server::{Server, setup};
use crate::config_error::ConfigError;
use crate::context::process::{Exit, LineReceiver, ProcessCommand, Signal, Stream};
use crate::exec::output_tail::OutputTail;
use crate::{Call, Context, Failure, ResourceType};
use model::{Value, Win32Code, limit};
use promotion::is_promotable;
use replication::request::{AgentCall, Progress};
use resource_schema::ocf::exit_status::{self, describe_status};
use resource_schema::ocf::{
    ActionVariables, AgentName, EXIT_REASON_PREFIX, MONITOR_DEPTH, MONITOR_TIMEOUT, MONITOR_TIMEOUT_MS, PRIMITIVE_ID,
    RELOAD_ACTION, RELOADABLE, action_variables, agent_variables, can_reload, differences, instance_name,
};
use std::cell::{OnceCell, RefCell};
use std::rc::Rc;
use std::time::Duration;

/// The directory for agents' PID files. Their package has systemd create it at each boot.
const RUN_DIRECTORY: &str = "/run/resource-agents";
/// Time to wait for the rest of a call's process group to exit after it was killed.
const KILL_TIMEOUT: Duration = Duration::from_secs(2);

pub(crate) fn create() -> Box<dyn ResourceType> {
    Box::<OcfAgent>::default()
}

#[derive(Default)]
struct OcfAgent {
    thorough: ThoroughCheck,
    /// The result of the probe before the start.
    probe_status: Option<i32>,
    is_promoted: bool,
    /// It has been notified of its demotion, for which an agent may make the server read-only.
    is_demoting: bool,
    /// That notification has failed, so a successful `demote` proves nothing.
    needs_demotion_check: bool,
    last_step: Option<(u64, Result<(), Failure>)>,
    /// What the copies were doing at the start, or at the latest step.
    latest_call: Option<AgentCall>,
    server: Server,
    /// The answer to the latest question.
    progress: Option<Progress>,
    /// `start` has run to its end and returned an error.
    start_failed: bool,
    /// The version of the resource's data, if that determines which programs the agent needs.
    version: OnceCell<String>,
}

/// The track record of the agent's thorough check since the start.
#[derive(Clone, Copy, PartialEq, Eq, Default, Debug)]
enum ThoroughCheck {
    #[default]
    Untried,
    Works,
    /// The check has never passed although the basic one did, so it needs something that is not set up.
    Unusable,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Action {
    ValidateAll,
    /// The initial, non-recurring `monitor`.
    Probe,
    Start,
    Stop,
    Monitor(u32),
    Promote,
    Demote,
    Notify,
    /// The reload action before OCF 1.1. `ReloadAgent` replaces it.
    Reload,
    ReloadAgent,
}

impl Action {
    fn name(self) -> &'static str {
        match self {
            Action::ValidateAll => "validate-all",
            Action::Probe | Action::Monitor(_) => "monitor",
            Action::Start => "start",
            Action::Stop => "stop",
            Action::Promote => "promote",
            Action::Demote => "demote",
            Action::Notify => "notify",
            Action::Reload => "reload",
            Action::ReloadAgent => "reload-agent",
        }
    }

    fn variables(self, context: &Context) -> ActionVariables {
        let start = &context.start;
        let known = |ms: u32| limit::from_number(ms).map(|ms| Duration::from_millis(ms.into()));
        let pending = [start.pending_timeout_ms, start.deadlock_timeout_ms].into_iter().filter_map(known).min();
        let monitor = Duration::from_millis(start.dword(MONITOR_TIMEOUT, MONITOR_TIMEOUT_MS).into());
        let (limit, interval, depth) = match self {
            Action::Start | Action::Stop | Action::Promote | Action::Demote | Action::Reload | Action::ReloadAgent => {
                (pending, None, 0)
            }
            // A notification can be most of the work: before a promotion, `pgsqlms` waits for a checkpoint.
            Action::Notify => (pending.max(Some(monitor)), None, 0),
            Action::Monitor(depth) => {
                let interval = if depth == 0 { start.looks_alive_ms } else { start.is_alive_ms };
                // An interval of zero would mark the call as a probe.
                (None, Some(known(interval).unwrap_or_default().max(Duration::from_secs(1))), depth)
            }
            Action::ValidateAll | Action::Probe => (None, None, 0),
        };
        ActionVariables { timeout: limit.unwrap_or(monitor), interval: interval.unwrap_or_default(), depth }
    }
}

/// The exit of an action, and the reason that the agent gave.
struct ActionResult {
    exit: Exit,
    reason: String,
}

impl ActionResult {
    fn status(&self) -> Option<i32> {
        match self.exit {
            Exit::Status(status) => Some(status),
            Exit::Signal(_) => None,
        }
    }

    fn status_matches(&self, is_success: impl Fn(i32) -> bool) -> bool {
        self.status().is_some_and(is_success)
    }

    fn failure(self, action: Action) -> Failure {
        let action_name = action.name();
        let exit = match self.exit {
            Exit::Status(status) => format!("`{action_name}` returned {}", describe_status(status)),
            exit @ Exit::Signal(_) => format!("`{action_name}` {exit}"),
        };
        let code = match self.status_matches(exit_status::is_configuration_error) {
            true => Win32Code::ERROR_CLUSTER_RESOURCE_CONFIGURATION_ERROR,
            false => Win32Code::ERROR_RESOURCE_FAILED,
        };
        Failure::new(code, if self.reason.is_empty() { exit } else { format!("{exit}: {}", self.reason) })
    }
}

fn timed_out(message: String) -> Failure {
    Failure::new(Win32Code::ERROR_RESOURCE_CALL_TIMED_OUT, message)
}

impl OcfAgent {
    async fn call(&self, context: &Context, action: Action) -> Result<ActionResult, Failure> {
        self.call_with(context, action, self.peers_for(context, action).as_ref()).await
    }

    async fn call_with(
        &self,
        context: &Context,
        action: Action,
        peers: Option<&AgentCall>,
    ) -> Result<ActionResult, Failure> {
        let agent = AgentName::parse(&context.start.type_name).map_err(ConfigError::Name)?;
        let directory = context.create_resource_directory()?;
        let settings = action.variables(context);
        let (instance, of_clone) = match context.start.text(PRIMITIVE_ID) {
            "" => (instance_name(&context.start.resource_name, &context.start.resource.to_string()), Vec::new()),
            shared => (shared.into(), clone_variables(context)?),
        };
        let environment = [
            context.environment(),
            agent_variables(&agent, &instance),
            parameters(context, &agent, &self.version, settings.timeout)
                .await
                .map_err(|error| timed_out(error.to_string()))?,
            action_variables(action.name(), &settings),
            of_clone,
            Vec::from_iter(
                (self.is_promoted && matches!(action, Action::Monitor(_))).then(|| meta("role", "Promoted")),
            ),
            peers.map(|call| notify_variables(call, &instance)).unwrap_or_default(),
        ];
        let (tail, exit_reason) = (OutputTail::default(), Rc::<RefCell<Option<String>>>::default());
        let command = ProcessCommand {
            directory,
            environment: environment.into_iter().flatten().collect(),
            receive_line: tail.record(capture_exit_reason(context.log_lines(), Rc::clone(&exit_reason))),
            ..ProcessCommand::new(agent.path().display(), [action.name()])
        };
        let (mut process, exit) =
            if !matches!(action, Action::Start | Action::Stop | Action::Reload | Action::ReloadAgent) {
                let timeout_error = || {
                    timed_out(format!("`{}` did not return within {} ms", action.name(), settings.timeout.as_millis()))
                };
                context.run_process(command, settings.timeout).await.ok_or_else(timeout_error)??
            } else {
                // The host enforces the timeouts of these actions.
                let mut process = context.start_process(command).await?;
                let exit = process.exited().await;
                (process, exit)
            };
        process.output_received().await;
        if exit.success() && !matches!(action, Action::ValidateAll | Action::Probe | Action::Monitor(_) | Action::Stop)
        {
            process.keep(!context.start.may_outlive_host()).await;
        } else {
            process.signal_group(Signal::KILL);
            process.wait_for_group(KILL_TIMEOUT).await;
        }
        let reason = exit_reason.take().unwrap_or_else(|| tail.error().trim_start().to_owned());
        Ok(ActionResult { exit, reason })
    }

    async fn expect(&self, context: &Context, action: Action, is_success: impl Fn(i32) -> bool) -> Result<(), Failure> {
        let outcome = self.call(context, action).await?;
        if outcome.status_matches(is_success) { Ok(()) } else { Err(outcome.failure(action)) }
    }

    /// Runs `validate-all` but only logs a failure, and lets `start` decide. Some agents reject settings that they can
    /// start with; `nginx` rejects its own default status page.
    async fn validate(&self, context: &Context) -> Result<(), Failure> {
        let outcome = self.call(context, Action::ValidateAll).await?;
        if !outcome.status_matches(|status| matches!(status, exit_status::SUCCESS | exit_status::UNIMPLEMENTED)) {
            context.log(Stream::Host, &outcome.failure(Action::ValidateAll).message);
        }
        Ok(())
    }

    /// Validates and probes. An agent that cannot even probe is not started, so it needs no `stop` either.
    async fn prepare(&mut self, context: &Context) -> Result<(), Failure> {
        // On an error the directory already exists, or the agent can do without it.
        let _ = std::fs::create_dir(RUN_DIRECTORY);
        self.latest_call = call_at_start(context);
        setup::prepare(context).await?;
        self.validate(context).await?;
        let probe = self.call(context, Action::Probe).await?;
        if probe.status_matches(exit_status::is_configuration_error) {
            return Err(probe.failure(Action::Probe));
        }
        self.probe_status = probe.status();
        Ok(())
    }

    /// Starts the service. An instance that is already running is stopped first: it was started outside the cluster, so
    /// nothing would stop it when the lease expires.
    async fn start(&mut self, context: &Context) -> Result<(), Failure> {
        if is_promotable(context) && self.probe_status != Some(exit_status::NOT_RUNNING) {
            self.prepare_recovery(context, self.probe_status).await;
            self.stop(context).await?;
        } else if self.probe_status.is_some_and(exit_status::is_running) {
            context.log(Stream::Host, "it was already running outside the cluster, so it is stopped first");
            self.stop(context).await?;
        }
        let outcome = self.call(context, Action::Start).await?;
        self.start_failed = outcome.status_matches(|status| status != exit_status::SUCCESS);
        if outcome.exit.success() { Ok(()) } else { Err(outcome.failure(Action::Start)) }
    }

    /// Stops the service. Many agents reject in `stop` the parameters that they rejected in `start`; then a probe that
    /// finds nothing is enough. It is not after a successful start, because a probe with invalid parameters also
    /// answers "not running".
    async fn ensure_stopped(&self, context: &Context) -> Result<(), Failure> {
        let Err(failure) = self.stop(context).await else { return Ok(()) };
        // Some agents refuse to stop a promoted copy, and without a lease nobody else demotes it.
        if self.demote_if_promoted(context).await {
            return self.stop(context).await;
        }
        if self.start_failed && self.call(context, Action::Probe).await?.status() == Some(exit_status::NOT_RUNNING) {
            context.log(Stream::Host, &format!("it has not started and is not running, although {failure}"));
            return Ok(());
        }
        Err(failure)
    }

    async fn stop(&self, context: &Context) -> Result<(), Failure> {
        self.expect(context, Action::Stop, |status| matches!(status, exit_status::SUCCESS | exit_status::NOT_RUNNING))
            .await
    }

    async fn check(&self, context: &Context) -> Result<(), Failure> {
        let outcome = self.call(context, Action::Monitor(0)).await?;
        if outcome.status() == Some(exit_status::DEGRADED) {
            context.log(Stream::Host, &format!("`monitor` returned {}", describe_status(exit_status::DEGRADED)));
        }
        if outcome.status_matches(|status| self.is_healthy(context, status)) {
            check_processes_are_ours(context)
        } else {
            Err(outcome.failure(Action::Monitor(0)))
        }
    }

    /// Runs the thorough check, which only counts after it has passed once. Agents recommend checks that need extra
    /// setup, such as the status page of `nginx`.
    async fn check_thoroughly(&mut self, context: &Context) -> Result<(), Failure> {
        let depth = context.start.dword(MONITOR_DEPTH, 0);
        if depth == 0 || self.thorough == ThoroughCheck::Unusable {
            return self.check(context).await;
        }
        let action = Action::Monitor(depth);
        let failure = match self.call(context, action).await {
            Ok(outcome) if outcome.status_matches(|status| self.is_healthy(context, status)) => {
                self.thorough = ThoroughCheck::Works;
                return check_processes_are_ours(context);
            }
            Ok(outcome) => outcome.failure(action),
            Err(failure) => failure,
        };
        if self.thorough == ThoroughCheck::Works {
            return Err(failure);
        }
        self.check(context).await?;
        self.thorough = ThoroughCheck::Unusable;
        let why = failure.message;
        let message =
            format!("the check at depth {depth} has never passed, so the check at depth 0 is used instead: {why}");
        context.log(Stream::Host, &message);
        Ok(())
    }
}

/// Fails if the processes that the cluster started are gone. A service restarted by hand is not a process of the host,
/// and would outlive the lease.
fn check_processes_are_ours(context: &Context) -> Result<(), Failure> {
    if !context.start.may_outlive_host() && context.processes().detect_escape() {
        let message =
            "the processes that the cluster started have exited, and the running instance was started outside it";
        return Err(Failure::failed(message));
    }
    Ok(())
}

/// Returns a receiver that forwards each line and stores the agent's `ocf-exit-reason`. If there is none, the caller
/// uses the last line of stderr.
fn capture_exit_reason(next: LineReceiver, exit_reason: Rc<RefCell<Option<String>>>) -> LineReceiver {
    Rc::new(move |stream, line| {
        if stream == Stream::Stderr
            && let Some(reason) = line.trim().strip_prefix(EXIT_REASON_PREFIX)
        {
            exit_reason.replace(Some(reason.trim().to_owned()));
        }
        next(stream, line);
    })
}

impl ResourceType for OcfAgent {
    fn open<'a>(&'a mut self, context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(self.prepare(context))
    }

    fn online<'a>(&'a mut self, context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(self.start(context))
    }

    fn offline<'a>(&'a mut self, context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(self.stop(context))
    }

    fn terminate<'a>(&'a mut self, context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(self.ensure_stopped(context))
    }

    fn close<'a>(&'a mut self, context: &'a Context) -> Call<'a, ()> {
        Box::pin(async { setup::remove_files(context) })
    }

    fn looks_alive<'a>(&'a mut self, context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(self.check(context))
    }

    fn is_alive<'a>(&'a mut self, context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(self.check_thoroughly(context))
    }

    fn control<'a>(&'a mut self, context: &'a Context, _code: u32, input: &'a [u8]) -> Call<'a, Result<(), Failure>> {
        Box::pin(self.take_step(context, input))
    }

    fn take_control_output(&mut self) -> String {
        self.progress.take().map(|progress| serde_json::json!(progress).to_string()).unwrap_or_default()
    }

    fn can_reconfigure(&self, context: &Context, properties: &[(String, Value)]) -> bool {
        let start = &context.start;
        can_reload(start.property(RELOADABLE), differences(&start.properties, properties))
    }

    fn reconfigure<'a>(&'a mut self, context: &'a Context) -> Call<'a, Result<(), Failure>> {
        let action = match context.start.text(RELOAD_ACTION) {
            "reload-agent" => Action::ReloadAgent,
            _ => Action::Reload,
        };
        Box::pin(self.expect(context, action, |status| status == exit_status::SUCCESS))
    }
}
