//! Simulated elections and commits, which are arbitrary within Raft's guarantees.

use super::{Event, MS, Misuse, World};
use crate::log::{Command, Leader, quorum};
use model::NodeId;
use std::collections::BTreeSet;

impl World {
    pub(super) fn voters_at(&self, index: usize) -> Vec<NodeId> {
        let known = self.log.voter_changes.iter().rev().find(|(at, _)| *at < index);
        known.map_or_else(|| self.first_voters.clone(), |(_, voters)| voters.clone())
    }

    pub(super) fn leader(&mut self, node: NodeId, term: Option<u64>) -> Option<&mut Leader> {
        let leading = self.nodes.get_mut(&node)?.process.as_mut()?.leading.as_mut()?;
        term.is_none_or(|term| leading.term == term).then_some(leading)
    }

    /// Raises the term on a node's disk. A leader of a lower term steps down.
    pub(super) fn raise_term(&mut self, node: NodeId, term: u64) {
        let sim_node = self.nodes.get_mut(&node).expect("nodes are fixed");
        if sim_node.disk.term < term {
            sim_node.disk.term = term;
            if let Some(process) = &mut sim_node.process {
                process.leading = None;
            }
        }
    }

    pub(super) fn schedule_views(&mut self, node: NodeId) {
        let delay = self.shell_delay(300);
        self.schedule(delay, Event::Views { node });
    }

    pub(super) fn propose(&mut self, node: NodeId, term: Option<u64>, command: Command) {
        let Some(leader) = self.leader(node, term) else { return };
        let term = leader.term;
        if leader.proposals.contains(&command) {
            return;
        }
        leader.proposals.push(command.clone());
        let others: Vec<NodeId> = self.nodes.keys().copied().collect();
        let holders: BTreeSet<NodeId> = others
            .into_iter()
            .filter(|other| self.is_running(*other) && self.is_linked(node, *other))
            .filter(|other| self.nodes[other].disk.term <= term)
            .collect();
        for holder in &holders {
            self.raise_term(*holder, term);
            self.schedule_views(*holder);
        }
        self.log.orphan(term, command, holders);
        let delay = self.random.between(MS, 10 * MS);
        self.schedule(delay, Event::Commit { node, term });
    }

    pub(super) fn try_commit(&mut self, node: NodeId, term: u64) {
        let Some(leader) = self.leader(node, Some(term)) else { return };
        let own = !leader.own_term_committed;
        if !own && leader.proposals.is_empty() {
            return;
        }
        let retry_delay = self.random.between(5, 20) * MS;
        self.schedule(retry_delay, Event::Commit { node, term });
        let voters = self.voters_at(self.nodes[&node].disk.stored);
        let mut acks: Vec<NodeId> = voters.iter().copied().filter(|v| self.follows(node, *v, term)).collect();
        if acks.len() < quorum(&voters) || self.log_stalled_until > self.now {
            return;
        }
        self.random.shuffle(&mut acks);
        acks.truncate(quorum(&voters));
        if own {
            for command in self.log.inherit(node, term, &mut self.random) {
                self.commit(command, term);
            }
            self.commit(Command::OwnTerm(term), term);
            self.leader(node, Some(term)).expect("still leads").own_term_committed = true;
        } else {
            let command = self.leader(node, Some(term)).expect("still leads").proposals.remove(0);
            self.commit(command, term);
        }
        for member in acks.into_iter().chain([node]) {
            self.raise_term(member, term);
            self.nodes.get_mut(&member).expect("nodes are fixed").disk.stored = self.log.committed.len();
            self.schedule_views(member);
        }
        self.schedule_replication(node, term);
    }

    pub(super) fn follows(&self, leader: NodeId, node: NodeId, term: u64) -> bool {
        self.is_running(node)
            && !self.is_hung(node)
            && self.is_linked(leader, node)
            && self.nodes[&node].disk.term <= term
    }

    /// Commits a command. Removals are checked here, because from this moment the incarnation's groups may run
    /// elsewhere.
    pub(super) fn commit(&mut self, command: Command, term: u64) {
        self.trace(|| format!("committed in term {term}: {command:?}"));
        if let Command::Down(node, incarnation) | Command::Released(node, incarnation) = &command {
            let record = self.incarnations.get_mut(incarnation).expect("only real lives are named");
            if matches!(command, Command::Down(..)) {
                self.counts.removals += u64::from(!record.removed);
            } else {
                self.counts.released += u64::from(!record.removed);
            }
            record.removed = true;
            if record.owns_until > self.now {
                let left = (record.owns_until - self.now) / MS;
                self.violation = Some(format!("node {node} {incarnation} is removed {left} ms before it let go"));
            }
        }
        if let Command::Join(node, incarnation) = &command {
            if self.options.rejoins {
                self.incarnations.get_mut(incarnation).expect("only real lives join").removed = false;
            }
            let unlucky_percent = if self.options.misuse == Misuse::None { 25 } else { 60 };
            if self.options.chaos && self.random.chance(unlucky_percent) {
                self.silence_new_member(*node);
            }
        }
        self.counts.voter_changes += u64::from(matches!(command, Command::Voters(_)));
        self.log.commit(command, self.now, term);
    }

