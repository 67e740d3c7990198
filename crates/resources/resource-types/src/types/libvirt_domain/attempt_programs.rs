//! Runs `virsh` and other programs as processes of an attempt, which start only under the lease.

use crate::Context;
use crate::context::process::{LineReceiver, ProcessCommand, Stream};
use crate::exec::short_command::{self, CommandError};
use libvirt::{Error, Programs, Virsh};
use std::cell::RefCell;
use std::rc::Rc;
use std::time::Duration;

/// Timeout for the commands of `virsh` that a working libvirt answers at once.
pub(super) const COMMAND_TIMEOUT: Duration = Duration::from_secs(10);

pub(super) struct AttemptPrograms<'a>(pub(super) &'a Context);

pub(super) fn virsh(context: &Context, timeout: Duration) -> Virsh<AttemptPrograms<'_>> {
    Virsh { programs: AttemptPrograms(context), timeout }
}

impl Programs for AttemptPrograms<'_> {
    async fn run(&self, program: &str, arguments: &[&str], timeout: Duration) -> Result<String, Error> {
        let output = Rc::new(RefCell::new([String::new(), String::new()]));
        let captured = Rc::clone(&output);
        let receive_line: LineReceiver = Rc::new(move |stream, line| {
            captured.borrow_mut()[usize::from(stream != Stream::Stdout)].extend([line, "\n"])
        });
        let environment = vec![("LC_ALL".into(), "C".into())];
        let command = ProcessCommand { environment, receive_line, ..ProcessCommand::new(program, arguments) };
        let why = format!("`{program} {}` does not answer", arguments.join(" "));
        let result = self.0.waiting(why, short_command::run(self.0, command, timeout)).await;
        let [stdout, stderr] = output.take();
        match result {
            Ok(_) => Ok(stdout),
            Err(CommandError::Exited { .. }) => Err(Error::from_stderr(program, &stderr)),
            Err(CommandError::TimedOut { program, .. }) => Err(Error::TimedOut { program, seconds: timeout.as_secs() }),
            Err(CommandError::Spawn(failure)) => Err(Error::Failed(failure.message)),
        }
    }
}
