//! Converts objects of the cluster state to the protobuf views that clients see.

pub(crate) mod explanation;
pub(crate) mod network;
pub mod node_checks;
pub(crate) mod placement;
pub mod replicas;
pub mod sites;

use crate::api_handle::ClientApi;
use crate::runtime::display::{group_name, node_name, rfc3339};
use crate::runtime::published_state::PublishedState;
use cluster_state::config::{GroupConfig, GroupSetConfig, ResourceConfig, TypeConfig};
use cluster_state::outcome::Event;
use cluster_state::runtime::Readiness;
use cluster_state::{AttemptsLeft, GroupCauses, State};
use model::hive::Key;
use model::{GroupSetId, NodeId, NodeState, Requester, ResourceId, WallTime};
use node::quorum::dynamic_quorum::awaits_vote;
use proto::answer::object_kind_to_wire;
use proto::client as wire;
use resource_schema::data_in_use::{DATA_IN_USE, DATA_IS_FULL, DATA_IS_UNUSABLE};
use resource_schema::declarations::Serving;
use resource_schema::health_properties::HEALTH_CHECK;

/// Outlasts a program that gives up on a connection after 5 s, as many do.
const PROBATION_MS: u32 = 6_000;

/// Node-local information that is not part of the published state.
pub struct LocalInfo<'a> {
    pub api: &'a ClientApi,
    pub freshness: wire::Freshness,
}

pub fn cluster(published: &PublishedState) -> wire::ClusterView {
    let PublishedState { state, status, .. } = published;
    let config = state.config();
    let leader = status.leader.map(|leader| leader.node);
    let votes_at = |place| status.voters.voters.iter().any(|voter| voter.witness_place() == Some(place));
    let second = status.voters.voters.iter().find_map(|voter| voter.second_of());
    let up = config.nodes.keys().filter(|node| is_up(state, **node)).count();
    let electorate = state.electorate();
    let outranked = config.nodes.keys().filter(|node| electorate.better_than(**node).next().is_some());
    wire::ClusterView {
        outranked: outranked.map(|node| node_name(state, *node)).collect(),
        name: config.cluster.name.clone(),
        instance: config.cluster.instance.to_string(),
        leader: leader.map(|leader| node_name(state, leader)).unwrap_or_default(),
        nodes: config.nodes.len() as u32,
        nodes_up: up as u32,
        voters: status.voters.nodes().count() as u32,
        quorum: leader.is_some(),
        functional_level: state.version().level.into(),
        upgrade_version: state.version().revision.into(),
        mixed_mode: state.is_mixed(),
        upgrade_in_progress: config.cluster.upgrade_in_progress,
        upgrade_target: state.upgrade_target().map_or(0, |target| target.level.into()),
        term: status.term,
        applied_index: state.index(),
        cluster_time_ms: state.time().0,
        time: rfc3339(state.wall()),
        groups: config.groups.len() as u32,
        resources: config.resources.len() as u32,
        health_faults: state.health_faults().iter().map(proto::command::health_fault_to_wire).collect(),
        second_vote: second.map(|voter| node_name(state, voter.node)).unwrap_or_default(),
        witness: config.cluster.witness.map(|witness| wire::WitnessView {
            resource: witness.resource.to_string(),
            name: resource_name(state, witness.resource),
            place: crate::witness::describe_location(state, witness.place),
            votes: votes_at(witness.place),
        }),
    }
}

