//! Records the images of libvirt domains before libvirt goes on (docs/decisions/0024-libvirt.md).

use super::{Owned, POLL_INTERVAL, store};
use crate::api_handle::ClientApi;
use block_device::Machine;
use cluster_state::State;
use libvirt::status::{self, Status};
use libvirt::{Definition, ImageRecord, Partition};
use model::{Attempt, ResourceId, Value, shell_word};
use resource_schema::Start;
use resource_schema::storage_in_use::STORAGE_IN_USE;
use resource_schema::types::libvirt_domain::{DOMAIN_XML, LIBVIRT_DOMAIN};
use std::collections::BTreeMap;
use std::time::Duration;
use tokio::sync::mpsc;
use tokio::time::{sleep, timeout};

/// Time in which libvirt usually completes a write of a status.
const WRITE_TIME: Duration = Duration::from_millis(10);
/// libvirt waits at most this long. A node that cannot store anything for so long has frozen its domains.
const STORE_TIMEOUT: Duration = Duration::from_secs(10);

/// The name of each domain, and the last status that the cluster knows of.
type Recorded = BTreeMap<(ResourceId, Attempt), (String, String)>;

pub(super) async fn watch(api: &ClientApi) {
    let ((sender, mut opens), mut latest) = (mpsc::unbounded_channel(), api.router.latest.clone());
    let (mut owned, mut recorded, mut is_watching) = (Owned::default(), Recorded::new(), false);
    let (mut waiting, mut interval) = (Vec::new(), POLL_INTERVAL);
    loop {
        let published = latest.get();
        owned.update(api, &published.state, &[LIBVIRT_DOMAIN]);
        recorded.retain(|key, _| owned.resources.contains(key));
        // Be ready before the first domain arrives.
        let has_domains = || published.state.config().resources.values().any(|it| it.type_name == LIBVIRT_DOMAIN);
        if !is_watching && status::is_available() && has_domains() {
            let sender = sender.clone();
            if let Err(error) = status::watch(move |open| drop(sender.send(open))) {
                tracing::warn!("changed images of domains are noticed up to a second late: {error}");
            }
            is_watching = true;
        }
        let record_all = async {
            for key in &owned.resources {
                record(api, &published.state, *key, &mut recorded).await;
            }
        };
        drop(timeout(STORE_TIMEOUT, record_all).await);
        interval = if waiting.is_empty() { (interval * 2).min(POLL_INTERVAL) } else { WRITE_TIME };
        waiting.clear();
        tokio::select! {
            _ = opens.recv_many(&mut waiting, usize::MAX) => {}
            () = sleep(interval) => {}
            true = async { sleep(WRITE_TIME * 10).await; latest.changed().await }, if !is_watching && status::is_available() => {}
        }
    }
}

async fn record(
    api: &ClientApi,
    state: &State,
    key @ (id, attempt): (ResourceId, Attempt),
    recorded: &mut Recorded,
) -> Option<()> {
    let stored = || Definition::parse(&state.private_sz(id, DOMAIN_XML)?).ok();
    let name = recorded.get(&key).map(|(name, _)| name.clone()).or_else(|| Some(stored()?.name().into()))?;
    let text = status::read(&name).unwrap_or_default();
    if recorded.get(&key).is_some_and(|(_, known)| *known == text) {
        return None;
    }
    let (stored, mut record) = (stored()?, ImageRecord::parse(state.storage_in_use(id)));
    let stable_path = |path: &str| Machine::default().stable_path(path);
    let is_own = |it: &Status| it.definition.partition() == Some(Partition::new(id, api.incarnation, attempt));
    match Status::parse(&text).ok().filter(is_own) {
        Some(live) => {
            // A snapshot switches all its disks at once.
            let has_switched = record.follow(&stored, &live.definition, stable_path) && record.is_changing;
            record.is_changing = live.has_mirror || live.is_taking_snapshot && !has_switched;
        }
        // The names of devices mean what they do on the node where the domain has stopped.
        None if record == ImageRecord::default() => _ = record.follow(&stored, &stored, stable_path),
        None => return recorded.insert(key, (name, text)).map(drop),
    }
    while !store(api, id, attempt, record.to_items()).await {
        api.router.latest.get().state.may_run_on(id, api.me()).then_some(())?;
        api.router.latest.get().state.resource_runtime(id).filter(|it| it.attempt == attempt)?;
        sleep(WRITE_TIME * 10).await;
    }
    recorded.insert(key, (name, text)).map(drop)
}

/// Gives a domain the images that it has last used. Returns why it must not start, if those are not known.
pub(crate) fn use_current_images(start: &mut Start) -> Option<String> {
    if start.type_name != LIBVIRT_DOMAIN {
        return None;
    }
    let record = ImageRecord::parse(start.list(STORAGE_IN_USE.name));
    let (_, xml) = start.properties.iter_mut().find(|(name, _)| name == DOMAIN_XML)?;
    // The host reports XML that cannot be read.
    match Definition::parse(xml.texts().first()?).ok()?.with_images(&record) {
        Ok(current) => *xml = Value::Sz(current.xml().into()),
        Err(error) => return Some(error.to_string()),
    }
    let name = shell_word(&start.resource_name);
    (record.is_changing && !start.continues).then(|| {
        format!(
            "it has ended during a snapshot or block job, so its current images are not known; check those in `quorate \
             domain show {name}`, and confirm them with `quorate domain set {name} FILE --reset-images`"
        )
    })
}
