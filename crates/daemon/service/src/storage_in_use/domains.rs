//! Records the images and snapshots of libvirt domains before libvirt goes on (docs/decisions/0024-libvirt.md).

use super::{Owned, POLL_INTERVAL, store};
use crate::api_handle::ClientApi;
use block_device::Machine;
use cluster_state::State;
use libvirt::status::{self, PendingOpen, Status};
use libvirt::{ChildProcesses, Definition, ImageRecord, Partition, replaced_images, snapshots};
use model::{Attempt, ResourceId, ResourceState, Value, shell_word};
use resource_schema::Start;
use resource_schema::declarations::Data;
use resource_schema::storage_in_use::{STALE, STORAGE_IN_USE};
use resource_schema::types::libvirt_domain::{DOMAIN_XML, SNAPSHOTS};
use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::io::ErrorKind;
use std::time::Duration;
use tokio::sync::mpsc;
use tokio::time::{sleep, timeout};

/// Time in which libvirt usually completes a write of a status.
const WRITE_TIME: Duration = Duration::from_millis(10);
/// Time after which a domain whose record or storage is stuck lets the others have their turn.
const STEP_TIMEOUT: Duration = Duration::from_secs(2);

/// One attempt of a domain.
struct Domain {
    name: String,
    /// What the cluster knows of.
    recorded: Option<Files>,
    /// The snapshot that libvirt is taking has been made, although its job has not ended.
    has_switched: bool,
}

/// What libvirt has written about a domain.
#[derive(PartialEq)]
struct Files {
    /// `None` if the list cannot be read, or if the resource host may not have completed it.
    snapshots: Option<Vec<String>>,
    status: Result<String, ErrorKind>,
}

pub(super) async fn watch(api: &ClientApi) {
    let ((sender, mut opens), mut latest) = (mpsc::unbounded_channel(), api.router.latest.clone());
    let (mut owned, mut domains, mut is_watching) = (Owned::default(), BTreeMap::new(), false);
    let (mut waiting, mut interval) = (Vec::<(String, PendingOpen)>::new(), POLL_INTERVAL);
    loop {
        let published = latest.get();
        owned.update(api, &published.state, Data::has_recorded_images);
        domains.retain(|key, _| owned.resources.contains(key));
        for key in &owned.resources {
            if let Entry::Vacant(entry) = domains.entry(*key)
                && let Some(stored) = stored_definition(&published.state, key.0)
            {
                entry.insert(Domain { name: stored.name().into(), recorded: None, has_switched: false });
            }
        }
        // Be ready before the first domain arrives.
        if !is_watching && !owned.candidates.is_empty() && status::is_available() {
            let sender = sender.clone();
            if let Err(error) = status::watch(move |name, open| drop(sender.send((name, open)))) {
                tracing::warn!("changed images of domains are noticed up to a second late: {error}");
            }
            is_watching = true;
        }
        waiting.retain(|(name, _)| domains.values().any(|it| it.name == *name));
        interval = if waiting.is_empty() { (interval * 2).min(POLL_INTERVAL) } else { WRITE_TIME };
        for (key, domain) in &mut domains {
            if domain.record(api, *key).await {
                waiting.retain(|(name, _)| *name != domain.name);
            } else {
                interval = WRITE_TIME * 10;
            }
        }
        tokio::select! {
        _ = opens.recv_many(&mut waiting, usize::MAX) => {}
        () = sleep(interval) => {}
        true = async { sleep(WRITE_TIME * 10).await; latest.changed().await }, if !is_watching && status::is_available() => {}
        }
    }
}

fn stored_definition(state: &State, id: ResourceId) -> Option<Definition> {
    Definition::parse(&state.private_sz(id, DOMAIN_XML)?).ok()
}

/// Returns the recorded images, and whether the cluster may have lost later ones.
fn parse_record(items: &[String]) -> (ImageRecord, bool) {
    let (stale, images): (Vec<String>, Vec<String>) = items.iter().cloned().partition(|item| item == STALE);
    (ImageRecord::parse(&images), !stale.is_empty())
}

impl Domain {
    fn read_files(&self, is_online: bool) -> Files {
        // When a domain ends, libvirt deletes its status before its snapshots.
        let snapshots = is_online.then(|| snapshots::read(&self.name).ok()).flatten();
        Files { snapshots, status: status::read(&self.name).map_err(|error| error.kind()) }
    }

