//! Tests of requests, responses and retries after a broken connection.

use crate::fake_service::{DEADLINE, FakeService, FakeState};
use bytes::Bytes;
use model::{NodeId, Refusal, Value, Win32Code};
use proto::client::query_reply::Result as Answer;
use proto::client::{QueryReply, ResourceView, ResourceViews};
use proto::command::Command;
use proto::command::types::{self, GroupCommand, ResourceCommand};
use quorate_client::{Client, Endpoint, Object, PropertyChange, PropertyScope, Reply, Transaction};
use std::sync::Arc;
use std::time::{Duration, Instant};

#[tokio::test]
async fn transaction_arrives_as_one_command() {
    let directory = tempfile::tempdir().expect("a directory");
    let state = Arc::new(FakeState::default());
    let service = FakeService::start(&directory.path().join("socket"), &state);
    let client = service.client().await;

    client.commit(Transaction::new()).await.expect("nothing to do");
    let mut transaction = Transaction::new();
    let id = transaction.create_resource("Web", "Cache", "Generic Application", false);
    transaction.add_dependency("Site", "Cache");
    client.commit(transaction).await.expect("done");

    let (group, name, type_name) = ("Web".into(), "Cache".into(), "Generic Application".into());
    let create = ResourceCommand::Create { id, group, name, type_name, separate_monitor: false };
    let depend = ResourceCommand::AddDependency { resource: "Site".into(), provider: "Cache".into() };
    let steps = [create, depend].map(Command::Resource).into();
    assert_eq!(state.commands(), [Command::Transaction(types::Transaction { steps, seen: None })]);
}

#[tokio::test]
async fn commands_arrive_unchanged() {
    let directory = tempfile::tempdir().expect("a directory");
    let state = Arc::new(FakeState::default());
    let service = FakeService::start(&directory.path().join("socket"), &state);
    let client = service.client().await;

    let id = client.create_group("Web", 9999).await.expect("done");
    client.move_group("Web", Some("node2")).await.expect("done");
    let value = Some(Value::Dword(5));
    let changes = vec![PropertyChange { name: "RestartDelay".into(), value: value.clone() }];
    let scope = PropertyScope::Common;
    client.set_property(Object::Resource("Site"), scope, "RestartDelay", value).await.expect("done");
    assert_eq!(client.add_node("node4", "host:3343", Some(1)).await.expect("done").node_id, 4);

    let create = GroupCommand::Create { id, name: "Web".into(), group_type: 9999, owner: NodeId(3) };
    let moved =
        GroupCommand::Move { group: "Web".into(), node: Some("node2".into()), flags: 0, parameters: Vec::new() };
    let set = ResourceCommand::SetProperties { resource: "Site".into(), scope, changes };
    assert_eq!(state.commands(), [Command::Group(create), Command::Group(moved), Command::Resource(set)]);
    let ids = state.request_ids();
    assert!(ids.iter().all(|id| id.len() == 16));
    assert!(ids[0] != ids[1] && ids[1] != ids[2]);
}

#[tokio::test]
async fn responses_are_passed_through() {
    let directory = tempfile::tempdir().expect("a directory");
    let state = Arc::new(FakeState::default());
    let service = FakeService::start(&directory.path().join("socket"), &state);
    let client = service.client().await;
    let refusal = Refusal::new(Win32Code::ERROR_GROUP_NOT_FOUND, "no").next("quorate group list");
    for response in [Ok(Reply::Pending), Ok(Reply::Stored), Err(refusal)] {
        *state.response.lock().expect("unharmed") = response.clone();
        assert_eq!(client.online_group("Web", None).await, response);
    }
    assert_eq!(client.group("nothing").await.expect_err("refused").code, Win32Code::ERROR_GROUP_NOT_FOUND);
    // The fake responds to the first query with the wrong type, and to the second with nothing.
    assert_eq!(client.nodes().await.expect_err("refused").code, Win32Code::ERROR_INVALID_DATA);
    assert_eq!(client.cluster().await.expect_err("refused").code, Win32Code::ERROR_INVALID_DATA);
}

