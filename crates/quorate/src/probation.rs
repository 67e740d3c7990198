//! Makes sure that groups with a new configuration stay online. The service says for how long, to the console too.

use crate::commands::Session;
use crate::exit_status::Failure;
use crate::shell;
use crate::wait::Progress;
use client::GroupView;
use model::{GroupState, Win32Code};
use std::collections::BTreeMap;
use std::time::{Duration, Instant, SystemTime};

const POLL_INTERVAL: Duration = Duration::from_millis(200);
/// More groups than this are fetched in one query.
pub(crate) const SINGLE_QUERIES_MAX: usize = 20;

/// When the probation of a group began.
#[derive(Clone, Copy)]
pub(crate) enum Since {
    Now,
    /// For a group that this command has not started. It depends on this machine's clock.
    ItsStart,
}

/// Fails as soon as one of the groups, which have been seen online, changes its state within its probation.
/// The probation of a group that is moved begins again.
pub(crate) async fn stay_online(session: &Session<'_>, groups: Vec<(GroupView, Since)>) -> Result<(), Failure> {
    let began = Instant::now();
    let with_end = groups.into_iter().map(|(group, since)| (began + time_left(&group, since), group));
    let mut watched = Vec::from_iter(with_end.filter(|(end, _)| *end > began && !session.global.no_wait));
    let sentence = match watched.as_slice() {
        [] => return Ok(()),
        [(_, group)] => format!("Making sure that {} stays online", group.name),
        all => format!("Making sure that {} groups stay online", all.len()),
    };
    let progress = Progress::start(session, &sentence);
    let result = async {
        while !watched.is_empty() {
            tokio::time::sleep(POLL_INTERVAL).await;
            let asked = Instant::now();
            let current = current_views(session, watched.iter().map(|(_, group)| group.id.as_str())).await?;
            for (end, before) in &mut watched {
                match current.get(&before.id) {
                    Some(now) if is_moved(before, now) && began.elapsed() < session.global.timeout => {
                        *end = asked + time_left(now, Since::Now);
                        if now.state() != GroupState::Pending {
                            before.clone_from(now);
                        }
                    }
                    now => check_unchanged(before, now)?,
                }
            }
            watched.retain(|(end, _)| *end > asked);
        }
        Ok(())
    };
    let result = result.await;
    progress.finish();
    result
}

/// Like [`stay_online`], for one group that this command has just started. Returns whether it has moved meanwhile.
pub(crate) async fn stays_online(session: &Session<'_>, group: &str) -> Result<bool, Failure> {
    if session.global.no_wait {
        return Ok(false);
    }
    let before = session.client.group(group).await?;
    let (id, owner) = (before.id.clone(), before.owner_id);
    stay_online(session, vec![(before, Since::Now)]).await?;
    Ok(session.client.group(&id).await?.owner_id != owner)
}

/// Returns those of the groups that exist, by ID.
pub(crate) async fn current_views(
    session: &Session<'_>,
    ids: impl ExactSizeIterator<Item = &str>,
) -> Result<BTreeMap<String, GroupView>, Failure> {
    let mut groups = Vec::new();
    if ids.len() > SINGLE_QUERIES_MAX {
        groups = session.client.groups().await?;
    } else {
        for id in ids {
            match session.client.group(id).await {
                Err(refusal) if refusal.code == Win32Code::ERROR_GROUP_NOT_FOUND => {}
                found => groups.push(found?),
            }
        }
    }
    Ok(groups.into_iter().map(|group| (group.id.clone(), group)).collect())
}

fn time_left(group: &GroupView, since: Since) -> Duration {
    let started = SystemTime::UNIX_EPOCH + Duration::from_millis(group.state_changed_ms);
    let passed = match since {
        Since::Now => Duration::ZERO,
        Since::ItsStart => started.elapsed().unwrap_or_default(),
    };
    Duration::from_millis(group.probation_ms.into()).saturating_sub(passed)
}

/// A group that is Pending may also be restarting after a failure. That shows once it has settled.
fn is_moved(before: &GroupView, now: &GroupView) -> bool {
    let has_failed = now.recovering || now.failover_count > before.failover_count;
    match now.state() {
        GroupState::Pending => !has_failed,
        GroupState::Online | GroupState::PartialOnline => !has_failed && now.epoch != before.epoch,
        _ => false,
    }
}

fn check_unchanged(before: &GroupView, now: Option<&GroupView>) -> Result<(), Failure> {
    let why = match now {
        None => "it was deleted",
        Some(now) if now.state_changed_ms != before.state_changed_ms => &now.reason,
        Some(now) if !matches!(now.state(), GroupState::Online | GroupState::PartialOnline) => &now.reason,
        Some(_) => return Ok(()),
    };
    let message = format!("Group {} came online, and did not stay so: {why}", before.name);
    Err(Failure::failed(Win32Code::ERROR_RESOURCE_FAILED, message).next(shell::quorate(&["events", &before.name])))
}
