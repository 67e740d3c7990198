//! The one or two networks that all nodes share. With two, one occasionally fails: for all nodes, for one node, or in
//! one direction. The other keeps working, so no lease may expire and no group may move. Paths are selected as in
//! `service::heartbeat::path_selector` and `transport::routes`.

use crate::canary::Canary;
use crate::event::{Event, LinkItem};
use crate::machine::clock::MS;
use crate::network::Route;
use crate::world::World;
use membership::output::PathPolicy;
use model::NodeId;
use std::collections::BTreeSet;

/// Time without a response after which a connection is abandoned for another one: half of the usual lease.
const CONNECTION_TIMEOUT: u64 = 500 * MS;

/// The path on which a datagram arrived.
#[derive(Clone, Copy, Debug)]
pub(crate) struct ReceivePath {
    /// Number of the network. Network 0 is preferred for large messages.
    pub network: usize,
    /// The sender used only this network.
    pub is_only_path: bool,
}

pub(crate) struct RedundantNetworks {
    count: usize,
    failed: usize,
    since: u64,
    until: u64,
    /// Routes on which the failed network delivers nothing.
    routes: BTreeSet<Route>,
}

impl RedundantNetworks {
    pub(crate) fn new(count: usize) -> RedundantNetworks {
        RedundantNetworks { count, failed: 0, since: 0, until: 0, routes: BTreeSet::new() }
    }

    pub(crate) fn passes(&self, now: u64, network: usize, route: Route) -> bool {
        network != self.failed || now >= self.until || !self.routes.contains(&route)
    }

    /// Returns the networks on which to send a datagram.
    pub(crate) fn choose(&self, last_path: Option<ReceivePath>, policy: PathPolicy, canary: Canary) -> Vec<usize> {
        let works = last_path.filter(|last_path| match policy {
            PathPolicy::One => true,
            PathPolicy::SameAsRequest => last_path.is_only_path,
            PathPolicy::All => canary == Canary::StayOnOneNetwork,
        });
        works.map_or((0..self.count).collect(), |last_path| vec![last_path.network])
    }

    /// Returns the departure time of a message on each connection that carries it: all of them, or only the best one if
    /// the message may be large. Copies that are lost with their connection are omitted.
    pub(crate) fn departure(&self, now: u64, route: Route, item: &LinkItem) -> Vec<u64> {
        let is_short = matches!(item, LinkItem::Message(message)
            if !message.is_append() && !message.is_append_response() && message.snapshot.is_none());
        let is_up = |network: &usize| {
            let is_responsive = self.passes(now, *network, route) && self.passes(now, *network, (route.1, route.0));
            is_responsive || now < self.since + CONNECTION_TIMEOUT
        };
        let taken = (0..self.count).filter(is_up).take(if is_short { self.count } else { 1 });
        let departure = |network| match self.passes(now, network, route) {
            true => Some(now),
            false => (self.until < self.since + CONNECTION_TIMEOUT).then_some(self.until),
        };
        taken.filter_map(departure).collect()
    }

    pub(crate) fn heal(&mut self) {
        self.until = 0;
    }
}

impl World {
    pub(crate) fn schedule_network_loss(&mut self) {
        if self.profile.two_networks {
            let at = self.now + self.random.between(1_000, 5_000) * MS;
            self.schedule(at, Event::NetworkLoss);
        }
    }

    pub(crate) fn lose_network(&mut self) {
        if !self.chaos {
            return;
        }
        let (node, nodes) = (self.pick_victim(), self.computers.keys().copied().collect::<Vec<NodeId>>());
        let all = nodes.iter().flat_map(|from| nodes.iter().map(move |to| (*from, *to)));
        let (kind, network) = (self.random.below(4), self.random.below(2) as usize);
        let is_lost = |(from, to): &Route| match kind {
            0 => true,
            1 => *from == node || *to == node,
            2 => *from == node,
            _ => *to == node,
        };
        let routes = all.filter(is_lost).collect();
        let until = self.now + self.random.between(50, 6_000) * MS;
        let scope = match kind {
            0 => "everybody".into(),
            1 => format!("node {node}"),
            2 => format!("what node {node} sends"),
            _ => format!("what is sent to node {node}"),
        };
        self.log(format!("fault: network {network} is lost for {scope}, for {} ms", (until - self.now) / MS));
        self.counts.faults += 1;
        self.networks = RedundantNetworks { count: 2, failed: network, since: self.now, until, routes };
        let next = until + self.random.between(0, 3_000) * MS;
        self.schedule(next, Event::NetworkLoss);
    }
}
