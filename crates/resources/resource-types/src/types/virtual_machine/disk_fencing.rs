//! Keeps a virtual machine's old node from writing to its disk after the machine has started elsewhere.
//!
//! QEMU bypasses the kernel's cache, so nothing is written after it has ended. Writes to a device can still be on their way then, for as long as the
//! path to it is down. So the machine reserves a device as a Physical Disk does (leases 25).

use crate::context::Context;
use crate::context::disk::{DiskSpec, FileSystemCheck, GROUP_DISKS, NODE_IS_SILENT, Reservation};
use crate::exec::user_path::{PathError, UserPath};
use crate::leftover::{Leftover, ResourceSettings};
use crate::types::USE_RESERVATIONS;
use model::{Version, shell_word};

pub(crate) const IMAGE: &str = "Image";
pub(crate) const TAKE_FROM_OTHERS: &str = "TakeFromOthers";
const DEVICES: &str = "/dev/";

/// A reservation stays after a failure until the next owner takes it over, so only a device without one leaves something to wait for.
pub(crate) fn leftover(resource: &ResourceSettings<'_>) -> Leftover {
    let is_unreserved = resource.text(IMAGE).starts_with(DEVICES) && resource.is_off(USE_RESERVATIONS);
    if is_unreserved && resource.has_level(Version::THIRD) { Leftover::Exclusive } else { Leftover::Nothing }
}

fn image(context: &Context) -> UserPath<'_> {
    UserPath::new(context, context.start.text(IMAGE).trim(), context.start.call_timeout())
}

/// QEMU's `cache` option. Some file systems have no direct I/O; there, each write at least waits for the disk.
pub(crate) async fn cache_mode(context: &Context) -> Result<&'static str, String> {
    match image(context).run("sh", &["-c", r#"exec dd if="$0" iflag=direct count=0"#]).await {
        Ok(_) => Ok("none"),
        Err(PathError::Failed(_)) => Ok("writethrough"),
        Err(PathError::TimedOut(why)) => Err(why),
    }
}

/// The disk that the machine has to reserve, or why its image cannot be used. Older programs would not take a reservation over, so there is none
/// before functional level 3.
pub(crate) async fn disk_to_reserve(context: &Context) -> Result<Option<DiskSpec>, String> {
    let (start, disks, file) = (&context.start, context.disks(), image(context));
    let query = async |program, arguments| file.run(program, arguments).await.map_err(|error| error.to_string());
    if start.level < Version::THIRD.level.into() || query("stat", &["-L", "-c", "%F"]).await? != "block special file" {
        return Ok(None);
    }
    let (configured, real) = (start.text(IMAGE).trim(), query("realpath", &[]).await?);
    let device = real.strip_prefix(DEVICES).filter(|_| configured.starts_with(DEVICES));
    let device =
        device.ok_or_else(|| format!("Image {configured} is a device: name it by its path in /dev/disk/by-id"))?;
    let is_group_disk = start.list(GROUP_DISKS).iter().any(|id| disks.has_device(id, device));
    if is_group_disk || start.dword(USE_RESERVATIONS, 1) == 0 {
        return Ok(None);
    }
    let id = disks.id_of(device).ok_or_else(|| {
        let next = format!("quorate resource set {} {USE_RESERVATIONS}=0", shell_word(&start.resource_name));
        format!(
            "Image {configured} is not a whole disk by its path in /dev/disk/by-id, so it cannot be reserved. To use it all the same, and have the \
             group wait for a silent node: `{next}`"
        )
    })?;
    let from_others = start.dword(TAKE_FROM_OTHERS, 0) == 1;
    let reservation = Some(Reservation { from_others, node_was_missing: start.dword(NODE_IS_SILENT, 0) == 1 });
    let (mounts, options, check) = (Vec::new(), String::new(), FileSystemCheck::Never);
    Ok(Some(DiskSpec { id, mounts, options, check, reservation, witness_owner: None }))
}
