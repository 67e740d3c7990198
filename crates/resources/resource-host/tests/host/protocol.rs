//! The host treats a protocol violation like the death of its service, and releases.

use crate::support::{Host, Node, is_running, shell};
use host_proto::host::{Hello, Start, to_host};
use model::ReleaseCause;
use tokio::io::AsyncWriteExt;

async fn expect_release(bytes: &[u8], close: bool) {
    let node = Node::new();
    let mut host = Host::start(&node).await;
    host.bring_online(shell(&node, 1, 1, "echo $$ > $D/pid; exec sleep 1000")).await;
    let pid = node.number("pid");
    host.writer.write_all(bytes).await.unwrap();
    if close {
        host.writer.shutdown().await.unwrap();
    }
    let signed = host.release_message().await;
    assert_eq!(signed.released.cause, ReleaseCause::ServiceDied);
    assert!(!is_running(pid));
    assert_eq!(node.released().0, signed);
}

#[tokio::test(flavor = "current_thread")]
async fn garbage_triggers_release() {
    expect_release(&[0, 0, 0, 4, 0xff, 0xff, 0xff, 0xff], false).await;
}

#[tokio::test(flavor = "current_thread")]
async fn oversized_message_triggers_release() {
    expect_release(&[0xff, 0xff, 0xff, 0xff], false).await;
    expect_release(&(4 * 1024 * 1024_u32 + 1).to_be_bytes(), false).await;
}

#[tokio::test(flavor = "current_thread")]
async fn truncated_message_triggers_release() {
    expect_release(&[0, 0, 0, 9, 1, 2], true).await;
    expect_release(&[0, 0], true).await;
}

#[tokio::test(flavor = "current_thread")]
async fn invalid_message_triggers_release() {
    let node = Node::new();
    let mut host = Host::start(&node).await;
    host.send(to_host::Message::Start(Start { resource: bytes::Bytes::from_static(b"short"), ..Start::default() }))
        .await;
    assert_eq!(host.release_message().await.released.groups, []);
    host.line("start.resource").await;

    let node = Node::new();
    let mut host = Host::start(&node).await;
    let hello = host.hello(&node);
    host.send(to_host::Message::Hello(hello)).await;
    host.release_message().await;
}

#[tokio::test(flavor = "current_thread")]
async fn host_exits_without_a_valid_hello() {
    let node = Node::new();
    let mut host = Host::launch(&node);
    host.send_finish().await;
    host.expect_exit(false);

    let mut host = Host::launch(&node);
    let hello = Hello { release_seed: bytes::Bytes::from_static(b"short"), ..host.hello(&node) };
    host.send(to_host::Message::Hello(hello)).await;
    host.expect_exit(false);

    let mut host = Host::launch(&node);
    host.writer.shutdown().await.unwrap();
    host.expect_exit(true);
    node.expect_nothing_left();
}
