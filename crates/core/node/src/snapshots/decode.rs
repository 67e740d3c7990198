//! Decodes and validates the state in a snapshot.

use crate::node::NodeError;
use cluster_state::State;
use consensus::io::Snapshot;
use model::VersionRange;

/// Checks that this version can read a snapshot from a peer. Call it before passing the message to the node: the
/// snapshot replaces everything on disk, and a node that cannot read its own snapshot does not start.
pub fn check_snapshot(snapshot: &Snapshot) -> Result<(), NodeError> {
    decode_state(snapshot, model::level::SUPPORTED_VERSIONS).map(|_| ())
}

pub(crate) fn decode_state(snapshot: &Snapshot, versions: VersionRange) -> Result<State, NodeError> {
    let image = store_proto::snapshot::decode_snapshot(&snapshot.data).map_err(NodeError::UnreadableSnapshot)?;
    let state = State::from_image(image).map_err(NodeError::CorruptSnapshot)?;
    state.check_readable(versions).map_err(NodeError::UnsupportedLevel)?;
    Ok(state)
}
