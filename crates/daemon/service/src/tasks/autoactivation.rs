//! Keeps this node from activating volumes on the disks of the cluster by itself. Udev rules prevent that, also at boot.
//! Volumes that were active before the rules existed are deactivated while another node has the disk online.

use crate::api_handle::ClientApi;
use crate::cluster_disks;
use block_device::{DiskOperation, Machine, Stack, udev_rules};
use cluster_state::State;
use model::{ResourceId, ResourceState, group_type};
use os::Durability::Durable;
use os::Program;
use resource_schema::VIRTUAL_MACHINE;
use resource_schema::types::virtual_machine::IMAGE;
use std::collections::BTreeSet;
use std::path::Path;
use std::time::{Duration, Instant};
use std::{fs, io};
use tokio::task::spawn_blocking;
use tokio::time::{sleep, timeout};

/// Disks appear without a change of the cluster state, so this task polls.
const POLL_INTERVAL: Duration = Duration::from_secs(5);
/// Least time between two updates of the rules.
const UPDATE_INTERVAL: Duration = Duration::from_millis(200);
const DEACTIVATE_TIMEOUT: Duration = Duration::from_secs(30);
/// After this time, udevd notices changed rules by itself.
const RELOAD_TIMEOUT: Duration = Duration::from_secs(3);

pub(crate) async fn watch(api: ClientApi) {
    tokio::join!(api.router.latest.once_current(maintain_rules(&api)), deactivate_foreign_volumes(&api));
}

async fn maintain_rules(api: &ClientApi) {
    let (mut latest, mut warned) = (api.router.latest.clone(), None);
    loop {
        let (state, started) = (latest.get().state.clone(), Instant::now());
        let Ok(updated) = spawn_blocking(move || update_rules(&state, &Machine::default())).await else { return };
        let warning = updated.err().map(|error| format!("{} cannot be written: {error}", udev_rules::PATH));
        if let Some(warning) = warning.as_ref().filter(|_| warning != warned) {
            tracing::warn!("{warning}");
        }
        warned = warning;
        // A large cluster spends at most a small share of its time here.
        sleep((UPDATE_INTERVAL + started.elapsed() * 20).min(POLL_INTERVAL)).await;
        if timeout(POLL_INTERVAL, latest.changed()).await == Ok(false) {
            return;
        }
    }
}

async fn deactivate_foreign_volumes(api: &ClientApi) {
    let mut warned = BTreeSet::new();
    loop {
        sleep(POLL_INTERVAL).await;
        let published = api.router.latest.get();
        let (me, state_dir) = (api.me(), api.settings.state_dir.clone());
        let inspect = move || {
            let (state, machine) = (&published.state, Machine::default());
            let is_elsewhere = |id: &ResourceId| {
                state.resource_runtime(*id).is_some_and(|resource| resource.state == ResourceState::Online)
                    && state.assignment_for(*id).is_some_and(|(owner, _)| owner != me)
                    && resource_host::held_disks(&state_dir, *id).is_ok_and(|held| held.is_empty())
            };
            let elsewhere = cluster_disks::resources(state).map(|resource| resource.id).filter(is_elsewhere);
            let mut active: Vec<_> =
                elsewhere.flat_map(|id| cluster_disks::devices(&machine, &state.disk_ids(id))).collect();
            active.retain(|disk| Stack::on_disks(&machine, std::slice::from_ref(disk)).has_layers());
            active
        };
        let Ok(active) = spawn_blocking(inspect).await else { continue };
        let mut warnings = BTreeSet::new();
        for disk in active {
            match cluster_disks::run::<()>(DiskOperation::Deactivate { disk: disk.name }, DEACTIVATE_TIMEOUT).await {
                Ok(()) => tracing::info!("deactivated the volumes on the disk {}, which another node owns", disk.id),
                Err(error) => drop(warnings.insert(format!("another node owns the disk {}, but {error}", disk.id))),
            }
        }
        warnings.difference(&warned).for_each(|warning| tracing::warn!("{warning}"));
        warned = warnings;
    }
}

/// Returns the ids of the disks that the cluster uses. It adds disks to Available Storage unasked, so those do not count.
fn used_disks(state: &State, machine: &Machine) -> BTreeSet<String> {
    let config = state.config();
    let is_used = |group| config.groups[&group].group_type != group_type::AVAILABLE_STORAGE;
    let disks = cluster_disks::resources(state).filter(|resource| is_used(resource.group));
    let machines = config.resources.values().filter(|resource| resource.type_name == VIRTUAL_MACHINE);
    // A path outside /dev may be on storage that hangs.
    let images =
        machines.filter_map(|resource| state.private_sz(resource.id, IMAGE)).filter(|it| it.starts_with("/dev/"));
    let luns = images.filter_map(|image| machine.find_by_name(fs::canonicalize(image).ok()?.file_name()?.to_str()?));
    let luns = luns.map(|disk| disk.id).filter(|id| !id.is_empty());
    disks.flat_map(|resource| state.disk_ids(resource.id)).chain(luns).collect()
}

/// Touches the file only if it is this cluster's, or if the machine has one of the disks: a test cluster has none.
fn update_rules(state: &State, machine: &Machine) -> io::Result<()> {
    let Some(cluster) = state.config().cluster.cluster_group else { return Ok(()) };
    let path = Path::new(udev_rules::PATH);
    let (ids, signature) = (used_disks(state, machine), format!("# Cluster: {cluster}\n"));
    let (current, desired) = (fs::read_to_string(path).unwrap_or_default(), udev_rules::render(&ids) + &signature);
    let has_disks = || ids.iter().any(|id| !machine.paths_to(id).is_empty());
    if current == desired || !path.parent().is_some_and(Path::exists) || !current.ends_with(&signature) && !has_disks()
    {
        return Ok(());
    }
    match ids.is_empty() {
        true => fs::remove_file(path)?,
        false => os::file::replace(path, desired.as_bytes(), 0o644, Durable)?,
    }
    // There may be no udevd. One that misses this request uses the old rules for up to 3 s.
    if let Err(error) = Program::new("udevadm").args(["control", "--reload"]).timeout(RELOAD_TIMEOUT).blocking_output()
    {
        tracing::debug!("udevd has not reloaded its rules: {error}");
    }
    Ok(())
}
