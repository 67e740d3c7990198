//! Rolling updates (`quorate cluster update`). The run is in the cluster database ([`api::rolling_update`]). The node
//! whose turn it is performs its own steps, and continues after its reboot; the leader only enforces the timeouts.
//!
//! [`decision`] has the steps that look at the cluster, and [`job`] runs the commands.

mod decision;
mod job;

use crate::api_handle::ClientApi;
use crate::peers::new_request_id;
use crate::runtime::published_state::PublishedState;
use api::rolling_update::{FAULT_ID, KEY, UpdateRun, UpdateStep};
use cluster_state::State;
use cluster_state::command::{ClusterCommand, Command};
use decision::Decision;
use model::health::HealthFault;
use model::{Reason, Refusal, Request, Win32Code};
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{Instant, sleep};

const POLL_INTERVAL: Duration = Duration::from_millis(250);
const RETRY_DELAY: Duration = Duration::from_secs(2);
/// Refusals that say nothing about the request itself.
const TRANSIENT: [Win32Code; 3] =
    [Win32Code::ERROR_CLUSTER_NO_QUORUM, Win32Code::ERROR_TIMEOUT, Win32Code::ERROR_CLUSTER_NODE_SHUTTING_DOWN];

fn active_run(state: &State) -> Option<UpdateRun> {
    UpdateRun::read(|name| state.hive().value(KEY, name).cloned()).filter(|run| run.current_node().is_some())
}

/// Takes part in runs until the service exits.
pub async fn watch(api: ClientApi) {
    let mut latest = api.router.latest.clone();
    let mut step_seen = (0, Instant::now());
    loop {
        sleep(POLL_INTERVAL).await;
        if active_run(&latest.get().state).is_none() {
            if latest.changed().await {
                continue;
            }
            return;
        }
        // A command must not start because of a step that the cluster has already left or cancelled.
        let Ok(published) = api.router.read().await else { continue };
        let Some(run) = active_run(&published.state) else { continue };
        if step_seen.0 != run.revision {
            step_seen = (run.revision, Instant::now());
        }
        if let Err(refusal) = poll(&api, published, run, step_seen.1.elapsed()).await {
            tracing::debug!(%refusal, "the update cannot continue now; retrying");
        }
    }
}

async fn poll(
    api: &ClientApi,
    published: Arc<PublishedState>,
    mut run: UpdateRun,
    elapsed: Duration,
) -> Result<(), Refusal> {
    let limit =
        Duration::from_millis(if run.step == UpdateStep::Reboot { run.reboot_timeout_ms } else { run.step_timeout_ms });
    if elapsed > limit && published.is_led_by(api.me()) {
        return fail(api, run, &format!("it has not finished within {} s", limit.as_secs())).await;
    }
    if run.current_node() != Some(&api.settings.node_name)
        || published.state.active_incarnation(api.me()) != Some(api.incarnation)
    {
        return Ok(());
    }
    if run.step < UpdateStep::Drain {
        run.groups = decision::running_groups(&published.state, api.me());
    }
    let (me, current, job) = (api.me(), run.clone(), job::Job::new(api, &run));
    let decide = move || match current.command_of(current.step) {
        Some(command) => job.poll(command, current.step, &published.state),
        None => decision::decide(&published, me, &current, elapsed),
    };
    match api.foresight.run(decide).await.unwrap_or(Decision::Wait) {
        Decision::Wait => return Ok(()),
        Decision::Execute(command) => {
            return match execute(api, Command::Node(command)).await {
                Err(refusal) if !TRANSIENT.contains(&refusal.code) => fail(api, run, &refusal.message).await,
                result => result,
            };
        }
        Decision::Advance => run.advance(),
        Decision::Retry(why) if run.failures < run.retries => {
            tracing::warn!("the update command is repeated: {why}");
            run.failures += 1;
            sleep(RETRY_DELAY).await;
        }
        Decision::Retry(why) | Decision::Fail(why) => return fail(api, run, &why).await,
    }
    execute(api, run.store_command()).await
}

/// Stops the run. The node stays as it is, so that no group returns to a machine that may be half updated.
async fn fail(api: &ClientApi, mut run: UpdateRun, why: &str) -> Result<(), Refusal> {
    let node = run.current_node().unwrap_or_default();
    run.error = format!("The update stopped at the step \"{}\" of {node}: {why}", run.step.name());
    execute(api, run.store_command()).await?;
    let fault = HealthFault {
        id: FAULT_ID.into(),
        description: run.error,
        provider: "quorate update".into(),
        ..HealthFault::default()
    };
    execute(api, Command::Cluster(ClusterCommand::AddHealthFault(fault))).await
}

async fn execute(api: &ClientApi, command: Command) -> Result<(), Refusal> {
    let request = Request { reason: Reason::new("cluster update"), ..new_request_id().into() };
    api.router.execute(request, command.into()).await.map(drop)
}
