//! Receives a cluster's notifications and distributes them to ports, reconnecting as needed. One listener serves all
//! ports of a connection, so they see the same events in the same order and the service sends each only once.

use super::port::{Port, connection_lost, reconnected};
use crate::boundary::Win32Result;
use crate::ffi::mutex::lock;
use crate::ffi::per_process::PerProcess;
use crate::ffi::runtime;
use crate::session::Cluster;
use client::{Client, Notification, Watch};
use std::collections::HashMap;
use std::sync::{Arc, Condvar, Mutex, PoisonError, Weak};
use std::time::{Duration, Instant};

/// Delay between attempts to reconnect.
const RECONNECT_DELAY: Duration = Duration::from_millis(250);
/// A service that has stopped in order gets this long to return, before the cluster counts as lost.
const RESTART_TIMEOUT: Duration = Duration::from_secs(30);
/// Interval at which a listener checks whether its ports were closed.
const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// Time that closing a handle waits for earlier notifications to be delivered.
const CATCH_UP_TIMEOUT: Duration = Duration::from_millis(500);
/// Notifications from one log entry arrive within this time of each other.
const BURST_WINDOW: Duration = Duration::from_millis(10);

/// The listeners, by connection id.
static LISTENERS: PerProcess<Mutex<HashMap<usize, Arc<Listener>>>> = PerProcess::new(Mutex::default);

struct Listener {
    connection: usize,
    /// Serializes `add`, which holds it while querying the service. The forwarding task must never take it: that would
    /// block a runtime thread that the query needs.
    add_lock: Mutex<()>,
    state: Mutex<State>,
    /// Signalled when a notification arrives.
    received: Condvar,
}

#[derive(Default)]
struct State {
    /// True while the forwarding task runs.
    is_listening: bool,
    ports: Vec<Subscriber>,
    /// The client that the watch uses.
    client: Option<Client>,
    /// The log index up to which notifications are known to have arrived, and when the last one did.
    received_index: u64,
    last_received_at: Option<Instant>,
}

struct Subscriber {
    port: Weak<Port>,
    start: StartPoint,
}

/// The point from which a port receives notifications.
enum StartPoint {
    /// The starting index is still being queried; notifications are buffered until then.
    Pending(Vec<Notification>),
    /// The service's applied index when the port was added. Notifications up to it are skipped.
    After(u64),
}

impl Subscriber {
    fn deliver(&mut self, connection: usize, notification: &Notification) {
        match &mut self.start {
            StartPoint::Pending(buffered) => buffered.push(notification.clone()),
            StartPoint::After(index) if notification.index > *index => {
                if let Some(port) = self.port.upgrade() {
                    port.deliver(connection, notification);
                }
            }
            StartPoint::After(_) => {}
        }
    }

    /// Sets the starting index and delivers the buffered notifications that follow it.
    fn start_after(&mut self, connection: usize, applied_index: u64) {
        if let StartPoint::Pending(buffered) = std::mem::replace(&mut self.start, StartPoint::After(applied_index)) {
            buffered.iter().for_each(|notification| self.deliver(connection, notification));
        }
    }
}

/// Subscribes the port to the cluster's notifications from now on. Does nothing if it is already subscribed on this
/// connection.
pub fn listen(port: &Arc<Port>, cluster: &Cluster) -> Win32Result<()> {
    let connection = cluster.connection_id();
    if !port.start_listening(connection) {
        return Ok(());
    }
    let listener = {
        let mut listeners = lock(LISTENERS.get());
        let new = || Arc::new(Listener::new(connection));
        Arc::clone(listeners.entry(connection).or_insert_with(new))
    };
    let added = listener.add(port, cluster);
    if added.is_err() {
        port.stop_listening(connection);
    }
    added
}

/// Waits, up to a short timeout, until a connection's ports have received the notifications for all earlier changes.
pub fn catch_up(connection: usize) {
    let listener = lock(LISTENERS.get()).get(&connection).map(Arc::clone);
    if let Some(listener) = listener {
        listener.catch_up();
    }
}

impl Listener {
    fn new(connection: usize) -> Listener {
        Listener { connection, add_lock: Mutex::default(), state: Mutex::default(), received: Condvar::new() }
    }

    fn catch_up(&self) {
        let Some(client) = lock(&self.state).client.clone() else { return };
        let client = client.with_request_timeout(CATCH_UP_TIMEOUT);
        // After serving a read, the service has applied all earlier changes, so its status includes them.
        let query = async {
            client.cluster().await?;
            client.status().await
        };
        let Ok(status) = runtime::block_on(query) else { return };
        let started_at = Instant::now();
        let mut state = lock(&self.state);
        // The notifications of one entry share its index and arrive in a burst, so also wait for a pause.
        let is_caught_up = |state: &State| {
            state.received_index >= status.applied_index
                && state.last_received_at.is_none_or(|last_received_at| last_received_at.elapsed() >= BURST_WINDOW)
        };
        while !is_caught_up(&state) && started_at.elapsed() < CATCH_UP_TIMEOUT {
            state = self.received.wait_timeout(state, BURST_WINDOW).unwrap_or_else(PoisonError::into_inner).0;
        }
    }

