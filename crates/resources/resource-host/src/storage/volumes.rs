//! Serves, freezes and thaws a shared volume through `quorate resource-volume` processes, which belong to the attempt.

use crate::storage::disks::command::wait_for_exit;
use crate::subcommands;
use model::Win32Code;
use resource_types::context::process::LineReceiver;
use resource_types::{Context, Failure, Process, ProcessCommand, Stream, volume_directory, volumes_directory};
use shared_volume::subcommand::{READY, VolumeOperation};
use std::cell::RefCell;
use std::path::Path;
use std::rc::Rc;
use std::time::Duration;
use tokio::sync::Notify;
use tokio::task::spawn_blocking;

/// Timeout for the process to become ready. Longer than loading the kernel modules takes.
const START_TIMEOUT: Duration = Duration::from_secs(60);

/// The output of a `resource-volume` process.
#[derive(Default)]
struct VolumeOutput {
    ready: Notify,
    /// The last line other than the ready line, used as the error message.
    error: RefCell<String>,
}

pub(crate) async fn serve(context: &Context, members: &[String]) -> Result<Box<dyn Process>, Failure> {
    let name = format!("quorate-{}", context.start.resource);
    let (volume_dir, members) = (volume_path(context), members.to_vec());
    let (socket, group) = (context.node.socket.display().to_string(), context.start.group.to_string());
    let serve = VolumeOperation::Serve { volume_dir, name, socket, group, members };
    start_until_ready(context, &serve, "the volume cannot be served").await
}

pub(crate) async fn stop_serving(context: &Context) -> Result<(), Failure> {
    run_to_completion(
        context,
        &VolumeOperation::Stop { volume_dir: volume_path(context) },
        "the server of the volume does not stop",
    )
    .await
}

pub(crate) async fn freeze(context: &Context, seconds: u32) -> Result<Box<dyn Process>, Failure> {
    start_until_ready(
        context,
        &VolumeOperation::Freeze { volume_dir: volume_path(context), seconds },
        "its writers cannot be stopped",
    )
    .await
}

pub(crate) async fn thaw(context: &Context) -> Result<(), Failure> {
    run_to_completion(
        context,
        &VolumeOperation::Thaw { volume_dir: volume_path(context) },
        "its writers cannot be resumed",
    )
    .await
}

/// Starts a long-running process and waits until it reports that it is ready.
async fn start_until_ready(
    context: &Context,
    request: &VolumeOperation,
    error_prefix: &str,
) -> Result<Box<dyn Process>, Failure> {
    let (command, output) = build_command(request)?;
    let mut process = context.start_process(command).await?;
    tokio::select! {
        () = output.ready.notified() => return Ok(process),
        _ = process.exited_within(START_TIMEOUT) => {}
    }
    process.output_received().await;
    Err(failed(error_prefix, &output))
}

async fn run_to_completion(context: &Context, request: &VolumeOperation, error_prefix: &str) -> Result<(), Failure> {
    let (command, output) = build_command(request)?;
    let mut process = context.start_process(command).await?;
    match wait_for_exit(context, process.as_mut()).await.success() {
        true => Ok(()),
        false => Err(failed(error_prefix, &output)),
    }
}

fn failed(what: &str, output: &VolumeOutput) -> Failure {
    Failure::failed(format!("{what}: {}", output.error.borrow()))
}

fn volume_path(context: &Context) -> String {
    volume_directory(&context.node.state_dir, context.start.resource).to_string_lossy().into_owned()
}

fn build_command(request: &VolumeOperation) -> Result<(ProcessCommand, Rc<VolumeOutput>), Failure> {
    let program = subcommands::own_program().map_err(|error| {
        Failure::new(Win32Code::ERROR_RESMON_CREATE_FAILED, format!("the quorate executable cannot be found: {error}"))
    })?;
    let output = Rc::new(VolumeOutput::default());
    let captured = Rc::clone(&output);
    let receive_line: LineReceiver = Rc::new(move |stream, line| match stream {
        Stream::Stdout if line.trim() == READY => captured.ready.notify_one(),
        _ => line.trim().clone_into(&mut captured.error.borrow_mut()),
    });
    let arguments = std::iter::once(subcommands::VOLUME.to_owned()).chain(request.to_args());
    Ok((ProcessCommand { receive_line, ..ProcessCommand::new(program.display(), arguments) }, output))
}

/// Abandons the shared volumes at the end of this incarnation. Pending I/O on them fails, so that it cannot keep
/// processes from exiting.
pub(crate) async fn abandon(state_dir: &Path) {
    let directory = volumes_directory(state_dir);
    // If this fails, the next incarnation repeats it.
    drop(spawn_blocking(move || shared_volume::abandon(&directory)).await);
}
