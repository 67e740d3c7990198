//! Finds what holds a disk besides the processes with files on it: loop devices, swap files, and readers of its volumes.

use crate::mount_users::{links, pids};
use crate::subcommand::notify;
use crate::sysfs::names_in;
use crate::unmount::{kill, unmount_all};
use crate::{DiskError, Machine, Mount, Stack, device_mapper, program};
use std::path::Path;

fn is_on(stack: &Stack, mounts: &[Mount], file: &str) -> bool {
    file.strip_prefix("/dev/").is_some_and(|device| stack.contains(device))
        || os::mounts::containing(mounts, Path::new(file)).is_some_and(|mount| stack.has_mount(mount))
}

/// Returns the names of the loop devices whose files are on the stack.
fn loop_devices(machine: &Machine, stack: &Stack, mounts: &[Mount]) -> Vec<String> {
    let mut devices = names_in(&machine.root.join("sys/class/block"));
    devices.retain(|name| {
        name.starts_with("loop")
            && machine.attribute(name, "loop/backing_file").is_some_and(|file| is_on(stack, mounts, &file))
    });
    devices
}

fn swap_files(machine: &Machine, stack: &Stack, mounts: &[Mount]) -> Result<Vec<String>, DiskError> {
    Ok(machine.swaps()?.into_iter().filter(|file| is_on(stack, mounts, file)).collect())
}

/// Describes the loop devices and swap files on the stack.
pub fn in_kernel(machine: &Machine, stack: &Stack) -> Result<Vec<String>, DiskError> {
    let mounts = machine.mounts()?;
    let loops = loop_devices(machine, stack, &mounts).into_iter().map(|name| format!("the loop device /dev/{name}"));
    Ok(loops
        .chain(swap_files(machine, stack, &mounts)?.into_iter().map(|file| format!("the swap file {file}")))
        .collect())
}

/// Returns the processes that have a logical volume, another layer or a loop device open, which cannot be removed then.
/// The workers of udev close them by themselves.
pub fn readers(stack: &Stack) -> Vec<u32> {
    let layers = stack.layers().chain(stack.tops().filter(|top| top.name.starts_with("loop")));
    let names =
        layers.flat_map(|it| it.mapper_name.iter().map(|name| format!("mapper/{name}")).chain([it.name.clone()]));
    let paths = Vec::from_iter(names.map(|name| Path::new("/dev").join(name)));
    let is_udev =
        |pid: u32| std::fs::read_to_string(format!("/proc/{pid}/cgroup")).is_ok_and(|it| it.contains("udevd"));
    let reads = |pid: &u32| links(*pid).any(|(_, target)| paths.contains(&target)) && !is_udev(*pid);
    if paths.is_empty() { Vec::new() } else { pids().filter(reads).collect() }
}

/// Removes all these holders, with what is mounted from them.
pub(crate) fn remove(machine: &Machine, stack: &Stack) -> Result<(), DiskError> {
    let mounts = machine.mounts()?;
    for device in loop_devices(machine, stack, &mounts) {
        let inner = Stack::on_disks(machine, machine.read_disk(&device).as_slice());
        notify(&format!("/dev/{device} was using the disk, and is detached"));
        remove(machine, &inner)?;
        for mount in mounts.iter().rev().filter(|mount| inner.has_mount(mount)) {
            unmount_all(machine, &inner, &mount.point, true).map_err(|error| DiskError::failed(error.to_string()))?;
        }
        device_mapper::remove_layers(machine, &inner)?;
        // The unmount may have detached it. If it stays, the disk cannot be unmounted.
        drop(program::run("losetup", &["-d", &format!("/dev/{device}")]));
    }
    for file in swap_files(machine, stack, &mounts)? {
        program::run("swapoff", &[&file])?;
    }
    kill(readers(stack));
    Ok(())
}
