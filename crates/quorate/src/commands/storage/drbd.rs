//! Implements `quorate drbd`, which decides which replica of a DRBD disk may be used (docs/replication.md).
//!
//! DRBD calls `fence-peer` and `unfence-peer`, and the resource type calls `promote`. These callers get an exit status
//! and one line on stderr.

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

/// How long `fence-peer` retries. DRBD waits 10 minutes for its handler.
const FENCE_TIMEOUT: Duration = Duration::from_secs(9 * 60);
const RETRY_INTERVAL: Duration = Duration::from_secs(1);

/// The outdated side, as the exit status of `fence-peer`. DRBD also continues after 3, 5 and 7; any other status blocks
/// writes.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Outdated {
    Peer = 4,
    ThisNode = 6,
}

/// How a replica is promoted to primary.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Promotion {
    Normal,
    /// DRBD considers the replica outdated, but the cluster knows that it is current.
    Forced,
}

/// Reason why a replica cannot be promoted.
#[derive(Clone, PartialEq, Eq, Debug)]
enum PromotionError<'a> {
    /// The replica lacks writes that the named node has.
    BehindNode(&'a str),
    /// The replica lacks writes that another node has, and the cluster does not know which node.
    BehindUnknownNode,
    /// The replica is still being synchronized.
    Incomplete,
    NoData,
}

/// Decides which side is outdated after the replication link is lost. `current` is the node whose replica is already
/// the only authoritative one.
fn outdated(me: &str, owner: &str, current: Option<&str>) -> Outdated {
    let is_me = |node: &str| fold::equals(node, me);
    if is_me(owner) && current.is_none_or(is_me) { Outdated::Peer } else { Outdated::ThisNode }
}

/// Decides whether this node's replica may be promoted. `own` is its DRBD disk state. DRBD's view of the peer's replica
/// is ignored, because DRBD may not have noticed yet that the link is lost.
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

/// Runs the subcommands that programs call. Returns `None` for the others.
pub(crate) fn run_handler(args: &Arguments, global: &Global, output: &Output) -> Option<Result<(), Failure>> {
    if matches!(args, Arguments::Force { .. }) {
        return None;
    }
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
    let result = runtime
        .map_err(|error| Failure::io("Cannot start the async runtime", &error))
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

/// Retries until the cluster has quorum. Writes are blocked in the meantime.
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
    // The order matters: if another owner is fencing this node, it changes the value read first, and the update below
    // fails.
    let current = client.current_copy(resource).await?;
    let owner = client.replicated_disk(resource).await?.owner;
    let outdated = outdated(&me, &owner, current.as_ref().map(|copy| copy.node.as_str()));
    if outdated == Outdated::Peer {
        client.set_current_copy(resource, current.as_ref(), &me).await?;
    }
    Ok(outdated)
}

/// Only the node that continued alone knows when the replicas are in sync again. Another node may not have noticed yet
/// that the link is lost.
async fn unfence_peer(client: &Client, resource: &str) -> Result<(), Failure> {
    let me = client.status().await?.node_name;
    // The order matters: if the link is lost after DRBD is queried, the stored value no longer matches the one read
    // here.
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
                "{me} lacks writes of {resource} that {node} has. If {node} is lost, `{force}` on {me} discards \
                 them; otherwise move the group there"
            ),
            shell::quorate(&["group", "move", group, node]),
        ),
        PromotionError::BehindUnknownNode => (
            format!(
                "{me} lacks writes of {resource} that another node has, and is not connected to it. If that node is \
                 lost, `{force}` on {me} discards them"
            ),
            state,
        ),
        PromotionError::Incomplete => (format!("the replica of {resource} on {me} is not complete yet"), state),
        PromotionError::NoData => (format!("{me} has no usable replica of {resource} ({own})"), state),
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
        let message = format!("The replica of {resource} on {me} is not complete ({})", replicas.local);
        return refuse(message, format!("drbdadm status {resource}"));
    }
    if replicas.in_sync {
        let next = shell::quorate(&["group", "move", &disk.group, &me]);
        return refuse(format!("The replicas of {resource} are in sync, so there is nothing to force"), next);
    }
    let is_used = ![ResourceState::Offline, ResourceState::Failed].contains(&disk.state());
    if is_used && !fold::equals(&disk.owner, &me) {
        let message = format!("{resource} is in use on {}, whose replica has every write", disk.owner);
        return refuse(message, shell::quorate(&["group", "offline", &disk.group]));
    }
    client.set_current_copy(&resource, current.as_ref(), &me).await?;
    let online = shell::quorate(&["group", "online", &disk.group, "--node", &me]);
    session.report_done(
        Reply::Done,
        format!("The replica of {resource} on {me} is now authoritative; to use it, run `{online}`"),
    );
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
            // Never forced, because a new disk is empty.
            (Some("n1"), "Inconsistent", Err(PromotionError::Incomplete)),
            (None, "Inconsistent", Err(PromotionError::Incomplete)),
            (Some("n1"), "Diskless", Err(PromotionError::NoData)),
            (None, "DUnknown", Err(PromotionError::NoData)),
        ] {
            assert_eq!(promotion("n1", current, own), expected, "{current:?} {own}");
        }
    }
}
