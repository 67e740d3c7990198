//! Implements `quorate status`, `quorate node status` and `quorate validate`.

use super::super::Session;
use crate::exit_status::{Exit, Failure};
use crate::outcome::Outcome;
use crate::render;
use crate::view::{FindingView, Overview, OverviewView, StatusView};
use client::{Client, Consistency, Finding};
use model::watchdog::HYPERVISOR_CHECK;
use model::{Refusal, Win32Code};
use std::time::Duration;

/// Timeout for validation findings that are only advice, so that a hung machine does not block a command.
pub(crate) const VALIDATION_TIMEOUT: Duration = Duration::from_secs(2);

/// Prints the connected service's local status.
pub(crate) async fn node_status(session: &Session<'_>) -> Result<Outcome, Failure> {
    Ok(Outcome::page(session.client.status().await?, render::status_page))
}

pub(crate) async fn cluster_status(session: &Session<'_>, check: bool) -> Result<Outcome, Failure> {
    let (service, overview) = fetch_status(&session.client).await?;
    let view = OverviewView::new(service, overview);
    let failed_check = failed_check(check, view.as_wanted);
    let mut outcome = Outcome::new(view, |view, page| {
        let stale_warning = if view.quorum { String::new() } else { render::no_quorum_line(&view.time) + "\n" };
        stale_warning + &render::overview_page(page, view)
    });
    outcome.failed_check = failed_check;
    Ok(outcome)
}

/// Fetches the status of the connected service and the cluster overview. Without quorum, returns the node's last known
/// state.
pub(crate) async fn fetch_status(client: &Client) -> Result<(StatusView, Overview), Refusal> {
    let assessment = client.assessment().await?;
    // The node's state is at least as new as the assessment by now.
    let client = client.clone().with_consistency(Consistency::Local);
    let (cluster, nodes, replicas, status) =
        tokio::try_join!(client.cluster(), client.nodes(), client.replicas(), client.status())?;
    Ok((status.into(), Overview { assessment, cluster, nodes, replicas }))
}

/// Prints the problems that may soon cause an outage.
pub(crate) async fn validate(session: &Session<'_>, check: bool) -> Result<Outcome, Failure> {
    let views: Vec<FindingView> = session.client.validate().await?.into_iter().map(FindingView::from).collect();
    // Nothing repairs the fact that a node is a virtual machine, so it must not fail a monitoring check for good.
    let is_healthy = views.iter().all(|finding| finding.severity == "Passed" || finding.check == HYPERVISOR_CHECK);
    let mut outcome = Outcome::list(views, render::findings_page);
    outcome.failed_check = failed_check(check, is_healthy);
    Ok(outcome)
}

/// Converts the result of `--check` to an exit status.
fn failed_check(check: bool, is_healthy: bool) -> Option<Failure> {
    let found = Failure::refused(Win32Code::ERROR_INVALID_STATE, "Not everything is running as expected");
    (check && !is_healthy).then_some(Failure { exit: Exit::CheckFailed, ..found })
}

/// Returns no findings if validation fails or is slow.
pub(crate) async fn recent_findings(client: &Client) -> Vec<Finding> {
    let findings = tokio::time::timeout(VALIDATION_TIMEOUT, client.validate_recently()).await;
    findings.ok().and_then(Result::ok).unwrap_or_default()
}
