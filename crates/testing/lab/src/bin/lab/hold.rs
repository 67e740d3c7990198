//! Holders of namespaces.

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

/// How long the folder's last users may take to be gone.
const REMOVE_TIMEOUT: Duration = Duration::from_secs(5);
const POLL_INTERVAL: Duration = Duration::from_millis(5);

/// The switch, the last one to go: removes what the lab has outside its namespaces, the folder and the control groups.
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

/// Pid 1 of a node: prepares its files, then reaps whatever has lost its parent.
pub fn node(name: &str, files: &str) -> io::Result<()> {
    crate::cgroup::enter_node(Path::new(files));
    rustix::system::sethostname(name.as_bytes())?;
    prepare_files(name, Path::new(files))?;
    protect_host()?;
    std::thread::spawn(|| {
        loop {
            match wait(WaitOptions::empty()) {
                Ok(_) | Err(Errno::INTR) => {}
                // There is no child at present.
                Err(_) => std::thread::sleep(POLL_INTERVAL),
            }
        }
    });
    report_ready_and_wait()
}

/// Says so, and returns when the lab has ended. A node's return ends all its processes (`pid_namespaces(7)`).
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
    // Put beneath the mount: in a user namespace the host's own files belong to `nobody`, and cannot be written through it.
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
    // Programs and maps that one machine pins must not be seen by another one. Not permitted in a user namespace.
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

/// Makes the host's root file system read-only here, except for its temporary folders: what a node wrote there would outlive the lab, and the
/// next lab would find it.
fn protect_host() -> io::Result<()> {
    for dir in BTreeSet::from([Path::new("/tmp"), &std::env::temp_dir()]) {
        mount_bind_recursive(dir, dir)?;
    }
    // A user namespace may not lift these (`mount_namespaces(7)`).
    let locked = StatVfsMountFlags::NOSUID | StatVfsMountFlags::NODEV | StatVfsMountFlags::NOEXEC;
    let preserved = MountFlags::from_bits_retain((statvfs("/")?.f_flag & locked).bits() as u32);
    Ok(mount_remount("/", MountFlags::BIND | MountFlags::RDONLY | preserved, "")?)
}

/// What is written below `place` goes to `layers`, and stays there for the node's next life.
fn mount_overlay(layers: &Path, mount_point: &str) -> io::Result<()> {
    let (upper, work) = (layers.join("upper"), layers.join("work"));
    fs::create_dir_all(&upper)?;
    fs::create_dir_all(&work)?;
    let options = format!("lowerdir={mount_point},upperdir={},workdir={}", upper.display(), work.display());
    let attempt = |options: &str| {
        let options = std::ffi::CString::new(options).map_err(io::Error::other)?;
        Ok::<(), io::Error>(mount("overlay", mount_point, "overlay", MountFlags::empty(), options.as_c_str())?)
    };
    // Without root the kernel keeps its notes in attributes that a user may write.
    attempt(&options).or_else(|_| attempt(&format!("{options},userxattr")))
}
