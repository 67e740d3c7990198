//! Gives a user of a shared volume all its groups, although a request has room for only 16. The sending node adds the
//! others to the frame, and the coordinator tells its server before it passes the request on.

use super::Volumes;
use super::mount::blocking;
use model::{Attempt, ResourceId};
use peer_proto::peer::{self, VolumeFrame};
use shared_volume::{CallScanner, ProcessGroups, UserGroups, VolumeDir};
use std::collections::BTreeMap;
use std::io::Result;
use std::sync::{Arc, PoisonError};
use std::time::Instant;
use tokio::sync::Mutex;

/// The users of each volume that this node has served, and the attempt of that server.
pub(super) type UsersOfVolumes = std::sync::Mutex<BTreeMap<ResourceId, (Attempt, Arc<Mutex<UserGroups>>)>>;

/// The sending side of one connection.
#[derive(Default)]
pub(super) struct GroupFinder {
    calls: CallScanner,
    processes: ProcessGroups,
}

impl GroupFinder {
    /// Returns the groups of the users whose requests in `data` lack some.
    pub(super) async fn find(&mut self, data: &[u8]) -> Vec<peer::UserGroups> {
        let mut found = Vec::new();
        for credential in self.calls.scan(data).into_iter().filter(|credential| credential.may_lack_groups()) {
            let user = credential.user;
            let groups = match self.processes.get(&credential) {
                Some(groups) => groups,
                None => {
                    let mut processes = std::mem::take(&mut self.processes);
                    let scanned = blocking(move || Ok((processes.scan(&credential), processes))).await;
                    let groups;
                    (groups, self.processes) = scanned.unwrap_or_default();
                    groups
                }
            };
            found.push(peer::UserGroups { user, groups });
        }
        found
    }
}

/// The coordinator's side of one connection.
pub(super) struct GroupKeeper {
    calls: CallScanner,
    users: Arc<Mutex<UserGroups>>,
    place: VolumeDir,
}

impl GroupKeeper {
    /// Returns when the server knows the groups of the users in this frame.
    pub(super) async fn prepare_for(&mut self, frame: &VolumeFrame) -> Result<()> {
        let credentials = self.calls.scan(&frame.data);
        if credentials.is_empty() {
            return Ok(());
        }
        let (mut users, now) = (Arc::clone(&self.users).lock_owned().await, Instant::now());
        frame.user_groups.iter().for_each(|all| users.note(all.user, &all.groups, now));
        credentials.iter().for_each(|credential| users.note(credential.user, &credential.groups, now));
        if !users.is_outdated() {
            return Ok(());
        }
        let place = self.place.clone();
        blocking(move || users.update_server(&place)).await
    }
}

impl Volumes {
    pub(super) fn group_keeper(&self, volume: ResourceId, server: Attempt) -> GroupKeeper {
        let place = self.place(volume);
        // No panic can leave the map half updated.
        let mut all = self.users.lock().unwrap_or_else(PoisonError::into_inner);
        all.retain(|id, (attempt, _)| *id != volume || *attempt == server);
        let (_, users) = all.entry(volume).or_insert_with(|| (server, Arc::new(Mutex::new(UserGroups::new(&place)))));
        GroupKeeper { calls: CallScanner::default(), users: Arc::clone(users), place }
    }
}