pub fn node(published: &PublishedState, id: NodeId, local: &LocalInfo<'_>) -> wire::NodeView {
    let PublishedState { state, status, .. } = published;
    let config = state.config();
    let Some(node) = config.nodes.get(&id) else { return wire::NodeView::default() };
    let runtime = state.node_runtime(id);
    let groups = state.groups_owned_by(id).into_iter();
    let drain = state.drain_of(id);
    let is_voter = status.voters.voters.iter().any(|voter| voter.node == id);
    let mut view = wire::NodeView {
        id: id.0,
        name: node.name.clone(),
        state: runtime.map_or(NodeState::Down, |runtime| runtime.state).to_string(),
        incarnation: state.active_incarnation(id).map(|incarnation| incarnation.to_string()).unwrap_or_default(),
        pid: runtime.map_or(0, |runtime| runtime.pid),
        address: node.address.clone(),
        version: runtime.map(|runtime| runtime.version.clone()).unwrap_or_default(),
        is_leader: published.is_led_by(id),
        is_voter,
        lease_remaining_ms: if id == local.api.me() { local.api.lease_remaining_ms() } else { None },
        last_contact_ms: local.api.silence_ms(id),
        groups: groups.map(|group| group_name(state, group)).collect(),
        storage: node.storage,
        lowest_version: node.versions.map(|versions| versions.lowest.to_string()).unwrap_or_default(),
        highest_version: node.versions.map(|versions| versions.highest.to_string()).unwrap_or_default(),
        is_local: id == local.api.me(),
        status_information: state.node_status_information(id),
        drain_status: drain.map_or(0, |drain| drain.status as u32),
        drain_target: drain.and_then(|drain| drain.target).map(|target| node_name(state, target)).unwrap_or_default(),
        drain_error_code: drain.and_then(|drain| drain.error).map_or(0, |error| error.number()),
        paused_since: since(state.paused_since(id)),
        awaits_vote: !is_voter && awaits_vote(id, &state.electorate(), status),
        memory_needed_mb: state.memory_needed(id),
        memory_offered_mb: state.memory_offered(id),
    };
    match local.freshness {
        // The cluster cannot record that a node has gone down.
        wire::Freshness::NoQuorum if !view.is_reachable() && view.state() != NodeState::Down => {
            view.state = NodeState::Unknown.to_string();
        }
        wire::Freshness::Restarted if view.is_local => view.state = NodeState::Joining.to_string(),
        _ => {}
    }
    view
}

pub fn group(state: &State, group: &GroupConfig, causes: &GroupCauses) -> wire::GroupView {
    let runtime = state.group_runtime(group.id);
    let (owner, config) = (runtime.map(|runtime| runtime.owner), state.config());
    let outage = outage(state, group);
    let unwell = outage.is_some() || has_unhealthy_resource(state, group);
    wire::GroupView {
        id: group.id.to_string(),
        name: group.name.clone(),
        state: state.group_state(group.id).to_string(),
        owner: owner.map(|owner| node_name(state, owner)).unwrap_or_default(),
        owner_id: owner.map_or(0, |owner| owner.0),
        epoch: runtime.map_or(0, |runtime| runtime.epoch.0),
        group_type: group.group_type,
        type_name: model::group_type::name(group.group_type).into(),
        persistent_state: u32::from(group.persistent_online && !state.is_on_standby(group.id)),
        preferred_owners: group.preferred_owners.iter().map(|node| node_name(state, *node)).collect(),
        resources: group.resources.iter().map(|resource| resource_name(state, *resource)).collect(),
        priority: group.priority,
        status_information: state.group_status_information(group.id),
        waiting: state.waiting(group.id).map(|waiting| state.describe_wait(&waiting).to_string()).unwrap_or_default(),
        failback: state.describe_failback(group.id).map(|text| text.to_string()).unwrap_or_default(),
        url: state.private_text(group.id, "Url"),
        failover_count: runtime.map_or(0, |runtime| runtime.failovers.len() as u32),
        reason: outage.unwrap_or_else(|| state.group_cause(group.id, causes)),
        core: group.core,
        copy_of: match config.kind(group.id) {
            cluster_state::config::GroupKind::Copy { template, .. } => group_name(state, template),
            _ => String::new(),
        },
        drained_from: runtime
            .and_then(|runtime| runtime.drained_from)
            .map(|node| node_name(state, node))
            .unwrap_or_default(),
        depends_on: group.depends_on.iter().map(|provider| group_name(state, *provider)).collect(),
        depends_on_set: group.depends_on_set.map(|set| group_set_name(state, set)).unwrap_or_default(),
        group_set: config.set_of(group.id).map(|set| group_set_name(state, set)).unwrap_or_default(),
        state_changed_ms: runtime.map_or(0, |runtime| runtime.state_changed.0),
        last_move_ms: runtime.and_then(|runtime| runtime.last_move).map(|moved| moved.wall.0),
        last_move_cluster_time_ms: runtime.and_then(|runtime| runtime.last_move).map(|moved| moved.at.0),
        failovers_left: Some(attempts_left(state.failovers_left(group.id))),
        recovering: state.is_recovering(group.id),
        locked_since: since(state.locked_since(group.id)),
        unwell,
        probation_ms: if group.resources.iter().any(|id| lacks_health_check(state, *id)) { PROBATION_MS } else { 0 },
        to_restart: group
            .resources
            .iter()
            .filter(|id| needs_restart(state, **id))
            .map(|id| resource_name(state, *id))
            .collect(),
        maintenance: group.resources.iter().any(|id| config.resources.get(id).is_some_and(|it| it.in_maintenance)),
        without_volume: state
            .nodes_without_volume(group.id)
            .into_iter()
            .map(|(node, why)| wire::MissingNode { node: node_name(state, node), reason: why.into() })
            .collect(),
    }
}

