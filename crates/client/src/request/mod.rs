//! Executes commands. Each gets a fresh request id that is reused for retries, so that the cluster executes it at most
//! once.

pub(crate) mod action;
pub(crate) mod builder;
pub(crate) mod outcome;
pub(crate) mod plan;
mod transaction;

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
    /// Executes a command. [`Reply::Pending`] means that it was accepted and is still in progress. ERROR_TIMEOUT means
    /// that the outcome is unknown; any other refusal means that the command was not executed.
    pub(crate) async fn execute(&self, command: &Command) -> Result<Reply, Refusal> {
        self.execute_as(self.next_request_id(), command).await
    }

    /// Executes a command under a request id chosen by the caller. If the same id is sent again within three minutes,
    /// the cluster replies without executing the command again.
    pub(crate) async fn execute_as(&self, request: RequestId, command: &Command) -> Result<Reply, Refusal> {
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
            // The same code as for an oversized registry value (docs/c-differences.md).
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

    /// Executes a command that either completes or is refused, and discards the reply.
    pub(crate) async fn execute_done(&self, command: Command) -> Result<(), Refusal> {
        self.execute(&command).await.map(|_| ())
    }
}

/// Time at which a request was first sent. The cluster refuses a retry that is too old for it to detect as a duplicate.
pub(crate) struct FirstSent {
    monotonic: Instant,
    /// Keeps advancing while this machine is suspended.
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

/// Returns the error for a response that this client cannot decode.
pub(crate) fn decode_failed(error: &DecodeError) -> Refusal {
    let message = format!("The service's answer was not understood ({error})");
    Refusal::new(Win32Code::ERROR_INVALID_DATA, message).next("quorate --version")
}

/// Returns a random id that starts with the time, like a UUID of version 7. The cluster keeps recent ids in
/// copy-on-write trees, where neighbouring ids share the nodes that have to be copied.
pub(crate) fn new_request_id() -> RequestId {
    const RANDOM_BITS: u32 = 80;
    let now_ms = SystemTime::UNIX_EPOCH.elapsed().unwrap_or_default().as_millis();
    RequestId(now_ms << RANDOM_BITS | u128::from_be_bytes(new_guid().0) & ((1 << RANDOM_BITS) - 1))
}

/// Returns a random GUID (RFC 9562, version 4).
pub(crate) fn new_guid() -> Guid {
    Guid(uuid::Uuid::new_v4().into_bytes())
}
