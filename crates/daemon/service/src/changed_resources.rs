//! Some changes of a resource count while it is online: parameters of some OCF agents, some properties of built-in types, and which files move with it.
//! Here the resource host of this node is told of them; it knows what the resource was started with, and what of that it can take.

use crate::api::ClientApi;
use crate::event::Event;
use ::api::keys::{self, Object};
use cluster_state::State;
use cluster_state::config::ResourceConfig;
use model::{Attempt, ResourceId, ResourceState, Version};
use resource_types::ocf::{AgentName, RELOAD_ACTION};
use std::collections::BTreeMap;
use std::time::Duration;
use tokio::time::sleep;

/// Between two looks at a state that changes.
const LOOK_AGAIN: Duration = Duration::from_millis(500);

/// The state that was looked at last, and the attempts that were online here then.
struct Told {
    state: State,
    online: BTreeMap<ResourceId, Attempt>,
}

/// As long as the service runs.
pub async fn watch(api: ClientApi) {
    let mut latest = api.router.latest.clone();
    let mut told: Option<Told> = None;
    loop {
        let state = &latest.get().state;
        if state.version() >= Version::SECOND {
            told = Some(tell(&api, state, told.as_ref()));
        }
        if !latest.changed().await {
            return;
        }
        sleep(LOOK_AGAIN).await;
    }
}

fn tell(api: &ClientApi, state: &State, told: Option<&Told>) -> Told {
    let is_online = |id| state.resource_runtime(id).is_some_and(|runtime| runtime.state == ResourceState::Online);
    // Before that the host may not have begun with the attempt.
    let here = state.wanted(api.me()).into_iter().filter(|wanted| is_online(wanted.resource));
    let online: BTreeMap<ResourceId, Attempt> = here.map(|wanted| (wanted.resource, wanted.attempt)).collect();
    let nothing_was_written = told.is_some_and(|told| {
        [keys::RESOURCES, keys::RESOURCE_TYPES].iter().all(|class| shares(&told.state, state, class))
    });
    for (id, attempt) in &online {
        let Some(config) = state.config().resources.get(id) else { continue };
        let before = told.filter(|told| told.online.get(id) == Some(attempt)).map(|told| &told.state);
        let is_as_before = before.is_some_and(|before| nothing_was_written || is_as_before(before, state, config));
        // One that has lost its last file is told so.
        let takes_any = || takes_changes(state, config) || before.is_some_and(|before| takes_changes(before, config));
        if !is_as_before
            && takes_any()
            && let Some(mut start) = state.start_of(*id)
        {
            // What is in the files the host has saved itself.
            start.checkpoints.iter_mut().for_each(|file| file.image = None);
            api.router.events.send(Event::Changed(Box::new(start)));
        }
    }
    Told { state: state.clone(), online }
}

/// Whether there is anything that its host can take while it is online.
fn takes_changes(state: &State, config: &ResourceConfig) -> bool {
    let type_takes_any = match resource_types::find(&config.type_name) {
        Some(known) => !known.taken_at_once.is_empty(),
        None => AgentName::is_one(&config.type_name) && state.private_sz(config.id, RELOAD_ACTION).is_some(),
    };
    type_takes_any || !state.checkpoint_paths(config.id).is_empty()
}

/// Nothing of the resource was written since, nor of its type and of what it depends on.
fn is_as_before(before: &State, now: &State, config: &ResourceConfig) -> bool {
    let own = [Object::Resource(config.id), Object::ResourceType(config.type_name.clone())];
    let providers = config.dependencies.providers().map(|id| Object::Resource(*id));
    own.into_iter().chain(providers).all(|object| shares(before, now, &object.path()))
}

/// The two states have the same key there. Both are alive, so no other one can have come to lie where it was.
fn shares(before: &State, now: &State, path: &str) -> bool {
    let key = |state: &State| state.hive().key(path).map(std::ptr::from_ref);
    key(before) == key(now)
}
