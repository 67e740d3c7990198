//! The web page of a node.

use crate::Client;
use model::Refusal;
use proto::client::OpenPageRequest;

impl Client {
    /// The URL at which one browser, on the machine of the service that is connected, sees the cluster as this client does. It works once, within
    /// ten minutes.
    pub async fn open_page(&self) -> Result<String, Refusal> {
        let reply = self.call(|mut rpc| async move { rpc.open_page(OpenPageRequest {}).await }).await?;
        match reply.refusal {
            Some(refusal) => Err(refusal.into()),
            None => Ok(reply.url),
        }
    }
}