    /// Returns whether libvirt may go on.
    async fn record(&mut self, api: &ClientApi, (id, attempt): (ResourceId, Attempt)) -> bool {
        let published = api.router.latest.get();
        let state = &published.state;
        let files = self.read_files(state.resource_runtime(id).is_some_and(|it| it.state == ResourceState::Online));
        let is_new = self.recorded.as_ref() != Some(&files);
        let Some(stored) = is_new.then(|| stored_definition(state, id)).flatten() else { return true };
        let (before, mut is_stale) = parse_record(state.storage_in_use(id));
        let (mut record, mut lists, may_run) = (before.clone(), Vec::new(), state.may_run_on(id, api.me()));
        let stable_path = |path: &str| Machine::default().stable_path(path);
        let partition = Some(Partition::new(id, api.incarnation, attempt));
        match files.status.as_ref().map(|text| Status::parse(text)) {
            Ok(Ok(live)) if live.definition.partition() == partition => {
                is_stale = false;
                let listed = files.snapshots.as_ref().and_then(|texts| snapshots_to_store(&stored, texts));
                lists.extend(listed.filter(|it| it != state.recorded_list(id, SNAPSHOTS)).map(|it| (SNAPSHOTS, it)));
                // A snapshot switches all its disks at once, and is listed after that.
                let is_made = record.follow(&stored, &live.definition, stable_path) || !lists.is_empty();
                self.has_switched = live.is_taking_snapshot && (self.has_switched || is_made && before.is_changing);
                record.is_changing = !live.mirrored.is_empty() || live.is_taking_snapshot && !self.has_switched;
                if let Err(error) = mark_replaced_images(&stored, &before, &record).await {
                    tracing::warn!(domain = self.name, "cannot mark an image as replaced: {error}");
                }
            }
            Ok(Err(_)) | Err(_) if may_run && files.status != Err(ErrorKind::NotFound) => {
                tracing::warn!(domain = self.name, "cannot read libvirt's status, so the current images are not known");
                record.is_changing = true;
            }
            // The names of devices mean what they do on the node where the domain has stopped.
            _ if record == ImageRecord::default() => _ = record.follow(&stored, &stored, stable_path),
            _ => {}
        }
        lists
            .push((STORAGE_IN_USE.name, record.to_items().into_iter().chain(is_stale.then(|| STALE.into())).collect()));
        let is_stored = timeout(STEP_TIMEOUT, store(api, id, attempt, &lists)).await == Ok(true);
        self.recorded = is_stored.then_some(files);
        is_stored || !may_run
    }
}

fn snapshots_to_store(stored: &Definition, texts: &[String]) -> Option<Vec<String>> {
    let list = snapshots::to_stored(texts, model::secret::references(stored.xml()).next().is_some()).ok();
    if list.as_ref().is_none_or(|list| list.len() < texts.len()) {
        tracing::warn!(domain = stored.name(), "snapshots are unreadable or too many, so the latest are not kept");
    }
    list
}

async fn mark_replaced_images(
    stored: &Definition,
    before: &ImageRecord,
    now: &ImageRecord,
) -> Result<(), libvirt::Error> {
    for (old, new) in stored.with_images(before)?.replaced_images(&stored.with_images(now)?) {
        replaced_images::mark(&ChildProcesses, &old, &new, STEP_TIMEOUT).await?;
    }
    Ok(())
}

/// Gives a domain the images that it has last used. Returns why it must not start, if those are not known.
pub(crate) fn use_current_images(start: &mut Start) -> Option<String> {
    if !resource_schema::data(&start.type_name).has_recorded_images() {
        return None;
    }
    let (record, is_stale) = parse_record(start.list(STORAGE_IN_USE.name));
    let (_, xml) = start.properties.iter_mut().find(|(name, _)| name == DOMAIN_XML)?;
    // The host reports XML that cannot be read.
    let current = match Definition::parse(xml.texts().first()?).ok()?.with_images(&record) {
        Ok(current) => current,
        Err(error) => return Some(error.to_string()),
    };
    *xml = Value::Sz(current.xml().into());
    let cause = if record.is_changing {
        "it has ended during a snapshot or block job"
    } else if is_stale && !current.written_disks().iter().all(|image| replaced_images::can_be_marked(image)) {
        "the cluster was rebuilt or its quorum was forced"
    } else {
        return None;
    };
    let name = shell_word(&start.resource_name);
    (!start.continues).then(|| {
        format!(
            "{cause}, so its current images are not known; check those in `quorate domain show {name}`, and confirm \
             them with `quorate domain set {name} FILE --reset-images`"
        )
    })
}
