//! Implements `quorate resource checkpoint`.

use super::super::Session;
use crate::args::workloads::resource::CheckpointChange;
use crate::exit_status::Failure;
use crate::outcome::Outcome;
use crate::render;

pub(crate) async fn run(session: &Session<'_>, resource: &str, change: CheckpointChange) -> Result<Outcome, Failure> {
    let client = &session.client;
    if !change.add.is_empty() {
        client.add_checkpoints(resource, &change.add).await?;
    }
    if !change.remove.is_empty() {
        client.remove_checkpoints(resource, &change.remove).await?;
    }
    Ok(Outcome::list(client.checkpoints(resource).await?, render::checkpoint_list))
}
