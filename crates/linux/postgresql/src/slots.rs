//! Replication slots. They are not replicated, so every replica keeps one for each of the others.

use crate::connection::Connection;
use crate::error::Result;
use replication::Node;
use std::collections::BTreeMap;

const PREFIX: &str = "quorate_";

pub(crate) fn slot_name(node: Node) -> String {
    format!("{PREFIX}{node}")
}

#[derive(Clone, Default)]
struct Slot {
    name: String,
    is_active: bool,
    /// PostgreSQL has invalidated it.
    is_lost: bool,
    has_xmin: bool,
    restart_lsn: u64,
}

#[derive(Clone, Copy)]
struct Log {
    is_in_recovery: bool,
    /// A rewind needs the log from the last checkpoint.
    redo_lsn: u64,
    end_lsn: u64,
    free_bytes: u64,
}

#[derive(PartialEq, Debug)]
pub(crate) enum Change {
    Drop(String),
    Create(String),
    /// It retains no log until a client has used it.
    CreateIdle(String),
    Advance(String, u64),
}

impl Change {
    /// PostgreSQL allows only letters, digits and underscores in the name of a slot.
    pub async fn apply(&self, connection: &Connection) -> Result<()> {
        let call = match self {
            Change::Drop(name) => format!("pg_drop_replication_slot('{name}')"),
            Change::Create(name) => format!("pg_create_physical_replication_slot('{name}', true)"),
            Change::CreateIdle(name) => format!("pg_create_physical_replication_slot('{name}')"),
            Change::Advance(name, lsn) => format!("pg_replication_slot_advance('{name}', '0/0'::pg_lsn + {lsn})"),
        };
        connection.rows(&format!("SELECT {call}")).await.map(drop)
    }
}

impl Log {
    /// Slots may take half of the room that the disk would have without them.
    fn is_filled_by(&self, slot: &Slot) -> bool {
        !slot.is_lost
            && slot.restart_lsn < self.redo_lsn
            && self.end_lsn.saturating_sub(slot.restart_lsn) > self.free_bytes
    }
}

/// `needed` has the LSN from which each of the other replicas may need the log.
fn plan(slots: &[Slot], needed: &BTreeMap<Node, u64>, log: Log) -> Vec<Change> {
    let missing = needed.keys().map(|node| slot_name(*node)).filter(|name| slots.iter().all(|it| it.name != *name));
    let mut changes = Vec::from_iter(missing.map(Change::Create));
    for slot in slots.iter().filter(|slot| !slot.is_active) {
        let Some(node) = slot.name.strip_prefix(PREFIX).and_then(|id| id.parse::<Node>().ok()) else { continue };
        let name = || slot.name.clone();
        match needed.get(&node).map(|lsn| log.redo_lsn.min(*lsn)) {
            None => changes.push(Change::Drop(name())),
            // The xmin of a former primary's slot would hold back vacuum.
            Some(_) if slot.is_lost || log.is_in_recovery && slot.has_xmin => {
                changes.extend([Change::Drop(name()), Change::Create(name())]);
            }
            Some(_) if log.is_filled_by(slot) => changes.push(Change::Advance(name(), log.redo_lsn)),
            Some(lsn) if log.is_in_recovery && slot.restart_lsn < lsn => changes.push(Change::Advance(name(), lsn)),
            Some(_) => {}
        }
    }
    changes
}

/// Repairs the cluster's slots. Returns a problem if another slot, or one that is in use, threatens to fill the disk.
pub(crate) async fn maintain(
    connection: &Connection,
    needed: &BTreeMap<Node, u64>,
    free_bytes: u64,
) -> Result<Option<String>> {
    let query = "SELECT pg_is_in_recovery(), (pg_control_checkpoint()).redo_lsn,
        CASE WHEN pg_is_in_recovery() THEN pg_last_wal_replay_lsn() ELSE pg_current_wal_lsn() END";
    let row = connection.row(query).await?;
    let log = Log { is_in_recovery: row.is_true(0), redo_lsn: row.lsn(1)?, end_lsn: row.lsn(2)?, free_bytes };
    let query = "SELECT slot_name, active, restart_lsn IS NULL OR wal_status = 'lost', xmin IS NOT NULL, restart_lsn
        FROM pg_replication_slots";
    let mut slots = Vec::new();
    for row in connection.rows(query).await? {
        let [is_active, is_lost, has_xmin] = [1, 2, 3].map(|column| row.is_true(column));
        slots.push(Slot { name: row.text(0).into(), is_active, is_lost, has_xmin, restart_lsn: row.lsn(4)? });
    }
    for change in plan(&slots, needed, log) {
        slots.retain(|slot| !matches!(&change, Change::Advance(name, _) if *name == slot.name));
        change.apply(connection).await?;
    }
    Ok(slots
        .iter()
        .find(|slot| log.is_filled_by(slot))
        .map(|slot| format!("its slot {} retains more log than the disk has room left", slot.name)))
}

/// A former primary has the originals of the logical slots, which PostgreSQL refuses to replace by copies.
pub(crate) async fn drop_unsynchronized(connection: &Connection) -> Result<()> {
    let query = "SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots
        WHERE failover AND NOT synced AND NOT active AND pg_is_in_recovery()";
    connection.rows(query).await.map(drop)
}

#[cfg(test)]
mod tests {
    use super::Change::{Advance, Create, Drop};
    use super::*;

    #[test]
    fn slots_are_repaired_and_given_up_before_the_disk_is_full() {
        let name = || slot_name(2);
        let good = Slot { name: name(), restart_lsn: 100, ..Slot::default() };
        let primary = Log { is_in_recovery: false, redo_lsn: 800, end_lsn: 1_000, free_bytes: 5_000 };
        let (standby, full) = (Log { is_in_recovery: true, ..primary }, Log { free_bytes: 899, ..primary });
        for (slot, log, changes) in [
            (good.clone(), primary, vec![]),
            (good.clone(), standby, vec![Advance(name(), 500)]),
            (good.clone(), full, vec![Advance(name(), 800)]),
            (Slot { is_active: true, ..good.clone() }, full, vec![]),
            (Slot { restart_lsn: 800, ..good.clone() }, Log { free_bytes: 0, ..primary }, vec![]),
            (Slot { is_lost: true, ..good.clone() }, primary, vec![Drop(name()), Create(name())]),
            (Slot { has_xmin: true, ..good.clone() }, primary, vec![]),
            (Slot { has_xmin: true, ..good.clone() }, standby, vec![Drop(name()), Create(name())]),
            (Slot { name: slot_name(9), ..good.clone() }, primary, vec![Create(name()), Drop(slot_name(9))]),
            (Slot { name: "quorate_of_a_user".into(), ..good.clone() }, full, vec![Create(name())]),
        ] {
            assert_eq!(plan(&[slot], &[(2, 500)].into(), log), changes);
        }
    }
}
