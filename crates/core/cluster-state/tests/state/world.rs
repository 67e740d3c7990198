//! The simulated cluster that tests drive: a state, a clock and the incarnations of the nodes.

use crate::case_error::CaseError;
use crate::invariants;
use crate::recorded_logs::recorder::Recorder;
use cluster_state::command::Form;
use cluster_state::command::{Entry, LogCommand, MemberCommand, ReportAges, ReportStatus, Reports, ResourceReport};
use cluster_state::outcome::{Assignment, Demand, Notification, Outcome};
use cluster_state::{ForcedQuorum, State};
use model::{
    ClusterTime, GroupId, Guid, Incarnation, NodeId, Reason, RequestId, ResourceId, ResourceState, Version,
    VersionRange, WallTime,
};
use state_fixture::new_node;
use std::collections::BTreeMap;
use std::sync::Arc;

/// 2026-01-01T00:00:00Z.
const START_WALL_MS: u64 = 1_767_225_600_000;

#[derive(Clone)]
pub(crate) struct World {
    pub(crate) state: State,
    pub(crate) now_ms: u64,
    /// Offset of the leader's wall clock from the clock that `wait` advances.
    pub(crate) wall_ahead_ms: i64,
    pub(crate) zone_offset_s: i32,
    /// Notifications sent since the start of the current step, for cases that print them.
    pub(crate) notifications: Vec<Notification>,
    pub(crate) print_notifications: bool,
    /// Id of the next request, if the case specifies one.
    pub(crate) request: Option<RequestId>,
    /// Time since the next request was first sent.
    pub(crate) asked_ms_ago: u64,
    /// Reason for the next request, if the case gives one.
    pub(crate) reason: Option<Reason>,
    pub(crate) requester: Option<model::Requester>,
    /// Whether the next node to join reports a lost lease.
    pub(crate) lost_lease: bool,
    /// Version at which the cluster is formed.
    pub(crate) version: Version,
    pub(crate) recorder: Option<Recorder>,
    pub(crate) incarnation_counts: BTreeMap<NodeId, u64>,
    pub(crate) last_id: u64,
}

impl World {
    pub(crate) fn new() -> World {
        World {
            state: State::empty(),
            now_ms: 0,
            wall_ahead_ms: 0,
            zone_offset_s: 0,
            notifications: Vec::new(),
            print_notifications: false,
            request: None,
            asked_ms_ago: 0,
            reason: None,
            requester: None,
            lost_lease: false,
            version: model::level::SUPPORTED_VERSIONS.highest,
            recorder: None,
            incarnation_counts: BTreeMap::new(),
            last_id: 0,
        }
    }

    /// Applies one entry at the current time and checks all invariants.
    pub(crate) fn apply(&mut self, command: impl Into<LogCommand>) -> Outcome {
        let command = command.into();
        let before = self.state.clone();
        let entry = Entry {
            time: ClusterTime(self.now_ms),
            wall: WallTime((START_WALL_MS + self.now_ms).saturating_add_signed(self.wall_ahead_ms)),
            zone_offset_s: self.zone_offset_s,
            request: self.request.take(),
            request_age_ms: std::mem::take(&mut self.asked_ms_ago),
            reason: self.reason.take(),
            requester: self.requester.take(),
            command,
        };
        if let Some(recorder) = &mut self.recorder {
            return recorder.apply(&mut self.state, &entry);
        }
        let index = before.index() + 1;
        let outcome = self.state.apply(index, &entry);
        invariants::check(&before, &entry, &outcome, &self.state);
        self.notifications.extend(outcome.notifications.iter().cloned());
        outcome
    }

    /// Sets FixQuorum directly in the hive, because no log command does.
    pub(crate) fn force_quorum(&mut self) -> Result<(), CaseError> {
        let mut image = self.state.to_image();
        let on = model::Value::Dword(1);
        image.hive.set_value("", "FixQuorum", on, image.wall).map_err(CaseError::new)?;
        self.state = State::from_image(image).map_err(CaseError::new)?;
        Ok(())
    }

    /// Loses all machines, and rebuilds the cluster from a backup on one node.
    pub(crate) fn rebuild(&mut self, node: NodeId) {
        let backup = self.state.hive().clone();
        self.state = State::from_backup(backup, node, "10.77.0.99:3343", self.state.wall()).unwrap();
        self.continue_alone(node);
    }

    /// Like `rebuild`, with the result that release d986f4b stored: the node also owns the copies of the lost nodes.
    pub(crate) fn rebuild_with_misplaced_copies(&mut self, node: NodeId) {
        self.rebuild(node);
        let mut image = self.state.to_image();
        for group in self.state.config().groups.keys() {
            Arc::make_mut(&mut image.runtime.groups[group]).owner = node;
        }
        self.state = State::from_image(image).unwrap();
    }

    /// Does what `quorate quorum force` does.
    pub(crate) fn continue_alone(&mut self, node: NodeId) {
        let forced = ForcedQuorum { node, instance: self.new_guid(), wraps: Vec::new(), wall: self.state.wall() };
        self.state.force_quorum(&forced).unwrap();
        self.state = State::from_image(self.state.to_image()).unwrap();
    }

