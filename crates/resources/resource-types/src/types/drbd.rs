//! `DRBD`: a disk that DRBD replicates to another machine, with the file systems on it (docs/drbd.md).
//!
//! The cluster database records which replica may be used, and `quorate drbd` enforces that. Stopping a resource does
//! not need the cluster.

use crate::config_error::ConfigError;
use crate::context::disk::DiskSpec;
use crate::context::process::{LineReceiver, ProcessCommand, Stream};
use crate::exec::OWN_PROGRAM;
use crate::exec::short_command::{self, CommandError};
use crate::mount_properties;
use crate::{Call, Context, Failure, ResourceType};
use resource_schema::types::drbd::DRBD_RESOURCE;
use resource_schema::types::physical_disk::MOUNT_POINTS;
use std::cell::RefCell;
use std::rc::Rc;
use std::time::Duration;

/// This file exists while the DRBD kernel module is loaded.
const KERNEL_MODULE: &str = "/proc/drbd";
/// DRBD's disk state for a replica that has every write.
const UP_TO_DATE: &str = "UpToDate";
/// Timeout for one command. DRBD's own tools give up after at most 2 minutes.
const COMMAND_TIMEOUT: Duration = Duration::from_secs(130);

pub(super) fn create() -> Box<dyn ResourceType> {
    Box::<Drbd>::default()
}

#[derive(Default)]
struct Drbd {
    /// Both replicas were up to date at the last check, and the cluster has been notified.
    in_sync: bool,
}

/// Reads the name of the DRBD resource and the mounts from the properties.
fn read(context: &Context) -> Result<(&str, DiskSpec), Failure> {
    let start = &context.start;
    let read = || -> Result<_, ConfigError> {
        let resource = start.text(DRBD_RESOURCE).trim();
        check_name(resource)?;
        let spec = DiskSpec {
            id: format!("drbd.{resource}"),
            mounts: mount_properties::mounts(start.list(MOUNT_POINTS))?,
            options: mount_properties::options(start),
            check: mount_properties::check_policy(start),
            ..DiskSpec::default()
        };
        Ok((resource, spec))
    };
    read().map_err(Failure::from)
}

/// Validates the resource name, which is used as a command argument and in a path.
fn check_name(resource: &str) -> Result<(), ConfigError> {
    let is_allowed = |c: char| c.is_ascii_alphanumeric() || "_-.".contains(c);
    match resource {
        "" => Err(ConfigError::invalid("DrbdResource is not set: `drbdadm status` lists the DRBD resources")),
        // drbdadm interprets this as every resource.
        "all" => Err(ConfigError::invalid("DrbdResource must name one resource, not all")),
        _ if resource.starts_with(['-', '.']) || !resource.chars().all(is_allowed) => Err(ConfigError::invalid(
            format!("DrbdResource: `{}` is not a valid DRBD resource name", model::name::shorten(resource)),
        )),
        _ => Ok(()),
    }
}

async fn run(
    context: &Context,
    program: &str,
    args: &[&str],
    receive_line: LineReceiver,
) -> Result<String, CommandError> {
    let command = ProcessCommand { receive_line, ..ProcessCommand::new(program, args) };
    short_command::run(context, command, COMMAND_TIMEOUT).await
}

/// Error from `drbdadm`.
#[derive(Debug, thiserror::Error)]
#[error("{}", if self.reason.is_empty() { self.source.to_string() } else { self.reason.clone() })]
struct DrbdadmError {
    /// The last meaningful line of stderr; empty if there was none.
    reason: String,
    source: CommandError,
}

