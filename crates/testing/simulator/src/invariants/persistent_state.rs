//! Policies 2.8 to 2.15 and 8.1: after convergence, every resource last requested online runs if it can, and no
//! resource last requested offline runs.
//!
//! The desired state comes from the applied requests, not from the state machine's interpretation of them. The actual
//! state comes from the simulated applications.

use super::{Invariant, InvariantError, may_run, running};
use crate::fact::{Fact, Scene};
use cluster_state::State;
use cluster_state::command::{Command, GroupCommand, LogCommand, ResourceCommand};
use model::flags::{OfflineResourceFlags, OnlineResourceFlags};
use model::{ResourceId, Win32Code};
use std::collections::{BTreeMap, BTreeSet};

#[derive(Default)]
pub(super) struct PersistentState {
    /// The requested state of each resource, initially offline. `None` after a request that did not update the
    /// persistent state: either state is then valid, depending on whether the group has changed its owner since.
    requested_online: BTreeMap<ResourceId, Option<bool>>,
    /// Ids of applied requests. A retry gets a response but is not executed again.
    applied_requests: BTreeSet<u128>,
}

impl PersistentState {
    fn record_request(&mut self, before: &State, command: &LogCommand) {
        let LogCommand::Client(command) = command else { return };
        match command {
            Command::Group(GroupCommand::Online { group, .. }) => {
                self.request_group(before, group, true);
                self.allow_providers(before, group);
            }
            Command::Group(GroupCommand::Offline { group, .. } | GroupCommand::Delete { group, force: true, .. }) => {
                self.request_group(before, group, false);
            }
            Command::Resource(ResourceCommand::Create { id, .. }) => {
                self.requested_online.insert(*id, Some(false));
            }
            Command::Resource(ResourceCommand::Online { resource, flags }) => {
                let is_persistent = flags & OnlineResourceFlags::DO_NOT_UPDATE_PERSISTENT_STATE.bits() == 0;
                if let Ok(id) = before.resolve_resource(resource) {
                    self.request_with_providers(before, id, is_persistent.then_some(true));
                }
            }
            Command::Resource(ResourceCommand::Offline { resource, flags }) => {
                let is_persistent = flags & OfflineResourceFlags::DO_NOT_UPDATE_PERSISTENT_STATE.bits() == 0;
                if let Ok(id) = before.resolve_resource(resource) {
                    self.request(before, id, is_persistent.then_some(false));
                }
            }
            _ => {}
        }
    }

    fn request(&mut self, before: &State, resource: ResourceId, online: Option<bool>) {
        self.requested_online.extend(before.config().with_copies(resource).into_iter().map(|id| (id, online)));
    }

    fn request_group(&mut self, before: &State, group: &str, online: bool) {
        let Ok(id) = before.resolve_group(group) else { return };
        for resource in before.config().groups.get(&id).into_iter().flat_map(|group| &group.resources) {
            self.request(before, *resource, Some(online));
        }
    }

    /// The request starts those that the group would wait for, unless they refuse (policies 11.28).
    fn allow_providers(&mut self, before: &State, group: &str) {
        let config = before.config();
        let (mut open, mut seen) = (Vec::from_iter(before.resolve_group(group).ok()), BTreeSet::new());
        while let Some(id) = open.pop() {
            let group = &config.groups[&id];
            let of_its_set = config.set_of(id).into_iter().flat_map(|set| &config.group_sets[&set].depends_on);
            let in_sets = group.depends_on_set.iter().chain(of_its_set).flat_map(|set| &config.group_sets[set].groups);
            for provider in group.depends_on.iter().chain(in_sets).filter(|id| seen.insert(**id)) {
                for id in config.groups[provider].resources.iter().flat_map(|id| config.with_copies(*id)) {
                    self.requested_online.entry(id).and_modify(|online| *online = online.filter(|online| *online));
                }
                open.push(*provider);
            }
        }
    }

    fn request_with_providers(&mut self, before: &State, resource: ResourceId, requested: Option<bool>) {
        let mut open = vec![resource];
        let mut seen = BTreeSet::new();
        while let Some(id) = open.pop() {
            if seen.insert(id) {
                self.request(before, id, requested);
                let config = before.config().resources.get(&id);
                open.extend(config.into_iter().flat_map(|config| config.dependencies.providers()));
            }
        }
    }

    fn compare(&self, scene: &Scene<'_>, state: &State) -> Result<(), InvariantError> {
        let running: BTreeSet<ResourceId> = running(scene).map(|(_, _, id, _)| *id).collect();
        for id in &running {
            let Some(resource) = state.config().resources.get(id) else {
                return Err(InvariantError(format!("{id:?} runs, and was deleted")));
            };
            if !resource.core && self.requested_online.get(id) == Some(&Some(false)) {
                return Err(InvariantError(format!("\"{}\" runs, and was asked to be offline", resource.name)));
            }
        }
        for resource in state.config().resources.values().filter(|resource| !resource.core) {
            let requested = self.requested_online.get(&resource.id) == Some(&Some(true));
            if requested && !running.contains(&resource.id) && may_run(state, resource.id) {
                return Err(InvariantError(format!("\"{}\" was asked to be online and does not run", resource.name)));
            }
        }
        Ok(())
    }
}

impl Invariant for PersistentState {
    fn name(&self) -> &'static str {
        "persistent_state"
    }

    fn observe(&mut self, scene: &Scene<'_>, fact: &Fact<'_>) -> Result<(), InvariantError> {
        match fact {
            Fact::TookEffect { entry, outcome, before, .. } => {
                let is_retry = entry.request.is_some_and(|request| !self.applied_requests.insert(request.0));
                let is_accepted = match &outcome.reply {
                    Some(Ok(_)) => true,
                    // The persistent state of a failed resource is written before this refusal.
                    Some(Err(refusal)) => refusal.code == Win32Code::ERROR_RESOURCE_FAILED,
                    None => false,
                };
                if is_accepted && !is_retry {
                    self.record_request(before, &entry.command);
                }
                Ok(())
            }
            Fact::Converged { state } => self.compare(scene, state),
            _ => Ok(()),
        }
    }
}
