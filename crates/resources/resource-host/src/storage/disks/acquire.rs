//! Acquires the disks of an attempt, activates and mounts its volumes, and extends them.

use super::command::{run, run_with, to_failure};
use super::multipath_key::MultipathKey;
use super::{AttemptDisks, fsck, key, record};
use block_device::operation::{
    Acquired, Acquisition, Activated, Activation, Growth, PASSPHRASE_VARIABLE, VolumeSelector,
};
use block_device::reservation::Claimant;
use block_device::{Disk, DiskError, DiskErrorKind, DiskOperation};
use model::Win32Code;
use model::disk_controls::GrowRequest;
use resource_schema::storage_in_use::{VOLUME, named_volume, values};
use resource_types::{Context, DiskSpec, Failure, Stream, VolumeName};
use std::rc::Rc;

/// A mount or a logical volume of the resource.
struct Volume<'a> {
    selector: VolumeSelector,
    directory: Option<&'a str>,
}

fn volumes(spec: &DiskSpec) -> Vec<Volume<'_>> {
    let selector = |name: &VolumeName| match name {
        VolumeName::Only => VolumeSelector::Only,
        VolumeName::Partition(number) => VolumeSelector::Partition(*number),
        VolumeName::Logical(name) => VolumeSelector::LogicalVolume(name.clone()),
    };
    let mounts =
        spec.mounts.iter().map(|mount| Volume { selector: selector(&mount.volume), directory: Some(&mount.directory) });
    let raw = spec.layers.iter().flat_map(|layers| &layers.logical_volumes);
    mounts
        .chain(raw.map(|name| Volume { selector: VolumeSelector::LogicalVolume(name.clone()), directory: None }))
        .collect()
}

fn passphrase(spec: &DiskSpec) -> Vec<(String, String)> {
    spec.layers.iter().map(|layers| (PASSPHRASE_VARIABLE.to_owned(), layers.passphrase.clone())).collect()
}

impl AttemptDisks {
    /// Returns a description of the devices and mounts.
    pub(super) async fn hold(&self, context: &Context, spec: &DiskSpec) -> Result<String, Failure> {
        let failure = |error| to_failure(context, error);
        if let Some(owner) = &spec.witness_owner {
            let disk = self.find(&spec.id)?;
            let claim = DiskOperation::Claim { disk: disk.name.clone(), owner: owner.clone() };
            run::<()>(context, claim).await.map_err(failure)?;
            self.held.borrow_mut().disks = vec![disk.clone()];
            return Ok(format!("{}, for the witness", disk.display_name()));
        }
        for id in std::iter::once(&spec.id).chain(spec.layers.iter().flat_map(|layers| &layers.additional_disks)) {
            self.acquire_by_id(context, spec, id).await?;
        }
        let mut locations = Vec::new();
        for volume in volumes(spec) {
            let device = self.activate(context, spec, &volume).await?;
            self.held.borrow_mut().volumes.push(device.clone());
            if let Some(directory) = volume.directory {
                fsck::check(context, spec.check, &device).await?;
                let mount = DiskOperation::Mount { device, directory: directory.into(), options: spec.options.clone() };
                run::<()>(context, mount).await.map_err(failure)?;
                locations.push(directory.to_owned());
            }
        }
        self.health.start(spec);
        Ok(self.disks().iter().map(Disk::display_name).chain(locations).collect::<Vec<_>>().join(", "))
    }

    pub(super) fn find(&self, id: &str) -> Result<Disk, Failure> {
        self.machine.paths_to(id).into_iter().next().ok_or_else(|| {
            let message = match id.strip_prefix("drbd.") {
                Some(resource) => format!("udev has no device /dev/drbd/by-res/{resource}: udevadm trigger"),
                None => format!("this node does not see the disk {id}: quorate disk list"),
            };
            Failure::new(Win32Code::ERROR_CLUSTER_DISK_NOT_CONNECTED, message)
        })
    }

