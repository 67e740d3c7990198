//! JSON output of `plan` and of every command with `--plan`.

use super::monitoring::event::{CandidateView, EventView};
use super::{ChangedObjectView, text_or_none};
use client::AccountNames;
use proto::client as wire;
use schemars::JsonSchema;
use serde::Serialize;

#[derive(Serialize, JsonSchema, Clone, Debug)]
pub(crate) struct PlanView {
    /// True if the remaining nodes have no majority, so everything stops.
    pub(crate) quorum_lost: bool,
    /// Affected groups, in the order in which their changes begin.
    pub(crate) groups: Vec<PlannedGroupView>,
    /// Changes to the configuration, as `history` would show them.
    pub(crate) changes: Vec<ChangedObjectView>,
    /// Warnings, and steps that cannot be simulated.
    pub(crate) notes: Vec<String>,
    /// Milliseconds until the cluster settles; null if a resource's start or stop time is unknown.
    pub(crate) duration_ms: Option<u64>,
    pub(crate) at_rest: bool,
    /// Events that would be recorded.
    pub(crate) events: Vec<EventView>,
    /// Token for `--if-unchanged`; null for a scenario that is not a command.
    pub(crate) token: Option<String>,
    /// Command that executes the plan, provided that its effect is still the same.
    pub(crate) command: Option<String>,
}

#[derive(Serialize, JsonSchema, Clone, Debug)]
pub(crate) struct PlannedGroupView {
    pub(crate) id: String,
    pub(crate) name: String,
    /// `created`, `deleted`, `moves`, `restarts`, `starts`, `stops`, `goes` (changes owner without running) or
    /// `changes`.
    pub(crate) effect: String,
    /// Owner before the change. `to` is the owner after it.
    pub(crate) from: Option<String>,
    pub(crate) to: Option<String>,
    pub(crate) state_before: Option<String>,
    pub(crate) state_after: Option<String>,
    pub(crate) begins_ms: u64,
    /// Downtime or start time; null if it is permanent or unknown.
    pub(crate) lasts_ms: Option<u64>,
    /// Reason why the group would not run afterwards although it should.
    pub(crate) because: Option<String>,
    /// Nodes that would not accept the group.
    pub(crate) refused: Vec<CandidateView>,
    pub(crate) resources: Vec<PlannedResourceView>,
}

#[derive(Serialize, JsonSchema, Clone, Debug)]
pub(crate) struct PlannedResourceView {
    pub(crate) name: String,
    pub(crate) state_before: Option<String>,
    pub(crate) state_after: Option<String>,
    pub(crate) restarts: bool,
}

/// Effect of losing one node.
#[derive(Serialize, JsonSchema, Clone, Debug)]
pub(crate) struct LossView {
    pub(crate) node: String,
    pub(crate) quorum_lost: bool,
    /// Number of groups that continue on other nodes.
    pub(crate) moves: u32,
    pub(crate) stops: Vec<PlannedGroupView>,
}

impl PlanView {
    pub(crate) fn new(view: wire::PlanView, names: &AccountNames) -> PlanView {
        PlanView {
            quorum_lost: view.quorum_lost,
            groups: view.groups.into_iter().map(PlannedGroupView::from).collect(),
            duration_ms: view.duration_ms,
            at_rest: view.at_rest,
            events: view.events.into_iter().map(|event| EventView::new(event, names)).collect(),
            changes: Vec::new(),
            notes: Vec::new(),
            token: None,
            command: None,
        }
    }

    pub(crate) fn with_command(self, command: String, token: String) -> PlanView {
        PlanView { token: Some(token), command: Some(command), ..self }
    }
}

impl From<wire::PlannedGroupView> for PlannedGroupView {
    fn from(view: wire::PlannedGroupView) -> PlannedGroupView {
        let refused = view.refused.into_iter();
        PlannedGroupView {
            id: view.id,
            name: view.name,
            effect: view.effect,
            from: text_or_none(view.from),
            to: text_or_none(view.to),
            state_before: text_or_none(view.state_before),
            state_after: text_or_none(view.state_after),
            begins_ms: view.begins_ms,
            lasts_ms: view.lasts_ms,
            because: text_or_none(view.because),
            refused: refused.map(|it| CandidateView { node: it.node, reason: it.reason }).collect(),
            resources: view.resources.into_iter().map(PlannedResourceView::from).collect(),
        }
    }
}

impl From<wire::PlannedResourceView> for PlannedResourceView {
    fn from(view: wire::PlannedResourceView) -> PlannedResourceView {
        PlannedResourceView {
            name: view.name,
            state_before: text_or_none(view.state_before),
            state_after: text_or_none(view.state_after),
            restarts: view.restarts,
        }
    }
}

impl From<wire::LossView> for LossView {
    fn from(view: wire::LossView) -> LossView {
        LossView {
            node: view.node,
            quorum_lost: view.quorum_lost,
            moves: view.moves,
            stops: view.stops.into_iter().map(PlannedGroupView::from).collect(),
        }
    }
}
