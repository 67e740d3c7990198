//! Rounds of orderly stops (`invariants::stops_keep_quorum`). Some or all services get SIGTERM, together or in turn, or
//! the cluster is shut down. Machines stall for less than a lease meanwhile, and some applications are slow to stop.

use crate::actors::client::Client;
use crate::event::{Event, StopsEvent};
use crate::fact::Fact;
use crate::machine::clock::MS;
use crate::machine::computer::Computer;
use crate::world::World;
use cluster_state::command::{ClusterCommand, Command};
use node::StopRequest;

const POLL_INTERVAL: u64 = 200 * MS;
/// How long the services stay away after the last one has exited. A lost quorum has to show in this time.
const ABSENCE_MS: u64 = 5_000;

impl World {
    pub(crate) fn schedule_orderly_stops(&mut self) {
        if self.profile.orderly_stops && self.chaos {
            let at = self.now + self.random.between(500, 4_000) * MS;
            self.schedule(at, Event::Stops(StopsEvent::Begin));
        }
    }

    pub(crate) fn handle_stops(&mut self, event: StopsEvent) {
        match event {
            StopsEvent::Begin if self.chaos => self.begin_stops(),
            StopsEvent::Signal { node, restarts } if self.chaos => {
                self.computer(node).enabled = restarts;
                self.stop_service(node, StopRequest::AfterDrain, 0);
                if self.random.chance(25) {
                    let (stalled, length) = (self.pick_victim(), self.random.between(10, 400) * MS);
                    self.log(format!("node {stalled} stalls for {} ms", length / MS));
                    self.freeze(stalled, self.now + length);
                }
            }
            StopsEvent::Begin | StopsEvent::Signal { .. } => {}
            StopsEvent::Await(services) if self.chaos => {
                if services.iter().any(|(node, id)| self.computers[node].service_id() == *id) {
                    self.schedule(self.now + POLL_INTERVAL, Event::Stops(StopsEvent::Await(services)));
                } else {
                    let absence_ms = ABSENCE_MS + 4 * self.profile.witness_latency_ms;
                    self.schedule(self.now + absence_ms * MS, Event::Stops(StopsEvent::End));
                }
            }
            StopsEvent::Await(_) | StopsEvent::End => {
                self.observe(&Fact::StopsEnd);
                for node in Vec::from_iter(self.computers.keys().copied()) {
                    self.computer(node).enabled = true;
                    let delay = self.random.between(0, 300) * MS;
                    self.schedule_start(node, delay);
                }
                self.schedule_orderly_stops();
            }
        }
    }

    fn begin_stops(&mut self) {
        let is_member = |computer: &Computer| {
            computer.service.as_ref().is_some_and(|service| service.node.is_member() && !service.node.is_stopping())
        };
        let client = self.clients.iter().position(Client::is_idle);
        let Some(client) = client.filter(|_| self.computers.values().all(is_member)) else {
            return self.schedule(self.now + POLL_INTERVAL, Event::Stops(StopsEvent::Begin));
        };
        let mut stopping = Vec::from_iter(self.computers.keys().copied());
        self.random.shuffle(&mut stopping);
        let is_shutdown = self.random.chance(12);
        let count = if is_shutdown { stopping.len() } else { self.random.between(1, stopping.len() as u64) as usize };
        let staying = stopping.split_off(count);
        self.log(format!("nodes {stopping:?} are to stop, and {staying:?} stay"));
        self.observe(&Fact::StopsBegin { staying: &staying });
        let services = stopping.iter().map(|node| (*node, self.computers[node].service_id())).collect();
        self.schedule(self.now, Event::Stops(StopsEvent::Await(services)));
        self.counts.faults += count as u64;
        if is_shutdown {
            self.computers.values_mut().for_each(|computer| computer.enabled = false);
            return self.start_command(client, Command::Cluster(ClusterCommand::Shutdown).into());
        }
        let spread_ms = self.random.pick(&[1, 30, 500, 4_000]);
        for node in stopping {
            let (at, restarts) = (self.now + self.random.between(0, spread_ms * MS), self.random.chance(15));
            self.schedule(at, Event::Stops(StopsEvent::Signal { node, restarts }));
        }
    }
}
