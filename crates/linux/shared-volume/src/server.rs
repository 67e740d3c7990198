//! The server of one volume: an `nfsd` of the kernel.
//!
//! The kernel asks programs which clients it may serve what (`exportfs(8)`); here it is told beforehand, once and for all. Clients know the server by
//! the name of its machine and the files by their inodes. Both are the same wherever the volume is served, so clients go on with the files and locks
//! that they have.

use crate::client_tracker::ClientTracker;
use crate::directory::VolumeDir;
use crate::{freeze, netns};
use nix::sched::{CloneFlags, unshare};
use rustix::mount::{MountFlags, MountPropagationFlags, UnmountFlags, mount, mount_change, unmount};
use std::ffi::CStr;
use std::fs::{self, File, OpenOptions};
use std::io::{Error, ErrorKind, Result, Write};
use std::net::{Ipv4Addr, TcpStream};
use std::path::Path;
use std::thread;

/// Of NFS (RFC 8881 2.9.3).
pub(crate) const PORT: u16 = 2049;
/// All clients that reach the server.
const CLIENT_DOMAIN: &str = "nodes";
/// For what never gets old: the last second that every kernel knows.
const NEVER_EXPIRES: &str = "2147483647";
/// NFSEXP_INSECURE_PORT, _NOSUBTREECHECK and _FSID (`linux/nfsd/export.h`): from any port, the whole file system, known by a number.
const EXPORT_FLAGS: u32 = 0x2 | 0x400 | 0x2000;
/// The user `nobody`, for clients without a user.
const NOBODY: u32 = 65_534;
/// The least that the kernel takes. A server that begins waits no longer for clients that are there, and it knows no others.
const LEASE_S: &str = "10";
const THREADS: &str = "16";
/// Without options.
pub(crate) const NO_OPTIONS: Option<&CStr> = None;

/// Serves what is mounted at [`VolumeDir::disk`] for as long as this process runs. `ready` is called when it can be used. `members`: how the nodes are called
/// that may go on with what they had.
pub(crate) fn serve(volume_dir: &VolumeDir, name: &str, members: Vec<String>, ready: impl FnOnce()) -> Result<()> {
    stop(volume_dir)?;
    netns::enter_new(&volume_dir.server_file("net"), name)?;
    let (control, pipes) = (volume_dir.server_file("nfsd"), volume_dir.server_file("pipes"));
    for (kind, point) in [("nfsd", &control), ("rpc_pipefs", &pipes)] {
        fs::create_dir_all(point)?;
        mount(kind, point, kind, MountFlags::empty(), NO_OPTIONS).map_err(|error| {
            Error::new(Error::from(error).kind(), format!("the kernel has no NFS server (module {kind}): {error}"))
        })?;
    }
    export(&volume_dir.disk())?;
    let tracker = ClientTracker::new(volume_dir.client_records(), members)?;
    let tracking = thread::spawn(move || tracker.run(&pipes.join("nfsd/cld")));
    start(&control)?;
    ready();
    tracking.join().unwrap_or_else(|_| Err(Error::other("the thread that keeps its clients has failed")))
}

fn export(directory: &Path) -> Result<()> {
    let directory = quoted(directory);
    let entries = [
        ("auth.unix.ip", format!("nfsd 127.0.0.1 {NEVER_EXPIRES} {CLIENT_DOMAIN}")),
        ("nfsd.export", format!("{CLIENT_DOMAIN} {directory} {NEVER_EXPIRES} {EXPORT_FLAGS} {NOBODY} {NOBODY} 0")),
        // FSID_NUM 0: the root of all that clients see.
        ("nfsd.fh", format!("{CLIENT_DOMAIN} 1 \\x00000000 {NEVER_EXPIRES} {directory}")),
    ];
    entries.iter().try_for_each(|(cache, line)| {
        write(&Path::new("/proc/thread-self/net/rpc").join(cache).join("channel"), &format!("{line}\n"))
    })
}

/// As the kernel reads paths: blanks and the like in octal.
fn quoted(path: &Path) -> String {
    let text = path.to_string_lossy();
    let quote = |character: char| match character {
        '\\' | '\0'..=' ' => format!("\\{:03o}", character as u32),
        other => other.to_string(),
    };
    text.chars().map(quote).collect()
}

fn start(control: &Path) -> Result<()> {
    write(&control.join("versions"), "-3 -4.0\n")?;
    write(&control.join("nfsv4leasetime"), LEASE_S)?;
    write(&control.join("nfsv4gracetime"), LEASE_S)?;
    let open = |file: &str| OpenOptions::new().write(true).open(control.join(file));
    let (mut ports, mut threads) = (open("portlist")?, open("threads")?);
    netns::in_thread(|| {
        hide_port_mapper()?;
        ports.write_all(format!("tcp {PORT}\n").as_bytes())?;
        threads.write_all(THREADS.as_bytes())
    })
}

