//! A hung mount: resources that need it fail in time with a clear message, and nothing else is blocked.

use crate::support::{Host, Node, application, start, status, text, with_property};
use host_proto::host::Start;
use lab::write_script;
use model::Value;
use nix::sched::{CloneFlags, unshare};
use rustix::mount::{MountFlags, MountPropagationFlags, UnmountFlags, mount, mount_change, unmount};
use rustix::process::{getgid, getuid};
use std::ffi::CString;
use std::fs::{self, File};
use std::io;
use std::os::fd::AsRawFd;
use std::path::{Path, PathBuf};

/// A FUSE file system whose server never responds. It is visible only to this thread and its child processes.
struct HungMount {
    directory: PathBuf,
    _server: File,
}

impl HungMount {
    fn mount(directory: &Path) -> io::Result<HungMount> {
        unshare(CloneFlags::CLONE_NEWNS)?;
        mount_change("/", MountPropagationFlags::PRIVATE | MountPropagationFlags::REC)?;
        fs::create_dir(directory)?;
        let server = File::options().read(true).write(true).open("/dev/fuse")?;
        let (descriptor, user, group) = (server.as_raw_fd(), getuid().as_raw(), getgid().as_raw());
        let options = CString::new(format!("fd={descriptor},rootmode=40000,user_id={user},group_id={group}"))?;
        mount("hanging", directory, "fuse", MountFlags::empty(), options.as_c_str())?;
        Ok(HungMount { directory: directory.to_owned(), _server: server })
    }
}

impl Drop for HungMount {
    fn drop(&mut self) {
        let _ = unmount(&self.directory, UnmountFlags::DETACH);
    }
}

/// Returns a resource that uses `path` for each type that has a path property.
fn resources_using(path: &str) -> Vec<Start> {
    let address = Value::MultiSz(vec!["127.0.0.1".into()]);
    let mut users = vec![
        with_property(application(2, 1, "sleep 600"), "CurrentDirectory", text(path)),
        application(3, 1, path),
        start(4, 1, "Generic Script", &[("ScriptFilepath", text(path))]),
        start(5, 1, "Virtual Machine", &[("Image", text(path))]),
        start(6, 1, "File Share", &[("ShareName", text("Data")), ("Path", text(path)), ("Addresses", address)]),
    ];
    // If `pg_ctl` is installed, only the agent accesses the data directory.
    if !Path::new("/usr/bin/pg_ctl").exists() {
        users.push(start(7, 1, "ocf:heartbeat:pgsql", &[("pgdata", text(path))]));
    }
    users
}

/// Starts a host that finds a no-op QEMU on its PATH.
async fn host_with_qemu(node: &Node) -> Host {
    write_script(&node.file(&format!("qemu-system-{}", std::env::consts::ARCH)), "#!/bin/sh\n");
    let programs = format!("{}:{}", node.path().display(), std::env::var("PATH").unwrap());
    let host = Host::start_with_env(node, "PATH", &programs).await;
    host.lease_ms(3_600_000);
    host
}

#[tokio::test(flavor = "current_thread")]
async fn missing_path_is_not_reported_as_hung() {
    let node = Node::new();
    let mut host = host_with_qemu(&node).await;
    let path = node.file("missing").display().to_string();
    for user in resources_using(&path) {
        let (number, is_agent) = (user.resource[0], user.type_name.starts_with("ocf:"));
        host.send_start(user).await;
        let report = host.outcome(number).await;
        assert!(status(&report).starts_with("failed") && !report.message.contains("does not answer"), "{report:?}");
        // An installed agent uses its own wording.
        assert!(is_agent || report.message.contains(&path), "{report:?}");
    }
}

#[tokio::test(flavor = "current_thread")]
async fn hung_mount_blocks_only_its_users() {
    let node = Node::new();
    let hung_mount = match HungMount::mount(&node.file("mount")) {
        Ok(hung_mount) => hung_mount,
        Err(error) => return lab::skip(format!("run it as root to mount a FUSE file system ({error})")),
    };
    let mut host = host_with_qemu(&node).await;
    let path = hung_mount.directory.join("data").display().to_string();
    let users = resources_using(&path);
    for user in users.clone() {
        host.send_start(Start { pending_timeout_ms: 2_000, ..user }).await;
    }
    host.bring_online(application(1, 1, "sleep 600")).await;
    host.send_stop(1, 1).await;
    assert_eq!(status(&host.report(1).await), "offline");
    for (number, _) in (2..).zip(&users) {
        let report = host.report(number).await;
        assert!(report.message.contains(&path) && report.message.contains("does not answer"), "{report:?}");
        if status(&report) != "failed, gone" {
            assert_eq!([status(&report), status(&host.report(number).await)], ["failed", "gone"]);
        }
    }
    node.expect_only_host_and_guard(host.pid());
}
