//! Starts on data that this program can read but not run: the first leader raises it with one entry, before any node
//! joins (decision 0008). That cannot be undone, and would stop every node of an earlier release. So while one of those
//! runs, this node gives way instead.

use super::Node;
use crate::effects::EndCause;
use cluster_state::command::LogCommand;
use model::{BootTime, NodeId};
use std::collections::BTreeMap;

/// Interval for repeating the entry until it is applied.
const RETRY_MS: u64 = 500;
/// How long the node waits for a leader. It may only have missed the entries with which the others were upgraded.
const LEADER_WAIT_MS: u64 = 5_000;

#[derive(Default)]
pub(super) struct Migration {
    /// The peers whose latest link came from an earlier release, and since when.
    older_peers: BTreeMap<NodeId, BootTime>,
    /// The state is as new as the leader's was after this incarnation began.
    pub(super) has_leaders_log: bool,
    retry_at: BootTime,
}

impl Migration {
    pub(super) fn note_peer(&mut self, now: BootTime, peer: NodeId, is_older: bool) {
        if is_older {
            self.older_peers.entry(peer).or_insert(now);
        } else {
            self.older_peers.remove(&peer);
        }
    }
}

impl Node {
    /// Returns true while the node must not campaign, because as the leader it could do nothing.
    pub(super) fn is_held_up_by_older_peer(&self) -> bool {
        self.state.needs_migration() && !self.migration.older_peers.is_empty()
    }

    /// Replaces all the node's own proposals while the state needs the migration.
    pub(super) fn drive_migration(&mut self, now: BootTime) {
        if let Some((peer, since)) = self.migration.older_peers.first_key_value() {
            if self.migration.has_leaders_log || self.leader().is_none() && now >= since.plus_ms(LEADER_WAIT_MS) {
                self.ended = Some(EndCause::OlderPeer(*peer));
            }
        } else if self.is_leader() && self.status.own_term_committed && now >= self.migration.retry_at {
            self.migration.retry_at = now.plus_ms(RETRY_MS);
            self.proposals.push(LogCommand::Migrate(self.versions.highest));
        }
    }
}