/// The kernel would sign off the machine's own NFS server there, which it reaches by a socket in a folder.
fn hide_port_mapper() -> Result<()> {
    unshare(CloneFlags::CLONE_NEWNS)?;
    mount_change("/", MountPropagationFlags::PRIVATE | MountPropagationFlags::REC)?;
    Ok(mount("none", "/run", "tmpfs", MountFlags::empty(), NO_OPTIONS)?)
}

/// Ends the server that there is, also one of an earlier life. After that nothing keeps the disk from being unmounted.
pub(crate) fn stop(volume_dir: &VolumeDir) -> Result<()> {
    // Its threads may wait for that. What is not frozen any more cannot be thawed.
    let _ = freeze::thaw(volume_dir);
    let threads = volume_dir.server_file("nfsd/threads");
    if threads.exists() {
        write(&threads, "0")?;
    }
    for point in ["nfsd", "pipes"] {
        match unmount(volume_dir.server_file(point), UnmountFlags::DETACH) {
            // Nothing is there, or nothing is mounted.
            Ok(()) | Err(rustix::io::Errno::NOENT | rustix::io::Errno::INVAL) => {}
            Err(error) => return Err(error.into()),
        }
    }
    netns::unpin(&volume_dir.server_file("net"))
}

/// To the server of this machine.
pub fn connect(volume_dir: &VolumeDir) -> Result<TcpStream> {
    netns::in_thread(|| {
        netns::enter(&volume_dir.server_file("net"))?;
        TcpStream::connect((Ipv4Addr::LOCALHOST, PORT))
    })
}

/// Has the server forget all clients but these: what they had open and locked is free, and what they still have it do is over when this returns.
pub fn expire_others(volume_dir: &VolumeDir, members: &[String]) -> Result<()> {
    let clients = match fs::read_dir(volume_dir.server_file("nfsd/clients")) {
        Ok(clients) => clients,
        // It serves nothing.
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(()),
        Err(error) => return Err(error),
    };
    for client in clients.flatten().map(|client| client.path()) {
        let info = fs::read_to_string(client.join("info")).unwrap_or_default();
        if !is_member(&info, members) {
            match write(&client.join("ctl"), "expire\n") {
                Err(error) if client.exists() => return Err(error),
                _ => {}
            }
        }
    }
    Ok(())
}

/// `name: "Linux NFSv4.2 quorate-2-00ab34"`. A client that is just saying who it is has no name yet, and nothing else either.
fn is_member(info: &str, members: &[String]) -> bool {
    let name = info.lines().find_map(|line| line.strip_prefix("name: \"")?.strip_suffix('"'));
    name.is_none_or(|name| members.iter().any(|member| client_matches(name.as_bytes(), member)))
}

/// The kernel puts its own words before the name of the machine.
pub(crate) fn client_matches(client: &[u8], member: &str) -> bool {
    client.strip_suffix(member.as_bytes()).is_some_and(|before| matches!(before.last(), None | Some(b' ' | b'/')))
}

/// At once: the kernel takes each call for a whole.
fn write(file: &Path, text: &str) -> Result<()> {
    let written = OpenOptions::new().write(true).open(file).and_then(|mut file: File| file.write_all(text.as_bytes()));
    written.map_err(|error| Error::new(error.kind(), format!("{}: {error}", file.display())))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn clients_are_matched_by_host_name() {
        let members = ["quorate-2-00ab".to_owned(), "quorate-3-0001".to_owned()];
        let info =
            |name: &str| format!("clientid: 0x1\naddress: \"127.0.0.1:9\"\nname: \"{name}\"\nminor version: 2\n");
        assert!(is_member(&info("Linux NFSv4.2 quorate-2-00ab"), &members));
        assert!(is_member(&info("Linux NFSv4.2 mine/quorate-3-0001"), &members));
        for other in ["Linux NFSv4.2 quorate-2-00ac", "Linux NFSv4.2 xquorate-2-00ab", ""] {
            assert!(!is_member(&info(other), &members), "{other}");
        }
        assert!(is_member("clientid: 0x1\n", &members));
    }

    #[test]
    fn paths_are_escaped_for_the_kernel() {
        assert_eq!(quoted(Path::new("/srv/a b\\c")), "/srv/a\\040b\\134c");
    }
}
