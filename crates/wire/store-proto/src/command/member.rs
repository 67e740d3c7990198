//! Wire conversions of membership commands, and of the reports that nodes make about themselves.

use super::adapters::{adapters_from_wire, adapters_to_wire};
use super::{fencing, rolling_update};
use crate::replica;
use cluster_state::command::{
    CheckResults, Description, Digest, DownCause, HookFailure, LogCommand, MemberCommand, NewNode, Rejoin, Thawed,
};
use model::{Attempt, Epoch, GroupId, Incarnation, NetInterfaceId, NodeId, ReleaseCause, ResourceId, VersionRange};
use proto::command::{value_from_wire, value_to_wire};
use proto::error::{decode_all, decode_guid, encode_guid, required};
use proto::{DecodeError, log as wire};
use wire::node_command::{
    Adapters, CheckResult, CheckResults as WireCheckResults, Command as Wire, Compare, Described, Digest as WireDigest,
    Down, HandOver, HandedOver, HookFailure as WireHookFailure, Join, Memory, MemoryCopied, MissingVolumes, RanBeside,
    Rejoin as WireRejoin, Released, Renumbered, Stopping, SwitchedOff, Thawed as WireThawed, Unreached,
};

pub fn new_node_to_wire(node: &NewNode) -> wire::NewNode {
    let (name, address) = (node.name.clone(), node.address.clone());
    wire::NewNode { id: node.id.0, name, storage: node.storage, address, ..wire::NewNode::default() }
}

pub fn new_node_from_wire(node: wire::NewNode) -> Result<NewNode, DecodeError> {
    Ok(NewNode { id: NodeId(node.id), name: node.name, storage: node.storage, address: node.address })
}

pub(super) fn to_wire(command: &MemberCommand) -> wire::NodeCommand {
    wire::NodeCommand { command: Some(variant_to_wire(command)) }
}

fn memory_report(node: NodeId, incarnation: Incarnation, mb: u32) -> Wire {
    Wire::Memory(Memory { node: node.0, incarnation: incarnation.0, mb })
}

