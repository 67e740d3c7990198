//! `Scheduled Task`: runs a command at set times while the resource is online. Like every resource it is online on at
//! most one node, so runs never overlap. A time that passes during a run or a failover is skipped.

use super::generic_application::{parse_stop_signal, stop_process};
use crate::config_error::ConfigError;
use crate::context::process::{Process, Signal};
use crate::exec::output_tail::OutputTail;
use crate::exec::process_settings::ProcessSettings;
use crate::schedule::{Schedule, local_zone};
use crate::{Call, Context, Failure, ResourceType, StatusUpdate, Stopwatch};
use jiff::{Timestamp, ZonedDateTime};
use model::name::truncate;
use model::{Value, Win32Code};
use resource_schema::Start;
use resource_schema::types::generic_application::STOP_SIGNAL;
use resource_schema::types::scheduled_task::{
    FIRST_TIME_ZONE, LAST_RESULTS, RUN_TIMEOUT, RUNNING, SCHEDULE, SUCCEEDED, TIME_ZONE, TYPE,
};
use std::time::Duration;

const RESULTS_MAX: usize = 10;
const RESULT_CHARS_MAX: usize = 300;
/// Interval between looks at the wall clock, which can be set at any time.
const CLOCK_INTERVAL: Duration = Duration::from_secs(10);

pub(super) fn create() -> Box<dyn ResourceType> {
    Box::<ScheduledTask>::default()
}

#[derive(Default)]
struct ScheduledTask {
    argv: Vec<String>,
    settings: ProcessSettings,
    schedule: Option<Schedule>,
    /// This node's zone, if the task had none. Each report repeats it, because the cluster may not have stored it yet.
    first_zone: Option<String>,
    due: Option<ZonedDateTime>,
    /// The current run. It is kept here, because the host may drop the future of `watch_failure` at any time.
    run: Option<Run>,
    results: Vec<String>,
}

struct Run {
    stage: Stage,
    tail: OutputTail,
    stopwatch: Stopwatch,
}

enum Stage {
    Starting(Call<'static, Result<Box<dyn Process>, Failure>>),
    Running(Box<dyn Process>),
}

impl Run {
    /// Waits for the result. Cancel-safe.
    async fn finish(&mut self, timeout_s: u32) -> Result<(), String> {
        let process = loop {
            match &mut self.stage {
                Stage::Starting(start) => {
                    self.stage = Stage::Running(start.await.map_err(|failure| format!("did not start: {failure}"))?);
                }
                Stage::Running(process) => break process,
            }
        };
        let timeout = if timeout_s == 0 { Duration::MAX } else { Duration::from_secs(timeout_s.into()) };
        let exit = process.exited_within(timeout.saturating_sub(self.stopwatch.elapsed())).await;
        let exit = exit.ok_or_else(|| format!("was killed after {timeout_s} s"))?;
        process.signal_group(Signal::KILL);
        process.output_received().await;
        if exit.success() {
            Ok(())
        } else {
            Err(format!("{exit}: {}", self.tail.cause()).trim_end_matches(": ").into())
        }
    }
}

impl ScheduledTask {
    /// Returns the time zone of the schedule. It must not depend on the node, or a task that moves west runs again.
    fn zone(&mut self, context: &Context) -> Result<String, ConfigError> {
        let mut stored = [TIME_ZONE, FIRST_TIME_ZONE].into_iter().map(|name| context.start.text(name).trim());
        match stored.find(|zone| !zone.is_empty()) {
            Some(zone) => Ok(zone.to_owned()),
            None => Ok(self.first_zone.insert(local_zone()?).clone()),
        }
    }

    fn read_properties(&mut self, context: &Context) -> Result<(), ConfigError> {
        let settings = ProcessSettings::read(context)?;
        let argv = settings.argv(context.start.text("CommandLine"));
        let argv = argv.map_err(|source| ConfigError::CommandLine { property: "CommandLine", source })?;
        let schedule = Schedule::parse(context.start.text(SCHEDULE), &self.zone(context)?)?;
        (self.settings, self.argv, self.schedule) = (settings, argv, Some(schedule));
        Ok(())
    }

    fn start_run(&mut self, context: &Context) {
        let tail = OutputTail::default();
        let command = self.settings.command(&self.argv, tail.record(context.log_lines()));
        let processes = context.processes();
        let stage = Stage::Starting(Box::pin(async move { processes.start(command).await }));
        self.run = Some(Run { stage, tail, stopwatch: Stopwatch::start() });
        let now = self.schedule.as_ref().map(|schedule| schedule.format(Timestamp::now())).unwrap_or_default();
        self.results.push(format!("{now} {} {RUNNING}", context.node.name));
        self.results.drain(..self.results.len().saturating_sub(RESULTS_MAX));
        self.report(context, "it is running");
    }

