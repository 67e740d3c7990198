//! Stores what a resource type reports about an online resource: a status text, and problems that do not take it
//! offline. For a resource that is not online, only its read-only properties and the reason why it cannot be stopped.

use crate::apply::Apply;
use crate::command::Description;
use crate::next_command::resource_command;
use crate::outcome::{Level, Reply};
use crate::policy::events::{name_of_node, name_of_resource};
use crate::runtime::Hold;
use crate::state::State;
use model::release::STOP_FAILED;
use model::{Incarnation, Message, NodeId, Refused, ResourceId, ResourceState, message};
use resource_schema::Leftover;
use resource_schema::storage_in_use::KEEP_STATUS;

impl Apply<'_> {
    /// Applies a description. Ignores one from another incarnation or attempt.
    pub(crate) fn apply_description(
        &mut self,
        node: NodeId,
        incarnation: Incarnation,
        description: &Description,
    ) -> Result<Reply, Refused> {
        if !self.state.is_current_description(node, incarnation, description) {
            return Ok(Reply::Done);
        }
        let id = description.resource;
        if description.code == KEEP_STATUS {
            let leftover = self.state.leftover(id);
            self.write_read_only_properties(id, &description.properties);
            // The host has found that the resource leaves something, and waits for an attempt that is started as such.
            let is_starting = self.state.resource(id).state == ResourceState::OnlinePending;
            if is_starting && leftover == Leftover::Nothing && self.state.leftover(id) != leftover {
                self.change_resource(id, |resource| resource.hold = Some(Hold::Restarting));
            }
            return Ok(Reply::Done);
        }
        self.describe_resource(node, description)
    }

    pub(crate) fn describe_resource(&mut self, node: NodeId, description: &Description) -> Result<Reply, Refused> {
        let id = description.resource;
        self.write_read_only_properties(id, &description.properties);
        if !matches!(self.state.resource(id).state, ResourceState::Online | ResourceState::OnlinePending) {
            self.record_stop_failure(node, description);
            return Ok(Reply::Done);
        }
        let text = Message::from_text(&description.text);
        let (before, shown) = (self.state.resource(id).status_code, (!text.is_empty()).then(|| text.clone()));
        self.change_resource(id, |resource| {
            resource.status_code = description.code;
            resource.status_text = shown;
        });
        if before != description.code {
            let level = if description.code == 0 { Level::Information } else { Level::Warning };
            let (resource, node) = (name_of_resource(self.state, id), name_of_node(self.state, node));
            let text = message!(ResourceSays { resource, node, text: text.without_full_stop() });
            self.record_resource(level, id, "policies 28.2", text, Vec::new());
            self.watch_carrier(self.state.config.resource(id).group);
        }
        Ok(Reply::Done)
    }

    /// Records that a stop cuts the run of a task short, so that plans show it too (policies 12.44).
    pub(crate) fn record_interrupted_task(&mut self, id: ResourceId) {
        if self.state.is_task_running(id) {
            let how = message!(TaskGetsStopSignal);
            let text = message!(TaskIsInterrupted { resource: name_of_resource(self.state, id), how });
            self.record_resource(Level::Warning, id, "policies 12.44", text, Vec::new());
        }
    }

    /// Stores why `terminate` has failed. Only the first failure is an event (policies 3.10).
    fn record_stop_failure(&mut self, node: NodeId, description: &Description) {
        let (id, runtime) = (description.resource, self.state.resource(description.resource));
        if description.code != STOP_FAILED.number() || !runtime.may_be_running {
            return;
        }
        let (is_first, why) = (runtime.stop_failure.is_none(), description.text.trim_end_matches('.').to_owned());
        self.change_resource(id, |resource| resource.stop_failure = Some(why.clone()));
        if is_first {
            let (resource, node) = (name_of_resource(self.state, id), name_of_node(self.state, node));
            let next = resource_command("confirm-stopped", &resource);
            let text = message!(ResourceCannotBeStopped { resource, node, why, next });
            self.record_resource(Level::Error, id, "policies 3.10", text, Vec::new());
        }
    }
}

impl State {
    pub(crate) fn is_current_description(
        &self,
        node: NodeId,
        incarnation: Incarnation,
        description: &Description,
    ) -> bool {
        let Some(config) = self.config.resources.get(&description.resource) else { return false };
        let resource = self.resource(description.resource);
        let is_owner = self.group(config.group).owner == node && self.active_incarnation(node) == Some(incarnation);
        is_owner && resource.attempt == description.attempt
    }
}
