//! Why a node is in its state, and what keeps it from taking groups.

use super::{Explanation, Statement};
use crate::next_command::about_node;
use crate::outcome::{Event, ObjectKind};
use crate::runtime::{DrainStatus, Quarantine};
use crate::state::State;
use api::keys::Object;
use model::message::Sentence;
use model::{NodeId, NodeState, shell_word};

impl State {
    pub(super) fn explain_node(&self, id: NodeId) -> Explanation {
        let (name, state) = (self.node_name(id), self.node_state(id));
        let groups = self.groups_owned_by(id).len();
        let owns = match groups {
            0 => "it owns no group".into(),
            1 => "it owns 1 group".into(),
            _ => format!("it owns {groups} groups"),
        };
        let obstacles = self.node_obstacles(id);
        let next = match state {
            NodeState::Down => "quorate node list".into(),
            _ => format!("quorate plan node-loss {}", shell_word(&name)),
        };
        Explanation {
            obstacles,
            ahead: self.node_ahead(id),
            chain: self.chain_of_node(id),
            next: vec![next],
            ..self.begin_explanation(&Object::Node(id), state.to_string(), format!("{name} is {state}; {owns}."))
        }
    }

    fn node_obstacles(&self, id: NodeId) -> Vec<Statement> {
        let name = self.node_name(id);
        let Some(facts) = self.runtime.nodes.get(&id) else { return Vec::new() };
        let mut found = Vec::new();
        if facts.quarantine.is_some() {
            let text = "It is quarantined and may not join, because its service ended again and again.";
            found.push(Statement::new(text).by("policies 13.5").next(about_node("clear-quarantine", &name)));
        }
        if facts.incarnation.is_none() {
            found.push(self.why_down(id));
        }
        if facts.shut_down {
            found.push(Statement::new("It stops, because the cluster is shut down.").by("policies 12.35"));
        } else if facts.stopping {
            found.push(Statement::new("Its service is about to stop: it takes no groups.").by("policies 12.19"));
        }
        if facts.state == NodeState::Paused {
            let next = self.resume_helps(id).unwrap_or_default();
            found.push(Statement::new("It is paused: nothing new starts there.").by("policies 12.3").next(next));
        }
        if facts.drain.is_some_and(|drain| drain.status == DrainStatus::Failed) {
            let failed = |event: &Event| matches!(event.text.sentence(), Sentence::DrainFailed { .. });
            let said = self.latest_about(ObjectKind::Node, &id.to_string(), failed).map(Statement::said);
            let left = self.groups_owned_by(id).first().map(|group| self.explaining_group(*group));
            let short = || Statement::new("Its drain has failed.").by("policies 12.16");
            found.push(said.unwrap_or_else(short).next(left.unwrap_or_default()));
        }
        if facts.avoid_placement {
            let text = "It takes a group only if no other node can: it has the status AvoidPlacement.";
            found.push(Statement::new(text).by("policies 9.21"));
        }
        if self.waits_for_remains_on(id, 0) {
            let text = "Something may still run there, and a group waits until that is certain to be over.";
            found.push(Statement::new(text).by("policies 22").next(about_node("confirm-off", &name)));
        }
        found
    }

    fn why_down(&self, id: NodeId) -> Statement {
        let ended = |event: &Event| match event.text.sentence() {
            Sentence::NodeIsDownBecause { .. } | Sentence::NodeIsDownReleased { .. } => true,
            sentence => sentence.number() == 0 && event.text.to_string().contains(" is Down: "),
        };
        match self.latest_about(ObjectKind::Node, &id.to_string(), ended) {
            Some(event) => Statement::said(event).next("quorate node list"),
            None => Statement::new("Its service has not joined the cluster yet, as far as the events go back.")
                .next("quorate node list"),
        }
    }

    fn node_ahead(&self, id: NodeId) -> Vec<Statement> {
        let Some(facts) = self.runtime.nodes.get(&id) else { return Vec::new() };
        let quarantine = facts
            .quarantine
            .and_then(Quarantine::due)
            .map(|until| Statement::new("It may join again.").by("policies 13.6").within(until.since_ms(self.time)));
        let drained = self.runtime.groups.values().filter(|group| group.drained_from == Some(id)).count();
        let may_join = facts.incarnation.is_none() && facts.quarantine.is_none();
        let joins = may_join.then(|| {
            Statement::new(
                "It joins by itself as soon as its service runs: `systemctl start quorate` there; `journalctl -u quorate` says why it ended.",
            )
        });
        let back = (drained > 0).then(|| {
            let text = "What was drained from it comes back when it is resumed with failback.";
            let next = self.resume_helps(id).map(|next| format!("{next} --failback immediate"));
            Statement::new(text).by("policies 12.23").next(next.unwrap_or_default())
        });
        quarantine.into_iter().chain(joins).chain(back).collect()
    }
}
