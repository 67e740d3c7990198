//! `Generic Script`: an executable that is called with the name of an entry point as its only argument: `open`,
//! `online`, `looks-alive`, `is-alive`, `offline`, `terminate` or `close`. Exit status 0 means success; otherwise the
//! last line of stderr is the reason. Each call is a separate process. Background processes that `online` leaves belong
//! to the resource and are killed with it.
//!
//! Only the script can stop what `online` starts externally (`systemctl start`, `docker start`, `mount`). Once `online`
//! has been called, the resource does not count as stopped until `offline` or `terminate` has returned 0.
//!
//! A call that prints the line `quorate:lock` to stdout locks the resource when the call ends, and `quorate:unlock`
//! unlocks it. A locked resource is neither moved nor taken offline, unless a request overrides the lock. The last such
//! line of a call wins.

use crate::context::process::{LineReceiver, ProcessCommand, Signal, Stream};
use crate::exec::output_tail::OutputTail;
use crate::{Call, Context, Failure, ResourceType};
use model::Win32Code;
use std::cell::Cell;
use std::rc::Rc;
use std::time::Duration;

/// Time to wait for the rest of a call's process group to exit after it was killed.
const KILL_TIMEOUT: Duration = Duration::from_secs(2);

const LOCK: &str = "quorate:lock";
const UNLOCK: &str = "quorate:unlock";

pub(super) fn create() -> Box<dyn ResourceType> {
    Box::<GenericScript>::default()
}

#[derive(Default)]
struct GenericScript;

/// Selects what happens to the background processes that a call leaves.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Background {
    Keep,
    Kill,
}

impl GenericScript {
    async fn call(&self, context: &Context, entry: &str, background: Background) -> Result<(), Failure> {
        let path = context.start.text("ScriptFilepath");
        if path.is_empty() {
            return Err(Failure::new(
                Win32Code::ERROR_CLUSTER_RESOURCE_CONFIGURATION_ERROR,
                "ScriptFilepath is empty: it has to name an executable",
            ));
        }
        let directory = context.create_resource_directory()?;
        let (tail, locked) = (OutputTail::default(), Rc::new(Cell::new(None)));
        let lines = capture_lock(context.log_lines_as_progress(), Rc::clone(&locked));
        let command = ProcessCommand {
            directory,
            environment: context.environment(),
            receive_line: tail.record(lines),
            ..ProcessCommand::new(path, [entry])
        };
        let mut process = context.start_process(command).await?;
        let exit = process.exited().await;
        process.output_received().await;
        if let Some(locked) = locked.take() {
            context.lock(locked);
        }
        if exit.success() && background == Background::Keep {
            process.keep(!context.start.may_outlive_host()).await;
        } else {
            process.signal_group(Signal::KILL);
            process.wait_for_group(KILL_TIMEOUT).await;
        }
        if exit.success() {
            return Ok(());
        }
        let reason = tail.error();
        let message = if reason.is_empty() { format!("`{entry}` {exit}") } else { reason };
        Err(Failure::failed(message))
    }
}

/// Returns a receiver that stores the last lock or unlock line and forwards all other lines.
fn capture_lock(next: LineReceiver, locked: Rc<Cell<Option<bool>>>) -> LineReceiver {
    Rc::new(move |stream, line| match (stream, line.trim_end()) {
        (Stream::Stdout, LOCK) => locked.set(Some(true)),
        (Stream::Stdout, UNLOCK) => locked.set(Some(false)),
        _ => next(stream, line),
    })
}

impl ResourceType for GenericScript {
    fn open<'a>(&'a mut self, context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(self.call(context, "open", Background::Kill))
    }

    fn online<'a>(&'a mut self, context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(self.call(context, "online", Background::Keep))
    }

    fn offline<'a>(&'a mut self, context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(self.call(context, "offline", Background::Kill))
    }

    fn terminate<'a>(&'a mut self, context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(self.call(context, "terminate", Background::Kill))
    }

    fn looks_alive<'a>(&'a mut self, context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(self.call(context, "looks-alive", Background::Kill))
    }

    fn is_alive<'a>(&'a mut self, context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(self.call(context, "is-alive", Background::Kill))
    }

    fn close<'a>(&'a mut self, context: &'a Context) -> Call<'a, ()> {
        Box::pin(async {
            // A failure of `close` is only logged.
            if let Err(failure) = self.call(context, "close", Background::Kill).await {
                context.log(Stream::Host, &format!("`close` failed: {}", failure.message));
            }
        })
    }
}
