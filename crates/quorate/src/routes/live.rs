//! Handles `GET /live`: streams the whole state and then each change to the web console, as lines of JSON. Costs nothing
//! while no page is open.
//!
//! Keys of a line: `service` (starts the stream; the whole state follows); `nodes`, `groups` and `events` (new or
//! changed items); `gone` and `gone_nodes` (IDs of deleted groups and nodes); `quorum`, `problems`, `networks`,
//! `interfaces`, `degraded` and `findings` (each whole); `name` (of the cluster); `complete` (ends the initial state);
//! `access` (the user's rights); `freshness` (its name and reason); `heartbeat`.

use crate::exit_status::Failure;
use crate::view::{EventView, FindingView, Held, NetworkInterfaceView, NetworkView, NodeView, Problem, QuorumView};
use axum::Extension;
use axum::body::{Body, Bytes};
use axum::http::header::CONTENT_TYPE;
use axum::response::{IntoResponse, Response};
use client::{
    AccountNames, Client, Consistency, EventsQuery, Notification, Refusal, Rights, Watch, Win32Code, object_type,
};
use serde::Serialize;
use serde_json::{Value as Json, json};
use service::WebSession;
use std::collections::{BTreeMap, BTreeSet};
use std::convert::Infallible;
use std::ops::Not;
use std::time::Duration;
use tokio::sync::{mpsc, watch};
use tokio::time::{Instant, interval, sleep, timeout_at};
use tokio_stream::wrappers::ReceiverStream;

/// Minimum interval between group updates. The first change after a quiet period is sent at once and later ones are
/// batched, since one move causes a dozen notifications.
const GROUP_BATCH_INTERVAL: Duration = Duration::from_millis(30);
/// The same interval for nodes, votes and networks, which need more queries.
const CLUSTER_BATCH_INTERVAL: Duration = Duration::from_millis(100);
/// Poll interval for what has no notifications: the leader and quorum.
const HEARTBEAT_INTERVAL: Duration = Duration::from_secs(2);
/// Interval for refreshing the findings, of which the service caches the expensive ones.
const VALIDATION_INTERVAL: Duration = Duration::from_secs(10);
/// If more groups than this have changed, all groups are fetched in one query.
const SINGLE_QUERIES_MAX: usize = 500;
const GROUPS_PER_LINE: usize = 500;
const INITIAL_EVENTS: u32 = 200;
const QUEUED_LINES_MAX: usize = 16;
/// Object types watched for groups, and for everything else. A new group is notified as a change of the cluster.
const GROUP_OBJECT_TYPES: &[u32] = &[object_type::CLUSTER, object_type::GROUP, object_type::RESOURCE];
const CLUSTER_OBJECT_TYPES: &[u32] =
    &[object_type::CLUSTER, object_type::NETWORK, object_type::NETWORK_INTERFACE, object_type::NODE];

type Lines = mpsc::Sender<Result<Bytes, Infallible>>;

pub(super) async fn handle(Extension(session): Extension<WebSession>) -> Response {
    let (lines, receiver) = mpsc::channel(QUEUED_LINES_MAX);
    tokio::spawn(async move {
        let result = tokio::select! {
            result = follow(session.clone(), &lines) => result,
            refusal = session.revoked(Rights::READ) => Err(refusal),
        };
        if let Err(refusal) = result {
            let failure = Failure::from(refusal);
            drop(send(&lines, "refusal", &failure.view()).await);
        }
    });
    ([(CONTENT_TYPE, "application/x-ndjson")], Body::from_stream(ReceiverStream::new(receiver))).into_response()
}

/// Streams until the page disconnects or a change may have been missed, in which case the page reconnects. Users wait
/// to see where groups run, so group updates never wait for other queries.
async fn follow(session: WebSession, lines: &Lines) -> Result<(), Refusal> {
    let account = session.account();
    // Local consistency keeps the stream running without quorum.
    let client = Client::connect(&super::endpoint(session)).await?.with_consistency(Consistency::Local);
    let (group_watch, cluster_watch) =
        (client.watch(GROUP_OBJECT_TYPES).await?, client.watch(CLUSTER_OBJECT_TYPES).await?);
    let names = client.account_names().await?;
    let groups = GroupStream { client: &client, lines };
    let (validated, findings) = watch::channel(Vec::new());
    let mut cluster_stream =
        ClusterStream { client: &client, lines, findings, nodes: BTreeMap::new(), last_sent: BTreeMap::new() };
    cluster_stream.send_initial(&account, &names).await?;
    let (newest, all_groups) = tokio::try_join!(send_recent_events(&client, lines, &names), client.groups())?;
    groups.send_groups(all_groups).await?;
    send(lines, "complete", &true).await?;
    tokio::select! {
        result = groups.follow(group_watch) => result,
        result = cluster_stream.follow(cluster_watch) => result,
        result = stream_events(&client, lines, &names, newest) => result,
        result = stream_findings(&client, lines, validated) => result,
        () = lines.closed() => Ok(()),
    }
}

