//! The TryNameServer RPC: tests a name server from this node.

use crate::api_handle::ClientApi;
use crate::name_resolution::dns_server;
use dns::{DnsError, Key, NameServer, Zone};
use model::{Refusal, Win32Code};
use proto::client::TryNameServerRequest;

impl ClientApi {
    /// Tests the name server in the request, or the cluster's configured one if the request has no address and zone.
    pub(super) async fn test_name_server(&self, request: TryNameServerRequest) -> Result<(), Refusal> {
        self.require_secure_connection()?;
        let is_test = !request.without_test;
        let server = match request.address.is_empty() && request.zone.is_empty() {
            true => self.configured_name_server().await?,
            false => server_from_request(request),
        };
        let zone = Zone::new(&server).map_err(refusal)?;
        if !is_test {
            return Ok(());
        }
        // Use a unique name, because several tests may run at the same time.
        let label = format!("quorate-test-{}", uuid::Uuid::new_v4().simple());
        zone.try_update(&label).await.map_err(refusal)
    }

    async fn configured_name_server(&self) -> Result<NameServer, Refusal> {
        let next = "quorate network dns set --help";
        match dns_server::configured(&self.vault, &self.router.read().await?.state) {
            Ok(Some(server)) => Ok(server),
            Ok(None) => Err(Refusal::new(Win32Code::ERROR_FILE_NOT_FOUND, "The cluster has no name server").next(next)),
            Err(why) => {
                let message = format!("The name server cannot be used: {why}");
                Err(Refusal::new(Win32Code::ERROR_INVALID_DATA, message).next(next))
            }
        }
    }
}

fn server_from_request(request: TryNameServerRequest) -> NameServer {
    let key = Key { name: request.key_name, algorithm: request.key_algorithm, secret: request.key_secret.to_vec() };
    NameServer { address: request.address, zone: request.zone, key: Some(key).filter(|key| !key.name.is_empty()) }
}

fn refusal(error: DnsError) -> Refusal {
    Refusal::new(error.code, format!("This name server cannot be used: {error}")).next("quorate network dns set --help")
}
