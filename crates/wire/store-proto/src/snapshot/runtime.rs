//! Snapshot encoding of the runtime state of nodes, groups and resources.

use super::group_dependencies::{wait_from_wire, wait_to_wire};
use super::history::{phase_from_wire, phase_to_wire};
use super::message::{message_from_wire, message_to_wire};
use super::{cluster_start, moves, wire};
use crate::command::{adapters_from_wire, adapters_to_wire, fencing, missing_from_wire, missing_to_wire};
use crate::replica;
use cluster_state::runtime::{
    CheckResult, Durations, Evidence, GroupRuntime, HandOverLease, Hold, LastMove, LeftoverCause, LeftoverWait,
    NodeRuntime, Recovery, RemovedIncarnation, ResourceRuntime, RestartStage,
};
use model::fold::{Folded, fold};
use model::{
    Attempt, ClusterTime, Epoch, GroupId, GroupState, Incarnation, NetInterfaceId, NodeId, NodeState, ResourceId,
    ResourceState, WallTime,
};
use proto::DecodeError;
use proto::error::{decode_all, decode_guid, encode_guid, required};
use wire::recovery::Recovery as WireRecovery;

pub(super) fn node_to_wire(id: NodeId, node: &NodeRuntime) -> wire::Node {
    wire::Node {
        id: id.0,
        state: node.state.number(),
        incarnation: node.incarnation.map(|incarnation| incarnation.0),
        release_key: node.release_key.clone(),
        version: node.version.clone(),
        pid: node.pid,
        own_lease: node.hand_over_lease.map(|HandOverLease { number, current_ms, longest_ms, until }| wire::OwnLease {
            number,
            present_ms: current_ms,
            longest_ms,
            until_ms: until.0,
        }),
        drain: node.drain.map(moves::drain_to_wire),
        avoid_placement: node.avoid_placement,
        stopping: node.stopping,
        shut_down: node.shut_down,
        unclean_ms: node.unclean_exits.iter().map(|at| at.0).collect(),
        quarantine: node.quarantine.map(moves::quarantine_to_wire),
        adapters: node.adapters.as_deref().map(|adapters| wire::Adapters { adapters: adapters_to_wire(adapters) }),
        unreached: node.unreachable_interfaces.iter().map(|interface| encode_guid(interface.0)).collect(),
        missing_volumes: missing_to_wire(node.missing_volumes.iter()),
        check_results: node.check_results.iter().map(check_result_to_wire).collect(),
        removed: node.removed.as_ref().map(removed_to_wire),
        generation: node.generation,
        memory_mb: node.memory_mb,
        survived_pauses: node.survived_pauses,
        host: node.host.as_ref().map(fencing::host_to_wire),
        host_reports: node.host_reports,
        unterminated: fencing::resources_to_wire(&node.unterminated),
        removed_at_index: node.removed_at_index,
    }
}

pub(super) fn node_from_wire(node: wire::Node) -> Result<(NodeId, NodeRuntime), DecodeError> {
    let state = NodeState::from_number(node.state).ok_or(DecodeError::Invalid("node.state"))?;
    let runtime = NodeRuntime {
        state,
        incarnation: node.incarnation.map(Incarnation),
        release_key: node.release_key,
        version: node.version,
        pid: node.pid,
        hand_over_lease: node.own_lease.map(|own| HandOverLease {
            number: own.number,
            current_ms: own.present_ms,
            longest_ms: own.longest_ms,
            until: ClusterTime(own.until_ms),
        }),
        drain: node.drain.map(moves::drain_from_wire).transpose()?,
        avoid_placement: node.avoid_placement,
        stopping: node.stopping,
        shut_down: node.shut_down,
        unclean_exits: node.unclean_ms.into_iter().map(ClusterTime).collect(),
        quarantine: node.quarantine.map(moves::quarantine_from_wire),
        adapters: node.adapters.map(|adapters| adapters_from_wire(adapters.adapters)).transpose()?,
        unreachable_interfaces: decode_all(node.unreached, |id| {
            Ok(NetInterfaceId(decode_guid(&id, "node.unreached")?))
        })?
        .into_iter()
        .collect(),
        missing_volumes: missing_from_wire(node.missing_volumes)?.into_iter().collect(),
        check_results: node.check_results.into_iter().map(check_result_from_wire).collect(),
        removed: node.removed.map(removed_from_wire).transpose()?,
        generation: node.generation,
        memory_mb: node.memory_mb,
        survived_pauses: node.survived_pauses,
        host: node.host.map(fencing::host_from_wire),
        host_reports: node.host_reports,
        unterminated: fencing::resources_from_wire(&node.unterminated)?,
        removed_at_index: node.removed_at_index,
    };
    Ok((NodeId(node.id), runtime))
}

