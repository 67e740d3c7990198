//! The replication slots of the database's users, such as that of a backup server. They belong to the primary role.

use super::Record;
use crate::Node;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// PostgreSQL keeps its log in segments, by default of this size.
const SEGMENT_BYTES: u64 = 16 << 20;

pub type UserSlots = BTreeMap<String, UserSlot>;

#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct UserSlot {
    pub is_physical: bool,
    /// 0 if it retains no log.
    pub restart_lsn: u64,
}

impl Record {
    /// Returns the slots of the primary, once it has said which it has.
    pub fn user_slots(&self) -> Option<&UserSlots> {
        self.replicas[&self.serving()?].report.details.user_slots.as_ref()
    }

    /// Returns the primary's slots whose clients could not continue on this node.
    pub fn slots_missing_on(&self, node: Node) -> Vec<String> {
        let copies = self.replicas.get(&node).and_then(|replica| replica.report.details.user_slots.as_ref());
        let is_copied = |name: &str, slot: &UserSlot| {
            copies.and_then(|copies| copies.get(name)).is_some_and(|copy| {
                let has_log =
                    copy.restart_lsn != 0 && copy.restart_lsn / SEGMENT_BYTES <= slot.restart_lsn / SEGMENT_BYTES;
                copy.is_physical == slot.is_physical && (has_log || slot.restart_lsn == 0 || !slot.is_physical)
            })
        };
        let slots = self.user_slots().into_iter().flatten();
        slots.filter(|(name, slot)| !is_copied(name, slot)).map(|(name, _)| name.clone()).collect()
    }
}
