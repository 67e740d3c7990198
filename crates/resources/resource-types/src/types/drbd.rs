//! `DRBD`: a disk that DRBD keeps equal to a copy on another machine, with the file systems on it (docs/replication.md).
//!
//! Which copy may be used is in the cluster database, and `quorate drbd` goes by that. What ends a resource needs no cluster.

use crate::built_in::{BuiltInType, ResourceClass};
use crate::disk::DiskOrder;
use crate::file_system::{self, MOUNT_OPTIONS, RUN_CHECK};
use crate::leftover::{Leftover, LeftoverRule};
use crate::process::{LineReceiver, ProcessCommand, Stream};
use crate::{Call, Context, Failure, Identity, ResourceType, short_command};
use model::Win32Code;
use model::property::row::{list, text};
use std::cell::RefCell;
use std::rc::Rc;
use std::time::Duration;

pub(super) const TYPE: BuiltInType = BuiltInType {
    private: &[
        RUN_CHECK,
        text(DRBD_RESOURCE, "the name of the resource in /etc/drbd.d, the same on every node").required(),
        MOUNT_OPTIONS,
        list(super::MOUNT_POINTS, "where its file system is mounted: /srv/data"),
    ],
    level: 2,
    class: ResourceClass::Storage,
    is_alive_poll_interval_ms: 10_000,
    ..BuiltInType::new(DRBD, "drbd-disk", LeftoverRule::Always(Leftover::Exclusive), || Box::<Drbd>::default())
};

/// The name of the type.
pub const DRBD: &str = "DRBD";
/// Its property with the resource of DRBD.
pub const DRBD_RESOURCE: &str = "DrbdResource";

/// This program, which also is the command line.
const OWN_PROGRAM: &str = "/proc/self/exe";
/// It exists while the kernel has DRBD.
const KERNEL_MODULE: &str = "/proc/drbd";
/// What DRBD calls a copy that has every write.
const UP_TO_DATE: &str = "UpToDate";
/// The program of DRBD gives up after 2 minutes at the latest.
const LIMIT: Duration = Duration::from_secs(130);

#[derive(Default)]
struct Drbd {
    /// Both copies had every write when DRBD was last asked, and the cluster knows it.
    are_equal: bool,
}

/// The resource of DRBD, and what is to be mounted.
fn read(context: &Context) -> Result<(&str, DiskOrder), Failure> {
    let start = &context.start;
    let read = || {
        let resource = start.text(DRBD_RESOURCE).trim();
        check_name(resource)?;
        let order = DiskOrder {
            id: format!("drbd.{resource}"),
            mounts: file_system::mounts(start.list(super::MOUNT_POINTS))?,
            options: file_system::options(start),
            check: file_system::check(start),
            reservation: None,
            witness_of: None,
        };
        Ok((resource, order))
    };
    read().map_err(|why: String| Failure::new(Win32Code::ERROR_CLUSTER_RESOURCE_CONFIGURATION_ERROR, why))
}

/// It becomes a word of commands and a part of a path.
fn check_name(resource: &str) -> Result<(), String> {
    let is_good = |c: char| c.is_ascii_alphanumeric() || "_-.".contains(c);
    match resource {
        "" => Err("DrbdResource is not set: `drbdadm status` shows the resources of DRBD".to_owned()),
        // What drbdadm takes for every resource.
        "all" => Err("DrbdResource names one resource, not all".to_owned()),
        _ if resource.starts_with(['-', '.']) || !resource.chars().all(is_good) => {
            Err(format!("DrbdResource: `{}` is no name of a resource of DRBD", model::name::shorten(resource)))
        }
        _ => Ok(()),
    }
}

async fn run(context: &Context, program: &str, words: &[&str], receive_line: LineReceiver) -> Result<String, String> {
    let command = ProcessCommand {
        program: program.to_owned(),
        arguments: words.iter().map(|word| (*word).to_owned()).collect(),
        directory: "/".into(),
        environment: Vec::new(),
        receive_line,
        identity: Identity::default(),
    };
    short_command::run(context, command, LIMIT).await
}

async fn drbdadm(context: &Context, words: &[&str]) -> Result<String, String> {
    let said = Rc::new(RefCell::new(String::new()));
    let heard = Rc::clone(&said);
    let receive_line: LineReceiver = Rc::new(move |stream, line| {
        // The last line only says how the programs of DRBD have called each other.
        if stream == Stream::Stderr && !line.trim().is_empty() && !line.starts_with("Command '") {
            line.trim().clone_into(&mut heard.borrow_mut());
        }
    });
    let done = run(context, "drbdadm", words, receive_line).await;
    done.map_err(|why| if said.borrow().is_empty() { why } else { said.borrow().clone() })
}

/// An error of `drbdadm` proves nothing: it also fails for a resource that runs, as when its file is being edited. Then the kernel is asked.
async fn is_primary(context: &Context, resource: &str) -> Result<bool, String> {
    match drbdadm(context, &["role", resource]).await {
        Ok(role) if role.starts_with("Primary") => return Ok(true),
        Ok(role) if role.starts_with("Secondary") => return Ok(false),
        _ if matches!(std::fs::exists(KERNEL_MODULE), Ok(false)) => return Ok(false),
        _ => {}
    }
    let lines = Rc::new(RefCell::new(Vec::new()));
    let heard = Rc::clone(&lines);
    let receive_line: LineReceiver = Rc::new(move |_, line| heard.borrow_mut().push(line.to_owned()));
    run(context, "drbdsetup", &["events2", "--now", "all"], receive_line).await?;
    is_listed_as_primary(&lines.take(), resource).ok_or_else(|| "the list of drbdsetup is incomplete".to_owned())
}

