//! What the machines have to say before a command stops or moves something, because the state cannot know it. The
//! command and its plan both pass through here, so they are refused alike.

use super::{busy_disks, move_targets};
use crate::api_handle::ClientApi;
use cluster_state::State;
use cluster_state::command::Command;
use model::Refusal;

/// The rare steps are boxed, because their large futures would slow down every request.
pub(super) async fn check(api: &ClientApi, state: &State, command: &Command) -> Result<(), Refusal> {
    let disks = busy_disks::affected_by(state, command);
    if !disks.is_empty() {
        Box::pin(busy_disks::check(api, state, disks)).await?;
    }
    move_targets::check_can_restart(state, command)?;
    refresh_targets(api, state, command).await;
    Ok(())
}

/// The part of [`check`] that still holds after supposed steps, which would put the disks elsewhere.
pub(super) async fn refresh_targets(api: &ClientApi, state: &State, command: &Command) {
    if move_targets::applies_to(state, command) {
        Box::pin(move_targets::refresh(api, state)).await;
    }
}
