//! Promotion of this node's replica to primary, and forcing a stale replica to become the authoritative one.

use crate::replicas::{check_settings, drbdadm, replica_states};
use client::{Client, ResourceState};
use model::{Refusal, Win32Code, fold, shell_word};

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

/// The replica that [`force`] made authoritative.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ForcedReplica {
    /// Name of the node that holds the replica.
    pub node: String,
    /// Name of the group that uses the disk.
    pub group: String,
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

/// Makes this node's replica primary. Refuses if it lacks writes, or if DRBD's settings could lose some.
pub async fn promote(client: &Client, resource: &str) -> Result<(), Refusal> {
    check_settings(resource)?;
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

fn refusal(error: &PromotionError<'_>, resource: &str, me: &str, group: &str, own: &str) -> Refusal {
    let force = format!("quorate drbd force {} --accept-data-loss", shell_word(resource));
    let state = format!("drbdadm status {resource}");
    let (message, next) = match error {
        PromotionError::BehindNode(node) => (
            format!(
                "{me} lacks writes of {resource} that {node} has. If {node} is lost, `{force}` on {me} discards \
                 them; otherwise move the group there"
            ),
            move_command(group, node),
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
    Refusal::new(Win32Code::ERROR_INVALID_STATE, message).next(next)
}

/// Makes this node's replica the authoritative one, which discards the writes that only another replica has.
pub async fn force(client: &Client, resource: &str) -> Result<ForcedReplica, Refusal> {
    let (me, disk) = (client.status().await?.node_name, client.replicated_disk(resource).await?);
    let current = client.current_copy(resource).await?;
    let replicas = replica_states(resource)?;
    let refuse = |message: String, next: String| Err(Refusal::new(Win32Code::ERROR_INVALID_STATE, message).next(next));
    if !["UpToDate", "Consistent", "Outdated"].contains(&replicas.local.as_str()) {
        let message = format!("The replica of {resource} on {me} is not complete ({})", replicas.local);
        return refuse(message, format!("drbdadm status {resource}"));
    }
    if replicas.in_sync {
        let next = move_command(&disk.group, &me);
        return refuse(format!("The replicas of {resource} are in sync, so there is nothing to force"), next);
    }
    let is_used = ![ResourceState::Offline, ResourceState::Failed].contains(&disk.state());
    if is_used && !fold::equals(&disk.owner, &me) {
        let message = format!("{resource} is in use on {}, whose replica has every write", disk.owner);
        return refuse(message, format!("quorate group offline {}", shell_word(&disk.group)));
    }
    client.set_current_copy(resource, current.as_ref(), &me).await?;
    Ok(ForcedReplica { node: me, group: disk.group })
}

fn move_command(group: &str, node: &str) -> String {
    format!("quorate group move {} {}", shell_word(group), shell_word(node))
}

#[cfg(test)]
mod tests {
    use super::*;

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