fn leftover_wait_to_wire(LeftoverWait { node, until, cause }: LeftoverWait) -> wire::Remains {
    wire::Remains {
        node: node.0,
        until_ms: until.map(|at| at.0),
        mounted: cause == LeftoverCause::Exclusive,
        awaits_reset: cause == LeftoverCause::Reset,
        unconfirmed: cause == LeftoverCause::Unconfirmed,
        silent: cause == LeftoverCause::Silent,
        maintenance: cause == LeftoverCause::Maintenance,
        power_agent: cause == LeftoverCause::PowerAgent,
    }
}

fn leftover_wait_from_wire(wait: wire::Remains) -> LeftoverWait {
    let cause = match wait {
        wire::Remains { mounted: true, .. } => LeftoverCause::Exclusive,
        wire::Remains { awaits_reset: true, .. } => LeftoverCause::Reset,
        wire::Remains { unconfirmed: true, .. } => LeftoverCause::Unconfirmed,
        wire::Remains { silent: true, .. } => LeftoverCause::Silent,
        wire::Remains { maintenance: true, .. } => LeftoverCause::Maintenance,
        wire::Remains { power_agent: true, .. } => LeftoverCause::PowerAgent,
        _ => LeftoverCause::Terminate,
    };
    LeftoverWait { node: NodeId(wait.node), until: wait.until_ms.map(ClusterTime), cause }
}

fn check_result_to_wire((name, result): (&Folded, &CheckResult)) -> wire::CheckResult {
    let evidence = result.evidence.map(|Evidence { changed_at, reported_at, probed_after }| wire::CheckEvidence {
        changed_at,
        reported_at,
        probed_after,
    });
    wire::CheckResult {
        name: name.as_str().into(),
        failure: result.failure.clone(),
        since_wall_ms: result.since.0,
        evidence,
    }
}

fn check_result_from_wire(result: wire::CheckResult) -> (Folded, CheckResult) {
    let evidence = result.evidence.map(|wire::CheckEvidence { changed_at, reported_at, probed_after }| Evidence {
        changed_at,
        reported_at,
        probed_after,
    });
    (fold(&result.name), CheckResult { failure: result.failure, since: WallTime(result.since_wall_ms), evidence })
}

fn removed_to_wire(removed: &RemovedIncarnation) -> wire::RemovedIncarnation {
    let waiting = removed
        .waiting
        .iter()
        .map(|(group, until)| wire::WaitingGroup { group: encode_guid(group.0), until_ms: until.0 });
    wire::RemovedIncarnation {
        incarnation: removed.incarnation.0,
        release_key: removed.release_key.clone(),
        waiting: waiting.collect(),
    }
}

fn removed_from_wire(removed: wire::RemovedIncarnation) -> Result<RemovedIncarnation, DecodeError> {
    let waiting = decode_all(removed.waiting, |wait| {
        Ok((GroupId(decode_guid(&wait.group, "waiting.group")?), ClusterTime(wait.until_ms)))
    })?;
    Ok(RemovedIncarnation {
        incarnation: Incarnation(removed.incarnation),
        release_key: removed.release_key,
        waiting: waiting.into_iter().collect(),
    })
}

pub(super) fn group_to_wire(id: GroupId, group: &GroupRuntime) -> wire::Group {
    wire::Group {
        id: encode_guid(id.0),
        owner: group.owner.0,
        epoch: group.epoch.0,
        moving: group.moving.map(moves::moving_to_wire),
        parked: group.parked,
        standby: group.standby,
        tolerated_weight: group.tolerated_weight,
        started: group.started,
        provider_wait: group.provider_wait.as_ref().map(wait_to_wire),
        remains: group.leftover_wait.map(leftover_wait_to_wire),
        starting: group.starting.map(cluster_start::starting_to_wire),
        failback: group.failback.map(cluster_start::failback_to_wire),
        preempted_by: group.preempted_by.map(|group| encode_guid(group.0)),
        preemption: group.preemption.as_ref().map(cluster_start::preemption_to_wire),
        settled: group.settled,
        left_after_fault: group.left_after_fault.iter().map(|node| node.0).collect(),
        failed_on: group.failed_on.iter().map(|node| node.0).collect(),
        frozen_on: group.frozen_on.map_or(0, |(node, _)| node.0),
        frozen_until_ms: group.frozen_on.map(|(_, until)| until.0),
        leave_at_ms: group.leave_at.map(|at| at.0),
        grace_steps_left: group.grace_steps_left,
        shutting_down: group.shutting_down,
        has_deferred_steps: group.has_deferred_steps,
        failovers_ms: group.failovers.iter().map(|at| at.0).collect(),
        state: group.state.number(),
        state_sequence: group.state_sequence,
        course: group.phase_times.iter().map(|(phase, at)| phase_to_wire(*phase, at.0)).collect(),
        arrival: group.arrival.map(moves::arrival_to_wire),
        queued: group.queued.map(moves::queued_to_wire),
        drained_from: group.drained_from.map(|node| node.0),
        drain_error: group.drain_error,
        state_changed_wall_ms: group.state_changed.0,
        last_move: group.last_move.map(|LastMove { at, wall }| wire::LastMove { at_ms: at.0, wall_ms: wall.0 }),
    }
}

