//! Checks a file system before it is mounted.

use super::command::wait_for_exit;
use model::Win32Code;
use resource_types::{Context, Exit, Failure, FileSystemCheck, ProcessCommand, Stream};

/// Bits in the exit status of `fsck` (fsck(8)). The two lowest ones say that errors were corrected.
const CORRECTED: i32 = 1 | 2;
const UNCORRECTED: i32 = 4;
/// The checker could not run, as when it is not installed or does not recognize the file system.
const OPERATIONAL_ERROR: i32 = 8;

pub(super) async fn check(context: &Context, check: FileSystemCheck, device: &str) -> Result<(), Failure> {
    let flags: &[&str] = match check {
        FileSystemCheck::Never => return Ok(()),
        FileSystemCheck::IfNeeded => &["-T", "-a"],
        FileSystemCheck::Always => &["-T", "-a", "-f"],
    };
    let device = format!("/dev/{device}");
    let arguments = flags.iter().copied().chain([device.as_str()]);
    let command = ProcessCommand { receive_line: context.log_lines(), ..ProcessCommand::new("fsck", arguments) };
    let exit = match context.start_process(command).await {
        Err(failure) if failure.code == Win32Code::ERROR_FILE_NOT_FOUND && check != FileSystemCheck::Always => {
            Exit::Status(OPERATIONAL_ERROR)
        }
        started => wait_for_exit(context, started?.as_mut()).await,
    };
    let message = match exit {
        Exit::Status(status) if status & !CORRECTED == 0 => return Ok(()),
        // A journaling file system can be mounted without a check.
        Exit::Status(OPERATIONAL_ERROR) if check != FileSystemCheck::Always => {
            context.log(Stream::Host, "fsck cannot be run on this file system, so it is mounted without a check");
            return Ok(());
        }
        Exit::Status(status) if status & UNCORRECTED != 0 => "has errors that fsck cannot repair automatically",
        _ => "could not be checked",
    };
    Err(Failure::failed(format!("the file system on {device} {message}: fsck {exit}")))
}
