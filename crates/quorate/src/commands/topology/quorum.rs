//! Implements `quorate quorum`.

use super::super::Session;
use crate::args::topology::quorum::{QuorumCommand as Arguments, Witness};
use crate::commands::monitoring::status::recent_findings;
use crate::commands::storage::disk;
use crate::exit_status::Failure;
use crate::input::cloud_witness::parse_cloud_witness;
use crate::outcome::Outcome;
use crate::output::Output;
use crate::render;
use crate::view::{DoneView, QuorumView};
use client::{DiskPurpose, Reply, Severity};
use jiff::Timestamp;
use model::Win32Code;
use std::path::Path;
use std::time::Duration;
use tokio::time::{Instant, sleep};

/// How long to wait for warnings to clear. A node that has just joined gets the key for the cloud credentials a moment
/// later.
const SECRET_TIMEOUT: Duration = Duration::from_secs(3);
const POLL_INTERVAL: Duration = Duration::from_millis(200);

pub(crate) async fn run(session: &Session<'_>, command: Arguments) -> Result<Outcome, Failure> {
    let client = &session.client;
    match command {
        Arguments::Force { .. } | Arguments::Prevent { .. } => unreachable!("it needs no cluster"),
        Arguments::Show => {
            let cluster = client.cluster().await?;
            let mut view = QuorumView::new(&cluster, cluster.quorum, &client.nodes().await?);
            if view.quorum && view.witness.is_some() && view.losses_left == 1 {
                view = view.with_findings(&recent_findings(client).await);
            }
            Ok(Outcome::page(view, render::quorum_page))
        }
        Arguments::Set(Witness { file_share: Some(directory), .. }) => {
            client.set_file_share_witness(&directory, session.global.timeout).await?;
            Ok(report_witness(session, &directory).await)
        }
        Arguments::Set(Witness { cloud: Some(url), endpoint, .. }) => {
            let found =
                parse_cloud_witness(&url, endpoint.as_deref(), |name| session.global.environment_variable(name));
            let (location, secret) =
                found.map_err(|error| Failure::usage(error.to_string()).next("quorate quorum set --help"))?;
            client.set_cloud_witness(&location, secret, session.global.timeout).await?;
            Ok(report_witness(session, &url).await)
        }
        Arguments::Set(Witness { disk: Some(disk), .. }) => {
            let set = async |disk: &str| {
                client.set_disk_witness(disk, session.global.timeout).await.map(|()| disk.to_owned())
            };
            let disk = disk::with_online_disk(session, &disk, DiskPurpose::Witness, set).await?;
            Ok(report_witness(session, &disk).await)
        }
        Arguments::Set(_) => {
            client.remove_witness(session.global.timeout).await?;
            Ok(Outcome::done(Reply::Done, "Only the nodes vote"))
        }
    }
}

async fn report_witness(session: &Session<'_>, location: &str) -> Outcome {
    if !session.describe_if_planning(format!("{location} becomes the witness, if the nodes can use it.")) {
        print_validation_warnings(session, "witness").await;
    }
    Outcome::done(Reply::Done, format!("{location} is the witness"))
}

/// Prints warnings from the validation check `check` after a setting has changed. A node that cannot reach the new
/// target is not an error.
pub(crate) async fn print_validation_warnings(session: &Session<'_>, check: &str) {
    let deadline = Instant::now() + SECRET_TIMEOUT;
    loop {
        let mut findings = match session.client.validate().await {
            Ok(findings) => findings,
            Err(refusal) => {
                let why = refusal.message.trim_end_matches('.');
                return session.output.warn(&format!("The {check} was not checked: {why}; run `quorate validate`"));
            }
        };
        findings.retain(|it| it.check == check && it.severity() != Severity::Passed);
        if findings.is_empty() || Instant::now() >= deadline {
            for found in findings {
                session.output.warn(&format!("{}: {}", found.node, found.text));
            }
            return;
        }
        sleep(POLL_INTERVAL).await;
    }
}

pub(crate) fn prevent(output: &Output, settings: &Path) -> Result<(), Failure> {
    let node = service::prevent_quorum(settings)?;
    let message = format!("From the next start of its service, {node} counts for no majority until it has caught up");
    let view = DoneView::new(Win32Code::ERROR_SUCCESS, message);
    output.print_result(&view, |_| view.message.clone());
    Ok(())
}

pub(crate) fn force(output: &Output, others_are_off: bool, settings: &Path) -> Result<(), Failure> {
    if !others_are_off {
        let message = "This node would continue alone: changes that only the other nodes have would be lost, and whatever they are still running would run twice";
        return Err(Failure::usage(message).next("quorate quorum force --others-are-off"));
    }
    let forced = service::force_quorum(settings)?;
    let time = Timestamp::from_millisecond(forced.last_change.0 as i64).unwrap_or_default();
    let service::ForcedNode { node, cluster, others, old_log, skipped, .. } = forced;
    for (index, error) in skipped {
        output.warn(&format!("Entry {index} of the log was skipped, because it runs into a bug in Quorate ({error})"));
    }
    let mut message = format!(
        "Node {node} is now the only node of cluster {cluster}, with its data as of {}; its previous log is in {}. Start it with: systemctl start quorate",
        time.strftime("%Y-%m-%d %H:%M:%S UTC"),
        old_log.display()
    );
    if !others.is_empty() {
        message += &format!(
            ". Then add each of the other nodes ({}) again: on that node, run `quorate node reset --force`, start \
             its service and run `quorate node join-code`; on this node, run `quorate node evict NODE`, then \
             `quorate node add NODE --address ADDRESS --code CODE`",
            others.join(", ")
        );
    }
    let view = DoneView::new(Win32Code::ERROR_SUCCESS, message);
    output.print_result(&view, |_| view.message.clone());
    Ok(())
}

/// Tells the administrator who has just made a pair without a witness what it survives.
pub(super) async fn advise_pair(session: &Session<'_>) {
    const POLLS: u32 = 20;
    for poll in 1..=POLLS {
        let (Ok(cluster), Ok(nodes)) = (session.client.cluster().await, session.client.nodes().await) else { return };
        let votes = QuorumView::new(&cluster, true, &nodes);
        if nodes.len() != 2 || votes.witness.is_some() {
            return;
        }
        // The second vote is given a moment after that of the new node.
        if let Some(advice) = votes.pair_advice().filter(|_| votes.second_vote.is_some() || poll == POLLS) {
            return session.output.note(&advice);
        }
        sleep(POLL_INTERVAL).await;
    }
}