pub(super) fn group_from_wire(group: wire::Group) -> Result<(GroupId, GroupRuntime), DecodeError> {
    let course = group.course.into_iter().map(|time| phase_from_wire(time).map(|(phase, ms)| (phase, ClusterTime(ms))));
    let runtime = GroupRuntime {
        owner: NodeId(group.owner),
        epoch: Epoch(group.epoch),
        moving: group.moving.map(moves::moving_from_wire).transpose()?,
        parked: group.parked,
        standby: group.standby,
        tolerated_weight: group.tolerated_weight,
        started: group.started,
        provider_wait: group.provider_wait.map(wait_from_wire).transpose()?,
        leftover_wait: group.remains.map(leftover_wait_from_wire),
        starting: group.starting.map(cluster_start::starting_from_wire).transpose()?,
        failback: group.failback.map(cluster_start::failback_from_wire).transpose()?,
        preempted_by: group.preempted_by.map(|id| decode_guid(&id, "group.preempted_by").map(GroupId)).transpose()?,
        preemption: group.preemption.map(cluster_start::preemption_from_wire).transpose()?,
        settled: group.settled,
        left_after_fault: group.left_after_fault.into_iter().map(NodeId).collect(),
        failed_on: group.failed_on.into_iter().map(NodeId).collect(),
        frozen_on: group.frozen_until_ms.map(|until| (NodeId(group.frozen_on), ClusterTime(until))),
        leave_at: group.leave_at_ms.map(ClusterTime),
        grace_steps_left: group.grace_steps_left,
        shutting_down: group.shutting_down,
        has_deferred_steps: group.has_deferred_steps,
        failovers: group.failovers_ms.into_iter().map(ClusterTime).collect(),
        state: GroupState::from_number(group.state).ok_or(DecodeError::Invalid("group.state"))?,
        state_sequence: group.state_sequence,
        phase_times: course.collect::<Result<_, _>>()?,
        arrival: group.arrival.map(moves::arrival_from_wire),
        queued: group.queued.map(moves::queued_from_wire),
        drained_from: group.drained_from.map(NodeId),
        drain_error: group.drain_error,
        state_changed: WallTime(group.state_changed_wall_ms),
        last_move: group
            .last_move
            .map(|moved| LastMove { at: ClusterTime(moved.at_ms), wall: WallTime(moved.wall_ms) }),
    };
    Ok((GroupId(decode_guid(&group.id, "group.id")?), runtime))
}

pub(super) fn resource_to_wire(id: ResourceId, resource: &ResourceRuntime) -> wire::Resource {
    let (status_text, status_said) = resource.status_text.as_ref().map(message_to_wire).unwrap_or_default();
    wire::Resource {
        id: encode_guid(id.0),
        state: resource.state.number(),
        state_sequence: resource.state_sequence,
        attempt: resource.attempt.0,
        epoch: resource.epoch.0,
        residue: resource.may_be_running,
        terminating: resource.terminating,
        report_sequence: resource.report_sequence,
        checkpoint: resource.checkpoint,
        pending_until_ms: resource.pending_until.map(|at| at.0),
        restarts_ms: resource.restarts.iter().map(|at| at.0).collect(),
        recovery: Some(wire::Recovery { recovery: Some(recovery_to_wire(resource.recovery)) }),
        hold: hold_to_wire(resource.hold).into(),
        status_code: resource.status_code,
        status_text,
        stop_failure: resource.stop_failure.clone(),
        needs_restart: resource.needs_restart,
        awaited_terminate_ms: resource.awaited_terminate_ms,
        memory_at_start_mb: resource.memory_at_start_mb,
        retries: resource.retries,
        is_unhealthy: resource.is_unhealthy,
        replication: resource.replication.as_deref().map(replica::record_to_wire),
        restart_gate: resource.restart_gate.as_deref().map(super::health_gate::to_wire),
        restart_in_progress: resource.rolling_restart.map(|stage| stage == RestartStage::InProgress),
        status_said,
        asked: resource.requested_online,
        locked: resource.locked,
        force_stop: resource.force_stop,
        state_changed_wall_ms: resource.state_changed.0,
        pending_since_ms: resource.durations.pending_since.0,
        start_ms: resource.durations.start_ms,
        stop_ms: resource.durations.stop_ms,
    }
}

