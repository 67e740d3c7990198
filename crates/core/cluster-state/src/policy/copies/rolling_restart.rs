//! Restarts the copies of a resource one at a time (policies 33.9).

use crate::apply::Apply;
use crate::outcome::{Level, Reply};
use crate::policy::events::{name_of_node, name_of_resource};
use crate::policy::health_gate::{Verdict, Workloads};
use crate::runtime::{HealthGate, Hold, ResourceRuntime, RestartStage};
use crate::state::State;
use model::level::Feature;
use model::{ClusterTime, GroupId, GroupState, NodeId, Refused, ResourceId, ResourceState, message};

const RULE: &str = "policies 33.9";
/// How long a restarted copy has to run without a failure before the next one is restarted.
const SETTLE_MS: u64 = 5_000;

impl Apply<'_> {
    /// Queues the online copies. Refuses if one of them could not be restarted by itself.
    pub(crate) fn start_rolling_restart(&mut self, original: ResourceId) -> Result<Reply, Refused> {
        self.state.check_group_may_move(self.state.config.resource(original).group)?;
        let copies = self.state.config.copies_of_resource(original).map(|(_, copy)| copy);
        let copies = Vec::from_iter(copies.filter(|copy| self.state.stays_online(*copy)));
        copies.iter().try_for_each(|copy| self.state.check_may_restart(*copy))?;
        let request = message!(RequestResourceRestart { resource: name_of_resource(self.state, original) });
        self.record_resource(Level::Information, original, "", request, Vec::new());
        copies.into_iter().for_each(|copy| self.set_restart_stage(copy, Some(RestartStage::Queued)));
        Ok(Reply::Pending)
    }

    pub(super) fn advance_rolling_restart(&mut self, template: GroupId) {
        for original in self.state.resources_of(template).to_vec() {
            let copies = self.state.config.copies_of_resource(original);
            let remaining =
                Vec::from_iter(copies.filter(|(_, copy)| self.state.resource(*copy).rolling_restart.is_some()));
            if !remaining.is_empty() {
                self.restart_next(template, original, remaining);
            }
        }
    }

    fn restart_next(&mut self, template: GroupId, original: ResourceId, mut remaining: Vec<(NodeId, ResourceId)>) {
        let resource = name_of_resource(self.state, original);
        // The one in progress first. Copies that groups are using come last, so that those groups move only once.
        remaining.sort_by_cached_key(|(node, copy)| {
            (
                self.state.resource(*copy).rolling_restart != Some(RestartStage::InProgress),
                self.state.replication(original).is_some_and(|record| record.promoted() == Some(node.0)),
                self.state.has_running_dependents(template, *node),
            )
        });
        for &(node, copy) in &remaining {
            let group = self.state.config.resource(copy).group;
            let is_in_progress = self.state.resource(copy).rolling_restart == Some(RestartStage::InProgress);
            let has_failed = self.state.group_state(group) == GroupState::Failed
                || !self.state.desired_online(copy)
                || self.state.has_lost_its_providers(copy);
            match is_in_progress {
                true if has_failed => {
                    remaining.iter().for_each(|(_, copy)| self.set_restart_stage(*copy, None));
                    let text = message!(RollingRestartWasAborted { resource, node: name_of_node(self.state, node) });
                    return self.record_resource(Level::Error, original, RULE, text, Vec::new());
                }
                true => match self.assess_restart(template, node, copy) {
                    Verdict::Pending => return,
                    Verdict::Healthy => self.set_restart_stage(copy, None),
                    Verdict::Unhealthy(why) => {
                        remaining.iter().for_each(|(_, copy)| self.set_restart_stage(*copy, None));
                        let node = name_of_node(self.state, node);
                        let text = message!(RestartedCopyIsUnhealthy { resource, node, why });
                        return self.record_resource(Level::Error, original, "policies 37.7", text, Vec::new());
                    }
                },
                false if self.state.stays_online(copy) => {
                    self.set_restart_stage(copy, Some(RestartStage::InProgress));
                    let gate = self.state.new_restart_gate(template, node);
                    return self.change_resource(copy, |copy| {
                        copy.hold = Some(Hold::Restarting);
                        copy.restart_gate = Some(gate);
                    });
                }
                // It has stopped meanwhile, and starts afresh anyway.
                false => self.set_restart_stage(copy, None),
            }
        }
        // Clients recognize a completed restart by its new attempt.
        self.change_resource(original, |resource| resource.attempt.0 += 1);
        self.record_resource(
            Level::Information,
            original,
            RULE,
            message!(RollingRestartIsComplete { resource }),
            Vec::new(),
        );
    }

    fn set_restart_stage(&mut self, copy: ResourceId, stage: Option<RestartStage>) {
        self.change_resource(copy, |copy| {
            copy.rolling_restart = stage;
            copy.restart_gate = None;
        });
    }

    fn assess_restart(&mut self, template: GroupId, node: NodeId, copy: ResourceId) -> Verdict {
        if !self.state.is_restart_over(template, copy) {
            return Verdict::Pending;
        }
        let Some(mut gate) = self.state.resource(copy).restart_gate.clone() else { return Verdict::Healthy };
        let groups = [self.state.config.resource(copy).group];
        let workloads = Workloads { groups: &groups, node: Some(node), settle_ms: SETTLE_MS };
        let verdict = self.state.evaluate_gate(&mut gate, &workloads, self.state.time);
        // Every change marks the copy for another pass.
        if self.state.resource(copy).restart_gate.as_ref() != Some(&gate) {
            self.change_resource(copy, |copy| copy.restart_gate = Some(gate));
        }
        verdict
    }

    pub(crate) fn restart_gate_timer_expired(&mut self, copy: ResourceId) {
        self.change_resource(copy, |copy| copy.restart_gate.iter_mut().for_each(|gate| gate.due = None));
    }
}

impl ResourceRuntime {
    pub fn restart_gate_due(&self) -> Option<ClusterTime> {
        self.restart_gate.as_ref()?.due
    }
}

impl State {
    /// The checks that matter are those of the groups that use the copies.
    fn new_restart_gate(&self, template: GroupId, node: NodeId) -> Box<HealthGate> {
        let checks = self.passing_checks(node, self.config.template_dependents(template).into_iter().chain([template]));
        Box::new(HealthGate { started: self.time, checks, ..HealthGate::default() })
    }

    /// Returns whether the resource stays offline, because its copy has come to rest without what it depends on.
    fn has_lost_its_providers(&self, id: ResourceId) -> bool {
        let config = self.config.resource(id);
        let copy = self.group(config.group);
        self.supports(Feature::AbandonedWork)
            && copy.state != GroupState::Pending
            && !copy.has_deferred_steps
            && !config.dependencies.satisfied(|provider| self.resource(*provider).state == ResourceState::Online)
    }

    /// Returns whether the resource, the rest of its copy and the groups that depend on copies have come to rest.
    fn is_restart_over(&self, template: GroupId, id: ResourceId) -> bool {
        let copy = self.config.resource(id).group;
        // The stored state is the one after reconciliation, which starts the next resource.
        let is_busy =
            |group: GroupId| self.group(group).state == GroupState::Pending || self.group(group).moving.is_some();
        let mut groups = self.config.template_dependents(template).into_iter().chain([copy]);
        let is_catching_up =
            self.config.resource(id).copy_of.is_some_and(|original| self.has_joining_replica(original));
        self.stays_online(id)
            && !is_catching_up
            && !groups.any(|group| !self.config.is_template(group) && is_busy(group))
    }
}
