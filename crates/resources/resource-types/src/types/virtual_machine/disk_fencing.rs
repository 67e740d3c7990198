//! Prevents a virtual machine's previous node from writing to its disk after the machine has started elsewhere.
//!
//! QEMU bypasses the page cache, so nothing new is written after it exits. Writes to a device can still be in flight
//! then, for as long as the path to the device is down. The machine therefore reserves a device just as a Physical Disk
//! does (leases 25).

use crate::config_error::ConfigError;
use crate::context::Context;
use crate::context::disk::{DiskSpec, FileSystemCheck, Reservation};
use crate::exec::user_path::{PathError, UserPath};
use model::shell_word;
use resource_schema::types::physical_disk::{NODE_IS_SILENT, USE_RESERVATIONS};
use resource_schema::types::virtual_machine::{DEVICES, GROUP_DISKS, IMAGE, TAKE_FROM_OTHERS};

fn image(context: &Context) -> UserPath<'_> {
    UserPath::new(context, context.start.text(IMAGE).trim(), context.start.call_timeout())
}

/// Returns QEMU's options for reading and writing the image. On file systems without direct I/O, each write at least
/// waits for the disk. The kernel's asynchronous I/O saves a thread switch for each request, but only a device is sure
/// to accept a request without blocking.
pub(crate) async fn io_options(context: &Context) -> Result<&'static str, ConfigError> {
    let script = r#"dd if="$0" iflag=direct count=0 && if [ -b "$0" ]; then echo device; fi"#;
    match image(context).run("sh", &["-c", script]).await {
        Ok(kind) if kind == "device" => Ok("cache=none,aio=native"),
        Ok(_) => Ok("cache=none"),
        Err(PathError::Failed { .. }) => Ok("cache=writethrough"),
        Err(error @ PathError::TimedOut { .. }) => Err(error.into()),
    }
}

/// Returns the disk that the machine must reserve, if any, or the reason why its image is unusable.
pub(crate) async fn disk_to_reserve(context: &Context) -> Result<Option<DiskSpec>, ConfigError> {
    let (start, disks, file) = (&context.start, context.disks(), image(context));
    let query = async |program, arguments| file.run(program, arguments).await;
    if query("stat", &["-L", "-c", "%F"]).await? != "block special file" {
        return Ok(None);
    }
    let (configured, real) = (start.text(IMAGE).trim(), query("realpath", &[]).await?);
    let device = real.strip_prefix(DEVICES).filter(|_| configured.starts_with(DEVICES));
    let device = device.ok_or_else(|| {
        ConfigError::invalid(format!("Image {configured} is a device: specify it by its path in /dev/disk/by-id"))
    })?;
    let is_group_disk = start.list(GROUP_DISKS).iter().any(|id| disks.has_device(id, device));
    if is_group_disk || start.dword(USE_RESERVATIONS, 1) == 0 {
        return Ok(None);
    }
    let id = disks.id_of(device).ok_or_else(|| {
        let next = format!("quorate resource set {} {USE_RESERVATIONS}=0", shell_word(&start.resource_name));
        ConfigError::invalid(format!(
            "Image {configured} is not a whole disk in /dev/disk/by-id, so it cannot be reserved. To use it anyway, and \
             make the group wait for an unreachable node: `{next}`"
        ))
    })?;
    let from_others = start.dword(TAKE_FROM_OTHERS, 0) == 1;
    let reservation = Some(Reservation { from_others, node_was_missing: start.dword(NODE_IS_SILENT, 0) == 1 });
    let (mounts, options, check) = (Vec::new(), String::new(), FileSystemCheck::Never);
    Ok(Some(DiskSpec { id, mounts, options, check, reservation, ..DiskSpec::default() }))
}
