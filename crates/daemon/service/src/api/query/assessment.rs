//! Collects what [`crate::assessment`] judges the cluster by.

use crate::api::views::{self, placement};
use crate::api_handle::ClientApi;
use crate::assessment::problems::{Observed, assess};
use crate::finding::finding;
use crate::router::shutting_down;
use crate::runtime::published_state::PublishedState;
use cluster_state::State;
use cluster_state::config::GroupConfig;
use model::fold::fold;
use model::{GroupId, GroupState, Refusal, Win32Code};
use proto::client::query_reply::Result as Found;
use proto::client::{Assessment, AssessmentQuery, Consistency, Finding, Freshness, QueryReply, Severity};
use std::sync::Arc;
use std::time::Duration;
use tokio::task::spawn_blocking;
use tokio::time::timeout;

/// Timeout for validation, so that a hung machine does not hold up the rest.
const VALIDATION_TIMEOUT: Duration = Duration::from_secs(2);

pub async fn answer(api: &ClientApi, query: AssessmentQuery, consistency: Consistency) -> Result<QueryReply, Refusal> {
    let (published, freshness) = read(api, consistency).await?;
    // The findings come after the state, so that they cover a node that has just returned.
    let findings = if query.brief {
        let groups = query.groups.iter().filter_map(|group| published.state.resolve_group(group).ok());
        Vec::from_iter(crate::validate::fencing::of_groups(&published.state, groups))
    } else {
        Box::pin(recent_findings(api)).await
    };
    let api = api.clone();
    let build = move || {
        let mut assessment = assess(Observed { findings, ..observe(&api, &published, freshness, &query) });
        if !query.brief {
            add_summary(&published.state, &mut assessment);
        }
        super::reply(&published, freshness, Ok(Found::Assessment(assessment)))
    };
    spawn_blocking(build).await.map_err(|_| shutting_down())
}

/// Falls back to the applied state if there is no quorum.
async fn read(api: &ClientApi, consistency: Consistency) -> Result<(Arc<PublishedState>, Freshness), Refusal> {
    // The successor in a hand-over needs a moment to find the leader, and an upgrade must raise no false alarm.
    let has_settled =
        |published: &PublishedState, freshness| !published.handing_over || freshness == Freshness::Current;
    let (latest, freshness) = api.await_freshness(Consistency::Local, has_settled).await;
    if consistency == Consistency::Local || freshness == Freshness::NoQuorum {
        return Ok((latest, freshness));
    }
    match api.router.read().await {
        Ok(published) => Ok((Arc::clone(&published), api.freshness(&published, consistency))),
        Err(refusal) if refusal.code == Win32Code::ERROR_CLUSTER_NO_QUORUM => {
            Ok((api.router.latest.get(), Freshness::NoQuorum))
        }
        Err(refusal) => Err(refusal),
    }
}

fn observe(api: &ClientApi, published: &PublishedState, freshness: Freshness, query: &AssessmentQuery) -> Observed {
    let (state, config, local) = (&published.state, published.state.config(), api.local_info(freshness));
    let ids: Vec<GroupId> = match query.brief {
        true => query.groups.iter().filter_map(|group| state.resolve_group(group).ok()).collect(),
        false => ids_by_name(state, |group| views::has_problem(state, group)),
    };
    // Finding the causes takes a pass over all events.
    let causes = std::cell::LazyCell::new(|| state.group_causes(ids.first().copied().filter(|_| ids.len() == 1)));
    Observed {
        freshness,
        level: state.version().level,
        nodes: config.nodes.keys().map(|id| views::node(published, *id, &local)).collect(),
        groups: ids.iter().filter_map(|id| Some(views::group(state, config.groups.get(id)?, &causes))).collect(),
        rules: config.affinity_rules.values().map(|rule| placement::affinity_rule(state, rule)).collect(),
        faults: state.health_faults(),
        findings: Vec::new(),
    }
}

fn add_summary(state: &State, assessment: &mut Assessment) {
    let config = state.config();
    let online = config.groups.keys().filter(|id| state.group_state(**id) == GroupState::Online);
    assessment.groups_online = online.count() as u32;
    let causes = std::cell::LazyCell::new(|| state.group_causes(None));
    let locked = ids_by_name(state, |group| state.is_locked(group.id));
    assessment.locked_groups = locked.iter().map(|id| views::group(state, &config.groups[id], &causes)).collect();
    let in_maintenance = config.resources.values().filter(|resource| resource.in_maintenance);
    assessment.resources_in_maintenance = in_maintenance.map(|resource| views::resource(state, resource)).collect();
    assessment.resources_in_maintenance.sort_by_cached_key(|resource| (fold(&resource.group), fold(&resource.name)));
}

/// Searches in the order of the ids, in which each lookup finds the memory of the one before in the cache.
fn ids_by_name(state: &State, is_wanted: impl Fn(&GroupConfig) -> bool) -> Vec<GroupId> {
    let mut groups = Vec::from_iter(state.config().groups.values().filter(|group| is_wanted(group)));
    groups.sort_by_cached_key(|group| fold(&group.name));
    groups.into_iter().map(|group| group.id).collect()
}

/// A validation that times out is only a warning: a slow agent or disk is no outage, and a node that hangs is a problem
/// already.
async fn recent_findings(api: &ClientApi) -> Vec<Finding> {
    let text = "problems may be missing here, because validation has timed out";
    let timed_out = |_| vec![finding(Severity::Warning, "", "validation", text, "quorate validate")];
    timeout(VALIDATION_TIMEOUT, api.validate_cached()).await.map_or_else(timed_out, |reply| reply.findings)
}
