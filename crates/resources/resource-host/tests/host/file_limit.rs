//! The host cannot get a program's pipes, because the open file limit is reached when the program first writes.

use crate::support::{Host, Node, shell, status};
use rustix::net::{SendAncillaryBuffer, SendAncillaryMessage, SendFlags, sendmsg};
use rustix::process::{Pid, Resource, Rlimit, geteuid, prlimit};
use std::io::IoSlice;
use std::mem::MaybeUninit;
use std::os::fd::AsFd;
use std::os::unix::net::UnixStream;

/// Fewer files than a host has open.
const LIMIT: usize = 8;

async fn bring_silent_online(node: &Node, host: &mut Host) {
    let writes_later = "until [ -e $D/write ]; do sleep 0.01; done; while :; do echo line; sleep 0.01; done";
    host.bring_online(shell(node, 1, 1, writes_later)).await;
}

fn lower_limit(pid: i32) {
    let limit = Some(LIMIT as u64);
    prlimit(Pid::from_raw(pid), Resource::Nofile, Rlimit { current: limit, maximum: limit }).unwrap();
}

async fn expect_failure_with_its_cause(node: &Node, host: &mut Host) {
    std::fs::write(node.file("write"), "").unwrap();
    host.line("its output cannot be read: Too many open files").await;
    let report = host.report(1).await;
    assert!(status(&report).starts_with("failed") && report.message.contains("SIGPIPE"), "{report:?}");
}

#[tokio::test(flavor = "current_thread")]
async fn host_at_its_file_limit_logs_the_cause() {
    let node = Node::new();
    let mut host = Host::start(&node).await;
    bring_silent_online(&node, &mut host).await;
    lower_limit(host.pid());
    expect_failure_with_its_cause(&node, &mut host).await;
}

/// The kernel refuses to pass descriptors for an unprivileged user who has more of them in flight than the sender's
/// open file limit (`unix(7)`).
#[tokio::test(flavor = "current_thread")]
async fn subreaper_sends_events_even_if_the_pipes_are_refused() {
    let node = Node::new();
    let as_ordinary_user = if geteuid().is_root() { "setpriv --bounding-set=-sys_admin,-sys_resource" } else { "" };
    let mut host = Host::start_wrapped(&node, as_ordinary_user).await;
    host.lease_ms(3_600_000);
    bring_silent_online(&node, &mut host).await;
    lower_limit(node.busy_subreaper());

    let ((sending, _unread), file) = (UnixStream::pair().unwrap(), std::fs::File::open("/dev/null").unwrap());
    let descriptors = [file.as_fd(); LIMIT + 1];
    let mut space = [MaybeUninit::uninit(); rustix::cmsg_space!(ScmRights(LIMIT + 1))];
    let mut ancillary = SendAncillaryBuffer::new(&mut space);
    assert!(ancillary.push(SendAncillaryMessage::ScmRights(&descriptors)));
    sendmsg(&sending, &[IoSlice::new(b"x")], &mut ancillary, SendFlags::empty()).unwrap();
    expect_failure_with_its_cause(&node, &mut host).await;
}