#[tokio::test]
async fn retries_reuse_request_id() {
    let directory = tempfile::tempdir().expect("a directory");
    let state = Arc::new(FakeState::default());
    let service = FakeService::start(&directory.path().join("socket"), &state);
    let client = service.client().await;
    *state.failures.lock().expect("unharmed") = 3;
    assert_eq!(client.offline_group("Web").await, Ok(Reply::Done));
    let ids = state.request_ids();
    assert_eq!(ids.len(), 4);
    assert!(ids.iter().all(|id| *id == ids[0]));
}

#[tokio::test]
async fn request_fails_over_to_next_service() {
    let directory = tempfile::tempdir().expect("a directory");
    let (first, second) = (directory.path().join("first"), directory.path().join("second"));
    let (dying, surviving) = (Arc::new(FakeState::default()), Arc::new(FakeState::default()));
    let service = FakeService::start(&first, &dying);
    let _other = FakeService::start(&second, &surviving);
    let client = Client::connect(&Endpoint::unix(&first).or(Endpoint::unix(&second))).await.expect("listens");

    dying.unresponsive.send_replace(true);
    let request = tokio::spawn(async move { client.offline_group("Web").await });
    let started_at = Instant::now();
    while dying.request_ids().is_empty() {
        assert!(started_at.elapsed() < DEADLINE, "the first service was not asked");
        tokio::task::yield_now().await;
    }
    drop(service);
    assert_eq!(request.await.expect("no panic"), Ok(Reply::Done));
    assert_eq!(surviving.request_ids(), dying.request_ids());
}

#[tokio::test]
async fn client_reconnects_to_restarted_service() {
    let directory = tempfile::tempdir().expect("a directory");
    let path = directory.path().join("socket");
    let state = Arc::new(FakeState::default());
    let service = FakeService::start(&path, &state);
    let client = service.client().await;
    client.offline_group("Web").await.expect("done");
    drop(service);
    let request = {
        let client = client.clone();
        tokio::spawn(async move { client.offline_group("Web").await })
    };
    tokio::task::yield_now().await;
    let _service = FakeService::start(&path, &state);
    assert_eq!(request.await.expect("no panic"), Ok(Reply::Done));
    assert_eq!(client.offline_group("Web").await, Ok(Reply::Done));
}

#[tokio::test]
async fn connect_fails_fast_without_listener() {
    let directory = tempfile::tempdir().expect("a directory");
    let endpoint = Endpoint::unix(directory.path().join("nothing")).or(Endpoint::tcp("127.0.0.1:1"));
    let refusal = Client::connect(&endpoint).await.expect_err("refused");
    assert!(refusal.message.contains("Connection refused"), "the kernel's answer, not a time-out: {refusal}");
    assert_eq!(refusal.code, Win32Code::RPC_S_SERVER_UNAVAILABLE);
    assert!(refusal.message.contains("127.0.0.1:1"), "{refusal}");
    assert!(!refusal.next.is_empty());
}

#[tokio::test]
async fn unresponsive_service_times_out() {
    let directory = tempfile::tempdir().expect("a directory");
    let state = Arc::new(FakeState::default());
    let service = FakeService::start(&directory.path().join("socket"), &state);
    let client = service.client().await.with_request_timeout(Duration::from_millis(50));
    state.unresponsive.send_replace(true);
    assert_eq!(client.offline_group("Web").await.expect_err("refused").code, Win32Code::ERROR_TIMEOUT);
    assert_eq!(state.request_ids().len(), 1);
}

