//! Renders replicas.

use crate::render::{Cell, Page, Table};
use crate::view::workloads::replica::ReplicaView;
use indicatif::HumanBytes;

pub(crate) fn replica_list(page: &Page, replicas: &[ReplicaView]) -> String {
    if replicas.is_empty() {
        return "No replicas.\n".into();
    }
    Table::of(replicas)
        .name("RESOURCE", |replica| Cell::new(&replica.resource))
        .name("NODE", |replica| Cell::new(&replica.node))
        .fixed("ROLE", |replica| Cell::new(&replica.role))
        .fixed("TIMELINE", |replica| Cell::new(replica.timeline.map_or("-".into(), |timeline| timeline.to_string())))
        .fixed("LAG", |replica| Cell::new(replica.lag_bytes.map_or("-".into(), |bytes| HumanBytes(bytes).to_string())))
        .cause("STATUS", status)
        .render(page)
}

fn status(replica: &ReplicaView) -> Cell {
    let parts =
        [replica.score.map(|score| format!("score {score}")), replica.activity.clone(), replica.problem.clone()];
    Cell::new(Vec::from_iter(parts.into_iter().flatten()).join("; "))
}
