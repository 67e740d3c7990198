//! What a node has of a volume: its file system at a folder below [`ROOT`], as a client of the node that serves it.

use crate::network;
use crate::place::{Place, ROOT};
use crate::server::{NOTHING, PORT};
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
const FOLDER: &str = "folder";
/// What has just ended may still have a file there.
const PATIENCE: Duration = Duration::from_secs(5);
const LOOK_AGAIN: Duration = Duration::from_millis(50);

/// Takes what this machine has to say to the server of the volume. In a later program of the same life it is the same network, and the mount goes on.
pub fn attach(place: &Place, member: &str) -> Result<TcpListener> {
    let network = place.node("net");
    network::apart(|| {
        if network::is_kept(&network) {
            network::enter(&network)?
        } else {
            network::enter_new(&network, member)?
        }
        TcpListener::bind((Ipv4Addr::LOCALHOST, PORT))
    })
}

/// Ends when the server has answered. `member` is how it knows this life of the node.
pub fn mount(place: &Place, member: &str, folder: &Path) -> Result<()> {
    fs::create_dir_all(folder)?;
    fs::write(place.node(FOLDER), folder.as_os_str().as_bytes())?;
    network::apart(|| {
        network::enter(&place.node("net"))?;
        network::take_name(member)?;
        mount_at(SOURCE, folder, "nfs4", MountFlags::empty(), OPTIONS).map_err(|error| match error {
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

pub fn is_mounted(folder: &Path) -> bool {
    mounts().iter().any(|mount| mount.point == folder)
}

/// In order, as long as no program has a file there; else programs get errors from what they have open.
pub fn detach(place: &Place, folder: &Path) -> Result<()> {
    let begun = Instant::now();
    while is_mounted(folder) {
        match unmount(folder, UnmountFlags::NOFOLLOW) {
            Err(_) if begun.elapsed() > PATIENCE => cut_off(place, folder)?,
            Err(_) => sleep(LOOK_AGAIN),
            Ok(()) => {}
        }
    }
    end(place, folder)
}

/// Without a folder programs cannot take it for the volume and write to the disk of the machine.
fn end(place: &Place, folder: &Path) -> Result<()> {
    // A folder with something in it stays.
    let _ = fs::remove_dir(folder);
    let _ = fs::remove_file(place.node(FOLDER));
    network::forget(&place.node("net"))
}

/// Ends all mounts of a node, of any server: a life of the node is over, and it may write nothing more. `places`: the folder that has all of them.
/// Never waits for a server.
pub fn abandon(places: &Path) -> Result<()> {
    for place in Place::all_in(places) {
        if let Ok(folder) = fs::read(place.node(FOLDER)) {
            let folder = PathBuf::from(OsString::from_vec(folder));
            while is_mounted(&folder) {
                cut_off(&place, &folder)?;
            }
            end(&place, &folder)?;
        }
    }
    Ok(())
}

/// What programs still have open there fails from now on (Linux 6.4), or waits until they are killed.
fn cut_off(place: &Place, folder: &Path) -> Result<()> {
    let all = mounts();
    let found = all.iter().rfind(|mount| mount.point == folder).ok_or_else(|| Error::from(ErrorKind::NotFound))?;
    // One that the kernel does not have ends without it.
    let _ = network::apart(|| {
        network::enter(&place.node("net"))?;
        let seen = place.node("sys");
        fs::create_dir_all(&seen)?;
        mount_at("sysfs", &seen, "sysfs", MountFlags::empty(), NOTHING)?;
        let done = fs::write(seen.join("fs/nfs").join(&found.numbers).join("shutdown"), "1");
        unmount(&seen, UnmountFlags::DETACH)?;
        done
    });
    Ok(unmount(folder, UnmountFlags::FORCE | UnmountFlags::DETACH)?)
}

/// Ends when all that was written here is with the servers. Waits for one that is just moving.
pub fn write_out() -> Result<()> {
    // The error of one does not keep the others from being written.
    let written: Vec<Result<()>> = mounts().iter().map(|mount| Ok(syncfs(File::open(&mount.point)?)?)).collect();
    written.into_iter().collect()
}
