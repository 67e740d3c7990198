//! Implements `quorate group online`, for one group or many.

use super::group::run_operation;
use crate::commands::Session;
use crate::exit_status::Failure;
use crate::outcome::Outcome;
use crate::view::GroupView;
use crate::wait::{self, GroupGoal};
use client::Reply;
use model::flags::OnlineGroupFlags;
use std::collections::{BTreeMap, BTreeSet};
use tokio::task::JoinSet;

/// Number of requests that are sent together, so that they share writes to the log.
const BATCH_LEN: usize = 128;

pub(super) async fn run(
    session: &Session<'_>,
    names: &[String],
    node: Option<String>,
    flags: OnlineGroupFlags,
) -> Result<Outcome, Failure> {
    let goal = GroupGoal::Online(node.clone());
    if let [name] = names {
        let online = session.client.online_group_with(name, node.as_deref(), flags);
        return run_operation(session, name, online, goal).await;
    }
    let groups = resolve(session, names).await?;
    let pending = request(session, &groups, node, flags).await?;
    if session.global.no_wait && !pending.is_empty() {
        return Ok(Outcome::done(Reply::Pending, goal.progress_message(&format!("{} groups", groups.len()))));
    }
    let waited = groups.iter().filter(|group| pending.contains(&group.id)).cloned().collect();
    let mut reached = wait::groups(session, waited, &goal).await?;
    let mut views = Vec::new();
    for group in groups {
        let after = match reached.remove(&group.id) {
            Some(after) => after,
            None => session.client.group(&group.id).await?,
        };
        views.push(GroupView::from(after));
    }
    Ok(Outcome::new(views, |views, _| views.iter().map(wait::group_sentence).collect::<Vec<_>>().join("\n")))
}

/// Looks up all groups first, so that a mistyped name changes nothing.
async fn resolve(session: &Session<'_>, names: &[String]) -> Result<Vec<client::GroupView>, Failure> {
    let all = session.client.groups().await?;
    let by_name: BTreeMap<_, _> = all.iter().map(|group| (&group.name, group)).collect();
    let mut groups = Vec::new();
    for name in names {
        groups.push(match by_name.get(name) {
            Some(group) => (*group).clone(),
            // The cluster also knows IDs and other spellings, and suggests similar names.
            None => session.client.group(name).await?,
        });
    }
    let mut seen = BTreeSet::new();
    groups.retain(|group| seen.insert(group.id.clone()));
    Ok(groups)
}

/// A plan depends on the order of the requests, and only the first one checks that it still holds.
pub(super) fn batch_len(session: &Session<'_>) -> usize {
    if session.global.plan || session.global.only_at.is_some() { 1 } else { BATCH_LEN }
}

/// Sends the requests, and returns the IDs of the groups that are pending. Stops after the first batch with a refusal.
async fn request(
    session: &Session<'_>,
    groups: &[client::GroupView],
    node: Option<String>,
    flags: OnlineGroupFlags,
) -> Result<BTreeSet<String>, Failure> {
    let mut pending = BTreeSet::new();
    for batch in groups.chunks(batch_len(session)) {
        let requests = batch.iter().map(|group| {
            let (client, id, node) = (session.client.clone(), group.id.clone(), node.clone());
            async move { (client.online_group_with(&id, node.as_deref(), flags).await, id) }
        });
        for (reply, id) in requests.collect::<JoinSet<_>>().join_all().await {
            if reply? == Reply::Pending {
                pending.insert(id);
            }
        }
    }
    Ok(pending)
}
