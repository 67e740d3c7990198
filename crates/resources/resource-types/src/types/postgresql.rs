//! `PostgreSQL Replica`: runs the supervisor of one server (the crate `postgresql`), which takes its instructions from
//! the service. The resource is online while the supervisor responds, also during a base backup.

use crate::config_error::ConfigError;
use crate::context::process::{Exit, Process, ProcessCommand, Signal, Stream};
use crate::exec::OWN_PROGRAM;
use crate::{Call, Context, Failure, ResourceType};
use model::Win32Code;
use resource_schema::Start;
use resource_schema::types::postgresql::{
    DATA_DIRECTORY, ERROR_PREFIX, HEARTBEAT_LINE, REPLICATION_PASSWORD, RESPONSE_TIMEOUT, SETTINGS, SUPERVISOR_COMMAND,
    parse_setting,
};
use std::cell::{Cell, RefCell};
use std::rc::Rc;
use std::task::{Poll, Waker};
use std::time::Duration;

const POLL_INTERVAL: Duration = Duration::from_millis(20);
/// The server's socket is beside the data directory, and the path of a socket is limited.
const PATH_BYTES_MAX: usize = 80;

pub(super) fn create() -> Box<dyn ResourceType> {
    Box::<Replica>::default()
}

#[derive(Default)]
struct Replica {
    supervisor: Option<Box<dyn Process>>,
    output: Rc<SupervisorOutput>,
}

#[derive(Default)]
struct SupervisorOutput {
    has_heartbeat: Cell<bool>,
    error: RefCell<Option<String>>,
    /// Of the task that waits for a failure.
    waker: RefCell<Option<Waker>>,
}

pub(crate) fn check_property(start: &Start, name: &str) -> Result<(), ConfigError> {
    let text = start.text(name);
    let invalid_setting = start.list(SETTINGS).iter().find(|item| parse_setting(item).is_none());
    let problem = match name {
        DATA_DIRECTORY if !text.starts_with('/') || text.len() > PATH_BYTES_MAX || text.contains([',', '"', '\n']) => {
            Some(format!(
                "{name} has to be an absolute path of at most {PATH_BYTES_MAX} bytes, without commas or quotes"
            ))
        }
        REPLICATION_PASSWORD if text.is_empty() || text.contains('\n') => {
            Some(format!("{name} has to be one line of text"))
        }
        SETTINGS => invalid_setting.map(|item| {
            format!("{name} has `{item}`, which is not NAME=VALUE, or is a setting that the cluster manages")
        }),
        _ => None,
    };
    problem.map_or(Ok(()), |problem| Err(ConfigError::invalid(problem)))
}

impl Replica {
    async fn start(&mut self, context: &Context) -> Result<(), Failure> {
        let (output, log) = (Rc::clone(&self.output), context.log_lines());
        let command = ProcessCommand {
            environment: context.environment(),
            receive_line: Rc::new(move |stream, line| match (stream, line.strip_prefix(ERROR_PREFIX)) {
                (Stream::Stdout, Some(error)) => {
                    output.error.replace(Some(error.into()));
                    output.waker.take().into_iter().for_each(Waker::wake);
                }
                (Stream::Stdout, _) if line == HEARTBEAT_LINE => output.has_heartbeat.set(true),
                _ => log(stream, line),
            }),
            ..ProcessCommand::new(OWN_PROGRAM, [SUPERVISOR_COMMAND])
        };
        self.supervisor = Some(context.start_process(command).await?);
        self.await_heartbeat(Duration::MAX).await
    }

    async fn await_heartbeat(&mut self, mut remaining: Duration) -> Result<(), Failure> {
        let hangs = || {
            Failure::new(
                Win32Code::ERROR_RESOURCE_CALL_TIMED_OUT,
                "its supervisor hangs, perhaps on the data directory",
            )
        };
        while let Some(supervisor) = self.supervisor.as_mut().filter(|_| !self.output.has_heartbeat.take()) {
            if let Some(exit) = supervisor.exited_within(POLL_INTERVAL).await {
                return Err(self.output.failure(supervisor.as_mut(), exit).await);
            }
            remaining = remaining.checked_sub(POLL_INTERVAL).ok_or_else(hangs)?;
        }
        Ok(())
    }
}

impl SupervisorOutput {
    async fn failure(&self, supervisor: &mut dyn Process, exit: Exit) -> Failure {
        supervisor.signal_group(Signal::KILL);
        if self.error.borrow().is_none() {
            supervisor.output_received().await;
        }
        Failure::failed(self.error.take().unwrap_or_else(|| format!("its supervisor {exit}")))
    }
}

impl ResourceType for Replica {
    fn open<'a>(&'a mut self, context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(async {
            Ok([DATA_DIRECTORY, REPLICATION_PASSWORD]
                .into_iter()
                .try_for_each(|name| check_property(&context.start, name))?)
        })
    }

    fn online<'a>(&'a mut self, context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(self.start(context))
    }

    fn offline<'a>(&'a mut self, _context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(async {
            if let Some(supervisor) = self.supervisor.as_mut().filter(|it| it.signal(Signal::TERMINATE)) {
                supervisor.exited().await;
            }
            Ok(())
        })
    }

    /// The host kills all processes of the attempt.
    fn terminate<'a>(&'a mut self, _context: &'a Context) -> Call<'a, Result<(), Failure>> {
        self.supervisor = None;
        Box::pin(async { Ok(()) })
    }

    /// Does not wait, because the host calls `is_alive` after a failure.
    fn looks_alive<'a>(&'a mut self, _context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(self.await_heartbeat(Duration::ZERO))
    }

    fn is_alive<'a>(&'a mut self, context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(self.await_heartbeat(Duration::from_millis(context.start.dword(RESPONSE_TIMEOUT, u32::MAX).into())))
    }

    fn watch_failure<'a>(&'a mut self, _context: &'a Context) -> Option<Call<'a, Failure>> {
        let (supervisor, output) = (self.supervisor.as_mut()?, &self.output);
        Some(Box::pin(async move {
            // A supervisor whose disk hangs says its last words, and cannot exit.
            let exit = std::future::poll_fn({
                let mut exited = supervisor.exited();
                move |cx| {
                    output.waker.replace(Some(cx.waker().clone()));
                    let has_failed = output.error.borrow().is_some();
                    if has_failed { Poll::Ready(Exit::Status(1)) } else { exited.as_mut().poll(cx) }
                }
            });
            let exit = exit.await;
            output.failure(supervisor.as_mut(), exit).await
        }))
    }

    fn needs_looks_alive(&self) -> bool {
        true
    }
}
