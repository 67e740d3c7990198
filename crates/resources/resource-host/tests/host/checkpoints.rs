//! Checkpoints: files that move with a resource.

use crate::support::{Host, Node, eventually, shell, status};
use host_proto::host::{Checkpoint, Start};
use proto::log::resource_report::Status;
use proto::log::{FileImage, ResourceReport};
use std::fs;
use std::os::unix::fs::{MetadataExt, PermissionsExt, symlink};

/// Builds a resource that copies its checkpointed file to `seen` and runs until it is stopped.
fn start(node: &Node, attempt: u64, content: &'static str) -> Start {
    let me = fs::metadata(node.path()).unwrap();
    let (owner, group) = (me.uid().to_string(), me.gid().to_string());
    let image = FileImage { content: content.into(), mode: 0o640, owner, group };
    let path = node.file("web.conf").display().to_string();
    let checkpoints = vec![Checkpoint { path, image: Some(image), is_own: false }];
    Start { checkpoints, ..shell(node, 1, attempt, "cat $D/web.conf >$D/seen; exec sleep 1000") }
}

fn saved(report: &ResourceReport) -> (String, u32) {
    match &report.status {
        Some(Status::Saved(file)) => {
            let image = file.image.as_ref().expect("it could be read");
            (String::from_utf8(image.content.to_vec()).unwrap(), image.mode)
        }
        other => panic!("{other:?}"),
    }
}

#[tokio::test(flavor = "current_thread")]
async fn file_is_restored_before_start_and_saved_on_change() {
    let node = Node::new();
    let mut host = Host::start(&node).await;
    host.bring_online(start(&node, 1, "port=80\n")).await;
    eventually("the application has read it", || node.text("seen") == "port=80\n");
    // This report makes the node the last one to have saved the file.
    assert_eq!(saved(&host.report(1).await), ("port=80\n".into(), 0o640));
    fs::write(node.file("web.conf"), "port=81\n").unwrap();
    host.send_stop(1, 1).await;
    assert_eq!(saved(&host.report(1).await), ("port=81\n".into(), 0o640));
    assert_eq!(status(&host.report(1).await), "offline");
}

#[tokio::test(flavor = "current_thread")]
async fn resource_fails_if_its_file_cannot_be_restored() {
    let node = Node::new();
    let mut host = Host::start(&node).await;
    let mut start = start(&node, 1, "");
    start.checkpoints[0].path = node.file("missing/web.conf").display().to_string();
    host.send_start(start).await;
    let report = host.report(1).await;
    assert!(status(&report) == "failed, gone" && report.message.contains("missing/web.conf"), "{report:?}");
    assert_eq!(node.text("seen"), "");
}

#[tokio::test(flavor = "current_thread")]
async fn link_that_others_control_is_neither_saved_nor_written_through() {
    let node = Node::new();
    let mut host = Host::start(&node).await;
    fs::write(node.file("key"), "private").unwrap();
    fs::create_dir(node.file("open")).unwrap();
    fs::set_permissions(node.file("open"), fs::Permissions::from_mode(0o777)).unwrap();
    symlink(node.file("key"), node.file("open/web.conf")).unwrap();
    let start_with = |attempt, is_own| {
        let mut start = start(&node, attempt, "port=80\n");
        start.checkpoints[0].path = node.file("open/web.conf").display().to_string();
        start.checkpoints[0].is_own = is_own;
        start
    };
    host.send_start(start_with(1, false)).await;
    let report = host.report(1).await;
    assert!(status(&report) == "failed, gone" && report.message.contains("is a symbolic link"), "{report:?}");
    host.bring_online(start_with(2, true)).await;
    let report = host.report(1).await;
    assert!(matches!(&report.status, Some(Status::Saved(file)) if file.image.is_none()), "{report:?}");
    assert_eq!(node.text("key"), "private");
}
