//! Shows the states of all copies as the state of their template (policies 33.10), so that clients can wait for a
//! template and watch it like any other group. Nothing of a template ever counts as running.

use crate::apply::Apply;
use crate::config::GroupKind;
use crate::policy::events::name_of_node;
use crate::policy::groups::waiting::WaitReason;
use crate::state::State;
use model::{GroupId, GroupState, Message, NodeId, ResourceId, ResourceState, message};

impl Apply<'_> {
    pub(super) fn summarize_copies(&mut self, template: GroupId) {
        for id in self.state.resources_of(template).to_vec() {
            let (state, text) = (self.state.summary_state(id), Some(self.state.summary_text(id)));
            let shown = self.state.resource(id);
            if (shown.state, &shown.status_text) != (state, &text) {
                self.change_resource(id, |resource| (resource.state, resource.status_text) = (state, text));
            }
        }
        // The owner means nothing, but programs expect that of an online group to be up.
        let is_available = |node: &NodeId| self.state.unsuitable(template, *node).is_none();
        if !is_available(&self.state.group(template).owner)
            && let Some(node) = self.state.config.nodes.keys().copied().find(is_available)
        {
            self.change_owner(template, node, false, None);
        }
        let (state, shown) = (self.state.group_state(template), self.state.group(template));
        // The group may have been drained or parked before it became a template.
        if shown.state != state || shown.parked || shown.failback.is_some() || shown.drained_from.is_some() {
            self.change_group(template, |it| {
                (it.state, it.parked, it.failback, it.drained_from) = (state, false, None, None)
            });
        }
        self.refresh_provider_status(template);
    }
}

impl State {
    fn summary_state(&self, original: ResourceId) -> ResourceState {
        let is_deferred = |id| self.group(self.config.resource(id).group).has_deferred_steps;
        let effective = |(_, id): (NodeId, ResourceId)| match self.resource(id) {
            copy if !self.desired_online(id) && copy.may_be_running => ResourceState::OfflinePending,
            _ if !self.desired_online(id) => ResourceState::Offline,
            copy if copy.rolling_restart.is_some() => ResourceState::OnlinePending,
            copy if copy.state == ResourceState::Offline && is_deferred(id) => ResourceState::OnlinePending,
            copy => copy.state,
        };
        let states = Vec::from_iter(self.config.copies_of_resource(original).map(effective));
        let precedence =
            [ResourceState::Failed, ResourceState::OnlinePending, ResourceState::Online, ResourceState::OfflinePending];
        precedence.into_iter().find(|state| states.contains(state)).unwrap_or(ResourceState::Offline)
    }

    fn summary_text(&self, original: ResourceId) -> Message {
        let copies =
            Vec::from_iter(self.config.copies_of_resource(original).map(|(node, id)| (node, self.resource(id))));
        let online = copies.iter().filter(|(_, copy)| copy.state == ResourceState::Online).count();
        let all = self.wanted_copies(self.config.resource(original).group);
        let counts = message!(CopiesAreOnline { online, all });
        match copies.iter().find(|(_, copy)| copy.state == ResourceState::Failed) {
            Some((node, copy)) => {
                let why = copy.status_text.clone().unwrap_or_else(|| message!(ItFailed));
                message!(AndCopyHasFailed { copies: counts, node: name_of_node(self, *node), why })
            }
            None => counts,
        }
    }

    /// Returns how many copies run when nothing is wrong.
    pub fn wanted_copies(&self, template: GroupId) -> usize {
        match self.config.kind(template) {
            GroupKind::Template { count: Some(count) } => count as usize,
            _ => self.config.copies_of(template).count(),
        }
    }

    /// Returns why a template that should be online has no copy that runs.
    pub(crate) fn template_waiting(&self, template: GroupId) -> Option<WaitReason> {
        let copies = || self.config.copies_of(template).map(|(_, copy)| copy);
        if self.top_level_state(template) != GroupState::Offline {
            return None;
        }
        let has_no_node = self.group_desired_online(template) && copies().all(|copy| self.is_on_standby(copy));
        copies().find_map(|copy| self.waiting(copy)).or(has_no_node.then_some(WaitReason::Parked))
    }
}
