//! Replication slots. They are not replicated, so every replica keeps one for each of the others.

use crate::connection::Connection;
use crate::error::Result;
use replication::Node;
use std::collections::BTreeMap;

pub(crate) fn slot_name(node: Node) -> String {
    format!("quorate_{node}")
}

/// `needed` has the LSN from which each of the other replicas may need the log.
pub(crate) async fn maintain(connection: &Connection, needed: &BTreeMap<Node, u64>) -> Result<()> {
    let names = Vec::from_iter(needed.keys().map(|node| slot_name(*node))).join(",");
    let lsns = Vec::from_iter(needed.values().map(u64::to_string)).join(",");
    let needed = format!("unnest('{{{names}}}'::text[], '{{{lsns}}}'::numeric[]) AS needed (name, lsn)");
    // The xmin of a former primary's slot would hold back vacuum. A rewind needs the log from the last checkpoint.
    let statements = format!(
        "SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots
         WHERE slot_name ~ '^quorate_[0-9]+$' AND NOT active
           AND (slot_name NOT IN (SELECT name FROM {needed}) OR restart_lsn IS NULL
                OR pg_is_in_recovery() AND xmin IS NOT NULL);
         SELECT pg_create_physical_replication_slot(name, true) FROM {needed}
         WHERE name NOT IN (SELECT slot_name FROM pg_replication_slots);
         SELECT pg_replication_slot_advance(slot_name, target)
         FROM pg_replication_slots JOIN {needed} ON name = slot_name,
              least('0/0'::pg_lsn + lsn, (pg_control_checkpoint()).redo_lsn) AS target
         WHERE pg_is_in_recovery() AND NOT active AND restart_lsn < target"
    );
    connection.rows(&statements).await.map(drop)
}
