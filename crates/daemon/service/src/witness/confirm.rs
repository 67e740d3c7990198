//! Confirms that all live nodes find a new witness record before it counts (witness 10): the same path may be a mounted
//! share on one node and a bare mount point on another.

use super::preflight::open_candidate;
use super::{CALL_TIMEOUT, WitnessStores};
use crate::router::Router;
use crate::runtime::display::node_name;
use cluster_state::State;
use model::{NodeId, VoterId};
use peer_proto::peer::FindWitnessRequest;
use tokio::task::JoinSet;
use tokio::time::timeout;
use witness::WitnessStoreError;

impl WitnessStores {
    /// Checks that this node can read the record.
    pub async fn find(&self, state: &State, request: &FindWitnessRequest) -> Result<(), WitnessStoreError> {
        let number = request.number;
        let store = match request.resource.parse() {
            Ok(resource) => open_candidate(self, state, resource, number),
            Err(_) => self.store_of(state, VoterId { node: NodeId(0), storage: number }),
        };
        let mut store = store.unwrap_or_else(|| Err(WitnessStoreError::new("it does not know the location yet")))?;
        let found = self.call(number, move || store.read()).await?;
        found
            .map(drop)
            .ok_or_else(|| WitnessStoreError::new("the location is different there, or the share is not mounted"))
    }
}

/// Checks that every other voter that is up finds the record.
pub(super) async fn confirm(
    router: &Router,
    me: NodeId,
    request: &FindWitnessRequest,
) -> Result<(), WitnessStoreError> {
    let published = router.latest.get();
    let voters = published.status.voters.nodes().map(|voter| voter.node);
    let mut calls = JoinSet::new();
    for node in voters.filter(|node| *node != me && published.state.active_incarnation(*node).is_some()) {
        let (links, request) = (router.links.clone(), request.clone());
        calls.spawn(async move {
            let problem = match timeout(CALL_TIMEOUT, links.find_witness(node, request)).await {
                Ok(Ok(reply)) => reply.problem,
                Ok(Err(_)) | Err(_) => "the node does not answer".to_owned(),
            };
            (node, problem)
        });
    }
    match calls.join_all().await.into_iter().filter(|(_, problem)| !problem.is_empty()).min() {
        None => Ok(()),
        Some((node, problem)) => {
            let node = node_name(&published.state, node);
            Err(WitnessStoreError::new(format!("{node} does not find the record: {problem}")))
        }
    }
}
