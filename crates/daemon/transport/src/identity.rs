//! Caller and callee: the two metadata entries of every call between nodes.

use crate::trust::PeerAuthError;
use bytes::Bytes;
use model::{Guid, Pass, VoterId};
use tonic::metadata::{MetadataMap, MetadataValue};
use tonic::{Request, Status};

const CLUSTER_HEADER: &str = "quorate-cluster-bin";
const VOTER_HEADER: &str = "quorate-voter";

/// This node, as its peers know it.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Identity {
    pub(crate) me: VoterId,
    pub(crate) cluster_instance: Guid,
}

impl Identity {
    /// The call, with who makes it.
    pub(crate) fn request<T>(self, message: T) -> Request<T> {
        let mut request = Request::new(message);
        let metadata = request.metadata_mut();
        metadata.insert_bin(CLUSTER_HEADER, MetadataValue::from_bytes(&self.cluster_instance.0));
        metadata.insert(VOTER_HEADER, MetadataValue::from(self.me.as_u64()));
        request
    }

    /// Which cluster the caller means.
    pub(crate) fn cluster(metadata: &MetadataMap) -> Option<Guid> {
        let bytes = metadata.get_bin(CLUSTER_HEADER)?.to_bytes().ok()?;
        bytes.as_ref().try_into().ok().map(Guid)
    }

    /// The caller; refused unless it belongs to the same cluster.
    pub(crate) fn check(self, metadata: &MetadataMap) -> Result<VoterId, Status> {
        if Identity::cluster(metadata) != Some(self.cluster_instance) {
            return Err(Status::failed_precondition("this node belongs to another cluster"));
        }
        let voter = metadata.get(VOTER_HEADER).and_then(|value| value.to_str().ok()).and_then(|text| text.parse().ok());
        match voter.map(VoterId::from_u64) {
            Some(voter) if voter.node != self.me.node => Ok(voter),
            Some(_) => Err(Status::failed_precondition("the caller says that it is this node")),
            None => Err(Status::failed_precondition("the caller does not say who it is")),
        }
    }
}

/// Beside the call of a member: what it knows of the node that it calls.
const PASS_HEADER: &str = "quorate-pass-bin";
/// Beside the refusal of a caller with another key.
const KEY_MISMATCH_HEADER: &str = "quorate-another-key";
/// Beside the refusal of a caller in the clear.
const TLS_REQUIRED_HEADER: &str = "quorate-encrypted";
/// Beside the refusal of a node that the cluster has evicted.
const EVICTED_HEADER: &str = "quorate-evicted";
/// Beside the refusal of what is left of a cluster whose quorum was forced.
const LEFT_BEHIND_HEADER: &str = "quorate-left-behind";
/// Beside the refusal of a node of another cluster: the identities that this one had before quorum was forced.
const FORCED_FROM_HEADER: &str = "quorate-forced-from-bin";

/// The refusal of a node that was evicted; in words for programs that do not know it.
pub(crate) fn evicted(by: VoterId) -> Status {
    let message = format!(
        "this node was evicted from the cluster, says node {}; quorate node reset --force makes its machine free for a cluster",
        by.node
    );
    refusal_with_marker(message, EVICTED_HEADER)
}

/// The refusal of a node that quorum was forced without.
pub(crate) fn left_behind(by: VoterId) -> Status {
    let node = by.node;
    let message = format!(
        "quorum was forced, and the cluster goes on without this node, says node {node}; have it take this machine in again"
    );
    refusal_with_marker(message, LEFT_BEHIND_HEADER)
}

/// By this, two clusters that were forced out of the same one recognize each other.
pub(crate) fn with_forced_from(mut refusal: Status, clusters: &[Guid]) -> Status {
    for cluster in clusters {
        refusal.metadata_mut().append_bin(FORCED_FROM_HEADER, MetadataValue::from_bytes(&cluster.0));
    }
    refusal
}

pub(crate) fn forced_from(refusal: &Status) -> Vec<Guid> {
    let values = refusal.metadata().get_all_bin(FORCED_FROM_HEADER).into_iter();
    values.filter_map(|value| value.to_bytes().ok()?.as_ref().try_into().ok().map(Guid)).collect()
}

/// A refusal that a program understands, too.
fn refusal_with_marker(message: impl Into<String>, marker: &'static str) -> Status {
    let mut status = Status::failed_precondition(message);
    status.metadata_mut().insert(marker, MetadataValue::from_static("1"));
    status
}

/// The refusal of a peer that is not believed to be `caller`.
pub(crate) fn auth_failure(caller: VoterId, why: PeerAuthError) -> Status {
    let node = caller.node;
    match why {
        PeerAuthError::TlsRequired => {
            refusal_with_marker("the nodes of this cluster speak to each other in TLS only", TLS_REQUIRED_HEADER)
        }
        PeerAuthError::KeyMismatch => {
            let message = format!(
                "the caller has another key than the cluster knows of node {node}; if that node has lost its node.key, evict it and add \
                 its machine again"
            );
            refusal_with_marker(message, KEY_MISMATCH_HEADER)
        }
        // So it is for a moment when this node is behind.
        PeerAuthError::UnknownNode => Status::unavailable(format!("this node does not know node {node}")),
    }
}

/// The call with what shows that a member makes it.
pub(crate) fn with_pass<T>(mut call: Request<T>, pass: Option<Pass>) -> Request<T> {
    if let Some(pass) = pass {
        call.metadata_mut().insert_bin(PASS_HEADER, MetadataValue::from_bytes(&pass));
    }
    call
}

pub(crate) fn pass_of(metadata: &MetadataMap) -> Option<Bytes> {
    metadata.get_bin(PASS_HEADER).and_then(|pass| pass.to_bytes().ok())
}

pub(crate) fn indicates_key_mismatch(status: &Status) -> bool {
    status.metadata().contains_key(KEY_MISMATCH_HEADER)
}

pub(crate) fn indicates_tls_required(status: &Status) -> bool {
    status.metadata().contains_key(TLS_REQUIRED_HEADER)
}

pub(crate) fn indicates_evicted(status: &Status) -> bool {
    status.metadata().contains_key(EVICTED_HEADER)
}

pub(crate) fn indicates_left_behind(status: &Status) -> bool {
    status.metadata().contains_key(LEFT_BEHIND_HEADER)
}

#[cfg(test)]
mod tests {
    use super::*;
    use model::NodeId;
    use tonic::Code;

    fn identity(node: u32, cluster: u8) -> Identity {
        Identity { me: VoterId { node: NodeId(node), storage: 1 }, cluster_instance: Guid([cluster; 16]) }
    }

    #[test]
    fn only_other_nodes_of_the_same_cluster_are_accepted() {
        let me = identity(1, 7);
        assert_eq!(me.check(identity(2, 7).request(()).metadata()).ok(), Some(identity(2, 7).me));
        for stranger in [identity(2, 8).request(()), identity(1, 7).request(()), Request::new(())] {
            let refused = me.check(stranger.metadata()).err().map(|status| status.code());
            assert_eq!(refused, Some(Code::FailedPrecondition));
        }
    }
}
