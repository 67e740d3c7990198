//! Waits for long operations to finish, and shows their progress.

use crate::commands::Session;
use crate::exit_status::Failure;
use crate::probation::{SINGLE_QUERIES_MAX, current_views};
use crate::render::printable;
use crate::shell;
use crate::view::{GroupView, ResourceView};
use indicatif::{ProgressBar, ProgressStyle};
use model::release::STOP_FAILED;
use model::{GroupState, NodeState, ResourceState, Win32Code};
use std::collections::BTreeMap;
use std::time::{Duration, Instant};

/// Tick interval of the spinner.
const TICK: Duration = Duration::from_millis(100);

#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum GroupGoal {
    /// Online, on the given node if there is one.
    Online(Option<String>),
    Offline,
    /// Owned by another node (the given one, if any), and in the same state as before.
    Moved(Option<String>),
    /// Running as before, wherever that is.
    RunningAgain,
    /// No operation is pending.
    Settled,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum ResourceGoal {
    Online,
    Offline,
    Restarted,
    /// The current attempt is no longer being stopped.
    Stopped,
}

impl GroupGoal {
    /// Returns the progress message, such as `Moving Web to n2`.
    pub(crate) fn progress_message(&self, group: &str) -> String {
        match self {
            GroupGoal::Online(None) | GroupGoal::RunningAgain => format!("Starting {group}"),
            GroupGoal::Online(Some(node)) => format!("Starting {group} on {node}"),
            GroupGoal::Offline => format!("Stopping {group}"),
            GroupGoal::Moved(None) => format!("Moving {group} to another node"),
            GroupGoal::Moved(Some(node)) => format!("Moving {group} to {node}"),
            GroupGoal::Settled => format!("Cancelling the move of {group}"),
        }
    }

    fn verb(&self) -> &'static str {
        match self {
            GroupGoal::Online(_) | GroupGoal::RunningAgain => "come online",
            GroupGoal::Offline => "go offline",
            GroupGoal::Moved(_) => "move",
            GroupGoal::Settled => "settle",
        }
    }

    fn is_reached(&self, before: &client::GroupView, now: &client::GroupView) -> bool {
        match self {
            GroupGoal::Online(_) => now.state() == GroupState::Online,
            // A copy on a drained node is on standby.
            GroupGoal::RunningAgain if before.persistent_state != 0 && now.persistent_state == 0 => true,
            GroupGoal::RunningAgain => {
                [GroupState::Online, before.state()].contains(&now.state()) && (before.unwell || !now.unwell)
            }
            GroupGoal::Offline => now.state() == GroupState::Offline,
            GroupGoal::Settled => now.state() != GroupState::Pending,
            // A move to the owner is pending only while the group starts there again, as after a power loss.
            GroupGoal::Moved(Some(node)) if before.state() == GroupState::Online && is_owner(before, node) => {
                now.state() == GroupState::Online
            }
            // A group that was not running before the move is not expected to run after it.
            GroupGoal::Moved(_) => {
                let runs_as_before = before.state() == GroupState::Offline
                    || now.state() == GroupState::Online
                    || now.state() == before.state();
                now.epoch != before.epoch
                    && now.state() != GroupState::Pending
                    && now.state() != GroupState::Failed
                    && runs_as_before
            }
        }
    }
}

impl ResourceGoal {
    /// Returns the progress message, such as `Restarting app`.
    pub(crate) fn progress_message(self, resource: &str) -> String {
        let action = match self {
            ResourceGoal::Online => "Starting",
            ResourceGoal::Offline | ResourceGoal::Stopped => "Stopping",
            ResourceGoal::Restarted => "Restarting",
        };
        format!("{action} {resource}")
    }

    fn verb(self) -> &'static str {
        match self {
            ResourceGoal::Online => "come online",
            ResourceGoal::Offline => "go offline",
            ResourceGoal::Restarted => "restart",
            ResourceGoal::Stopped => "stop",
        }
    }

    fn is_reached(self, before: &client::ResourceView, now: &client::ResourceView) -> bool {
        match self {
            ResourceGoal::Online => now.state() == ResourceState::Online,
            ResourceGoal::Offline => now.state() == ResourceState::Offline,
            ResourceGoal::Restarted => now.state() == ResourceState::Online && now.attempt != before.attempt,
            ResourceGoal::Stopped => {
                let is_stopping =
                    now.state() == ResourceState::OfflinePending || now.status_code == STOP_FAILED.number();
                now.attempt != before.attempt || !is_stopping
            }
        }
    }
}