    fn add(self: &Arc<Listener>, port: &Arc<Port>, cluster: &Cluster) -> Win32Result<()> {
        // Adding a second port must not succeed before the watch is established.
        let _guard = lock(&self.add_lock);
        let subscriber = || Subscriber { port: Arc::downgrade(port), start: StartPoint::Pending(Vec::new()) };
        loop {
            let is_listening = lock(&self.state).is_listening;
            let watch = if is_listening {
                None
            } else {
                Some(cluster.query(async |client| {
                    let watch = client.watch(&[]).await?;
                    Ok((client, watch))
                })?)
            };
            let mut state = lock(&self.state);
            match watch {
                // The last port was closed meanwhile, so the task has stopped.
                None if !state.is_listening => continue,
                None => {}
                Some((client, watch)) => {
                    state.is_listening = true;
                    state.client = Some(client.clone());
                    runtime::spawn(forward_notifications(Arc::clone(self), client, watch));
                }
            }
            state.ports.push(subscriber());
            break;
        }
        let status = cluster.query(async |client| client.status().await);
        let mut state = lock(&self.state);
        let is_match = |subscriber: &Subscriber| std::ptr::eq(subscriber.port.as_ptr(), Arc::as_ptr(port));
        match status {
            Ok(status) => {
                state.received_index = state.received_index.max(status.applied_index);
                let matching = state.ports.iter_mut().filter(|subscriber| is_match(subscriber));
                matching.for_each(|subscriber| subscriber.start_after(self.connection, status.applied_index));
                Ok(())
            }
            Err(failure) => {
                state.ports.retain(|subscriber| !is_match(subscriber));
                Err(failure)
            }
        }
    }

    /// Delivers a notification to every open port. Returns false, and stops listening, if none is left.
    fn deliver(&self, notification: Option<&Notification>) -> bool {
        let mut state = lock(&self.state);
        state.ports.retain(|subscriber| subscriber.port.upgrade().is_some_and(|port| !port.is_closed()));
        if state.ports.is_empty() {
            state.is_listening = false;
            drop(state);
            lock(LISTENERS.get()).remove(&self.connection);
            return false;
        }
        if let Some(notification) = notification {
            state.ports.iter_mut().for_each(|subscriber| subscriber.deliver(self.connection, notification));
            state.received_index = state.received_index.max(notification.index);
            state.last_received_at = Some(Instant::now());
            self.received.notify_all();
        }
        true
    }

    /// Reports a connection event to every open port.
    fn broadcast(&self, report: fn(&Port, usize)) {
        let ports: Vec<_> = lock(&self.state).ports.iter().filter_map(|subscriber| subscriber.port.upgrade()).collect();
        ports.iter().for_each(|port| report(port, self.connection));
    }

    /// Resets the starting indexes after a reconnect, which may be to a different service.
    fn reset_start_points(&self) {
        for subscriber in &mut lock(&self.state).ports {
            if let StartPoint::After(index) = &mut subscriber.start {
                *index = 0;
            }
        }
    }
}

/// Forwards notifications until the last port is closed.
async fn forward_notifications(listener: Arc<Listener>, client: Client, mut watch: Watch) {
    loop {
        match tokio::time::timeout(POLL_INTERVAL, watch.next()).await {
            // No notification arrived within the poll interval.
            Err(_) if !listener.deliver(None) => return,
            Err(_) => {}
            Ok(Ok(notification)) if !listener.deliver(Some(&notification)) => return,
            Ok(Ok(_)) => {}
            Ok(Err(_)) => {
                let resumed = match watch.is_end_announced() {
                    true => tokio::time::timeout(RESTART_TIMEOUT, reconnect(&listener, &client, true)).await.ok(),
                    false => None,
                };
                let next = match resumed {
                    Some(next) => next,
                    None => {
                        listener.broadcast(connection_lost);
                        reconnect(&listener, &client, false).await
                    }
                };
                let Some(next) = next else { return };
                watch = next;
                listener.reset_start_points();
                listener.broadcast(reconnected);
            }
        }
    }
}

/// Returns a new watch, or `None` once all ports are closed. A service accepts watchers without quorum too.
async fn reconnect(listener: &Listener, client: &Client, needs_quorum: bool) -> Option<Watch> {
    while listener.deliver(None) {
        let is_ready = !needs_quorum || client.status().await.is_ok_and(|status| status.lease_remaining_ms > Some(0));
        if is_ready && let Ok(watch) = client.watch(&[]).await {
            return Some(watch);
        }
        tokio::time::sleep(RECONNECT_DELAY).await;
    }
    None
}
