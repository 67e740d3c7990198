//! Tells a volume's server the groups of its users, once one of them has more than a request has room for.
//!
//! The kernel's cache `auth.unix.gid` replaces the groups in a request by those of its user. It applies to all users or
//! to none, so it stays unused for as long as possible. After that a user has the groups of all its recent requests.

use crate::call_scanner::GROUPS_MAX;
use crate::directory::VolumeDir;
use crate::netns;
use crate::server::{GROUPS_MARKER, NEVER_EXPIRES, write_cache};
use std::collections::BTreeMap;
use std::fs::File;
use std::io::Result;
use std::time::{Duration, Instant};

/// How long a user keeps a group after the last request that had it.
const GROUP_LIFETIME: Duration = Duration::from_secs(10);
/// The kernel reads less than 32 KB for one user.
const GROUPS_OF_USER_MAX: usize = 2_000;
/// The number of users above which those without recent requests are forgotten.
const USERS_MAX: usize = 10_000;

/// The users of one server.
pub struct UserGroups {
    is_in_use: bool,
    users: BTreeMap<u32, User>,
    /// The users that the kernel has to be told about before it gets their requests.
    outdated: Vec<u32>,
}

struct User {
    /// When each group was last seen.
    groups: BTreeMap<u32, Instant>,
    seen: Instant,
}

impl UserGroups {
    /// The service before a hand-over may have put the cache to use.
    pub fn new(volume_dir: &VolumeDir) -> UserGroups {
        let is_in_use = volume_dir.server_file(GROUPS_MARKER).exists();
        UserGroups { is_in_use, users: BTreeMap::new(), outdated: Vec::new() }
    }

    /// Notes the groups of a request.
    pub fn note(&mut self, id: u32, groups: &[u32], now: Instant) {
        if self.users.len() > USERS_MAX {
            self.users.retain(|_, user| now - user.seen < GROUP_LIFETIME);
        }
        let mut has_changed = !self.users.contains_key(&id);
        let user = self.users.entry(id).or_insert_with(|| User { groups: BTreeMap::new(), seen: now });
        user.seen = now;
        for group in groups {
            has_changed |= user.groups.insert(*group, now).is_none();
        }
        let before = user.groups.len();
        user.groups.retain(|_, seen| now - *seen < GROUP_LIFETIME);
        has_changed |= user.groups.len() != before;
        if !self.is_in_use && groups.len() > GROUPS_MAX {
            self.is_in_use = true;
            self.outdated = self.users.keys().copied().collect();
        } else if self.is_in_use && has_changed {
            self.outdated.push(id);
        }
    }

    pub fn is_outdated(&self) -> bool {
        !self.outdated.is_empty()
    }

    /// Tells the server what has changed.
    pub fn update_server(&mut self, volume_dir: &VolumeDir) -> Result<()> {
        let entries = self.entries();
        netns::in_thread(|| {
            netns::enter(&volume_dir.server_file("net"))?;
            File::create(volume_dir.server_file(GROUPS_MARKER))?;
            entries.iter().try_for_each(|entry| write_cache("auth.unix.gid", entry))
        })?;
        self.outdated.clear();
        Ok(())
    }

    fn entries(&self) -> Vec<String> {
        let entry = |id: &u32| {
            let groups: Vec<String> =
                self.users.get(id)?.groups.keys().take(GROUPS_OF_USER_MAX).map(u32::to_string).collect();
            Some(format!("{id} {NEVER_EXPIRES} {} {}", groups.len(), groups.join(" ")))
        };
        self.outdated.iter().filter_map(entry).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn cache_is_used_from_the_first_user_with_many_groups_on() {
        let (mut users, start) = (UserGroups::new(&VolumeDir::new("/no/such/volume")), Instant::now());
        let mut note = |id, groups: &[u32], seconds| {
            users.note(id, groups, start + Duration::from_secs(seconds));
            let entries = users.entries();
            users.outdated.clear();
            entries.iter().map(|entry| entry.replace(NEVER_EXPIRES, "-")).collect::<Vec<_>>()
        };
        let many: Vec<u32> = (1..=17).collect();
        assert!(note(5, &[50], 0).is_empty() && note(6, &many[..16], 0).is_empty());
        assert_eq!(note(6, &many, 0), ["5 - 1 50", "6 - 17 1 2 3 4 5 6 7 8 9 10 11 12 13 14 15 16 17"]);
        assert!(note(6, &many[..16], 1).is_empty() && note(5, &[50], 1).is_empty());
        assert_eq!(note(7, &[], 1), ["7 - 0 "]);
        assert_eq!(note(5, &[51], 2), ["5 - 2 50 51"]);
        assert_eq!(note(5, &[51], 11), ["5 - 1 51"], "a group that the user has left ends");
    }
}
