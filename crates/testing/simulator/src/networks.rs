//! The networks that all nodes share: one, or two. Of two one is lost now and then: for everybody, for one node, or in one direction only. The other
//! one works meanwhile, so no lease ends and nothing moves. What goes over which is as in service::speaking and transport::routes.

use crate::canary::Canary;
use crate::clock::MS;
use crate::event::{Event, LinkItem};
use crate::network::Way;
use crate::world::World;
use membership::output::Over;
use model::NodeId;
use std::collections::BTreeSet;

/// A connection without an answer for so long is given up where there is another one: half of the usual lease.
const PATIENCE: u64 = 500 * MS;

/// How a service has heard another one last.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Heard {
    /// 0 is the best one for what may be large.
    pub network: usize,
    /// It spoke over this one only.
    pub alone: bool,
}

pub(crate) struct Networks {
    count: usize,
    lost: usize,
    since: u64,
    until: u64,
    /// From whom and to whom the lost one brings nothing.
    ways: BTreeSet<Way>,
}

impl Networks {
    pub(crate) fn new(count: usize) -> Networks {
        Networks { count, lost: 0, since: 0, until: 0, ways: BTreeSet::new() }
    }

    pub(crate) fn passes(&self, now: u64, network: usize, way: Way) -> bool {
        network != self.lost || now >= self.until || !self.ways.contains(&way)
    }

    /// Over which of them a datagram goes.
    pub(crate) fn choose(&self, heard: Option<Heard>, over: Over, canary: Canary) -> Vec<usize> {
        let works = heard.filter(|heard| match over {
            Over::One => true,
            Over::AsAsked => heard.alone,
            Over::All => canary == Canary::StayOnOneNetwork,
        });
        works.map_or((0..self.count).collect(), |heard| vec![heard.network])
    }

    /// When a message begins to move over each connection that it is sent on: all of them, or the best one where it may be large. Without the one
    /// that is lost with its connection.
    pub(crate) fn moves(&self, now: u64, way: Way, item: &LinkItem) -> Vec<u64> {
        let is_short = matches!(item, LinkItem::Message(message)
            if !message.appends() && !message.acknowledges() && message.snapshot.is_none());
        let is_up = |network: &usize| {
            let answers = self.passes(now, *network, way) && self.passes(now, *network, (way.1, way.0));
            answers || now < self.since + PATIENCE
        };
        let taken = (0..self.count).filter(is_up).take(if is_short { self.count } else { 1 });
        let moves = |network| match self.passes(now, network, way) {
            true => Some(now),
            false => (self.until < self.since + PATIENCE).then_some(self.until),
        };
        taken.filter_map(moves).collect()
    }

    pub(crate) fn heal(&mut self) {
        self.until = 0;
    }
}

impl World {
    pub(crate) fn plan_network_loss(&mut self) {
        if self.profile.two_networks {
            let at = self.now + self.random.between(1_000, 5_000) * MS;
            self.push(at, Event::NetworkLoss);
        }
    }

    pub(crate) fn lose_network(&mut self) {
        if !self.chaos {
            return;
        }
        let (node, nodes) = (self.victim(), self.computers.keys().copied().collect::<Vec<NodeId>>());
        let all = nodes.iter().flat_map(|from| nodes.iter().map(move |to| (*from, *to)));
        let (kind, network) = (self.random.below(4), self.random.below(2) as usize);
        let is_lost = |(from, to): &Way| match kind {
            0 => true,
            1 => *from == node || *to == node,
            2 => *from == node,
            _ => *to == node,
        };
        let ways = all.filter(is_lost).collect();
        let until = self.now + self.random.between(50, 6_000) * MS;
        let whose = match kind {
            0 => "everybody".into(),
            1 => format!("node {node}"),
            2 => format!("what node {node} sends"),
            _ => format!("what is sent to node {node}"),
        };
        self.note(format!("fault: network {network} is lost for {whose}, for {} ms", (until - self.now) / MS));
        self.counts.faults += 1;
        self.networks = Networks { count: 2, lost: network, since: self.now, until, ways };
        let next = until + self.random.between(0, 3_000) * MS;
        self.push(next, Event::NetworkLoss);
    }
}