/// Error from finding out whether a resource is primary.
#[derive(Debug, thiserror::Error)]
enum RoleError {
    #[error(transparent)]
    Command(#[from] CommandError),
    #[error("the list of drbdsetup is incomplete")]
    IncompleteList,
}

async fn drbdadm(context: &Context, args: &[&str]) -> Result<String, DrbdadmError> {
    let stderr = Rc::new(RefCell::new(String::new()));
    let sink = Rc::clone(&stderr);
    let receive_line: LineReceiver = Rc::new(move |stream, line| {
        // Skip the final line, which only says which DRBD tool called which.
        if stream == Stream::Stderr && !line.trim().is_empty() && !line.starts_with("Command '") {
            line.trim().clone_into(&mut sink.borrow_mut());
        }
    });
    let result = run(context, "drbdadm", args, receive_line).await;
    result.map_err(|source| DrbdadmError { reason: stderr.take(), source })
}

/// Returns true if the resource is primary on this node. An error from `drbdadm` proves nothing, because it also fails
/// for a running resource, for example while its file is being edited. In that case this queries the kernel.
async fn is_primary(context: &Context, resource: &str) -> Result<bool, RoleError> {
    match drbdadm(context, &["role", resource]).await {
        Ok(role) if role.starts_with("Primary") => return Ok(true),
        Ok(role) if role.starts_with("Secondary") => return Ok(false),
        _ if matches!(std::fs::exists(KERNEL_MODULE), Ok(false)) => return Ok(false),
        _ => {}
    }
    let lines = Rc::new(RefCell::new(Vec::new()));
    let sink = Rc::clone(&lines);
    let receive_line: LineReceiver = Rc::new(move |_, line| sink.borrow_mut().push(line.to_owned()));
    run(context, "drbdsetup", &["events2", "--now", "all"], receive_line).await?;
    is_listed_as_primary(&lines.take(), resource).ok_or(RoleError::IncompleteList)
}

/// Parses the output of `drbdsetup events2 --now`. Returns `None` if its final line is missing.
fn is_listed_as_primary(lines: &[String], resource: &str) -> Option<bool> {
    let own = format!("exists resource name:{resource} ");
    let is_primary = lines.iter().any(|line| line.starts_with(&own) && !line.contains(" role:Secondary"));
    lines.iter().any(|line| line.trim() == "exists -").then_some(is_primary)
}

/// Runs `quorate drbd`, for the steps that need the cluster.
async fn quorate_drbd(context: &Context, verb: &str, resource: &str) -> Result<(), Failure> {
    let socket = context.node.socket.to_string_lossy();
    let args = ["--cluster", &socket, "drbd", verb, resource];
    match run(context, OWN_PROGRAM, &args, context.log_lines()).await {
        Ok(_) => Ok(()),
        Err(why) => Err(Failure::failed(why)),
    }
}

impl Drbd {
    async fn acquire(&mut self, context: &Context) -> Result<(), Failure> {
        let (resource, spec) = read(context)?;
        quorate_drbd(context, "promote", resource).await?;
        let mounts = context.disks().acquire(context, &spec).await?;
        context.set_status(&mounts);
        Ok(())
    }

    async fn release(&self, context: &Context) -> Result<(), Failure> {
        let (resource, spec) = read(context)?;
        context.disks().release(context, &spec).await?;
        let unknown = |why| Failure::failed(format!("cannot tell whether {resource} is still primary here: {why}"));
        if !is_primary(context, resource).await.map_err(unknown)? {
            return Ok(());
        }
        if drbdadm(context, &["secondary", resource]).await.is_err() {
            // udev probes every device after a write, and DRBD refuses to demote a device that is open.
            let _ = run(context, "udevadm", &["settle", "--timeout=10"], Rc::new(|_, _| {})).await;
            drbdadm(context, &["secondary", resource]).await.map_err(Failure::failed)?;
        }
        Ok(())
    }

    async fn check(&mut self, context: &Context) -> Result<(), Failure> {
        let (resource, spec) = read(context)?;
        context.disks().check(context, &spec).await?;
        self.check_replicas(context, resource).await
    }

