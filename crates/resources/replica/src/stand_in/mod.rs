//! Stand-ins for the commands of Pacemaker that promotable agents call. They know only the calling resource.

mod attributes;
mod queries;

use super::{call, connect, own_request, runtime, variable};
use clap::Parser;
use replication::request::Operation;
use serde::de::DeserializeOwned;
use std::io::{ErrorKind, Write};
use std::process::ExitCode;
use std::time::Duration;

/// Long enough for an election.
const TIMEOUT: Duration = Duration::from_secs(15);
/// `stop` is also called after the service has died or lost quorum, and must not wait for it.
const STOP_TIMEOUT: Duration = Duration::from_millis(500);

#[derive(Debug, thiserror::Error)]
enum Error {
    #[error("Quorate does not support this call: {}", .0.to_string().lines().next().unwrap_or_default())]
    Usage(#[from] clap::Error),
    #[error("{0}")]
    Unavailable(String),
    #[error("there is no {0}")]
    NotFound(String),
}

type Result<T> = std::result::Result<T, Error>;

pub(super) fn run(program: &str, arguments: &[String]) -> ExitCode {
    match output(program, arguments).and_then(|lines| print(&lines)) {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("{program}: {error}");
            // Pacemaker's statuses, which some agents compare.
            ExitCode::from(match error {
                Error::Usage(_) => 64,
                Error::Unavailable(_) => 102,
                Error::NotFound(_) => 105,
            })
        }
    }
}

fn print(lines: &[String]) -> Result<()> {
    match lines.iter().try_for_each(|line| writeln!(std::io::stdout(), "{line}")) {
        // Agents pipe the answer into `grep -q`, which may have exited.
        Err(error) if error.kind() != ErrorKind::BrokenPipe => Err(Error::Unavailable(error.to_string())),
        _ => Ok(()),
    }
}

fn output(program: &str, arguments: &[String]) -> Result<Vec<String>> {
    let words = [program].into_iter().chain(arguments.iter().map(String::as_str));
    match program {
        "attrd_updater" => attributes::AttrdUpdater::try_parse_from(words)?.run(),
        "crm_attribute" => attributes::CrmAttribute::try_parse_from(words)?.run(),
        "crm_master" => attributes::CrmAttribute::try_parse_from(words.chain(["--promotion"]))?.run(),
        "crm_mon" => queries::CrmMon::try_parse_from(words)?.run(),
        "crm_node" => queries::CrmNode::try_parse_from(words)?.run(),
        "crm_resource" => queries::CrmResource::try_parse_from(words)?.run(),
        "cibadmin" => Ok(queries::Cibadmin::try_parse_from(words).map(|_| vec!["<cib/>".into()])?),
        _ => Ok(vec!["Pacemaker 2.0.5 (a stand-in of Quorate)".into()]),
    }
}

fn ask<T: DeserializeOwned>(operation: Operation) -> Result<T> {
    let limit = if variable("OCF_RESKEY_CRM_meta_name") == "stop" { STOP_TIMEOUT } else { TIMEOUT };
    let request = async { call(&connect().await, &own_request(operation)).await };
    match runtime().block_on(async { tokio::time::timeout(limit, request).await }) {
        Ok(result) => result.map_err(|refusal| Error::Unavailable(refusal.message)),
        Err(_) => Err(Error::Unavailable("the cluster does not answer".into())),
    }
}

fn instance() -> String {
    variable("OCF_RESOURCE_INSTANCE")
}
