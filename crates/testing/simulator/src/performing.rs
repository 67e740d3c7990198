//! What a node's core wants done, done in the simulated world: a [`node::Shell`] as the service is one.

use crate::clock::MS;
use crate::event::{Event, HostEvent, LinkItem, ServiceEvent};
use crate::fact::Fact;
use crate::rest::CLUSTER_ENDS;
use crate::world::World;
use cluster_state::State;
use cluster_state::command::LogCommand;
use cluster_state::committed_batch::CommittedBatch;
use cluster_state::outcome::Notification;
use consensus::LogLoss;
use consensus::io::{Message, Persist, Snapshot, WitnessCall};
use membership::input::{ConsensusView, MembersView};
use model::{NodeId, VoterId};
use node::{Answer, ComparisonTask, Effects, EndCause, HostCommand, Input, Shell, SnapshotTask, Ticket};

/// The service of one node, while it performs.
struct Performing<'a> {
    world: &'a mut World,
    node: NodeId,
    ended: Option<EndCause>,
}

impl Shell for Performing<'_> {
    fn tell_lease(&mut self, members: Option<MembersView>, view: Option<ConsensusView>) {
        self.world.tell_machine(self.node, members, view);
    }

    fn send(&mut self, message: Message) {
        let message = self.world.message_over_wire(message);
        let to = VoterId::from_u64(message.to);
        let reachable = self.world.computers.get(&to.node).is_some_and(|computer| computer.voter() == to);
        if reachable && self.world.profile.beats && self.world.carry_beat(self.node, &message) {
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
        self.world.begin_write(self.node);
    }

    fn ask_witness(&mut self, call: WitnessCall) {
        self.world.ask_quorum_witness(self.node, call);
    }

    /// The witness sees every state, and readers ask the core itself.
    fn publish(&mut self, _: Option<State>) {}

    fn answer(&mut self, ticket: Ticket, answer: Answer) {
        let Some(service) = self.world.service(self.node) else { return };
        let Some(asked) = service.tickets.remove(&ticket) else { return };
        let state = service.node.state().clone();
        if let (Answer::Readable, Some(floor)) = (&answer, asked.floor) {
            self.world.tell(&Fact::ReadAnswered { node: self.node, floor, state: &state });
            self.world.witness.complete(state.index());
        }
        self.world.client_answered(asked.client, asked.asking, self.node, &answer);
    }

    fn forward(&mut self, command: LogCommand) {
        let leader = self.world.service(self.node).and_then(|service| service.node.leader());
        if let Some(leader) = leader.filter(|leader| *leader != self.node) {
            self.world.send_link(self.node, leader, LinkItem::Proposal(command));
        }
    }

    fn order_host(&mut self, mut command: HostCommand) {
        let node = self.node;
        if let HostCommand::Start(spec) = &mut command {
            self.world.adapt_to_host(spec);
            let boot = self.world.computers[&node].boot(self.world.now);
            let Some(service) = self.world.service(node) else { return };
            let (applied, grant) = (service.node.state().index(), service.grant);
            let (resource, attempt) = (spec.resource, spec.attempt);
            self.world.tell(&Fact::StartOrdered { node, resource, attempt, applied, grant, boot });
        }
        self.world.send_to_host(node, HostEvent::Command(command));
    }

    /// Nobody watches here.
    fn tell_watchers(&mut self, _: Vec<Notification>, _: Vec<(u64, CommittedBatch)>, _: bool) {}

    fn save_snapshot(&mut self, task: SnapshotTask) {
        let data = store_proto::snapshot::encode_snapshot(&task.state.to_image());
        let snapshot = Snapshot { index: task.index, term: task.term, voters: task.voters, data };
        self.later(ServiceEvent::SnapshotSaved(snapshot));
    }

    fn sum_up(&mut self, task: ComparisonTask) {
        let parts = store_proto::snapshot::digest(&task.state.to_image());
        self.later(ServiceEvent::Input(Input::SummedUp { index: task.index, parts }));
    }

    fn end(&mut self, cause: EndCause) {
        self.ended = Some(cause);
    }
}

impl Performing<'_> {
    /// What a thread of its own does.
    fn later(&mut self, what: ServiceEvent) {
        let at = self.world.now + self.world.random.between(MS, 60 * MS);
        let (node, life) = (self.node, self.world.computers[&self.node].life());
        self.world.push(at, Event::Service { node, life, what });
    }
}

impl World {
    pub(crate) fn perform(&mut self, node: NodeId, effects: Effects) {
        if let Some(service) = self.service(node) {
            for batch in &effects.persist {
                service.log.take(batch);
            }
        }
        let is_left = self.forced.is_left(node);
        if !is_left {
            self.watch_state(node);
            self.watch_role(node);
        }
        let mut performing = Performing { world: self, node, ended: None };
        effects.perform(&mut performing);
        let ended = performing.ended;
        if !is_left {
            self.watch_end_of_cluster(node);
        }
        self.watch_end(node, ended);
        self.grant_itself_early(node);
        self.watch_hand_over(node);
    }

    fn watch_end_of_cluster(&mut self, node: NodeId) {
        let Some(service) = self.service(node) else { return };
        if service.node.state().is_shut_down(node) && service.node.is_member() && !service.stopping {
            service.ends_with_cluster = true;
            self.rest.cluster_ends_until = self.now + CLUSTER_ENDS;
            self.stop_service(node);
        }
    }

    fn watch_end(&mut self, node: NodeId, ended: Option<EndCause>) {
        let Some(service) = self.service(node) else { return };
        let state = service.node.state();
        let others_know = || state.config().nodes.keys().all(|node| state.active_incarnation(*node).is_none());
        let released = service.stopping
            && service.host_finished
            && !service.node.is_member()
            && !service.node.leaves_vote_behind()
            && (!service.ends_with_cluster || others_know());
        match ended {
            Some(EndCause::LogLost(LogLoss::LeftBehind { .. })) => self.end_left_behind(node),
            Some(EndCause::LogLost(loss)) => {
                self.fail("starts_from_its_disk", format!("the log of node {node} is not what it was: {loss}"));
            }
            Some(EndCause::StateDiffers) => {
                self.fail("states_are_compared", format!("the cluster says that node {node} has another state"));
            }
            Some(cause) if !service.stopping => {
                self.computer(node).lost_lease = cause.is_lost_lease();
                self.end_service(node, &format!("{cause:?}"));
            }
            _ if released => self.end_service(node, "it was asked to stop"),
            _ => {}
        }
    }
}