fn variant_to_wire(command: &MemberCommand) -> Wire {
    use MemberCommand::Join;
    match command {
        MemberCommand::Add(node) => Wire::Add(new_node_to_wire(node)),
        Join { node, incarnation, release_key, version, pid, versions, ignore_persistent_state, lost_lease } => {
            Wire::Join(wire::node_command::Join {
                node: node.0,
                incarnation: incarnation.0,
                release_key: release_key.clone(),
                version: version.clone(),
                pid: *pid,
                lowest_version: versions.lowest.as_dword(),
                highest_version: versions.highest.as_dword(),
                ignore_persistent_state: *ignore_persistent_state,
                lost_lease: *lost_lease,
            })
        }
        &MemberCommand::Down { node, incarnation, generation, cause, silent_ms } => {
            Wire::Down(down_to_wire(node, incarnation, generation, cause, silent_ms))
        }
        MemberCommand::Released { node, incarnation, cause, groups } => {
            Wire::Released(released_to_wire(*node, *incarnation, *cause, groups))
        }
        MemberCommand::Adapters { node, incarnation, adapters } => adapter_report(*node, *incarnation, adapters),
        MemberCommand::UnreachableInterfaces { node, incarnation, interfaces } => {
            Wire::Unreached(unreached_to_wire(*node, *incarnation, interfaces))
        }
        MemberCommand::PoweredOff { node, incarnation } => Wire::SwitchedOff(powered_off_to_wire(*node, *incarnation)),
        MemberCommand::RanOutsideCluster { node, incarnation, resource, service } => {
            Wire::RanBeside(ran_beside_to_wire(*node, *incarnation, *resource, service))
        }
        MemberCommand::Described { node, incarnation, description } => {
            Wire::Described(described_to_wire(*node, *incarnation, description))
        }
        MemberCommand::Memory { node, incarnation, mb } => memory_report(*node, *incarnation, *mb),
        MemberCommand::MissingVolumes { node, incarnation, missing } => {
            Wire::MissingVolumes(missing_volumes_to_wire(*node, *incarnation, missing))
        }
        MemberCommand::HandOver { node, incarnation, number, lease_ms } => {
            Wire::HandOver(HandOver { node: node.0, incarnation: incarnation.0, number: *number, lease_ms: *lease_ms })
        }
        MemberCommand::HandedOver { node, incarnation, number, version, versions } => {
            Wire::HandedOver(handed_over_to_wire(*node, *incarnation, *number, version, *versions))
        }
        MemberCommand::Stopping { node, incarnation } => Wire::Stopping(stopping_to_wire(*node, *incarnation)),
        MemberCommand::MemoryCopied { node, incarnation, resource, attempt, problem } => {
            Wire::MemoryCopied(memory_copied_to_wire(*node, *incarnation, *resource, *attempt, problem))
        }
        MemberCommand::SwitchingOver { node, incarnation, resource, attempt } => {
            Wire::SwitchingOver(memory_copied_to_wire(*node, *incarnation, *resource, *attempt, ""))
        }
        MemberCommand::Evict { node } => Wire::Evict(node.clone()),
        MemberCommand::WitnessLatency { ms } => Wire::WitnessLatencyMs(*ms),
        MemberCommand::Rejoin(rejoin) => Wire::Rejoin(rejoin_to_wire(rejoin)),
        MemberCommand::CheckResults(report) => Wire::CheckResults(check_results_to_wire(report)),
        MemberCommand::HookFailed(failure) => Wire::HookFailed(hook_failure_to_wire(failure.clone())),
        MemberCommand::Thawed(thawed) => Wire::Thawed(thawed_to_wire(*thawed)),
        MemberCommand::Replica(command) => Wire::Replica(replica::command_to_wire(command)),
        MemberCommand::Host(report) => Wire::HostReport(fencing::host_report_to_wire(report)),
        MemberCommand::Leftovers(report) => Wire::LeftoverReport(fencing::leftover_report_to_wire(report)),
        MemberCommand::UpdateStep(report) => Wire::UpdateStep(rolling_update::report_to_wire(report)),
        MemberCommand::PowerOffFailed { node } => Wire::PowerOffFailed(node.0),
        MemberCommand::Renumbered { node, address } => Wire::Renumbered(renumbered_to_wire(*node, address)),
        MemberCommand::StopOverdue { node } => Wire::StopOverdue(node.0),
        MemberCommand::Compare => Wire::Compare(Compare {}),
        MemberCommand::Digest { node, incarnation, index, digest } => {
            Wire::Digest(digest_to_wire(*node, *incarnation, *index, digest))
        }
    }
}

fn adapter_report(node: NodeId, incarnation: Incarnation, adapters: &[cluster_state::command::Adapter]) -> Wire {
    Wire::Adapters(Adapters { node: node.0, incarnation: incarnation.0, adapters: adapters_to_wire(adapters) })
}

fn renumbered_to_wire(node: NodeId, address: &str) -> Renumbered {
    Renumbered { node: node.0, address: address.into() }
}

fn stopping_to_wire(node: NodeId, incarnation: Incarnation) -> Stopping {
    Stopping { node: node.0, incarnation: incarnation.0 }
}

fn unreached_to_wire(node: NodeId, incarnation: Incarnation, interfaces: &[NetInterfaceId]) -> Unreached {
    let interfaces = interfaces.iter().map(|interface| encode_guid(interface.0)).collect();
    Unreached { node: node.0, incarnation: incarnation.0, interfaces }
}

fn handed_over_to_wire(
    node: NodeId,
    incarnation: Incarnation,
    number: u32,
    version: &str,
    versions: VersionRange,
) -> HandedOver {
    HandedOver {
        lowest_version: versions.lowest.as_dword(),
        highest_version: versions.highest.as_dword(),
        node: node.0,
        incarnation: incarnation.0,
        number,
        version: version.to_owned(),
    }
}

