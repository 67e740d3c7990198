//! `Physical Disk`: a disk that is attached to several nodes and owned by one at a time, with the file systems on it
//! (docs/disks.md).
//!
//! Each entry point works from the properties alone, so `terminate` can unmount what an earlier incarnation left
//! without a preceding `open`.
//!
//! A disk that is a shared volume is mounted in the node's state directory and served to all nodes from there
//! (docs/volumes.md). A disk in the cluster's own group holds the witness, which every node writes; it is neither
//! reserved nor mounted (docs/decisions/0015-witness.md).

pub(crate) mod shared_volume;

use crate::config_error::ConfigError;
use crate::context::disk::volume_directory;
use crate::context::disk::{DiskSpec, MountSpec, Reservation};
use crate::mount_properties;
use crate::{Call, Context, Failure, ResourceType};
use model::Win32Code;
use resource_schema::types::physical_disk::{
    DISK_ID, MOUNT_POINTS, NODE_IS_SILENT, SHARED_VOLUME, USE_RESERVATIONS, WITNESS_DISK,
};
use shared_volume::ServedVolume;

pub(super) fn create() -> Box<dyn ResourceType> {
    Box::<PhysicalDisk>::default()
}

#[derive(Default)]
struct PhysicalDisk {
    /// Set while the disk is served as a shared volume.
    served: Option<ServedVolume>,
}

fn is_shared(context: &Context) -> bool {
    !context.start.text(SHARED_VOLUME).is_empty()
}

fn read_spec(context: &Context) -> Result<DiskSpec, Failure> {
    let start = &context.start;
    let read = || {
        let id = start.text(DISK_ID).trim();
        if id.is_empty() {
            return Err(ConfigError::invalid("DiskId is not set: `quorate disk list` shows the disks"));
        }
        let is_witness = start.dword(WITNESS_DISK, 0) == 1;
        let mounts = match is_shared(context) {
            true => vec![volume_mount(context)],
            false if is_witness => Vec::new(),
            false => mount_properties::mounts(start.list(MOUNT_POINTS))?,
        };
        if is_shared(context) && start.dword(USE_RESERVATIONS, 1) == 0 {
            return Err(ConfigError::invalid(
                "a shared volume has to be on a disk that supports reservations (UseReservations)",
            ));
        }
        Ok(DiskSpec {
            id: id.to_owned(),
            mounts,
            options: mount_properties::options(start),
            check: mount_properties::check_policy(start),
            reservation: (!is_witness && start.dword(USE_RESERVATIONS, 1) != 0).then(|| Reservation {
                from_others: start.dword("TakeFromOthers", 0) == 1,
                node_was_missing: start.dword(NODE_IS_SILENT, 0) == 1,
            }),
            // Identify the cluster by its core group: forcing quorum keeps that id but changes the cluster's own.
            witness_owner: is_witness.then(|| start.group.to_string()),
        })
    };
    read().map_err(Failure::from)
}

fn volume_mount(context: &Context) -> MountSpec {
    let directory = volume_directory(&context.node.state_dir, context.start.resource).join("disk");
    MountSpec { partition: None, directory: directory.to_string_lossy().into_owned() }
}

impl PhysicalDisk {
    async fn acquire(&mut self, context: &Context) -> Result<(), Failure> {
        let spec = read_spec(context)?;
        let mounts = context.disks().acquire(context, &spec).await?;
        match is_shared(context) {
            true => self.served = Some(ServedVolume::start(context, &mounts).await?),
            false => context.set_status(&mounts),
        }
        Ok(())
    }

    async fn release(&mut self, context: &Context) -> Result<(), Failure> {
        let spec = read_spec(context)?;
        if is_shared(context) {
            context.disks().stop_serving(context).await?;
            self.served = None;
        }
        context.disks().release(context, &spec).await
    }
}

impl ResourceType for PhysicalDisk {
    fn open<'a>(&'a mut self, context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(async { read_spec(context).map(drop) })
    }

    fn online<'a>(&'a mut self, context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(self.acquire(context))
    }

    fn offline<'a>(&'a mut self, context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(self.release(context))
    }

    fn terminate<'a>(&'a mut self, context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(self.release(context))
    }

    fn looks_alive<'a>(&'a mut self, context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(async { context.disks().check_mounted(&read_spec(context)?) })
    }

    fn is_alive<'a>(&'a mut self, context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(async { context.disks().check(context, &read_spec(context)?).await })
    }

    fn close<'a>(&'a mut self, _context: &'a Context) -> Call<'a, ()> {
        Box::pin(async { self.served = None })
    }

    fn watch_failure<'a>(&'a mut self, context: &'a Context) -> Option<Call<'a, Failure>> {
        let served = self.served.as_mut()?;
        Some(Box::pin(served.watch_failure(context)))
    }

    fn control<'a>(&'a mut self, context: &'a Context, code: u32, input: &'a [u8]) -> Call<'a, Result<(), Failure>> {
        Box::pin(async move {
            let spec = read_spec(context)?;
            let Some(served) = &mut self.served else {
                return Err(Failure::new(
                    Win32Code::ERROR_CLUSTER_NOT_SHARED_VOLUME,
                    "the disk is not a shared volume",
                ));
            };
            served.control(context, &spec, code, input).await
        })
    }

    fn needs_looks_alive(&self) -> bool {
        true
    }
}
