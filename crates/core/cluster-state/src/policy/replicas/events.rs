//! Records the changes of a record that an administrator cares about.

use crate::apply::Apply;
use crate::outcome::Level::{Information, Warning};
use crate::policy::events::name_of_resource;
use model::{Message, ResourceId, message};
use replication::Record;
use replication::streaming::{self, Status};
use std::mem::discriminant;

impl Apply<'_> {
    pub(super) fn record_replication_events(&mut self, original: ResourceId, before: &Record, after: &Record) {
        let (Record::Streaming(before), Record::Streaming(after)) = (before, after) else { return };
        let (resource, mut events) = (name_of_resource(self.state, original), Vec::new());
        if let Some(primary) = after.primary.as_ref().filter(|_| after.timeline != before.timeline) {
            let (node, position) = (self.state.node_list([primary.node]), primary.promoted_at.to_string());
            events.push((
                Information,
                "policies 35.1",
                message!(ReplicaIsPromoted { resource, node, position, timeline: after.timeline }),
            ));
        }
        let last_id = before.quorums.last().map(|quorum| quorum.id);
        if let Some(quorum) = after.quorums.last().filter(|it| Some(it.id) != last_id && after.primary.is_some()) {
            let (level, text) = match quorum.required {
                0 => (Warning, message!(PrimaryIsAlone { resource })),
                required if required > quorum.standbys.len() => (Warning, message!(CommitsWait { resource, required })),
                required => (
                    Information,
                    message!(QuorumChanged {
                        resource,
                        required,
                        nodes: self.state.node_list(quorum.standbys.clone())
                    }),
                ),
            };
            events.push((level, "policies 35.4", text));
        }
        for (id, replica) in &after.replicas {
            let Some(old) = before.replicas.get(id).map(|old| &old.report).filter(|old| **old != replica.report) else {
                continue;
            };
            let (node, is_lost) = (self.state.node_list([*id]), |it: &streaming::Record| {
                it.quorums.iter().any(|quorum| quorum.lost.contains(id))
            });
            if is_lost(after) && !is_lost(before) {
                events.push((Warning, "policies 35.6", message!(ReplicaWasReplaced { resource, node })));
            }
            match replica.report.status {
                _ if discriminant(&old.status) == discriminant(&replica.report.status) => {}
                Status::Rewinding { .. } => {
                    events.push((Information, "policies 35.7", message!(ReplicaIsRewound { resource, node })))
                }
                Status::Copying { .. } => {
                    events.push((Information, "policies 35.7", message!(ReplicaIsCopied { resource, node })))
                }
                _ => {}
            }
            if let Some(problem) = replica.report.problem.as_ref().filter(|_| old.problem.is_none()) {
                events.push((
                    Warning,
                    "",
                    message!(ResourceSays { resource, node, text: Message::from_text(problem).without_full_stop() }),
                ));
            }
        }
        events
            .into_iter()
            .for_each(|(level, rule, text)| self.record_resource(level, original, rule, text, Vec::new()));
    }
}
