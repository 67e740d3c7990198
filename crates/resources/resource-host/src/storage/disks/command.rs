//! Runs `quorate resource-disk`, and the other programs that access a disk, as processes of the attempt.

use crate::subcommands;
use block_device::operation::parse_reply;
use block_device::{DiskError, DiskErrorKind, DiskOperation};
use model::{Win32Code, shell_word};
use resource_schema::types::physical_disk::LUKS_PASSPHRASE;
use resource_types::context::process::LineReceiver;
use resource_types::{Context, Exit, Failure, Process, ProcessCommand, Stream};
use serde::de::DeserializeOwned;
use std::cell::{Cell, RefCell};
use std::rc::Rc;
use std::time::Duration;
use tokio::sync::Notify;

/// Interval at which a slow operation reports progress.
const PROGRESS_INTERVAL: Duration = Duration::from_secs(10);

/// The output of a `resource-disk` process.
#[derive(Default)]
pub(super) struct DiskOutput {
    reply: RefCell<String>,
    replied: Notify,
    /// The number of lines in which the process has said that the disk answers, if only to ask for patience.
    pub(super) notice_count: Cell<u32>,
    last_notice: RefCell<String>,
}

pub(super) async fn run<T: DeserializeOwned>(context: &Context, operation: DiskOperation) -> Result<T, DiskError> {
    run_with(context, operation, Vec::new(), Rc::default()).await
}

pub(super) async fn run_with<T: DeserializeOwned>(
    context: &Context,
    operation: DiskOperation,
    environment: Vec<(String, String)>,
    output: Rc<DiskOutput>,
) -> Result<T, DiskError> {
    let (captured, log) = (Rc::clone(&output), context.log_lines());
    let is_logged = !matches!(operation, DiskOperation::Check { .. });
    let receive_line: LineReceiver = Rc::new(move |stream, line| {
        if stream == Stream::Stdout {
            captured.reply.replace(line.to_owned());
            return captured.replied.notify_one();
        }
        captured.notice_count.set(captured.notice_count.get() + 1);
        if captured.last_notice.replace(line.to_owned()) != line && is_logged {
            log(Stream::Host, line);
        }
    });
    let arguments = std::iter::once(subcommands::DISK.to_owned()).chain(operation.to_args()).collect();
    let started =
        async { context.start_process(ProcessCommand { environment, ..own_command(arguments, receive_line)? }).await };
    let mut process = started.await.map_err(|failure| match failure.code {
        Win32Code::ERROR_CLUSTER_NODE_NOT_MEMBER => DiskError::new(DiskErrorKind::NoLease, failure.message),
        _ => DiskError::failed(failure.message),
    })?;
    let exited = async {
        // On a responsive disk only the release takes long, because it flushes the cache.
        if !matches!(operation, DiskOperation::Release(_)) {
            context.waiting("the disk does not answer".to_owned(), process.exited()).await;
        }
        wait_for_exit(context, process.as_mut()).await
    };
    tokio::select! {
        () = output.replied.notified() => {}
        _ = exited => {}
    }
    parse_reply(&output.reply.borrow())
}

/// Builds a command of the `quorate` program.
pub(crate) fn own_command(arguments: Vec<String>, receive_line: LineReceiver) -> Result<ProcessCommand, Failure> {
    let program = subcommands::own_program().map_err(|error| {
        Failure::new(Win32Code::ERROR_RESMON_CREATE_FAILED, format!("the quorate executable cannot be found: {error}"))
    })?;
    Ok(ProcessCommand { receive_line, ..ProcessCommand::new(program.display(), arguments) })
}

pub(crate) async fn wait_for_exit(context: &Context, process: &mut dyn Process) -> Exit {
    loop {
        let ending = process.exited_within(PROGRESS_INTERVAL);
        if let Some(exit) = context.waiting("the disk is slow, or does not answer".to_owned(), ending).await {
            process.output_received().await;
            return exit;
        }
        context.progress();
    }
}

/// Converts an error to the failure of the resource, with what the user can do about it.
pub(super) fn to_failure(context: &Context, DiskError { kind, message }: DiskError) -> Failure {
    let set = |property: &str| format!("quorate resource set {} {property}", shell_word(&context.start.resource_name));
    let (code, message) = match kind {
        DiskErrorKind::ReservedByOthers => {
            let next = set("TakeFromOthers=1");
            (Win32Code::ERROR_RESOURCE_FAILED, format!("{message}; if it is no longer used there: `{next}`"))
        }
        DiskErrorKind::Unsupported if context.start.dword(resource_schema::WITNESS_DISK, 0) == 0 => {
            let next = set("UseReservations=0");
            let message = format!(
                "the disk does not support reservations that survive a loss of power (APTPL), so an unresponsive node \
                 could keep writing to it. To use \
                 it anyway, and have the group wait for such a node: `{next}`"
            );
            (Win32Code::ERROR_NOT_SUPPORTED, message)
        }
        DiskErrorKind::NeedsPassphrase => {
            let next = set(&format!("{LUKS_PASSPHRASE}='${{secret:luks}}'"));
            let message = format!("{message}: store its passphrase with `quorate secret set luks`, and then `{next}`");
            (Win32Code::ERROR_CLUSTER_RESOURCE_CONFIGURATION_ERROR, message)
        }
        DiskErrorKind::Configuration => (Win32Code::ERROR_CLUSTER_RESOURCE_CONFIGURATION_ERROR, message),
        DiskErrorKind::NoLease => return crate::process::attempt::no_lease(),
        DiskErrorKind::Unreachable => (Win32Code::ERROR_CLUSTER_DISK_NOT_CONNECTED, message),
        DiskErrorKind::Failed | DiskErrorKind::Busy | DiskErrorKind::Unsupported => {
            (Win32Code::ERROR_RESOURCE_FAILED, message)
        }
    };
    Failure::new(code, message)
}
