//! A notification port: its registrations and its queue of matching events.

use super::PortSignal;
use super::flags::{cluster, handle_close, resource, v1};
use super::listener::catch_up;
use crate::boundary::{Fail, Win32Result};
use crate::ffi::handle;
use crate::ffi::mutex::lock;
use crate::ffi::per_process::PerProcess;
use crate::win32::wait::timeout;
use client::{Notification, object_type};
use model::{ResourceState, Win32Code};
use rustix::event::{EventfdFlags, eventfd};
use std::collections::{BTreeSet, HashSet, VecDeque};
use std::os::fd::{AsFd, BorrowedFd, OwnedFd};
use std::sync::{Arc, Condvar, Mutex, PoisonError, Weak};
use std::time::Instant;

/// All open ports, so that they can be notified when a handle is closed.
static PORTS: PerProcess<Mutex<Vec<Weak<Port>>>> = PerProcess::new(Mutex::default);

/// The events that a registration selects.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Filter {
    V1(u32),
    V2 { object_type: u32, flags: u64 },
}

/// The objects that a registration covers.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Subject {
    Everything,
    Node(String),
    Group(String),
    Resource(String),
    Network(String),
    NetInterface(String),
    /// A resource type, by name.
    ResourceType(String),
    /// A key, by path, including its subtree if the filter asks for that.
    Key(String),
}

impl Subject {
    /// Returns the object type, or `None` for the cluster, which can watch all types.
    pub fn object_type(&self) -> Option<u32> {
        Some(match self {
            Subject::Everything => return None,
            Subject::Node(_) => object_type::NODE,
            Subject::Group(_) => object_type::GROUP,
            Subject::Resource(_) => object_type::RESOURCE,
            Subject::Network(_) => object_type::NETWORK,
            Subject::NetInterface(_) => object_type::NETWORK_INTERFACE,
            Subject::ResourceType(_) => object_type::RESOURCE_TYPE,
            Subject::Key(_) => object_type::REGISTRY,
        })
    }

    /// If the notification concerns this subject, returns the name to report. For a key, that is the relative path.
    fn covers(&self, notification: &Notification, subtree: bool) -> Option<String> {
        let same = |id: &str, kind: u32| notification.object_type == kind && notification.object_id == id;
        let covered = match self {
            Subject::Everything => true,
            Subject::Node(id) => same(id, object_type::NODE),
            Subject::Group(id) => same(id, object_type::GROUP),
            Subject::Resource(id) => same(id, object_type::RESOURCE),
            Subject::Network(id) => same(id, object_type::NETWORK),
            Subject::NetInterface(id) => same(id, object_type::NETWORK_INTERFACE),
            Subject::ResourceType(name) => {
                notification.object_type == object_type::RESOURCE_TYPE && notification.name == *name
            }
            Subject::Key(path) if notification.object_type == object_type::REGISTRY => {
                return model::hive::below(&notification.name, path)
                    .filter(|rest| subtree || rest.is_empty())
                    .map(str::to_owned);
            }
            Subject::Key(_) => false,
        };
        covered.then(|| notification.name.clone())
    }
}

pub struct Registration {
    /// The handle that was registered.
    pub handle: isize,
    /// The caller's key, returned with every event.
    pub key: usize,
    pub filter: Filter,
    pub subject: Subject,
    /// The subject's name, for events that the library generates itself.
    pub name: String,
}

impl Registration {
    pub fn new(handle: isize, key: usize, filter: Filter, subject: Subject) -> Registration {
        Registration { handle, key, filter, subject, name: String::new() }
    }

    /// Returns true if the filter selects events that the library generates itself, which need `name`.
    pub fn wants_local_events(&self) -> bool {
        let wants_connection_events = match self.filter {
            Filter::V1(mask) => mask & (v1::CLUSTER_STATE | v1::CLUSTER_RECONNECT) != 0,
            Filter::V2 { object_type: object_type::CLUSTER, flags } => {
                flags & (cluster::STATE | cluster::RECONNECT) != 0
            }
            Filter::V2 { .. } => false,
        };
        wants_connection_events || self.close_flag() != 0
    }

    fn object_type(&self) -> u32 {
        self.subject.object_type().unwrap_or(object_type::CLUSTER)
    }

    fn local_event(&self, flags: u64, object_type: u32) -> Event {
        // The lost-notifications event has no object name.
        let is_nameless = object_type == object_type::CLUSTER && flags == cluster::LOST_NOTIFICATIONS;
        let name = if is_nameless { String::new() } else { self.name.clone() };
        Event { key: self.key, flags, object_type, name, ..Event::default() }
    }

