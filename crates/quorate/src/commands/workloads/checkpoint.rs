//! Implements `quorate resource checkpoint`.

use super::super::Session;
use crate::args::workloads::resource::CheckpointChange;
use crate::exit_status::Failure;
use crate::outcome::Outcome;
use crate::render;
use crate::view::CheckpointView;

pub(crate) async fn run(session: &Session<'_>, resource: &str, change: CheckpointChange) -> Result<Outcome, Failure> {
    let client = &session.client;
    if !change.add.is_empty() {
        client.add_checkpoints(resource, &change.add).await?;
    }
    if !change.remove.is_empty() {
        client.remove_checkpoints(resource, &change.remove).await?;
    }
    let views: Vec<CheckpointView> =
        client.checkpoints(resource).await?.into_iter().map(CheckpointView::from).collect();
    Ok(Outcome::new(views, |views, page| render::checkpoint_list(page, views)))
}
