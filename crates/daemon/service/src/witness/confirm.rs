//! A new record counts only when all live nodes find it (witness 10): the same path may lead to a share on one node, and to a bare mount point
//! on another.

use super::trial::trial_place;
use super::{CALL_TIMEOUT, Witnesses};
use crate::api::{Router, node_name};
use cluster_state::State;
use model::{NodeId, VoterId};
use peer_proto::peer::FindWitnessRequest;
use tokio::task::JoinSet;
use tokio::time::timeout;
use tonic::Code;
use witness::{Place, PlaceError};

impl Witnesses {
    /// Whether this node reads the record.
    pub async fn find(&self, state: &State, asked: &FindWitnessRequest) -> Result<(), PlaceError> {
        let number = asked.number;
        let place = match asked.resource.parse() {
            Ok(resource) => trial_place(self, state, resource, number),
            Err(_) => self.place(state, VoterId { node: NodeId(0), storage: number }),
        };
        let mut place = place.unwrap_or_else(|| Err(PlaceError::new("it does not know the place yet")))?;
        let found = self.call(number, move || place.read()).await?;
        found.map(drop).ok_or_else(|| PlaceError::new("it is another place there, or the share is not mounted"))
    }
}

/// Asks the other voters that are up.
pub(super) async fn confirm(router: &Router, me: NodeId, asked: &FindWitnessRequest) -> Result<(), PlaceError> {
    let published = router.latest.get();
    let voters = published.status.voters.nodes().map(|voter| voter.node);
    let mut calls = JoinSet::new();
    for node in voters.filter(|node| *node != me && published.state.active_incarnation(*node).is_some()) {
        let (forwarder, asked) = (router.forwarder.clone(), asked.clone());
        calls.spawn(async move {
            let problem = match timeout(CALL_TIMEOUT, forwarder.find_witness(node, asked)).await {
                Ok(Ok(reply)) => reply.problem,
                // An earlier release cannot tell, and the witness has to work during an upgrade.
                Ok(Err(status)) if status.code() == Code::Unimplemented => String::new(),
                Ok(Err(_)) | Err(_) => "the node does not answer".to_owned(),
            };
            (node, problem)
        });
    }
    match calls.join_all().await.into_iter().filter(|(_, problem)| !problem.is_empty()).min() {
        None => Ok(()),
        Some((node, problem)) => {
            let node = node_name(&published.state, node);
            Err(PlaceError::new(format!("{node} does not find the record: {problem}")))
        }
    }
}
