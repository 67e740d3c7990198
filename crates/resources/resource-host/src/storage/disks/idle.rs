//! Follows a volume group whose data moves to other disks (`pvmove`), and lets go of the disks that leave it.

use super::command::run;
use super::multipath_key::MultipathKey;
use super::{AttemptDisks, Held, key, record};
use block_device::operation::{Release, ReleaseMode};
use block_device::{Disk, DiskError, DiskOperation, Stack};
use resource_types::{Context, DiskSpec, Stream};
use std::time::Duration;
use tokio::time::timeout;

/// An idle disk that hangs must not delay the checks of the others.
const TIMEOUT: Duration = Duration::from_secs(5);

impl AttemptDisks {
    /// Returns the disks whose loss fails the resource.
    pub(super) fn used_disks(&self) -> Vec<Disk> {
        let held = self.held.borrow();
        held.disks.iter().filter(|disk| !held.idle.contains(&disk.id)).cloned().collect()
    }

    /// Finds the disks without data, and lists them last. One that the kernel has removed stays what it was.
    pub(super) fn find_idle_disks(&self, spec: &DiskSpec) {
        let Held { disks, volumes, idle, .. } = &mut *self.held.borrow_mut();
        let Some(layers) = spec.layers.as_ref().filter(|_| disks.len() > 1) else { return };
        let is_idle = |disk: &&Disk| {
            let current = self.machine.find_by_name(&disk.name);
            let stack = Stack::on_disks(&self.machine, current.as_slice());
            match current.is_some() && self.machine.is_same_disk(disk) {
                _ if layers.additional_disks.iter().any(|id| id.eq_ignore_ascii_case(&disk.id)) => false,
                true => !volumes.is_empty() && !volumes.iter().any(|volume| stack.contains(volume)),
                false => idle.contains(&disk.id),
            }
        };
        let found = Vec::from_iter(disks.iter().filter(is_idle).map(|disk| disk.id.clone()));
        *idle = if found.len() < disks.len() { found } else { Vec::new() };
        disks.sort_by_key(|disk| idle.contains(&disk.id));
    }

    /// Releases the idle disks that have left the volume group. The next check repeats what fails.
    pub(super) async fn release_former_members(&self, context: &Context, spec: &DiskSpec) {
        let mut used = self.device_names();
        let idle = used.split_off(self.used_disks().len());
        let release = async {
            let former: Vec<String> = run(context, DiskOperation::FormerMembers { used, idle }).await?;
            for disk in self.disks().iter().filter(|disk| former.contains(&disk.name)) {
                self.release_one(context, spec, disk).await?;
            }
            Ok::<_, DiskError>(())
        };
        if !self.held.borrow().idle.is_empty() {
            drop(timeout(TIMEOUT, release).await);
        }
    }

    async fn release_one(&self, context: &Context, spec: &DiskSpec, disk: &Disk) -> Result<(), DiskError> {
        if self.machine.is_same_disk(disk) {
            let mode = spec.reservation.map_or(ReleaseMode::Unreserved, |_| ReleaseMode::Clear(key(context)));
            let request = Release { disks: vec![disk.name.clone()], directories: Vec::new(), mode, force: false };
            run::<()>(context, DiskOperation::Release(request)).await?;
        }
        {
            let mut held = self.held.borrow_mut();
            held.multipath_keys.extract_if(.., |key| key.map == disk.name).for_each(MultipathKey::released);
            held.disks.retain(|other| other.id != disk.id);
            held.idle.retain(|id| *id != disk.id);
        }
        context.log(Stream::Host, &format!("{} has left the volume group, and is released", disk.id));
        let written = record::write(&context.node.state_dir, context.start.resource, &self.ids()).await;
        written.map_err(|error| DiskError::failed(error.to_string()))
    }
}
