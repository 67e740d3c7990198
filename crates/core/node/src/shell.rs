//! What performs the effects of a node's core, and in which order: the service does it in the world, the simulator in its own.

use crate::effects::{ClientResponse, Effects, EndCause, SnapshotTask};
use crate::host::HostCommand;
use crate::input::Ticket;
use crate::leader::state_comparison::ComparisonTask;
use cluster_state::State;
use cluster_state::command::LogCommand;
use cluster_state::committed_batch::CommittedBatch;
use cluster_state::outcome::Notification;
use consensus::io::{Message, Persist, WitnessCall};
use membership::input::{ConsensusView, MembersView};

pub trait Shell {
    /// The lease machine learns of the members before the view.
    fn update_lease_machine(&mut self, members: Option<MembersView>, view: Option<ConsensusView>);
    fn send(&mut self, message: Message);
    /// Writes in order, each as a whole; then `Input::Persisted`. There is at least one.
    fn persist(&mut self, batches: Vec<Persist>);
    /// At its place, beside everything else; then `Input::Witness`, also when the place does not answer.
    fn call_witness(&mut self, call: WitnessCall);
    /// `None`: the state is the same, but something else that readers see may have changed.
    fn publish(&mut self, state: Option<State>);
    fn respond(&mut self, ticket: Ticket, response: ClientResponse);
    /// To the leader, who is another node.
    fn forward(&mut self, command: LogCommand);
    fn command_host(&mut self, command: HostCommand);
    /// See [`Effects::notifications`], [`Effects::batches`] and [`Effects::missed_notifications`].
    fn notify_watchers(
        &mut self,
        notifications: Vec<Notification>,
        batches: Vec<(u64, CommittedBatch)>,
        missed_notifications: bool,
    );
    /// Encodes and saves; then `Input::SnapshotTaken`.
    fn save_snapshot(&mut self, task: SnapshotTask);
    /// Then `Input::ChecksumComputed`.
    fn compute_checksum(&mut self, task: ComparisonTask);
    /// Lets go of everything and starts again.
    fn end(&mut self, cause: EndCause);
}

impl Effects {
    /// The order matters three times. The lease machine is told first: a leader that calls itself settled must know every removal in its
    /// log, and a promise of a term must hold before a message of that term leaves (leases, "What the shell must do"). Nobody is answered
    /// before the state that the answer speaks of can be read. And this life ends last, when all that it owes has been given out.
    pub fn execute(self, shell: &mut impl Shell) {
        shell.update_lease_machine(self.members, self.consensus_view);
        self.send.into_iter().for_each(|message| shell.send(message));
        if !self.persist.is_empty() {
            shell.persist(self.persist);
        }
        self.witness.into_iter().for_each(|call| shell.call_witness(call));
        shell.publish(self.published);
        self.responses.into_iter().for_each(|(ticket, response)| shell.respond(ticket, response));
        self.forward.into_iter().for_each(|command| shell.forward(command));
        self.host.into_iter().for_each(|command| shell.command_host(command));
        shell.notify_watchers(self.notifications, self.batches, self.missed_notifications);
        if let Some(task) = self.snapshot {
            shell.save_snapshot(task);
        }
        if let Some(task) = self.comparison {
            shell.compute_checksum(task);
        }
        if let Some(cause) = self.ended {
            shell.end(cause);
        }
    }
}
