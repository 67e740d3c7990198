//! Reports a resource whose data directory takes no more writes. It stays online: a restart would cure nothing, and the
//! data is the same wherever it runs.

use super::disks::command::own_command;
use crate::lease::timeout::timeout;
use crate::monitor::reporter::AttemptReporter;
use crate::process::attempt::AttemptProcesses;
use crate::subcommands;
use block_device::DiskOperation;
use block_device::operation::parse_reply;
use os::write_probe::Writability;
use resource_schema::Start;
use resource_schema::data_in_use::{DATA_IS_FULL, DATA_IS_UNUSABLE, path_of};
use resource_schema::declarations::Data;
use resource_types::context::process::Processes;
use resource_types::{Reporter, StatusUpdate, Stream};
use std::cell::RefCell;
use std::convert::Infallible;
use std::pin::pin;
use std::rc::Rc;
use std::time::Duration;
use tokio::time::sleep;

const INTERVAL: Duration = Duration::from_secs(10);
/// A busy disk can take many seconds for a flush.
const HANG_TIMEOUT: Duration = Duration::from_secs(30);

pub(crate) fn directory_of(start: &Start) -> Option<String> {
    path_of(start).filter(|_| matches!(resource_schema::data(&start.type_name), Data::Directory(_))).map(Into::into)
}

pub(crate) async fn watch(
    directory: Option<String>,
    processes: &AttemptProcesses,
    reporter: &AttemptReporter,
) -> Infallible {
    let Some(directory) = directory else { std::future::pending::<Infallible>().await };
    let (mut has_worked, mut reported) = (false, None);
    let mut report = |problem: Option<(_, &'static str)>| {
        if std::mem::replace(&mut reported, problem) != problem {
            let describe = |(code, what)| StatusUpdate::problem(code, format!("the disk of {directory} {what}"));
            reporter
                .update_status(&problem.map_or_else(|| StatusUpdate::healthy("its disk takes writes again"), describe));
        }
    };
    loop {
        let mut probing = pin!(probe(&directory, processes));
        let result = match timeout(HANG_TIMEOUT, &mut probing).await {
            Some(result) => result,
            None => {
                report(Some((DATA_IS_UNUSABLE, "hangs")));
                probing.await
            }
        };
        // Data may be read-only on purpose.
        has_worked |= matches!(result, Some(Writability::Room(_)));
        report(match result {
            Some(Writability::Full) => Some((DATA_IS_FULL, "is full")),
            Some(Writability::Rejected) if has_worked => Some((DATA_IS_UNUSABLE, "rejects writes")),
            _ => None,
        });
        sleep(INTERVAL).await;
    }
}

/// A thread that hangs on a disk would keep the host from exiting, so this takes a process.
async fn probe(directory: &str, processes: &AttemptProcesses) -> Option<Writability> {
    let (operation, reply) =
        (DiskOperation::TryWrite { directory: directory.into() }, Rc::new(RefCell::new(String::new())));
    let (arguments, captured) =
        ([subcommands::DISK.to_owned()].into_iter().chain(operation.to_args()), Rc::clone(&reply));
    let receive_line =
        Rc::new(move |stream, line: &str| captured.borrow_mut().extend((stream == Stream::Stdout).then_some(line)));
    let mut process = Processes::start(processes, own_command(arguments.collect(), receive_line).ok()?).await.ok()?;
    process.exited().await;
    process.output_received().await;
    parse_reply(&reply.borrow()).ok()
}
