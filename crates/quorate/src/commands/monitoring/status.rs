//! Implements `quorate status`, `quorate node status` and `quorate validate`.

use super::super::Session;
use crate::exit_status::{Exit, Failure};
use crate::outcome::Outcome;
use crate::render;
use crate::view::{FindingView, Overview, OverviewView, StatusView, lease_outage};
use client::{Client, Consistency, Finding, NodeView, Severity};
use model::watchdog::HYPERVISOR_CHECK;
use model::{NodeState, Refusal, Win32Code};
use std::time::Duration;
use tokio::time::{Instant, sleep};

/// Timeout for the validation findings, so that a hung machine does not block the rest of the status.
pub(crate) const VALIDATION_TIMEOUT: Duration = Duration::from_secs(2);
/// Longest wait for a leader during a hand-over. The cluster may really have lost its quorum.
const HAND_OVER_TIMEOUT: Duration = Duration::from_secs(3);
const HAND_OVER_POLL_INTERVAL: Duration = Duration::from_millis(20);

/// Prints the connected service's local status.
pub(crate) async fn node_status(session: &Session<'_>) -> Result<Outcome, Failure> {
    let view = StatusView::from(session.client.status().await?);
    Ok(Outcome::new(view, |view, page| render::status_page(page, view)))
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
    let service = fetch_service_status(client).await?;
    let overview = match service.leader {
        Some(_) => fetch_overview(client).await,
        None => Err(Refusal::new(Win32Code::ERROR_CLUSTER_NO_QUORUM, "")),
    };
    let mut overview = match overview {
        Err(refusal) if refusal.code == Win32Code::ERROR_CLUSTER_NO_QUORUM => {
            let known = fetch_overview(&client.clone().with_consistency(Consistency::Local)).await?;
            Overview { quorum: false, ..known }
        }
        response => response?,
    };
    if !overview.quorum {
        overview.nodes.iter_mut().for_each(crate::view::forget_stale_state);
    } else if let Some(node) = overview.nodes.iter_mut().find(|node| is_predecessor(node, &service)) {
        node.state = NodeState::Joining.name().into();
    }
    Ok((service, overview))
}

/// Gives the successor in a hand-over time to find the leader, so that an upgrade raises no false alarm.
pub(super) async fn fetch_service_status(client: &Client) -> Result<StatusView, Refusal> {
    let deadline = Instant::now() + HAND_OVER_TIMEOUT;
    loop {
        let status = client.status().await?;
        let is_connecting = status.handing_over && (status.leader.is_empty() || !status.member);
        if !is_connecting || Instant::now() >= deadline {
            return Ok(status.into());
        }
        sleep(HAND_OVER_POLL_INTERVAL).await;
    }
}

/// Returns whether `node` still describes an earlier run of the service. After a power loss, that run and its groups
/// count as up until its lease has expired.
fn is_predecessor(node: &NodeView, service: &StatusView) -> bool {
    node.id == service.node_id && !node.incarnation.is_empty() && node.incarnation != service.incarnation
}

/// Why groups may not run although the recorded states say so.
pub(crate) enum StaleState {
    /// The states may date from before a power loss of the named node.
    Joining(String),
    /// The named node, which is the connected one, counts as up without a lease. The others may have none either.
    NoLease(String),
    /// The description of the health fault that no node gets a lease.
    LeaseOutage(String),
}

impl StaleState {
    /// Call it before reading the states.
    pub(crate) async fn fetch(client: &Client) -> Result<Option<StaleState>, Refusal> {
        if let Some(description) = lease_outage(&client.cluster().await?) {
            return Ok(Some(StaleState::LeaseOutage(description.to_owned())));
        }
        let service = StatusView::from(client.status().await?);
        if service.member {
            return Ok(service.lease_remaining_ms.is_none().then_some(StaleState::NoLease(service.node_name)));
        }
        let is_stale = client.nodes().await?.iter().any(|node| is_predecessor(node, &service));
        Ok(is_stale.then_some(StaleState::Joining(service.node_name)))
    }

    pub(crate) fn reason(self) -> String {
        match self {
            StaleState::Joining(node) => format!("node {node} is Joining"),
            StaleState::NoLease(node) => format!("node {node} has no lease"),
            StaleState::LeaseOutage(description) => description,
        }
    }
}

/// Prints the problems that may soon cause an outage.
pub(crate) async fn validate(session: &Session<'_>, check: bool) -> Result<Outcome, Failure> {
    let views: Vec<FindingView> = session.client.validate().await?.into_iter().map(FindingView::from).collect();
    // Nothing repairs the fact that a node is a virtual machine, so it must not fail a monitoring check for good.
    let is_healthy = views.iter().all(|finding| finding.severity == "Passed" || finding.check == HYPERVISOR_CHECK);
    let mut outcome = Outcome::new(views, |views, page| render::findings_page(page, views));
    outcome.failed_check = failed_check(check, is_healthy);
    Ok(outcome)
}

/// Converts the result of `--check` to an exit status.
fn failed_check(check: bool, is_healthy: bool) -> Option<Failure> {
    let found = Failure::refused(Win32Code::ERROR_INVALID_STATE, "Not everything is running as expected");
    (check && !is_healthy).then_some(Failure { exit: Exit::CheckFailed, ..found })
}

async fn fetch_overview(client: &Client) -> Result<Overview, Refusal> {
    let cluster = client.cluster().await?;
    Ok(Overview {
        quorum: cluster.quorum,
        nodes: client.nodes().await?,
        groups: client.groups().await?,
        resources: client.resources().await?,
        rules: client.affinity_rules().await?,
        replicas: if cluster.functional_level >= model::Version::THIRD.level.into() {
            client.replicas().await?
        } else {
            Vec::new()
        },
        time: cluster.time.clone(),
        cluster,
        // The findings come last, so that they cover a node that has just returned.
        findings: recent_findings(client).await,
    })
}

pub(crate) async fn recent_findings(client: &Client) -> Vec<Finding> {
    findings_or_warning(tokio::time::timeout(VALIDATION_TIMEOUT, client.validate_recently()).await.ok())
}

/// Turns a validation that has failed, or timed out (`None`), into a finding of its own. It does not fail
/// `--check`: a slow agent or disk is no outage, and a node that hangs is a problem already.
fn findings_or_warning(result: Option<Result<Vec<Finding>, Refusal>>) -> Vec<Finding> {
    let why = match &result {
        Some(Ok(findings)) => return findings.clone(),
        Some(Err(refusal)) => refusal.message.trim_end_matches('.'),
        None => "it has timed out",
    };
    vec![Finding {
        node: String::new(),
        check: "validation".into(),
        severity: Severity::Warning.into(),
        text: format!("problems may be missing here, because validation has failed: {why}"),
        next: "quorate validate".into(),
    }]
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn failed_validation_is_shown() {
        assert_eq!(findings_or_warning(Some(Ok(Vec::new()))), []);
        for result in [None, Some(Err(Refusal::new(Win32Code::ERROR_TIMEOUT, "No answer")))] {
            assert!(findings_or_warning(result).iter().any(crate::view::is_additional_finding));
        }
    }
}
