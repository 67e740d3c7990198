//! Leaves out of events and of the runtime state what an old level did not store.

use super::OldRules;
use crate::admin::cluster::health_faults;
use crate::outcome::Event;
use crate::runtime::{Durations, GroupRuntime, NodeRuntime, ResourceRuntime};
use crate::state::State;
use model::message::{MessageArg, MessageKind};
use model::{ResourceState, message};

impl State {
    /// Returns the event as its level recorded it, or `None` if it recorded none.
    pub(crate) fn event_in_old_logs(&self, mut event: Event) -> Option<Event> {
        let rules = self.config.old_logs;
        match event.text.id() {
            MessageKind::ResourceWasKilled { .. } if rules.no_kill_event => return None,
            MessageKind::MachineCannotResume { .. } if rules.no_discard_event => return None,
            MessageKind::DrainedToUnfitNode { .. } | MessageKind::TaskIsInterrupted { .. }
                if rules.no_drain_warnings =>
            {
                return None;
            }
            MessageKind::TaskIsInterrupted { resource, .. } if self.has_host_that_kills(&event.subject.id) => {
                let how = MessageArg::Nested(message!(OldHostKillsTask));
                event.text = MessageKind::TaskIsInterrupted { resource: resource.clone(), how }.into();
            }
            MessageKind::NodeWasEvicted { node, .. } if rules.forgets_owner_positions => {
                event.text = MessageKind::NodeWasEvicted { node: node.clone(), places: MessageArg::Nothing }.into();
            }
            MessageKind::ResourceIsRestarted { threshold: MessageArg::Nested(_), .. } if rules.threshold_as_number => {
                let mut text = event.text.id().clone();
                if let MessageKind::ResourceIsRestarted { threshold, .. } = &mut text {
                    *threshold = MessageArg::Number(u32::MAX.into());
                }
                event.text = text.into();
            }
            _ => {}
        }
        if rules.health_fault_label && event.rule == health_faults::RULE {
            event.rule = "functions/crypto-health-worker".into();
        }
        if rules.plain_text {
            event.text = event.text.to_plain_text();
            event.refused.iter_mut().for_each(|(_, reason)| *reason = reason.to_plain_text());
        }
        Some(event)
    }

    fn has_host_that_kills(&self, task: &str) -> bool {
        let owner = || {
            Some(
                self.runtime
                    .groups
                    .get(&self.config.resources.get(&task.parse::<model::ResourceId>().ok()?)?.group)?
                    .owner,
            )
        };
        owner().and_then(|owner| self.host_of(owner)).is_some_and(|host| self.config.old_logs.kills_tasks(host))
    }
}

impl OldRules {
    pub(crate) fn restrict_resource(&self, resource: &mut ResourceRuntime) {
        if self.plain_text {
            resource.status_text = resource.status_text.as_ref().map(model::Message::to_plain_text);
        }
        if self.no_durations {
            resource.durations = Durations::default();
        }
        if self.terminates_at_once && resource.state == ResourceState::Failed && resource.may_be_running {
            resource.terminating = true;
        }
        if self.forgets_health_in_maintenance {
            resource.is_unhealthy = false;
        }
        if self.no_terminate_limits {
            resource.awaited_terminate_ms = 0;
        }
        if self.no_restart_gate {
            resource.restart_gate = None;
        }
    }

    pub(crate) fn restrict_group(&self, group: &mut GroupRuntime) {
        if self.forgets_failures {
            group.failed_on.clear();
        }
        if self.no_fault_history {
            group.left_after_fault.clear();
        }
        if self.no_frozen_predecessors {
            group.frozen_on = None;
        }
    }

    pub(crate) fn restrict_node(&self, node: &mut NodeRuntime) {
        if self.forgets_removed_incarnations {
            node.removed = None;
        }
        if self.no_stop_confirmation {
            node.removed_at_index = 0;
        }
    }
}
