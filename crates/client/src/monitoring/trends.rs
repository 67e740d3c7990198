//! The recent past of a cluster: where its groups ran, its lease margins and its replication lag.

use crate::Client;
use model::Refusal;
use proto::client::{OnlinePeriod, TimelineRequest, TrendsReply, TrendsRequest};

impl Client {
    /// Returns the lease margins and the replication lag of the last hour. Works without quorum.
    pub async fn trends(&self) -> Result<TrendsReply, Refusal> {
        self.call(TrendsRequest {}, async |mut rpc, request| rpc.trends(request).await).await
    }

    /// Returns where a group has run, or else the `limit` groups that have changed last. Works without quorum.
    pub async fn timeline(&self, group: Option<&str>, limit: u32) -> Result<Vec<OnlinePeriod>, Refusal> {
        let request = TimelineRequest { group: group.unwrap_or_default().into(), limit };
        Ok(self.call(request, async |mut rpc, request| rpc.timeline(request).await).await?.periods)
    }
}
