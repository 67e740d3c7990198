//! The processes that run inside a replicated resource, and their connection to the service.
//!
//! Out of scope: which replica is the primary (`replication`), and the arguments and output of `quorate replica`.

mod postgresql;
mod stand_in;

use client::{Client, Endpoint};
use model::{Refusal, Win32Code};
use replication::request::{Operation, Request};
use resource_schema::ocf::PACEMAKER_COMMANDS;
use resource_schema::types::postgresql::SUPERVISOR_COMMAND;
use resource_types::context::environment::{ATTEMPT, RESOURCE_ID};
use serde::de::DeserializeOwned;
use std::process::ExitCode;
use std::time::Duration;
use tokio::runtime::{Builder, Runtime};

const RETRY_INTERVAL: Duration = Duration::from_millis(50);

/// Runs the process that the arguments name, if it is one of these.
pub fn dispatch() -> Option<ExitCode> {
    let arguments = Vec::from_iter(std::env::args_os().map(|word| word.to_string_lossy().into_owned()));
    let (program, rest) = arguments.split_first()?;
    match program.rsplit('/').next()? {
        name if PACEMAKER_COMMANDS.contains(&name) => Some(stand_in::run(name, rest)),
        _ => (rest == [SUPERVISOR_COMMAND]).then(postgresql::run),
    }
}

/// Sends a request about replicas to the service, and returns its answer.
pub async fn call<T: DeserializeOwned>(client: &Client, request: &Request) -> Result<T, Refusal> {
    let reply = client.replicate(serde_json::json!(request).to_string().into()).await?;
    serde_json::from_slice(&reply).map_err(|error| Refusal::new(Win32Code::ERROR_INVALID_DATA, error.to_string()))
}

/// Returns a request on behalf of the attempt to which this process belongs.
fn own_request(operation: Operation) -> Request {
    Request { resource: variable(RESOURCE_ID), attempt: variable(ATTEMPT).parse().unwrap_or_default(), operation }
}

/// Keeps trying, because the service may be in the middle of an upgrade.
async fn connect() -> Client {
    loop {
        match Client::connect(&Endpoint::unix(variable("QUORATE_SOCKET"))).await {
            Ok(client) => return client,
            Err(_) => tokio::time::sleep(RETRY_INTERVAL).await,
        }
    }
}

fn variable(name: &str) -> String {
    std::env::var(name).unwrap_or_default()
}

fn runtime() -> Runtime {
    Builder::new_current_thread().enable_all().build().expect("a new process has the descriptors for a runtime")
}
