//! Encodes a state as a snapshot.

use super::decode::check_snapshot;
use crate::effects::SnapshotTask;
use crate::internal_error::InternalError;
use consensus::io::Snapshot;

impl SnapshotTask {
    /// Encodes the state, and checks that it loads again. A snapshot replaces the log, and all nodes have the same
    /// state, so an unreadable one would keep every node from starting.
    pub fn encode(self) -> Result<Snapshot, InternalError> {
        let SnapshotTask { state, index, term, voters } = self;
        let data = InternalError::catch(move || store_proto::snapshot::encode_snapshot(&state.to_image()))?;
        let snapshot = Snapshot { index, term, voters, data };
        InternalError::catch(|| check_snapshot(&snapshot))?.map_err(InternalError::new)?;
        Ok(snapshot)
    }
}
