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
use crate::context::disk::{DiskSpec, Layers, MountSpec, Reservation, VolumeName};
use crate::mount_properties;
use crate::race::first_of;
use crate::{Call, Context, Failure, ResourceType, StatusUpdate};
use model::disk_controls::{GROW, GrowRequest};
use model::{Value, Win32Code};
use resource_schema::Start;
use resource_schema::storage_in_use::STORAGE_IN_USE;
use resource_schema::types::physical_disk::{
    ADDITIONAL_DISKS, DISK_ID, LOGICAL_VOLUMES, LUKS_PASSPHRASE, MOUNT_POINTS, NODE_IS_SILENT, SHARED_VOLUME,
    USE_RESERVATIONS, VOLUME_GROUP_DISKS, WITNESS_DISK,
};
use shared_volume::ServedVolume;
use std::future::pending;

pub(super) fn create() -> Box<dyn ResourceType> {
    Box::<PhysicalDisk>::default()
}

#[derive(Default)]
struct PhysicalDisk {
    /// Set while the disk is served as a shared volume.
    served: Option<ServedVolume>,
    /// The devices and mount points, as the status shows them.
    description: String,
    /// The status that the cluster has.
    reported: Option<StatusUpdate>,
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
            layers: if is_witness { None } else { Some(read_layers(start)?) },
            is_shared_volume: is_shared(context),
        })
    };
    read().map_err(Failure::from)
}

fn read_layers(start: &Start) -> Result<Layers, ConfigError> {
    Ok(Layers {
        additional_disks: items(start, ADDITIONAL_DISKS),
        known_disks: items(start, VOLUME_GROUP_DISKS),
        storage_in_use: items(start, STORAGE_IN_USE.name),
        logical_volumes: logical_volumes(start)?,
        passphrase: start.text(LUKS_PASSPHRASE).to_owned(),
    })
}

fn items(start: &Start, property: &str) -> Vec<String> {
    start.list(property).iter().map(|item| item.trim().to_owned()).filter(|item| !item.is_empty()).collect()
}

pub(crate) fn logical_volumes(start: &Start) -> Result<Vec<String>, ConfigError> {
    let names = items(start, LOGICAL_VOLUMES);
    match names.iter().find(|name| !mount_properties::is_logical_volume(name)) {
        Some(name) => Err(ConfigError::invalid(format!("{LOGICAL_VOLUMES}: `{name}` is not a name such as san/data"))),
        None => Ok(names),
    }
}

fn volume_mount(context: &Context) -> MountSpec {
    let directory = volume_directory(&context.node.state_dir, context.start.resource).join("disk");
    MountSpec { volume: VolumeName::Only, directory: directory.to_string_lossy().into_owned() }
}

impl PhysicalDisk {
    async fn acquire(&mut self, context: &Context) -> Result<(), Failure> {
        let spec = read_spec(context)?;
        let mounts = context.disks().acquire(context, &spec).await?;
        match is_shared(context) {
            true => self.served = Some(ServedVolume::start(context, &mounts).await?),
            false => context.set_status(&mounts),
        }
        self.description = mounts;
        self.reported = Some(self.status(None, context.start.list(VOLUME_GROUP_DISKS)));
        self.report_status(context);
        Ok(())
    }

    fn status(&self, warning: Option<String>, other_disks: &[String]) -> StatusUpdate {
        let text = self.served.as_ref().map_or(self.description.as_str(), ServedVolume::status);
        let status = match warning {
            Some(warning) => {
                StatusUpdate::problem(Win32Code::ERROR_CLUSTER_DISK_NOT_CONNECTED, format!("{text}; {warning}"))
            }
            None => StatusUpdate::healthy(text),
        };
        StatusUpdate { properties: vec![(VOLUME_GROUP_DISKS, Value::MultiSz(other_disks.to_vec()))], ..status }
    }

    /// Tells the cluster of lost paths and of further disks, if they have changed.
    fn report_status(&mut self, context: &Context) {
        let disks = context.disks().status();
        // Without volumes the volume group was not read, so what is known of it stays.
        let has_volumes =
            is_shared(context) || [MOUNT_POINTS, LOGICAL_VOLUMES].iter().any(|it| !context.start.list(it).is_empty());
        let others =
            if has_volumes { disks.ids.get(1..).unwrap_or_default() } else { context.start.list(VOLUME_GROUP_DISKS) };
        let status = self.status(disks.warning, others);
        if self.reported.as_ref() != Some(&status) {
            context.update_status(&status);
            self.reported = Some(status);
        }
    }

    async fn check(&mut self, context: &Context) -> Result<(), Failure> {
        context.disks().check(context, &read_spec(context)?).await?;
        self.report_status(context);
        Ok(())
    }

    async fn grow(&mut self, context: &Context, input: &[u8]) -> Result<(), Failure> {
        let refuse = |code, message: &str| Err(Failure::new(code, message));
        let Some(request) = GrowRequest::read(input) else {
            return refuse(Win32Code::ERROR_INVALID_PARAMETER, "the request has no valid size");
        };
        if self.served.as_ref().is_some_and(ServedVolume::is_frozen) {
            return refuse(Win32Code::ERROR_INVALID_STATE, "its writes are frozen for a backup");
        }
        let grown = context.disks().grow(context, &read_spec(context)?, &request).await;
        self.report_status(context);
        grown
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
        let lost = Box::pin(async { Err(context.disks().watch_loss(context).await) });
        Box::pin(first_of(vec![Box::pin(self.release(context)) as Call<'a, _>, lost]))
    }

    fn terminate<'a>(&'a mut self, context: &'a Context) -> Call<'a, Result<(), Failure>> {
        // The release has to go on after the loss, which only ends the wait of the other nodes.
        let watch = Box::pin(async {
            context.disks().watch_loss(context).await;
            pending().await
        });
        Box::pin(first_of(vec![Box::pin(self.release(context)) as Call<'a, _>, watch]))
    }

    fn looks_alive<'a>(&'a mut self, context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(async { context.disks().check_mounted(&read_spec(context)?) })
    }

    fn is_alive<'a>(&'a mut self, context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(self.check(context))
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
            if code == GROW {
                return self.grow(context, input).await;
            }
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
