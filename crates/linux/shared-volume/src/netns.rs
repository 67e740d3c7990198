//! Networks of one machine, in which only the loopback is. One that is kept by a file can be entered again, also by another program.

use nix::sched::{CloneFlags, unshare};
use rustix::fs::statfs;
use rustix::mount::{UnmountFlags, mount_bind, unmount};
use rustix::system::sethostname;
use rustix::thread::{LinkNameSpaceType, move_into_link_name_space};
use std::fs::{self, File};
use std::io::{Error, ErrorKind, Result};
use std::os::fd::AsFd;
use std::path::Path;
use std::thread;

/// Of the file systems that such files are (`linux/magic.h`, NSFS_MAGIC).
const NSFS_MAGIC: u64 = 0x6e73_6673;

/// In a thread of its own, because a thread that has entered a network stays there.
pub(crate) fn in_thread<T: Send>(work: impl FnOnce() -> Result<T> + Send) -> Result<T> {
    thread::scope(|scope| {
        let result = thread::Builder::new().name("volume".into()).spawn_scoped(scope, work)?.join();
        result.unwrap_or_else(|_| Err(Error::other("the thread of a shared volume has failed")))
    })
}

pub(crate) fn is_pinned(file: &Path) -> bool {
    statfs(file).is_ok_and(|found| found.f_type as u64 == NSFS_MAGIC)
}

/// This thread is in a new network from now on, on a machine that is called `name` there.
pub(crate) fn enter_new(file: &Path, name: &str) -> Result<()> {
    unshare(CloneFlags::CLONE_NEWNET)?;
    set_host_name(name)?;
    ip_address::bring_up_loopback()?;
    if let Some(directory) = file.parent() {
        fs::create_dir_all(directory)?;
    }
    File::create(file)?;
    Ok(mount_bind("/proc/thread-self/ns/net", file)?)
}

/// This thread is in a network that is kept from now on.
pub(crate) fn enter(file: &Path) -> Result<()> {
    if !is_pinned(file) {
        return Err(ErrorKind::NotFound.into());
    }
    Ok(move_into_link_name_space(File::open(file)?.as_fd(), Some(LinkNameSpaceType::Network))?)
}

/// The kernel's NFS tells others the name of the machine, and takes it from the thread that asks for something.
pub(crate) fn set_host_name(name: &str) -> Result<()> {
    unshare(CloneFlags::CLONE_NEWUTS)?;
    Ok(sethostname(name.as_bytes())?)
}

/// It ends when nothing of it is used any more.
pub(crate) fn unpin(file: &Path) -> Result<()> {
    if is_pinned(file) {
        unmount(file, UnmountFlags::DETACH)?;
    }
    match fs::remove_file(file) {
        Err(error) if error.kind() != ErrorKind::NotFound => Err(error),
        _ => Ok(()),
    }
}
