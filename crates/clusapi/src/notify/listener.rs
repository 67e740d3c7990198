//! Listening to a cluster for ports, over lost connections. One listener serves all ports of a connection, so that each of them sees the
//! same in the same order, and the service says it once.

use super::port::{Port, connection_lost, reconnected};
use crate::boundary::Win32Result;
use crate::ffi::per_process::PerProcess;
use crate::ffi::runtime;
use crate::session::Cluster;
use client::{Client, Notification, Watch};
use std::collections::HashMap;
use std::sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError, Weak};
use std::time::{Duration, Instant};

/// Wait after a connection that could not be made again.
const RECONNECT_DELAY: Duration = Duration::from_millis(250);
/// How soon a listener notices that its ports are gone.
const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// How long a program that closes a handle waits for what was done before to be told.
const CATCH_UP_TIMEOUT: Duration = Duration::from_millis(500);
/// What is told together arrives within this time.
const BURST_WINDOW: Duration = Duration::from_millis(10);

/// By the connections' numbers.
static LISTENERS: PerProcess<Mutex<HashMap<usize, Arc<Listener>>>> = PerProcess::new(Mutex::default);

struct Listener {
    connection: usize,
    /// Held by a thread of a caller while it asks the service. The task that carries never waits for it: it would keep the thread busy that carries the
    /// caller's question.
    add_lock: Mutex<()>,
    state: Mutex<State>,
    /// Something was heard.
    received: Condvar,
}

#[derive(Default)]
struct State {
    /// A task carries what is told.
    is_listening: bool,
    ports: Vec<Subscriber>,
    /// What it listens by.
    client: Option<Client>,
    /// The index of the log up to which everything was heard, as far as is known, and when the last of it came.
    received_index: u64,
    last_received_at: Option<Instant>,
}

struct Subscriber {
    port: Weak<Port>,
    start: StartPoint,
}

/// From when on a port is told.
enum StartPoint {
    /// Not known yet: what was heard while the service is asked.
    Pending(Vec<Notification>),
    /// What the service had applied when the port came: it was not asked to tell of that.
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

    /// The service has said what it had applied.
    fn start_after(&mut self, connection: usize, applied_index: u64) {
        if let StartPoint::Pending(buffered) = std::mem::replace(&mut self.start, StartPoint::After(applied_index)) {
            buffered.iter().for_each(|notification| self.deliver(connection, notification));
        }
    }
}

/// No call can leave them half changed.
fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Has the port told what happens in the cluster from now on; once for each connection.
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

/// Waits until the ports of a connection have been told what was done before, as far as that is soon.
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
        // The service has applied what it answers a question by.
        let query = async {
            client.cluster().await?;
            client.status().await
        };
        let Ok(status) = runtime::block_on(query) else { return };
        let started_at = Instant::now();
        let mut state = lock(&self.state);
        // What happens in one step comes in one piece, of which the index says the end.
        let is_caught_up = |state: &State| {
            state.received_index >= status.applied_index
                && state.last_received_at.is_none_or(|last_received_at| last_received_at.elapsed() >= BURST_WINDOW)
        };
        while !is_caught_up(&state) && started_at.elapsed() < CATCH_UP_TIMEOUT {
            state = self.received.wait_timeout(state, BURST_WINDOW).unwrap_or_else(PoisonError::into_inner).0;
        }
    }

    fn add(self: &Arc<Listener>, port: &Arc<Port>, cluster: &Cluster) -> Win32Result<()> {
        // A second port must not be told that it hears before the connection is listened to.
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
                // Its last port was closed meanwhile.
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

    /// Has every open port hear. Without one, listening ends: `false`.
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

    /// Says something about the connection to every open port.
    fn broadcast(&self, report: fn(&Port, usize)) {
        let ports: Vec<_> = lock(&self.state).ports.iter().filter_map(|subscriber| subscriber.port.upgrade()).collect();
        ports.iter().for_each(|port| report(port, self.connection));
    }

    /// Another service tells from now on.
    fn reset_start_points(&self) {
        for subscriber in &mut lock(&self.state).ports {
            if let StartPoint::After(index) = &mut subscriber.start {
                *index = 0;
            }
        }
    }
}

/// Until the last port is gone.
async fn forward_notifications(listener: Arc<Listener>, client: Client, mut watch: Watch) {
    loop {
        match tokio::time::timeout(POLL_INTERVAL, watch.next()).await {
            // Nothing was heard for a while.
            Err(_) if !listener.deliver(None) => return,
            Err(_) => {}
            Ok(Ok(notification)) if !listener.deliver(Some(&notification)) => return,
            Ok(Ok(_)) => {}
            Ok(Err(_)) => {
                listener.broadcast(connection_lost);
                watch = loop {
                    match client.watch(&[]).await {
                        Ok(watch) => break watch,
                        Err(_) if !listener.deliver(None) => return,
                        Err(_) => tokio::time::sleep(RECONNECT_DELAY).await,
                    }
                };
                listener.reset_start_points();
                listener.broadcast(reconnected);
            }
        }
    }
}
