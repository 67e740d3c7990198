//! Shared volumes. Each service mounts them ([`mount`]) and relays its kernel's requests to the coordinator, the node
//! that serves the volume ([`relay`]). The coordinator passes them to its kernel's server for as long as the sender is
//! a member ([`coordinator`], [`fence`]).
//!
//! Makes no decisions: the cluster state says which volumes exist, which nodes serve them and which are members. See
//! docs/decisions/0020-shared-volumes.md.

mod coordinator;
mod fence;
mod groups;
mod mount;
mod relay;
mod status;

use crate::api_handle::ClientApi;
use cluster_state::State;
use cluster_state::command::MemberCommand;
use fence::Fence;
use model::ResourceId;
use model::name::truncate;
use mount::VolumeMount;
use peer_proto::peer::VolumeFrame;
use resource_schema::member_name;
use resource_types::volume_directory;
use shared_volume::VolumeDir;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;
use tokio::runtime::Runtime;
use tokio::time::sleep;

/// Minimum interval between checks while the state keeps changing.
const POLL_INTERVAL: Duration = Duration::from_millis(500);
/// Maximum length, in characters, of the reason why a volume is missing.
const REASON_MAX: usize = 200;

/// Handle to the shared volumes of this node, shared by all tasks.
#[derive(Clone)]
pub struct Volumes {
    api: ClientApi,
    fence: Arc<Fence>,
    users: Arc<groups::UsersOfVolumes>,
}

impl Volumes {
    pub fn new(api: ClientApi) -> Volumes {
        Volumes { api, fence: Arc::default(), users: Arc::default() }
    }

    /// Spawns the tasks that mount and fence volumes until the service stops.
    pub fn start(api: ClientApi, runtime: &Runtime) -> Volumes {
        let volumes = Volumes::new(api);
        runtime.spawn(volumes.api.router.latest.once_current(volumes.clone().run()));
        volumes
    }

    async fn run(self) {
        tokio::join!(self.run_fencing(), self.reconcile_mounts(), self.report_missing());
    }

    /// Keeps exactly those volumes mounted that the state requires on this node.
    async fn reconcile_mounts(&self) {
        let mut latest = self.api.router.latest.clone();
        let mut mounts: BTreeMap<ResourceId, VolumeMount> = BTreeMap::new();
        loop {
            let desired = self.desired_mounts(&latest.get().state);
            let gone: Vec<ResourceId> = mounts
                .iter()
                .filter(|(id, mount)| desired.get(id) != Some(&mount.directory))
                .map(|(id, _)| *id)
                .collect();
            for id in gone {
                if let Some(mounts) = mounts.remove(&id) {
                    mounts.stop().await;
                }
                self.set_missing(id, None);
            }
            for (id, directory) in desired {
                mounts.entry(id).or_insert_with(|| VolumeMount::start(self, id, directory));
            }
            if !latest.changed().await {
                return;
            }
            sleep(POLL_INTERVAL).await;
        }
    }

    fn desired_mounts(&self, state: &State) -> BTreeMap<ResourceId, PathBuf> {
        let is_member = self.api.is_member(state);
        let volumes = state.shared_volumes().into_iter().filter(|volume| is_member && !volume.in_maintenance);
        volumes.map(|volume| (volume.resource, Path::new(shared_volume::ROOT).join(volume.name))).collect()
    }

    fn place(&self, resource: ResourceId) -> VolumeDir {
        VolumeDir::new(volume_directory(&self.api.settings.state_dir, resource))
    }

    /// Returns the name by which volume servers know this incarnation of the node.
    fn member(&self) -> String {
        member_name(self.api.me(), self.api.incarnation)
    }

    /// Sets or clears the reason why a volume is missing, and logs a new reason.
    fn set_missing(&self, volume: ResourceId, why: Option<String>) {
        let why = why.map(|why| truncate(&why, REASON_MAX));
        self.api.missing_volumes.send_if_modified(|missing| match why {
            _ if missing.get(&volume) == why.as_ref() => false,
            Some(why) => {
                tracing::warn!(%volume, "a shared volume is not mounted: {why}");
                missing.insert(volume, why);
                true
            }
            None => missing.remove(&volume).is_some(),
        });
    }

    /// Reports the missing volumes to the cluster whenever the state differs from them.
    async fn report_missing(&self) {
        let (me, incarnation) = (self.api.me(), self.api.incarnation);
        let (mut latest, mut missing) = (self.api.router.latest.clone(), self.api.missing_volumes.subscribe());
        loop {
            let state = latest.get().state.clone();
            let is_member = state.active_incarnation(me) == Some(incarnation);
            let mut current = missing.borrow_and_update().clone();
            current.retain(|id, _| state.is_shared_volume(*id) || state.has_reported_requirements(*id));
            if is_member && *state.missing_volumes(me) != current {
                let command =
                    MemberCommand::MissingVolumes { node: me, incarnation, missing: current.into_iter().collect() };
                // A failed report is repeated in the next pass.
                self.api.router.report(command).await;
            }
            tokio::select! {
                is_running = latest.changed() => if !is_running { return },
                Ok(()) = missing.changed() => {}
            }
        }
    }
}
