//! Validates what a request has done to replicated resources and their roles (policies 34.7).

use crate::next_command::resource_command;
use crate::state::State;
use model::{Refused, ResourceId, Win32Code, message};
use resource_schema::ocf::PROMOTED_MAX;

impl State {
    pub(super) fn check_replicas(&self, before: &State) -> Result<(), Refused> {
        for original in self.replicated_resources() {
            let config = self.config.resource(original);
            let replicated = self.resources_of(config.group).iter().filter(|id| self.replication(**id).is_some());
            if replicated.count() > 1
                || self.primary_roles(original).count() > 1
                || self.private_count(original, PROMOTED_MAX) > Some(1)
            {
                let message = message!(OnlyOnePrimary { group: self.config.group(config.group).name });
                return Err(Refused::new(Win32Code::ERROR_NOT_SUPPORTED, message).next("quorate resource list"));
            }
        }
        for original in self.replicated_resources().chain(before.replicated_resources()) {
            if !self.config.resources.contains_key(&original) || !before.config.resources.contains_key(&original) {
                continue;
            }
            if self.replication(original).is_some() != before.replication(original).is_some() {
                before.check_offline_for_roles(original)?;
            }
            // A role that lost its copies would be released while one of them is still promoted.
            let (old, new) = (before.primary_roles(original).next(), self.primary_roles(original).next());
            [old, new]
                .into_iter()
                .flatten()
                .filter(|_| old != new)
                .try_for_each(|role| before.check_offline_for_roles(role))?;
        }
        Ok(())
    }

    fn check_offline_for_roles(&self, id: ResourceId) -> Result<(), Refused> {
        if !self.config.with_copies(id).into_iter().any(|id| self.may_be_running(id)) {
            return Ok(());
        }
        let name = &self.config.resource(id).name;
        Err(Refused::new(Win32Code::ERROR_RESOURCE_ONLINE, message!(RolesChangeWhileOffline { name }))
            .next(resource_command("offline", name)))
    }
}