fn released_to_wire(
    node: NodeId,
    incarnation: Incarnation,
    cause: ReleaseCause,
    groups: &[(GroupId, Epoch)],
) -> Released {
    let wire = |(group, epoch): &(GroupId, Epoch)| wire::GroupEpoch { group: encode_guid(group.0), epoch: epoch.0 };
    let (cause, groups) = (release_cause_to_wire(cause) as i32, groups.iter().map(wire).collect());
    Released { node: node.0, incarnation: incarnation.0, cause, groups }
}

/// Decodes a node command. Client commands on nodes use the same protobuf message, so they are decoded here too.
pub(super) fn from_wire(command: wire::NodeCommand) -> Result<LogCommand, DecodeError> {
    Ok(LogCommand::Member(match required(command.command, "node.command")? {
        Wire::Add(node) => MemberCommand::Add(new_node_from_wire(node)?),
        Wire::Join(join) => join_from_wire(join),
        Wire::Down(Down { node, incarnation, generation, cause, silent_ms }) => MemberCommand::Down {
            generation,
            silent_ms,
            node: NodeId(node),
            incarnation: Incarnation(incarnation),
            cause: down_cause_from_wire(cause)?,
        },
        Wire::Released(Released { node, incarnation, cause, groups }) => MemberCommand::Released {
            node: NodeId(node),
            incarnation: Incarnation(incarnation),
            cause: release_cause_from_wire(cause)?,
            groups: decode_all(groups, |wire| {
                Ok((GroupId(decode_guid(&wire.group, "released.group")?), Epoch(wire.epoch)))
            })?,
        },
        Wire::HandOver(HandOver { node, incarnation, number, lease_ms }) => {
            MemberCommand::HandOver { node: NodeId(node), incarnation: Incarnation(incarnation), number, lease_ms }
        }
        Wire::HandedOver(report) => handed_over_from_wire(report),
        Wire::Stopping(Stopping { node, incarnation }) => {
            MemberCommand::Stopping { node: NodeId(node), incarnation: Incarnation(incarnation) }
        }
        Wire::Adapters(Adapters { node, incarnation, adapters }) => MemberCommand::Adapters {
            node: NodeId(node),
            incarnation: Incarnation(incarnation),
            adapters: adapters_from_wire(adapters)?,
        },
        Wire::Unreached(Unreached { node, incarnation, interfaces }) => MemberCommand::UnreachableInterfaces {
            node: NodeId(node),
            incarnation: Incarnation(incarnation),
            interfaces: decode_all(interfaces, |id| Ok(NetInterfaceId(decode_guid(&id, "unreached.interfaces")?)))?,
        },
        Wire::SwitchedOff(SwitchedOff { node, incarnation }) => {
            MemberCommand::PoweredOff { node: NodeId(node), incarnation: incarnation.map(Incarnation) }
        }
        Wire::RanBeside(report) => ran_beside_from_wire(report)?,
        Wire::Described(report) => described_from_wire(report)?,
        Wire::MemoryCopied(report) => memory_copied_from_wire(report)?,
        Wire::SwitchingOver(report) => switching_over_from_wire(&report)?,
        Wire::Memory(it) => {
            MemberCommand::Memory { node: NodeId(it.node), incarnation: Incarnation(it.incarnation), mb: it.mb }
        }
        Wire::MissingVolumes(report) => missing_volumes_from_wire(report)?,
        Wire::Evict(node) => MemberCommand::Evict { node },
        Wire::WitnessLatencyMs(ms) => MemberCommand::WitnessLatency { ms },
        Wire::Rejoin(rejoin) => MemberCommand::Rejoin(rejoin_from_wire(rejoin)),
        Wire::Thawed(thawed) => MemberCommand::Thawed(thawed_from_wire(thawed)),
        Wire::CheckResults(report) => MemberCommand::CheckResults(check_results_from_wire(report)),
        Wire::HookFailed(failure) => MemberCommand::HookFailed(hook_failure_from_wire(failure)?),
        Wire::Replica(command) => MemberCommand::Replica(replica::command_from_wire(&command)?),
        Wire::HostReport(report) => MemberCommand::Host(fencing::host_report_from_wire(report)?),
        Wire::LeftoverReport(report) => MemberCommand::Leftovers(fencing::leftover_report_from_wire(report)?),
        Wire::UpdateStep(report) => MemberCommand::UpdateStep(rolling_update::report_from_wire(report)),
        Wire::PowerOffFailed(node) => MemberCommand::PowerOffFailed { node: NodeId(node) },
        Wire::Renumbered(Renumbered { node, address }) => MemberCommand::Renumbered { node: NodeId(node), address },
        Wire::StopOverdue(node) => MemberCommand::StopOverdue { node: NodeId(node) },
        Wire::Compare(Compare {}) => MemberCommand::Compare,
        Wire::Digest(report) => digest_from_wire(report),
        request => return client_command_from_wire(request),
    }))
}

