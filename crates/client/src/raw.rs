//! Commands in the form of log entries, for the `quorate` program. No part of the interface: it changes with the log.

use crate::{Client, Refusal, Reply, Transaction};
use proto::command::Command;

pub async fn execute(client: &Client, command: &Command) -> Result<Reply, Refusal> {
    client.execute(command).await
}

/// Returns the reply or refusal that `command` would get now.
pub async fn check(client: &Client, command: &Command) -> Result<Reply, Refusal> {
    client.check(command).await
}

pub fn transaction(steps: Vec<Command>) -> Transaction {
    Transaction { steps }
}