    pub(super) fn schedule_replication(&mut self, node: NodeId, term: u64) {
        let others: Vec<NodeId> = self.nodes.keys().copied().filter(|other| *other != node).collect();
        for to in others {
            let delay = self.random.between(MS / 10, 10 * MS);
            self.schedule(delay, Event::Replicate { from: node, to, term });
        }
    }

    pub(super) fn beat(&mut self, node: NodeId, term: u64) {
        if self.leader(node, Some(term)).is_some() {
            self.schedule_replication(node, term);
            self.schedule(60 * MS, Event::Beat { node, term });
        }
    }

    pub(super) fn replicate(&mut self, from: NodeId, to: NodeId, term: u64) {
        if self.leader(from, Some(term)).is_none() || !self.is_linked(from, to) || !self.is_running(from) {
            return;
        }
        if !self.is_running(to) || self.is_hung(to) {
            return;
        }
        if self.nodes[&to].disk.term > term {
            let newer = self.nodes[&to].disk.term;
            self.raise_term(from, newer);
            self.schedule_views(from);
            return;
        }
        let stored = self.nodes[&from].disk.stored;
        let sim_node = &self.nodes[&to];
        if sim_node.disk.term == term && sim_node.disk.stored >= stored {
            return;
        }
        self.raise_term(to, term);
        let sim_node = self.nodes.get_mut(&to).expect("nodes are fixed");
        sim_node.disk.stored = sim_node.disk.stored.max(stored);
        self.schedule_views(to);
    }

    pub(super) fn consider_election(&mut self) {
        self.schedule(10 * MS, Event::Election);
        let has_leader = self.nodes.keys().any(|node| self.is_healthy_leader(*node));
        if has_leader {
            self.leaderless_since = None;
        } else if self.leaderless_since.is_none() {
            self.leaderless_since = Some(self.now);
            self.election_timeout = self.options.lease_ms * MS * self.random.between(30, 47) / 100;
        }
        let waited = self.leaderless_since.is_some_and(|since| self.now - since >= self.election_timeout);
        if waited || self.options.chaos && self.random.next().is_multiple_of(self.spurious_election_odds) {
            self.elect();
        }
    }

    /// Returns whether the node is a running leader that a quorum follows.
    pub(super) fn is_healthy_leader(&self, node: NodeId) -> bool {
        let Some(leader) = self.nodes[&node].process.as_ref().and_then(|process| process.leading.as_ref()) else {
            return false;
        };
        let voters = self.voters_at(self.nodes[&node].disk.stored);
        let following = voters.iter().filter(|voter| self.follows(node, **voter, leader.term)).count();
        !self.is_frozen(node) && following >= quorum(&voters)
    }

    pub(super) fn elect(&mut self) {
        let mut candidates: Vec<NodeId> =
            self.nodes.keys().copied().filter(|node| self.is_running(*node) && !self.is_hung(*node)).collect();
        self.random.shuffle(&mut candidates);
        for node in candidates {
            let stored = self.nodes[&node].disk.stored;
            let voters = self.voters_at(stored);
            if !voters.contains(&node) {
                continue;
            }
            let mut votes: Vec<NodeId> = voters.iter().copied().filter(|voter| *voter != node).collect();
            votes.retain(|v| {
                self.is_running(*v)
                    && !self.is_hung(*v)
                    && self.is_linked(node, *v)
                    && self.nodes[v].disk.stored <= stored
            });
            if votes.len() + 1 < quorum(&voters) {
                continue;
            }
            self.random.shuffle(&mut votes);
            votes.truncate(quorum(&voters) - 1);
            assert_eq!(stored, self.log.committed.len(), "Raft's leader completeness holds in this log");
            self.counts.elections += 1;
            self.log.highest_term += 1;
            let term = self.log.highest_term;
            self.trace(|| format!("node {node} leads term {term} by {votes:?}"));
            for voter in votes {
                self.raise_term(voter, term);
                self.schedule_views(voter);
            }
            self.raise_term(node, term);
            let process = self.nodes.get_mut(&node).and_then(|sim_node| sim_node.process.as_mut());
            process.expect("it works").leading =
                Some(Leader { term, own_term_committed: false, proposals: Vec::new() });
            self.leaderless_since = None;
            self.send_views(node);
            let delay = self.random.between(MS, 10 * MS);
            self.schedule(delay, Event::Commit { node, term });
            self.schedule(0, Event::Beat { node, term });
            return;
        }
    }
}
