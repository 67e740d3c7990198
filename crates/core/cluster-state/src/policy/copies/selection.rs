//! Chooses the copies that run. The others are on standby (policies 33.5, 33.6).

use crate::apply::Apply;
use crate::config::GroupKind;
use crate::hash::StableHash;
use crate::outcome::Level;
use crate::policy::events::name_of_group;
use crate::runtime::Recovery;
use crate::state::State;
use model::{FaultDomainId, GroupId, Message, NodeId, NodeState, ResourceState, message};
use std::collections::BTreeSet;

impl Apply<'_> {
    pub(super) fn select_copies(&mut self, template: GroupId) {
        let selected = self.state.plan_copies(template);
        for (_, copy) in Vec::from_iter(self.state.config.copies_of(template)) {
            self.set_selected(copy, selected.contains(&copy));
        }
    }

    pub(super) fn set_selected(&mut self, copy: GroupId, is_selected: bool) {
        match (self.state.group(copy).standby, is_selected) {
            (true, true) => self.change_group(copy, |copy| copy.standby = false),
            (false, false) => self.put_on_standby(copy),
            _ => {}
        }
    }

    fn put_on_standby(&mut self, copy: GroupId) {
        if self.state.group_may_be_running(copy)
            && self.state.group_desired_online(copy)
            && !self.state.config.group(copy).deleting
        {
            let text = message!(CopyGoesOnStandby {
                group: name_of_group(self.state, copy),
                why: self.state.standby_reason(copy)
            });
            self.record_group(Level::Information, copy, "policies 33.5", text, Vec::new());
        }
        self.change_group(copy, |copy| copy.standby = true);
        for id in self.state.resources_of(copy).to_vec() {
            self.change_resource(id, |resource| resource.recovery = Recovery::Free);
            if self.state.is_resource_stopped(id) {
                self.end_failure(id);
            }
        }
    }
}

impl State {
    pub fn is_on_standby(&self, group: GroupId) -> bool {
        !self.config.copies.is_empty() && self.runtime.groups.get(&group).is_some_and(|group| group.standby)
    }

    pub(crate) fn may_have_copy(&self, template: GroupId, node: NodeId) -> bool {
        self.not_possible_owner(template, node).is_none()
    }

    /// Returns the clause after "because".
    pub(crate) fn standby_reason(&self, copy: GroupId) -> Message {
        let node = self.group(copy).owner;
        self.unsuitable(copy, node)
            .map_or_else(|| message!(EnoughCopiesRun), |obstacle| self.unsuitable_sentence(node, &obstacle))
    }

    fn plan_copies(&self, template: GroupId) -> BTreeSet<GroupId> {
        let config = self.config.group(template);
        let available =
            self.config.copies_of(template).filter(|(node, copy)| self.is_available(template, *node, *copy));
        let GroupKind::Template { count: Some(count) } = config.kind else {
            return available.map(|(_, copy)| copy).collect();
        };
        // A copy that was stopped or has failed for good keeps showing that, but another one takes its place.
        let (usable, unusable): (Vec<_>, Vec<_>) = available.partition(|(_, copy)| self.is_usable(*copy));
        let rank = |(node, copy): &(NodeId, GroupId)| {
            let required = self.config.required_templates(template);
            let lacks_provider =
                required.iter().any(|id| self.config.copy_on(*id, *node).is_none_or(|it| self.is_on_standby(it)));
            let preference = config.preferred_owners.iter().position(|preferred| preferred == node);
            let is_active = !self.group(*copy).standby && self.group(*copy).started && !self.has_fresh_budget(*copy);
            let spread = StableHash::new(&copy.0.0).finish();
            let need = (lacks_provider, !is_active, !self.has_running_dependents(template, *node));
            ((need, preference.unwrap_or(usize::MAX)), spread)
        };
        let mut ranked = Vec::from_iter(usable.into_iter().map(|it| (rank(&it), it.1, self.site_for_spread(it.0))));
        let mut chosen: Vec<(GroupId, Option<FaultDomainId>)> = Vec::new();
        while chosen.len() < count as usize {
            let in_site = |site| chosen.iter().filter(|(_, other)| *other == site).count();
            let best = (0..ranked.len()).min_by_key(|at| (ranked[*at].0.0, in_site(ranked[*at].2), ranked[*at].0.1));
            let Some((_, copy, site)) = best.map(|at| ranked.remove(at)) else { break };
            chosen.push((copy, site));
        }
        chosen.into_iter().map(|(copy, _)| copy).chain(unusable.into_iter().map(|(_, copy)| copy)).collect()
    }

    pub(crate) fn site_for_spread(&self, node: NodeId) -> Option<FaultDomainId> {
        self.roster_entry(node)?.site.filter(|_| self.has_site_rules())
    }

    pub(super) fn is_available(&self, template: GroupId, node: NodeId, copy: GroupId) -> bool {
        let runtime = &self.runtime.nodes[&node];
        match self.group(copy).standby {
            _ if self.config.group(copy).deleting || self.config.group(template).deleting => false,
            true => runtime.state == NodeState::Up && !runtime.stopping && runtime.drain.is_none(),
            false if runtime.state == NodeState::Down => self.waits_for_owner_until(copy).is_some(),
            // A primary on another stopping node may still need this standby, so the shutdown sets the order.
            false if self.is_going_offline(node) => true,
            // A drain may fail to move a group, which then still needs the copy.
            false if runtime.drain.is_some() || runtime.stopping => {
                self.has_running_dependents(template, node) || !runtime.stopping && self.hands_log_over(template, node)
            }
            false => true,
        }
    }

    fn is_usable(&self, copy: GroupId) -> bool {
        let has_given_up = |id| matches!(self.resource(id).recovery, Recovery::RetryAt(_) | Recovery::StayFailed);
        let resources = self.resources_of(copy).iter().copied();
        resources.clone().any(|id| self.is_requested_online(id)) && !resources.into_iter().any(has_given_up)
    }

    /// Returns whether the copy had failed for good, and has just got a fresh budget of restarts.
    fn has_fresh_budget(&self, copy: GroupId) -> bool {
        let mut resources = self.resources_of(copy).iter().map(|id| self.resource(*id));
        resources.any(|it| it.state == ResourceState::Failed && it.recovery == Recovery::Free && it.restarts.is_empty())
    }
}
