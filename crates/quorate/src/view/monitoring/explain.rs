//! JSON output of `explain` and `events --explain`.

use super::super::text_or_none;
use super::event::{EventView, kind_name};
use client::AccountNames;
use model::message::EventKind;
use proto::client as wire;
use schemars::JsonSchema;
use serde::Serialize;

#[derive(Serialize, JsonSchema, Clone, Debug)]
pub(crate) struct ExplanationView {
    /// cluster, node, group, resource, network.
    pub(crate) kind: Option<&'static str>,
    pub(crate) id: Option<String>,
    pub(crate) name: String,
    /// Null if unknown.
    pub(crate) state: Option<String>,
    pub(crate) owner: Option<String>,
    /// The time that is explained: RFC 3339, UTC.
    pub(crate) time: Option<String>,
    pub(crate) summary: String,
    /// Reason why the object is on its node.
    pub(crate) placed: Option<StatementView>,
    /// One statement per other node: whether it could run the object, and if not, why.
    pub(crate) nodes: Vec<StatementView>,
    /// Obstacles to reaching the desired state, most important first.
    pub(crate) obstacles: Vec<StatementView>,
    /// Actions that the cluster will take on its own.
    pub(crate) ahead: Vec<StatementView>,
    /// Events that led to this state, from the first symptom to the last effect.
    pub(crate) chain: Vec<EventView>,
    /// Commands to try, best first.
    pub(crate) next: Vec<String>,
    /// Facts that are not recorded for that time.
    pub(crate) not_recorded: Vec<String>,
    /// Other kinds of objects with this name.
    pub(crate) others: Vec<&'static str>,
}

#[derive(Serialize, JsonSchema, Clone, Debug)]
pub(crate) struct StatementView {
    pub(crate) text: String,
    pub(crate) rule: Option<String>,
    pub(crate) next: Option<String>,
    pub(crate) node: Option<String>,
    /// For a statement about a node: true if it could run the object.
    pub(crate) possible: Option<bool>,
    /// Milliseconds until it happens; null if that depends on something else.
    pub(crate) in_ms: Option<u64>,
}

/// Description of an event number.
#[derive(Serialize, JsonSchema, Clone, Debug)]
pub(crate) struct EventKindView {
    pub(crate) number: u32,
    pub(crate) meaning: &'static str,
    pub(crate) cause: &'static str,
    pub(crate) action: &'static str,
}

impl ExplanationView {
    pub(crate) fn new(view: wire::ExplanationView, names: &AccountNames) -> ExplanationView {
        let statements = |all: Vec<wire::StatementView>| all.into_iter().map(StatementView::from).collect();
        let others = view.others().filter_map(kind_name).collect();
        ExplanationView {
            kind: kind_name(view.kind()),
            id: text_or_none(view.id),
            name: view.name,
            state: text_or_none(view.state),
            owner: text_or_none(view.owner),
            time: text_or_none(view.time),
            summary: view.summary,
            placed: view.placed.map(StatementView::from),
            nodes: statements(view.nodes),
            obstacles: statements(view.obstacles),
            ahead: statements(view.ahead),
            chain: view.chain.into_iter().map(|event| EventView::new(event, names)).collect(),
            next: view.next,
            not_recorded: view.not_recorded,
            others,
        }
    }
}

impl From<wire::StatementView> for StatementView {
    fn from(view: wire::StatementView) -> StatementView {
        let node = text_or_none(view.node);
        StatementView {
            text: view.text,
            rule: text_or_none(view.rule),
            next: text_or_none(view.next),
            possible: node.is_some().then_some(view.possible),
            node,
            in_ms: view.in_ms,
        }
    }
}

impl From<EventKind> for EventKindView {
    fn from(kind: EventKind) -> EventKindView {
        let EventKind { number, meaning, cause, action } = kind;
        EventKindView { number, meaning, cause, action }
    }
}