/// Returns whether the view of a group would be `unwell`, or name a node without its volume.
pub fn is_impaired(state: &State, group: &GroupConfig) -> bool {
    has_unhealthy_resource(state, group)
        || outage(state, group).is_some()
        || !state.nodes_without_volume(group.id).is_empty()
}

/// Returns why a group does not serve its clients, although its resources are online.
fn outage(state: &State, group: &GroupConfig) -> Option<String> {
    let of_resource = group.resources.iter().find_map(|id| {
        let runtime = state.resource_runtime(*id).filter(|it| it.state == model::ResourceState::Online)?;
        if runtime.status_code == model::Win32Code::ERROR_CLUSTER_IPADDR_IN_USE.number() {
            return Some(format!(
                "\"{}\" is not ours alone: {}.",
                resource_name(state, *id),
                runtime.status_text.as_ref()?
            ));
        }
        let is_about_data = [DATA_IS_FULL, DATA_IS_UNUSABLE].contains(&model::Win32Code(runtime.status_code))
            && !state.recorded_list(*id, DATA_IN_USE.name).is_empty();
        let why = runtime.status_text.as_ref().filter(|_| is_about_data)?;
        Some(format!("\"{}\" cannot write: {why}.", resource_name(state, *id)))
    });
    of_resource.or_else(|| Some(format!("The primary takes no commits: {}.", state.outage(group.id)?)))
}

fn lacks_health_check(state: &State, id: ResourceId) -> bool {
    let known = resource_schema::implementation(&state.config().resources[&id].type_name);
    known.is_some_and(|it| matches!(it.safeguards.serving, Serving::HealthCheck))
        && state.private_sz(id, HEALTH_CHECK.name).is_none_or(|check| check.trim().is_empty())
}

fn needs_restart(state: &State, id: ResourceId) -> bool {
    let copies = state.config().copies_of_resource(id).map(|(_, copy)| copy);
    let is_started = |id: &ResourceId| {
        let runtime = state.resource_runtime(*id);
        runtime.is_some_and(|it| matches!(it.state, model::ResourceState::Online | model::ResourceState::OnlinePending))
    };
    copies.chain([id]).filter(is_started).any(|id| state.runs_outdated(id))
}

fn has_unhealthy_resource(state: &State, group: &GroupConfig) -> bool {
    let is_unhealthy = |id| state.resource_runtime(id).is_some_and(|it| it.state.is_unwell(state.expected_online(id)));
    group.resources.iter().copied().any(is_unhealthy)
}

pub fn group_set(state: &State, set: &GroupSetConfig) -> wire::GroupSetView {
    let (sets, groups) = state.dependents_of_set(set.id);
    let readiness = state.group_set_readiness(set.id);
    let remote = state.remote_providers(set.id).into_iter();
    wire::GroupSetView {
        id: set.id.to_string(),
        name: set.name.clone(),
        groups: set.groups.iter().map(|group| group_name(state, *group)).collect(),
        depends_on: set.depends_on.iter().map(|provider| group_set_name(state, *provider)).collect(),
        dependent_sets: sets.into_iter().map(|set| group_set_name(state, set)).collect(),
        dependent_groups: groups.into_iter().map(|group| group_name(state, group)).collect(),
        is_global: set.is_global,
        startup_count: model::limit::to_number(set.startup_count),
        startup_delay_s: set.startup_delay_s,
        startup_setting: set.startup_setting,
        ready: readiness == Some(Readiness::Yes),
        ready_in_ms: readiness.and_then(Readiness::due).map(|at| at.since_ms(state.time())),
        status_information: state.group_set_status_information(set.id),
        depends_on_remote: remote.map(|(cluster, set)| format!("{cluster}\\{set}")).collect(),
    }
}

