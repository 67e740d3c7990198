//! The one program and its internal subcommands.

use block_device::DiskOperation;
use std::io;
use std::path::PathBuf;
use std::process::Command;

pub(crate) const HOST: &str = "resource-host";
pub(crate) const GUARD: &str = "resource-guard";
pub(crate) const SUBREAPER: &str = "resource-subreaper";
pub(crate) const LIBRARY: &str = "resource-library";
pub(crate) const DISK: &str = "resource-disk";
pub(crate) const VOLUME: &str = "resource-volume";

/// The program that is installed now where this one was: another one after an upgrade.
pub fn installed_program() -> io::Result<PathBuf> {
    let path = std::env::current_exe()?;
    // The kernel writes `PATH (deleted)` for a replaced file.
    let replaced = path.to_str().and_then(|path| path.strip_suffix(" (deleted)"));
    Ok(replaced.map_or_else(|| path.clone(), PathBuf::from))
}

/// The program that runs now, even when an upgrade has replaced the file: host, guard and subreapers must be of one version.
pub(crate) fn own_program() -> io::Result<PathBuf> {
    let path = std::env::current_exe()?;
    Ok(if path.exists() { path } else { PathBuf::from("/proc/self/exe") })
}

/// The process that asks the disks of this machine, for other programs than the resource host.
pub fn disk_command(order: &DiskOperation) -> io::Result<Command> {
    let mut command = Command::new(own_program()?);
    command.arg(DISK).args(order.to_args());
    Ok(command)
}
