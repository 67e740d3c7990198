//! Tells the resource libraries on this node of changes in the cluster, with WSFC's internal control codes. A resource
//! is told on its owner, and a type on every node.

use crate::api_handle::ClientApi;
use crate::runtime::display::{group_name, node_name};
use cluster_state::State;
use cluster_state::config::ResourceConfig;
use cluster_state::runtime::DrainStatus;
use host_proto::start_to_wire;
use model::value_list::{dwords, wide};
use model::{NodeId, ResourceId, ResourceState};
use proto::client::ControlResourceRequest;
use resource_schema::Start;
use resource_schema::control_codes::{self as code, characteristic, for_type};
use std::collections::{BTreeMap, BTreeSet};
use tokio::sync::mpsc;

/// Number of notifications that may wait for one library.
const QUEUE_CAPACITY: usize = 10_000;

/// A control code and its input.
type Notification = (u32, Vec<u8>);

/// Sends notifications until the service exits. Each type has its own queue, so a hung library delays no other.
pub async fn watch(api: ClientApi) {
    let mut latest = api.router.latest.clone();
    let mut queues = BTreeMap::new();
    let mut before = latest.get();
    while latest.changed().await {
        let now = latest.get();
        if api.is_member(&before.state) {
            for (start, notifications) in changes(&before.state, &now.state, api.me()) {
                let queue = queues.entry(start.type_name.clone()).or_insert_with(|| spawn_sender(api.clone()));
                if let Err(unsent) = queue.try_send((start, notifications)) {
                    tracing::warn!(
                        library = unsent.into_inner().0.type_name,
                        "a resource library misses a notification"
                    );
                }
            }
        }
        before = now;
    }
}

fn spawn_sender(api: ClientApi) -> mpsc::Sender<(Start, Vec<Notification>)> {
    let (queue, mut queued) = mpsc::channel::<(Start, Vec<Notification>)>(QUEUE_CAPACITY);
    tokio::spawn(async move {
        while let Some((start, notifications)) = queued.recv().await {
            for notification in notifications {
                send(&api, &start, notification).await;
            }
        }
    });
    queue
}

async fn send(api: &ClientApi, start: &Start, (code, input): Notification) {
    let call = async |code: u32, input: Vec<u8>| {
        let is_type = start.resource_name.is_empty();
        let (resource, code) =
            if is_type { (String::new(), for_type(code)) } else { (start.resource.to_string(), code) };
        let request = ControlResourceRequest { resource, code, input: input.into(), room: 4, ..Default::default() };
        api.router.controls.control(&request, Some(start_to_wire(start))).await
    };
    let required = match code {
        code::NOTIFY_OWNER_CHANGE => Some(characteristic::NOTIFY_NEW_OWNER),
        code::NOTIFY_DRAIN_COMPLETE => Some(characteristic::VETO_DRAIN),
        _ => None,
    };
    if let Some(bit) = required
        && !characteristic::is_set(&call(code::GET_CHARACTERISTICS, Vec::new()).await.output, bit)
    {
        return;
    }
    call(code, input).await;
}

/// Returns the notifications for each library type, and for each library resource that `me` owns.
fn changes(before: &State, now: &State, me: NodeId) -> Vec<(Start, Vec<Notification>)> {
    let types: Vec<Start> = now.library_types().collect();
    if types.is_empty() {
        return Vec::new();
    }
    let of_cluster = cluster_changes(before, now);
    let is_library = |resource: &ResourceConfig| types.iter().any(|start| start.type_name == resource.of_type.name);
    let mut all = Vec::new();
    for resource in now.config().resources.values().filter(|it| is_library(it) && owner(now, it) == Some(me)) {
        let notifications = match before.config().resources.get(&resource.id) {
            Some(old) => [of_cluster.clone(), resource_changes((before, old), (now, resource))].concat(),
            None => {
                let blank = ResourceConfig { dependencies: Default::default(), ..(**resource).clone() };
                [vec![(code::INITIALIZE, Vec::new())], resource_changes((now, &blank), (now, resource))].concat()
            }
        };
        if !notifications.is_empty() {
            all.extend(now.library_spec(resource.id).map(|(_, start)| (start, notifications)));
        }
    }
    let versions = |state: &State, node: &NodeId| state.config().nodes.get(node)?.versions;
    let is_upgraded = |node| versions(before, node).is_some_and(|old| versions(now, node) != Some(old));
    let mut of_types = of_cluster;
    of_types.extend(now.config().nodes.keys().any(is_upgraded).then_some((code::FIXUP_ON_UPGRADE, Vec::new())));
    if !of_types.is_empty() {
        all.extend(types.into_iter().map(|start| (start, of_types.clone())));
    }
    all
}