fn handed_over_from_wire(report: HandedOver) -> MemberCommand {
    MemberCommand::HandedOver {
        node: NodeId(report.node),
        incarnation: Incarnation(report.incarnation),
        number: report.number,
        version: report.version,
        versions: VersionRange {
            lowest: model::Version::from_dword(report.lowest_version),
            highest: model::Version::from_dword(report.highest_version),
        },
    }
}

fn join_from_wire(join: Join) -> MemberCommand {
    MemberCommand::Join {
        node: NodeId(join.node),
        incarnation: Incarnation(join.incarnation),
        release_key: join.release_key,
        version: join.version,
        pid: join.pid,
        versions: VersionRange {
            lowest: model::Version::from_dword(join.lowest_version),
            highest: model::Version::from_dword(join.highest_version),
        },
        ignore_persistent_state: join.ignore_persistent_state,
        lost_lease: join.lost_lease,
    }
}

fn rejoin_to_wire(rejoin: &Rejoin) -> WireRejoin {
    let Rejoin { node, incarnation, generation, version, pid } = rejoin.clone();
    WireRejoin { node: node.0, incarnation: incarnation.0, generation, version, pid }
}

fn rejoin_from_wire(WireRejoin { node, incarnation, generation, version, pid }: WireRejoin) -> Rejoin {
    Rejoin { node: NodeId(node), incarnation: Incarnation(incarnation), generation, version, pid }
}

fn thawed_to_wire(Thawed { node, incarnation, number, frozen_ms }: Thawed) -> WireThawed {
    WireThawed { node: node.0, incarnation: incarnation.0, number, frozen_ms }
}

fn thawed_from_wire(WireThawed { node, incarnation, number, frozen_ms }: WireThawed) -> Thawed {
    Thawed { node: NodeId(node), incarnation: Incarnation(incarnation), number, frozen_ms }
}

pub(crate) fn missing_to_wire<'a>(
    missing: impl Iterator<Item = (&'a ResourceId, &'a String)>,
) -> Vec<wire::MissingVolume> {
    missing.map(|(disk, why)| wire::MissingVolume { resource: encode_guid(disk.0), reason: why.clone() }).collect()
}

pub(crate) fn missing_from_wire(missing: Vec<wire::MissingVolume>) -> Result<Vec<(ResourceId, String)>, DecodeError> {
    decode_all(missing, |one| Ok((ResourceId(decode_guid(&one.resource, "missing_volume.resource")?), one.reason)))
}

fn powered_off_to_wire(node: NodeId, incarnation: Option<Incarnation>) -> SwitchedOff {
    SwitchedOff { node: node.0, incarnation: incarnation.map(|incarnation| incarnation.0) }
}