/// Sends the most recent events and returns the sequence number of the last one.
async fn send_recent_events(client: &Client, lines: &Lines, names: &AccountNames) -> Result<u64, Refusal> {
    let newest = client.events(&EventsQuery { after_sequence: 0, limit: INITIAL_EVENTS, subject: None }).await?;
    let last = newest.last().map_or(0, |event| event.sequence);
    let events: Vec<EventView> = newest.into_iter().map(|event| EventView::new(event, names)).collect();
    send(lines, "events", &events).await?;
    Ok(last)
}

async fn stream_events(client: &Client, lines: &Lines, names: &AccountNames, after: u64) -> Result<(), Refusal> {
    let mut events = client.watch_events(after).await?;
    loop {
        let event = EventView::new(events.next().await?, names);
        send(lines, "events", &[event]).await?;
    }
}

/// Sends validation findings. Validation probes the disks of all nodes, so nothing else waits for it.
async fn stream_findings(
    client: &Client,
    lines: &Lines,
    validated: watch::Sender<Vec<client::Finding>>,
) -> Result<(), Refusal> {
    let mut last = None;
    loop {
        if let Ok(client::Assessment { problems, warnings, findings: found, .. }) = client.assessment().await {
            validated.send_if_modified(|last| std::mem::replace(last, found.clone()) != found);
            let degraded = Vec::from_iter(problems.iter().filter(|it| it.kind == "degraded").map(Problem::from));
            let findings = (json!(warnings.into_iter().map(FindingView::from).collect::<Vec<_>>()), degraded);
            if last.as_ref() != Some(&findings) {
                send(lines, "degraded", &findings.1).await?;
                send(lines, "findings", &findings.0).await?;
            }
            last = Some(findings);
        }
        sleep(VALIDATION_INTERVAL).await;
    }
}

/// Returns the error for a page that has disconnected.
fn page_closed() -> Refusal {
    Refusal::new(Win32Code::ERROR_CANCELLED, "The page was closed")
}

async fn send(lines: &Lines, key: &str, value: &impl Serialize) -> Result<(), Refusal> {
    let value = serde_json::to_string(value).expect("views are plain objects");
    lines.send(Ok(Bytes::from(format!("{{\"{key}\":{value}}}\n")))).await.map_err(|_| page_closed())
}

/// Collects `first` and the notifications that arrive before `until`. Those already queued are always included.
async fn collect_batch(first: Notification, from: &mut Watch, until: Instant) -> Result<Vec<Notification>, Refusal> {
    let mut all = vec![first];
    while let Ok(notification) = timeout_at(until, from.next()).await {
        all.push(notification?);
    }
    Ok(all)
}

/// What the console needs of every group. There may be thousands, so it queries the rest when a group is opened.
#[derive(Serialize)]
struct GroupRow {
    id: String,
    name: String,
    state: String,
    owner: String,
    resources: Vec<String>,
    group_type: u32,
    probation_ms: u32,
    #[serde(skip_serializing_if = "Not::not")]
    core: bool,
    /// True if a resource of the group is in maintenance mode.
    #[serde(skip_serializing_if = "Not::not")]
    maintenance: bool,
    /// What the group waits for, or when it fails back.
    #[serde(skip_serializing_if = "String::is_empty")]
    remark: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    problem: Option<Problem>,
    #[serde(skip_serializing_if = "Option::is_none")]
    held: Option<Held>,
}

impl GroupRow {
    fn new(group: client::GroupView, problems: &[client::Problem]) -> GroupRow {
        let problem = problems.iter().find(|it| it.kind == "group" && it.name == group.name).map(Problem::from);
        let held = Held::of_group(&group);
        let client::GroupView {
            id,
            name,
            state,
            owner,
            resources,
            group_type,
            core,
            maintenance,
            waiting,
            failback,
            probation_ms,
            ..
        } = group;
        let remark = if waiting.is_empty() { failback } else { waiting };
        GroupRow {
            id,
            name,
            state,
            owner,
            resources,
            group_type,
            probation_ms,
            core,
            maintenance,
            remark,
            problem,
            held,
        }
    }
}

