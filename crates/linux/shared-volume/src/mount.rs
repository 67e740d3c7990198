//! What a node has of a volume: its file system at a folder below [`ROOT`], as a client of the node that serves it.

use crate::directory::{ROOT, VolumeDir};
use crate::netns;
use crate::server::{NO_OPTIONS, PORT};
use block_device::{Machine, Mount};
use rustix::fs::syncfs;
use rustix::io::Errno;
use rustix::mount::{MountFlags, UnmountFlags, mount as mount_at, unmount};
use std::ffi::{CStr, OsString};
use std::fs::{self, File};
use std::io::{Error, ErrorKind, Result};
use std::net::{Ipv4Addr, TcpListener};
use std::os::unix::ffi::{OsStrExt, OsStringExt};
use std::path::{Path, PathBuf};
use std::thread::sleep;
use std::time::{Duration, Instant};

/// What is mounted, in the network of the mount.
const SOURCE: &str = "127.0.0.1:/";
const OPTIONS: &CStr = c"vers=4.2,addr=127.0.0.1,clientaddr=127.0.0.1,hard";
/// A file that says where it is mounted.
const MOUNT_POINT_FILE: &str = "folder";
/// What has just ended may still have a file there.
const UNMOUNT_TIMEOUT: Duration = Duration::from_secs(5);
const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// Takes what this machine has to say to the server of the volume. In a later program of the same life it is the same network, and the mount goes on.
pub fn attach(volume_dir: &VolumeDir, member: &str) -> Result<TcpListener> {
    let namespace = volume_dir.node_file("net");
    netns::in_thread(|| {
        if netns::is_pinned(&namespace) {
            netns::enter(&namespace)?
        } else {
            netns::enter_new(&namespace, member)?
        }
        TcpListener::bind((Ipv4Addr::LOCALHOST, PORT))
    })
}

/// Ends when the server has answered. `member` is how it knows this life of the node.
pub fn mount(volume_dir: &VolumeDir, member: &str, directory: &Path) -> Result<()> {
    fs::create_dir_all(directory)?;
    fs::write(volume_dir.node_file(MOUNT_POINT_FILE), directory.as_os_str().as_bytes())?;
    netns::in_thread(|| {
        netns::enter(&volume_dir.node_file("net"))?;
        netns::set_host_name(member)?;
        mount_at(SOURCE, directory, "nfs4", MountFlags::empty(), OPTIONS).map_err(|error| match error {
            Errno::NODEV => Error::new(ErrorKind::Unsupported, "the kernel has no NFS client: modprobe nfsv4"),
            other => other.into(),
        })
    })
}

/// Those of this machine. Nothing here asks a server, so nothing waits for one.
fn mounts() -> Vec<Mount> {
    let is_own = |mount: &Mount| mount.source == SOURCE && mount.point.starts_with(ROOT);
    Machine::default().mounts().into_iter().filter(is_own).collect()
}

pub fn is_mounted(directory: &Path) -> bool {
    mounts().iter().any(|mount| mount.point == directory)
}

/// In order, as long as no program has a file there; else programs get errors from what they have open.
pub fn detach(volume_dir: &VolumeDir, directory: &Path) -> Result<()> {
    let started_at = Instant::now();
    while is_mounted(directory) {
        match unmount(directory, UnmountFlags::NOFOLLOW) {
            Err(_) if started_at.elapsed() > UNMOUNT_TIMEOUT => force_unmount(volume_dir, directory)?,
            Err(_) => sleep(POLL_INTERVAL),
            Ok(()) => {}
        }
    }
    clean_up(volume_dir, directory)
}

/// Without a folder programs cannot take it for the volume and write to the disk of the machine.
fn clean_up(volume_dir: &VolumeDir, directory: &Path) -> Result<()> {
    // A folder with something in it stays.
    let _ = fs::remove_dir(directory);
    let _ = fs::remove_file(volume_dir.node_file(MOUNT_POINT_FILE));
    netns::unpin(&volume_dir.node_file("net"))
}

/// Ends all mounts of a node, of any server: a life of the node is over, and it may write nothing more. `places`: the folder that has all of them.
/// Never waits for a server.
pub fn abandon(volumes_dir: &Path) -> Result<()> {
    for volume_dir in VolumeDir::all_in(volumes_dir) {
        if let Ok(directory) = fs::read(volume_dir.node_file(MOUNT_POINT_FILE)) {
            let directory = PathBuf::from(OsString::from_vec(directory));
            while is_mounted(&directory) {
                force_unmount(&volume_dir, &directory)?;
            }
            clean_up(&volume_dir, &directory)?;
        }
    }
    Ok(())
}

/// What programs still have open there fails from now on (Linux 6.4), or waits until they are killed.
fn force_unmount(volume_dir: &VolumeDir, directory: &Path) -> Result<()> {
    let all = mounts();
    let found = all.iter().rfind(|mount| mount.point == directory).ok_or_else(|| Error::from(ErrorKind::NotFound))?;
    // One that the kernel does not have ends without it.
    let _ = netns::in_thread(|| {
        netns::enter(&volume_dir.node_file("net"))?;
        let sysfs = volume_dir.node_file("sys");
        fs::create_dir_all(&sysfs)?;
        mount_at("sysfs", &sysfs, "sysfs", MountFlags::empty(), NO_OPTIONS)?;
        let result = fs::write(sysfs.join("fs/nfs").join(&found.major_minor).join("shutdown"), "1");
        unmount(&sysfs, UnmountFlags::DETACH)?;
        result
    });
    Ok(unmount(directory, UnmountFlags::FORCE | UnmountFlags::DETACH)?)
}

/// Ends when all that was written here is with the servers. Waits for one that is just moving.
pub fn flush_all() -> Result<()> {
    // The error of one does not keep the others from being written.
    let written: Vec<Result<()>> = mounts().iter().map(|mount| Ok(syncfs(File::open(&mount.point)?)?)).collect();
    written.into_iter().collect()
}
