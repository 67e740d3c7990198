//! Reads the cluster's name server setting, decrypts its key, and passes both to the resource host.

use crate::api_handle::ClientApi;
use crate::runtime::event::Event;
use crate::runtime::key_watcher::KeyWatcher;
use crate::vault::Vault;
use ::api::keys;
use cluster_state::State;
use dns::{Key, NameServer};
use host_proto::host as wire;
use model::Refusal;
use std::time::Duration;
use tokio::time::sleep;

/// Minimum interval between checks while the state keeps changing.
const POLL_INTERVAL: Duration = Duration::from_millis(500);

/// Why the configured name server is unusable.
#[derive(Clone, Debug, thiserror::Error)]
pub enum NameServerError {
    #[error("the cluster has no name resource")]
    NoNameResource,
    #[error("the secret of its key cannot be read: {}", .0.message)]
    Decrypt(#[source] Refusal),
    #[error("the secret of its key is not hexadecimal")]
    NotHex(#[source] hex::FromHexError),
}

/// Returns the configured name server; `None` if names are not registered, or only in /etc/hosts.
pub(crate) fn configured(vault: &Vault, state: &State) -> Result<Option<NameServer>, NameServerError> {
    let setting = state.name_server();
    if setting.hosts_file || setting.address.is_empty() {
        return Ok(None);
    }
    let key = if setting.key_name.is_empty() {
        None
    } else {
        Some(Key {
            name: setting.key_name,
            algorithm: setting.key_algorithm,
            secret: decrypt_secret(vault, state, &setting.key_secret)?,
        })
    };
    Ok(Some(NameServer { address: setting.address, zone: setting.zone, key }))
}

fn decrypt_secret(vault: &Vault, state: &State, sealed: &str) -> Result<Vec<u8>, NameServerError> {
    let owner = state.config().cluster.cluster_name_resource.ok_or(NameServerError::NoNameResource)?;
    let decrypted = vault.decrypt_text(state, owner, sealed);
    let decrypted = decrypted.map_err(NameServerError::Decrypt)?;
    hex::decode(decrypted).map_err(NameServerError::NotHex)
}

fn for_host(vault: &Vault, state: &State) -> wire::NameServer {
    if state.name_server().hosts_file {
        return wire::NameServer { hosts_file: true, ..wire::NameServer::default() };
    }
    match configured(vault, state) {
        Ok(None) => wire::NameServer::default(),
        Ok(Some(NameServer { address, zone, key })) => {
            let key = key.unwrap_or_else(|| Key { name: String::new(), algorithm: String::new(), secret: Vec::new() });
            wire::NameServer {
                address,
                zone,
                key_name: key.name,
                key_algorithm: key.algorithm,
                key_secret: key.secret.into(),
                ..wire::NameServer::default()
            }
        }
        Err(error) => wire::NameServer { problem: error.to_string(), ..wire::NameServer::default() },
    }
}

/// Sends the name server setting, and every change of it, to the resource host until the service stops.
pub(crate) async fn watch(api: ClientApi) {
    let mut latest = api.router.latest.clone();
    let mut followed = KeyWatcher::new([keys::PARAMETERS, keys::VAULT]);
    let mut last_sent: Option<wire::NameServer> = None;
    loop {
        let state = &latest.get().state;
        // Retry after an error: this node may be able to decrypt the key by now.
        let had_problem = last_sent.as_ref().is_some_and(|server| !server.problem.is_empty());
        if followed.has_changed(state) || had_problem {
            let server = for_host(&api.vault, state);
            if last_sent.as_ref() != Some(&server) {
                api.router.events.send(Event::NameServer(server.clone()));
                last_sent = Some(server);
            }
        }
        if !latest.changed().await {
            return;
        }
        sleep(POLL_INTERVAL).await;
    }
}