pub(super) fn resource_from_wire(resource: wire::Resource) -> Result<(ResourceId, ResourceRuntime), DecodeError> {
    let status_text = message_from_wire(resource.status_text, resource.status_said)?;
    let recovery = required(resource.recovery.and_then(|recovery| recovery.recovery), "resource.recovery")?;
    let runtime = ResourceRuntime {
        state: ResourceState::from_number(resource.state).ok_or(DecodeError::Invalid("resource.state"))?,
        state_sequence: resource.state_sequence,
        attempt: Attempt(resource.attempt),
        epoch: Epoch(resource.epoch),
        may_be_running: resource.residue,
        terminating: resource.terminating,
        report_sequence: resource.report_sequence,
        checkpoint: resource.checkpoint,
        pending_until: resource.pending_until_ms.map(ClusterTime),
        restarts: resource.restarts_ms.into_iter().map(ClusterTime).collect(),
        recovery: recovery_from_wire(recovery),
        hold: hold_from_wire(resource.hold)?,
        status_code: resource.status_code,
        stop_failure: resource.stop_failure,
        needs_restart: resource.needs_restart,
        awaited_terminate_ms: resource.awaited_terminate_ms,
        memory_at_start_mb: resource.memory_at_start_mb,
        retries: resource.retries,
        is_unhealthy: resource.is_unhealthy,
        status_text: Some(status_text).filter(|text| !text.is_empty()),
        restart_gate: resource.restart_gate.map(super::health_gate::from_wire).map(Box::new),
        rolling_restart: resource
            .restart_in_progress
            .map(|now| if now { RestartStage::InProgress } else { RestartStage::Queued }),
        replication: resource.replication.as_deref().map(replica::record_from_wire).transpose()?,
        requested_online: resource.asked,
        locked: resource.locked,
        force_stop: resource.force_stop,
        state_changed: WallTime(resource.state_changed_wall_ms),
        durations: Durations {
            pending_since: ClusterTime(resource.pending_since_ms),
            start_ms: resource.start_ms,
            stop_ms: resource.stop_ms,
        },
    };
    Ok((ResourceId(decode_guid(&resource.id, "resource.id")?), runtime))
}

fn recovery_to_wire(recovery: Recovery) -> WireRecovery {
    match recovery {
        Recovery::Free => WireRecovery::Free(wire::Empty {}),
        Recovery::RestartAt(at) => WireRecovery::RestartAtMs(at.0),
        Recovery::RetryAt(at) => WireRecovery::RetryAtMs(at.0),
        Recovery::StayFailed => WireRecovery::Stays(wire::Empty {}),
        Recovery::AfterMaintenance => WireRecovery::AfterMaintenance(wire::Empty {}),
    }
}

fn recovery_from_wire(recovery: WireRecovery) -> Recovery {
    match recovery {
        WireRecovery::Free(wire::Empty {}) => Recovery::Free,
        WireRecovery::RestartAtMs(at) => Recovery::RestartAt(ClusterTime(at)),
        WireRecovery::RetryAtMs(at) => Recovery::RetryAt(ClusterTime(at)),
        WireRecovery::Stays(wire::Empty {}) => Recovery::StayFailed,
        WireRecovery::AfterMaintenance(wire::Empty {}) => Recovery::AfterMaintenance,
    }
}

fn hold_to_wire(hold: Option<Hold>) -> wire::Hold {
    match hold {
        None => wire::Hold::None,
        Some(Hold::Restarting) => wire::Hold::Restarting,
        Some(Hold::PersistentStateIgnored) => wire::Hold::PersistentStateIgnored,
        Some(Hold::NoAutomaticStart) => wire::Hold::NoAutomaticStart,
        Some(Hold::ColdStart) => wire::Hold::ColdStart,
    }
}

fn hold_from_wire(hold: i32) -> Result<Option<Hold>, DecodeError> {
    match wire::Hold::try_from(hold) {
        Ok(wire::Hold::None) => Ok(None),
        Ok(wire::Hold::Restarting) => Ok(Some(Hold::Restarting)),
        Ok(wire::Hold::PersistentStateIgnored) => Ok(Some(Hold::PersistentStateIgnored)),
        Ok(wire::Hold::NoAutomaticStart) => Ok(Some(Hold::NoAutomaticStart)),
        Ok(wire::Hold::ColdStart) => Ok(Some(Hold::ColdStart)),
        Err(_) => Err(DecodeError::Invalid("resource.hold")),
    }
}
