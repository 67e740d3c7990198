//! The copies of replicated resources.

use crate::query::unexpected;
use crate::request::new_request_id;
use crate::request::plan::cannot_be_planned;
use crate::{Client, ReplicaView};
use bytes::Bytes;
use model::Refusal;
use proto::client::query_reply::Result as Wire;
use proto::client::query_request::Query;
use proto::client::{Everything, ReplicateRequest};
use proto::command::{reason_to_wire, request_id_to_wire};

impl Client {
    /// Returns the copies of all replicated resources, sorted by resource.
    pub async fn replicas(&self) -> Result<Vec<ReplicaView>, Refusal> {
        match self.query(Query::Replicas(Everything {})).await? {
            Wire::Replicas(found) => Ok(found.replicas),
            _ => Err(unexpected()),
        }
    }

    /// Sends a request of the internal protocol of replicas.
    #[doc(hidden)]
    pub async fn replicate(&self, json: Bytes) -> Result<Bytes, Refusal> {
        if self.is_planning() {
            return Err(cannot_be_planned());
        }
        let request = ReplicateRequest {
            json,
            request_id: request_id_to_wire(new_request_id()),
            reason: reason_to_wire(self.reason.as_ref()),
        };
        Ok(self.call(request, async |mut rpc, request| rpc.replicate(request).await).await?.json)
    }
}
