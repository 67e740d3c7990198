//! `quorate drbd`: which copy of a replicated disk may be used (docs/replication.md).
//!
//! DRBD calls a part of it, and the resource type another. Those get an exit status, and one line on stderr.

mod replicas;

use super::super::Session;
use crate::args::Global;
use crate::args::storage::drbd::DrbdCommand as Arguments;
use crate::exit_status::{Exit, Failure};
use crate::output::Output;
use crate::{connection, shell};
use client::{Client, Reply, ResourceState};
use model::{Win32Code, fold};
use replicas::{drbdadm, replica_states};
use std::time::{Duration, Instant};

/// DRBD waits for its handler for 10 minutes.
const FENCE_TIMEOUT: Duration = Duration::from_secs(9 * 60);
const RETRY_INTERVAL: Duration = Duration::from_secs(1);

/// Who is outdated, as an exit status of `fence-peer`. With 3, 5 and 7 DRBD goes on as well; with any other, writes wait.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Outdated {
    Peer = 4,
    ThisNode = 6,
}

/// How a copy becomes primary.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Promotion {
    Normal,
    /// DRBD itself takes the copy for outdated, and the cluster knows better.
    Forced,
}

/// Why a copy does not.
#[derive(Clone, PartialEq, Eq, Debug)]
enum PromotionError<'a> {
    /// Writes that this node has.
    BehindNode(&'a str),
    /// Writes that another node has, and the cluster does not know which.
    BehindUnknownNode,
    /// A part that is still being copied.
    Incomplete,
    NoData,
}

/// When the link between the copies is lost. `current`: the node whose copy alone counts already.
fn outdated(me: &str, owner: &str, current: Option<&str>) -> Outdated {
    let is_me = |node: &str| fold::equals(node, me);
    if is_me(owner) && current.is_none_or(is_me) { Outdated::Peer } else { Outdated::ThisNode }
}

/// `own`: the state of this node's copy, as DRBD calls it. What DRBD says here of the other copy does not count: it may not have noticed yet that the
/// link is lost.
fn promotion<'a>(me: &str, current: Option<&'a str>, own: &str) -> Result<Promotion, PromotionError<'a>> {
    let newer = current.filter(|node| !fold::equals(node, me));
    match (own, newer) {
        ("UpToDate" | "Consistent" | "Outdated", Some(node)) => Err(PromotionError::BehindNode(node)),
        ("UpToDate" | "Consistent", None) => Ok(Promotion::Normal),
        ("Outdated", None) if current.is_some() => Ok(Promotion::Forced),
        ("Outdated", None) => Err(PromotionError::BehindUnknownNode),
        ("Inconsistent", _) => Err(PromotionError::Incomplete),
        _ => Err(PromotionError::NoData),
    }
}

/// What programs call; `None` for the rest.
pub(crate) fn run_handler(args: &Arguments, global: &Global, output: &Output) -> Option<Result<(), Failure>> {
    if matches!(args, Arguments::Force { .. }) {
        return None;
    }
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
    let result = runtime
        .map_err(|error| Failure::io("The program cannot be started", &error))
        .and_then(|runtime| runtime.block_on(dispatch_handler(args, global, output)));
    let status = result.unwrap_or_else(|Failure { refusal, .. }| {
        let next = if refusal.next.is_empty() { String::new() } else { format!(": `{}`", refusal.next) };
        output.note(&format!("{}{next}", refusal.message));
        1
    });
    let already_reported = Failure::refused(Win32Code::ERROR_INVALID_STATE, "");
    Some(if status == 0 { Ok(()) } else { Err(Failure { exit: Exit::Custom(status), ..already_reported }) })
}

async fn dispatch_handler(args: &Arguments, global: &Global, output: &Output) -> Result<u8, Failure> {
    match args {
        Arguments::FencePeer { resource } => fence_peer(resource, global, output).await.map(|outdated| outdated as u8),
        Arguments::UnfencePeer { resource } => {
            unfence_peer(&connection::open(global, output).await?, resource).await.map(|()| 0)
        }
        Arguments::Promote { resource } => {
            promote(&connection::open(global, output).await?, resource).await.map(|()| 0)
        }
        Arguments::Force { .. } => unreachable!("people call it"),
    }
}

/// Writes wait meanwhile, so it asks until the cluster has a quorum.
async fn fence_peer(resource: &str, global: &Global, output: &Output) -> Result<Outdated, Failure> {
    let started_at = Instant::now();
    loop {
        let fenced = async { fence(&connection::open(global, output).await?, resource).await }.await;
        match fenced {
            Err(failure)
                if failure.refusal.code != Win32Code::ERROR_RESOURCE_NOT_FOUND
                    && started_at.elapsed() < FENCE_TIMEOUT =>
            {
                tokio::time::sleep(RETRY_INTERVAL).await;
            }
            fenced => return fenced,
        }
    }
}

async fn fence(client: &Client, resource: &str) -> Result<Outdated, Failure> {
    let me = client.status().await?.node_name;
    // In this order: another owner that is fencing this node changes what was read, and then it is not replaced.
    let current = client.current_copy(resource).await?;
    let owner = client.replicated_disk(resource).await?.owner;
    let outdated = outdated(&me, &owner, current.as_ref().map(|copy| copy.node.as_str()));
    if outdated == Outdated::Peer {
        client.set_current_copy(resource, current.as_ref(), &me).await?;
    }
    Ok(outdated)
}

