//! `Generic Application`: any program that stays in the foreground. It is online once it has stayed up briefly and
//! passes its health check, if it has one. It fails when it exits (properties, Generic Application;
//! docs/applications.md).

use crate::config_error::ConfigError;
use crate::context::process::{Exit, Process, Signal};
use crate::exec::health_check::{CheckError, Health};
use crate::exec::output_tail::OutputTail;
use crate::exec::process_settings::ProcessSettings;
use crate::exec::short_command;
use crate::exec::start_output::{self, Phase};
use crate::{Call, Context, Failure, ResourceType};
use model::Win32Code;
use resource_schema::types::generic_application::{STOP_SIGNAL, TERMINATE_DELAY, TERMINATE_DELAY_MS};
use std::cell::Cell;
use std::rc::Rc;
use std::time::Duration;

pub(super) fn create() -> Box<dyn ResourceType> {
    Box::<GenericApplication>::default()
}

#[derive(Default)]
struct GenericApplication {
    argv: Vec<String>,
    settings: ProcessSettings,
    health: Health,
    stop_signal: Option<Signal>,
    process: Option<Box<dyn Process>>,
    output_tail: OutputTail,
}

impl GenericApplication {
    fn read_properties(&mut self, context: &Context) -> Result<(), ConfigError> {
        let start = &context.start;
        self.settings = ProcessSettings::read(context)?;
        let argv = self.settings.argv(start.text("CommandLine"));
        self.argv = argv.map_err(|source| ConfigError::CommandLine { property: "CommandLine", source })?;
        self.health = Health::read(start)?;
        self.stop_signal = parse_stop_signal(start.text(STOP_SIGNAL))?;
        Ok(())
    }

    async fn run(&mut self, context: &Context) -> Result<(), Failure> {
        let phase = Rc::new(Cell::new(if self.health.has_check() { Phase::Starting } else { Phase::Running }));
        self.output_tail = OutputTail::default();
        let lines = self.output_tail.record(start_output::log_lines(context, Rc::clone(&phase)));
        let mut process = context.start_process(self.settings.command(&self.argv, lines)).await?;
        let checker = async |line: &str, limit| run_check(context, &self.settings, line, limit).await;
        let up = self.health.wait_until_up(context, process.as_mut(), checker).await;
        phase.set(Phase::Running);
        match up {
            Ok(()) => {
                self.process = Some(process);
                Ok(())
            }
            Err(exit) => Err(exit_failure(process.as_mut(), exit, &self.output_tail).await),
        }
    }

    async fn check(&mut self, context: &Context) -> Result<(), Failure> {
        let Some(process) = &mut self.process else {
            return Err(Failure::new(Win32Code::ERROR_RESOURCE_NOT_ONLINE, "the application was not started"));
        };
        if let Some(exit) = process.exited_within(Duration::ZERO).await {
            return Err(exit_failure(process.as_mut(), exit, &self.output_tail).await);
        }
        let checker = async |line: &str, limit| run_check(context, &self.settings, line, limit).await;
        Ok(self.health.run_check(context, checker).await?)
    }
}

/// Sends the stop signal to the process group and waits up to TerminateDelay. The host kills whatever remains.
pub(super) async fn stop_process(context: &Context, process: &mut dyn Process, signal: Option<Signal>) {
    let signal = signal.unwrap_or(Signal::TERMINATE);
    process.signal_group(signal);
    let delay_ms = context.start.dword(TERMINATE_DELAY, TERMINATE_DELAY_MS);
    let poll_group = async |timeout| process.wait_for_group(timeout).await.then_some(());
    if context.wait_for_exit(Duration::from_millis(delay_ms.into()), poll_group).await.is_none() {
        return context
            .report_forced_stop(&format!("it was still running {delay_ms} ms after {signal} ({TERMINATE_DELAY})"));
    }
    match process.leftover_count().await {
        0 => {}
        count => context.report_forced_stop(&format!("it left {count} of its processes running when it exited")),
    }
}

pub(crate) fn parse_stop_signal(text: &str) -> Result<Option<Signal>, ConfigError> {
    // SIGSTOP does not end a program, and cannot be handled by it.
    match Signal::parse(text).filter(|signal| *signal != Signal::STOP) {
        None if !text.is_empty() => {
            Err(ConfigError::invalid(format!("StopSignal `{text}` is not a signal that stops a program")))
        }
        signal => Ok(signal),
    }
}

/// Runs the command of a health check with the application's own settings.
pub(super) async fn run_check(
    context: &Context,
    settings: &ProcessSettings,
    line: &str,
    limit: Duration,
) -> Result<(), CheckError> {
    let argv = settings.argv(line)?;
    short_command::run(context, settings.command(&argv, Rc::new(|_, _| {})), limit).await?;
    Ok(())
}

/// Builds the failure for an application that has exited, with the line of its output that explains it.
async fn exit_failure(process: &mut dyn Process, exit: Exit, output_tail: &OutputTail) -> Failure {
    let is_in_background = exit.success() && process.leftover_count().await > 0;
    // Kill the group, so that no process holds the output pipes open.
    process.signal_group(Signal::KILL);
    process.output_received().await;
    let mut message = format!("the application {exit}");
    if is_in_background {
        message.push_str(" and kept running in the background, but has to stay in the foreground");
    }
    match output_tail.cause() {
        line if line.is_empty() => {}
        line => message.extend([": ", &line]),
    }
    Failure::failed(message)
}

impl ResourceType for GenericApplication {
    fn open<'a>(&'a mut self, context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(async { self.read_properties(context).map_err(Failure::from) })
    }

    fn online<'a>(&'a mut self, context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(self.run(context))
    }

    fn offline<'a>(&'a mut self, context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(async {
            if let Some(process) = &mut self.process {
                stop_process(context, process.as_mut(), self.stop_signal).await;
            }
            Ok(())
        })
    }

    /// Dropping the process kills its group.
    fn terminate<'a>(&'a mut self, _context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(async {
            self.process = None;
            Ok(())
        })
    }

    fn looks_alive<'a>(&'a mut self, context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(self.check(context))
    }

    fn close<'a>(&'a mut self, _context: &'a Context) -> Call<'a, ()> {
        Box::pin(async {
            self.process = None;
        })
    }

    fn watch_failure<'a>(&'a mut self, _context: &'a Context) -> Option<Call<'a, Failure>> {
        let (process, output_tail) = (self.process.as_mut()?, &self.output_tail);
        Some(Box::pin(async move {
            let exit = process.exited().await;
            exit_failure(process.as_mut(), exit, output_tail).await
        }))
    }

    fn control<'a>(&'a mut self, context: &'a Context, _code: u32, input: &'a [u8]) -> Call<'a, Result<(), Failure>> {
        Box::pin(async {
            let signal = Signal::parse(&String::from_utf8_lossy(input));
            let signal =
                signal.ok_or_else(|| Failure::new(Win32Code::ERROR_INVALID_PARAMETER, "there is no such signal"))?;
            if !self.process.as_ref().is_some_and(|process| process.signal(signal)) {
                return Err(Failure::new(Win32Code::ERROR_RESOURCE_NOT_ONLINE, "the application has exited"));
            }
            context.log(crate::Stream::Host, &format!("it was sent {signal} on request"));
            Ok(())
        })
    }

    fn needs_looks_alive(&self) -> bool {
        self.health.has_check()
    }
}