    /// Fails if this node's replica is unusable. Notifies the cluster when both replicas are in sync again, because
    /// DRBD 8.4 does not call its handler for that.
    async fn check_replicas(&mut self, context: &Context, resource: &str) -> Result<(), Failure> {
        let states = match drbdadm(context, &["dstate", resource]).await {
            Ok(states) => states,
            // Someone may be editing DRBD's configuration right now.
            Err(why) => {
                context.log(Stream::Host, &format!("cannot determine the state of the copies: {why}"));
                return Ok(());
            }
        };
        let DrbdReplicas { local, in_sync } = DrbdReplicas::parse(&states);
        if local != UP_TO_DATE {
            return Err(Failure::failed(format!(
                "this node's copy of {resource} is {local}: drbdadm status {resource}"
            )));
        }
        if in_sync
            && !self.in_sync
            && let Err(failure) = quorate_drbd(context, "unfence-peer", resource).await
        {
            context.log(Stream::Host, &failure.message);
            return Ok(());
        }
        self.in_sync = in_sync;
        Ok(())
    }

    async fn offline(&mut self, context: &Context) -> Result<(), Failure> {
        // Report the replicas' state first, because the next owner may use the other one.
        let _ = self.check_replicas(context, read(context)?.0).await;
        self.release(context).await
    }
}

/// The parsed output of `drbdadm dstate`.
#[derive(PartialEq, Eq, Debug)]
pub struct DrbdReplicas {
    /// The disk state of this node's replica.
    pub local: String,
    /// All replicas are connected and up to date.
    pub in_sync: bool,
}

impl DrbdReplicas {
    /// Parses states such as `UpToDate/Inconsistent`. This node's replica comes first.
    pub fn parse(states: &str) -> DrbdReplicas {
        let states: Vec<&str> = states.trim().split('/').collect();
        let in_sync = states.len() > 1 && states.iter().all(|state| *state == UP_TO_DATE);
        DrbdReplicas { local: states[0].to_owned(), in_sync }
    }
}

impl ResourceType for Drbd {
    fn open<'a>(&'a mut self, context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(async { read(context).map(drop) })
    }

    fn online<'a>(&'a mut self, context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(self.acquire(context))
    }

    fn offline<'a>(&'a mut self, context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(self.offline(context))
    }

    fn terminate<'a>(&'a mut self, context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(self.release(context))
    }

    fn looks_alive<'a>(&'a mut self, context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(async { context.disks().check_mounted(&read(context)?.1) })
    }

    fn is_alive<'a>(&'a mut self, context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(self.check(context))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn replicas_are_in_sync_when_all_are_up_to_date() {
        for (states, own, in_sync) in [
            ("UpToDate/UpToDate\n", "UpToDate", true),
            ("UpToDate/UpToDate/Inconsistent", "UpToDate", false),
            ("UpToDate/DUnknown", "UpToDate", false),
            ("Diskless/UpToDate", "Diskless", false),
            ("UpToDate", "UpToDate", false),
            ("", "", false),
        ] {
            assert_eq!(DrbdReplicas::parse(states), DrbdReplicas { local: own.into(), in_sync }, "{states}");
        }
    }

    #[test]
    fn only_complete_list_proves_resource_is_not_primary() {
        let lines = [
            "exists resource name:data role:Primary suspended:no",
            "exists connection name:logs conn-name:peer connection:Connected role:Primary",
            "exists resource name:logs role:Secondary suspended:no",
            "exists -",
        ];
        let lines = lines.map(str::to_owned);
        let found = ["data", "logs", "dat"].map(|resource| is_listed_as_primary(&lines, resource));
        assert_eq!(found, [Some(true), Some(false), Some(false)]);
        assert_eq!(is_listed_as_primary(&lines[..3], "logs"), None);
    }

    #[test]
    fn name_must_not_be_an_option_or_path() {
        assert!(check_name("data-1_a.b").is_ok());
        for bad in ["", "all", "--force", "a/0", "..", "a b", "a\nb", "$x"] {
            assert!(check_name(bad).is_err(), "{bad}");
        }
    }
}
