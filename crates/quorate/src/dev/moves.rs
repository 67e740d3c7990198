//! Reports each change of owner in one line: `Web moved from n2 to n3 in 240 ms because ...`.

use super::directory::DevCluster;
use super::supervisor::DevEvent;
use client::{Client, EventView, EventsQuery, GroupView, ObjectKind, Refusal, Win32Code};
use model::GroupState;
use proto::answer::object_kind_from_wire;
use std::collections::BTreeMap;
use std::time::{Duration, Instant};
use tokio::sync::{mpsc, watch};
use tokio::time::sleep;

const RETRY_INTERVAL: Duration = Duration::from_millis(100);

/// A service exit longer ago than this is not considered the cause of a move.
const CAUSE_AGE_MAX: Duration = Duration::from_secs(15);

/// Level of events that are neither warnings nor errors.
const INFORMATION: &str = "Information";

/// Node and time of the latest service exit that `dev` has seen.
pub(super) type ServiceExit = Option<(u32, Instant)>;

/// Follows the cluster's events and reports moves until the task is aborted.
pub(super) async fn reporter(
    client: Client,
    cluster: DevCluster,
    exits: watch::Receiver<ServiceExit>,
    reporter: mpsc::UnboundedSender<DevEvent>,
) {
    // Restart the watch whenever it ends, since nodes come and go.
    while !reporter.is_closed() {
        let mut watcher =
            MoveWatcher { cluster: &cluster, exits: exits.clone(), events: reporter.clone(), known: BTreeMap::new() };
        let _ = watcher.follow(&client).await;
        sleep(RETRY_INTERVAL).await;
    }
}

/// Last known location of a group.
struct GroupLocation {
    owner: String,
    owner_id: u32,
    epoch: u64,
    pending_move: Option<PendingMove>,
}

/// A possible move in progress: the group has left its owner or is no longer online there.
struct PendingMove {
    started_at: Instant,
    reason: Option<String>,
}

struct MoveWatcher<'a> {
    cluster: &'a DevCluster,
    exits: watch::Receiver<ServiceExit>,
    events: mpsc::UnboundedSender<DevEvent>,
    known: BTreeMap<String, GroupLocation>,
}

impl MoveWatcher<'_> {
    async fn follow(&mut self, client: &Client) -> Result<(), Refusal> {
        let newest = client.events(&EventsQuery { limit: 1, ..EventsQuery::default() }).await?;
        let mut watch = client.watch_events(newest.last().map_or(0, |event| event.sequence)).await?;
        for group in client.groups().await? {
            self.known.insert(group.id.clone(), GroupLocation::from_group(&group));
        }
        loop {
            let event = watch.next().await?;
            let arrived = Instant::now();
            for group in affected_groups(client, &event).await? {
                self.update_group(&group, &event, arrived);
            }
        }
    }

    fn update_group(&mut self, group: &GroupView, event: &EventView, arrived: Instant) {
        // Skip the core groups, which run no user workloads.
        if group.core || [&self.cluster.cluster_group, &self.cluster.available_storage].contains(&&group.id) {
            return;
        }
        let Some(known) = self.known.get_mut(&group.id) else {
            self.known.insert(group.id.clone(), GroupLocation::from_group(group));
            return;
        };
        let reason = move_reason(event, group);
        if known.pending_move.is_none() && (group.epoch != known.epoch || group.state() != GroupState::Online) {
            let started_at = match *self.exits.borrow() {
                Some((node, at)) if node == known.owner_id && at.elapsed() < CAUSE_AGE_MAX => at,
                _ => arrived,
            };
            known.pending_move = Some(PendingMove { started_at, reason: None });
        }
        if let Some(pending_move) = &mut known.pending_move {
            pending_move.reason = pending_move.reason.take().or(reason);
        }
        if group.state() != GroupState::Online {
            return;
        }
        if let Some(pending_move) = known.pending_move.take()
            && group.owner_id != known.owner_id
        {
            let took_ms = pending_move.started_at.elapsed().as_millis();
            let because = pending_move.reason.map_or(String::new(), |reason| format!(" because {reason}"));
            let line = format!("{} moved from {} to {} in {took_ms} ms{because}", group.name, known.owner, group.owner);
            let _ = self.events.send(DevEvent::Line(line));
        }
        *known = GroupLocation::from_group(group);
    }
}

/// Returns the groups that the event may have moved. Only node events fetch all groups, which keeps the events of a
/// large cluster cheap.
async fn affected_groups(client: &Client, event: &EventView) -> Result<Vec<GroupView>, Refusal> {
    let group = match object_kind_from_wire(event.subject_kind) {
        Ok(ObjectKind::Node) => return client.groups().await,
        Ok(ObjectKind::Group) => client.group(&event.subject_id).await,
        // A failed resource takes its group with it. Other resource events come with a group event.
        Ok(ObjectKind::Resource) if event.level != INFORMATION => match client.resource(&event.subject_id).await {
            Ok(resource) => client.group(&resource.group_id).await,
            Err(refusal) => Err(refusal),
        },
        _ => return Ok(Vec::new()),
    };
    match group {
        Ok(group) => Ok(vec![group]),
        // The object has since been deleted.
        Err(Refusal { code: Win32Code::ERROR_GROUP_NOT_FOUND | Win32Code::ERROR_RESOURCE_NOT_FOUND, .. }) => {
            Ok(Vec::new())
        }
        Err(refusal) => Err(refusal),
    }
}

impl GroupLocation {
    fn from_group(group: &GroupView) -> GroupLocation {
        GroupLocation { owner: group.owner.clone(), owner_id: group.owner_id, epoch: group.epoch, pending_move: None }
    }
}

/// Extracts the reason from an event about the group: `..., because the service on n1 died`.
fn move_reason(event: &EventView, group: &GroupView) -> Option<String> {
    let about_the_group =
        object_kind_from_wire(event.subject_kind) == Ok(ObjectKind::Group) && event.subject_id == group.id;
    let (_, reason) = event.text.split_once("because ")?;
    about_the_group.then(|| reason.trim_end_matches('.').to_owned())
}
