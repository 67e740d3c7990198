//! Network namespaces that contain only a loopback interface. A namespace is pinned by a bind mount on a file, so that
//! any process can enter it again.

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

/// The file system type of namespace files (`linux/magic.h`).
const NSFS_MAGIC: u64 = 0x6e73_6673;

/// Runs `work` in a temporary thread, because a thread that enters a namespace stays in it.
pub(crate) fn in_thread<T: Send>(work: impl FnOnce() -> Result<T> + Send) -> Result<T> {
    thread::scope(|scope| {
        let result = thread::Builder::new().name("volume".into()).spawn_scoped(scope, work)?.join();
        result.unwrap_or_else(|_| Err(Error::other("the thread of a shared volume has failed")))
    })
}

pub(crate) fn is_pinned(file: &Path) -> bool {
    statfs(file).is_ok_and(|found| found.f_type as u64 == NSFS_MAGIC)
}

/// Moves this thread into a new network namespace, pinned at `file`, with the host name `name`.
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

/// Moves this thread into the namespace pinned at `file`.
pub(crate) fn enter(file: &Path) -> Result<()> {
    if !is_pinned(file) {
        return Err(ErrorKind::NotFound.into());
    }
    Ok(move_into_link_name_space(File::open(file)?.as_fd(), Some(LinkNameSpaceType::Network))?)
}

/// Sets the host name for this thread only. The kernel's NFS identifies itself by the host name of the calling thread.
pub(crate) fn set_host_name(name: &str) -> Result<()> {
    unshare(CloneFlags::CLONE_NEWUTS)?;
    Ok(sethostname(name.as_bytes())?)
}

/// Unpins a namespace. The kernel destroys it once nothing uses it.
pub(crate) fn unpin(file: &Path) -> Result<()> {
    if is_pinned(file) {
        unmount(file, UnmountFlags::DETACH)?;
    }
    match fs::remove_file(file) {
        Err(error) if error.kind() != ErrorKind::NotFound => Err(error),
        _ => Ok(()),
    }
}
