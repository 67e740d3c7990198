//! Requests that change something: a fresh id for each, kept while it is asked again.

pub(crate) mod outcome;
pub(crate) mod plan;

use crate::Client;
use crate::connection::rpc;
use model::{Guid, Refusal, RequestId, Win32Code};
use outcome::verify_command;
use proto::DecodeError;
use proto::answer::{Reply, answer_from_wire};
use proto::client::supposition::Supposed;
use proto::client::{ExecuteReply, ExecuteRequest};
use proto::command::{Command, command_to_wire, reason_to_wire, request_id_to_wire};
use std::time::{Instant, SystemTime};

impl Client {
    /// Has a command done. [`Reply::Pending`] says that it was accepted and goes on, ERROR_TIMEOUT that it is not known whether it was done;
    /// every other refusal, that it was not.
    pub async fn execute(&self, command: &Command) -> Result<Reply, Refusal> {
        self.execute_as(new_request_id(), command).await
    }

    /// Has a command done under an id of the caller's: asked again with the same id within three minutes, it is answered and not done again.
    pub async fn execute_as(&self, request: RequestId, command: &Command) -> Result<Reply, Refusal> {
        if self.is_planning() {
            return self.suppose(Supposed::Command(command_to_wire(command))).await;
        }
        let first_sent = FirstSent::now();
        let request = ExecuteRequest {
            request_id: request_id_to_wire(request),
            command: Some(command_to_wire(command)),
            reason: reason_to_wire(self.reason.as_ref()),
            asked_ms_ago: 0,
            only_at_event: self.take_only_at_event(),
        };
        if !proto::fits(&request) {
            // The same code as for a registry value that is too large (docs/divergences.md).
            let message = format!("The command is larger than {} bytes", proto::MESSAGE_BYTES_MAX);
            return Err(Refusal::new(Win32Code::ERROR_INVALID_PARAMETER, message));
        }
        let reply = self
            .change(&verify_command(command), |channel| {
                let request = ExecuteRequest { asked_ms_ago: first_sent.elapsed_ms(), ..request.clone() };
                async move { rpc(channel).execute(request).await }
            })
            .await?;
        decode_reply(reply)
    }

    /// For commands that can only be done or refused.
    pub(crate) async fn execute_done(&self, command: Command) -> Result<(), Refusal> {
        self.execute(&command).await.map(|_| ())
    }
}

/// When a request was first made. The cluster does not do one that is asked again after it was forgotten.
pub(crate) struct FirstSent {
    monotonic: Instant,
    /// Goes on while this machine sleeps.
    wall: SystemTime,
}

impl FirstSent {
    pub(crate) fn now() -> FirstSent {
        FirstSent { monotonic: Instant::now(), wall: SystemTime::now() }
    }

    pub(crate) fn elapsed_ms(&self) -> u64 {
        let by_wall = self.wall.elapsed().unwrap_or_default();
        self.monotonic.elapsed().max(by_wall).as_millis() as u64
    }
}

pub(crate) fn decode_reply(reply: ExecuteReply) -> Result<Reply, Refusal> {
    answer_from_wire(reply).map_err(|error| decode_failed(&error))?
}

/// An answer that this client cannot read.
pub(crate) fn decode_failed(error: &DecodeError) -> Refusal {
    let message = format!("The service's answer was not understood ({error})");
    Refusal::new(Win32Code::ERROR_INVALID_DATA, message).next("quorate --version")
}

pub(crate) fn new_request_id() -> RequestId {
    RequestId(u128::from_be_bytes(new_guid().0))
}

/// A random GUID (RFC 9562, version 4).
pub(crate) fn new_guid() -> Guid {
    Guid(uuid::Uuid::new_v4().into_bytes())
}
