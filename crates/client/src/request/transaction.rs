//! Executes several configuration changes as one.

use crate::Client;
use model::{Refusal, Version};
use proto::answer::Reply;
use proto::command::Command;
use proto::command::types::{GroupCommand, ResourceCommand, Transaction};

impl Client {
    /// Executes all steps or none, as one entry of the history.
    ///
    /// Functional level 1 has no transactions. There the steps are executed in turn, and after a refusal the groups and
    /// resources that they have created are deleted again.
    pub async fn execute_all(&self, steps: Vec<Command>) -> Result<Reply, Refusal> {
        match &steps[..] {
            [] => Ok(Reply::Done),
            [only] => self.execute(only).await,
            _ if self.has_level(Version::SECOND).await? => self
                .execute(&Command::Transaction(Transaction { steps, seen: None }))
                .await
                .map_err(Refusal::without_step),
            _ => self.execute_in_turn(&steps).await,
        }
    }

    /// Returns the refusal that [`Client::execute_all`] would get now. At functional level 1, checks only the first step.
    pub async fn check_all(&self, steps: Vec<Command>) -> Result<(), Refusal> {
        let command = match steps.first() {
            None => return Ok(()),
            Some(first) if !self.has_level(Version::SECOND).await? => first.clone(),
            Some(_) => Command::Transaction(Transaction { steps, seen: None }),
        };
        self.check(&command).await.map(drop).map_err(Refusal::without_step)
    }

    async fn execute_in_turn(&self, steps: &[Command]) -> Result<Reply, Refusal> {
        let mut reply = Reply::Done;
        for (index, step) in steps.iter().enumerate() {
            match self.execute(step).await {
                Ok(Reply::Done) => {}
                Ok(other) => reply = other,
                Err(mut refusal) => {
                    let mut failed_deletion = None;
                    for undo in steps[..index].iter().rev().filter_map(deletion_of) {
                        failed_deletion = self.execute(&undo).await.err().or(failed_deletion);
                    }
                    if let Some(failed) = failed_deletion {
                        let cause = refusal.message.trim_end_matches('.');
                        refusal.message = format!("{cause}; what was created could not be deleted: {}", failed.message);
                    }
                    return Err(refusal);
                }
            }
        }
        Ok(reply)
    }
}

fn deletion_of(step: &Command) -> Option<Command> {
    Some(match step {
        Command::Group(GroupCommand::Create { id, .. }) => {
            Command::Group(GroupCommand::Delete { group: id.to_string(), force: true })
        }
        Command::Resource(ResourceCommand::Create { id, .. }) => {
            Command::Resource(ResourceCommand::Delete { resource: id.to_string() })
        }
        _ => return None,
    })
}
