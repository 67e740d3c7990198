//! Removes the DNS records of deleted Network Names. Runs on the leader, and keeps retrying however long the name
//! server is unavailable.

use super::dns_server::{self, NameServerError};
use crate::api_handle::ClientApi;
use crate::runtime::published_state::StateReader;
use ::api::keys;
use cluster_state::State;
use cluster_state::command::{Command, RegistryCommand};
use dns::{DesiredRecords, DnsError, Owner, Zone};
use model::{Refusal, ResourceId, Value};
use std::time::Duration;
use tokio::time::{sleep, timeout};

/// Minimum interval between checks while the state keeps changing.
const POLL_INTERVAL: Duration = Duration::from_secs(1);
/// Delay before a failed removal is retried.
const RETRY_INTERVAL: Duration = Duration::from_secs(300);

/// Why records are still in the DNS.
#[derive(Debug, thiserror::Error)]
enum CleanupError {
    #[error(transparent)]
    NameServer(#[from] NameServerError),
    #[error("{}", .0.message)]
    Dns(#[from] DnsError),
    #[error("{}", .0.message)]
    Forget(#[from] Refusal),
}

/// Removes the records of deleted names until the service stops.
pub(crate) async fn watch(api: ClientApi) {
    let mut latest = api.router.latest.clone();
    loop {
        let published = latest.get();
        if published.is_led_by(api.me())
            && let Err(why) = remove_all(&api, &published.state).await
        {
            tracing::warn!("names of deleted resources are still in the DNS; will retry: {why}");
            match timeout(RETRY_INTERVAL, changed_since(&mut latest, &published.state)).await {
                Ok(false) => return,
                _ => continue,
            }
        }
        if !latest.changed().await {
            return;
        }
        sleep(POLL_INTERVAL).await;
    }
}

/// Waits until the name server or the set of deleted names changes. Returns false if the service stops.
async fn changed_since(latest: &mut StateReader, before: &State) -> bool {
    while latest.changed().await {
        let state = &latest.get().state;
        if state.name_server() != before.name_server()
            || state.hive().key(keys::DELETED_NAMES) != before.hive().key(keys::DELETED_NAMES)
        {
            return true;
        }
        sleep(POLL_INTERVAL).await;
    }
    false
}

/// Removes the records of all deleted names. A name that the server refuses to remove does not block the others.
async fn remove_all(api: &ClientApi, state: &State) -> Result<(), CleanupError> {
    let Some(key) = state.hive().key(keys::DELETED_NAMES).filter(|key| key.value_count() > 0) else { return Ok(()) };
    // The removals stay pending until a server is configured again.
    let Some(server) = dns_server::configured(&api.vault, state)? else { return Ok(()) };
    let zone = Zone::new(&server)?;
    let mut result = Ok(());
    for (resource, records) in key.values() {
        if let (Ok(id), Value::MultiSz(records)) = (resource.parse::<ResourceId>(), records)
            // A resource that has been restored keeps its names.
            && !state.config().resources.contains_key(&id)
        {
            let done = zone.reconcile(Owner(id.0.0), &DesiredRecords::default(), records).await;
            if let Some(error) = done.error {
                let is_unreachable = error.is_unreachable();
                result = result.and(Err(CleanupError::Dns(error)));
                if is_unreachable {
                    break;
                }
                continue;
            }
            tracing::info!("removed from the DNS: {}", records.join(", "));
        }
        let (path, name) = (keys::DELETED_NAMES.to_owned(), resource.to_owned());
        let forget = Command::Registry(RegistryCommand::DeleteValue { path, name, must_exist: false });
        api.router.submit(forget).await?;
    }
    result
}
