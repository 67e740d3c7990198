//! Builds the views of replicas.

use cluster_state::State;
use proto::client::{ReplicaView, ReplicaViews};

pub fn all(state: &State) -> ReplicaViews {
    let mut replicas = Vec::new();
    for original in state.replicated_resources() {
        for replica in state.replica_states(original) {
            let mut view = ReplicaView::default();
            view.resource.clone_from(&state.config().resources[&original].name);
            view.node.clone_from(&state.config().nodes[&replica.node].name);
            (view.role, view.activity, view.problem) =
                (replica.role.name().into(), replica.activity, replica.problem.unwrap_or_default());
            (view.timeline, view.lag_bytes, view.score) = (replica.timeline, replica.lag_bytes, replica.score);
            replicas.push(view);
        }
    }
    replicas.sort_by(|a, b| a.resource.cmp(&b.resource));
    ReplicaViews { replicas }
}
