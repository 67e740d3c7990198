//! Executes the effects of a node's core in the simulated world: the simulator's implementation of [`node::Shell`].

use crate::event::{Event, HostEvent, LinkItem, ServiceEvent};
use crate::fact::Fact;
use crate::machine::clock::MS;
use crate::world::World;
use cluster_state::State;
use cluster_state::command::LogCommand;
use cluster_state::committed_batch::CommittedBatch;
use cluster_state::outcome::Notification;
use consensus::LogLoss;
use consensus::io::{Message, Persist, WitnessCall};
use membership::input::{ConsensusView, MembersView};
use model::{NodeId, VoterId};
use node::{
    ClientResponse, ComparisonTask, Effects, EndCause, HostCommand, Input, InternalError, Shell, SnapshotTask,
    StopCause, StopEffects, Ticket,
};

/// The shell of one node while it executes one set of effects.
struct SimulatedShell<'a> {
    world: &'a mut World,
    node: NodeId,
    ended: Option<EndCause>,
    exit: Option<StopCause>,
}

impl Shell for SimulatedShell<'_> {
    fn update_lease_machine(&mut self, members: Option<MembersView>, view: Option<ConsensusView>) {
        self.world.update_lease_machine(self.node, members, view);
    }

    fn send(&mut self, message: Message) {
        let message = self.world.round_trip_message(message);
        let to = VoterId::from_u64(message.to);
        let reachable = self.world.computers.get(&to.node).is_some_and(|computer| computer.voter() == to);
        if reachable && self.world.profile.beats && self.world.send_beat(self.node, &message) {
            return;
        }
        let snapshot = message.snapshot.is_some();
        let sent = reachable && self.world.send_link(self.node, to.node, LinkItem::Message(Box::new(message)));
        if snapshot && !sent {
            self.world.feed(self.node, Input::SnapshotSent { to: to.node, arrived: false });
        }
    }

    fn persist(&mut self, batches: Vec<Persist>) {
        let now = self.world.computers[&self.node].boot(self.world.now);
        let computer = self.world.computer(self.node);
        batches.into_iter().for_each(|batch| computer.disk.submit(now, batch));
        self.world.start_disk_write(self.node);
    }

    fn call_witness(&mut self, call: WitnessCall) {
        self.world.call_quorum_witness(self.node, call);
    }

    /// Nothing to do: the oracle sees every state, and reads query the core directly.
    fn publish(&mut self, _: Option<State>) {}

    fn respond(&mut self, ticket: Ticket, response: ClientResponse) {
        let Some(service) = self.world.service(self.node) else { return };
        let Some(waiter) = service.tickets.remove(&ticket) else { return };
        let state = service.node.state().clone();
        if let (ClientResponse::Readable, Some(floor)) = (&response, waiter.floor) {
            self.world.observe(&Fact::ReadAnswered { node: self.node, floor, state: &state });
            self.world.oracle.complete(state.index());
        }
        self.world.handle_client_response(waiter.client, waiter.try_number, self.node, &response);
    }

    fn forward(&mut self, command: LogCommand) {
        let leader = self.world.service(self.node).and_then(|service| service.node.leader());
        if let Some(leader) = leader.filter(|leader| *leader != self.node) {
            self.world.send_link(self.node, leader, LinkItem::Proposal(command));
        }
    }

    fn command_host(&mut self, command: HostCommand) {
        let node = self.node;
        if let HostCommand::Start(spec) = &command {
            let boot = self.world.computers[&node].boot(self.world.now);
            let Some(service) = self.world.service(node) else { return };
            let (applied, grant) = (service.node.state().index(), service.grant);
            let (resource, attempt) = (spec.resource, spec.attempt);
            self.world.observe(&Fact::StartOrdered { node, resource, attempt, applied, grant, boot });
        }
        self.world.send_to_host(node, HostEvent::Command(command));
    }

    /// The simulation has no watchers.
    fn notify_watchers(&mut self, _: Vec<Notification>, _: Vec<(u64, CommittedBatch)>, _: bool) {}

    fn save_snapshot(&mut self, task: SnapshotTask) {
        match task.encode() {
            Ok(snapshot) => self.complete_later(ServiceEvent::SnapshotSaved(snapshot)),
            Err(error) => self.log_internal_error(error),
        }
    }

    fn compute_checksum(&mut self, task: ComparisonTask) {
        let parts = store_proto::snapshot::digest(&task.state.to_image());
        self.complete_later(ServiceEvent::Input(Input::ChecksumComputed { index: task.index, parts }));
    }

    fn log_internal_error(&mut self, error: InternalError) {
        self.world.fail("no_panic", error.to_string());
    }

    fn stop(&mut self, effects: StopEffects) {
        effects.notices.iter().for_each(|notice| self.world.log(format!("node {}: {notice}", self.node)));
        if effects.finish_host {
            self.world.order_finish(self.node);
        }
        self.exit = effects.exit;
    }

    fn end(&mut self, cause: EndCause) {
        self.ended = Some(cause);
    }
}

impl SimulatedShell<'_> {
    /// Delivers the result of a background task after a random delay.
    fn complete_later(&mut self, what: ServiceEvent) {
        let at = self.world.now + self.world.random.between(MS, 60 * MS);
        let (node, service_id) = (self.node, self.world.computers[&self.node].service_id());
        self.world.schedule(at, Event::Service { node, service_id, what });
    }
}

impl World {
    pub(crate) fn execute_effects(&mut self, node: NodeId, effects: Effects) {
        if let Some(service) = self.service(node) {
            for batch in &effects.persist {
                service.log.append(batch);
            }
        }
        let is_left_behind = self.forced.is_left_behind(node);
        if !is_left_behind {
            self.observe_state(node);
            self.observe_role(node);
        }
        let mut shell = SimulatedShell { world: self, node, ended: None, exit: None };
        effects.execute(&mut shell);
        let SimulatedShell { ended, exit, .. } = shell;
        self.check_service_exit(node, ended, exit);
        self.grant_itself_early(node);
        self.advance_hand_over(node);
    }

    fn check_service_exit(&mut self, node: NodeId, ended: Option<EndCause>, exit: Option<StopCause>) {
        match ended {
            Some(EndCause::LogLost(LogLoss::LeftBehind { .. })) => self.stop_left_behind(node),
            Some(EndCause::LogLost(loss)) => {
                self.fail("starts_from_its_disk", format!("the log of node {node} is not what it was: {loss}"));
            }
            Some(EndCause::StateDiffers) => {
                self.fail("states_are_compared", format!("the cluster says that node {node} has another state"));
            }
            Some(cause) => {
                self.computer(node).lost_lease = cause.is_lost_lease();
                self.exit_service(node, &format!("{cause:?}"));
            }
            None => {
                let Some(cause) = exit else { return };
                self.counts.stops += 1;
                self.exit_service(node, &format!("{cause:?}"));
            }
        }
    }
}
