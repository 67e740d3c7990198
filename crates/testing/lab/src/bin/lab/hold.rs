//! `lab hold`: the processes that keep the namespaces of the switch, the clients and the nodes alive until EOF on
//! stdin.

use crate::wait_for_stdin_eof;
use rustix::fs::{StatVfsMountFlags, statvfs};
use rustix::io::Errno;
use rustix::mount::{MountFlags, mount, mount_bind_recursive, mount_remount};
use rustix::process::{WaitOptions, wait};
use std::collections::BTreeSet;
use std::fs;
use std::io::{self, Write};
use std::path::Path;
use std::time::{Duration, Instant};

/// Time allowed for the last users of the lab's directory to exit.
const REMOVE_TIMEOUT: Duration = Duration::from_secs(5);
const POLL_INTERVAL: Duration = Duration::from_millis(5);

/// Holds the switch. As the last holder to exit, it removes what the lab has outside its namespaces: the directory and
/// the cgroups.
pub fn switch(dir: &str) -> io::Result<()> {
    report_ready_and_wait()?;
    let dir = Path::new(dir);
    let started_at = Instant::now();
    let try_remove = || {
        let groups = crate::cgroup::remove_lab(dir).is_ok();
        let files = fs::remove_dir_all(dir).is_ok() || !dir.exists();
        groups && files
    };
    while !try_remove() && started_at.elapsed() < REMOVE_TIMEOUT {
        std::thread::sleep(POLL_INTERVAL);
    }
    Ok(())
}

pub fn client() -> io::Result<()> {
    report_ready_and_wait()
}

/// Runs as pid 1 of a node: sets up its mounts, then reaps orphaned processes.
pub fn node(name: &str, files: &str) -> io::Result<()> {
    crate::cgroup::enter_node(Path::new(files));
    rustix::system::sethostname(name.as_bytes())?;
    prepare_files(name, Path::new(files))?;
    protect_host()?;
    std::thread::spawn(|| {
        loop {
            match wait(WaitOptions::empty()) {
                Ok(_) | Err(Errno::INTR) => {}
                // There are no children at the moment.
                Err(_) => std::thread::sleep(POLL_INTERVAL),
            }
        }
    });
    report_ready_and_wait()
}

/// Reports readiness, then blocks until the lab is torn down. When a node's pid 1 exits, the kernel kills all its
/// processes (`pid_namespaces(7)`).
fn report_ready_and_wait() -> io::Result<()> {
    let mut output = io::stdout().lock();
    output.write_all(b"ready\n")?;
    output.flush()?;
    wait_for_stdin_eof();
    Ok(())
}

fn prepare_files(name: &str, files: &Path) -> io::Result<()> {
    let layer_dir = |dir: &str| files.join(".layers").join(dir);
    fs::create_dir_all(layer_dir("etc/upper"))?;
    let mut hosts = String::from("127.0.0.1 localhost\n");
    for number in 1..=5 {
        hosts += &format!("10.78.0.{number} n{number}\n");
    }
    // Write these to the upper layer before mounting: in a user namespace the host's files belong to `nobody` and
    // cannot be written through the overlay.
    fs::write(layer_dir("etc/upper/hosts"), hosts)?;
    fs::write(layer_dir("etc/upper/hostname"), format!("{name}\n"))?;
    for (dir, lower) in [("etc", "/etc"), ("lib", "/var/lib"), ("log", "/var/log")] {
        mount_overlay(&layer_dir(dir), lower).map_err(|error| {
            let reason = format!("an overlay on {lower} cannot be made in {}: {error}", files.display());
            io::Error::new(error.kind(), reason)
        })?;
    }
    for (mount_point, options) in [("/run", c"mode=755"), ("/dev/shm", c"mode=1777")] {
        mount("tmpfs", mount_point, "tmpfs", MountFlags::NOSUID | MountFlags::NODEV, options)?;
    }
    fs::create_dir_all("/run/lock")?;
    // BPF programs and maps pinned on one node must not be visible on another. The mount is not permitted in a user
    // namespace.
    if Path::new("/sys/fs/bpf").is_dir() {
        let _ = mount(
            "bpf",
            "/sys/fs/bpf",
            "bpf",
            MountFlags::NOSUID | MountFlags::NODEV | MountFlags::NOEXEC,
            c"mode=700",
        );
    }
    Ok(())
}

/// Remounts the host's root file system read-only in this namespace, except for the temporary directories. Anything
/// that a node wrote there would outlive the lab and affect the next one.
fn protect_host() -> io::Result<()> {
    for dir in BTreeSet::from([Path::new("/tmp"), &std::env::temp_dir()]) {
        mount_bind_recursive(dir, dir)?;
    }
    // A user namespace cannot clear these flags (`mount_namespaces(7)`).
    let locked = StatVfsMountFlags::NOSUID | StatVfsMountFlags::NODEV | StatVfsMountFlags::NOEXEC;
    let preserved = MountFlags::from_bits_retain((statvfs("/")?.f_flag & locked).bits() as u32);
    Ok(mount_remount("/", MountFlags::BIND | MountFlags::RDONLY | preserved, "")?)
}

/// Mounts an overlay on `mount_point`. Writes go to `layers` and survive a reboot of the node.
fn mount_overlay(layers: &Path, mount_point: &str) -> io::Result<()> {
    let (upper, work) = (layers.join("upper"), layers.join("work"));
    fs::create_dir_all(&upper)?;
    fs::create_dir_all(&work)?;
    let options = format!("lowerdir={mount_point},upperdir={},workdir={}", upper.display(), work.display());
    let attempt = |options: &str| {
        let options = std::ffi::CString::new(options).map_err(io::Error::other)?;
        Ok::<(), io::Error>(mount("overlay", mount_point, "overlay", MountFlags::empty(), options.as_c_str())?)
    };
    // Without root, overlayfs has to store its metadata in `user.*` extended attributes.
    attempt(&options).or_else(|_| attempt(&format!("{options},userxattr")))
}
