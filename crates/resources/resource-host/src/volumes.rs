//! The server of a shared volume, a process of its attempt (`quorate resource-volume`).

use crate::disks::{command, end_of};
use crate::program;
use model::Win32Code;
use resource_types::process::LineReceiver;
use resource_types::{Context, Failure, Process, ProcessCommand, Stream, volume_place, volume_places};
use shared_volume::program::{Order, READY};
use std::cell::RefCell;
use std::path::Path;
use std::rc::Rc;
use std::time::Duration;
use tokio::sync::Notify;
use tokio::task::spawn_blocking;

/// Longer than it takes to load the kernel's modules.
const START_LIMIT: Duration = Duration::from_secs(60);

/// What such a process says.
#[derive(Default)]
struct Said {
    ready: Notify,
    /// Why it cannot.
    why: RefCell<String>,
}

pub(crate) async fn serve(context: &Context, members: &[String]) -> Result<Box<dyn Process>, Failure> {
    let name = format!("quorate-{}", context.start.resource);
    let serve = Order::Serve { place: place(context), name, members: members.to_vec() };
    begin(context, &serve, "the volume cannot be served").await
}

pub(crate) async fn end_serving(context: &Context) -> Result<(), Failure> {
    carry_out(context, &Order::End { place: place(context) }, "the server of the volume does not end").await
}

pub(crate) async fn freeze(context: &Context, seconds: u32) -> Result<Box<dyn Process>, Failure> {
    begin(context, &Order::Freeze { place: place(context), seconds }, "its writers cannot be stopped").await
}

pub(crate) async fn thaw(context: &Context) -> Result<(), Failure> {
    carry_out(context, &Order::Thaw { place: place(context) }, "its writers cannot go on").await
}

/// Ends when the process has done what others wait for; it runs on.
async fn begin(context: &Context, asked: &Order, cannot: &str) -> Result<Box<dyn Process>, Failure> {
    let (command, said) = order(asked)?;
    let mut process = context.start_process(command).await?;
    tokio::select! {
        () = said.ready.notified() => return Ok(process),
        _ = process.exited_within(START_LIMIT) => {}
    }
    process.output_received().await;
    Err(failed(cannot, &said))
}

async fn carry_out(context: &Context, asked: &Order, cannot: &str) -> Result<(), Failure> {
    let (command, said) = order(asked)?;
    let mut process = context.start_process(command).await?;
    match end_of(context, process.as_mut()).await.success() {
        true => Ok(()),
        false => Err(failed(cannot, &said)),
    }
}

fn failed(what: &str, said: &Said) -> Failure {
    Failure::new(Win32Code::ERROR_RESOURCE_FAILED, format!("{what}: {}", said.why.borrow()))
}

fn place(context: &Context) -> String {
    volume_place(&context.node.state_dir, context.start.resource).to_string_lossy().into_owned()
}

fn order(order: &Order) -> Result<(ProcessCommand, Rc<Said>), Failure> {
    let program = program::own_program().map_err(|error| {
        Failure::new(Win32Code::ERROR_RESMON_CREATE_FAILED, format!("this program is not found: {error}"))
    })?;
    let said = Rc::new(Said::default());
    let heard = Rc::clone(&said);
    let receive_line: LineReceiver = Rc::new(move |stream, line| match stream {
        Stream::Stdout if line.trim() == READY => heard.ready.notify_one(),
        _ => line.trim().clone_into(&mut heard.why.borrow_mut()),
    });
    let arguments = std::iter::once(program::VOLUME.to_owned()).chain(order.to_words()).collect();
    Ok((command(program.display().to_string(), arguments, receive_line), said))
}

/// This life of the node is over: what its processes still have to do on shared volumes fails, and does not keep them from ending.
pub(crate) async fn abandon(state_dir: &Path) {
    let places = volume_places(state_dir);
    // The next life does it again.
    drop(spawn_blocking(move || shared_volume::abandon(&places)).await);
}
