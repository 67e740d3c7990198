//! Advances a rolling update at functional level 3, where `apply` has to decide as earlier releases do. The services
//! then ask the same decision function, and send its answer as commands.

use crate::api_handle::ClientApi;
use crate::peers::new_request_id;
use crate::runtime::published_state::PublishedState;
use api::rolling_update::UpdateRun;
use cluster_state::command::{Command, StepOutcome};
use cluster_state::runtime::{UpdateDecision, UpdateProgress};
use model::{Refusal, Win32Code};
use std::time::Duration;

/// Refusals that say nothing about the request itself.
const TRANSIENT: [Win32Code; 3] =
    [Win32Code::ERROR_CLUSTER_NO_QUORUM, Win32Code::ERROR_TIMEOUT, Win32Code::ERROR_CLUSTER_NODE_SHUTTING_DOWN];

#[derive(Default)]
pub(super) struct Driver {
    progress: UpdateProgress,
}

impl Driver {
    /// The node whose turn it is advances the run. The leader only stops it, because that node may never return.
    pub(super) async fn advance(
        &mut self,
        api: &ClientApi,
        published: &PublishedState,
        run: &UpdateRun,
        is_my_turn: bool,
        mut outcome: Option<StepOutcome>,
        elapsed: Duration,
    ) -> Result<(), Refusal> {
        let state = &published.state;
        // The cluster's time stands still between entries.
        let now = match self.progress.revision == run.revision {
            true => self.progress.gate.started.plus_ms(elapsed.as_millis() as u64),
            false => state.time(),
        };
        loop {
            match state.decide_update(run, &mut self.progress, outcome.take(), now) {
                UpdateDecision::Stop { run, commands } if is_my_turn || published.is_led_by(api.me()) => {
                    execute(api, run.store_command()).await?;
                    for command in commands {
                        if let Err(refusal) = execute(api, command).await {
                            tracing::warn!(%refusal, "a step of stopping the update was refused");
                        }
                    }
                }
                UpdateDecision::Continue(next) if is_my_turn => execute(api, next.store_command()).await?,
                UpdateDecision::Execute(command) if is_my_turn => match execute(api, Command::Node(command)).await {
                    Err(refusal) if !TRANSIENT.contains(&refusal.code) => {
                        outcome = Some(StepOutcome::Failed(refusal.message));
                        continue;
                    }
                    result => result?,
                },
                _ => {}
            }
            return Ok(());
        }
    }
}

async fn execute(api: &ClientApi, command: Command) -> Result<(), Refusal> {
    api.router.execute(new_request_id().into(), command.into()).await.map(drop)
}
