//! Implements `quorate cluster upgrade`.

use crate::commands::Session;
use crate::exit_status::Failure;
use crate::outcome::Outcome;
use crate::render;
use crate::view::{ClusterView, UpgradePlanView};
use client::Client;
use model::level::{COMPATIBILITY_CHECK, RESOURCE_HOST_CHECK};

/// Lists what is left of an upgrade. Most of that happens outside the cluster's state, so it is no dry run.
pub(crate) async fn plan(client: &Client) -> Result<Outcome, Failure> {
    let (cluster, nodes, findings) = (client.cluster().await?, client.nodes().await?, client.validate().await?);
    let obstacle = client.clone().planning().check_upgrade().await.err();
    let view = UpgradePlanView::new(&cluster, &nodes, &findings, obstacle.as_ref());
    Ok(Outcome::new(view, |view, _| render::upgrade_plan(view)))
}

pub(super) async fn run(session: &Session<'_>, check: bool, clear: bool) -> Result<Outcome, Failure> {
    let before = session.client.cluster().await?;
    if !clear {
        warn_of_incompatibilities(session).await;
    }
    match (clear, check) {
        (true, _) => session.client.clear_upgrade().await?,
        (false, true) => session.client.check_upgrade().await?,
        (false, false) => session.client.perform_upgrade().await?,
    }
    let mut view = ClusterView::from(session.client.cluster().await?);
    if view.upgrade_in_progress && !check {
        // The state has been read back at the new level, so the upgrade is complete.
        session.client.clear_upgrade().await?;
        view = ClusterView::from(session.client.cluster().await?);
    }
    let (level, target) = (view.functional_level, view.upgrade_target);
    if level != before.functional_level {
        super::quorum::print_validation_warnings(session, RESOURCE_HOST_CHECK).await;
    }
    Ok(Outcome::new(view, move |_, _| match target {
        Some(target) if check && target != level => {
            format!("The cluster can be upgraded from functional level {level} to {target}")
        }
        _ if level != before.functional_level => format!("The cluster now runs at functional level {level}"),
        _ => format!("The cluster runs at functional level {level}, the highest that its nodes support"),
    }))
}

async fn warn_of_incompatibilities(session: &Session<'_>) {
    let findings = session.client.validate().await.unwrap_or_else(|refusal| {
        session.output.warn(&format!("What the upgrade changes was not checked: {}", refusal.message));
        Vec::new()
    });
    for found in findings.iter().filter(|found| found.check == COMPATIBILITY_CHECK) {
        let node = if found.node.is_empty() { String::new() } else { format!("{}: ", found.node) };
        session.output.warn(&format!("{node}{}", found.text));
    }
}