/// Waits until the group reaches its goal. Otherwise fails with the state that it ended up in.
pub(crate) async fn group(
    session: &Session<'_>,
    before: client::GroupView,
    goal: &GroupGoal,
) -> Result<client::GroupView, Failure> {
    let progress = Progress::start(session, &goal.progress_message(&before.name));
    let is_reached = |now: &client::GroupView| {
        progress.show(&format!("{}: {} on {}", now.name, now.state, now.owner));
        goal.is_reached(&before, now)
    };
    let waited = session.client.wait_for_group_outcome(&before.id, is_reached, session.global.timeout).await;
    progress.finish();
    let now = waited.map_err(|refusal| timed_out(refusal, "Group", &before.name, goal.verb()))?;
    if goal.is_reached(&before, &now) {
        return check_owner(&before, now, goal);
    }
    let has_moved = matches!(goal, GroupGoal::Moved(_)) && now.owner_id != before.owner_id;
    let verb = if has_moved { "come online after its move" } else { goal.verb() };
    let view = GroupView::from(now);
    let reason =
        view.waiting.as_deref().or(view.reason.as_deref()).map_or(String::new(), |reason| format!(": {reason}"));
    let message = format!("Group {} did not {}; {}{reason}", view.name, verb, group_state(&view));
    Err(unexpected_state(&view.state, message).next(shell::quorate(&["group", "show", &view.name])))
}

/// Fails if the group has ended up on another node than the one it was sent to, as after a failed start there.
fn check_owner(
    before: &client::GroupView,
    now: client::GroupView,
    goal: &GroupGoal,
) -> Result<client::GroupView, Failure> {
    let target = match goal {
        GroupGoal::Moved(Some(node)) | GroupGoal::Online(Some(node)) if !is_owner(&now, node) => node,
        GroupGoal::Moved(None) if now.owner_id == before.owner_id => "another node",
        _ => return Ok(now),
    };
    let message = format!(
        "Group {} does not run on {target}; {}: {}",
        now.name,
        state_on(&now.state, Some(&now.owner)),
        now.reason
    );
    // The cause may be an event of a provider, such as the failed promotion of its copy.
    let filter = if now.depends_on.is_empty() { ["--for", &now.name] } else { ["--level", "warning"] };
    Err(Failure::failed(Win32Code::ERROR_RESOURCE_FAILED, message)
        .next(shell::quorate(&["events", filter[0], filter[1]])))
}

/// `node` is a name or an ID.
fn is_owner(group: &client::GroupView, node: &str) -> bool {
    group.owner.eq_ignore_ascii_case(node) || group.owner_id.to_string() == node
}

/// Waits until groups that were moved along with a node run again. Returns those that still exist.
pub(crate) async fn running_again(
    session: &Session<'_>,
    groups: Vec<client::GroupView>,
) -> Result<Vec<client::GroupView>, Failure> {
    let quiet = Session { client: session.client.clone(), output: &session.output.muted(), global: session.global };
    Ok(self::groups(&quiet, groups, &GroupGoal::RunningAgain).await?.into_values().collect())
}

/// Waits for several groups, and returns those that still exist, by ID. Many groups are read in one query, and only one of
/// them is watched.
pub(crate) async fn groups(
    session: &Session<'_>,
    mut left: Vec<client::GroupView>,
    goal: &GroupGoal,
) -> Result<BTreeMap<String, client::GroupView>, Failure> {
    let mut reached = BTreeMap::new();
    while left.len() > SINGLE_QUERIES_MAX {
        // The last one to be requested is likely to finish last.
        reached.extend(unless_deleted(group(session, left.remove(left.len() - 1), goal).await)?);
        let asked = Instant::now();
        let mut current = current_views(session, left.iter().map(|group| group.id.as_str())).await?;
        for before in std::mem::take(&mut left) {
            match current.remove(&before.id) {
                Some(now) if goal.is_reached(&before, &now) => {
                    drop(reached.insert(now.id.clone(), check_owner(&before, now, goal)?))
                }
                Some(_) => left.push(before),
                None => {}
            }
        }
        if left.len() > SINGLE_QUERIES_MAX {
            // Leave the service time for the groups.
            tokio::time::sleep(asked.elapsed() * 2).await;
        }
    }
    for before in left {
        reached.extend(unless_deleted(group(session, before, goal).await)?);
    }
    Ok(reached)
}

fn unless_deleted(waited: Result<client::GroupView, Failure>) -> Result<Option<(String, client::GroupView)>, Failure> {
    match waited {
        Err(failure) if failure.refusal.code == Win32Code::ERROR_GROUP_NOT_FOUND => Ok(None),
        waited => waited.map(|now| Some((now.id.clone(), now))),
    }
}

/// Repeats a query until it has a result. Returns `None` after `--timeout`.
pub(crate) async fn poll<T>(
    session: &Session<'_>,
    query: impl AsyncFn() -> Result<Option<T>, Failure>,
) -> Result<Option<T>, Failure> {
    let started = Instant::now();
    loop {
        let result = query().await?;
        if result.is_some() || started.elapsed() >= session.global.timeout {
            return Ok(result);
        }
        tokio::time::sleep(TICK).await;
    }
}

