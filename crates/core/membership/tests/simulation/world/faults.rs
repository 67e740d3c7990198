//! Simulated joins, crashes and other faults.

use super::{BEHIND_MS, Event, MS, Misuse, World};
use crate::log::Command;
use membership::message::Message;
use model::{Incarnation, NodeId, ReleaseCause, Released};

impl World {
    pub(super) fn try_join(&mut self, node: NodeId) {
        let Some(process) = &self.nodes[&node].process else { return };
        let incarnation = process.incarnation;
        let command = Command::Join(node, incarnation);
        self.schedule(60 * MS, Event::JoinTick { node });
        let sim_node = &self.nodes[&node];
        if !self.options.rejoins && sim_node.applied.ended.get(&node) == Some(&incarnation) {
            self.record_end(node, incarnation);
            return;
        }
        // A leader admits no node that is behind (leases 19).
        if sim_node.applied.active[&node].is_some() || sim_node.owns_until > self.now || self.is_hung(node) {
            return;
        }
        self.propose_via_leader(node, command);
    }

    pub(super) fn propose_via_leader(&mut self, node: NodeId, command: Command) {
        let leading = |other: &&NodeId| self.nodes[other].process.as_ref().is_some_and(|p| p.leading.is_some());
        let leader = self.nodes.keys().filter(leading).max_by_key(|other| self.nodes[other].disk.term).copied();
        if let Some(leader) = leader.filter(|leader| self.is_linked(node, *leader)) {
            let delay = self.random.between(MS / 10, 5 * MS);
            self.schedule(delay, Event::Propose { node: leader, term: None, command });
        }
    }

    /// Kills the service, and sometimes its host too.
    pub(super) fn kill(&mut self, node: NodeId) {
        let Some(process) = self.nodes.get_mut(&node).and_then(|sim_node| sim_node.process.take()) else { return };
        let incarnation = process.incarnation;
        self.trace(|| format!("node {node} {incarnation} is killed"));
        if self.random.chance(50) {
            let gone_at = self.now + 10 * MS;
            let record = self.incarnations.get_mut(&incarnation).expect("it lived");
            record.owns_until = record.owns_until.min(gone_at);
            record.finished = true;
            self.schedule(11 * MS, Event::SendReleased { node, incarnation, until: self.now + 3_000 * MS });
        }
        let delay = self.random.between(20, 2_500) * MS;
        self.schedule(delay, Event::Start { node });
    }

    pub(super) fn send_released(&mut self, node: NodeId, incarnation: Incarnation, until: u64) {
        let released = Released { node, incarnation, cause: ReleaseCause::ServiceDied, groups: Vec::new() };
        let peers: Vec<NodeId> = self.nodes.keys().copied().collect();
        for to in peers {
            self.send(node, to, Message::Released(released.clone()));
        }
        if self.now < until {
            self.schedule(100 * MS, Event::SendReleased { node, incarnation, until });
        }
    }

    pub(super) fn inject_fault(&mut self) {
        let ids: Vec<NodeId> = self.nodes.keys().copied().collect();
        if !self.options.chaos {
            let leader = ids.iter().copied().find(|node| self.is_healthy_leader(*node));
            if let Some(leader) = leader {
                let freeze = if self.random.chance(50) { 1_000 } else { 8_000 };
                let freeze = self.random.between(20, freeze) * MS;
                self.freeze(leader, freeze);
            }
            let next = self.random.between(9_500, 12_000) * MS;
            self.schedule(next, Event::InjectFault);
            return;
        }
        let node = self.random.pick(&ids);
        // Shell misuse shows up in few runs, so favour the faults that expose it.
        let kinds = if self.options.misuse == Misuse::None { 11 } else { 9 };
        match self.random.between(0, kinds) {
            0 | 1 => {
                let freeze = self.random.between(20, 3_000) * MS;
                self.freeze(node, freeze);
            }
            2 => self.kill(node),
            3 | 4 => self.partition(&[node], &ids),
            5 | 6 => {
                let mut side = ids.clone();
                self.random.shuffle(&mut side);
                side.truncate(ids.len() / 2);
                self.partition(&side, &ids);
            }
            7 => self.log_stalled_until = self.now + self.random.between(50, 900) * MS,
            8 => self.change_voters(5),
            10 => self.hang(node),
            11 => self.hand_over(node),
            _ => self.change_lease(),
        }
        let next = self.random.between(100, 1_500) * MS;
        self.schedule(next, Event::InjectFault);
    }

