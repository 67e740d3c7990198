//! Routes control codes to a library. A running resource is queried in its own process. Types and resources that are
//! not running use a separate process, which opens the resource, makes the call and closes it again, so that it keeps
//! no state of any group.

use super::link::{Channel, into_result};
use super::{AttemptLibrary, LibraryHost, LibraryHosts, NO_GROUP, open_request};
use crate::monitor::reporter::AttemptReporter;
use host_proto::host::{Control, Controlled};
use host_proto::library::{self, Entry, Returned, to_library};
use model::fold::fold_text;
use model::{Guid, ResourceId, Win32Code};
use resource_schema::Start;
use resource_types::context::process::LineReceiver;
use resource_types::{Failure, Reporter};
use std::rc::Rc;
use std::time::Duration;
use tokio::task::spawn_local;
use tokio::time::{sleep, timeout};

/// Time that the separate process stays alive after a call, because control codes often come in bursts.
const IDLE_TIMEOUT: Duration = Duration::from_secs(5);

/// Executes a control code. `opening` describes how to open the resource if it is not running. Codes that the library
/// does not handle get the default handling.
pub(crate) async fn control(
    hosts: &Rc<LibraryHosts>,
    running: Option<&AttemptLibrary>,
    opening: Option<Start>,
    request: Control,
) -> Controlled {
    let Control { call, code, input, room, .. } = request;
    let message = to_library::Message::Control(library::Control { code, input, room });
    let lock = match opening.as_ref().filter(|start| start.resource != ResourceId(Guid::default())) {
        Some(start) => Some(hosts.lock_resource(start.resource).await),
        None => None,
    };
    let returned = match (running.map(AttemptLibrary::channel), opening) {
        (Some(Ok(channel)), _) => {
            drop(lock);
            channel.call(message).await.ok()
        }
        (_, Some(start)) => hosts.call_detached(&start, message).await,
        _ => None,
    };
    let Returned { code, output, size, .. } = returned.unwrap_or_else(not_handled);
    Controlled { call, code, output, size }
}

fn not_handled() -> Returned {
    Returned { code: Win32Code::ERROR_INVALID_FUNCTION.number(), ..Returned::default() }
}

impl LibraryHosts {
    /// Makes the call in the separate process. Returns `None` if the library cannot be used on this node or its process
    /// has crashed.
    async fn call_detached(self: &Rc<Self>, start: &Start, message: to_library::Message) -> Option<Returned> {
        // The key includes the path, because a type that was deleted and recreated may use a different library.
        let host =
            self.acquire_shared((NO_GROUP, format!("{}\0{}", fold_text(&start.type_name), start.implementation)));
        match timeout(start.call_timeout(), host.call_control(self, start, message)).await {
            Ok(Ok(returned)) => {
                let hosts = Rc::clone(self);
                spawn_local(async move {
                    sleep(IDLE_TIMEOUT).await;
                    hosts.release(host, true).await;
                });
                Some(returned)
            }
            Ok(Err(failure)) => {
                self.outbox.log_host(&format!(
                    "a control code for {} gets the default handling: {}",
                    start.type_name, failure.message
                ));
                self.release(host, false).await;
                None
            }
            Err(_) => {
                self.release(host, false).await;
                Some(Returned { code: Win32Code::ERROR_RESOURCE_CALL_TIMED_OUT.number(), ..Returned::default() })
            }
        }
    }

    /// Returns a sink that writes to the resource's log.
    fn log_sink(&self, start: &Start) -> LineReceiver {
        let reporter = AttemptReporter::new(Rc::clone(&self.outbox), start);
        Rc::new(move |stream, line| reporter.log(stream, line))
    }
}

impl LibraryHost {
    async fn call_control(
        &self,
        hosts: &LibraryHosts,
        start: &Start,
        message: to_library::Message,
    ) -> Result<Returned, Failure> {
        let log = hosts.log_sink(start);
        let link = self.link(hosts, start, &log).await?;
        if start.resource == ResourceId(Guid::default()) {
            return match link.library_channel() {
                Some(channel) => channel.call(message).await,
                None => Ok(not_handled()),
            };
        }
        let channel = link.open_next_channel(log);
        let reply = open_and_call(&channel, open_request(start, &hosts.starter.node), message).await;
        // The reply is valid even if closing fails.
        let _ = channel.call_entry_point(Entry::Close).await;
        channel.close();
        reply
    }
}

/// Opens the resource and makes the call. If the library refuses to open it, the control code is reported as not
/// handled.
async fn open_and_call(
    channel: &Channel,
    open: to_library::Message,
    message: to_library::Message,
) -> Result<Returned, Failure> {
    match into_result(channel.call(open).await?) {
        Ok(()) => channel.call(message).await,
        Err(_) => Ok(not_handled()),
    }
}
