//! The NFS server of a group: one `quorate resource-volume` for all its NFS shares. It serves what [`super::nfs`]
//! exports, under a name that moves with the group.

use crate::context::process::{Exit, ProcessCommand};
use crate::context::shared_program::{SharedProgram, SharedProgramSpec};
use crate::exec::output_tail::OutputTail;
use crate::exec::short_command;
use crate::{Context, Failure};
use resource_schema::types::file_share::{FILE_SHARE_ADDRESSES, GROUP_SERVER};
use std::collections::BTreeSet;
use std::fs;
use std::net::IpAddr;
use std::path::PathBuf;
use std::rc::Rc;
use std::time::Duration;

/// The running executable.
const OWN_PROGRAM: &str = "/proc/self/exe";
const COMMAND_TIMEOUT: Duration = Duration::from_secs(60);
const POLL_INTERVAL: Duration = Duration::from_millis(10);

/// Returns the directory that has one directory for each group's server.
fn servers_directory(context: &Context) -> PathBuf {
    context.node.state_dir.join("nfs")
}

fn directory(context: &Context) -> PathBuf {
    servers_directory(context).join(context.start.group.to_string())
}

/// Returns the control directory of every group's server on this node.
pub(super) fn control_directories(context: &Context) -> Vec<PathBuf> {
    let groups = fs::read_dir(servers_directory(context)).into_iter().flatten().flatten();
    groups.map(|group| group.path().join("server/nfsd")).filter(|control| control.join("threads").exists()).collect()
}

fn command(arguments: impl IntoIterator<Item = String>) -> ProcessCommand {
    ProcessCommand::new(OWN_PROGRAM, std::iter::once("resource-volume".to_owned()).chain(arguments))
}

/// Returns the arguments of an operation on this group's server.
fn operation(context: &Context, verb: &str) -> Vec<String> {
    vec![verb.to_owned(), directory(context).display().to_string(), context.start.group.to_string()]
}

async fn run(context: &Context, arguments: Vec<String>) -> Result<(), Failure> {
    short_command::run(context, command(arguments), COMMAND_TIMEOUT).await.map(drop).map_err(failed)
}

fn failed(why: impl std::fmt::Display) -> Failure {
    Failure::failed(format!("the NFS server of its group has failed: {why}"))
}

pub(super) fn exit_failure(exit: Exit) -> Failure {
    failed(format!("it {exit}"))
}

/// Joins the group's server, and returns when it serves. `membership` is set before that, so that an interrupted start
/// can leave. It stays `None` if clients use the server of the machine.
pub(super) async fn join(context: &Context, membership: &mut Option<Box<dyn SharedProgram>>) -> Result<(), Failure> {
    let start = &context.start;
    let addresses: BTreeSet<IpAddr> =
        start.list(FILE_SHARE_ADDRESSES).iter().filter_map(|address| address.trim().parse().ok()).collect();
    let addresses: Vec<String> = addresses.iter().filter(|ip| !ip.is_unspecified()).map(ToString::to_string).collect();
    clean_up(context).await?;
    if start.dword(GROUP_SERVER, 0) == 0 || addresses.is_empty() {
        return Ok(());
    }
    let (directory, output) = (directory(context), OutputTail::default());
    fs::create_dir_all(&directory).map_err(|error| failed(format!("{}: {error}", directory.display())))?;
    let socket = context.node.socket.display().to_string();
    let arguments = operation(context, "serve-shares").into_iter().chain([socket]).chain(addresses);
    let spec = SharedProgramSpec {
        group: start.group,
        command: ProcessCommand { receive_line: output.record(context.log_lines()), ..command(arguments) },
        check: Rc::new(|| Ok(())),
        configuration: directory.join("shares"),
        header: String::new(),
        section: format!("{}\n", start.resource_name),
        name: start.resource.to_string(),
    };
    let server = membership.insert(context.share_program(spec).await?);
    while !directory.join("ready").exists() {
        if let Some(exit) = server.exited_within(POLL_INTERVAL).await {
            return Err(if output.cause().is_empty() { exit_failure(exit) } else { failed(output.cause()) });
        }
    }
    Ok(())
}

/// Stops the kernel's part of the group's server, also that of an earlier incarnation, unless other shares use it.
pub(super) async fn clean_up(context: &Context) -> Result<(), Failure> {
    if directory(context).exists() { run(context, operation(context, "end-shares")).await } else { Ok(()) }
}

/// Makes the servers of all groups follow a change of the exports.
pub(super) async fn reload_all(context: &Context) -> Result<(), Failure> {
    if control_directories(context).is_empty() {
        return Ok(());
    }
    run(context, vec!["reload-shares".to_owned(), servers_directory(context).display().to_string()]).await
}
