//! Runs plans (dry runs) off the threads that serve connections. The effects of losing each node are recomputed only
//! when their inputs change.

use crate::finding::finding;
use crate::runtime::display::{group_name, node_name};
use crate::runtime::published_state::PublishedState;
use crate::system::clock::wall_time;
use cluster_state::State;
use cluster_state::plan::NodeLoss;
use membership::timing;
use model::shell_word;
use proto::client::{Finding, Severity};
use std::sync::Arc;
use tokio::sync::{Mutex, Semaphore};
use tokio::task::spawn_blocking;

/// Maximum number of plans computed at once, to leave the rest of the machine to the workloads.
const CONCURRENT_PLANS_MAX: usize = 2;

#[derive(Clone)]
pub struct Planner {
    permits: Arc<Semaphore>,
    /// One for the whole state and one for the filtered state, because losses quote it.
    caches: Arc<[Mutex<Option<CachedLosses>>; 2]>,
}

/// Effects of each node's loss, with the state they were computed from.
struct CachedLosses {
    state: State,
    losses: Arc<Vec<NodeLoss>>,
}

impl Default for Planner {
    fn default() -> Planner {
        Planner { permits: Arc::new(Semaphore::new(CONCURRENT_PLANS_MAX)), caches: Arc::default() }
    }
}

impl Planner {
    /// Runs `plan` on a blocking thread once a slot is free. Returns `None` if the service is stopping.
    pub async fn run<T: Send + 'static>(&self, plan: impl FnOnce() -> T + Send + 'static) -> Option<T> {
        let _permit = self.permits.acquire().await.ok()?;
        spawn_blocking(plan).await.ok()
    }

    pub async fn losses(&self, published: &PublishedState) -> Arc<Vec<NodeLoss>> {
        let (state, mut cache) = (&published.state, self.caches[usize::from(published.is_filtered)].lock().await);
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
    let found = |severity, text: &str, next: &str| finding(severity, "", "node loss", text, next);
    let warnings: Vec<Finding> = losses
        .iter()
        .filter_map(|loss| Some((loss, describe_loss(state, loss)?)))
        .map(|(loss, text)| {
            let next = format!("quorate plan node-loss {}", shell_word(&node_name(state, loss.node)));
            found(Severity::Warning, &text, &next)
        })
        .collect();
    if warnings.is_empty() && losses.len() > 1 {
        let text = "every group with several possible owners survives the failure of any one node";
        return vec![found(Severity::Passed, text, "")];
    }
    warnings
}

/// Describes the groups that this loss would stop. Returns `None` if every group with several possible owners would
/// find a node.
pub fn describe_loss(state: &State, loss: &NodeLoss) -> Option<String> {
    let stops = loss.stops.iter().filter(|group| state.possible_owners_of_group(group.id).len() > 1);
    let names: Vec<String> = stops.map(|group| group_name(state, group.id)).collect();
    let node = node_name(state, loss.node);
    let count = names.len();
    match names.as_slice() {
        [] => None,
        [one] => Some(format!("the loss of {node} would stop group {one}")),
        [first, second] => Some(format!("the loss of {node} would stop groups {first} and {second}")),
        [first, ..] => Some(format!("the loss of {node} would stop {count} groups, {first} among them")),
    }
}
