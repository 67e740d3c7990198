//! Renders replicas.

use crate::render::{Cell, Column, Page, or_dash, table};
use crate::view::workloads::replica::ReplicaView;

pub(crate) fn replica_list(page: &Page, replicas: &[ReplicaView]) -> String {
    if replicas.is_empty() {
        return "No replicas.\n".into();
    }
    let columns = [
        Column::name("RESOURCE"),
        Column::name("NODE"),
        Column::fixed("ROLE"),
        Column::fixed("TIMELINE"),
        Column::fixed("LAG"),
        Column::cause("STATUS"),
    ];
    let row = |replica: &ReplicaView| {
        let status =
            [replica.score.map(|score| format!("score {score}")), replica.activity.clone(), replica.problem.clone()];
        vec![
            Cell::new(&replica.resource),
            Cell::new(&replica.node),
            Cell::new(&replica.role),
            Cell::new(or_dash(replica.timeline.map(|timeline| timeline.to_string()).as_deref())),
            Cell::new(or_dash(replica.lag_bytes.map(|bytes| indicatif::HumanBytes(bytes).to_string()).as_deref())),
            Cell::new(Vec::from_iter(status.into_iter().flatten()).join("; ")),
        ]
    };
    table(page, &columns, &Vec::from_iter(replicas.iter().map(row)))
}
