//! What is asked of the resource host of this node, most of it control codes for libraries, and its answers.

use crate::event::{Event, Events};
use bytes::Bytes;
use host_proto::host::{Control, Controlled, Receive, Start};
use model::Guid;
use proto::client::{ControlResourceReply, ControlResourceRequest};
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use tokio::sync::oneshot;

#[derive(Clone)]
pub struct Controls {
    events: Events,
    waiting: Arc<Mutex<Waiting>>,
}

#[derive(Default)]
struct Waiting {
    last: u64,
    calls: BTreeMap<u64, oneshot::Sender<Controlled>>,
}

impl Controls {
    pub fn new(events: Events) -> Controls {
        Controls { events, waiting: Arc::default() }
    }

    /// No change of it can be half done when a thread panics.
    fn waiting(&self) -> MutexGuard<'_, Waiting> {
        self.waiting.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Asks about a resource, by its id, or without one about a type. `opening` is how the library is reached while it does not run.
    pub async fn ask(&self, asked: &ControlResourceRequest, opening: Option<Start>) -> ControlResourceReply {
        let resource = match asked.resource.parse() {
            Ok(Guid(resource)) => Bytes::copy_from_slice(&resource),
            Err(_) if asked.resource.is_empty() => Bytes::new(),
            Err(_) => return ControlResourceReply::by_default(),
        };
        let (call, answer) = self.call();
        let (code, input, room) = (asked.code, asked.input.clone(), asked.room);
        self.events.send(Event::Control(Control { resource, call, code, input, room, opening }));
        match answer.await {
            Ok(Controlled { code, output, size, .. }) => ControlResourceReply { code, output, size, built_in: false },
            // The host has died, and the resource with it.
            Err(_) => ControlResourceReply::by_default(),
        }
    }

    /// Prepares for what another node hands over. An error says why it cannot come.
    pub async fn receive(&self, start: Start) -> Result<(), String> {
        let (call, answer) = self.call();
        self.events.send(Event::Receive(Receive { call, start: Some(start) }));
        match answer.await {
            Ok(Controlled { code: 0, .. }) => Ok(()),
            Ok(answer) => Err(String::from_utf8_lossy(&answer.output).into_owned()),
            Err(_) => Err("its resource host has died".into()),
        }
    }

    fn call(&self) -> (u64, oneshot::Receiver<Controlled>) {
        let (sender, answer) = oneshot::channel();
        let mut waiting = self.waiting();
        // The caller may have given up.
        waiting.calls.retain(|_, sender| !sender.is_closed());
        waiting.last += 1;
        let call = waiting.last;
        waiting.calls.insert(call, sender);
        (call, answer)
    }

    pub fn take(&self, answer: Controlled) {
        let waiting = self.waiting().calls.remove(&answer.call);
        if let Some(sender) = waiting {
            // The caller may have given up.
            drop(sender.send(answer));
        }
    }

    /// There will be no answers.
    pub fn forget(&self) {
        self.waiting().calls.clear();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(flavor = "current_thread")]
    async fn each_answer_finds_who_asked() {
        let (events, loops) = Events::channel();
        let controls = Controls::new(events);
        let ask = |code| {
            let controls = controls.clone();
            let resource = Guid([7; 16]).to_string();
            tokio::spawn(async move {
                controls.ask(&ControlResourceRequest { resource, code, ..Default::default() }, None).await
            })
        };
        let (one, other, lost) = (ask(10), ask(20), ask(30));
        tokio::task::yield_now().await;
        let asked: Vec<Control> =
            loops.try_iter().map(|event| if let Event::Control(asked) = event { asked } else { panic!() }).collect();
        for asked in asked[..2].iter().rev() {
            assert_eq!(&asked.resource[..], [7; 16]);
            controls.take(Controlled { call: asked.call, code: asked.code + 1, ..Controlled::default() });
        }
        assert_eq!((one.await.unwrap().code, other.await.unwrap().code), (11, 21));
        controls.forget();
        assert_eq!(lost.await.unwrap(), ControlResourceReply::by_default());
        let no_id = ControlResourceRequest { resource: "Web".into(), ..Default::default() };
        assert_eq!(controls.ask(&no_id, None).await, ControlResourceReply::by_default());
    }
}
