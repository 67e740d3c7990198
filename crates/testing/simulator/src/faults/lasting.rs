//! Long-lasting faults, injected one at a time and without other faults. The cluster must recover by itself and in time
//! (`invariants::restarted_in_time`, `invariants::witness_failover`).

use crate::event::Event;
use crate::fact::Fact;
use crate::machine::clock::MS;
use crate::network::{Channel, Route};
use crate::world::World;
use model::NodeId;

const GAP_MS_MAX: u64 = 6_000;
/// Time without faults after a lasting fault.
const PAUSE_MS: u64 = 500;

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum LastingFault {
    /// Writes hang without an error. The network and the processes keep working.
    HungDisk,
    /// The log's connections (TCP) are cut, while heartbeats and grants (UDP) pass.
    CutLinks,
    /// The event loop stalls. The heartbeat thread keeps renewing leases from its last view.
    StalledLoop,
    /// No datagram passes (UDP), while the log is replicated (TCP).
    CutDatagrams,
    /// The whole machine freezes, and later resumes as if no time had passed.
    Frozen,
    PowerOff,
    /// The whole network or all machines pause.
    Pause,
}

impl World {
    pub(crate) fn schedule_lasting_fault(&mut self) {
        if !self.lasting_kinds().is_empty() {
            // The witness needs several calls to get its vote.
            let setup_ms = if self.profile.witness_failover { 3_000 + 8 * self.profile.witness_latency_ms } else { 0 };
            // Short faults come first, so that the lasting one meets the policies that they have triggered.
            let start_ms = if self.loses_a_node() { self.profile.chaos_ms / 2 } else { 2_500 + setup_ms };
            self.schedule(self.now + start_ms * MS, Event::LastingFault);
        }
    }

    fn loses_a_node(&self) -> bool {
        self.profile.default_policies && self.profile.has_random_faults() && !self.profile.isolates_nodes
    }

    /// Returns the time that is added to every write.
    pub(crate) fn disk_latency(&self) -> u64 {
        if self.now < self.profile.chaos_ms / 2 * MS { 0 } else { self.profile.disk_latency_ms * MS }
    }

    fn lasting_kinds(&self) -> Vec<LastingFault> {
        let all = self.profile.witness_failover;
        let kinds = [
            (all || self.profile.hung_disks, LastingFault::HungDisk),
            (all || self.profile.cut_links, LastingFault::CutLinks),
            (all || self.profile.stalled_loops, LastingFault::StalledLoop),
            (all || self.profile.scripts, LastingFault::CutDatagrams),
            (all, LastingFault::Frozen),
            (all || self.loses_a_node(), LastingFault::PowerOff),
            (self.profile.only_pauses, LastingFault::Pause),
        ];
        kinds.into_iter().filter_map(|(on, kind)| on.then_some(kind)).collect()
    }

    pub(crate) fn inject_lasting_fault(&mut self) {
        if !self.chaos {
            return;
        }
        if self.now < self.lasting_until {
            return self.schedule(self.lasting_until, Event::LastingFault);
        }
        let kinds = self.lasting_kinds();
        let (kind, node) = (self.random.pick(&kinds), self.pick_victim());
        let (shortest_ms, longest_ms) = if kind == LastingFault::Pause { (500, 20_000) } else { (6_000, 30_000) };
        // A shorter loss would end before `progress` demands anything.
        let shortest_ms = if self.loses_a_node() { 20_000 } else { shortest_ms };
        let shortest_ms = if self.profile.needs_resets { longest_ms } else { shortest_ms };
        let length = self.random.between(shortest_ms, longest_ms) * MS;
        self.counts.faults += 1;
        self.log(format!("lasting fault: {kind:?} at node {node} for {} ms", length / MS));
        let until = self.now + length;
        if self.profile.witness_failover {
            let faults_end = (self.profile.chaos_ms + 1) * MS;
            self.observe(&Fact::SingleFault { node, kind, until: until.min(faults_end) });
            self.quorum_witness.is_busy = self.profile.busy_witness;
        }
        match kind {
            LastingFault::HungDisk => self.computer(node).disk.hangs_until = until,
            LastingFault::CutLinks => self.cut_channel(Channel::Links, node, until),
            LastingFault::CutDatagrams => {
                self.cut_channel(Channel::Datagrams, node, until);
                if self.profile.needs_resets {
                    self.cut_channel(Channel::Links, node, until);
                }
            }
            LastingFault::Frozen => self.freeze(node, until),
            // The machine boots when the fault phase ends at the latest, because the time limit for recovery begins then.
            LastingFault::PowerOff if self.loses_a_node() => {
                let remaining = ((self.profile.chaos_ms + 1) * MS).saturating_sub(self.now);
                self.lose_power_for(node, length.min(remaining));
            }
            LastingFault::PowerOff => self.lose_power_for(node, length),
            LastingFault::Pause => self.pause_cluster(until),
            LastingFault::StalledLoop => {
                self.computer(node).loop_stalled_until = until;
                self.schedule(until, Event::Thaw { node });
            }
        }
        self.lasting_until = until + PAUSE_MS * MS;
        // Two pauses without a lease between them could add up to more than FreezeTimeout.
        let shortest_gap_ms = if kind == LastingFault::Pause { GAP_MS_MAX / 2 } else { PAUSE_MS };
        let gap = self.random.between(shortest_gap_ms, GAP_MS_MAX) * MS;
        self.schedule(until + gap, Event::LastingFault);
    }

    /// Pauses either the whole network or all machines.
    pub(crate) fn pause_cluster(&mut self, until: u64) {
        let is_network = self.random.chance(50);
        for node in Vec::from_iter(self.computers.keys().copied()) {
            // Switches and hypervisors do not resume all nodes at the same instant.
            let until = until + self.random.between(0, 100) * MS;
            if is_network {
                self.cut_channel(Channel::Datagrams, node, until);
                self.cut_channel(Channel::Links, node, until);
            } else {
                self.freeze(node, until);
            }
        }
    }

    fn cut_channel(&mut self, channel: Channel, node: NodeId, until: u64) {
        let others = self.computers.keys().copied().filter(|other| *other != node);
        let routes: Vec<Route> = others.flat_map(|other| [(node, other), (other, node)]).collect();
        let cut = self.network.cut(routes.iter().map(|route| (channel, *route)).collect());
        self.schedule(until, Event::Heal { cut });
        for (from, to) in routes.into_iter().filter(|_| channel == Channel::Links) {
            let detected_at = self.now + self.random.between(2_000, 4_000) * MS;
            self.schedule(detected_at, Event::LinkTimeout { from, to, cut });
        }
    }
}