    async fn acquire_by_id(&self, context: &Context, spec: &DiskSpec, id: &str) -> Result<(), Failure> {
        if self.ids().iter().any(|held| held.eq_ignore_ascii_case(id)) {
            return Ok(());
        }
        self.acquire_disk(context, spec, self.find(id)?, false).await.map_err(|error| to_failure(context, error))
    }

    /// Acquires the disks that the administrator has extended the volumes to while they were online.
    pub(super) async fn acquire_new_disks(&self, context: &Context, spec: &DiskSpec) -> Result<(), DiskError> {
        let volumes = self.held.borrow().volumes.clone();
        let layered = volumes.iter().filter(|device| spec.layers.is_some() && device.starts_with("dm-"));
        for disk in layered.flat_map(|device| self.machine.disks_below(device)) {
            if !disk.id.is_empty() && !self.ids().contains(&disk.id) {
                self.acquire_disk(context, spec, disk, true).await?;
            }
        }
        Ok(())
    }

    async fn acquire_disk(
        &self,
        context: &Context,
        spec: &DiskSpec,
        disk: Disk,
        is_in_use: bool,
    ) -> Result<(), DiskError> {
        let (disk, paths) = self.working_paths(context, disk).await?;
        let claimant = spec.reservation.map(|it| Claimant { key: key(context), from_others: it.from_others });
        let acquired: Acquired = loop {
            // Leases 7, C6: the child process checks the lease again, as late as possible.
            let until = self.lease.is_held_after_pause().await.then(|| self.lease.until()).flatten();
            let until_ns = until.ok_or_else(|| DiskError::new(DiskErrorKind::NoLease, ""))?.0;
            let request = Acquisition { disk: disk.name.clone(), paths: paths.clone(), claimant, until_ns, is_in_use };
            match run(context, DiskOperation::Acquire(request)).await {
                // The lease was renewed in the meantime, which the child process cannot know.
                Err(error) if error.kind == DiskErrorKind::NoLease && self.lease.is_held() => {}
                result => break result?,
            }
        };
        acquired.warnings.iter().for_each(|warning| context.log(Stream::Host, warning));
        {
            let mut held = self.held.borrow_mut();
            held.was_reserved |= acquired.was_reserved;
            if let Some(Claimant { key, .. }) = claimant.filter(|_| disk.map_name.is_some()) {
                held.multipath_keys.push(MultipathKey::follow_lease(&self.lease, disk.name.clone(), key));
            }
            held.disks.push(disk);
        }
        if volumes(spec).is_empty() {
            return Ok(());
        }
        record::write(&context.node.state_dir, context.start.resource, &self.ids())
            .await
            .map_err(|error| DiskError::failed(format!("the record of its disks cannot be written: {error}")))
    }

    /// Returns the device to use, and the paths that answer. The kernel notices a lost path only after a while.
    async fn working_paths(&self, context: &Context, disk: Disk) -> Result<(Disk, Vec<String>), DiskError> {
        if let ([only], None) = (&self.machine.paths_of(&disk)[..], self.machine.path_failure(&disk.name))
            && disk.map_name.is_none()
        {
            return Ok((disk, vec![only.name.clone()]));
        }
        let paths: Vec<String> = run(context, DiskOperation::Probe { disk: disk.name.clone() }).await?;
        let other = paths.first().filter(|_| disk.map_name.is_none() && !paths.contains(&disk.name));
        Ok((other.and_then(|path| self.machine.find_by_name(path)).unwrap_or(disk), paths))
    }