/// A node, and whether an administrator holds it.
#[derive(Serialize)]
struct NodeRow {
    #[serde(flatten)]
    view: NodeView,
    held: Option<Held>,
}

impl From<client::NodeView> for NodeRow {
    fn from(node: client::NodeView) -> NodeRow {
        let held = Held::of_node(&node);
        // The console knows the owner of each group.
        NodeRow { view: NodeView { groups: Vec::new(), ..node.into() }, held }
    }
}

/// Streams group updates.
struct GroupStream<'a> {
    client: &'a Client,
    lines: &'a Lines,
}

impl GroupStream<'_> {
    async fn follow(&self, mut notifications: Watch) -> Result<(), Refusal> {
        let mut next = Instant::now();
        loop {
            let first = notifications.next().await?;
            let batch = collect_batch(first, &mut notifications, next).await?.into_iter();
            let changed_ids =
                batch.map(|it| if it.object_type == object_type::RESOURCE { it.parent_id } else { it.object_id });
            self.send_changed(changed_ids.filter(|id| !id.is_empty()).collect()).await?;
            next = Instant::now() + GROUP_BATCH_INTERVAL;
        }
    }

    /// Sends the groups with these IDs, and the IDs of those that were deleted.
    async fn send_changed(&self, changed_ids: BTreeSet<String>) -> Result<(), Refusal> {
        let (mut found, mut deleted) = (Vec::new(), Vec::new());
        if changed_ids.len() > SINGLE_QUERIES_MAX {
            let all = self.client.groups().await?;
            let existing: BTreeSet<&str> = all.iter().map(|group| group.id.as_str()).collect();
            deleted.extend(changed_ids.iter().filter(|id| !existing.contains(id.as_str())).cloned());
            found = all.into_iter().filter(|group| changed_ids.contains(&group.id)).collect();
        } else {
            for id in changed_ids {
                match self.client.group(&id).await {
                    Ok(group) => found.push(group),
                    Err(refusal) if refusal.code == Win32Code::ERROR_GROUP_NOT_FOUND => deleted.push(id),
                    Err(refusal) => return Err(refusal),
                }
            }
        }
        self.send_groups(found).await?;
        if deleted.is_empty() { Ok(()) } else { send(self.lines, "gone", &deleted).await }
    }

    async fn send_groups(&self, groups: Vec<client::GroupView>) -> Result<(), Refusal> {
        for chunk in groups.chunks(GROUPS_PER_LINE) {
            let assessment = self.client.brief_assessment(chunk.iter().map(|it| it.id.clone()).collect()).await?;
            let rows = chunk.iter().map(|group| GroupRow::new(group.clone(), &assessment.problems));
            send(self.lines, "groups", &Vec::from_iter(rows)).await?;
        }
        Ok(())
    }
}

/// Streams nodes, votes, networks and cluster-wide problems.
struct ClusterStream<'a> {
    client: &'a Client,
    lines: &'a Lines,
    /// The latest validation, which tells whether the witness's vote is held.
    findings: watch::Receiver<Vec<client::Finding>>,
    /// The nodes as last sent.
    nodes: BTreeMap<u32, client::NodeView>,
    last_sent: BTreeMap<&'static str, Json>,
}

