//! Executes several configuration changes as one.

use crate::Client;
use model::Refusal;
use proto::answer::Reply;
use proto::command::Command;
use proto::command::types::Transaction;

impl Client {
    /// Executes all steps or none, as one entry of the history.
    pub async fn execute_all(&self, steps: Vec<Command>) -> Result<Reply, Refusal> {
        match &steps[..] {
            [] => Ok(Reply::Done),
            [only] => self.execute(only).await,
            _ => self
                .execute(&Command::Transaction(Transaction { steps, seen: None }))
                .await
                .map_err(Refusal::without_step),
        }
    }

    /// Returns the refusal that [`Client::execute_all`] would get now.
    pub async fn check_all(&self, steps: Vec<Command>) -> Result<(), Refusal> {
        if steps.is_empty() {
            return Ok(());
        }
        let command = Command::Transaction(Transaction { steps, seen: None });
        self.check(&command).await.map(drop).map_err(Refusal::without_step)
    }
}
