//! Cluster disks: finds them by id, reserves them under the lease, opens their layers and mounts them.
//!
//! Disk access can hang, so it always runs in a process of the attempt (`quorate resource-disk`, `fsck`). The host
//! stays responsive. The attempt does not count as stopped until that process has exited, unless the disk is lost
//! ([`AttemptDisks::fenced_off`]).

mod acquire;
pub(crate) mod command;
mod fsck;
mod health;
mod idle;
mod multipath_key;
mod peers;
pub(crate) mod record;
mod release;

use crate::lease::Lease;
use crate::storage::volumes;
use block_device::{Disk, DiskOperation, Key, Machine, Stack};
use command::to_failure;
use health::Health;
use model::disk_controls::GrowRequest;
use multipath_key::MultipathKey;
use os::PathCheck;
use resource_types::{Call, Context, DiskSpec, DiskStatus, Disks, Failure, Process};
use std::cell::{Cell, RefCell};
use std::rc::Rc;

/// What the command that stops an attempt says about its disks.
#[derive(Clone, Copy, Debug)]
pub(crate) struct StopRequest {
    pub(crate) all_nodes_are_members: bool,
    /// The group is leaving this node.
    pub(crate) is_move: bool,
    /// The resource is being taken offline and has not failed, so nothing needs the disk elsewhere.
    pub(crate) is_plain_offline: bool,
}

/// Disk access for one attempt.
pub(crate) struct AttemptDisks {
    lease: Rc<Lease>,
    machine: Machine,
    /// Empty for an attempt of an earlier incarnation.
    held: RefCell<Held>,
    health: Health,
    /// `None` if the attempt ends without a command.
    stop_request: Rc<Cell<Option<StopRequest>>>,
}

/// What an attempt has acquired.
#[derive(Default)]
struct Held {
    /// The resource's own disk, and then the others of its volume group.
    disks: Vec<Disk>,
    /// The ids of the disks that have none of its data.
    idle: Vec<String>,
    /// The devices of its mounts and logical volumes.
    volumes: Vec<String>,
    /// An earlier owner had not released one of the disks.
    was_reserved: bool,
    multipath_keys: Vec<MultipathKey>,
}

impl AttemptDisks {
    pub(crate) fn new(lease: Rc<Lease>, stop_request: Rc<Cell<Option<StopRequest>>>) -> AttemptDisks {
        let (machine, held, health) = Default::default();
        AttemptDisks { lease, machine, held, health, stop_request }
    }

    fn disks(&self) -> Vec<Disk> {
        self.held.borrow().disks.clone()
    }

    fn device_names(&self) -> Vec<String> {
        self.held.borrow().disks.iter().map(|disk| disk.name.clone()).collect()
    }

    fn ids(&self) -> Vec<String> {
        self.held.borrow().disks.iter().map(|disk| disk.id.clone()).collect()
    }
}

impl Disks for AttemptDisks {
    fn id_of(&self, device: &str) -> Option<String> {
        self.machine.id_of_whole_disk(device)
    }

    fn has_device(&self, id: &str, device: &str) -> bool {
        Stack::on_disks(&self.machine, &self.machine.paths_to(id)).contains(device)
    }

    fn size_of(&self, path: &str) -> Option<u64> {
        self.machine.size_bytes(&self.machine.device_at(path)?)
    }

    fn rescan<'a>(&'a self, context: &'a Context, id: &'a str) -> Call<'a, Result<(), Failure>> {
        Box::pin(async {
            let rescan = DiskOperation::Rescan { disk: self.find(id)?.name };
            command::run(context, rescan).await.map_err(|error| to_failure(context, error))
        })
    }

    fn give_away<'a>(
        &'a self,
        context: &'a Context,
        files: Vec<String>,
        owner: String,
    ) -> Call<'a, Result<(), Failure>> {
        let operation = DiskOperation::GiveAway { files, owner };
        Box::pin(async { command::run(context, operation).await.map_err(|error| to_failure(context, error)) })
    }

    fn check_paths<'a>(
        &'a self,
        context: &'a Context,
        paths: Vec<(String, PathCheck)>,
    ) -> Call<'a, Result<(), Failure>> {
        let operation = DiskOperation::CheckPaths { paths };
        Box::pin(async { command::run(context, operation).await.map_err(|error| to_failure(context, error)) })
    }

    fn keep_access<'a>(&'a self, context: &'a Context, files: Vec<String>) -> Call<'a, Result<(), Failure>> {
        Box::pin(async {
            command::run(context, DiskOperation::KeepAccess { files }).await.map_err(|error| to_failure(context, error))
        })
    }

    fn acquire<'a>(&'a self, context: &'a Context, spec: &'a DiskSpec) -> Call<'a, Result<String, Failure>> {
        Box::pin(self.hold(context, spec))
    }

    fn check_mounted(&self, spec: &DiskSpec) -> Result<(), Failure> {
        self.check_kernel_state(spec)
    }

    fn check<'a>(&'a self, context: &'a Context, spec: &'a DiskSpec) -> Call<'a, Result<(), Failure>> {
        Box::pin(self.check(context, spec))
    }

    fn watch_loss<'a>(&'a self, context: &'a Context) -> Call<'a, Failure> {
        Box::pin(async { to_failure(context, self.lose(context, self.without_path().await).await) })
    }

    fn status(&self) -> DiskStatus {
        DiskStatus { warning: self.health.warning(), ids: self.ids() }
    }

    fn grow<'a>(
        &'a self,
        context: &'a Context,
        spec: &'a DiskSpec,
        request: &'a GrowRequest,
    ) -> Call<'a, Result<(), Failure>> {
        Box::pin(self.grow(context, spec, request))
    }

    fn serve<'a>(&'a self, context: &'a Context, members: &'a [String]) -> Call<'a, Result<Box<dyn Process>, Failure>> {
        Box::pin(volumes::serve(context, members))
    }

    fn stop_serving<'a>(&'a self, context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(async {
            // The kernel waits for the server's threads with a lock that all NFS servers of the machine need.
            self.wait_for_hung_io(context).await;
            volumes::stop_serving(context).await
        })
    }

    fn freeze<'a>(&'a self, context: &'a Context, seconds: u32) -> Call<'a, Result<Box<dyn Process>, Failure>> {
        Box::pin(volumes::freeze(context, seconds))
    }

    fn thaw<'a>(&'a self, context: &'a Context) -> Call<'a, Result<(), Failure>> {
        Box::pin(volumes::thaw(context))
    }

    fn release<'a>(&'a self, context: &'a Context, spec: &'a DiskSpec) -> Call<'a, Result<(), Failure>> {
        Box::pin(async { self.release(context, spec).await.map_err(|error| to_failure(context, error)) })
    }
}

fn key(context: &Context) -> Key {
    Key::new(context.node.id, context.start.epoch, context.start.resource)
}

fn mount_points(spec: &DiskSpec) -> Vec<String> {
    spec.mounts.iter().map(|mount| mount.directory.clone()).collect()
}
