//! Converts the explanation of an object's state to its client view.

use super::super::unsupported_request;
use crate::system::clock::wall_time;
use cluster_state::State;
use cluster_state::explain::Statement;
use model::{ObjectKind, Refusal, WallTime};
use proto::client as wire;

/// Explains the state of an object, now or at the requested time in the past.
pub fn view(state: &State, request: &wire::ExplainQuery) -> Result<wire::ExplanationView, Refusal> {
    let kind = match request.kind {
        0 => None,
        kind => Some(proto::answer::object_kind_from_wire(kind).map_err(|_| unsupported_request())?),
    };
    let explained = match request.at_ms {
        Some(at_ms) => state.explain_past(kind, &request.name, WallTime(at_ms))?,
        None => state.as_of(wall_time()).explain(kind, &request.name)?,
    };
    let statements = |all: &[Statement]| all.iter().map(statement).collect();
    let kind_to_wire = |kind: ObjectKind| proto::answer::object_kind_to_wire(kind) as i32;
    Ok(wire::ExplanationView {
        kind: kind_to_wire(explained.kind),
        id: explained.id.clone(),
        name: explained.name.clone(),
        state: explained.state.clone(),
        owner: explained.owner.clone(),
        time: super::rfc3339(explained.wall),
        summary: explained.summary.clone(),
        placed: explained.placed.as_ref().map(statement),
        nodes: statements(&explained.nodes),
        obstacles: statements(&explained.obstacles),
        ahead: statements(&explained.upcoming),
        chain: explained.chain.iter().map(|event| super::event(state, event)).collect(),
        next: explained.next.clone(),
        not_recorded: explained.not_recorded.clone(),
        others: explained.others.iter().copied().map(kind_to_wire).collect(),
    })
}

fn statement(statement: &Statement) -> wire::StatementView {
    wire::StatementView {
        text: statement.text.clone(),
        rule: statement.rule.clone(),
        next: statement.next.clone(),
        node: statement.node.clone(),
        possible: statement.possible,
        in_ms: statement.in_ms,
    }
}