    /// Returns the flag that reports the closing of the handle, or 0 if the filter does not select it.
    fn close_flag(&self) -> u64 {
        match self.filter {
            Filter::V1(mask) => u64::from(mask & v1::HANDLE_CLOSE),
            // The same bits mean something else for another object type.
            Filter::V2 { object_type, flags } if object_type == self.object_type() => flags & handle_close(object_type),
            Filter::V2 { .. } => 0,
        }
    }
}

/// An event as returned to the caller.
#[derive(Clone, Default)]
pub struct Event {
    pub key: usize,
    pub object_type: u32,
    pub flags: u64,
    pub object_id: String,
    pub parent_id: String,
    pub name: String,
    pub type_name: String,
    pub buffer: Vec<u8>,
}

/// The object behind an HCHANGE.
pub struct Port {
    /// True if the port uses V2 filters.
    pub is_v2: bool,
    state: Mutex<State>,
    not_empty: Condvar,
    /// Readable while the queue has an event.
    signal: OwnedFd,
}

#[derive(Default)]
struct State {
    queue: VecDeque<Event>,
    /// Each registration with its connection id.
    registrations: Vec<(usize, Registration)>,
    /// Ids of the connections that this port is subscribed to.
    listening: HashSet<usize>,
    signal_handle: Option<isize>,
    closed: bool,
}

impl Port {
    pub fn new(is_v2: bool) -> Win32Result<Arc<Port>> {
        let signal = eventfd(0, EventfdFlags::CLOEXEC | EventfdFlags::NONBLOCK);
        let signal = signal.map_err(|_| Fail(Win32Code::ERROR_NOT_ENOUGH_MEMORY))?;
        let port = Arc::new(Port { is_v2, state: Mutex::default(), not_empty: Condvar::new(), signal });
        let mut ports = lock(PORTS.get());
        ports.retain(|port| port.strong_count() > 0);
        ports.push(Arc::downgrade(&port));
        Ok(port)
    }

