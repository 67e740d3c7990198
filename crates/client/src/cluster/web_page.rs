//! Login links for a node's web page.

use crate::Client;
use model::Refusal;
use proto::client::OpenPageRequest;

impl Client {
    /// Returns a login URL for a browser on the connected service's machine, with the same rights as this client. The
    /// URL is valid for one use within ten minutes.
    pub async fn open_page(&self) -> Result<String, Refusal> {
        let reply = self.call(|mut rpc| async move { rpc.open_page(OpenPageRequest {}).await }).await?;
        match reply.refusal {
            Some(refusal) => Err(refusal.into()),
            None => Ok(reply.url),
        }
    }
}
