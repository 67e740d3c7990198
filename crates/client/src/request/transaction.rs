//! Executes several configuration changes as one.

use crate::{Client, Transaction};
use model::Refusal;
use proto::answer::Reply;
use proto::command::Command;
use proto::command::types;

impl Client {
    /// Executes all steps or none, as one entry of the history.
    pub async fn commit(&self, transaction: Transaction) -> Result<Reply, Refusal> {
        self.execute_all(transaction.steps).await
    }

    /// Returns the refusal that [`Client::commit`] would get now.
    pub async fn check_transaction(&self, transaction: &Transaction) -> Result<(), Refusal> {
        self.check_all(transaction.steps.clone()).await
    }

    pub(crate) async fn execute_all(&self, steps: Vec<Command>) -> Result<Reply, Refusal> {
        match &steps[..] {
            [] => Ok(Reply::Done),
            [only] => self.execute(only).await,
            _ => self
                .execute(&Command::Transaction(types::Transaction { steps, seen: None }))
                .await
                .map_err(Refusal::without_step),
        }
    }

    pub(crate) async fn check_all(&self, steps: Vec<Command>) -> Result<(), Refusal> {
        if steps.is_empty() {
            return Ok(());
        }
        let command = Command::Transaction(types::Transaction { steps, seen: None });
        self.check(&command).await.map(drop).map_err(Refusal::without_step)
    }
}