/// Only the node that goes on alone knows when the copies are equal again: another one may not have noticed yet that the link is lost.
async fn unfence_peer(client: &Client, resource: &str) -> Result<(), Failure> {
    let me = client.status().await?.node_name;
    // In this order: when the link is lost after the look at DRBD, something else is stored than what was read.
    let current = client.current_copy(resource).await?;
    let Some(current) = current.filter(|copy| fold::equals(&copy.node, &me)) else { return Ok(()) };
    if replica_states(resource)?.in_sync {
        client.forget_current_copy(resource, &current).await?;
    }
    Ok(())
}

async fn promote(client: &Client, resource: &str) -> Result<(), Failure> {
    replicas::check_settings(resource)?;
    let me = client.status().await?.node_name;
    let current = client.current_copy(resource).await?;
    let replicas = replica_states(resource)?;
    let node = current.as_ref().map(|copy| copy.node.as_str());
    let promotion = match promotion(&me, node, &replicas.local) {
        Ok(promotion) => promotion,
        Err(error) => {
            let group = client.replicated_disk(resource).await?.group;
            return Err(refusal(&error, resource, &me, &group, &replicas.local));
        }
    };
    let forced = if promotion == Promotion::Forced { &["--force"][..] } else { &[] };
    drbdadm(&[&["primary"], forced, &[resource]].concat()).map(drop)
}

fn refusal(error: &PromotionError<'_>, resource: &str, me: &str, group: &str, own: &str) -> Failure {
    let force = shell::quorate(&["drbd", "force", resource]);
    let state = format!("drbdadm status {resource}");
    let (message, next) = match error {
        PromotionError::BehindNode(node) => (
            format!(
                "{me} lacks writes of {resource} that {node} has. If {node} is lost, `{force}` on {me} gives them up; else \
                 move the group there"
            ),
            shell::quorate(&["group", "move", group, node]),
        ),
        PromotionError::BehindUnknownNode => (
            format!(
                "{me} lacks writes of {resource} that another node has, and is not connected to it. If that node is lost, \
                 `{force}` on {me} gives them up"
            ),
            state,
        ),
        PromotionError::Incomplete => (format!("the copy of {resource} on {me} is not complete yet"), state),
        PromotionError::NoData => (format!("{me} has no copy of {resource} that can be used ({own})"), state),
    };
    Failure::refused(Win32Code::ERROR_INVALID_STATE, message).next(next)
}

pub(crate) async fn run(session: &Session<'_>, command: Arguments) -> Result<(), Failure> {
    let Arguments::Force { resource } = command else { unreachable!("programs call {command:?}") };
    let client = &session.client;
    let (me, disk) = (client.status().await?.node_name, client.replicated_disk(&resource).await?);
    let current = client.current_copy(&resource).await?;
    let replicas = replica_states(&resource)?;
    let refuse =
        |message: String, next: String| Err(Failure::refused(Win32Code::ERROR_INVALID_STATE, message).next(next));
    if !["UpToDate", "Consistent", "Outdated"].contains(&replicas.local.as_str()) {
        let message = format!("The copy of {resource} on {me} is not complete ({})", replicas.local);
        return refuse(message, format!("drbdadm status {resource}"));
    }
    if replicas.in_sync {
        let next = shell::quorate(&["group", "move", &disk.group, &me]);
        return refuse(format!("The copies of {resource} are equal, so nothing has to be forced"), next);
    }
    let is_used = ![ResourceState::Offline, ResourceState::Failed].contains(&disk.state());
    if is_used && !fold::equals(&disk.owner, &me) {
        let message = format!("{resource} is in use on {}, whose copy has every write", disk.owner);
        return refuse(message, shell::quorate(&["group", "offline", &disk.group]));
    }
    client.set_current_copy(&resource, current.as_ref(), &me).await?;
    let online = shell::quorate(&["group", "online", &disk.group, "--node", &me]);
    session.report_done(Reply::Done, format!("The copy of {resource} on {me} counts from now on: `{online}`"));
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_an_up_to_date_owner_continues_alone() {
        for (owner, current, expected) in [
            ("n1", None, Outdated::Peer),
            ("N1", Some("n1"), Outdated::Peer),
            ("n1", Some("n2"), Outdated::ThisNode),
            ("n2", None, Outdated::ThisNode),
            ("n2", Some("n1"), Outdated::ThisNode),
            ("n1", Some(""), Outdated::ThisNode),
        ] {
            assert_eq!(outdated("n1", owner, current), expected, "{owner} {current:?}");
        }
    }

    #[test]
    fn stale_replica_is_not_promoted() {
        let (normal, forced) = (Ok(Promotion::Normal), Ok(Promotion::Forced));
        for (current, own, expected) in [
            (None, "UpToDate", normal.clone()),
            (None, "Consistent", normal.clone()),
            (Some("n1"), "UpToDate", normal),
            (Some("n2"), "UpToDate", Err(PromotionError::BehindNode("n2"))),
            (Some("n2"), "Consistent", Err(PromotionError::BehindNode("n2"))),
            (Some("n2"), "Outdated", Err(PromotionError::BehindNode("n2"))),
            (Some("n1"), "Outdated", forced),
            (None, "Outdated", Err(PromotionError::BehindUnknownNode)),
            // Never forced: a new disk is empty.
            (Some("n1"), "Inconsistent", Err(PromotionError::Incomplete)),
            (None, "Inconsistent", Err(PromotionError::Incomplete)),
            (Some("n1"), "Diskless", Err(PromotionError::NoData)),
            (None, "DUnknown", Err(PromotionError::NoData)),
        ] {
            assert_eq!(promotion("n1", current, own), expected, "{current:?} {own}");
        }
    }
}