/// By the output of `drbdsetup events2 --now`; `None` when its last line is missing.
fn is_listed_as_primary(lines: &[String], resource: &str) -> Option<bool> {
    let own = format!("exists resource name:{resource} ");
    let is_primary = lines.iter().any(|line| line.starts_with(&own) && !line.contains(" role:Secondary"));
    lines.iter().any(|line| line.trim() == "exists -").then_some(is_primary)
}

/// What needs the cluster.
async fn quorate_drbd(context: &Context, verb: &str, resource: &str) -> Result<(), Failure> {
    let socket = context.node.socket.to_string_lossy();
    let words = ["--cluster", &socket, "drbd", verb, resource];
    match run(context, OWN_PROGRAM, &words, context.log_lines()).await {
        Ok(_) => Ok(()),
        Err(why) => Err(failed(why)),
    }
}

fn failed(why: String) -> Failure {
    Failure::new(Win32Code::ERROR_RESOURCE_FAILED, why)
}

impl Drbd {
    async fn hold(&mut self, context: &Context) -> Result<(), Failure> {
        let (resource, order) = read(context)?;
        quorate_drbd(context, "promote", resource).await?;
        let places = context.disks().hold(context, &order).await?;
        context.describe(&places);
        Ok(())
    }

    async fn let_go(&self, context: &Context) -> Result<(), Failure> {
        let (resource, order) = read(context)?;
        context.disks().let_go(context, &order).await?;
        let unknown = |why| failed(format!("whether {resource} is still primary here is not known: {why}"));
        if !is_primary(context, resource).await.map_err(unknown)? {
            return Ok(());
        }
        if drbdadm(context, &["secondary", resource]).await.is_err() {
            // It looks at every device that was written to, and DRBD refuses while somebody has the device open.
            let _ = run(context, "udevadm", &["settle", "--timeout=10"], Rc::new(|_, _| {})).await;
            drbdadm(context, &["secondary", resource]).await.map_err(failed)?;
        }
        Ok(())
    }

    async fn check(&mut self, context: &Context) -> Result<(), Failure> {
        let (resource, order) = read(context)?;
        context.disks().check(context, &order).await?;
        self.compare(context, resource).await
    }

    /// Fails when this node's copy cannot be used, and tells the cluster when both count again: DRBD 8.4 does not call its handler for that.
    async fn compare(&mut self, context: &Context, resource: &str) -> Result<(), Failure> {
        let states = match drbdadm(context, &["dstate", resource]).await {
            Ok(states) => states,
            // Somebody may just be writing its configuration.
            Err(why) => {
                context.log(Stream::Host, &format!("the state of the copies is not known: {why}"));
                return Ok(());
            }
        };
        let DrbdCopies { own, are_equal } = DrbdCopies::read(&states);
        if own != UP_TO_DATE {
            return Err(failed(format!("this node's copy of {resource} is {own}: drbdadm status {resource}")));
        }
        if are_equal
            && !self.are_equal
            && let Err(failure) = quorate_drbd(context, "unfence-peer", resource).await
        {
            context.log(Stream::Host, &failure.message);
            return Ok(());
        }
        self.are_equal = are_equal;
        Ok(())
    }

    async fn offline(&mut self, context: &Context) -> Result<(), Failure> {
        // The next owner may be the other copy.
        let _ = self.compare(context, read(context)?.0).await;
        self.let_go(context).await
    }
}

/// What `drbdadm dstate` says.
#[derive(PartialEq, Eq, Debug)]
pub struct DrbdCopies {
    /// The state of this node's copy.
    pub own: String,
    /// All copies are there and have every write.
    pub are_equal: bool,
}

impl DrbdCopies {
    /// `UpToDate/Inconsistent`: this node's copy comes first.
    pub fn read(states: &str) -> DrbdCopies {
        let states: Vec<&str> = states.trim().split('/').collect();
        let are_equal = states.len() > 1 && states.iter().all(|state| *state == UP_TO_DATE);
        DrbdCopies { own: states[0].to_owned(), are_equal }
    }
}

impl ResourceType for Drbd {
    fn open<'a>(&'a mut self, context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(async { read(context).map(drop) })
    }

    fn online<'a>(&'a mut self, context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(self.hold(context))
    }

    fn offline<'a>(&'a mut self, context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(self.offline(context))
    }

    fn terminate<'a>(&'a mut self, context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(self.let_go(context))
    }

    fn looks_alive<'a>(&'a mut self, context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(async { context.disks().look(&read(context)?.1) })
    }

    fn is_alive<'a>(&'a mut self, context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(self.check(context))
    }

    fn close<'a>(&'a mut self, _context: &'a Context) -> Call<'a, ()> {
        Box::pin(async {})
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn copies_are_equal_when_each_has_every_write() {
        for (states, own, are_equal) in [
            ("UpToDate/UpToDate\n", "UpToDate", true),
            ("UpToDate/UpToDate/Inconsistent", "UpToDate", false),
            ("UpToDate/DUnknown", "UpToDate", false),
            ("Diskless/UpToDate", "Diskless", false),
            ("UpToDate", "UpToDate", false),
            ("", "", false),
        ] {
            assert_eq!(DrbdCopies::read(states), DrbdCopies { own: own.into(), are_equal }, "{states}");
        }
    }

    #[test]
    fn only_a_complete_list_proves_that_a_resource_is_not_primary() {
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
    fn a_name_is_one_resource_and_no_option_or_path() {
        assert_eq!(check_name("data-1_a.b"), Ok(()));
        for bad in ["", "all", "--force", "a/0", "..", "a b", "a\nb", "$x"] {
            assert!(check_name(bad).is_err(), "{bad}");
        }
    }
}
