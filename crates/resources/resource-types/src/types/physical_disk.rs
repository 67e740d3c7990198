//! `Physical Disk`: a disk that several nodes are connected to, and that one of them has at a time, with the file systems on it (docs/disks.md).
//!
//! Each entry point does its work from the properties alone: what an earlier life of the node has left mounted is ended by `terminate` without an
//! `open` before it.
//!
//! One that is a shared volume is mounted in the folder of its node, and served to all nodes from there (docs/volumes.md). One in the cluster's own group
//! is there for the witness, which every node writes to it: it is neither reserved nor mounted (docs/decisions/0015-witness.md).

use crate::built_in::{BuiltInType, CAN_BE_QUORUM, ResourceClass};
use crate::disk::{CHECK_DISK, NODE_IS_SILENT, SHARED_VOLUME, WITNESS_DISK, volume_place};
use crate::disk::{DiskOrder, MountOrder, Reservation};
use crate::file_system::{self, MOUNT_OPTIONS, RUN_CHECK};
use crate::leftover::{Leftover, LeftoverRule, ResourceSettings};
use crate::shared_volume::Served;
use crate::{Call, Context, Failure, ResourceType};
use model::property::row::{SWITCH, dword, list, text};
use model::{SET_BACKUP_MODE, Win32Code};

pub(super) const TYPE: BuiltInType = BuiltInType {
    private: &[
        text(DISK_ID, "the disk, by the id that `quorate disk list` shows").required(),
        RUN_CHECK,
        MOUNT_OPTIONS,
        list(
            MOUNT_POINTS,
            "where its file system is mounted: /srv/data. With several partitions each with its number: 1=/srv/data,2=/srv/log",
        ),
        dword("TakeFromOthers", 0, SWITCH, "also take the disk from a cluster or program that has reserved it"),
        dword(
            USE_RESERVATIONS,
            1,
            SWITCH,
            "reserve the disk for its owner. With 0 its group waits until a silent node is back, or known to be off",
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
/// Its property with the id of the disk.
pub const DISK_ID: &str = "DiskId";
/// Its property with the folders.
pub const MOUNT_POINTS: &str = "MountPoints";
/// Its property that is 0 where the disk takes no reservations.
pub const USE_RESERVATIONS: &str = "UseReservations";

/// CLUS_RESSUBCLASS_SHARED.
const SUBCLASS: u32 = 0x8000_0000;

#[derive(Default)]
struct PhysicalDisk {
    /// As a shared volume.
    served: Option<Served>,
}

fn is_shared(context: &Context) -> bool {
    !context.start.text(SHARED_VOLUME).is_empty()
}

fn read_order(context: &Context) -> Result<DiskOrder, Failure> {
    let start = &context.start;
    let read = || {
        let id = start.text(DISK_ID).trim();
        if id.is_empty() {
            return Err("DiskId is not set: `quorate disk list` shows the disks".to_owned());
        }
        let is_of_witness = start.dword(WITNESS_DISK, 0) == 1;
        let mounts = match is_shared(context) {
            true => vec![volume_mount(context)],
            false if is_of_witness => Vec::new(),
            false => file_system::mounts(start.list(MOUNT_POINTS))?,
        };
        if is_shared(context) && start.dword(USE_RESERVATIONS, 1) == 0 {
            return Err("a shared volume has to be on a disk that takes reservations (UseReservations)".to_owned());
        }
        Ok(DiskOrder {
            id: id.to_owned(),
            mounts,
            options: file_system::options(start),
            check: file_system::check(start),
            reservation: (!is_of_witness && start.dword(USE_RESERVATIONS, 1) != 0).then(|| Reservation {
                from_others: start.dword("TakeFromOthers", 0) == 1,
                node_was_missing: start.dword(NODE_IS_SILENT, 0) == 1,
            }),
            // The cluster keeps its group when quorum is forced, and not its own id.
            witness_of: is_of_witness.then(|| start.group.to_string()),
        })
    };
    read().map_err(|why| Failure::new(Win32Code::ERROR_CLUSTER_RESOURCE_CONFIGURATION_ERROR, why))
}

fn volume_mount(context: &Context) -> MountOrder {
    let folder = volume_place(&context.node.state_dir, context.start.resource).join("disk");
    MountOrder { partition: None, folder: folder.to_string_lossy().into_owned() }
}

impl PhysicalDisk {
    async fn hold(&mut self, context: &Context) -> Result<(), Failure> {
        let order = read_order(context)?;
        let places = context.disks().hold(context, &order).await?;
        match is_shared(context) {
            true => self.served = Some(Served::begin(context, &places).await?),
            false => context.describe(&places),
        }
        Ok(())
    }

    async fn let_go(&mut self, context: &Context) -> Result<(), Failure> {
        let order = read_order(context)?;
        if is_shared(context) {
            context.disks().end_serving(context).await?;
            self.served = None;
        }
        context.disks().let_go(context, &order).await
    }
}

impl ResourceType for PhysicalDisk {
    fn open<'a>(&'a mut self, context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(async { read_order(context).map(drop) })
    }

    fn online<'a>(&'a mut self, context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(self.hold(context))
    }

    fn offline<'a>(&'a mut self, context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(self.let_go(context))
    }

    fn terminate<'a>(&'a mut self, context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(self.let_go(context))
    }

    fn looks_alive<'a>(&'a mut self, context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(async { context.disks().look(&read_order(context)?) })
    }

    fn is_alive<'a>(&'a mut self, context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(async { context.disks().check(context, &read_order(context)?).await })
    }

    fn close<'a>(&'a mut self, _context: &'a Context) -> Call<'a, ()> {
        Box::pin(async { self.served = None })
    }

    fn failure<'a>(&'a mut self, context: &'a Context) -> Option<Call<'a, Failure>> {
        let served = self.served.as_mut()?;
        Some(Box::pin(served.failure(context)))
    }

    fn control<'a>(&'a mut self, context: &'a Context, code: u32, input: &'a [u8]) -> Call<'a, Result<(), Failure>> {
        Box::pin(async move {
            let order = read_order(context)?;
            let Some(served) = &mut self.served else {
                return Err(Failure::new(Win32Code::ERROR_CLUSTER_NOT_SHARED_VOLUME, "the disk is no shared volume"));
            };
            served.control(context, &order, code, input).await
        })
    }

    fn looks_closer(&self) -> bool {
        true
    }
}
