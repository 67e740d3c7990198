//! Requests to this node's resource host (mostly control codes for resource libraries), matched to their responses by
//! call number.

use crate::runtime::event::{Event, EventSender};
use bytes::Bytes;
use host_proto::host::{Control, Controlled, Receive, Start};
use model::Guid;
use proto::client::{ControlResourceReply, ControlResourceRequest};
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use tokio::sync::oneshot;

/// Why the host cannot receive a live migration.
#[derive(Debug, thiserror::Error)]
pub enum ReceiveError {
    #[error("{reason}")]
    Refused { reason: String },
    #[error("its resource host has died")]
    HostDied(#[source] oneshot::error::RecvError),
}

#[derive(Clone)]
pub struct HostControls {
    events: EventSender,
    pending: Arc<Mutex<PendingCalls>>,
}

#[derive(Default)]
struct PendingCalls {
    last_call: u64,
    calls: BTreeMap<u64, oneshot::Sender<Controlled>>,
}

impl HostControls {
    pub fn new(events: EventSender) -> HostControls {
        HostControls { events, pending: Arc::default() }
    }

    /// Ignores poisoning: a panic cannot leave an update half done.
    fn pending(&self) -> MutexGuard<'_, PendingCalls> {
        self.pending.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Sends a control code to a resource, or to a type if the request has no resource id. `opening` lets the host
    /// reach the library while the resource is not running.
    pub async fn control(&self, request: &ControlResourceRequest, opening: Option<Start>) -> ControlResourceReply {
        let resource = match request.resource.parse() {
            Ok(Guid(resource)) => Bytes::copy_from_slice(&resource),
            Err(_) if request.resource.is_empty() => Bytes::new(),
            Err(_) => return ControlResourceReply::by_default(),
        };
        let (call, response) = self.register_call();
        let (code, input, capacity) = (request.code, request.input.clone(), request.room);
        // The event loop adds the timeouts.
        let control = Control { resource, call, code, input, room: capacity, opening, timeouts: None };
        self.events.send(Event::Control(control));
        match response.await {
            Ok(Controlled { code, output, size, .. }) => ControlResourceReply { code, output, size, built_in: false },
            // The host died, and the resource with it.
            Err(_) => ControlResourceReply::by_default(),
        }
    }

    /// Asks the host to prepare for an incoming live migration.
    pub async fn prepare_receive(&self, start: Start) -> Result<(), ReceiveError> {
        let (call, response) = self.register_call();
        self.events.send(Event::Receive(Receive { call, start: Some(start) }));
        match response.await {
            Ok(Controlled { code: 0, .. }) => Ok(()),
            Ok(response) => {
                Err(ReceiveError::Refused { reason: String::from_utf8_lossy(&response.output).into_owned() })
            }
            Err(error) => Err(ReceiveError::HostDied(error)),
        }
    }

    fn register_call(&self) -> (u64, oneshot::Receiver<Controlled>) {
        let (sender, response) = oneshot::channel();
        let mut pending = self.pending();
        // Drop calls whose caller has given up.
        pending.calls.retain(|_, sender| !sender.is_closed());
        pending.last_call += 1;
        let number = pending.last_call;
        pending.calls.insert(number, sender);
        (number, response)
    }

    pub fn complete(&self, response: Controlled) {
        let pending = self.pending().calls.remove(&response.call);
        if let Some(sender) = pending {
            // The caller may have given up.
            drop(sender.send(response));
        }
    }

    /// Fails all pending calls, because no response will come.
    pub fn cancel_all(&self) {
        self.pending().calls.clear();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(flavor = "current_thread")]
    async fn responses_reach_their_callers() {
        let (events, inbox) = EventSender::channel();
        let controls = HostControls::new(events);
        let control = |code| {
            let controls = controls.clone();
            let resource = Guid([7; 16]).to_string();
            tokio::spawn(async move {
                controls.control(&ControlResourceRequest { resource, code, ..Default::default() }, None).await
            })
        };
        let (one, other, lost) = (control(10), control(20), control(30));
        tokio::task::yield_now().await;
        let request: Vec<Control> = inbox
            .try_iter()
            .map(|event| if let Event::Control(request) = event { request } else { panic!() })
            .collect();
        for request in request[..2].iter().rev() {
            assert_eq!(&request.resource[..], [7; 16]);
            controls.complete(Controlled { call: request.call, code: request.code + 1, ..Controlled::default() });
        }
        assert_eq!((one.await.unwrap().code, other.await.unwrap().code), (11, 21));
        controls.cancel_all();
        assert_eq!(lost.await.unwrap(), ControlResourceReply::by_default());
        let no_id = ControlResourceRequest { resource: "Web".into(), ..Default::default() };
        assert_eq!(controls.control(&no_id, None).await, ControlResourceReply::by_default());
    }
}
