//! The state machine with an imported file, and resource hosts that answer at once.

use super::{Fault, Instance, Observation};
use cluster_state::State;
use cluster_state::command::{
    Command, DownCause, GroupCommand, LogCommand, MemberCommand, ReportAges, ReportStatus, Reports, ResourceReport,
    ResourceTypeCommand, Transaction,
};
use cluster_state::outcome::{Assignment, Demand};
use config_import::Configuration;
use model::{Guid, Incarnation, NodeId, ResourceState};
use std::collections::BTreeSet;

/// Longer than the failover of the largest group.
const SETTLE_MS: u64 = 100_000;

#[derive(Clone)]
pub struct Imported {
    state: State,
    now_ms: u64,
    broken: Option<Instance>,
    pub observed: Observation,
}

impl Imported {
    /// Starts all groups. One without preferred owners starts where it was `running`, as in a switch-over.
    pub fn start(nodes: u32, configuration: &Configuration, running: &BTreeSet<Instance>) -> Imported {
        let mut cluster = Imported {
            state: state_fixture::joined(nodes),
            now_ms: 100,
            broken: None,
            observed: Observation::default(),
        };
        let (name, display_name, dll_name) = ("ocf:heartbeat:Dummy".into(), String::new(), String::new());
        let agent = ResourceTypeCommand::Create { name, display_name, dll_name, looks_alive_ms: 0, is_alive_ms: 0 };
        cluster.apply(Command::ResourceType(agent)).unwrap();
        let mut ids = (1_u128..).map(|number| Guid(number.to_le_bytes()));
        let (hive, mut new_id) = (cluster.state.hive().clone(), || ids.next().unwrap());
        let desired = config_file::desired_config(&hive, &configuration.to_yaml(), false, &mut new_id).unwrap();
        let steps = config_file::plan_steps(&hive, &desired.hive, NodeId(1), &mut new_id)
            .into_iter()
            .map(|it| it.command)
            .collect();
        cluster.apply(Command::Transaction(Transaction { steps, seen: None })).unwrap();
        let config = cluster.state.config().clone();
        let mut groups = Vec::from_iter(config.groups.values().filter(|it| !it.core && !config.is_copy(it.id)));
        groups.sort_by_key(|it| config.is_ordinary(it.id));
        for group in groups {
            let before =
                running.iter().find(|(name, _)| group.resources.iter().any(|it| config.resources[it].name == *name));
            let node = before
                .filter(|_| group.preferred_owners.is_empty() && config.is_ordinary(group.id))
                .map(|(_, node)| format!("n{node}"));
            // A group that can run nowhere is refused, and the comparison shows whether that is right.
            drop(cluster.apply(Command::Group(GroupCommand::Online { group: group.name.clone(), node, flags: 0 })));
            cluster.settle();
        }
        cluster
    }

    pub fn inject(&mut self, fault: &Fault) {
        self.observed.started.clear();
        match fault {
            Fault::NodeLoss(number) => {
                let node = NodeId(*number);
                let (incarnation, generation) =
                    (self.state.active_incarnation(node).unwrap(), self.state.generation(node));
                self.observed.running.retain(|it| it.1 != *number);
                self.apply(MemberCommand::Down {
                    node,
                    incarnation,
                    generation,
                    cause: DownCause::LeaseExpired,
                    silent_ms: 1_500,
                })
                .unwrap();
            }
            Fault::NodeReturn(number) => {
                let mut join = state_fixture::join(*number);
                let LogCommand::Member(MemberCommand::Join { incarnation, .. }) = &mut join else { unreachable!() };
                *incarnation = Incarnation(self.now_ms);
                self.apply(join).unwrap();
            }
            Fault::Crash(instance) | Fault::Breakage(instance) => {
                self.broken = matches!(fault, Fault::Breakage(_)).then(|| instance.clone());
                if let Some((_, assignment)) = self.assignments().into_iter().find(|(it, _)| it == instance) {
                    self.report(instance.clone(), &assignment, ReportStatus::Failed { gone: true });
                }
            }
        }
        self.settle();
    }

    fn apply(&mut self, command: impl Into<LogCommand>) -> Result<(), String> {
        let outcome = self.state.apply(self.state.index() + 1, &state_fixture::entry(self.now_ms, command));
        outcome.reply.transpose().map(drop).map_err(|refusal| refusal.message)
    }

    fn assignments(&self) -> Vec<(Instance, Assignment)> {
        let config = self.state.config();
        let name = |it: &Assignment| config.resources[&it.resource].name.split('@').next().unwrap().to_owned();
        let on = |node: &NodeId| {
            Vec::from_iter(self.state.assignments(*node).into_iter().map(|it| ((name(&it), node.0), it)))
        };
        config.nodes.keys().flat_map(on).collect()
    }

    fn settle(&mut self) {
        let end_ms = self.now_ms + SETTLE_MS;
        loop {
            let next = self.assignments().into_iter().find_map(|(instance, assignment)| {
                let status = match (assignment.demand, self.state.resource_runtime(assignment.resource)?.state) {
                    (Demand::Run, ResourceState::OnlinePending) if self.broken.as_ref() == Some(&instance) => {
                        ReportStatus::Failed { gone: true }
                    }
                    (Demand::Run, ResourceState::OnlinePending) => ReportStatus::Online,
                    (Demand::Run | Demand::Wait, _) => return None,
                    (Demand::Stop, _) => ReportStatus::Offline,
                    (Demand::Terminate, _) => ReportStatus::Gone,
                };
                Some((instance, assignment, status))
            });
            match (next, self.state.next_due().filter(|due| due.0 <= end_ms)) {
                (Some((instance, assignment, status)), _) => self.report(instance, &assignment, status),
                (None, Some(due)) => {
                    self.now_ms = self.now_ms.max(due.0);
                    self.apply(LogCommand::Tick).unwrap();
                }
                (None, None) => return,
            }
        }
    }

    fn report(
        &mut self,
        instance: Instance,
        &Assignment { resource, group, epoch, attempt, .. }: &Assignment,
        status: ReportStatus,
    ) {
        let (node, sequence) = (NodeId(instance.1), self.state.resource_runtime(resource).unwrap().report_sequence + 1);
        self.observed.running.remove(&instance);
        if status == ReportStatus::Online && !self.state.config().groups[&group].core {
            self.observed.running.insert(instance.clone());
            self.observed.started.insert(instance);
        }
        let report = ResourceReport {
            resource,
            epoch,
            attempt,
            sequence,
            status,
            code: 0,
            message: String::new(),
            ages: ReportAges::default(),
            file: None,
        };
        let incarnation = self.state.active_incarnation(node).unwrap();
        self.apply(LogCommand::Reports(Reports { node, incarnation, reports: vec![report] })).unwrap();
    }
}