impl ClusterStream<'_> {
    async fn send_initial(&mut self, account: &str, names: &AccountNames) -> Result<(), Refusal> {
        let service = self.client.status().await?;
        let account = account.parse().map_or_else(|_| account.to_owned(), |sid| names.of(&sid));
        let about = json!({
            "node": service.node_name, "cluster": service.cluster_name, "version": service.version,
            "account": account, "access": service.access,
        });
        send(self.lines, "service", &about).await?;
        self.send_nodes(self.client.nodes().await?).await?;
        self.send_cluster().await?;
        self.send_networks().await
    }

    async fn follow(&mut self, mut notifications: Watch) -> Result<(), Refusal> {
        let mut next = Instant::now();
        let mut ticker = interval(HEARTBEAT_INTERVAL);
        loop {
            tokio::select! {
                first = notifications.next() => {
                    let batch = collect_batch(first?, &mut notifications, next).await?;
                    self.send_changed(&batch).await?;
                    next = Instant::now() + CLUSTER_BATCH_INTERVAL;
                }
                Ok(()) = self.findings.changed() => self.send_cluster().await?,
                _ = ticker.tick() => self.heartbeat().await?,
            }
        }
    }

    async fn send_changed(&mut self, batch: &[Notification]) -> Result<(), Refusal> {
        let has = |kinds: &[u32]| batch.iter().any(|it| kinds.contains(&it.object_type));
        if has(&[object_type::CLUSTER]) {
            self.send_all_nodes().await?;
        } else {
            let node_notifications = batch.iter().filter(|it| it.object_type == object_type::NODE);
            let ids: BTreeSet<&str> = node_notifications.map(|it| it.object_id.as_str()).collect();
            let mut nodes = Vec::new();
            for id in ids {
                // A deleted node is detected through the accompanying change of the cluster.
                nodes.extend(self.client.node(id).await);
            }
            self.send_nodes(nodes).await?;
        }
        if has(&[object_type::CLUSTER, object_type::NODE]) {
            self.send_cluster().await?;
        }
        if has(&[object_type::CLUSTER, object_type::NETWORK, object_type::NETWORK_INTERFACE]) {
            self.send_networks().await?;
        }
        Ok(())
    }

    async fn heartbeat(&mut self) -> Result<(), Refusal> {
        let cluster = self.client.cluster().await?;
        let leads = |node: &client::NodeView| node.is_leader && node.name == cluster.leader;
        // Without quorum there are no notifications, and it matters which nodes are reachable.
        if !cluster.quorum
            || !self.nodes.values().any(leads)
            || self.nodes.values().any(|node| node.state() == model::NodeState::Unknown)
        {
            self.send_all_nodes().await?;
        }
        self.send_cluster().await?;
        self.send_if_changed("access", json!(self.client.status().await?.access)).await?;
        send(self.lines, "heartbeat", &true).await
    }

    async fn send_all_nodes(&mut self) -> Result<(), Refusal> {
        let all = self.client.nodes().await?;
        let existing: BTreeSet<u32> = all.iter().map(|node| node.id).collect();
        let deleted: Vec<u32> = self.nodes.keys().filter(|id| !existing.contains(id)).copied().collect();
        if !deleted.is_empty() {
            self.nodes.retain(|id, _| existing.contains(id));
            send(self.lines, "gone_nodes", &deleted).await?;
        }
        self.send_nodes(all).await
    }

    /// Sends the nodes that have changed since they were last sent.
    async fn send_nodes(&mut self, nodes: Vec<client::NodeView>) -> Result<(), Refusal> {
        // Drop the fields that change constantly.
        let steady = |node: &client::NodeView| client::NodeView {
            lease_remaining_ms: None,
            last_contact_ms: None,
            ..node.clone()
        };
        let mut changed = Vec::new();
        for node in nodes {
            let last = self.nodes.insert(node.id, node.clone());
            if last.as_ref().map(steady) != Some(steady(&node)) {
                changed.push(NodeRow::from(steady(&node)));
            }
        }
        if changed.is_empty() { Ok(()) } else { send(self.lines, "nodes", &changed).await }
    }

    /// Sends the votes, the freshness, and the problems that belong to no group.
    async fn send_cluster(&mut self) -> Result<(), Refusal> {
        let assessment = self.client.brief_assessment(Vec::new()).await?;
        let (cluster, freshness) = (self.client.cluster().await?, assessment.freshness());
        let nodes: Vec<client::NodeView> = self.nodes.values().cloned().collect();
        let quorum = QuorumView::new(&cluster, freshness != client::Freshness::NoQuorum, &nodes);
        let quorum = json!(quorum.with_findings(&self.findings.borrow()));
        self.send_if_changed("quorum", quorum).await?;
        let reason = freshness.reason(nodes.iter().find(|node| node.is_local).map_or("this node", |node| &node.name));
        self.send_if_changed("freshness", json!({ "name": freshness.name(), "reason": reason })).await?;
        self.send_if_changed("name", json!(cluster.name)).await?;
        self.send_if_changed("problems", json!(Vec::from_iter(assessment.problems.iter().map(Problem::from)))).await
    }

    async fn send_networks(&mut self) -> Result<(), Refusal> {
        let networks: Vec<NetworkView> = self.client.networks().await?.into_iter().map(NetworkView::from).collect();
        self.send_if_changed("networks", json!(networks)).await?;
        let interfaces = self.client.network_interfaces().await?.into_iter();
        self.send_if_changed("interfaces", json!(interfaces.map(NetworkInterfaceView::from).collect::<Vec<_>>())).await
    }

    /// Sends a whole value, unless it is unchanged.
    async fn send_if_changed(&mut self, key: &'static str, value: Json) -> Result<(), Refusal> {
        if self.last_sent.get(key) == Some(&value) {
            return Ok(());
        }
        send(self.lines, key, &value).await?;
        self.last_sent.insert(key, value);
        Ok(())
    }
}
