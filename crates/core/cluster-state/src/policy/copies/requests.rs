//! Applies requests for a template, or for one of its resources, to all copies (policies 33.4).

use crate::apply::Apply;
use crate::next_command::group_command;
use crate::outcome::{Level, Reply};
use crate::policy::events::{name_of_group, name_of_resource};
use crate::policy::resources::dependency_order::is_active;
use crate::state::State;
use api::keys::Object;
use model::flags::OfflineResourceFlags;
use model::{GroupId, Refused, ResourceId, ResourceState, Win32Code, message};

impl Apply<'_> {
    pub(crate) fn request_template(&mut self, template: GroupId, online: bool) -> Reply {
        let group = name_of_group(self.state, template);
        let request = if online { message!(RequestOnline { group }) } else { message!(RequestOffline { group }) };
        self.record_group(Level::Information, template, "", request, Vec::new());
        self.write_group_persistent(template, online);
        // Also if the template has not changed, because a single copy may have.
        self.propagate_persistent_state(&Object::Group(template));
        let resources = self.state.resources_of(template).to_vec();
        self.request_copies(&resources, online)
    }

    pub(crate) fn online_copies(&mut self, resource: ResourceId) -> Reply {
        let request = message!(RequestResourceOnline { resource: name_of_resource(self.state, resource) });
        self.record_resource(Level::Information, resource, "", request, Vec::new());
        self.request_copies(&Vec::from_iter(self.state.with_providers(resource)), true)
    }

    pub(crate) fn offline_copies(
        &mut self,
        resource: ResourceId,
        flags: OfflineResourceFlags,
    ) -> Result<Reply, Refused> {
        let copies = Vec::from_iter(self.state.config.copies_of_resource(resource).map(|(_, copy)| copy));
        if !flags.has(OfflineResourceFlags::IGNORE_RESOURCE_STATUS) {
            self.state.check_none_locked(copies.iter().flat_map(|copy| self.state.with_dependents(*copy)))?;
        }
        let request = message!(RequestResourceOffline { resource: name_of_resource(self.state, resource) });
        self.record_resource(Level::Information, resource, "", request, Vec::new());
        let force = flags.has(OfflineResourceFlags::FORCE_WITH_TERMINATION);
        for copy in copies {
            self.change_resource(copy, |copy| copy.force_stop = force && is_active(copy.state));
        }
        Ok(self.request_copies(&[resource], false))
    }

    fn request_copies(&mut self, originals: &[ResourceId], online: bool) -> Reply {
        let mut is_done = true;
        for id in Vec::from_iter(originals.iter().flat_map(|original| self.state.config.with_copies(*original))) {
            self.write_resource_persistent(id, Some(online));
            if online {
                self.unblock_start(id);
                is_done &= self.state.resource(id).state == ResourceState::Online || !self.state.desired_online(id);
            } else {
                self.reset_for_offline(id);
                is_done &= !self.state.may_be_running(id);
            }
        }
        if is_done { Reply::Done } else { Reply::Pending }
    }
}

impl State {
    /// Refuses a request that makes no sense for a template.
    pub(crate) fn check_runs_itself(&self, group: GroupId) -> Result<(), Refused> {
        if !self.config.is_template(group) {
            return Ok(());
        }
        let name = &self.config.group(group).name;
        Err(Refused::new(Win32Code::ERROR_NOT_SUPPORTED, message!(TemplateDoesNotRun { name }))
            .next(group_command("show", name)))
    }

    pub(crate) fn check_not_on_standby(&self, copy: GroupId) -> Result<(), Refused> {
        if !self.is_on_standby(copy) {
            return Ok(());
        }
        let message = message!(CopyIsOnStandby { group: name_of_group(self, copy), why: self.standby_reason(copy) });
        Err(Refused::new(Win32Code::ERROR_INVALID_STATE, message).next("quorate group list"))
    }
}
