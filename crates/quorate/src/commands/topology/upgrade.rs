//! Implements `quorate cluster upgrade`.

use crate::commands::Session;
use crate::exit_status::Failure;
use crate::outcome::Outcome;
use crate::view::{ClusterView, UpgradePlanView};
use crate::{render, shell};
use api::keys::MAINTENANCE_MODE;
use client::{Client, Object, PropertyScope};
use model::Refusal;
use model::flags::DrainFlags;
use model::level::RESOURCE_HOST_CHECK;

/// Lists what is left of an upgrade. Most of that happens outside the cluster's state, so it is no dry run.
pub(crate) async fn plan(client: &Client) -> Result<Outcome, Failure> {
    let cluster = client.cluster().await?;
    if let Some(view) = UpgradePlanView::with_downtime(&cluster) {
        return Ok(Outcome::new(view, |view, _| render::upgrade_plan(view)));
    }
    let (nodes, findings) = (client.nodes().await?, client.validate().await?);
    // A dry run needs only read access.
    let obstacle = client.clone().planning().check_upgrade().await.err();
    let mut view = UpgradePlanView::new(&cluster, &nodes, &findings, obstacle.as_ref());
    let (drained, groups) = (view.drained_nodes(), client.groups().await?);
    for node in &drained {
        view.warnings.extend(
            drain_warning(client, node)
                .await
                .unwrap_or_else(|refusal| Some(format!("the drain of {node} would fail now: {}", refusal.message))),
        );
    }
    let properties = client.properties(Object::Cluster, PropertyScope::Common).await?;
    let all_in_maintenance = properties.iter().any(|it| it.name == MAINTENANCE_MODE && it.value != it.default_value);
    let moved = Vec::from_iter(groups.iter().filter(|group| drained.contains(&group.owner)));
    let in_maintenance = moved.iter().filter(|group| group.maintenance);
    let mut ends = Vec::from_iter(in_maintenance.map(|it| shell::quorate(&["group", "maintenance", &it.name, "off"])));
    ends.extend((all_in_maintenance && !moved.is_empty()).then(|| "quorate cluster maintenance off".into()));
    view.begin_with_end_of_maintenance(ends);
    Ok(Outcome::new(view, |view, _| render::upgrade_plan(view)))
}

/// Names the groups that would not run elsewhere while the node restarts.
async fn drain_warning(client: &Client, node: &str) -> Result<Option<String>, Refusal> {
    let dry_run = client.clone().planning();
    dry_run.drain_node(node, None, DrainFlags::NONE).await?;
    let is_running = |state: &str| state.ends_with("Online");
    let stopped = dry_run
        .plan()
        .await?
        .groups
        .into_iter()
        .filter(|it| is_running(&it.state_before) && !is_running(&it.state_after));
    let staying = dry_run.groups().await?.into_iter().filter(|it| it.owner == node && is_running(&it.state));
    let names = Vec::from_iter(stopped.map(|it| it.name).chain(staying.map(|it| it.name)));
    Ok((!names.is_empty()).then(|| format!("the restart of {node} interrupts {}", names.join(", "))))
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
    for warning in UpgradePlanView::incompatibilities(&findings) {
        session.output.warn(&warning);
    }
}