    pub fn signal(&self) -> BorrowedFd<'_> {
        self.signal.as_fd()
    }

    /// Returns the port's event handle, the same one on every call while it is open.
    pub fn signal_handle(self: &Arc<Port>) -> isize {
        let mut state = lock(&self.state);
        let open = state.signal_handle.filter(|handle| handle::get::<PortSignal>(*handle).is_ok());
        let handle = open.unwrap_or_else(|| handle::insert(PortSignal(Arc::clone(self))));
        state.signal_handle = Some(handle);
        handle
    }

    pub fn register(&self, connection: usize, registration: Registration) {
        lock(&self.state).registrations.push((connection, registration));
    }

    /// Marks a connection as subscribed. Returns false if it already was.
    pub fn start_listening(&self, connection: usize) -> bool {
        lock(&self.state).listening.insert(connection)
    }

    pub fn stop_listening(&self, connection: usize) {
        lock(&self.state).listening.remove(&connection);
    }

    pub fn is_closed(&self) -> bool {
        lock(&self.state).closed
    }

    pub fn close(&self) {
        let signal = {
            let mut state = lock(&self.state);
            state.closed = true;
            state.queue.clear();
            state.registrations.clear();
            self.not_empty.notify_all();
            state.signal_handle.take()
        };
        if let Some(signal) = signal {
            let _ = handle::remove::<PortSignal>(signal);
        }
    }

    /// Queues a notification from the service for each matching registration.
    pub fn deliver(&self, connection: usize, notification: &Notification) {
        let mut state = lock(&self.state);
        let mut events = Vec::new();
        let matching = state.registrations.iter().filter(|(id, _)| *id == connection);
        for (_, registration) in matching {
            let (flags, subtree) = match registration.filter {
                Filter::V1(mask) => (mask & v1::from_v2(notification), mask & v1::REGISTRY_SUBTREE != 0),
                Filter::V2 { object_type, flags } if object_type == notification.object_type => {
                    ((flags & all_flags(notification)) as u32, flags & super::flags::registry::SUBTREE != 0)
                }
                Filter::V2 { .. } => continue,
            };
            if flags == 0 {
                continue;
            }
            // A registration on the cluster handle covers the whole database.
            let subtree = subtree || registration.subject == Subject::Everything;
            let Some(name) = registration.subject.covers(notification, subtree) else { continue };
            let event = Event {
                key: registration.key,
                object_type: notification.object_type,
                flags: 0,
                object_id: notification.object_id.clone(),
                parent_id: notification.parent_id.clone(),
                name: if self.is_v2 { notification.name.clone() } else { name },
                type_name: notification.type_name.clone(),
                buffer: notification.buffer.to_vec(),
            };
            // Each event has one flag. A resource's terminal-state event follows its state event.
            let set = (0..u32::BITS).map(|bit| flags & 1 << bit).filter(|flag| *flag != 0);
            events.extend(set.map(|flag| Event { flags: u64::from(flag), ..event.clone() }));
        }
        self.push(&mut state, events);
    }

    /// Queues a connection event that the library generates, given by its V1 and V2 flags.
    pub fn announce(&self, connection: usize, v1_flags: u32, v2_flags: u64) {
        let mut state = lock(&self.state);
        let matching = state.registrations.iter().filter(|(id, _)| *id == connection);
        let events = matching.filter_map(|(_, registration)| {
            let flags = match registration.filter {
                Filter::V1(mask) => u64::from(mask & v1_flags),
                Filter::V2 { object_type: object_type::CLUSTER, flags } => flags & v2_flags,
                Filter::V2 { .. } => 0,
            };
            (flags != 0).then(|| registration.local_event(flags, object_type::CLUSTER))
        });
        let events = events.collect();
        self.push(&mut state, events);
    }

    /// Returns the connections whose registrations ask to be notified when this handle is closed.
    fn connections_watching_close(&self, handle: isize) -> Vec<usize> {
        let state = lock(&self.state);
        let matching = state.registrations.iter().filter(|(_, registration)| registration.handle == handle);
        matching.filter(|(_, registration)| registration.close_flag() != 0).map(|(connection, _)| *connection).collect()
    }

    /// Queues the close events for a handle and removes the registrations bound to its object.
    fn closed(&self, handle: isize) {
        let mut state = lock(&self.state);
        let matching = state.registrations.iter().filter(|(_, registration)| registration.handle == handle);
        let events = matching.filter_map(|(_, registration)| {
            let flags = registration.close_flag();
            (flags != 0).then(|| registration.local_event(flags, registration.object_type()))
        });
        let events = events.collect();
        self.push(&mut state, events);
        let is_bound = |registration: &Registration| registration.subject != Subject::Everything;
        state.registrations.retain(|(_, registration)| registration.handle != handle || !is_bound(registration));
    }

    fn push(&self, state: &mut State, events: Vec<Event>) {
        if state.closed || events.is_empty() {
            return;
        }
        if state.queue.is_empty() {
            let _ = rustix::io::write(&self.signal, &1_u64.to_ne_bytes());
        }
        state.queue.extend(events);
        self.not_empty.notify_all();
    }

    /// Waits for the next event and passes it to `consume`. If that fails, the event stays queued.
    pub fn next(&self, timeout_ms: u32, consume: impl FnOnce(&Event) -> Win32Result<()>) -> Win32Result<()> {
        let deadline = timeout(timeout_ms).map(|timeout| Instant::now() + timeout);
        let mut state = lock(&self.state);
        loop {
            if state.closed {
                return Err(Fail(Win32Code::ERROR_INVALID_HANDLE));
            }
            if let Some(event) = state.queue.front() {
                consume(event)?;
                state.queue.pop_front();
                if state.queue.is_empty() {
                    let _ = rustix::io::read(&self.signal, &mut [0; 8]);
                }
                return Ok(());
            }
            state = match deadline.map(|deadline| deadline.saturating_duration_since(Instant::now())) {
                None => self.not_empty.wait(state).unwrap_or_else(PoisonError::into_inner),
                Some(left) if left.is_zero() => return Err(Fail(Win32Code::WAIT_TIMEOUT)),
                Some(left) => self.not_empty.wait_timeout(state, left).unwrap_or_else(PoisonError::into_inner).0,
            };
        }
    }
}

/// Returns the notification's flag, plus TERMINAL_STATE where it applies.
fn all_flags(notification: &Notification) -> u64 {
    let is_state = notification.object_type == object_type::RESOURCE && notification.flag == resource::STATE;
    let state = notification.buffer.first_chunk().map(|bytes| i32::from_le_bytes(*bytes));
    let state = state.filter(|_| is_state).and_then(ResourceState::from_number);
    let terminal = matches!(state, Some(ResourceState::Online | ResourceState::Offline | ResourceState::Failed));
    notification.flag | if terminal { resource::TERMINAL_STATE } else { 0 }
}

/// Reports that the connection was lost.
pub fn connection_lost(port: &Port, connection: usize) {
    port.announce(connection, v1::CLUSTER_STATE, cluster::STATE);
}

/// Reports that the connection is back and that notifications may have been lost.
pub fn reconnected(port: &Port, connection: usize) {
    port.announce(connection, v1::CLUSTER_RECONNECT, cluster::RECONNECT);
    port.announce(connection, 0, cluster::LOST_NOTIFICATIONS);
}

