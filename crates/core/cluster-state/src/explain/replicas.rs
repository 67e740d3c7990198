//! Explains why no replica may be promoted yet, and what forcing a promotion would lose.

use super::Statement;
use crate::policy::replicas::RoleKind;
use crate::state::State;
use model::{GroupId, shell_word};
use replication::streaming::Election;
use replication::{Obstacle, Record};

impl State {
    pub(super) fn promotion_statement(&self, group: GroupId) -> Option<Statement> {
        self.roles_of(group).find(|(role, kind)| *kind == RoleKind::Primary && self.desired_online(*role))?;
        let original = self.role_target(group)?;
        let record = self.replication(original).filter(|record| record.promoted().is_none())?;
        let Record::Streaming(record) = &*record else { return None };
        let force = format!(
            "quorate replica force-promotion {} --accept-data-loss",
            shell_word(&self.config.group(group).name)
        );
        let Some((best, wal)) = record.most_advanced() else {
            let foreign = record.replicas.keys().find(|node| record.reported_wal(**node).is_some());
            let node = self.node_list([*foreign?]);
            let text =
                format!("The data on {node} is not that of the last primary. It can be accepted as the database.");
            return Some(
                Statement::new(text).with_rule("policies 35.11").next(format!("{force} --node {}", shell_word(&node))),
            );
        };
        let (text, next) = match record.election() {
            Election::Blocked(Obstacle::MissingReplicas(nodes) | Obstacle::UnseenReplicas(nodes))
            | Election::Waiting(nodes) => {
                let known =
                    record.replicas.values().map(|replica| replica.watermark).max().filter(|known| *known > wal.end);
                let amount =
                    known.map_or("none is known, but positions are recorded only every few seconds".into(), |known| {
                        format!(
                            "the log had reached {known}, which is {} bytes more",
                            known.lsn.saturating_sub(wal.end.lsn)
                        )
                    });
                let (nodes, best) = (self.node_list(nodes), self.node_list([best]));
                (
                    format!(
                        "A promotion without the data of {nodes} would continue from {best}, at {}, and lose any later commit: {amount}.",
                        wal.end
                    ),
                    force,
                )
            }
            Election::Blocked(Obstacle::DifferentDatabases) => {
                ("Choose the node whose data you want to keep.".into(), format!("{force} --node NODE"))
            }
            Election::Blocked(Obstacle::TooFewStandbys) => (
                "Without a standby, new commits would be on one machine only.".into(),
                format!("quorate resource set {} MinimumStandbys=0", shell_word(&self.config.resource(original).name)),
            ),
            _ => return None,
        };
        Some(Statement::new(text).with_rule("policies 35.8").next(next))
    }
}