/// Each case gives the number of calls that fail after delivery, the service's eventual response, and the code that the
/// caller must get.
#[tokio::test]
async fn change_is_refused_only_if_certainly_not_executed() {
    const UNKNOWN: Win32Code = Win32Code::ERROR_TIMEOUT;
    const NO_QUORUM: Win32Code = Win32Code::ERROR_CLUSTER_NO_QUORUM;
    const NOT_FOUND: Win32Code = Win32Code::ERROR_GROUP_NOT_FOUND;
    let directory = tempfile::tempdir().expect("a directory");
    for (failures, response, expected) in [
        (0, NO_QUORUM, NO_QUORUM),
        (1, NO_QUORUM, UNKNOWN),
        (1, NOT_FOUND, NOT_FOUND),
        (0, UNKNOWN, UNKNOWN),
        (usize::MAX, NOT_FOUND, UNKNOWN),
    ] {
        let state = Arc::new(FakeState::default());
        let service = FakeService::start(&directory.path().join("socket"), &state);
        let client = service.client().await.with_request_timeout(Duration::from_secs(2));
        *state.failures.lock().expect("unharmed") = failures;
        *state.response.lock().expect("unharmed") = Err(Refusal::new(response, "no"));
        let refusal = client.offline_group("Web").await.expect_err("refused");
        assert_eq!(
            (refusal.code, client.may_have_changed()),
            (expected, expected == UNKNOWN),
            "{failures} {response:?}: {refusal}"
        );
        let ids = state.request_ids();
        assert!(ids.iter().all(|id| *id == ids[0]));
        if expected == UNKNOWN {
            assert!(ids.len() > 1, "it is asked again for as long as there is time");
            assert_eq!(refusal.next, "quorate group show Web");
        }
    }
}

#[tokio::test]
async fn undelivered_change_is_reported_as_not_executed() {
    let directory = tempfile::tempdir().expect("a directory");
    let service = FakeService::start(&directory.path().join("socket"), &Arc::default());
    let client = service.client().await.with_request_timeout(Duration::from_secs(2));
    let unreachable = Refusal::new(Win32Code::RPC_S_SERVER_UNAVAILABLE, "gone");
    assert_eq!(client.in_view_of_changes(unreachable.clone()), unreachable);
    client.offline_group("Web").await.expect("done");
    assert_eq!(client.in_view_of_changes(unreachable.clone()).code, Win32Code::ERROR_TIMEOUT);
    let client = client.for_one_change();
    drop(service);
    std::fs::remove_file(directory.path().join("socket")).expect("it was there");
    // The first call may still use the broken connection.
    drop(client.group("Web").await);
    assert_eq!(client.offline_group("Web").await.expect_err("refused").code, Win32Code::RPC_S_SERVER_UNAVAILABLE);
    assert!(!client.may_have_changed());
}

#[tokio::test]
async fn oversized_command_is_refused() {
    let directory = tempfile::tempdir().expect("a directory");
    let state = Arc::new(FakeState::default());
    let service = FakeService::start(&directory.path().join("socket"), &state);
    let client = service.client().await;
    let value = Value::Binary(Bytes::from(vec![0; proto::MESSAGE_BYTES_MAX + 1]));
    let refusal = client.set_value("Cluster", "x", value).await.expect_err("refused");
    assert_eq!(refusal.code, Win32Code::ERROR_INVALID_PARAMETER);
    assert!(state.request_ids().is_empty());
}

#[tokio::test]
async fn truncated_list_is_retried() {
    let directory = tempfile::tempdir().expect("a directory");
    let state = Arc::new(FakeState::default());
    let service = FakeService::start(&directory.path().join("socket"), &state);
    let client = service.client().await;
    let chunk = |names: &[&str], more| {
        let resources = names.iter().map(|name| ResourceView { name: (*name).into(), ..ResourceView::default() });
        let result = Some(Answer::Resources(ResourceViews { resources: resources.collect() }));
        QueryReply { result, applied_index: 1, more, ..QueryReply::default() }
    };
    let cut = vec![chunk(&["a"], true), chunk(&["b"], true)];
    let whole = vec![chunk(&["a", "b"], true), chunk(&["c"], false)];
    state.chunks.lock().expect("unharmed").extend([cut, Vec::new(), whole]);
    let listed = client.resources().await.expect("whole");
    assert_eq!(listed.iter().map(|view| &*view.name).collect::<Vec<_>>(), ["a", "b", "c"]);
    assert_eq!(state.chunks.lock().expect("unharmed").len(), 0);

    let refusal = Refusal::new(Win32Code::ERROR_CLUSTER_NO_QUORUM, "no");
    let refused = QueryReply { result: Some(Answer::Refusal((&refusal).into())), ..QueryReply::default() };
    state.chunks.lock().expect("unharmed").push_back(vec![refused]);
    assert_eq!(client.resources().await, Err(refusal));
}
