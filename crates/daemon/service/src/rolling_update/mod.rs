//! This node's part in a rolling update: when it is its turn, it makes the checks, runs each command as a [`job`], and
//! reports the result. It continues after its reboot. The state machine decides everything else.

mod job;

use crate::api_handle::ClientApi;
use crate::runtime::published_state::PublishedState;
use api::rolling_update::{KEY, UpdateRun, UpdateStep};
use cluster_state::State;
use cluster_state::command::{MemberCommand, StepOutcome, UpdateStepReport};
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{Instant, sleep};

const POLL_INTERVAL: Duration = Duration::from_millis(250);
const RETRY_DELAY: Duration = Duration::from_secs(2);
/// A node that has just rebooted may get its witness a moment later.
const REVALIDATE_INTERVAL: Duration = Duration::from_secs(5);

/// Takes part in runs until the service exits.
pub async fn watch(api: ClientApi) {
    let mut latest = api.router.latest.clone();
    let mut step_seen = (0, Instant::now());
    loop {
        sleep(POLL_INTERVAL).await;
        if latest.get().state.active_update().is_none() {
            if latest.changed().await {
                continue;
            }
            return;
        }
        // A command must not start because of a step that the cluster has already left or cancelled.
        let Ok(published) = api.router.read().await else { continue };
        let Some(run) = published.state.active_update() else { continue };
        if step_seen.0 != run.revision {
            step_seen = (run.revision, Instant::now());
        }
        if published.state.node_in_turn(&run) != Some(api.me()) || !api.is_member(&published.state) {
            continue;
        }
        let Some(outcome) = perform_step(&api, &published, &run, step_seen.1.elapsed()).await else { continue };
        let report = UpdateStepReport { node: api.me(), incarnation: api.incarnation, revision: run.revision, outcome };
        if let Err(refusal) = api.router.submit(MemberCommand::UpdateStep(report)).await {
            tracing::debug!(%refusal, "the update cannot continue now; retrying");
        }
    }
}

/// Returns the end of what this node's command has printed in the step at which the last run has stopped.
pub async fn last_output(api: &ClientApi, state: &State) -> Option<Vec<u8>> {
    let mut run = UpdateRun::read(|name| state.hive().value(KEY, name).cloned())?;
    // Stopping the run was its last revision.
    run.revision = run.revision.checked_sub(1)?;
    let job = job::Job::new(api, &run);
    tokio::task::spawn_blocking(move || job.output_tail().ok()).await.ok()?
}

/// Returns whether the cluster keeps quorum without this node. A witness must have passed its check during this step.
async fn survives_reboot(api: &ClientApi, published: &PublishedState, elapsed: Duration) -> bool {
    if published.has_witness_vote() {
        api.refresh_validation(elapsed.min(REVALIDATE_INTERVAL).as_millis() as u64).await;
    }
    published.has_quorum_without(&[api.me()].into(), &api.nodes_without_witness(published).await)
}

/// Returns `None` while the step is in progress, and for the steps that are not this node's.
async fn perform_step(
    api: &ClientApi,
    published: &Arc<PublishedState>,
    run: &UpdateRun,
    elapsed: Duration,
) -> Option<StepOutcome> {
    let (me, job) = (api.me(), job::Job::new(api, run));
    let keeps_quorum =
        run.step != UpdateStep::Check || run.reboot.is_empty() || survives_reboot(api, published, elapsed).await;
    let (published, run) = (Arc::clone(published), run.clone());
    let perform = move || match run.command_of(run.step) {
        Some(command) => job.poll(command, run.step, &published.state),
        None if run.step == UpdateStep::Check => {
            job.check_no_earlier_job().or_else(|| published.state.check_before_update(&run, me, keeps_quorum, elapsed))
        }
        None => None,
    };
    let outcome = api.foresight.run(perform).await.flatten();
    if let Some(StepOutcome::Retryable(why)) = &outcome {
        tracing::warn!("the update command has failed: {why}");
        sleep(RETRY_DELAY).await;
    }
    outcome
}
