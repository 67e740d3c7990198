//! Disks that lose the log behind the back of a node: emptied, or put back to an older copy. The node refuses to start, and the operator
//! does what its message says (`operator`): it is evicted, reset, and added again under a new storage number.

use crate::event::Event;
use crate::machine::clock::MS;
use crate::world::World;
use model::NodeId;

const GAP_MS_MAX: u64 = 8_000;
/// Not all at each time, so that some copies are of the first days.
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
        // The others have to be a quorum without it. Its machine goes on: a loss of power may take the last seconds of the second mark too.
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

    /// It has more than its own vote, or may get another one by what is in some log: only an administrator can go on without its disk.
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

    /// Until the operator has seen to it.
    pub(crate) fn refuse_start(&mut self, node: NodeId, error: &raft_log::StorageError) {
        self.log(format!("node {node} refuses to start: {error}"));
        self.counts.refused_starts += 1;
        let computer = self.computer(node);
        (computer.starting, computer.enabled) = (false, false);
    }
}
