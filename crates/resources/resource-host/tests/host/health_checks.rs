//! Batched health checks.

use crate::scripts::script;
use crate::support::{Host, Node, eventually, resource, status};
use host_proto::host::Start;
use std::fs;

const RESOURCE_COUNT: u8 = 20;

/// Brings many scripts online whose `is-alive` runs `check`, all at the same time.
async fn start_batch(node: &Node, host: &mut Host, check: &str) {
    let body = format!("test $1 = is-alive || exit 0; {check}");
    for number in 1..=RESOURCE_COUNT {
        let start = Start { looks_alive_ms: u32::MAX, is_alive_ms: 1_000, ..script(node, number, 1, &body) };
        host.send_start(start).await;
    }
    for number in 1..=RESOURCE_COUNT {
        assert_eq!(status(&host.report(number).await), "online");
    }
}

#[tokio::test(flavor = "current_thread")]
async fn check_result_is_attributed_to_its_resource() {
    let node = Node::new();
    let mut host = Host::start(&node).await;
    start_batch(&node, &mut host, "test -e $D/sick || exit 0; echo $QUORATE_RESOURCE is sick >&2; exit 1").await;
    fs::write(node.file("sick"), "").unwrap();
    for number in 1..=RESOURCE_COUNT {
        let report = host.report(number).await;
        assert_eq!((status(&report), report.message.clone()), ("failed", format!("resource {number} is sick")));
    }
}

#[tokio::test(flavor = "current_thread")]
async fn check_output_may_exceed_the_pipe_buffer() {
    let node = Node::new();
    let mut host = Host::start(&node).await;
    let body = "test $1 = is-alive || exit 0; head -c 200000 /dev/zero >&2; printf '\\nthat was all\\n' >&2; exit 1";
    host.bring_online(Start { is_alive_ms: 100, ..script(&node, 1, 1, body) }).await;
    assert_eq!(host.report(1).await.message, "that was all");
}

#[tokio::test(flavor = "current_thread")]
async fn output_of_an_interrupted_check_is_logged() {
    let node = Node::new();
    let mut host = Host::start(&node).await;
    let check = "echo $QUORATE_RESOURCE waits; touch $D/said-$QUORATE_RESOURCE_ID; exec sleep 600";
    start_batch(&node, &mut host, check).await;
    let marker = node.file(&format!("said-{}", resource(RESOURCE_COUNT)));
    eventually("the last one has said it", || marker.exists());
    host.send_terminate(RESOURCE_COUNT, 1).await;
    host.line(&format!("resource {RESOURCE_COUNT} waits")).await;
}

#[tokio::test(flavor = "current_thread")]
async fn stop_kills_running_checks() {
    let node = Node::new();
    let mut host = Host::start(&node).await;
    start_batch(&node, &mut host, "echo $$ >> $D/checking; exec sleep 600").await;
    eventually("the first one runs", || !node.text("checking").is_empty());
    for number in 1..=RESOURCE_COUNT {
        host.send_stop(number, 1).await;
    }
    for number in 1..=RESOURCE_COUNT {
        assert_eq!(status(&host.report(number).await), "offline");
    }
    node.expect_only_host_and_guard(host.pid());
}
