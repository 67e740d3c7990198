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

use crate::built_in::{BuiltInType, CAN_BE_QUORUM, ResourceClass};
use crate::context::disk::{CHECK_DISK, NODE_IS_SILENT, SHARED_VOLUME, WITNESS_DISK, volume_directory};
use crate::context::disk::{DiskSpec, MountSpec, Reservation};
use crate::leftover::{Leftover, LeftoverRule, ResourceSettings};
use crate::mount_properties::{self, MOUNT_OPTIONS, RUN_CHECK};
use crate::{Call, Context, Failure, ResourceType};
use model::property::row::{SWITCH, dword, list, text};
use model::{SET_BACKUP_MODE, Win32Code};
use shared_volume::ServedVolume;

pub(super) const TYPE: BuiltInType = BuiltInType {
    private: &[
        text(DISK_ID, "the disk, by the id that `quorate disk list` shows").required(),
        RUN_CHECK,
        MOUNT_OPTIONS,
        list(
            MOUNT_POINTS,
            "where its file system is mounted: /srv/data. With several partitions, prefix each with its number: 1=/srv/data,2=/srv/log",
        ),
        dword("TakeFromOthers", 0, SWITCH, "take the disk even if another cluster or program has reserved it"),
        dword(
            USE_RESERVATIONS,
            1,
            SWITCH,
            "reserve the disk for its owner. If 0, its group waits until an unreachable node is back or known to be off",
        ),
    ],
    level: 2,
    characteristics: CAN_BE_QUORUM,
    class: ResourceClass::Storage,
    subclass: SUBCLASS,
    is_alive_poll_interval_ms: 10_000,
    controls: &[SET_BACKUP_MODE, CHECK_DISK],
    ..BuiltInType::new(PHYSICAL_DISK, "physical-disk", LeftoverRule::Depends(leftover), || {
        Box::<PhysicalDisk>::default()
    })
};

fn leftover(resource: &ResourceSettings<'_>) -> Leftover {
    if resource.is_off(USE_RESERVATIONS) { Leftover::Exclusive } else { Leftover::Fenced }
}

/// The name of the type.
pub const PHYSICAL_DISK: &str = "Physical Disk";
/// The property that holds the disk's id.
pub const DISK_ID: &str = "DiskId";
/// The property that lists the mount points.
pub const MOUNT_POINTS: &str = "MountPoints";
/// The property that is set to 0 for a disk that does not support reservations.
pub const USE_RESERVATIONS: &str = "UseReservations";

/// CLUS_RESSUBCLASS_SHARED.
const SUBCLASS: u32 = 0x8000_0000;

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
            return Err("DiskId is not set: `quorate disk list` shows the disks".to_owned());
        }
        let is_witness = start.dword(WITNESS_DISK, 0) == 1;
        let mounts = match is_shared(context) {
            true => vec![volume_mount(context)],
            false if is_witness => Vec::new(),
            false => mount_properties::mounts(start.list(MOUNT_POINTS))?,
        };
        if is_shared(context) && start.dword(USE_RESERVATIONS, 1) == 0 {
            return Err("a shared volume has to be on a disk that supports reservations (UseReservations)".to_owned());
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
    read().map_err(|why| Failure::new(Win32Code::ERROR_CLUSTER_RESOURCE_CONFIGURATION_ERROR, why))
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
