//! Disks that lose the log without the node's knowledge: they are emptied or restored from an older backup. The node
//! refuses to start, and the operator follows its error message: the node is evicted, reset, and added again with a new
//! storage number.

use crate::event::Event;
use crate::machine::clock::MS;
use crate::world::World;
use model::NodeId;

const GAP_MS_MAX: u64 = 8_000;
/// Probability that a disk is backed up each time. Below 100, so that some backups are very old.
const BACKUP_PERCENT: u64 = 50;

impl World {
    pub(crate) fn schedule_disk_loss(&mut self) {
        let gap = self.random.between(1_000, GAP_MS_MAX) * MS;
        self.schedule(self.now + gap, Event::DiskLoss);
    }

    pub(crate) fn lose_disk(&mut self) {
        if !self.chaos {
            return;
        }
        self.schedule_disk_loss();
        if self.now < self.lasting_until {
            return;
        }
        let node = self.pick_victim();
        // The other nodes must form a quorum without it. The machine stays on, because a power loss could also lose the
        // last seconds of the second mark.
        if self.can_spare_a_node(node) && !self.may_hold_extra_vote(node) && self.computers[&node].service.is_some() {
            self.kill_service(node);
            let emptied = self.random.chance(40);
            let description = self.computer(node).disk.lose_log(emptied);
            self.log(format!("fault: the log of node {node} is {description}"));
            self.counts.faults += 1;
            self.report_lost_log(node);
        }
        for computer in self.computers.values_mut() {
            if self.random.chance(BACKUP_PERCENT) {
                computer.disk.back_up_log();
            }
        }
    }

    /// Returns true if the node has more than its own vote, or may get another through an entry in some log. Losing its
    /// disk would then require an administrator.
    fn may_hold_extra_vote(&self, node: NodeId) -> bool {
        let voter = self.computers[&node].voter();
        let services = self.computers.values().filter_map(|computer| computer.service.as_ref());
        let mut services = services.peekable();
        services.peek().is_none()
            || self.quorum_witness.is_held_by(voter)
            || services.any(|service| {
                let votes = &service.node.status().voters.voters;
                service.log.changes_voters_after(service.observed_index)
                    || votes.iter().any(|vote| vote.second_of() == Some(voter))
            })
    }

    /// Disables a node that refuses to start, until the operator resets it.
    pub(crate) fn refuse_start(&mut self, node: NodeId, error: &raft_log::StorageError) {
        self.log(format!("node {node} refuses to start: {error}"));
        self.counts.refused_starts += 1;
        let computer = self.computer(node);
        (computer.starting, computer.enabled) = (false, false);
    }
}
