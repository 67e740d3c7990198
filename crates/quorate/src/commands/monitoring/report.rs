//! Implements `quorate report`. A report is needed most when something is broken, so a part that cannot be read is
//! listed in `missing.txt` and does not fail the command.

use crate::args::Cli;
use crate::commands::{Session, dispatch};
use crate::exit_status::Failure;
use crate::outcome::Outcome;
use crate::output::Output;
use crate::render;
use clap::Parser;
use client::{Client, Consistency, ControlResourceRequest, Reply};
use flate2::Compression;
use flate2::write::GzEncoder;
use jiff::Timestamp;
use model::{Win32Code, secret};
use resource_schema::Secrets;
use resource_schema::control_codes::GET_SERVICE_LOG;
use resource_schema::types::generic_application;
use std::path::PathBuf;
use std::time::Duration;

/// The commands whose JSON output is in the archive.
const COMMANDS: [&str; 13] = [
    "status",
    "validate",
    "events --limit 0",
    "history --limit 0",
    "export",
    "cluster show",
    "quorum show",
    "node list",
    "group list",
    "resource list",
    "network interface list",
    "alert log",
    "access list",
];
const LOG_LINES: u32 = 1_000;
const PART_TIMEOUT: Duration = Duration::from_secs(20);

#[derive(Default)]
struct Report {
    files: Vec<(String, String)>,
    missing: Vec<String>,
}

pub(crate) async fn run(session: &Session<'_>, file: Option<PathBuf>, is_private: bool) -> Result<Outcome, Failure> {
    let client = session.client.clone().with_consistency(Consistency::Local);
    let client = if is_private { client } else { client.with_reader_view() };
    let mut report = Report::default();
    for command in COMMANDS {
        let name: Vec<&str> = command.split(' ').take_while(|word| !word.starts_with('-')).collect();
        report.add(format!("{}.json", name.join("-")), output_of(session, &client, command)).await;
    }
    if is_private {
        report.add_logs(&client).await?;
    }
    if let Some(first) = report.missing.first() {
        session.output.warn(&format!("the report lacks {} of its parts, such as {first}", report.missing.len()));
        report.files.push(("missing.txt".into(), report.missing.join("\n") + "\n"));
    }
    let name = format!("quorate-report-{}", Timestamp::now().strftime("%Y%m%d-%H%M%S"));
    let file = file.unwrap_or_else(|| format!("{name}.tar.gz").into());
    let written =
        report.archive(&name, &passwords(&client).await?).and_then(|archive| os::file::save(&file, &archive, 0o600));
    written.map_err(|error| Failure::io("Cannot write the report", &error))?;
    Ok(Outcome::done(Reply::Done, format!("Wrote {}", file.display())))
}

impl Report {
    async fn add_logs(&mut self, client: &Client) -> Result<(), Failure> {
        for node in client.nodes().await? {
            self.add(format!("nodes/{}.log", node.name), service_log(client, &node.name)).await;
        }
        for resource in client.resources().await?.into_iter().filter(|resource| resource.attempt > 0) {
            let name: String =
                resource.name.chars().take(40).map(|c| if c.is_alphanumeric() { c } else { '-' }).collect();
            self.add(format!("resources/{name}.{}.log", resource.id), resource_log(client, &resource.id)).await;
        }
        Ok(())
    }

    async fn add(&mut self, name: String, content: impl Future<Output = Result<String, Failure>>) {
        match tokio::time::timeout(PART_TIMEOUT, content).await {
            Ok(Ok(content)) => self.files.push((name, content)),
            Ok(Err(failure)) => self.missing.push(format!("{name}: {}", failure.refusal.message)),
            Err(_) => self.missing.push(format!("{name}: no answer")),
        }
    }

    fn archive(&self, directory: &str, passwords: &Secrets) -> std::io::Result<Vec<u8>> {
        let mut archive = tar::Builder::new(GzEncoder::new(Vec::new(), Compression::default()));
        for (name, content) in &self.files {
            let (content, mut header) = (secret::mask_embedded(&passwords.redact(content)), tar::Header::new_gnu());
            header.set_size(content.len() as u64);
            header.set_mode(0o600);
            header.set_mtime(Timestamp::now().as_second().unsigned_abs());
            archive.append_data(&mut header, format!("{directory}/{name}"), content.as_bytes())?;
        }
        archive.into_inner()?.finish()
    }
}

/// Returns the variables that look like passwords, which an export has in clear, as they appear in text and in JSON.
async fn passwords(client: &Client) -> Result<Secrets, Failure> {
    let hive = client.configuration().await?;
    let texts = hive.walk().flat_map(|(_, key)| key.values()).flat_map(|(_, value)| value.texts());
    let variables = texts.filter(|text| secret::password_variable(text).is_some());
    let in_json =
        |text: &str| serde_json::Value::from(text).to_string().strip_suffix('"').map(|quoted| quoted[1..].to_owned());
    Ok(Secrets {
        values: variables.flat_map(|text| [Some(text.clone()), in_json(text)]).flatten().collect(),
        ..Secrets::default()
    })
}

async fn output_of(session: &Session<'_>, client: &Client, line: &str) -> Result<String, Failure> {
    let cli = Cli::try_parse_from(["quorate"].into_iter().chain(line.split(' '))).expect("the commands are fixed");
    let session = Session { client: client.clone(), output: &Output::collecting(), global: session.global };
    Ok(Box::pin(dispatch(&session, cli.command)).await?.to_json().unwrap_or_default())
}

async fn service_log(client: &Client, node: &str) -> Result<String, Failure> {
    let (resource_type, node) = (generic_application::TYPE.name.into(), node.into());
    match client
        .control_resource(ControlResourceRequest { resource_type, node, code: GET_SERVICE_LOG, ..Default::default() })
        .await?
    {
        reply if reply.code == 0 => Ok(String::from_utf8_lossy(&reply.output).into_owned()),
        reply => Err(Failure::refused(Win32Code(reply.code), "the node is down")),
    }
}

async fn resource_log(client: &Client, resource: &str) -> Result<String, Failure> {
    let (mut log, mut text) = (client.resource_log(resource, LOG_LINES, false).await?, String::new());
    while let Some(line) = log.next().await? {
        text.extend([render::log_line(&line.into()).as_str(), "\n"]);
    }
    Ok(text)
}