pub fn resource(state: &State, resource: &ResourceConfig) -> wire::ResourceView {
    let runtime = state.resource_runtime(resource.id);
    let group = state.group_runtime(resource.group);
    let owner = group.map(|group| group.owner);
    wire::ResourceView {
        id: resource.id.to_string(),
        name: resource.name.clone(),
        type_name: resource.type_name.clone(),
        group: group_name(state, resource.group),
        group_id: resource.group.to_string(),
        owner: owner.map(|owner| node_name(state, owner)).unwrap_or_default(),
        owner_id: owner.map_or(0, |owner| owner.0),
        state: runtime.map(|runtime| runtime.state.to_string()).unwrap_or_default(),
        attempt: runtime.map_or(0, |runtime| runtime.attempt.0),
        epoch: group.map_or(0, |group| group.epoch.0),
        persistent_state: u32::from(state.expected_online(resource.id)),
        dependencies: resource.dependencies.clone().map(|provider| resource_name(state, provider)).to_string(),
        possible_owners: owner_names(state, resource.possible_owners.as_ref()),
        status_text: match runtime {
            Some(_) if state.is_elsewhere(resource.id) => "for a subnet that this node is not in".into(),
            _ => runtime.map(|runtime| runtime.status_string()).unwrap_or_default(),
        },
        status_code: runtime.map_or(0, |runtime| runtime.shown_status_code()),
        restart_count: runtime.map_or(0, |runtime| runtime.restarts.len() as u32),
        core: resource.core,
        separate_monitor: resource.separate_monitor,
        maintenance: resource.in_maintenance,
        status_information: state.resource_status_information(resource.id),
        state_changed_ms: runtime.map_or(0, |runtime| runtime.state_changed.0),
        restarts_left: Some(attempts_left(state.restarts_left(resource.id))),
        maintenance_since: since(state.in_maintenance_since(resource.id)),
    }
}

pub fn resource_type(state: &State, kind: &TypeConfig) -> wire::ResourceTypeView {
    let config = state.config();
    let built_in = config.built_in_type(&kind.name);
    // Each resource refers to its type as configured, so the names need no case folding.
    let of_type = config.resources.values().filter(|resource| resource.of_type.name == kind.name);
    wire::ResourceTypeView {
        name: kind.name.clone(),
        display_name: kind.display_name.clone(),
        dll_name: kind.dll_name.clone(),
        looks_alive_ms: kind.looks_alive_ms,
        is_alive_ms: kind.is_alive_ms,
        possible_owners: owner_names(state, kind.possible_owners.as_ref()),
        resources: of_type.map(|resource| resource.name.clone()).collect(),
        resource_class: built_in.map_or(0, |built_in| built_in.class.number()),
        built_in: built_in.is_some(),
        resource_subclass: built_in.map_or(0, |built_in| built_in.subclass),
        characteristics: kind.characteristics,
        required_class: built_in.and_then(|built_in| built_in.required_class).map(|class| class.number()),
    }
}

/// Returns the names of the possible owners; without a list, every node is one.
fn owner_names<'a>(state: &State, listed: Option<impl IntoIterator<Item = &'a NodeId>>) -> Vec<String> {
    match listed {
        Some(owners) => owners.into_iter().map(|node| node_name(state, *node)).collect(),
        None => state.config().nodes.values().map(|node| node.name.clone()).collect(),
    }
}

fn attempts_left(AttemptsLeft { attempts, period_ms }: AttemptsLeft) -> wire::AttemptsLeft {
    wire::AttemptsLeft { attempts, period_ms }
}

pub fn event(state: &State, event: &Event) -> wire::EventView {
    let refused = event.refused.iter();
    let (account, machine) = Requester::parts(event.requester.as_ref());
    wire::EventView {
        sequence: event.sequence,
        time: rfc3339(event.wall),
        level: format!("{:?}", event.level),
        subject_kind: object_kind_to_wire(event.subject.kind) as i32,
        subject_id: event.subject.id.clone(),
        subject_name: event.subject.name.clone(),
        rule: event.rule.clone(),
        text: event.text.to_string(),
        refused: refused
            .map(|(node, reason)| wire::Candidate { node: node_name(state, *node), reason: reason.to_string() })
            .collect(),
        phases: event
            .phases
            .iter()
            .map(|(phase, ms)| wire::EventPhase { phase: phase.name().into(), ms: *ms })
            .collect(),
        reason: proto::command::reason_to_wire(event.reason.as_ref()),
        account,
        machine,
        number: event.text.id().number(),
    }
}

fn group_set_name(state: &State, set: GroupSetId) -> String {
    state.config().group_sets.get(&set).map_or_else(|| set.to_string(), |set| set.name.clone())
}

fn resource_name(state: &State, resource: ResourceId) -> String {
    state.config().resources.get(&resource).map_or_else(|| resource.to_string(), |resource| resource.name.clone())
}

fn text(key: Option<&Key>, name: &str) -> String {
    key.map_or("", |key| api::stored::text(key, name)).into()
}

fn is_up(state: &State, node: NodeId) -> bool {
    state.active_incarnation(node).is_some()
}

/// Formats an optional time; empty if it is unknown.
fn since(time: Option<WallTime>) -> String {
    time.map(rfc3339).unwrap_or_default()
}
