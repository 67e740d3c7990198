//! Maintenance mode: a resource's health checks are ignored while an administrator works on it.
//!
//! The mode is available for every resource, not only for storage. It is part of the configuration, so it survives
//! restarts and failovers until it is cleared. The resource host keeps an unhealthy resource running. One that exits
//! still becomes Failed, but is not recovered until the mode is cleared.

use super::failures::{ObservedFailure, RecoveryMode};
use crate::apply::Apply;
use crate::command::ResourceReport;
use crate::config::ResourceConfig;
use crate::next_command::resource_command;
use crate::notifications::resource_flag;
use crate::outcome::{Level, Reply};
use crate::policy::events::{name_of_node, name_of_resource};
use crate::runtime::Recovery;
use crate::state::State;
use model::Message;
use model::{Refused, ResourceId, ResourceState, message};

impl Apply<'_> {
    /// Turns maintenance mode on or off.
    pub(crate) fn set_maintenance(&mut self, id: ResourceId, on: bool) -> Result<Reply, Refused> {
        for (_, copy) in Vec::from_iter(self.state.config.copies_of_resource(id)) {
            self.set_maintenance(copy, on)?;
        }
        if self.state.config.resource(id).in_maintenance != on {
            self.change_maintenance(id, on);
        }
        if !on {
            self.end_maintenance_waits(Some(id));
        }
        Ok(Reply::Done)
    }

    fn change_maintenance(&mut self, id: ResourceId, on: bool) {
        self.write_maintenance(id, on);
        // Touch the resource, so that its node notifies the resource host.
        self.change_resource(id, |_| {});
        // In WSFC, MaintenanceMode is a private property, and the notification does not include its value.
        self.announce_resource(id, resource_flag::PRIVATE_PROPERTY, Vec::new());
        if self.state.is_shared_volume(id) {
            self.announce_volume_state(id);
        }
        let name = name_of_resource(self.state, id);
        let text = match on {
            true => {
                let end = format!("{} off", resource_command("maintenance", &name));
                message!(MaintenanceBegins { resource: name, end })
            }
            false => message!(MaintenanceEnds { resource: name }),
        };
        let rule = if on { "policies 4.12" } else { "policies 4.15" };
        self.record_resource(Level::Information, id, rule, text, Vec::new());
        if !on {
            self.run_deferred_recovery(id);
        }
    }

    /// Tells every resource host that the cluster's maintenance mode has changed (policies 4.16).
    pub(crate) fn cluster_maintenance_changed(&mut self) {
        for id in self.state.runtime.resources.keys().copied().collect::<Vec<_>>() {
            self.change_resource(id, |_| {});
            self.run_deferred_recovery(id);
        }
        self.end_maintenance_waits(None);
    }

    /// Runs the recovery that was deferred during maintenance mode, if any.
    fn run_deferred_recovery(&mut self, id: ResourceId) {
        if !self.state.ignores_failures(id) {
            self.change_resource(id, |resource| resource.is_unhealthy = false);
            let group = self.state.config.resource(id).group;
            self.watch_carrier(group);
            if self.state.config.has_current_policies() {
                // Their failback may have waited.
                self.dirty.extend(self.state.companions(group));
            }
        }
        let resource = self.state.resource(id);
        if resource.recovery != Recovery::AfterMaintenance || self.state.ignores_failures(id) {
            return;
        }
        let failure = ObservedFailure {
            gone: !resource.may_be_running,
            code: resource.status_code,
            message: resource.status_text.clone().unwrap_or_else(|| Message::from_text("")),
        };
        let failed = resource.state == ResourceState::Failed;
        self.change_resource(id, |resource| resource.recovery = Recovery::Free);
        if failed {
            self.recover(id, &failure, RecoveryMode::Usual);
            self.hasten_retry(id);
        }
    }

    /// Defers the recovery of a failed resource until maintenance mode ends.
    pub(crate) fn defer_recovery(&mut self, config: &ResourceConfig, what: &Message) {
        self.change_resource(config.id, |resource| resource.recovery = Recovery::AfterMaintenance);
        let end = self.state.end_maintenance_command(config.id);
        let text = message!(FailedInMaintenance { what, end });
        self.record_resource(Level::Warning, config.id, "policies 4.13", text, Vec::new());
        self.mark_dependents_blocked(config);
    }

    /// Records a health change; the host reports the first failed check and the first good one after it. If the mode
    /// has been cleared meanwhile, the next poll decides.
    pub(crate) fn health_changed(&mut self, report: &ResourceReport, good: bool) {
        let id = report.resource;
        let config = self.state.config.resource(id);
        if !self.state.ignores_failures(id) || self.state.resource(id).state != ResourceState::Online {
            return;
        }
        let (name, node) = (&config.name, name_of_node(self.state, self.state.group(config.group).owner));
        let (level, text) = match good {
            true => (Level::Information, message!(HealthyAgain { resource: name, node })),
            false => {
                let reason = match report.message.trim_end_matches('.') {
                    "" => String::new(),
                    reason => format!(": {reason}"),
                };
                let text = message!(UnhealthyInMaintenance { resource: name, node, reason });
                (Level::Warning, text)
            }
        };
        self.change_resource(id, |resource| resource.is_unhealthy = !good);
        self.record_resource(level, id, "policies 4.11", text, Vec::new());
    }
}

impl State {
    /// Returns whether the resource, or the whole cluster, is in maintenance mode.
    pub(crate) fn ignores_failures(&self, id: ResourceId) -> bool {
        self.config.cluster.in_maintenance || self.config.resource(id).in_maintenance
    }

    pub(crate) fn end_maintenance_command(&self, id: ResourceId) -> String {
        match self.config.cluster.in_maintenance {
            true => "quorate cluster maintenance off".into(),
            false => format!("{} off", resource_command("maintenance", &self.config.resource(id).name)),
        }
    }
}
