//! Transactions: several configuration changes applied atomically (policies 29).
//!
//! Each step runs as it would alone, with all checks and notifications. If one is refused, the whole state is rolled
//! back. The state is a few shared pointers, so saving it is cheap.

use crate::apply::Apply;
use crate::command::RegistryCommand;
use crate::command::{
    AffinityCommand, Command, FaultDomainCommand, GroupCommand, GroupSetCommand, ResourceCommand, ResourceTypeCommand,
    Transaction,
};
use crate::outcome::{Level, Reply};
use api::keys::Object;
use model::{Refused, Win32Code, message, shell_word};

/// Maximum number of events that the steps of a transaction record, so that a long one does not evict older events.
const EVENTS_MAX: usize = 100;

impl Apply<'_> {
    /// Applies all steps or none. Fails with ERROR_REVISION_MISMATCH if there is a newer change than the caller has
    /// seen, or with the error and index of the first refused step.
    pub(crate) fn apply_transaction(&mut self, transaction: &Transaction) -> Result<Reply, Refused> {
        let Transaction { steps, seen } = transaction;
        let latest = self.state.history.latest();
        if seen.is_some_and(|seen| seen < latest) {
            let message = message!(ChangedMeanwhile { change: latest });
            return Err(Refused::new(Win32Code::ERROR_REVISION_MISMATCH, message).next("quorate history"));
        }
        let is_batch = |step: &Command| matches!(step, Command::Registry(RegistryCommand::Batch { .. }));
        let is_allowed = |step: &Command| step.is_step() || api::record::changes_a_record(step) && !is_batch(step);
        if let Some(index) = steps.iter().position(|step| !is_allowed(step)) {
            return Err(Refused::new(Win32Code::ERROR_INVALID_PARAMETER, message!(IsNoStep)).of_step(index));
        }
        let before = self.state.clone();
        self.events_left = EVENTS_MAX;
        let mut reply = Reply::Done;
        for (index, step) in steps.iter().enumerate() {
            match self.apply_client_command(step) {
                Ok(Reply::Done) => {}
                Ok(Reply::Stored) if reply == Reply::Pending => {}
                Ok(other) => reply = other,
                Err(refused) => {
                    self.roll_back(before);
                    return Err(drop_stale_suggestion(refused, &steps[..index]).of_step(index));
                }
            }
        }
        self.events_left = usize::MAX;
        if self.events_dropped > 0 {
            let (subject, text) =
                (self.state.subject(&Object::Cluster), message!(MoreWasChanged { more: self.events_dropped }));
            self.record(Level::Information, subject, "policies 29.1", text, Vec::new());
        }
        Ok(reply)
    }
}

/// Drops the suggested next command if it names an object that only the rolled-back steps created.
fn drop_stale_suggestion(refused: Refused, earlier_steps: &[Command]) -> Refused {
    let names = earlier_steps.iter().filter_map(created_name).map(shell_word);
    match names.into_iter().any(|name| refused.next.contains(&name)) {
        true => refused.next(""),
        false => refused,
    }
}

/// Returns the name of the object that a step creates.
fn created_name(step: &Command) -> Option<&str> {
    match step {
        Command::Group(GroupCommand::Create { name, .. })
        | Command::Resource(ResourceCommand::Create { name, .. })
        | Command::ResourceType(ResourceTypeCommand::Create { name, .. })
        | Command::GroupSet(
            GroupSetCommand::Create { name, .. } | GroupSetCommand::CreateAvailabilitySet { name, .. },
        )
        | Command::Affinity(AffinityCommand::Create { name, .. })
        | Command::FaultDomain(FaultDomainCommand::Create { name, .. }) => Some(name),
        _ => None,
    }
}
