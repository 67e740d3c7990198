//! The forming of a cluster, and the requests of clients.

use super::OldRules;
use crate::admin::cluster::form::write_security_level;
use crate::admin::cluster::upgrade::UpgradePath;
use crate::admin::resources::built_in_types::write_built_in_types;
use crate::apply::Apply;
use crate::command::{ClusterCommand, Command, Form, GroupCommand, NodeCommand, ResourceCommand, Transaction};
use crate::history::is_batch_on_class;
use crate::outcome::Reply;
use api::history::changed_objects;
use api::migration::collisions;
use api::record::changes_a_record;
use model::flags::{DrainFlags, OfflineResourceFlags};
use model::group_type::SHARED_VOLUME;
use model::message::MessageKind;
use model::{ObjectKind, Refused, ResourceState, Win32Code, message};
use std::sync::Arc;

/// Settings whose names did not block an upgrade. Application data of these names took on the new meaning.
const UNRESERVED: &str =
    "ForbiddenNodes Freezable FreezeTimeout HookTimeout HookUser MaintenanceMode RetryBackoff WitnessLatency";

impl Apply<'_> {
    pub(super) fn old_form(&mut self, form: &Form) -> Result<Reply, Refused> {
        let rules = OldRules::at(form.version.level);
        self.form_with(form, |draft| {
            if !rules.no_security_level {
                write_security_level(draft)?;
            }
            write_built_in_types(draft, |name| rules.knows_type(name))
        })
    }

    /// The counterpart of [`Apply::apply_with_history`].
    pub(super) fn old_request(&mut self, command: &Command) -> Result<Reply, Refused> {
        let rules = self.rules();
        let is_https_change = !rules.no_https_history && api::https::changes_settings(command);
        let may_change_records = !rules.no_records && (is_batch_on_class(command) || changes_a_record(command));
        if rules.no_history || !(command.is_configuration() || may_change_records || is_https_change) {
            return self.old_command(command);
        }
        let before = self.state.clone();
        let reply = self.old_command(command)?;
        let after = self.state.hive_after_deletions(&before);
        let mut changed = changed_objects(&before.hive, &after);
        if !rules.no_records {
            self.check_and_add_records(&before, &after, &mut changed)?;
        }
        if is_https_change {
            changed.extend(api::https::changed_settings(&before.hive, &after));
        }
        self.push_history(changed);
        Ok(reply)
    }

    fn old_command(&mut self, command: &Command) -> Result<Reply, Refused> {
        let rules = self.rules();
        match command {
            Command::Node(NodeCommand::SetProperties { node, scope, changes }) if rules.fixed_node_address => {
                return self.set_properties(self.state.resolve_object(ObjectKind::Node, node)?, *scope, changes);
            }
            Command::Node(NodeCommand::Drain { node, target, flags }) if rules.drains_needed_replicas => {
                let node = self.state.resolve_node(node)?;
                let target = target.as_deref().map(|target| self.state.resolve_node(target)).transpose()?;
                let flags = DrainFlags::from_bits(*flags)?;
                self.state.check_drain(node, target)?;
                return Ok(self.pause_and_drain(node, target, flags));
            }
            Command::Group(GroupCommand::Create { name, group_type: SHARED_VOLUME, .. }) if rules.no_volume_groups => {
                model::name::check_group_name(name)?;
                let message = message!(GroupTypeIsReserved { group_type: SHARED_VOLUME });
                return Err(Refused::new(Win32Code::ERROR_INVALID_PARAMETER, message));
            }
            Command::Resource(ResourceCommand::Offline { resource, flags }) => {
                self.check_old_offline(resource, *flags)?
            }
            Command::Cluster(ClusterCommand::Upgrade { action }) if rules.reserved_names_block_upgrade => {
                self.check_names_are_free(*action)?;
            }
            Command::Transaction(transaction) if rules.no_records => self.check_has_no_records(transaction)?,
            _ => {}
        }
        let result = self.apply_client_command(command);
        if rules.no_pending_restarts {
            for id in &self.to_restart {
                self.state
                    .runtime
                    .resources
                    .get_mut(id)
                    .into_iter()
                    .for_each(|it| Arc::make_mut(it).needs_restart = false);
            }
        }
        result.map_err(|refused| match refused.message.id() {
            MessageKind::DependsOnItself { .. } if rules.self_dependency_is_invalid => {
                Refused { code: Win32Code::ERROR_INVALID_PARAMETER, ..refused }
            }
            _ => refused,
        })
    }

    fn check_old_offline(&mut self, resource: &str, flags: u32) -> Result<(), Refused> {
        let (id, flags) = (self.available_resource(resource)?, OfflineResourceFlags::from_bits(flags)?);
        if self.rules().start_cannot_be_ended {
            self.state.check_resource_idle(id)?;
        }
        if self.rules().failed_stays_failed && self.state.runtime.resources[&id].state == ResourceState::Failed {
            self.demand_offline(id, flags)?;
            let message = message!(ResourceHasFailed { resource: self.state.config.resource(id).name });
            return Err(Refused::new(Win32Code::ERROR_RESOURCE_FAILED, message));
        }
        Ok(())
    }

    fn check_names_are_free(&self, action: u32) -> Result<(), Refused> {
        let (UpgradePath::NextLevel(version), _) = self.check_upgrade(action)? else { return Ok(()) };
        let mut taken = collisions(&self.state.hive, version.level).into_iter();
        match taken.find(|it| UNRESERVED.split(' ').all(|name| name != it.name)) {
            Some(taken) => {
                let message = message!(NameIsReservedAtLevel { what: taken.path(), version });
                Err(Refused::new(Win32Code::ERROR_ALREADY_EXISTS, message))
            }
            None => Ok(()),
        }
    }

    fn check_has_no_records(&self, Transaction { steps, seen }: &Transaction) -> Result<(), Refused> {
        // A newer change is the reason that today's rule gives first.
        let is_outdated = seen.is_some_and(|seen| seen < self.state.history.latest());
        if is_outdated || steps.iter().all(Command::is_step) {
            return Ok(());
        }
        Err(Refused::new(Win32Code::ERROR_INVALID_PARAMETER, message!(IsNoStep)))
    }
}