    /// Stores the result of the run that is listed as running, if there is one, and plans the next.
    fn end_run(&mut self, context: &Context, result: &str) {
        self.run = None;
        if let Some(last) = self.results.last_mut().filter(|last| result_of(last) == Some(RUNNING)) {
            last.replace_range(
                last.len() - RUNNING.len()..,
                &truncate(&context.start.secrets.redact(result), RESULT_CHARS_MAX),
            );
        }
        self.plan_next_run(context);
    }

    fn plan_next_run(&mut self, context: &Context) {
        // This node's clock may be behind that of the node which made the last run.
        let last_start = self.results.last().and_then(|last| last.split(' ').next()?.parse::<Timestamp>().ok());
        let after = Timestamp::now().max(last_start.unwrap_or_default());
        self.due = self.schedule.as_ref().and_then(|schedule| schedule.next_run(after));
        self.report(
            context,
            &self
                .due
                .as_ref()
                .map_or("no further run is scheduled".into(), |due| due.strftime("next run at %F %T %:z").to_string()),
        );
    }

    fn report(&self, context: &Context, text: &str) {
        let status = match self.results.iter().filter_map(|run| result_of(run)).rfind(|result| *result != RUNNING) {
            None | Some(SUCCEEDED) => StatusUpdate::healthy(text),
            Some(why) => StatusUpdate::problem(Win32Code::ERROR_PROCESS_ABORTED, format!("its last run {why}; {text}")),
        };
        let mut properties = vec![(LAST_RESULTS, Value::MultiSz(self.results.clone()))];
        properties.extend(self.first_zone.clone().map(|zone| (FIRST_TIME_ZONE, Value::Sz(zone))));
        context.update_status(&StatusUpdate { properties, ..status });
    }

    /// Never returns: a failed run does not fail the resource.
    async fn follow_schedule(&mut self, context: &Context) -> Failure {
        loop {
            if let Some(run) = &mut self.run {
                let result = run.finish(context.start.dword(RUN_TIMEOUT, 0)).await;
                let over_limit = context.processes().take_memory_kill();
                let result = result.map_err(|why| over_limit.map_or(why.clone(), |limit| format!("{why} ({limit})")));
                self.end_run(context, result.err().as_deref().unwrap_or(SUCCEEDED));
            }
            match self
                .due
                .as_ref()
                .map_or(Ok(Duration::MAX), |due| due.timestamp().duration_since(Timestamp::now()).try_into())
            {
                Ok(remaining) => context.processes().sleep(remaining.min(CLOCK_INTERVAL)).await,
                Err(_) => self.start_run(context),
            }
        }
    }
}

fn result_of(run: &str) -> Option<&str> {
    run.splitn(3, ' ').nth(2)
}

impl ResourceType for ScheduledTask {
    fn open<'a>(&'a mut self, context: &'a Context) -> Call<'a, Result<(), Failure>> {
        self.results = context.start.list(LAST_RESULTS).to_vec();
        Box::pin(async { self.read_properties(context).map_err(Failure::from) })
    }

    fn online<'a>(&'a mut self, context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(async {
            self.end_run(context, "was interrupted");
            Ok(())
        })
    }

    fn offline<'a>(&'a mut self, context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(async {
            if let Some(Run { stage: Stage::Running(mut process), .. }) = self.run.take() {
                // The stored value may name no signal, which means the default.
                let signal = parse_stop_signal(context.start.text(STOP_SIGNAL)).unwrap_or_default();
                stop_process(context, process.as_mut(), signal).await;
            }
            Ok(())
        })
    }

    /// Dropping the run kills its processes.
    fn terminate<'a>(&'a mut self, _context: &'a Context) -> Call<'a, Result<(), Failure>> {
        self.run = None;
        Box::pin(async { Ok(()) })
    }

    fn looks_alive<'a>(&'a mut self, _context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(async { Ok(()) })
    }

    fn watch_failure<'a>(&'a mut self, context: &'a Context) -> Option<Call<'a, Failure>> {
        Some(Box::pin(self.follow_schedule(context)))
    }

    fn can_reconfigure(&self, context: &Context, properties: &[(String, Value)]) -> bool {
        let new = Start { properties: properties.to_vec(), ..context.start.clone() };
        TYPE.reconfigurable.iter().any(|name| new.property(name) != context.start.property(name))
    }

    /// A run in progress keeps its command.
    fn reconfigure<'a>(&'a mut self, context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(async {
            self.read_properties(context)?;
            if self.run.is_none() && self.due.as_ref().is_none_or(|due| due.timestamp() > Timestamp::now()) {
                self.plan_next_run(context);
            }
            Ok(())
        })
    }

    fn control<'a>(&'a mut self, context: &'a Context, _code: u32, _input: &'a [u8]) -> Call<'a, Result<(), Failure>> {
        Box::pin(async {
            if self.run.is_some() {
                return Err(Failure::new(Win32Code::ERROR_SERVICE_ALREADY_RUNNING, "it is already running"));
            }
            self.start_run(context);
            Ok(())
        })
    }
}