    /// Returns the device of a volume, and acquires the other disks of its volume group.
    async fn activate(&self, context: &Context, spec: &DiskSpec, volume: &Volume<'_>) -> Result<String, Failure> {
        let Some(layers) = &spec.layers else {
            // Read the disk again, because another node may have changed its partitions.
            let disk = self.machine.find_by_name(&self.device_names()[0]).unwrap_or_else(|| self.disks().remove(0));
            return disk.select(&volume.selector).map(str::to_owned).map_err(|error| to_failure(context, error));
        };
        let key = match &volume.selector {
            VolumeSelector::LogicalVolume(name) => named_volume(name),
            _ => VOLUME.into(),
        };
        loop {
            let activation = Activation {
                disks: self.device_names(),
                volume: volume.selector.clone(),
                is_raw: volume.directory.is_none(),
                known_ids: layers.known_disks.clone(),
                last_volume: values(&layers.storage_in_use, &key).collect(),
                name_prefix: format!("quorate-{}-", context.node.id),
            };
            let activated =
                run_with(context, DiskOperation::Activate(activation), passphrase(spec), Rc::default()).await;
            match activated.map_err(|error| to_failure(context, error))? {
                Activated::Device(device) => return Ok(device),
                Activated::NeedsDisks(ids) => {
                    for id in ids {
                        self.acquire_by_id(context, spec, &id).await?;
                    }
                }
            }
        }
    }

    pub(super) async fn grow(&self, context: &Context, spec: &DiskSpec, request: &GrowRequest) -> Result<(), Failure> {
        let chosen =
            select_volumes(spec, request).map_err(|why| Failure::new(Win32Code::ERROR_INVALID_PARAMETER, why))?;
        self.acquire_new_disks(context, spec).await.map_err(|error| to_failure(context, error))?;
        let mut volumes = Vec::new();
        for volume in chosen {
            volumes.push((self.activate(context, spec, &volume).await?, volume.directory.map(str::to_owned)));
        }
        let (disks, is_named, size) = (self.device_names(), !request.volume.is_empty(), request.size.clone());
        let operation = DiskOperation::Grow(Growth { disks, volumes, is_named, size });
        let changes = run_with::<Vec<String>>(context, operation, passphrase(spec), Rc::default()).await;
        let changes = changes.map_err(|error| to_failure(context, error))?;
        if changes.is_empty() {
            let message = "there is no new space: enlarge the LUN on the array, or name the logical volume that is to get the free space of its group";
            return Err(Failure::new(Win32Code::ERROR_DISK_FULL, message));
        }
        context.log(Stream::Host, &format!("it has grown: {}", changes.join(", ")));
        Ok(())
    }
}

fn select_volumes<'a>(spec: &'a DiskSpec, request: &GrowRequest) -> Result<Vec<Volume<'a>>, String> {
    let name = request.volume.trim_end_matches('/');
    let is_chosen = |volume: &Volume| {
        name.is_empty()
            || volume.directory == Some(name)
            || volume.selector == VolumeSelector::LogicalVolume(name.into())
    };
    let chosen: Vec<Volume> = volumes(spec).into_iter().filter(is_chosen).collect();
    match chosen.len() {
        0 if !name.is_empty() => Err(format!("it has no mount point or logical volume {name}")),
        count if count != 1 && !request.size.is_empty() => {
            Err("a size is for one logical volume, so name it".to_owned())
        }
        _ => Ok(chosen),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use resource_types::MountSpec;

    #[test]
    fn size_applies_to_one_named_volume() {
        let mount =
            |name: &str| MountSpec { volume: VolumeName::Logical(name.into()), directory: format!("/srv/{name}") };
        let spec = DiskSpec { mounts: vec![mount("data"), mount("log")], ..DiskSpec::default() };
        let count = |volume: &str, size: &str| {
            let mut request = GrowRequest::default();
            (request.volume, request.size) = (volume.into(), size.into());
            select_volumes(&spec, &request).ok().map(|chosen| chosen.len())
        };
        assert_eq!([count("", ""), count("/srv/log/", "1G"), count("log", "")], [Some(2), Some(1), Some(1)]);
        assert_eq!([count("", "1G"), count("/srv", "")], [None, None]);
    }
}
