//! Converts fields of the service's messages to this crate's types. Invalid values are rejected, never guessed.

use host_proto::host::Hello;
use model::{Incarnation, NodeId, ResourceId};
use proto::DecodeError;
use proto::error::decode_guid;
use resource_types::NodeIdentity;
use std::path::PathBuf;

pub(crate) fn node_identity(hello: &Hello) -> Result<NodeIdentity, DecodeError> {
    let state_dir = PathBuf::from(&hello.state_dir);
    if !state_dir.is_absolute() {
        return Err(DecodeError::Invalid("hello.state_dir"));
    }
    if crate::released::public_key(&hello.release_seed).is_none() {
        return Err(DecodeError::Invalid("hello.release_seed"));
    }
    Ok(NodeIdentity {
        id: NodeId(hello.node),
        name: hello.node_name.clone(),
        cluster_name: hello.cluster_name.clone(),
        incarnation: Incarnation(hello.incarnation),
        state_dir,
        socket: PathBuf::from(&hello.socket),
    })
}

pub(crate) fn resource_id(bytes: &[u8]) -> Result<ResourceId, DecodeError> {
    decode_guid(bytes, "resource").map(ResourceId)
}
