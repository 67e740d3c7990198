//! Collects what [`crate::assessment`] judges the cluster by.

use crate::api::views::{self, placement};
use crate::api_handle::ClientApi;
use crate::assessment::problems::{Observed, assess};
use crate::finding::finding;
use crate::router::shutting_down;
use crate::runtime::published_state::PublishedState;
use cluster_state::State;
use model::fold::fold;
use model::{GroupId, GroupState, Refusal, Win32Code};
use proto::client::query_reply::Result as Found;
use proto::client::{AssessmentQuery, Consistency, Finding, Freshness, GroupView, QueryReply, ResourceView, Severity};
use std::sync::Arc;
use std::time::Duration;
use tokio::task::spawn_blocking;
use tokio::time::timeout;

/// Timeout for validation, so that a hung machine does not hold up the rest.
const VALIDATION_TIMEOUT: Duration = Duration::from_secs(2);

pub async fn answer(api: &ClientApi, query: AssessmentQuery, consistency: Consistency) -> Result<QueryReply, Refusal> {
    let (published, freshness) = read(api, consistency).await?;
    let state = published.state.clone();
    // The findings come after the state, so that they cover a node that has just returned.
    let (findings, survey) = if query.brief {
        let groups = Vec::from_iter(query.groups.iter().filter_map(|group| state.find_group(group)));
        let findings = Vec::from_iter(crate::validate::fencing::of_groups(&state, groups.iter().copied()));
        let to_assess = groups.into_iter().filter(|id| stands_out(&state, *id, state.group_state(*id))).collect();
        (findings, Survey { to_assess, ..Survey::default() })
    } else {
        let survey = spawn_blocking(move || Survey::of(&state));
        (Box::pin(recent_findings(api)).await, survey.await.map_err(|_| shutting_down())?)
    };
    let api = api.clone();
    let build = move || {
        let mut assessment = assess(Observed { findings, ..observe(&api, &published, freshness, &survey.to_assess) });
        assessment.groups_online = survey.groups_online;
        assessment.locked_groups = group_views(&published.state, &survey.locked);
        assessment.resources_in_maintenance = survey.in_maintenance;
        super::reply(&published, freshness, Ok(Found::Assessment(assessment)))
    };
    spawn_blocking(build).await.map_err(|_| shutting_down())
}

/// What one pass over all groups finds. Views are built only of those that stand out.
#[derive(Default)]
struct Survey {
    to_assess: Vec<GroupId>,
    locked: Vec<GroupId>,
    groups_online: u32,
    in_maintenance: Vec<ResourceView>,
}

impl Survey {
    fn of(state: &State) -> Survey {
        let (config, mut survey) = (state.config(), Survey::default());
        for group in config.groups.values() {
            let now = state.group_state(group.id);
            survey.groups_online += u32::from(now == GroupState::Online);
            survey.to_assess.extend(stands_out(state, group.id, now).then_some(group.id));
            survey.locked.extend(state.is_locked(group.id).then_some(group.id));
        }
        for groups in [&mut survey.to_assess, &mut survey.locked] {
            groups.sort_by_cached_key(|id| fold(&config.groups[id].name));
        }
        let in_maintenance = config.resources.values().filter(|resource| resource.in_maintenance);
        survey.in_maintenance.extend(in_maintenance.map(|resource| views::resource(state, resource)));
        survey.in_maintenance.sort_by_cached_key(|resource| (fold(&resource.group), fold(&resource.name)));
        survey
    }
}

fn stands_out(state: &State, group: GroupId, now: GroupState) -> bool {
    now == GroupState::Failed || views::is_impaired(state, &state.config().groups[&group])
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

fn observe(api: &ClientApi, published: &PublishedState, freshness: Freshness, groups: &[GroupId]) -> Observed {
    let (state, config, local) = (&published.state, published.state.config(), api.local_info(freshness));
    Observed {
        freshness,
        level: state.version().level,
        nodes: config.nodes.keys().map(|id| views::node(published, *id, &local)).collect(),
        groups: group_views(state, groups),
        rules: config.affinity_rules.values().map(|rule| placement::affinity_rule(state, rule)).collect(),
        faults: state.health_faults(),
        findings: Vec::new(),
    }
}

fn group_views(state: &State, ids: &[GroupId]) -> Vec<GroupView> {
    // Finding the causes takes a pass over all events.
    let causes = std::cell::LazyCell::new(|| state.group_causes(ids.first().copied().filter(|_| ids.len() == 1)));
    ids.iter().map(|id| views::group(state, &state.config().groups[id], &causes)).collect()
}

/// A validation that times out is only a warning: a slow agent or disk is no outage, and a node that hangs is a problem
/// already.
async fn recent_findings(api: &ClientApi) -> Vec<Finding> {
    let text = "problems may be missing here, because validation has timed out";
    let timed_out = |_| vec![finding(Severity::Warning, "", "validation", text, "quorate validate")];
    timeout(VALIDATION_TIMEOUT, api.validate_cached()).await.map_or_else(timed_out, |reply| reply.findings)
}
