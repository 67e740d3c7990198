//! Has this node's resource host promote, demote and notify promotable agents, and reports each result.

use crate::api_handle::ClientApi;
use cluster_state::State;
use cluster_state::command::{MemberCommand, ReplicaCommand};
use model::{Attempt, ResourceId, Win32Code};
use proto::client::ControlResourceRequest;
use replication::request::AgentCall;
use replication::{Change, Record};
use resource_schema::control_codes::CALL_AGENT;
use std::collections::BTreeMap;
use std::time::Duration;
use tokio::task::JoinHandle;
use tokio::time::sleep;

/// Minimum time between two looks at a changing state, and between two attempts to report.
const POLL_INTERVAL: Duration = Duration::from_millis(10);
const ERROR_BYTES_MAX: u32 = 64 * 1024;

pub async fn watch(api: ClientApi) {
    let mut latest = api.router.latest.clone();
    let mut running: BTreeMap<(ResourceId, u64), JoinHandle<()>> = BTreeMap::new();
    loop {
        let mut obsolete = std::mem::take(&mut running);
        for (copy, attempt, call) in due_calls(&api, &latest.get().state) {
            let key = (copy, call.step.id);
            running.insert(
                key,
                obsolete.remove(&key).unwrap_or_else(|| tokio::spawn(run(api.clone(), copy, attempt, call))),
            );
        }
        obsolete.values().for_each(JoinHandle::abort);
        sleep(POLL_INTERVAL).await;
        if !latest.changed().await {
            return;
        }
    }
}

fn due_calls(api: &ClientApi, state: &State) -> Vec<(ResourceId, Attempt, AgentCall)> {
    let due = |original| {
        let Record::Promotable(record) = &*state.replication(original)? else { return None };
        let (step, copy) = (record.step_for(api.me().0)?.clone(), state.replica_on(original, api.me())?);
        let node_names = state.config().nodes.values().map(|node| (node.id.0, node.name.clone())).collect();
        Some((copy, state.resource_runtime(copy)?.attempt, AgentCall { step, node_names }))
    };
    state.replicated_resources().filter(|_| api.is_member(state)).filter_map(due).collect()
}

/// Repeats the report until it is accepted, or the step is no longer due.
async fn run(api: ClientApi, resource: ResourceId, attempt: Attempt, call: AgentCall) {
    let input = serde_json::json!(call).to_string().into();
    let request = ControlResourceRequest {
        resource: resource.to_string(),
        code: CALL_AGENT,
        input,
        room: ERROR_BYTES_MAX,
        ..Default::default()
    };
    let reply = api.router.controls.control(&request, None).await;
    let error = (reply.code != 0).then(|| match reply.output.is_empty() {
        // A host that has died gives no reason.
        true => format!("`{}` failed: {}", call.step.operation.name(), Win32Code(reply.code)),
        false => String::from_utf8_lossy(&reply.output).into_owned(),
    });
    let command = MemberCommand::Replica(ReplicaCommand {
        resource,
        attempt,
        change: Change::StepDone { step: call.step.id, error },
    });
    while api.router.submit(command.clone()).await.is_err() {
        sleep(POLL_INTERVAL).await;
    }
}