fn check_results_to_wire(report: &CheckResults) -> WireCheckResults {
    let results = report.results.iter().cloned().map(|(name, failure)| CheckResult { name, failure }).collect();
    WireCheckResults {
        node: report.node.0,
        incarnation: report.incarnation.0,
        results,
        probed_after: report.probed_after,
    }
}

fn check_results_from_wire(report: WireCheckResults) -> CheckResults {
    let results = report.results.into_iter().map(|result| (result.name, result.failure)).collect();
    CheckResults {
        node: NodeId(report.node),
        incarnation: Incarnation(report.incarnation),
        results,
        probed_after: report.probed_after,
    }
}

fn hook_failure_to_wire(HookFailure { node, group, role, reason }: HookFailure) -> WireHookFailure {
    WireHookFailure { node: node.0, group: encode_guid(group.0), role, reason }
}

fn hook_failure_from_wire(
    WireHookFailure { node, group, role, reason }: WireHookFailure,
) -> Result<HookFailure, DecodeError> {
    Ok(HookFailure { node: NodeId(node), group: GroupId(decode_guid(&group, "hook_failed.group")?), role, reason })
}

fn missing_volumes_to_wire(node: NodeId, incarnation: Incarnation, missing: &[(ResourceId, String)]) -> MissingVolumes {
    let missing = missing_to_wire(missing.iter().map(|(disk, why)| (disk, why)));
    MissingVolumes { node: node.0, incarnation: incarnation.0, missing }
}

fn missing_volumes_from_wire(report: MissingVolumes) -> Result<MemberCommand, DecodeError> {
    let (node, incarnation) = (NodeId(report.node), Incarnation(report.incarnation));
    Ok(MemberCommand::MissingVolumes { node, incarnation, missing: missing_from_wire(report.missing)? })
}

fn ran_beside_to_wire(node: NodeId, incarnation: Incarnation, resource: ResourceId, service: &str) -> RanBeside {
    let (resource, service) = (encode_guid(resource.0), service.to_owned());
    RanBeside { node: node.0, incarnation: incarnation.0, resource, service }
}

fn ran_beside_from_wire(report: RanBeside) -> Result<MemberCommand, DecodeError> {
    let resource = ResourceId(decode_guid(&report.resource, "ran_beside.resource")?);
    let (node, incarnation) = (NodeId(report.node), Incarnation(report.incarnation));
    Ok(MemberCommand::RanOutsideCluster { node, incarnation, resource, service: report.service })
}

fn memory_copied_to_wire(
    node: NodeId,
    incarnation: Incarnation,
    resource: ResourceId,
    attempt: Attempt,
    problem: &str,
) -> MemoryCopied {
    let (resource, problem) = (encode_guid(resource.0), problem.to_owned());
    MemoryCopied { node: node.0, incarnation: incarnation.0, resource, attempt: attempt.0, problem }
}

fn memory_copied_from_wire(report: MemoryCopied) -> Result<MemberCommand, DecodeError> {
    Ok(MemberCommand::MemoryCopied {
        node: NodeId(report.node),
        incarnation: Incarnation(report.incarnation),
        resource: ResourceId(decode_guid(&report.resource, "memory_copied.resource")?),
        attempt: Attempt(report.attempt),
        problem: report.problem,
    })
}

fn switching_over_from_wire(report: &MemoryCopied) -> Result<MemberCommand, DecodeError> {
    Ok(MemberCommand::SwitchingOver {
        node: NodeId(report.node),
        incarnation: Incarnation(report.incarnation),
        resource: ResourceId(decode_guid(&report.resource, "switching_over.resource")?),
        attempt: Attempt(report.attempt),
    })
}

fn digest_to_wire(node: NodeId, incarnation: Incarnation, index: u64, digest: &Digest) -> WireDigest {
    let (version, parts) = (digest.version.clone(), digest.parts.clone());
    WireDigest { node: node.0, incarnation: incarnation.0, index, version, parts }
}

