//! What would happen if, for those who ask before they do it, and what is done only as it was planned.

use super::agent_parameters::check_changes;
use super::{ClientApi, not_understood, query, read_command, views};
use crate::clock::wall_time;
use crate::foresight::noticed_ms;
use crate::published::Published;
use cluster_state::State;
use cluster_state::command::{Command, LogCommand};
use cluster_state::foresight::{Foresight, GroupChange, Loss, ResourceChange, Step};
use cluster_state::outcome::Reply;
use model::{GroupState, NodeId, Refusal, Request, ResourceState};
use proto::client as wire;
use std::collections::BTreeSet;
use std::sync::Arc;
use wire::query_reply::Result as Found;
use wire::query_request::Query;
use wire::supposition::Supposed;

impl ClientApi {
    /// What a query is answered from: the present state, or what would become of it.
    pub(super) async fn asked_state(&self, request: &wire::QueryRequest) -> Result<Arc<Published>, Refusal> {
        let published = self.published(request.consistency).await?;
        if request.supposed.is_empty() || is_plan(request) {
            return Ok(published);
        }
        let state = self.foresee(&published, request.supposed.clone()).await?.state;
        Ok(Arc::new(Published { state, ..(*published).clone() }))
    }

    /// An answer that takes more than a look at the state; `None` for every other query.
    pub(super) async fn look_ahead(
        &self,
        published: &Published,
        request: &wire::QueryRequest,
    ) -> Option<wire::QueryReply> {
        let found = match request.query {
            Some(Query::Plan(_)) => self.plan(published, request.supposed.clone()).await.map(Found::Plan),
            Some(Query::Losses(_)) => {
                let losses = self.foresight.losses(&published.state).await;
                let view = |loss: &Loss| loss_view(published, loss);
                Ok(Found::Losses(wire::LossViews { losses: losses.iter().map(view).collect() }))
            }
            _ => return None,
        };
        let result = found.unwrap_or_else(|refusal| Found::Refusal((&refusal).into()));
        Some(wire::QueryReply { result: Some(result), applied_index: published.state.index(), more: false })
    }

    async fn plan(&self, published: &Published, supposed: Vec<wire::Supposition>) -> Result<wire::PlanView, Refusal> {
        let lost = lost_by(published, &supposed)?;
        let ahead = self.foresee(published, supposed).await?;
        let mut view = plan_view(&published.state, &ahead);
        if !query::has_quorum_without(published, &lost) {
            view.quorum_lost = true;
            view.groups =
                published.state.everything_stops().iter().map(|group| group_view(&ahead.state, group)).collect();
        }
        Ok(view)
    }

    async fn foresee(&self, published: &Published, supposed: Vec<wire::Supposition>) -> Result<Foresight, Refusal> {
        let state = published.state.clone();
        let steps: Result<Vec<Step>, Refusal> = supposed.into_iter().map(|step| read_step(&state, step)).collect();
        let steps = steps?;
        let played = self.foresight.work_out(move || state.foresee(&steps, wall_time())).await;
        played.unwrap_or_else(|| Err(super::route::shutting_down()))
    }

    /// Refuses ERROR_REVISION_MISMATCH when something has happened since the plan was made.
    pub(super) async fn execute_planned(
        &self,
        request: Request,
        next_event: u64,
        mut command: Command,
    ) -> Result<Reply, Refusal> {
        check_changes(&self.router.latest.get().state, &mut command)?;
        self.router.execute(request, LogCommand::Planned { next_event, command }).await
    }
}

fn is_plan(request: &wire::QueryRequest) -> bool {
    matches!(request.query, Some(Query::Plan(_)))
}

fn read_step(state: &State, supposition: wire::Supposition) -> Result<Step, Refusal> {
    Ok(match supposition.supposed.ok_or_else(not_understood)? {
        Supposed::Command(command) => {
            let mut command = read_command(Some(command))?;
            check_changes(state, &mut command)?;
            Step::Asked(command)
        }
        Supposed::Evict(node) => Step::Evict(node),
        Supposed::Loss(lost) => Step::Loss { nodes: lost.nodes, noticed_ms: noticed_ms(state) },
        Supposed::Stop(node) => Step::Stop(node),
    })
}

/// The nodes whose votes would be away.
fn lost_by(published: &Published, supposed: &[wire::Supposition]) -> Result<BTreeSet<NodeId>, Refusal> {
    let mut lost = BTreeSet::new();
    for supposition in supposed {
        let names = match &supposition.supposed {
            Some(Supposed::Loss(nodes)) => nodes.nodes.as_slice(),
            Some(Supposed::Stop(node)) => std::slice::from_ref(node),
            _ => continue,
        };
        for name in names {
            lost.insert(published.state.resolve_node(name)?);
        }
    }
    Ok(lost)
}

fn plan_view(before: &State, ahead: &Foresight) -> wire::PlanView {
    wire::PlanView {
        accepted: proto::answer::accepted_to_wire(&ahead.reply) as i32,
        groups: ahead.groups.iter().map(|group| group_view(&ahead.state, group)).collect(),
        events: ahead.events.iter().map(|event| views::event(&ahead.state, event)).collect(),
        next_event: before.next_event(),
        fingerprint: format!("{:016x}", ahead.fingerprint),
        duration_ms: ahead.duration_ms,
        at_rest: ahead.is_at_rest,
        quorum_lost: false,
    }
}

fn loss_view(published: &Published, loss: &Loss) -> wire::LossView {
    let state = &published.state;
    let quorum_lost = !query::has_quorum_without(published, &BTreeSet::from([loss.node]));
    let stops = if quorum_lost { &state.everything_stops() } else { &loss.stops };
    wire::LossView {
        node: views::node_name(state, loss.node),
        moves: if quorum_lost { 0 } else { loss.moves as u32 },
        stops: stops.iter().map(|group| group_view(state, group)).collect(),
        quorum_lost,
    }
}

fn group_view(state: &State, group: &GroupChange) -> wire::PlannedGroupView {
    let refused = group.refused.iter();
    let spelled = |state: GroupState| if state == GroupState::Unknown { String::new() } else { state.to_string() };
    wire::PlannedGroupView {
        id: group.id.to_string(),
        name: group.name.clone(),
        effect: group.effect.name().into(),
        from: group.from.clone(),
        to: group.to.clone(),
        state_before: spelled(group.before),
        state_after: spelled(group.after),
        begins_ms: group.begins_ms,
        lasts_ms: group.lasts_ms,
        because: group.because.as_ref().map(ToString::to_string).unwrap_or_default(),
        refused: refused
            .map(|(node, reason)| wire::Candidate { node: views::node_name(state, *node), reason: reason.to_string() })
            .collect(),
        resources: group.resources.iter().map(resource_view).collect(),
    }
}

fn resource_view(resource: &ResourceChange) -> wire::PlannedResourceView {
    let spelled = |state: Option<ResourceState>| state.map(|state| state.to_string()).unwrap_or_default();
    wire::PlannedResourceView {
        name: resource.name.clone(),
        state_before: spelled(resource.before),
        state_after: spelled(resource.after),
        restarts: resource.restarts,
    }
}
