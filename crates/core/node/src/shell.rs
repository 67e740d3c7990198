//! The [`Shell`] trait, which executes the effects of a node's core, and the order of execution. The service and the
//! simulator implement it.

use crate::effects::{ClientResponse, Effects, EndCause, SnapshotTask};
use crate::host::HostCommand;
use crate::input::Ticket;
use crate::internal_error::InternalError;
use crate::leader::state_comparison::ComparisonTask;
use crate::stop::StopEffects;
use cluster_state::State;
use cluster_state::command::LogCommand;
use cluster_state::committed_batch::CommittedBatch;
use cluster_state::outcome::Notification;
use consensus::io::{Message, Persist, WitnessCall};
use membership::input::{ConsensusView, MembersView};

pub trait Shell {
    /// Updates the lease machine. It must receive `members` before `view`.
    fn update_lease_machine(&mut self, members: Option<MembersView>, view: Option<ConsensusView>);
    fn send(&mut self, message: Message);
    /// Writes the batches in order, each atomically, then responds with `Input::Persisted`. `batches` is never empty.
    fn persist(&mut self, batches: Vec<Persist>);
    /// Calls the witness asynchronously, then responds with `Input::Witness`, even if the witness is unreachable.
    fn call_witness(&mut self, call: WitnessCall);
    /// Publishes the state to readers. `None` means that the state is unchanged, but other published data may have
    /// changed.
    fn publish(&mut self, state: Option<State>);
    fn respond(&mut self, ticket: Ticket, response: ClientResponse);
    /// Forwards a proposal to the leader, which is another node.
    fn forward(&mut self, command: LogCommand);
    fn command_host(&mut self, command: HostCommand);
    /// See [`Effects::notifications`], [`Effects::batches`] and [`Effects::missed_notifications`].
    fn notify_watchers(
        &mut self,
        notifications: Vec<Notification>,
        batches: Vec<(u64, CommittedBatch)>,
        missed_notifications: bool,
    );
    /// Encodes and saves the snapshot, then responds with `Input::SnapshotTaken`, or with why it has not.
    fn save_snapshot(&mut self, task: SnapshotTask);
    /// Checksums the state, then responds with `Input::ChecksumComputed`.
    fn compute_checksum(&mut self, task: ComparisonTask);
    fn log_internal_error(&mut self, error: InternalError);
    fn stop(&mut self, effects: StopEffects);
    /// Ends this incarnation and releases all of its resources.
    fn end(&mut self, cause: EndCause);
}

impl Effects {
    /// Executes the effects. The order matters in three places:
    ///
    /// - The lease machine is updated first. A leader that considers itself settled must know every removal in its log,
    ///   and the promise for a term must hold before a message of that term is sent (leases, "What the shell must do").
    /// - The state is published, and watchers are notified, before any response that refers to it.
    /// - The incarnation ends last, after all other effects have been emitted.
    pub fn execute(self, shell: &mut impl Shell) {
        shell.update_lease_machine(self.members, self.consensus_view);
        self.send.into_iter().for_each(|message| shell.send(message));
        if !self.persist.is_empty() {
            shell.persist(self.persist);
        }
        self.witness.into_iter().for_each(|call| shell.call_witness(call));
        shell.publish(self.published);
        shell.notify_watchers(self.notifications, self.batches, self.missed_notifications);
        self.responses.into_iter().for_each(|(ticket, response)| shell.respond(ticket, response));
        self.forward.into_iter().for_each(|command| shell.forward(command));
        self.host.into_iter().for_each(|command| shell.command_host(command));
        if let Some(task) = self.snapshot {
            shell.save_snapshot(task);
        }
        if let Some(task) = self.comparison {
            shell.compute_checksum(task);
        }
        self.internal_errors.into_iter().for_each(|error| shell.log_internal_error(error));
        shell.stop(self.stop);
        if let Some(cause) = self.ended {
            shell.end(cause);
        }
    }
}
