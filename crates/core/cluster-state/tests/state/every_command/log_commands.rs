//! Generates log commands, and with them everything that nodes report. Some reports are stale.

use super::cluster::CHECKPOINT;
use super::generator::{Generator, any_variant};
use bytes::Bytes;
use cluster_state::command::*;
use cluster_state::policy::cluster::comparison::PARTS;
use model::checkpoint::{FileImage, SavedFile};
use model::level::SUPPORTED_VERSIONS;
use model::watchdog::{WatchdogStatus, WatchdogTimes};
use model::{
    Attempt, Epoch, GroupId, Incarnation, NOT_RELEASED, NodeId, NodeKeys, ObjectKind, ReleaseCause, ResourceId, Subnet,
};
use replication::Change;
use replication::promotable::Scope;
use replication::streaming::{Details, Position, PrimaryStatus, Report, Status, Wal};
use std::sync::Arc;

impl Generator<'_> {
    pub(super) fn log_command(&mut self) -> LogCommand {
        let next_event = self.state.next_event() - u64::from(self.chance(20));
        any_variant!(self, LogCommand {
            1 => Form(state_fixture::form(2)),
            110 => Client(self.client_command()),
            3 => Planned { next_event, command: self.client_command() },
            55 => Member(self.member_command()),
            3 => Vault(self.vault_command()),
            20 => Reports(self.reports()),
            8 => Tick {},
            1 => Migrate(SUPPORTED_VERSIONS.highest),
        })
    }

    fn member_command(&mut self) -> MemberCommand {
        let node = self.node_id();
        let incarnation = self.incarnation(node);
        let generation = self.state.generation(node);
        let (resource, attempt) = self.attempt_on(node);
        let version = String::from("1");
        let versions = SUPPORTED_VERSIONS;
        let number = self.random.u32(1..4);
        let index = self.state.compared_at().unwrap_or(0);
        let interfaces = Vec::from_iter(self.try_pick(self.state.config().interfaces.keys().copied()));
        any_variant!(self, MemberCommand {
            3 => Add(self.new_node()),
            24 => Join {
                node,
                incarnation: self.state.active_incarnation(node).unwrap_or_else(|| self.world.new_incarnation(node)),
                release_key: Bytes::from_static(b"key"),
                version,
                pid: 1,
                versions,
                ignore_persistent_state: self.chance(10),
                lost_lease: self.chance(30),
            },
            4 => Down { node, incarnation, generation, cause: self.down_cause(), silent_ms: self.number() },
            3 => Released { node, incarnation, cause: self.release_cause(), groups: self.released_groups(node) },
            1 => HandOver { node, incarnation, number, lease_ms: self.number().into() },
            1 => HandedOver { node, incarnation, number, version, versions },
            1 => Stopping { node, incarnation },
            4 => Adapters { node, incarnation, adapters: self.some(|this| this.adapter(node)) },
            2 => UnreachableInterfaces { node, incarnation, interfaces },
            1 => PoweredOff { node, incarnation: self.maybe(|_| incarnation) },
            1 => RanOutsideCluster { node, incarnation, resource, service: self.text() },
            2 => Described { node, incarnation, description: self.description(resource, attempt) },
            3 => MemoryCopied { node, incarnation, resource, attempt, problem: self.pick(["", "", "no route"]).into() },
            2 => SwitchingOver { node, incarnation, resource, attempt },
            1 => MissingVolumes { node, incarnation, missing: self.some(|this| (this.resource_id(), this.text())) },
            1 => Memory { node, incarnation, mb: self.pick([0, 1_500, 4_096, u32::MAX]) },
            1 => Renumbered { node, address: format!("{}:3343", self.text()) },
            3 => Evict { node: self.name(ObjectKind::Node) },
            1 => WitnessLatency { ms: self.number() },
            3 => Rejoin(Rejoin { node, incarnation, generation, version, pid: 1 }),
            1 => Thawed(Thawed { node, incarnation, number: number.into(), frozen_ms: self.number().into() }),
            5 => CheckResults(CheckResults { node, incarnation, probed_after: Some(incarnation.0 % 64), results: self.some(Self::check_result) }),
            1 => HookFailed(HookFailure { node, group: self.group_id(), role: "active".into(), reason: self.text() }),
            10 => Replica(self.replica_command()),
            4 => Host(self.host_report(node, incarnation)),
            2 => Leftovers(self.leftover_report(node)),
            2 => StopOverdue { node },
            1 => PowerOffFailed { node },
            3 => UpdateStep(self.update_step_report(node, incarnation)),
            1 => Compare {},
            3 => Digest { node, incarnation, index, digest: Digest { version, parts: vec![number / 3; PARTS] } },
        })
    }

    fn host_report(&mut self, node: NodeId, incarnation: Incarnation) -> HostReport {
        let armed = WatchdogStatus::Armed(WatchdogTimes::new(self.number(), self.number().into()));
        let watchdog = self.pick([armed, WatchdogStatus::Off, WatchdogStatus::Failed("it is busy".into())]);
        let version = self.pick([SUPPORTED_VERSIONS.lowest, SUPPORTED_VERSIONS.highest]);
        let number = self.state.host_reports(node) + u64::from(self.chance(90));
        HostReport { node, incarnation, number, host: HostInfo { version, watchdog, can_be_paused: false } }
    }

    fn update_step_report(&mut self, node: NodeId, incarnation: Incarnation) -> UpdateStepReport {
        let failures = [StepOutcome::Retryable(self.text()), StepOutcome::Failed(self.text())];
        let outcome = if self.chance(80) { StepOutcome::Succeeded } else { self.pick(failures) };
        let revision = self.state.active_update().map_or(0, |run| run.revision);
        UpdateStepReport { node, incarnation, revision, outcome }
    }

    fn leftover_report(&mut self, node: NodeId) -> LeftoverReport {
        let index = if self.chance(90) { self.state.index() } else { 0 };
        LeftoverReport { node, index, unterminated: self.some(Self::resource_id).into_iter().collect() }
    }

    fn incarnation(&mut self, node: NodeId) -> Incarnation {
        let latest = self.world.incarnation(node, false);
        Incarnation(latest.0.saturating_sub(self.chance(5).into()))
    }

    fn attempt_on(&mut self, node: NodeId) -> (ResourceId, Attempt) {
        match self.try_pick(self.state.assignments(node)) {
            Some(assignment) if self.chance(90) => (assignment.resource, assignment.attempt),
            _ => (self.resource_id(), Attempt(self.random.u64(..3))),
        }
    }

    fn new_node(&mut self) -> NewNode {
        let id = self.random.u32(..6);
        let name = if self.chance(80) { format!("n{id}") } else { self.text() };
        NewNode { id: NodeId(id), name, storage: self.flags(), address: format!("10.77.0.{id}:3343") }
    }

    fn down_cause(&mut self) -> DownCause {
        any_variant!(self, DownCause { 3 => LeaseExpired {}, 1 => Restarted {}, 1 => GatesClosed {}, })
    }

    fn release_cause(&mut self) -> ReleaseCause {
        any_variant!(self, ReleaseCause { 1 => ServiceDied {}, 1 => LeaseEnded {}, 1 => Stopped {}, })
    }

    fn released_groups(&mut self, node: NodeId) -> Vec<(GroupId, Epoch)> {
        let assignments = self.state.assignments(node).into_iter();
        assignments.map(|found| (found.group, if self.chance(5) { NOT_RELEASED } else { found.group_epoch })).collect()
    }

    fn adapter(&mut self, node: NodeId) -> Adapter {
        let number = self.random.u8(..3);
        let addresses = self.some(|this| {
            let address = this.pick([format!("10.{}.0.{node}", 77 + number), format!("fd7{number}::{node}")]);
            Subnet { address: address.parse().unwrap(), prefix: this.pick([24, 24, 24, 8, 32]) }
        });
        Adapter {
            name: format!("eth{number}"),
            id: String::new(),
            ready: self.chance(80),
            dhcp: self.chance(10),
            addresses,
        }
    }

    fn check_result(&mut self) -> (String, Option<String>) {
        (self.text(), self.maybe(Self::text))
    }

    fn description(&mut self, resource: ResourceId, attempt: Attempt) -> Description {
        let private = self.state.properties(ObjectKind::Resource, &resource.to_string(), PropertyScope::Private);
        let property = self.try_pick(private.unwrap_or_default());
        let properties = Vec::from_iter(property.map(|found| (found.name, self.value_like(&found.value, found.row))));
        Description { resource, attempt, text: self.text(), code: self.number(), properties }
    }

    fn vault_command(&mut self) -> VaultCommand {
        let node = self.node_id();
        let key = [self.pick([node.0 as u8, node.0 as u8, 9]); 32];
        let public = Bytes::copy_from_slice(&key);
        let wrap = Bytes::from_static(&[1; 80]);
        let generation = self.state.key_generation() + self.random.u32(..2);
        let wraps = self.state.config().nodes.keys().map(|node| (*node, wrap.clone())).collect();
        any_variant!(self, VaultCommand {
            1 => NodeKey { node, public },
            1 => Generation { generation, wraps },
            1 => Wrap { generation, node, public, wrap },
            1 => NodeKeys { node, keys: NodeKeys { sealing: key, signing: key }, pass: self.maybe(|_| key) },
        })
    }

    fn reports(&mut self) -> Reports {
        let node = self.node_id();
        let incarnation = self.incarnation(node);
        let mut reports = self.some(|this| this.report(node));
        // A role runs without an assignment, so no host knows of it.
        let is_role = |id| self.state.may_be_running(id) && self.state.assignment_for(id).is_none();
        reports.retain(|report| !is_role(report.resource));
        Reports { node, incarnation, reports }
    }

    fn report(&mut self, node: NodeId) -> ResourceReport {
        let (resource, attempt) = self.attempt_on(node);
        let runtime = self.state.resource_runtime(resource);
        let status = any_variant!(self, ReportStatus {
            1 => Progress { checkpoint: self.number() },
            2 => Online {},
            2 => Offline {},
            1 => HandedOver {},
            4 => Failed { gone: self.chance(50) },
            1 => Gone {},
            1 => Aborted {},
            1 => Locked { locked: self.chance(30) },
            1 => Health { good: self.chance(50) },
            1 => Saved {},
        });
        let image = FileImage { content: self.text().into(), mode: 0o644, owner: self.text(), group: "root".into() };
        let file =
            SavedFile { path: CHECKPOINT.into(), image: self.maybe(|_| image).ok_or_else(|| "unreadable".into()) };
        ResourceReport {
            resource,
            epoch: runtime.map_or(Epoch(1), |runtime| runtime.epoch),
            attempt,
            sequence: runtime.map_or(0, |runtime| runtime.report_sequence) + u64::from(self.chance(95)),
            status,
            code: self.pick([0, 0, 1, 5035, model::release::STOP_FAILED.number()]),
            message: self.text(),
            ages: ReportAges { seen_ms: self.number(), started_ms: self.number() },
            file: (status == ReportStatus::Saved).then(|| Arc::new(file)),
        }
    }

    fn replica_command(&mut self) -> ReplicaCommand {
        let original = self.try_pick(self.state.replicated_resources()).unwrap_or_else(|| self.resource_id());
        let (node, copy) =
            self.try_pick(self.state.config().copies_of_resource(original)).unwrap_or((NodeId(1), original));
        let record = self.state.replication(original);
        let record = record.as_deref();
        let step = match record.and_then(|record| record.expected_change(node.0)) {
            Some(Change::StepDone { step, .. } | Change::Answer { step, .. }) => step,
            _ => self.number().into(),
        };
        let (term, sequence) = match record {
            Some(replication::Record::Streaming(record)) => {
                (record.term, record.replicas.get(&node.0).map_or(0, |replica| replica.report.sequence) + 1)
            }
            Some(replication::Record::Promotable(record)) => (record.positions.term, 1),
            None => (1, 1),
        };
        let change = any_variant!(self, Change {
            3 => Report(Box::new(self.replica_report(term, sequence))),
            2 => Force { node: self.maybe(|this| this.node_id().0) },
            1 => Rebuild { node: self.node_id().0 },
            1 => StepDone { step, error: self.maybe(Self::text) },
            2 => Answer { step, is_stuck: self.maybe(|_| ()).is_none(), position: self.maybe(|this| replication::promotable::Position([(0, this.number().into())].into())).ok_or_else(String::new) },
            1 => Link { term, problem: self.maybe(Self::text) },
            2 => SetAttribute {
                scope: any_variant!(self, Scope { 1 => Cluster {}, 1 => Permanent(node.0), 2 => Transient(node.0), }),
                name: self.pick(["a", replication::promotable::SCORE]).into(),
                value: self.pick([None, Some("-1"), Some("1"), Some("10"), Some("INFINITY")]).map(String::from),
            },
        });
        let resource = if matches!(change, Change::Force { .. } | Change::Rebuild { .. }) { original } else { copy };
        let attempt = self.state.resource_runtime(resource).map_or(Attempt(1), |runtime| runtime.attempt);
        ReplicaCommand { resource, attempt, change }
    }

    fn replica_report(&mut self, term: u64, sequence: u64) -> Report {
        let wal = Wal { system: self.pick([0, 1, 1, 1]), end: self.position(), history: self.some(Self::position) };
        let status = any_variant!(self, Status {
            1 => Starting {},
            1 => Empty {},
            3 => Detached { term, wal },
            1 => Standby { term },
            1 => Rewinding { percent: self.random.u8(..) },
            1 => Copying { percent: self.random.u8(..) },
            2 => Primary(PrimaryStatus {
                term,
                wal,
                durable_lsn: self.number().into(),
                oldest_lsn: self.number().into(),
                has_checkpoint: self.chance(80),
                replayed: self.some(|this| (this.node_id().0, this.number().into())).into_iter().collect(),
                standbys: self.some(|this| this.node_id().0).into_iter().collect(),
                confirmed_quorum: self.maybe(|this| this.number().into()),
            }),
            1 => Demoted { term },
        });
        let data_id = self.maybe(|this| this.number().into());
        let details = Details {
            port: Some(5433),
            is_closed: self.chance(20),
            is_cleanly_stopped: self.chance(20),
            lagging: self.some(|this| this.node_id().0).into_iter().collect(),
            ..Details::default()
        };
        Report {
            sequence,
            data_id,
            started_at: self.maybe(Self::position),
            status,
            problem: self.maybe(Self::text),
            details,
        }
    }

    fn position(&mut self) -> Position {
        Position { timeline: self.random.u32(1..4), lsn: self.number().into() }
    }
}
