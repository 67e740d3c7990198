//! DRBD's `fence-peer` and `unfence-peer` handlers: which side may continue alone after the replication link is lost.

use crate::replicas::replica_states;
use client::Client;
use model::{Refusal, Win32Code, fold};
use std::time::{Duration, Instant};

/// How long `fence-peer` retries. DRBD waits 10 minutes for its handler.
const FENCE_TIMEOUT: Duration = Duration::from_secs(9 * 60);
const RETRY_INTERVAL: Duration = Duration::from_secs(1);

/// The outdated side, as the exit status of `fence-peer`. DRBD also continues after 3, 5 and 7; any other status blocks
/// writes.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Outdated {
    Peer = 4,
    ThisNode = 6,
}

/// Decides which side is outdated after the replication link is lost. `current` is the node whose replica is already
/// the only authoritative one.
fn outdated(me: &str, owner: &str, current: Option<&str>) -> Outdated {
    let is_me = |node: &str| fold::equals(node, me);
    if is_me(owner) && current.is_none_or(is_me) { Outdated::Peer } else { Outdated::ThisNode }
}

/// Decides which side is outdated, and records it if that is the peer. Retries until the cluster has quorum, calling
/// `connect` for each attempt. Writes are blocked in the meantime.
pub async fn fence_peer(
    connect: impl AsyncFn() -> Result<Client, Refusal>,
    resource: &str,
) -> Result<Outdated, Refusal> {
    let started_at = Instant::now();
    loop {
        let fenced = async { fence(&connect().await?, resource).await }.await;
        match fenced {
            Err(refusal)
                if refusal.code != Win32Code::ERROR_RESOURCE_NOT_FOUND && started_at.elapsed() < FENCE_TIMEOUT =>
            {
                tokio::time::sleep(RETRY_INTERVAL).await;
            }
            fenced => return fenced,
        }
    }
}

async fn fence(client: &Client, resource: &str) -> Result<Outdated, Refusal> {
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

/// Makes all replicas usable again if they are in sync.
///
/// Only the node that continued alone knows when the replicas are in sync again. Another node may not have noticed yet
/// that the link is lost.
pub async fn unfence_peer(client: &Client, resource: &str) -> Result<(), Refusal> {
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
}
