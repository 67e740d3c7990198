//! Starts, reads and cancels a rolling update. The services carry it out, so the client may go away.

use crate::Client;
use api::rolling_update::{FAULT_ID, KEY, UpdateRun};
use model::{Refusal, Win32Code};

const STATUS_COMMAND: &str = "quorate cluster update --status";

impl Client {
    /// Returns the current or the last run.
    pub async fn update_run(&self) -> Result<Option<UpdateRun>, Refusal> {
        let keys = self.key_tree_if_any(KEY).await?;
        Ok(UpdateRun::read(|wanted| Some(keys.first()?.values.iter().find(|(name, _)| name == wanted)?.1.clone())))
    }

    /// Starts a run with these commands, timeouts and pending nodes.
    pub async fn start_update(&self, mut run: UpdateRun) -> Result<(), Refusal> {
        let last = self.update_run().await?.unwrap_or_default();
        if let Some(node) = last.current_node() {
            let message = format!("An update is already in progress, on {node}");
            return Err(Refusal::new(Win32Code::ERROR_INVALID_STATE, message).next(STATUS_COMMAND));
        }
        self.clear_update_fault().await?;
        run.revision = last.revision;
        self.execute_done(run.store_command()).await
    }

    /// Stops the run before its next step, or acknowledges one that has failed. A command that has started continues,
    /// and a drained node stays paused. Returns whether a run was in progress.
    pub async fn cancel_update(&self) -> Result<bool, Refusal> {
        loop {
            let mut run = self.update_run().await?.unwrap_or_default();
            let Some(node) = run.current_node() else { return self.clear_update_fault().await.map(|()| false) };
            run.error = format!("The update was cancelled at the step \"{}\" of {node}", run.step.name());
            match self.execute_done(run.store_command()).await {
                Err(refusal) if refusal.code == Win32Code::ERROR_CLUSTER_DATABASE_UPDATE_CONDITION_FAILED => {}
                result => return result.map(|()| true),
            }
        }
    }

    async fn clear_update_fault(&self) -> Result<(), Refusal> {
        let is_reported = self.health_faults().await?.iter().any(|fault| fault.id == FAULT_ID);
        if is_reported { self.remove_health_fault(FAULT_ID).await } else { Ok(()) }
    }
}
