//! A test of a name server, from this machine.

use super::ClientApi;
use crate::names::server;
use dns::{DnsError, Key, NameServer, Zone};
use model::{Refusal, Win32Code};
use proto::client::TryNameServerRequest;

impl ClientApi {
    /// Without an address: the one that the cluster has set.
    pub(super) async fn try_names(&self, asked: TryNameServerRequest) -> Result<(), Refusal> {
        self.check_private()?;
        let is_test = !asked.without_test;
        let server = match asked.address.is_empty() && asked.zone.is_empty() {
            true => self.known_server().await?,
            false => read(asked),
        };
        let zone = Zone::of(&server).map_err(refusal)?;
        if !is_test {
            return Ok(());
        }
        // Several may try at the same time.
        let label = format!("quorate-test-{}", uuid::Uuid::new_v4().simple());
        zone.try_update(&label).await.map_err(refusal)
    }

    async fn known_server(&self) -> Result<NameServer, Refusal> {
        let next = "quorate network dns set --help";
        match server::of_cluster(&self.vault, &self.router.read().await?.state) {
            Ok(Some(server)) => Ok(server),
            Ok(None) => Err(Refusal::new(Win32Code::ERROR_FILE_NOT_FOUND, "The cluster has no name server").next(next)),
            Err(why) => {
                let message = format!("The name server cannot be used: {why}");
                Err(Refusal::new(Win32Code::ERROR_INVALID_DATA, message).next(next))
            }
        }
    }
}

fn read(asked: TryNameServerRequest) -> NameServer {
    let key = Key { name: asked.key_name, algorithm: asked.key_algorithm, secret: asked.key_secret.to_vec() };
    NameServer { address: asked.address, zone: asked.zone, key: Some(key).filter(|key| !key.name.is_empty()) }
}

fn refusal(error: DnsError) -> Refusal {
    Refusal::new(error.code, format!("This name server cannot be used: {error}")).next("quorate network dns set --help")
}