    /// Returns the next id. Ids sort in creation order.
    pub(crate) fn new_guid(&mut self) -> Guid {
        self.last_id += 1;
        let mut bytes = [0; 16];
        bytes[8..].copy_from_slice(&self.last_id.to_be_bytes());
        Guid(bytes)
    }

    /// Builds the command that forms a cluster of these nodes.
    pub(crate) fn form(&mut self, name: &str, nodes: impl IntoIterator<Item = String>) -> LogCommand {
        LogCommand::Form(Form {
            cluster_name: name.into(),
            instance: self.new_guid(),
            nodes: nodes.into_iter().zip(1..).map(|(name, id)| new_node(id, &name)).collect(),
            cluster_group: GroupId(self.new_guid()),
            available_storage: GroupId(self.new_guid()),
            cluster_name_resource: ResourceId(self.new_guid()),
            version: self.version,
        })
    }

    pub(crate) fn node(&self, name: &str) -> Result<NodeId, CaseError> {
        self.state.resolve_node(name).map_err(CaseError::new)
    }

    pub(crate) fn group(&self, name: &str) -> Result<GroupId, CaseError> {
        self.state.resolve_group(name).map_err(CaseError::new)
    }

    pub(crate) fn resource(&self, name: &str) -> Result<ResourceId, CaseError> {
        self.state.resolve_resource(name).map_err(CaseError::new)
    }

    /// Builds the join command for a new incarnation of the node.
    pub(crate) fn join(&mut self, node: NodeId, ignore_persistent_state: bool) -> LogCommand {
        self.join_with(node, ignore_persistent_state, model::level::SUPPORTED_VERSIONS)
    }

    /// Like `join`, for a program that supports `versions`.
    pub(crate) fn join_with(
        &mut self,
        node: NodeId,
        ignore_persistent_state: bool,
        versions: VersionRange,
    ) -> LogCommand {
        let incarnation = self.new_incarnation(node);
        let release_key = vec![node.0 as u8; 32].into();
        LogCommand::Member(MemberCommand::Join {
            node,
            incarnation,
            release_key,
            version: "0.1.0".into(),
            pid: 100 + node.0,
            versions,
            ignore_persistent_state,
            lost_lease: std::mem::take(&mut self.lost_lease),
        })
    }

    pub(crate) fn new_incarnation(&mut self, node: NodeId) -> Incarnation {
        *self.incarnation_counts.entry(node).or_default() += 1;
        self.incarnation(node, false)
    }

    /// Returns the node's latest incarnation, or with `earlier` the one before it.
    pub(crate) fn incarnation(&self, node: NodeId, earlier: bool) -> Incarnation {
        let latest = self.incarnation_counts.get(&node).copied().unwrap_or(0) - u64::from(earlier);
        Incarnation(u64::from(node.0) * 1_000 + latest)
    }

    /// Builds the host's next report about the resource's current attempt.
    pub(crate) fn report(&self, resource: ResourceId, status: ReportStatus) -> Result<Reports, CaseError> {
        let runtime = self.state.resource_runtime(resource).ok_or("the resource has no runtime part")?;
        let group = self.state.config().resources.get(&resource).ok_or("there is no such resource")?.group;
        let owner = self.state.group_runtime(group).ok_or("the group has no runtime part")?.owner;
        let report = ResourceReport {
            resource,
            epoch: runtime.epoch,
            attempt: runtime.attempt,
            sequence: runtime.report_sequence + 1,
            status,
            code: 0,
            message: String::new(),
            ages: ReportAges::default(),
            file: None,
        };
        Ok(Reports { node: owner, incarnation: self.incarnation(owner, false), reports: vec![report] })
    }

    /// Returns the next report that a healthy host would send; `None` if nothing is pending.
    pub(crate) fn next_healthy_report(&self, only_core: bool) -> Option<Reports> {
        let resources = self.state.config().resources.values();
        let pending = resources.filter(|resource| !only_core || resource.core).filter_map(|resource| {
            let runtime =
                self.state.resource_runtime(resource.id).filter(|found| found.state != ResourceState::Online)?;
            let (_, wanted): (_, Assignment) = self.state.assignment_for(resource.id)?;
            let status = match (wanted.demand, runtime.state) {
                (Demand::Run, ResourceState::OnlinePending) => ReportStatus::Online,
                (Demand::Run | Demand::Wait, _) => return None,
                (Demand::Stop, _) => ReportStatus::Offline,
                (Demand::Terminate, _) => ReportStatus::Gone,
            };
            self.report(resource.id, status).ok()
        });
        pending.into_iter().next()
    }

    /// Completes pending work on the core objects. Most cases ignore them, so their host is always healthy.
    pub(crate) fn settle_core(&mut self) {
        while let Some(reports) = self.next_healthy_report(true) {
            self.apply(LogCommand::Reports(reports));
        }
    }
}
