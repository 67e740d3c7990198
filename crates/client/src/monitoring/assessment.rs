//! The service's verdict on the cluster's health, and on whether its answers can be trusted.

use crate::Client;
use crate::query::unexpected;
use model::{Refusal, Win32Code};
use proto::client::query_reply::Result as Wire;
use proto::client::query_request::Query;
use proto::client::{Assessment, AssessmentQuery, Everything, Freshness};

impl Client {
    /// Returns whether the states that the connected service reports are current. Call it before reading them.
    pub async fn freshness(&self) -> Result<Freshness, Refusal> {
        let reply = self.query_reply(Query::Cluster(Everything {})).await?;
        let freshness = reply.freshness();
        self.unwrap_reply(reply).map(|_| freshness)
    }

    /// Returns what is wrong in the cluster. Works without quorum. Fails with ERROR_CLUSTER_OLD_VERSION if the
    /// connected service has yet to be upgraded.
    pub async fn assessment(&self) -> Result<Assessment, Refusal> {
        self.assess(AssessmentQuery::default()).await
    }

    /// Like [`Client::assessment`], but quick: it skips validation, and looks only at these groups (names or ids).
    pub async fn brief_assessment(&self, groups: Vec<String>) -> Result<Assessment, Refusal> {
        self.assess(AssessmentQuery { brief: true, groups }).await
    }

    async fn assess(&self, query: AssessmentQuery) -> Result<Assessment, Refusal> {
        match self.query(Query::Assessment(query)).await {
            Ok(Wire::Assessment(assessment)) => Ok(assessment),
            Ok(_) => Err(unexpected()),
            // The reply to an unknown query.
            Err(refusal) if refusal.code == Win32Code::ERROR_INVALID_PARAMETER => {
                let message = "The connected service is older than this program, and cannot assess the cluster until it is upgraded";
                Err(Refusal::new(Win32Code::ERROR_CLUSTER_OLD_VERSION, message).next("quorate cluster upgrade --plan"))
            }
            Err(refusal) => Err(refusal),
        }
    }
}