/// Notifies all ports that a handle was closed, after the notifications for earlier changes.
pub fn handle_closed(handle: isize) {
    let ports: Vec<Arc<Port>> = lock(PORTS.get()).iter().filter_map(Weak::upgrade).collect();
    let connections: BTreeSet<usize> = ports.iter().flat_map(|port| port.connections_watching_close(handle)).collect();
    connections.into_iter().for_each(catch_up);
    ports.iter().for_each(|port| port.closed(handle));
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::sys::INFINITE;

    fn notification(object_type: u32, flag: u64, id: &str, name: &str, buffer: &[u8]) -> Notification {
        let (object_id, name, buffer) = (id.into(), name.into(), buffer.to_vec());
        Notification { object_type, flag, object_id, name, buffer: buffer.into(), ..Notification::default() }
    }

    fn port(is_v2: bool, filter: Filter, subject: Subject) -> Arc<Port> {
        let port = Port::new(is_v2).expect("made");
        port.register(1, Registration { handle: 5, key: 42, filter, subject, name: "Shop".into() });
        port
    }

    fn next(port: &Port) -> Option<(usize, u64, String)> {
        let mut found = None;
        let consume = |event: &Event| {
            found = Some((event.key, event.flags, event.name.clone()));
            Ok(())
        };
        let _ = port.next(0, consume);
        found
    }

    #[test]
    fn only_matching_events_are_queued() {
        let filter = Filter::V2 { object_type: object_type::RESOURCE, flags: 4 | 1024 };
        let port = port(true, filter, Subject::Resource("a".into()));
        let online = 2_u32.to_le_bytes();
        port.deliver(1, &notification(object_type::RESOURCE, 4, "b", "Other", &online));
        port.deliver(2, &notification(object_type::RESOURCE, 4, "a", "Another cluster", &online));
        port.deliver(1, &notification(object_type::RESOURCE, 1, "a", "A property", &[]));
        port.deliver(1, &notification(object_type::RESOURCE, 4, "a", "Site", &129_u32.to_le_bytes()));
        port.deliver(1, &notification(object_type::RESOURCE, 4, "a", "Site", &online));
        let expected = [4, 4, 1024].map(|flag| Some((42, flag, "Site".to_owned())));
        assert_eq!([next(&port), next(&port), next(&port)], expected);
        assert_eq!(next(&port), None);
    }

    #[test]
    fn key_paths_are_relative_to_registration() {
        let filter = Filter::V1(v1::REGISTRY_VALUE | v1::REGISTRY_SUBTREE);
        let port = port(false, filter, Subject::Key("Groups\\1".into()));
        for path in ["Groups", "groups\\1", "Groups\\1\\Parameters", "Groups\\12"] {
            port.deliver(1, &notification(object_type::REGISTRY, 8, "Name", path, &[]));
        }
        assert_eq!(next(&port), Some((42, 0x40, String::new())));
        assert_eq!(next(&port), Some((42, 0x40, "Parameters".to_owned())));
        assert_eq!(next(&port), None);
    }

    #[test]
    fn unconsumed_event_stays_queued() {
        let port = port(false, Filter::V1(u32::MAX), Subject::Everything);
        port.announce(1, v1::CLUSTER_RECONNECT, 0);
        let refused = Err(Fail(Win32Code::ERROR_MORE_DATA));
        assert_eq!(port.next(0, |_| refused), refused);
        assert_eq!(next(&port), Some((42, 0x8_0000, "Shop".to_owned())));
        assert_eq!(port.next(0, |_| Ok(())), Err(Fail(Win32Code::WAIT_TIMEOUT)));
    }

    #[test]
    fn closing_port_wakes_waiter() {
        let port = port(false, Filter::V1(u32::MAX), Subject::Everything);
        let waiting = {
            let port = Arc::clone(&port);
            std::thread::spawn(move || port.next(INFINITE, |_| Ok(())))
        };
        port.close();
        assert_eq!(waiting.join().expect("no panic"), Err(Fail(Win32Code::ERROR_INVALID_HANDLE)));
    }

    #[test]
    fn closing_handle_notifies_and_unregisters() {
        let filter = Filter::V1(v1::HANDLE_CLOSE | v1::GROUP_STATE);
        let port = port(false, filter, Subject::Group("a".into()));
        port.closed(4);
        assert_eq!(next(&port), None);
        port.closed(5);
        assert_eq!(next(&port), Some((42, 0x8000_0000, "Shop".to_owned())));
        port.deliver(1, &notification(object_type::GROUP, 8, "a", "Web", &[]));
        assert_eq!(next(&port), None);
    }
}