/// Waits until the resource reaches its goal. Otherwise fails with the state that it ended up in.
pub(crate) async fn resource(
    session: &Session<'_>,
    before: client::ResourceView,
    goal: ResourceGoal,
) -> Result<client::ResourceView, Failure> {
    let progress = Progress::start(session, &goal.progress_message(&before.name));
    let is_reached = |now: &client::ResourceView| {
        progress.show(&format!("{}: {} on {}", now.name, now.state, now.owner));
        goal.is_reached(&before, now)
    };
    let waited = session.client.wait_for_resource_outcome(&before.id, is_reached, session.global.timeout).await;
    progress.finish();
    let now = waited.map_err(|refusal| timed_out(refusal, "Resource", &before.name, goal.verb()))?;
    if goal.is_reached(&before, &now) {
        return Ok(now);
    }
    let view = ResourceView::from(now);
    let waiting = session.client.group(&view.group_id).await.ok().map(|it| it.waiting).filter(|it| !it.is_empty());
    let reason = view.status_text.clone().or(waiting).map_or(String::new(), |reason| format!(": {reason}"));
    let message = format!("Resource {} did not {}; {}{reason}", view.name, goal.verb(), resource_state(&view));
    let provider_failed = Win32Code::ERROR_CLUSTER_RESOURCE_PROVIDER_FAILED;
    if view.status_code == provider_failed.number() {
        return Err(Failure::failed(provider_failed, message).next(shell::quorate(&["group", "show", &view.group])));
    }
    Err(unexpected_state(&view.state, message).next(shell::quorate(&["resource", "show", &view.name])))
}

/// Waits until the current incarnation of the connected service is a member. Until then, the cluster may not even have
/// formed.
pub(crate) async fn member(session: &Session<'_>, node: &str) -> Result<(), Failure> {
    let progress = Progress::start(session, "Forming the cluster");
    let joined = async {
        loop {
            match session.client.status().await {
                Ok(status) if status.member => return Ok(()),
                Ok(_) => tokio::time::sleep(TICK).await,
                Err(refusal) => return Err(refusal),
            }
        }
    };
    let waited = tokio::time::timeout(session.global.timeout, joined).await;
    progress.finish();
    let timeout_refusal = || model::Refusal::new(Win32Code::ERROR_TIMEOUT, "");
    waited
        .unwrap_or_else(|_| Err(timeout_refusal()))
        .map_err(|refusal| timed_out(refusal, "Node", node, "form the cluster"))
}

/// Waits until the node's service has joined.
pub(crate) async fn node_up(session: &Session<'_>, node: &str) -> Result<client::NodeView, Failure> {
    let progress = Progress::start(session, &format!("Waiting for {node} to join"));
    let waited = session.client.wait_until_joined(node, session.global.timeout).await;
    progress.finish();
    Ok(waited?)
}

// Values of NodeDrainStatus.
const DRAIN_IN_PROGRESS: u32 = 1;
const DRAIN_COMPLETED: u32 = 2;
const DRAIN_FAILED: u32 = 3;

/// Waits until the node's drain has finished. Fails with the drain's error code.
pub(crate) async fn drained(session: &Session<'_>, node: &str) -> Result<client::NodeView, Failure> {
    let progress = Progress::start(session, &format!("Draining {node}"));
    let until = |now: &client::NodeView| {
        progress.show(&format!("{}: {} groups left", now.name, now.groups.len()));
        now.drain_status != DRAIN_IN_PROGRESS
    };
    let waited = session.client.wait_for_node(node, until, session.global.timeout).await;
    progress.finish();
    let now = waited.map_err(|refusal| timed_out(refusal, "Node", node, "finish draining"))?;
    let obstacle = if now.drain_status == DRAIN_FAILED { obstacle_of_drain(session, &now).await } else { None };
    drain_result(now, obstacle)
}

/// Returns why the first of the groups that are left cannot be moved now.
async fn obstacle_of_drain(session: &Session<'_>, node: &client::NodeView) -> Option<String> {
    for group in &node.groups {
        if session.client.group(group).await.ok()?.copy_of.is_empty() {
            return Some(session.client.clone().planning().move_group(group, None).await.err()?.message);
        }
    }
    None
}

