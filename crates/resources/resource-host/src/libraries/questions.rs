//! Control codes on their way to a library. While its resource runs it is asked there. For a resource that does not run, and for a type, there is a
//! process that does nothing else: it opens the resource, asks, and closes it again, so nothing of a group is left in it.

use super::link::{Line, check};
use super::{AttemptLibrary, LibraryHost, LibraryHosts, NO_GROUP, opening};
use crate::reporter::AttemptReporter;
use host_proto::host::{Control, Controlled};
use host_proto::library::{self, Entry, Returned, to_library};
use model::fold::fold_text;
use model::{Guid, ResourceId, Win32Code};
use resource_types::process::LineReceiver;
use resource_types::{Failure, Reporter, Start};
use std::rc::Rc;
use std::time::Duration;
use tokio::task::spawn_local;
use tokio::time::{sleep, timeout};

/// How long the process waits for the next question: one is often followed by more.
const IDLE: Duration = Duration::from_secs(5);

/// `opening`: how the library is reached while the resource does not run. What it does not answer is done by default.
pub(crate) async fn control(
    hosts: &Rc<LibraryHosts>,
    running: Option<&AttemptLibrary>,
    opening: Option<Start>,
    asked: Control,
) -> Controlled {
    let Control { call, code, input, room, .. } = asked;
    let message = to_library::Message::Control(library::Control { code, input, room });
    let returned = match (running.map(AttemptLibrary::line), opening) {
        (Some(Ok(line)), _) => line.call(message).await.ok(),
        (_, Some(start)) => hosts.ask_apart(&start, message).await,
        _ => None,
    };
    let Returned { code, output, size, .. } = returned.unwrap_or_else(not_answered);
    Controlled { call, code, output, size }
}

fn not_answered() -> Returned {
    Returned { code: Win32Code::ERROR_INVALID_FUNCTION.number(), ..Returned::default() }
}

impl LibraryHosts {
    /// `None` when the library cannot be used here, or its process has crashed.
    async fn ask_apart(self: &Rc<Self>, start: &Start, message: to_library::Message) -> Option<Returned> {
        // A type that was deleted and created again may have another library.
        let host = self.join_shared((NO_GROUP, format!("{}\0{}", fold_text(&start.type_name), start.implementation)));
        match timeout(start.call_limit(), host.ask(self, start, message)).await {
            Ok(Ok(returned)) => {
                let hosts = Rc::clone(self);
                spawn_local(async move {
                    sleep(IDLE).await;
                    hosts.leave(host, true).await;
                });
                Some(returned)
            }
            Ok(Err(failure)) => {
                self.outbox.say(&format!(
                    "a control code for {} is answered by default: {}",
                    start.type_name, failure.message
                ));
                self.leave(host, false).await;
                None
            }
            Err(_) => {
                self.leave(host, false).await;
                Some(Returned { code: Win32Code::ERROR_RESOURCE_CALL_TIMED_OUT.number(), ..Returned::default() })
            }
        }
    }

    /// Into the log of the resource.
    fn log_of(&self, start: &Start) -> LineReceiver {
        let reporter = AttemptReporter::new(Rc::clone(&self.outbox), start);
        Rc::new(move |stream, line| reporter.log(stream, line))
    }
}

impl LibraryHost {
    async fn ask(
        &self,
        hosts: &LibraryHosts,
        start: &Start,
        message: to_library::Message,
    ) -> Result<Returned, Failure> {
        let log = hosts.log_of(start);
        let link = self.link(hosts, start, &log).await?;
        if start.resource == ResourceId(Guid::default()) {
            return match link.own_line() {
                Some(line) => line.call(message).await,
                None => Ok(not_answered()),
            };
        }
        let line = link.next_line(log);
        let answer = open_and_ask(&line, opening(start, &hosts.starter.node), message).await;
        // An answer counts, whatever comes of this.
        let _ = line.enter(Entry::Close).await;
        line.close();
        answer
    }
}

/// For a resource that the library refuses to open there is no other to ask.
async fn open_and_ask(
    line: &Line,
    opening: to_library::Message,
    message: to_library::Message,
) -> Result<Returned, Failure> {
    match check(line.call(opening).await?) {
        Ok(()) => line.call(message).await,
        Err(_) => Ok(not_answered()),
    }
}