    /// Silences a new member, which has never had a grant, until about the time at which it is removed for that.
    pub(super) fn silence_new_member(&mut self, node: NodeId) {
        let length = self.random.between(1_200, 2_200) * MS;
        let ids: Vec<NodeId> = self.nodes.keys().copied().collect();
        if self.random.chance(50) {
            self.freeze(node, length);
        } else {
            self.partition_for(&[node], &ids, length);
        }
    }

    pub(super) fn freeze(&mut self, node: NodeId, length: u64) {
        self.trace(|| format!("node {node} freezes for {} ms", length / MS));
        let until = self.now + length;
        self.nodes.get_mut(&node).expect("nodes are fixed").frozen_until = until;
        self.thawed.insert(node, until + 1_000 * MS);
    }

    /// Gives the incarnation a longer lease for a while. The replacement of its program is covered by the rule tests.
    fn hand_over(&mut self, node: NodeId) {
        let Some(process) = &self.nodes[&node].process else { return };
        let incarnation = process.incarnation;
        self.counts.hand_overs += 1;
        let number = self.counts.hand_overs;
        self.propose_via_leader(node, Command::HandOver(node, incarnation, number));
        for _ in 0..3 {
            let delay = self.random.between(300, 3_000) * MS;
            self.schedule(delay, Event::HandedOver { node, incarnation, number });
        }
    }

    /// Hangs a node's disk. Only one node at a time, and never a leader, which would have to step down first.
    fn hang(&mut self, node: NodeId) {
        let is_leader = self.nodes[&node].process.as_ref().is_some_and(|process| process.leading.is_some());
        if is_leader || self.hung.is_some_and(|(.., until)| until > self.now) {
            return;
        }
        let until = self.now + self.random.between(100, 9_000) * MS;
        self.trace(|| format!("node {node} gets nothing of the log for {} ms", (until - self.now) / MS));
        self.hung = Some((node, self.now, until));
        for other in self.nodes.keys().copied().collect::<Vec<_>>() {
            self.schedule((BEHIND_MS + 1) * MS, Event::Views { node: other });
            self.schedule(until - self.now, Event::Views { node: other });
        }
        self.thawed.insert(node, until + 2_000 * MS);
    }

    /// Partitions `side` from the rest, in one or both directions.
    pub(super) fn partition(&mut self, side: &[NodeId], ids: &[NodeId]) {
        let length = self.random.between(100, 4_000) * MS;
        self.partition_for(side, ids, length);
    }

    pub(super) fn partition_for(&mut self, side: &[NodeId], ids: &[NodeId], length: u64) {
        let (outward, inward) = self.random.pick(&[(true, true), (true, true), (true, false), (false, true)]);
        let mut cut = Vec::new();
        for inner in side {
            for outer in ids.iter().filter(|id| !side.contains(id)) {
                if outward {
                    cut.push((*inner, *outer));
                }
                if inward {
                    cut.push((*outer, *inner));
                }
            }
        }
        for pair in &cut {
            *self.blocked_links.entry(*pair).or_default() += 1;
        }
        self.trace(|| format!("{side:?} cut off, outward {outward}, inward {inward}"));
        self.schedule(length, Event::Heal { cut });
    }

    /// Adds or removes one voter, but never before the machine knows the previous change (leases 11).
    pub(super) fn change_voters(&mut self, more: u32) {
        if more > 0 {
            let soon = self.random.between(20, 80) * MS;
            self.schedule(soon, Event::ChangeVoters { more: more - 1 });
        }
        let ids: Vec<NodeId> = self.nodes.keys().copied().collect();
        let Some(node) = ids.iter().copied().find(|node| self.is_healthy_leader(*node)) else { return };
        let mut voters = self.voters_at(self.nodes[&node].disk.stored);
        let process = self.nodes[&node].process.as_ref().expect("it leads well");
        let leader = process.leading.as_ref().expect("it leads well");
        let is_pending = leader.proposals.iter().any(|command| matches!(command, Command::Voters(_)));
        let is_known = process.machine.voters() == voters;
        if !is_known || is_pending || !leader.own_term_committed {
            return;
        }
        let chosen = self.random.pick(&ids);
        if let Some(position) = voters.iter().position(|voter| *voter == chosen) {
            if voters.len() <= 2 || chosen == node {
                return;
            }
            voters.remove(position);
        } else {
            voters.push(chosen);
            voters.sort_unstable();
        }
        self.propose(node, None, Command::Voters(voters));
    }

    pub(super) fn change_lease(&mut self) {
        let lease_ms = self.random.pick(&[1_000, 2_000]);
        let ids: Vec<NodeId> = self.nodes.keys().copied().collect();
        if let Some(node) = ids.iter().copied().find(|node| self.is_healthy_leader(*node)) {
            self.propose(node, None, Command::Lease(lease_ms));
        }
    }
}
