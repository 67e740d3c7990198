//! `quorate status` and `quorate node status`.

use super::super::Session;
use crate::exit_status::{Exit, Failure};
use crate::render;
use crate::view::{FindingView, Overview, OverviewView, StatusView};
use client::{Client, Consistency};
use model::{Refusal, Win32Code};
use std::time::Duration;

/// A machine that hangs does not keep the rest from being shown.
const VALIDATION_TIMEOUT: Duration = Duration::from_secs(2);

/// What the service that is asked knows of itself.
pub(crate) async fn node_status(session: &Session<'_>) -> Result<(), Failure> {
    let view = StatusView::from(session.client.status().await?);
    session.output.print_result(&view, |page| render::status_page(page, &view));
    Ok(())
}

pub(crate) async fn cluster_status(session: &Session<'_>, check: bool) -> Result<(), Failure> {
    let (service, overview) = fetch_status(&session.client).await?;
    let view = OverviewView::new(service, overview);
    session.output.print_result(&view, |page| {
        let stale_warning = if view.quorum { String::new() } else { render::no_quorum_line(&view.time) + "\n" };
        stale_warning + &render::overview_page(page, &view)
    });
    check_result(check, view.as_wanted)
}

/// The service that is asked, and the cluster. Without quorum it tells what it knew last.
pub(crate) async fn fetch_status(client: &Client) -> Result<(StatusView, Overview), Refusal> {
    let service = StatusView::from(client.status().await?);
    let overview = match service.leader {
        Some(_) => fetch_overview(client).await,
        None => Err(Refusal::new(Win32Code::ERROR_CLUSTER_NO_QUORUM, "")),
    };
    let overview = match overview {
        Err(refusal) if refusal.code == Win32Code::ERROR_CLUSTER_NO_QUORUM => {
            let known = fetch_overview(&client.clone().with_consistency(Consistency::Local)).await?;
            Overview { quorum: false, ..known }
        }
        response => response?,
    };
    Ok((service, overview))
}

/// What may go wrong soon.
pub(crate) async fn validate(session: &Session<'_>, check: bool) -> Result<(), Failure> {
    let views: Vec<FindingView> = session.client.validate().await?.into_iter().map(FindingView::from).collect();
    session.output.print_result(&views, |page| render::findings_page(page, &views));
    check_result(check, views.iter().all(|finding| finding.severity == "Passed"))
}

/// What `--check` is answered by the exit status; what is wrong has been said.
fn check_result(check: bool, is_healthy: bool) -> Result<(), Failure> {
    if is_healthy || !check {
        return Ok(());
    }
    let found = Failure::refused(Win32Code::ERROR_INVALID_STATE, "Not everything is as wanted");
    Err(Failure { exit: Exit::CheckFailed, ..found })
}

async fn fetch_overview(client: &Client) -> Result<Overview, Refusal> {
    let cluster = client.cluster().await?;
    let faults = client.health_faults().await?.into_iter();
    let found = tokio::time::timeout(VALIDATION_TIMEOUT, client.validate_recently()).await;
    Ok(Overview {
        quorum: cluster.quorum,
        nodes: client.nodes().await?,
        groups: client.groups().await?,
        resources: client.resources().await?,
        rules: client.affinity_rules().await?,
        faults: faults.map(|it| if it.description.is_empty() { it.id } else { it.description }).collect(),
        time: cluster.time.clone(),
        cluster,
        findings: found.ok().and_then(Result::ok).unwrap_or_default(),
    })
}
