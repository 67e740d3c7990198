//! Faults that last: longer than any other, and while nothing else is wrong. The cluster has to get over them by itself, and in time
//! (`invariants::restarted_in_time`, `invariants::witness_failover`).

use crate::clock::MS;
use crate::event::Event;
use crate::fact::Fact;
use crate::network::{Channel, Way};
use crate::world::World;
use model::NodeId;

const GAP_MS: u64 = 6_000;
/// How long the world is left alone afterwards.
const PAUSE_MS: u64 = 500;

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Lasting {
    /// The disk takes no write, and says nothing; network and processes go on.
    HungDisk,
    /// No connection of the log works (TCP), while heartbeats and grants pass (UDP).
    CutLinks,
    /// The event loop does nothing; the heartbeat thread goes on, and renews leases on what it was told last.
    StalledLoop,
    /// No datagram passes (UDP), while the log is replicated (TCP).
    CutDatagrams,
    /// The whole machine stands still, and later goes on as if no time had passed.
    Frozen,
    PowerOff,
}

impl World {
    pub(crate) fn plan_lasting_fault(&mut self) {
        if !self.lasting_kinds().is_empty() {
            // A witness takes some calls to get its vote.
            let setup_ms = if self.profile.witness_failover { 3_000 + 8 * self.profile.witness_latency_ms } else { 0 };
            self.push(self.now + (2_500 + setup_ms) * MS, Event::LastingFault);
        }
    }

    fn lasting_kinds(&self) -> Vec<Lasting> {
        let all = self.profile.witness_failover;
        let kinds = [
            (all || self.profile.hung_disks, Lasting::HungDisk),
            (all || self.profile.cut_links, Lasting::CutLinks),
            (all || self.profile.stalled_loops, Lasting::StalledLoop),
            (all, Lasting::CutDatagrams),
            (all, Lasting::Frozen),
            (all, Lasting::PowerOff),
        ];
        kinds.into_iter().filter_map(|(on, kind)| on.then_some(kind)).collect()
    }

    pub(crate) fn make_lasting_trouble(&mut self) {
        if !self.chaos {
            return;
        }
        if self.now < self.lasting_until {
            return self.push(self.lasting_until, Event::LastingFault);
        }
        let kinds = self.lasting_kinds();
        let (kind, node) = (self.random.pick(&kinds), self.victim());
        let length = self.random.between(6_000, 30_000) * MS;
        self.counts.faults += 1;
        self.note(format!("lasting fault: {kind:?} at node {node} for {} ms", length / MS));
        let until = self.now + length;
        if self.profile.witness_failover {
            let calm = (self.profile.chaos_ms + 1) * MS;
            self.tell(&Fact::LoneFault { node, kind, until: until.min(calm) });
            self.quorum_witness.is_busy = self.profile.busy_witness;
        }
        match kind {
            Lasting::HungDisk => self.computer(node).disk.hangs_until = until,
            Lasting::CutLinks => self.cut_channel(Channel::Links, node, until),
            Lasting::CutDatagrams => self.cut_channel(Channel::Datagrams, node, until),
            Lasting::Frozen => self.freeze(node, until),
            Lasting::PowerOff => self.lose_power_for(node, length),
            Lasting::StalledLoop => {
                self.computer(node).loop_stalled_until = until;
                self.push(until, Event::Thaw { node });
            }
        }
        self.lasting_until = until + PAUSE_MS * MS;
        let gap = self.random.between(PAUSE_MS, GAP_MS) * MS;
        self.push(until + gap, Event::LastingFault);
    }

    fn cut_channel(&mut self, channel: Channel, node: NodeId, until: u64) {
        let others = self.computers.keys().copied().filter(|other| *other != node);
        let ways: Vec<Way> = others.flat_map(|other| [(node, other), (other, node)]).collect();
        let cut = self.network.cut(ways.iter().map(|way| (channel, *way)).collect());
        self.push(until, Event::Heal { cut });
        for (from, to) in ways.into_iter().filter(|_| channel == Channel::Links) {
            let noticed = self.now + self.random.between(2_000, 4_000) * MS;
            self.push(noticed, Event::LinkTimeout { from, to, cut });
        }
    }
}
