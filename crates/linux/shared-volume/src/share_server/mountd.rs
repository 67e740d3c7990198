//! Runs the `rpc.mountd` that tells a group's server which client may use which export.

use crate::netns;
use rustix::process::Uid;
use rustix::thread::{
    CapabilitySet, CapabilitySets, configure_capability_in_ambient_set, set_capabilities, set_keep_capabilities,
    set_thread_res_uid,
};
use std::fs;
use std::io::{Error, ErrorKind, Result};
use std::process::{Child, Command};
use std::thread::sleep;
use std::time::{Duration, Instant};

/// An id that no account has. `rpc.mountd` always removes the registration of the machine's own one from `rpcbind`,
/// which allows that only to root.
const USER: u32 = 0x7DFF_FFFF;
/// It reads the exported directories and the kernel's caches, and changes its root if `nfs.conf` says so.
const CAPABILITIES: [CapabilitySet; 3] =
    [CapabilitySet::DAC_OVERRIDE, CapabilitySet::DAC_READ_SEARCH, CapabilitySet::SYS_CHROOT];
const START_TIMEOUT: Duration = Duration::from_secs(30);
const POLL_INTERVAL: Duration = Duration::from_millis(5);

/// Starts it in the network namespace of this thread, and returns when it answers the kernel. Until then the kernel
/// would refuse every client.
pub(super) fn start() -> Result<Child> {
    let mut mountd = netns::in_thread(|| {
        change_user()?;
        let spawn = |program| Command::new(program).args(["--foreground", "--no-nfs-version", "3"]).spawn();
        spawn("rpc.mountd").or_else(|_| spawn("/usr/sbin/rpc.mountd"))
    })
    .map_err(|error| Error::new(error.kind(), format!("rpc.mountd cannot be started: {error}")))?;
    let started_at = Instant::now();
    while !has_opened_caches(&mountd) {
        if let Some(status) = mountd.try_wait()? {
            return Err(Error::other(format!("rpc.mountd has ended: {status}")));
        }
        if started_at.elapsed() > START_TIMEOUT {
            return Err(Error::new(ErrorKind::TimedOut, "rpc.mountd does not answer the kernel"));
        }
        sleep(POLL_INTERVAL);
    }
    Ok(mountd)
}

/// Changes the user of this thread, and of the programs that it starts.
fn change_user() -> Result<()> {
    let (user, all) = (Uid::from_raw(USER), CAPABILITIES.into_iter().collect());
    set_keep_capabilities(true)?;
    set_thread_res_uid(user, user, user)?;
    set_capabilities(None, CapabilitySets { effective: all, permitted: all, inheritable: all })?;
    Ok(CAPABILITIES.into_iter().try_for_each(|capability| configure_capability_in_ambient_set(capability, true))?)
}

fn has_opened_caches(mountd: &Child) -> bool {
    let descriptors = fs::read_dir(format!("/proc/{}/fd", mountd.id())).into_iter().flatten().flatten();
    // It opens this one last.
    descriptors.filter_map(|entry| fs::read_link(entry.path()).ok()).any(|file| file.ends_with("nfsd.fh/channel"))
}