fn owner(state: &State, resource: &ResourceConfig) -> Option<NodeId> {
    state.group_runtime(resource.group).map(|group| group.owner)
}

fn cluster_changes(before: &State, now: &State) -> Vec<Notification> {
    let nodes = |state: &State| state.config().nodes.values().map(|node| (node.id, node.name.clone())).collect();
    let drained = |state: &State| -> BTreeSet<NodeId> {
        let status = |node: &NodeId| Some(state.node_runtime(*node)?.drain.as_ref()?.status);
        state.config().nodes.keys().copied().filter(|node| status(node) == Some(DrainStatus::Completed)).collect()
    };
    let mut all = difference(&nodes(before), &nodes(now), code::EVICT_NODE, code::INSTALL_NODE);
    let notify_drained = |node: &NodeId| (code::NOTIFY_DRAIN_COMPLETE, wide(&node_name(now, *node)));
    all.extend(drained(now).difference(&drained(before)).map(notify_drained));
    let (old, new) = (&before.config().cluster, &now.config().cluster);
    let is_raised = old.version != new.version;
    let steps = [
        (code::PREPARE_UPGRADE, !old.upgrade_in_progress && (is_raised || new.upgrade_in_progress)),
        (code::CLUSTER_VERSION_CHANGED, is_raised),
        (code::UPGRADE_COMPLETED, !new.upgrade_in_progress && (is_raised || old.upgrade_in_progress)),
    ];
    all.extend(steps.into_iter().filter(|(_, has_happened)| *has_happened).map(|(code, _)| (code, Vec::new())));
    all
}

fn resource_changes(
    (before, old): (&State, &ResourceConfig),
    (now, new): (&State, &ResourceConfig),
) -> Vec<Notification> {
    let mut all = Vec::new();
    if old.name != new.name {
        all.push((code::SET_NAME, wide(&new.name)));
    }
    if before.config().cluster.name != now.config().cluster.name {
        all.push((code::CLUSTER_NAME_CHANGED, wide(&now.config().cluster.name)));
    }
    if old.group != new.group {
        all.push((code::LEAVING_GROUP, wide(&group_name(before, old.group))));
        all.push((code::JOINING_GROUP, wide(&group_name(now, new.group))));
    }
    if old.dependencies != new.dependencies {
        all.extend(difference(
            &providers(before, old),
            &providers(now, new),
            code::REMOVE_DEPENDENCY,
            code::ADD_DEPENDENCY,
        ));
    }
    if old.possible_owners != new.possible_owners {
        all.extend(difference(
            &possible_owners(before, old),
            &possible_owners(now, new),
            code::REMOVE_OWNER,
            code::ADD_OWNER,
        ));
    }
    if owner(before, old) != owner(now, new) {
        all.extend(owner(now, new).map(|node| (code::NOTIFY_OWNER_CHANGE, wide(&node_name(now, node)))));
    }
    let state_of = |state: &State, id: ResourceId| state.resource_runtime(id).map(|runtime| runtime.state);
    if [before, now].iter().all(|state| state_of(state, new.id) == Some(ResourceState::Online)) {
        let changed = new.dependencies.providers().filter(|id| state_of(before, **id) != state_of(now, **id));
        all.extend(changed.filter_map(|id| Some(provider_state_change(*id, state_of(now, *id)?))));
    }
    all
}

/// Encodes a CLUS_PROVIDER_STATE_CHANGE_INFO.
fn provider_state_change(provider: ResourceId, state: ResourceState) -> Notification {
    let id = wide(&provider.to_string());
    (code::PROVIDER_STATE_CHANGE, [dwords(&[8 + id.len() as u32, state.number().cast_unsigned()]), id].concat())
}

fn providers(state: &State, resource: &ResourceConfig) -> BTreeMap<ResourceId, String> {
    resource.dependencies.providers().map(|id| (*id, state.config().resources[id].name.clone())).collect()
}

fn possible_owners(state: &State, resource: &ResourceConfig) -> BTreeMap<NodeId, String> {
    let is_listed = |node| resource.possible_owners.as_ref().is_none_or(|owners| owners.contains(&node));
    state.config().nodes.values().filter(|node| is_listed(node.id)).map(|node| (node.id, node.name.clone())).collect()
}

/// Returns a notification with the name of each object that has left or joined a set.
fn difference<Id: Ord>(
    old: &BTreeMap<Id, String>,
    new: &BTreeMap<Id, String>,
    left: u32,
    joined: u32,
) -> Vec<Notification> {
    let removed = old.iter().filter(|(id, _)| !new.contains_key(id)).map(|(_, name)| (left, wide(name)));
    removed.chain(new.iter().filter(|(id, _)| !old.contains_key(id)).map(|(_, name)| (joined, wide(name)))).collect()
}
