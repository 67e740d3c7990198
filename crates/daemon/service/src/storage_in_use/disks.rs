//! Records the volume and the disks of a Physical Disk, and the device of a Virtual Machine.

use super::{Owned, POLL_INTERVAL, store};
use crate::api_handle::ClientApi;
use crate::cluster_disks;
use block_device::{ActiveVolume, Machine, Mount, Stack};
use cluster_state::State;
use model::{Attempt, ResourceId, ResourceState};
use resource_schema::declarations::Data;
use resource_schema::storage_in_use::{
    DISK, SETTING, STORAGE_IN_USE, VOLUME, VOLUME_NAME, is_for, named_volume, values,
};
use resource_schema::{DISK_ID, MOUNT_POINTS};
use std::collections::BTreeMap;
use std::path::Path;
use std::time::Duration;
use tokio::task::spawn_blocking;
use tokio::time::{sleep, timeout};

/// Minimum time between two looks at a changing state.
const PAUSE: Duration = Duration::from_millis(20);

/// What does not change while a disk is online.
struct Observed {
    items: Vec<String>,
    volumes: Vec<ActiveVolume>,
}

type Observations = BTreeMap<(ResourceId, Attempt), Observed>;

pub(super) async fn watch(api: &ClientApi) {
    let (mut latest, mut known) = (api.router.latest.clone(), <(Owned, Observations)>::default());
    loop {
        let (published, own_api, started) = (latest.get(), api.clone(), std::time::Instant::now());
        let inspect = move || {
            let (state, (owned, observed)) = (&published.state, &mut known);
            owned.update(&own_api, state, |data| data.recorded_device().is_some());
            observed.retain(|key, _| owned.resources.contains(key));
            let record = |key: &_| Some((*key, record(state, &own_api.settings.state_dir, *key, observed)?));
            (Vec::from_iter(owned.resources.iter().filter_map(record)), known)
        };
        let Ok((records, returned)) = spawn_blocking(inspect).await else { return };
        // A large cluster spends at most a small share of its time here.
        let pause = (PAUSE + started.elapsed() * 20).min(POLL_INTERVAL);
        known = returned;
        for ((resource, attempt), record) in records {
            store(api, resource, attempt, &[(STORAGE_IN_USE.name, record)]).await;
        }
        sleep(pause).await;
        if timeout(POLL_INTERVAL, latest.changed()).await == Ok(false) {
            return;
        }
    }
}

fn record(
    state: &State,
    state_dir: &Path,
    key @ (id, _): (ResourceId, Attempt),
    known: &mut Observations,
) -> Option<Vec<String>> {
    let machine = Machine::default();
    let runtime = state.resource_runtime(id).filter(|it| it.state == ResourceState::Online)?;
    if let Data::Image(image) = resource_schema::data(&state.config().resources[&id].type_name) {
        let typed = state.private_sz(id, image).filter(|it| !is_for(state.storage_in_use(id), it))?;
        let stable = machine.stable_path(typed.trim()).filter(|it| it != typed.trim());
        return Some(
            stable.map_or_else(Vec::new, |it| vec![format!("{SETTING}={}", typed.trim()), format!("{DISK}={it}")]),
        );
    }
    if let std::collections::btree_map::Entry::Vacant(entry) = known.entry((id, runtime.attempt)) {
        entry.insert(observe(state, state_dir, id)?);
    }
    let disks = machine.data_disks(&known[&key].volumes);
    let items = known[&key].items.iter().cloned().chain(disks.iter().map(|id| format!("{DISK}={id}")));
    let name = values(&known[&key].items, VOLUME).find_map(|uuid| machine.volume_name(&known[&key].volumes, uuid));
    (!disks.is_empty()).then(|| items.chain(name.map(|it| format!("{VOLUME_NAME}={it}"))).collect())
}

fn observe(state: &State, state_dir: &Path, id: ResourceId) -> Option<Observed> {
    let (machine, held) = (Machine::default(), resource_host::held_disks(state_dir, id).ok()?);
    // The setting may have been changed for the next start.
    let is_in_effect = |typed: &String| {
        is_for(state.storage_in_use(id), typed) || held.iter().any(|it| it.eq_ignore_ascii_case(typed.trim()))
    };
    let setting = state.private_sz(id, DISK_ID).filter(is_in_effect).or(held.first().cloned())?;
    let (stack, mounts) = (Stack::on_disks(&machine, &cluster_disks::devices(&machine, &held)), machine.mounts().ok()?);
    let (start, shared) = (state.next_start_spec(id)?, resource_types::volume_directory(state_dir, id));
    let is_unnamed = |mount: &&Mount| {
        mount.point.starts_with(&shared)
            || start.list(MOUNT_POINTS).iter().any(|it| mount.point == Path::new(it.trim()))
    };
    let volume = mounts.iter().filter(is_unnamed).find_map(|mount| machine.volume_of(&stack, mount));
    let items = [format!("{SETTING}={}", setting.trim())].into_iter().chain(volume.map(|it| format!("{VOLUME}={it}")));
    let named = start.list(MOUNT_POINTS).iter().filter_map(|item| {
        let (name, point) = item.trim().split_once('=').filter(|(name, _)| !name.starts_with('/'))?;
        let volume = machine.volume_of(&stack, os::mounts::at(&mounts, Path::new(point.trim())).pop()?)?;
        Some(format!("{}={volume}", named_volume(name.trim())))
    });
    Some(Observed { items: items.chain(named).collect(), volumes: machine.active_volumes(&stack, &mounts) })
}
