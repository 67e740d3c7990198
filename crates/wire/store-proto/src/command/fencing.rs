//! Wire conversions of the reports on which fencing rests.

use cluster_state::command::{HostInfo, HostReport, LeftoverReport};
use model::{Incarnation, NodeId, ResourceId, Version};
use proto::DecodeError;
use proto::error::{decode_guid, encode_guid, required};
use proto::log::node_command as wire;
use proto::watchdog::{status_from_wire, status_to_wire};
use std::collections::BTreeSet;

pub(crate) fn host_to_wire(host: &HostInfo) -> wire::HostInfo {
    wire::HostInfo {
        version: host.version.as_dword(),
        watchdog: Some(status_to_wire(&host.watchdog)),
        can_be_paused: host.can_be_paused,
    }
}

pub(crate) fn host_from_wire(host: wire::HostInfo) -> HostInfo {
    HostInfo {
        version: Version::from_dword(host.version),
        watchdog: status_from_wire(host.watchdog),
        can_be_paused: host.can_be_paused,
    }
}

pub(super) fn host_report_to_wire(HostReport { node, incarnation, number, host }: &HostReport) -> wire::HostReport {
    wire::HostReport { node: node.0, incarnation: incarnation.0, number: *number, host: Some(host_to_wire(host)) }
}

pub(super) fn host_report_from_wire(report: wire::HostReport) -> Result<HostReport, DecodeError> {
    let host = host_from_wire(required(report.host, "host_report.host")?);
    Ok(HostReport {
        node: NodeId(report.node),
        incarnation: Incarnation(report.incarnation),
        number: report.number,
        host,
    })
}

pub(super) fn leftover_report_to_wire(report: &LeftoverReport) -> wire::LeftoverReport {
    wire::LeftoverReport {
        node: report.node.0,
        index: report.index,
        resources: resources_to_wire(&report.unterminated),
    }
}

pub(super) fn leftover_report_from_wire(report: wire::LeftoverReport) -> Result<LeftoverReport, DecodeError> {
    let unterminated = resources_from_wire(&report.resources)?;
    Ok(LeftoverReport { node: NodeId(report.node), index: report.index, unterminated })
}

pub(crate) fn resources_to_wire(resources: &BTreeSet<ResourceId>) -> Vec<bytes::Bytes> {
    resources.iter().map(|resource| encode_guid(resource.0)).collect()
}

pub(crate) fn resources_from_wire(ids: &[bytes::Bytes]) -> Result<BTreeSet<ResourceId>, DecodeError> {
    ids.iter().map(|id| decode_guid(id, "unterminated").map(ResourceId)).collect()
}