fn digest_from_wire(report: WireDigest) -> MemberCommand {
    let (node, incarnation) = (NodeId(report.node), Incarnation(report.incarnation));
    let digest = Digest { version: report.version, parts: report.parts };
    MemberCommand::Digest { node, incarnation, index: report.index, digest }
}

fn described_to_wire(node: NodeId, incarnation: Incarnation, description: &Description) -> Described {
    let named =
        |(name, value): &(String, _)| wire::NamedValue { name: name.clone(), value: Some(value_to_wire(value)) };
    Described {
        node: node.0,
        incarnation: incarnation.0,
        resource: encode_guid(description.resource.0),
        attempt: description.attempt.0,
        text: description.text.clone(),
        code: description.code,
        properties: description.properties.iter().map(named).collect(),
    }
}

fn described_from_wire(report: Described) -> Result<MemberCommand, DecodeError> {
    let facts = decode_all(report.properties, |named| {
        Ok((named.name, value_from_wire(required(named.value, "described.properties")?)?))
    });
    let description = Description {
        resource: ResourceId(decode_guid(&report.resource, "described.resource")?),
        attempt: Attempt(report.attempt),
        text: report.text,
        code: report.code,
        properties: facts?,
    };
    Ok(MemberCommand::Described {
        node: NodeId(report.node),
        incarnation: Incarnation(report.incarnation),
        description,
    })
}

fn client_command_from_wire(request: Wire) -> Result<LogCommand, DecodeError> {
    let request = wire::command::Command::Node(wire::NodeCommand { command: Some(request) });
    proto::command_from_wire(wire::Command { command: Some(request) }).map(LogCommand::Client)
}

fn down_to_wire(node: NodeId, incarnation: Incarnation, generation: u64, cause: DownCause, silent_ms: u32) -> Down {
    Down { node: node.0, incarnation: incarnation.0, generation, cause: down_cause_to_wire(cause) as i32, silent_ms }
}

fn down_cause_to_wire(cause: DownCause) -> wire::DownCause {
    match cause {
        DownCause::LeaseExpired => wire::DownCause::LeaseExpired,
        DownCause::Restarted => wire::DownCause::Restarted,
        DownCause::GatesClosed => wire::DownCause::GatesClosed,
    }
}

fn down_cause_from_wire(cause: i32) -> Result<DownCause, DecodeError> {
    match wire::DownCause::try_from(cause) {
        Ok(wire::DownCause::LeaseExpired) => Ok(DownCause::LeaseExpired),
        Ok(wire::DownCause::GatesClosed) => Ok(DownCause::GatesClosed),
        Ok(wire::DownCause::Restarted) => Ok(DownCause::Restarted),
        Ok(wire::DownCause::Unspecified) | Err(_) => Err(DecodeError::Missing("down.cause")),
    }
}

fn release_cause_to_wire(cause: ReleaseCause) -> wire::ReleaseCause {
    match cause {
        ReleaseCause::ServiceDied => wire::ReleaseCause::ServiceDied,
        ReleaseCause::LeaseEnded => wire::ReleaseCause::LeaseEnded,
        ReleaseCause::Stopped => wire::ReleaseCause::Stopped,
    }
}

fn release_cause_from_wire(cause: i32) -> Result<ReleaseCause, DecodeError> {
    match wire::ReleaseCause::try_from(cause) {
        Ok(wire::ReleaseCause::ServiceDied) => Ok(ReleaseCause::ServiceDied),
        Ok(wire::ReleaseCause::LeaseEnded) => Ok(ReleaseCause::LeaseEnded),
        Ok(wire::ReleaseCause::Stopped) => Ok(ReleaseCause::Stopped),
        Ok(wire::ReleaseCause::Unspecified) | Err(_) => Err(DecodeError::Missing("released.cause")),
    }
}
