//! Wire conversions for replicated resources, whose records and changes are JSON inside protobuf (decision 0026).

use bytes::Bytes;
use cluster_state::command::ReplicaCommand;
use model::{Attempt, ResourceId};
use proto::DecodeError;
use proto::error::{decode_guid, encode_guid};
use proto::log::node_command::Replica;
use replication::Record;
use std::sync::Arc;

const INFALLIBLE: &str = "all keys are strings or numbers";

pub(crate) fn command_to_wire(command: &ReplicaCommand) -> Replica {
    let change = serde_json::to_vec(&command.change).expect(INFALLIBLE).into();
    Replica { resource: encode_guid(command.resource.0), attempt: command.attempt.0, change }
}

pub(crate) fn command_from_wire(wire: &Replica) -> Result<ReplicaCommand, DecodeError> {
    Ok(ReplicaCommand {
        resource: ResourceId(decode_guid(&wire.resource, "replica.resource")?),
        attempt: Attempt(wire.attempt),
        change: serde_json::from_slice(&wire.change).map_err(|_| DecodeError::Invalid("replica.change"))?,
    })
}

pub(crate) fn record_to_wire(record: &Record) -> Bytes {
    serde_json::to_vec(record).expect(INFALLIBLE).into()
}

pub(crate) fn record_from_wire(wire: &[u8]) -> Result<Arc<Record>, DecodeError> {
    serde_json::from_slice(wire).map(Arc::new).map_err(|_| DecodeError::Invalid("resource.replication"))
}