fn drain_result(node: client::NodeView, obstacle: Option<String>) -> Result<client::NodeView, Failure> {
    let code = match node.drain_status {
        DRAIN_COMPLETED => return Ok(node),
        DRAIN_FAILED => Win32Code(node.drain_error_code),
        _ if node.state() == NodeState::Down => Win32Code::ERROR_CLUSTER_NODE_DOWN,
        _ => {
            let message = format!("Node {} was resumed while it was being drained", node.name);
            let show = shell::quorate(&["node", "show", &node.name]);
            return Err(Failure::failed(Win32Code::ERROR_CANCELLED, message).next(show));
        }
    };
    let mut message = format!("The drain of node {} failed; still on the node: {}", node.name, node.groups.join(", "));
    message.extend(obstacle.map(|why| format!(" ({why})")));
    Err(Failure::failed(code, message).next(shell::quorate(&["events", "--for", &format!("node:{}", node.name)])))
}

/// Waits until the group has been deleted.
pub(crate) async fn group_deleted(session: &Session<'_>, name: &str, id: &str) -> Result<(), Failure> {
    let progress = Progress::start(session, &format!("Deleting {name}"));
    let until = |now: &client::GroupView| {
        progress.show(&format!("{}: {} on {}", now.name, now.state, now.owner));
        false
    };
    let waited = session.client.wait_for_group(id, until, session.global.timeout).await;
    progress.finish();
    match waited {
        Err(refusal) if refusal.code == Win32Code::ERROR_GROUP_NOT_FOUND => Ok(()),
        Err(refusal) => Err(timed_out(refusal, "Group", name, "finish deleting")),
        Ok(_) => Ok(()),
    }
}

/// Describes a group's state, such as `Web is online on n2`.
pub(crate) fn group_sentence(view: &GroupView) -> String {
    let url = view.url.as_deref().map_or(String::new(), |url| format!(": {url}"));
    let url = if view.state == GroupState::Online.name() { url } else { String::new() };
    printable(&format!("{} {}{url}", view.name, group_state(view).trim_start_matches("it "))).into_owned()
}

pub(crate) fn resource_sentence(view: &ResourceView) -> String {
    format!("{} {}", printable(&view.name), resource_state(view).trim_start_matches("it "))
}

fn group_state(view: &GroupView) -> String {
    state_on(&view.state, view.owner.as_deref())
}

fn resource_state(view: &ResourceView) -> String {
    state_on(&view.state, view.owner.as_deref())
}

fn state_on(state: &str, owner: Option<&str>) -> String {
    let state = match state {
        "OnlinePending" => "starting".into(),
        "OfflinePending" => "stopping".into(),
        "PartialOnline" => "partly online".into(),
        other => other.to_lowercase(),
    };
    format!("it is {state} on {}", owner.unwrap_or("no node"))
}

fn unexpected_state(state: &str, message: String) -> Failure {
    let code = if state == GroupState::Failed.name() {
        Win32Code::ERROR_RESOURCE_FAILED
    } else {
        Win32Code::ERROR_INVALID_STATE
    };
    Failure::failed(code, message)
}

fn timed_out(refusal: model::Refusal, kind: &str, name: &str, verb: &str) -> Failure {
    if refusal.code != Win32Code::ERROR_TIMEOUT {
        return refusal.into();
    }
    let message = format!("{kind} {name} did not {verb} within --timeout; the cluster keeps trying");
    Failure::refused(Win32Code::ERROR_TIMEOUT, message).next(shell::quorate(&[&kind.to_lowercase(), "show", name]))
}

/// Progress indicator: a spinner on a terminal, a single line otherwise, and nothing with JSON output.
pub(crate) struct Progress {
    bar: Option<ProgressBar>,
}

impl Progress {
    pub(crate) fn start(session: &Session<'_>, sentence: &str) -> Progress {
        if session.output.is_json() {
            return Progress { bar: None };
        }
        if !session.output.error_terminal {
            session.output.note(sentence);
            return Progress { bar: None };
        }
        let style = ProgressStyle::with_template("{spinner} {msg} ({elapsed})").expect("the template is fixed");
        let bar = ProgressBar::new_spinner().with_style(style).with_message(printable(sentence).into_owned());
        bar.enable_steady_tick(TICK);
        Progress { bar: Some(bar) }
    }

    fn show(&self, state: &str) {
        if let Some(bar) = &self.bar {
            bar.set_message(printable(state).into_owned());
        }
    }

    pub(crate) fn finish(&self) {
        if let Some(bar) = &self.bar {
            bar.finish_and_clear();
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn drain_succeeds_only_if_it_has_emptied_the_node() {
        for (state, drain_status, groups, is_drained) in [
            ("Paused", 2, 0, true),
            ("Paused", 3, 1, false),
            ("Paused", 0, 1, false),
            ("Up", 0, 0, false),
            ("Down", 0, 1, false),
            ("Down", 2, 0, true),
        ] {
            let mut node = client::NodeView::default();
            (node.state, node.drain_status, node.groups) = (state.into(), drain_status, vec!["Web".into(); groups]);
            assert_eq!(drain_result(node, None).is_ok(), is_drained, "{state} {drain_status} {groups}");
        }
    }
}
