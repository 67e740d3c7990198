//! Runs plans (dry runs) off the threads that serve connections, and continuously checks that the cluster would survive
//! the loss of any one node.
//!
//! The check is recomputed only when its inputs change. The leader reports a health fault if a loss would stop a group
//! that has several possible owners.

use crate::api::{ClientApi, group_name, node_name};
use crate::peers::new_request_id;
use crate::system::clock::wall_time;
use cluster_state::State;
use cluster_state::command::{ClusterCommand, Command};
use cluster_state::plan::NodeLoss;
use membership::timing;
use model::health::HealthFault;
use model::{NodeState, shell_word};
use proto::client::{Finding, Severity};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{Mutex, Semaphore};
use tokio::task::spawn_blocking;

/// Maximum number of plans computed at once, to leave the rest of the machine to the workloads.
const CONCURRENT_PLANS_MAX: usize = 2;
/// Delay between a change and the check: changes come in bursts, and their effects need time to settle.
const SETTLE_DELAY: Duration = Duration::from_secs(60);
const PROVIDER: &str = "quorate plan";

#[derive(Clone)]
pub struct Planner {
    permits: Arc<Semaphore>,
    cache: Arc<Mutex<Option<CachedLosses>>>,
}

/// Effects of each node's loss, with the state they were computed from.
struct CachedLosses {
    state: State,
    losses: Arc<Vec<NodeLoss>>,
}

impl Default for Planner {
    fn default() -> Planner {
        Planner { permits: Arc::new(Semaphore::new(CONCURRENT_PLANS_MAX)), cache: Arc::default() }
    }
}

impl Planner {
    /// Runs `plan` on a blocking thread once a slot is free. Returns `None` if the service is stopping.
    pub async fn run<T: Send + 'static>(&self, plan: impl FnOnce() -> T + Send + 'static) -> Option<T> {
        let _permit = self.permits.acquire().await.ok()?;
        spawn_blocking(plan).await.ok()
    }

    pub async fn losses(&self, state: &State) -> Arc<Vec<NodeLoss>> {
        let mut cache = self.cache.lock().await;
        if let Some(cached) = cache.as_ref().filter(|cached| state.has_same_placement(&cached.state)) {
            return Arc::clone(&cached.losses);
        }
        let snapshot = state.clone();
        let found = self.run(move || snapshot.plan_node_losses(failure_detection_ms(&snapshot), wall_time())).await;
        let losses = Arc::new(found.unwrap_or_default());
        *cache = Some(CachedLosses { state: state.clone(), losses: Arc::clone(&losses) });
        losses
    }
}

/// Returns how long the other nodes wait until they are certain that nothing runs on a failed node.
pub fn failure_detection_ms(state: &State) -> u64 {
    let longest_ms = state.members().longest_lease_ms;
    longest_ms + timing::margin_ms(longest_ms) + timing::release_ms(longest_ms)
}

/// Returns the findings for `quorate validate`. Groups with a single possible owner are reported separately.
pub fn findings(state: &State, losses: &[NodeLoss]) -> Vec<Finding> {
    let found = |severity: Severity, text: String, next: String| {
        let (node, check) = (String::new(), "node loss".into());
        Finding { node, check, severity: severity.into(), text, next }
    };
    let warnings: Vec<Finding> = losses
        .iter()
        .filter_map(|loss| Some((loss, describe_loss(state, loss)?)))
        .map(|(loss, text)| {
            let next = format!("quorate plan node-loss {}", shell_word(&node_name(state, loss.node)));
            found(Severity::Warning, text, next)
        })
        .collect();
    if warnings.is_empty() && losses.len() > 1 {
        let text = "every group with several possible owners survives the failure of any one node";
        return vec![found(Severity::Passed, text.into(), String::new())];
    }
    warnings
}

/// Describes the groups that this loss would stop. Returns `None` if every group with several possible owners would
/// find a node.
fn describe_loss(state: &State, loss: &NodeLoss) -> Option<String> {
    let stops = loss.stops.iter().filter(|group| state.possible_owners_of_group(group.id).len() > 1);
    let names: Vec<String> = stops.map(|group| group_name(state, group.id)).collect();
    let node = node_name(state, loss.node);
    let count = names.len();
    match names.as_slice() {
        [] => None,
        [one] => Some(format!("the loss of {node} would stop group {one}: no other node would take it")),
        [first, second] => Some(format!("the loss of {node} would stop groups {first} and {second}")),
        [first, ..] => Some(format!("the loss of {node} would stop {count} groups, {first} among them")),
    }
}

/// Keeps this provider's health faults up to date until the service exits.
pub async fn watch(api: ClientApi) {
    let mut latest = api.router.latest.clone();
    while latest.changed().await {
        tokio::time::sleep(SETTLE_DELAY).await;
        let published = latest.get();
        if !published.is_led_by(api.me()) {
            continue;
        }
        let state = &published.state;
        let losses = api.foresight.losses(state).await;
        for command in changes(faults(state, &losses), &state.health_faults()) {
            // A failure is corrected after the next change.
            drop(api.router.execute(new_request_id().into(), Command::Cluster(command).into()).await);
        }
    }
}

/// Returns the faults, but only while all nodes are up: a node that is down or paused is reported separately.
fn faults(state: &State, losses: &[NodeLoss]) -> Vec<HealthFault> {
    let is_up = |node| state.node_runtime(node).is_some_and(|node| node.state == NodeState::Up);
    if !state.config().nodes.keys().all(|node| is_up(*node)) {
        return Vec::new();
    }
    let fault = |loss: &NodeLoss| {
        let id = format!("loss of {}", node_name(state, loss.node));
        let (description, provider) = (describe_loss(state, loss)?, PROVIDER.into());
        Some(HealthFault { id, description, provider, ..HealthFault::default() })
    };
    losses.iter().filter_map(fault).collect()
}

/// Returns the commands that turn this provider's current faults into `faults`.
fn changes(faults: Vec<HealthFault>, known: &[HealthFault]) -> Vec<ClusterCommand> {
    let own = known.iter().filter(|fault| fault.provider == PROVIDER);
    let gone = own.filter(|known| faults.iter().all(|fault| fault.id != known.id));
    let mut changes: Vec<ClusterCommand> =
        gone.map(|fault| ClusterCommand::RemoveHealthFault { id: fault.id.clone() }).collect();
    let new = faults.into_iter().filter(|fault| !known.contains(fault));
    changes.extend(new.map(ClusterCommand::AddHealthFault));
    changes
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn fault_is_added_once_and_removed_with_its_cause() {
        let fault = |id: &str, provider: &str| HealthFault {
            id: id.into(),
            provider: provider.into(),
            ..HealthFault::default()
        };
        let (own, other) = (fault("loss of n1", PROVIDER), fault("mine", "a monitor"));
        assert_eq!(changes(vec![own.clone()], &[]), [ClusterCommand::AddHealthFault(own.clone())]);
        let known = [own.clone(), other];
        assert_eq!(changes(vec![own], &known), []);
        assert_eq!(changes(Vec::new(), &known), [ClusterCommand::RemoveHealthFault { id: "loss of n1".into() }]);
    }
}
