//! Records which storage the resources of this node use (policies 28.4). The service does that, and not the resource
//! host, so that resources which have kept running through an upgrade are covered.

mod disks;
mod domains;

use crate::api_handle::ClientApi;
use cluster_state::State;
use cluster_state::command::{Description, MemberCommand};
use cluster_state::config::Config;
use model::{Attempt, ResourceId, ResourceState, Value};
use resource_schema::declarations::Data;
use resource_schema::storage_in_use::{KEEP_STATUS, STORAGE_IN_USE};
use std::time::Duration;

pub(crate) use domains::use_current_images;

const POLL_INTERVAL: Duration = Duration::from_secs(1);

pub(crate) async fn watch(api: ClientApi) {
    tokio::join!(disks::watch(&api), domains::watch(&api));
}

/// The resources of some types that this node owns, each with its latest attempt.
#[derive(Default)]
struct Owned {
    /// The configuration in which `candidates` were found. Most entries of the log leave it as it is.
    scanned: Option<Config>,
    /// All resources of these types.
    candidates: Vec<ResourceId>,
    resources: Vec<(ResourceId, Attempt)>,
}

impl Owned {
    fn update(&mut self, api: &ClientApi, state: &State, is_wanted: fn(Data) -> bool) {
        let configured = &state.config().resources;
        if !self.scanned.as_ref().is_some_and(|it| it.resources.ptr_eq(configured)) {
            self.scanned = Some(state.config().clone());
            self.candidates = configured
                .values()
                .filter(|it| is_wanted(resource_schema::data(&it.type_name)))
                .map(|it| it.id)
                .collect();
        }
        self.resources.clear();
        if api.is_member(state) {
            let all = self.candidates.iter().map(|id| &configured[id]);
            let own = all.filter(|it| state.group_runtime(it.group).is_some_and(|group| group.owner == api.me()));
            self.resources.extend(own.filter_map(|it| Some((it.id, state.resource_runtime(it.id)?.attempt))));
        }
    }
}

/// Returns whether the cluster has these properties now. It ignores those of an earlier attempt.
async fn store(api: &ClientApi, resource: ResourceId, attempt: Attempt, lists: &[(&str, Vec<String>)]) -> bool {
    let is_stored = |state: &State| lists.iter().all(|(name, items)| state.recorded_list(resource, name) == items);
    if is_stored(&api.router.latest.get().state) {
        return true;
    }
    let properties = lists.iter().map(|(name, items)| ((*name).into(), Value::MultiSz(items.clone()))).collect();
    let description = Description { resource, attempt, text: String::new(), code: KEEP_STATUS, properties };
    let command = MemberCommand::Described { node: api.me(), incarnation: api.incarnation, description };
    api.router.submit(command).await.is_ok() && api.router.read().await.is_ok_and(|now| is_stored(&now.state))
}

/// Deletes the record of a resource that is not online, and returns whether it did.
pub(crate) async fn reset(api: &ClientApi, resource: ResourceId) -> bool {
    let Ok(published) = api.router.read().await else { return false };
    match published.state.resource_runtime(resource).filter(|it| it.state != ResourceState::Online) {
        Some(runtime) => store(api, resource, runtime.attempt, &[(STORAGE_IN_USE.name, Vec::new())]).await,
        None => false,
    }
}
