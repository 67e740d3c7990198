//! `Generic Script`: an executable that is called with the name of an entry point as its only argument: `open`, `online`,
//! `looks-alive`, `is-alive`, `offline`, `terminate` or `close`. Exit status 0 is good; otherwise the last line of standard
//! error is the reason. Each call is a process of its own; what `online` leaves running in the background is a part of
//! the resource and is ended with it.
//!
//! What `online` has others run (`systemctl start`, `docker start`, `mount`) only the script can end: after its `online` was called nothing of
//! the resource counts as ended before `offline` or `terminate` has returned 0.
//!
//! A call that writes the line `quorate:lock` to standard output locks the resource when it is over, and one that writes `quorate:unlock`
//! gives it free: meanwhile it is neither moved nor taken offline, unless a request ignores that. The last such line of a call counts.

use crate::built_in::BuiltInType;
use crate::context::process::{Identity, LineReceiver, ProcessCommand, Signal, Stream};
use crate::exec::output_tail::OutputTail;
use crate::leftover::{LEFTOVER_PROPERTY, Leftover, LeftoverRule, ResourceSettings};
use crate::{Call, Context, Failure, ResourceType};
use model::Win32Code;
use model::property::Range;
use model::property::row::{dword, text};
use model::release::{TERMINATE_TIMEOUT, TERMINATE_TIMEOUT_MS};
use std::cell::Cell;
use std::rc::Rc;
use std::time::Duration;

pub(super) const TYPE: BuiltInType = BuiltInType {
    private: &[text("ScriptFilepath", "the executable that is called").required()],
    optional: &[LEFTOVER_PROPERTY, dword(
        TERMINATE_TIMEOUT,
        TERMINATE_TIMEOUT_MS as u64,
        Range::Any,
        "how long `terminate` may take when the node lets go of everything; 0 for a script that starts nothing outside its own processes",
    )
    .unit("ms")],
    ..BuiltInType::new("Generic Script", "generic-script", LeftoverRule::Depends(leftover), || Box::<GenericScript>::default())
};

fn leftover(resource: &ResourceSettings<'_>) -> Leftover {
    resource.declared().unwrap_or(Leftover::Service)
}

/// How long the rest of a call's process group gets to disappear once it was killed.
const KILL_TIMEOUT: Duration = Duration::from_secs(2);

const LOCK: &str = "quorate:lock";
const UNLOCK: &str = "quorate:unlock";

#[derive(Default)]
struct GenericScript;

/// What becomes of processes that a call leaves in the background.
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
        let directory = context
            .create_resource_directory()
            .map_err(|why| Failure::new(Win32Code::ERROR_CLUSTER_RESOURCE_CONFIGURATION_ERROR, why))?;
        let (tail, locked) = (OutputTail::default(), Rc::new(Cell::new(None)));
        let lines = capture_lock(context.log_lines_as_progress(), Rc::clone(&locked));
        let command = ProcessCommand {
            program: path.to_owned(),
            arguments: vec![entry.to_owned()],
            directory,
            environment: context.environment(),
            receive_line: tail.record(lines),
            identity: Identity::default(),
        };
        let mut process = context.start_process(command).await?;
        let exit = process.exited().await;
        process.output_received().await;
        if let Some(locked) = locked.take() {
            context.lock(locked);
        }
        if exit.success() && background == Background::Keep {
            process.keep();
        } else {
            process.signal_group(Signal::KILL);
            process.wait_for_group(KILL_TIMEOUT).await;
        }
        if exit.success() {
            return Ok(());
        }
        let reason = tail.stderr();
        let message = if reason.is_empty() { format!("`{entry}` {exit}") } else { reason };
        Err(Failure::new(Win32Code::ERROR_RESOURCE_FAILED, message))
    }
}

/// Keeps what the last line about the lock says, and passes all other lines on.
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
            // Its result changes nothing.
            if let Err(failure) = self.call(context, "close", Background::Kill).await {
                context.log(Stream::Host, &format!("`close` failed: {}", failure.message));
            }
            let _ = std::fs::remove_dir(context.resource_directory());
        })
    }
}
