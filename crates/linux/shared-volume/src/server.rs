//! The server of one volume: an `nfsd` of the kernel.
//!
//! The kernel asks programs which clients it may serve what (`exportfs(8)`); here it is told beforehand, once and for all. Clients know the server by
//! the name of its machine and the files by their inodes. Both are the same wherever the volume is served, so clients go on with the files and locks
//! that they have.

use crate::place::Place;
use crate::tracker::Tracker;
use crate::{freeze, network};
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
const CLIENTS: &str = "nodes";
/// For what never gets old: the last second that every kernel knows.
const FOR_EVER: &str = "2147483647";
/// NFSEXP_INSECURE_PORT, _NOSUBTREECHECK and _FSID (`linux/nfsd/export.h`): from any port, the whole file system, known by a number.
const OPTIONS: u32 = 0x2 | 0x400 | 0x2000;
/// The user `nobody`, for clients without a user.
const NOBODY: u32 = 65_534;
/// The least that the kernel takes. A server that begins waits no longer for clients that are there, and it knows no others.
const LEASE_S: &str = "10";
const THREADS: &str = "16";
/// Without options.
pub(crate) const NOTHING: Option<&CStr> = None;

/// Serves what is mounted at [`Place::disk`] for as long as this process runs. `ready` is called when it can be used. `members`: how the nodes are called
/// that may go on with what they had.
pub(crate) fn serve(place: &Place, name: &str, members: Vec<String>, ready: impl FnOnce()) -> Result<()> {
    end(place)?;
    network::enter_new(&place.server("net"), name)?;
    let (control, pipes) = (place.server("nfsd"), place.server("pipes"));
    for (kind, point) in [("nfsd", &control), ("rpc_pipefs", &pipes)] {
        fs::create_dir_all(point)?;
        mount(kind, point, kind, MountFlags::empty(), NOTHING).map_err(|error| {
            Error::new(Error::from(error).kind(), format!("the kernel has no NFS server (module {kind}): {error}"))
        })?;
    }
    export(&place.disk())?;
    let tracker = Tracker::new(place.records(), members)?;
    let tracking = thread::spawn(move || tracker.run(&pipes.join("nfsd/cld")));
    start(&control)?;
    ready();
    tracking.join().unwrap_or_else(|_| Err(Error::other("the thread that keeps its clients has failed")))
}

fn export(folder: &Path) -> Result<()> {
    let folder = quoted(folder);
    let told = [
        ("auth.unix.ip", format!("nfsd 127.0.0.1 {FOR_EVER} {CLIENTS}")),
        ("nfsd.export", format!("{CLIENTS} {folder} {FOR_EVER} {OPTIONS} {NOBODY} {NOBODY} 0")),
        // FSID_NUM 0: the root of all that clients see.
        ("nfsd.fh", format!("{CLIENTS} 1 \\x00000000 {FOR_EVER} {folder}")),
    ];
    told.iter().try_for_each(|(cache, line)| {
        write(&Path::new("/proc/thread-self/net/rpc").join(cache).join("channel"), &format!("{line}\n"))
    })
}

/// As the kernel reads paths: blanks and the like in octal.
fn quoted(path: &Path) -> String {
    let text = path.to_string_lossy();
    let quote = |letter: char| match letter {
        '\\' | '\0'..=' ' => format!("\\{:03o}", letter as u32),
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
    network::apart(|| {
        hide_port_mapper()?;
        ports.write_all(format!("tcp {PORT}\n").as_bytes())?;
        threads.write_all(THREADS.as_bytes())
    })
}

/// The kernel would sign off the machine's own NFS server there, which it reaches by a socket in a folder.
fn hide_port_mapper() -> Result<()> {
    unshare(CloneFlags::CLONE_NEWNS)?;
    mount_change("/", MountPropagationFlags::PRIVATE | MountPropagationFlags::REC)?;
    Ok(mount("none", "/run", "tmpfs", MountFlags::empty(), NOTHING)?)
}

/// Ends the server that there is, also one of an earlier life. After that nothing keeps the disk from being unmounted.
pub(crate) fn end(place: &Place) -> Result<()> {
    // Its threads may wait for that. What is not frozen any more cannot be thawed.
    let _ = freeze::thaw(place);
    let threads = place.server("nfsd/threads");
    if threads.exists() {
        write(&threads, "0")?;
    }
    for point in ["nfsd", "pipes"] {
        match unmount(place.server(point), UnmountFlags::DETACH) {
            // Nothing is there, or nothing is mounted.
            Ok(()) | Err(rustix::io::Errno::NOENT | rustix::io::Errno::INVAL) => {}
            Err(error) => return Err(error.into()),
        }
    }
    network::forget(&place.server("net"))
}

/// To the server of this machine.
pub fn connect(place: &Place) -> Result<TcpStream> {
    network::apart(|| {
        network::enter(&place.server("net"))?;
        TcpStream::connect((Ipv4Addr::LOCALHOST, PORT))
    })
}

/// Has the server forget all clients but these: what they had open and locked is free, and what they still have it do is over when this returns.
pub fn expire_others(place: &Place, members: &[String]) -> Result<()> {
    let clients = match fs::read_dir(place.server("nfsd/clients")) {
        Ok(clients) => clients,
        // It serves nothing.
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(()),
        Err(error) => return Err(error),
    };
    for client in clients.flatten().map(|client| client.path()) {
        let about = fs::read_to_string(client.join("info")).unwrap_or_default();
        if !is_of(&about, members) {
            match write(&client.join("ctl"), "expire\n") {
                Err(error) if client.exists() => return Err(error),
                _ => {}
            }
        }
    }
    Ok(())
}

/// `name: "Linux NFSv4.2 quorate-2-00ab34"`. A client that is just saying who it is has no name yet, and nothing else either.
fn is_of(about: &str, members: &[String]) -> bool {
    let name = about.lines().find_map(|line| line.strip_prefix("name: \"")?.strip_suffix('"'));
    name.is_none_or(|name| members.iter().any(|member| is_called(name.as_bytes(), member)))
}

/// The kernel puts its own words before the name of the machine.
pub(crate) fn is_called(client: &[u8], member: &str) -> bool {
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
    fn clients_are_known_by_the_names_of_their_machines() {
        let members = ["quorate-2-00ab".to_owned(), "quorate-3-0001".to_owned()];
        let about =
            |name: &str| format!("clientid: 0x1\naddress: \"127.0.0.1:9\"\nname: \"{name}\"\nminor version: 2\n");
        assert!(is_of(&about("Linux NFSv4.2 quorate-2-00ab"), &members));
        assert!(is_of(&about("Linux NFSv4.2 mine/quorate-3-0001"), &members));
        for other in ["Linux NFSv4.2 quorate-2-00ac", "Linux NFSv4.2 xquorate-2-00ab", ""] {
            assert!(!is_of(&about(other), &members), "{other}");
        }
        assert!(is_of("clientid: 0x1\n", &members));
    }

    #[test]
    fn paths_are_written_as_the_kernel_reads_them() {
        assert_eq!(quoted(Path::new("/srv/a b\\c")), "/srv/a\\040b\\134c");
    }
}
