//! Tests of waiting for a state, and of notification and event streams.

use crate::fake_service::{DEADLINE, FakeService, FakeState};
use model::Win32Code;
use quorate_client::{GroupView, Notification, object_type};
use std::sync::Arc;
use std::time::{Duration, Instant};

fn group(state: &str) -> GroupView {
    GroupView { id: "1".into(), name: "Web".into(), state: state.into(), ..GroupView::default() }
}

fn notification(group: &str) -> Notification {
    Notification { object_type: object_type::GROUP, object_id: group.into(), ..Notification::default() }
}

#[tokio::test]
async fn wait_ignores_unrelated_notifications() {
    let directory = tempfile::tempdir().expect("a directory");
    let state = Arc::new(FakeState::default());
    *state.group.lock().expect("unharmed") = group("Pending");
    let service = FakeService::start(&directory.path().join("socket"), &state);
    let client = service.client().await;
    let waiting =
        tokio::spawn(async move { client.wait_for_group("Web", |group| group.state == "Online", DEADLINE).await });
    let started_at = Instant::now();
    while *state.queries.lock().expect("unharmed") == 0 {
        assert!(started_at.elapsed() < DEADLINE, "nothing was asked");
        tokio::task::yield_now().await;
    }
    for _ in 0..1_000 {
        state.notifications.send_modify(|all| all.push(notification("another")));
        tokio::task::yield_now().await;
    }
    *state.group.lock().expect("unharmed") = group("Online");
    state.notifications.send_modify(|all| all.push(notification("1")));
    assert_eq!(waiting.await.expect("no panic"), Ok(group("Online")));
    let (queries, seconds) = (*state.queries.lock().expect("unharmed"), started_at.elapsed().as_secs() as usize);
    assert!(queries <= 3 + seconds, "{queries} queries in {seconds} s");
}

#[tokio::test]
async fn wait_fails_on_timeout_or_unknown_group() {
    let directory = tempfile::tempdir().expect("a directory");
    let state = Arc::new(FakeState::default());
    *state.group.lock().expect("unharmed") = group("Pending");
    let service = FakeService::start(&directory.path().join("socket"), &state);
    let client = service.client().await;
    let short = Duration::from_millis(50);
    let code = |result: Result<GroupView, model::Refusal>| result.expect_err("refused").code;
    assert_eq!(code(client.wait_for_group("Web", |_| false, short).await), Win32Code::ERROR_TIMEOUT);
    let unknown = client.wait_for_group("nothing", |_| false, DEADLINE).await;
    assert_eq!(code(unknown), Win32Code::ERROR_GROUP_NOT_FOUND);
}

#[tokio::test]
async fn wait_survives_service_restart() {
    let directory = tempfile::tempdir().expect("a directory");
    let path = directory.path().join("socket");
    let state = Arc::new(FakeState::default());
    *state.group.lock().expect("unharmed") = group("Pending");
    let service = FakeService::start(&path, &state);
    let client = service.client().await;
    let waiting =
        tokio::spawn(async move { client.wait_for_group("Web", |group| group.state == "Online", DEADLINE).await });
    tokio::task::yield_now().await;
    drop(service);
    *state.group.lock().expect("unharmed") = group("Online");
    let _service = FakeService::start(&path, &state);
    assert_eq!(waiting.await.expect("no panic"), Ok(group("Online")));
}

#[tokio::test]
async fn event_watch_resumes_without_gaps_or_duplicates() {
    let directory = tempfile::tempdir().expect("a directory");
    let path = directory.path().join("socket");
    let state = Arc::new(FakeState::default());
    (1..=3).for_each(|sequence| state.push_event(sequence));
    let service = FakeService::start(&path, &state);
    let client = service.client().await;
    let mut events = client.watch_events(1).await.expect("watched");
    assert_eq!(events.next().await.expect("told").sequence, 2);
    assert_eq!(events.next().await.expect("told").sequence, 3);
    drop(service);
    state.push_event(4);
    let _service = FakeService::start(&path, &state);
    assert_eq!(events.next().await.expect("told").sequence, 4);
    state.push_event(5);
    assert_eq!(events.next().await.expect("told").sequence, 5);
}

#[tokio::test]
async fn watch_reports_lost_connection() {
    let directory = tempfile::tempdir().expect("a directory");
    let state = Arc::new(FakeState::default());
    let service = FakeService::start(&directory.path().join("socket"), &state);
    let mut watch = service.client().await.watch(&[]).await.expect("watched");
    state.notifications.send_modify(|all| all.push(notification("1")));
    assert_eq!(watch.next().await, Ok(notification("1")));
    drop(service);
    assert_eq!(watch.next().await.expect_err("lost").code, Win32Code::RPC_S_SERVER_UNAVAILABLE);
}
