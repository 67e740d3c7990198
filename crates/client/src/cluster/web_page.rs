//! The web console: login links, and the settings of HTTPS.

use crate::Client;
use api::https::{HttpsSettings, KEY};
use model::Refusal;
use proto::client::OpenPageRequest;

impl Client {
    pub async fn https_settings(&self) -> Result<HttpsSettings, Refusal> {
        let keys = self.key_tree_if_any(KEY).await?;
        Ok(HttpsSettings::read(|wanted| Some(keys.first()?.values.iter().find(|(name, _)| name == wanted)?.1.clone())))
    }

    /// Stores the settings, after encrypting each key that is given in clear.
    pub async fn set_https_settings(&self, mut settings: HttpsSettings) -> Result<(), Refusal> {
        for key in [&mut settings.session_key, &mut settings.private_key, &mut settings.ca_private_key] {
            if !key.is_empty() && api::sealed::from_text(key).is_none() {
                *key = self.seal_for_cluster(key).await?;
            }
        }
        self.batch("", settings.store_steps()).await
    }

    /// Returns a login URL for a browser on the connected service's machine, with the same rights as this client. The
    /// URL is valid for one use within ten minutes.
    pub async fn open_page(&self) -> Result<String, Refusal> {
        let reply = self.call(OpenPageRequest {}, async |mut rpc, request| rpc.open_page(request).await).await?;
        match reply.refusal {
            Some(refusal) => Err(refusal.into()),
            None => Ok(reply.url),
        }
    }
}
