//! Releases the disks of an attempt, which may be one of an earlier incarnation.

use super::command::run;
use super::multipath_key::MultipathKey;
use super::{AttemptDisks, key, mount_points, peers, record};
use block_device::operation::{Release, ReleaseMode};
use block_device::{DiskError, DiskOperation};
use resource_types::{Context, DiskSpec};

impl AttemptDisks {
    pub(super) async fn release(&self, context: &Context, spec: &DiskSpec) -> Result<(), DiskError> {
        let (state_dir, resource) = (&context.node.state_dir, context.start.resource);
        let recorded = record::held_disks(state_dir, resource)
            .map_err(|error| DiskError::failed(format!("the record of its disks cannot be read: {error}")))?;
        // Use a held path even if it is lost, because its mounts may still exist.
        let mut disks = self.disks();
        if disks.is_empty() {
            let ids = if recorded.is_empty() { std::slice::from_ref(&spec.id) } else { &recorded };
            disks = ids.iter().flat_map(|id| self.machine.paths_to(id)).collect();
            if !recorded.is_empty() {
                self.fail_queued_io(context, &disks).await;
            }
        }
        let is_plain_offline = self.stop_request.get().is_some_and(|request| request.is_plain_offline);
        let request = Release {
            disks: disks.into_iter().map(|disk| disk.name).collect(),
            directories: mount_points(spec),
            mode: self.release_mode(context, spec).await,
            // Without a record the resource has mounted nothing, so whatever uses the disk is not its business.
            force: !recorded.is_empty() && (!is_plain_offline || self.health.has_failed.get()),
        };
        run::<()>(context, DiskOperation::Release(request)).await?;
        self.held.take().multipath_keys.into_iter().for_each(MultipathKey::released);
        record::delete(state_dir, resource);
        Ok(())
    }

    /// The disk stays reserved for as long as an earlier owner may have writes for it in its cache (leases 25).
    async fn release_mode(&self, context: &Context, spec: &DiskSpec) -> ReleaseMode {
        let Some(reservation) = spec.reservation else { return ReleaseMode::Unreserved };
        let request = self.stop_request.get();
        if reservation.node_was_missing && !request.is_some_and(|request| request.all_nodes_are_members) {
            return ReleaseMode::Keep;
        }
        // That owner can also be a member that has lost the disk.
        let (is_held, was_reserved) = (!self.disks().is_empty(), self.held.borrow().was_reserved);
        if is_held && !was_reserved {
            return ReleaseMode::Clear(key(context));
        }
        // The next owner of a group that moves takes the reservation anyway, so do not delay the move by asking.
        let is_worth_asking = is_held && !self.health.is_lost.get() && !request.is_some_and(|request| request.is_move);
        match is_worth_asking && peers::have_released(context).await {
            true => ReleaseMode::Clear(key(context)),
            false => ReleaseMode::Keep,
        }
    }
}
