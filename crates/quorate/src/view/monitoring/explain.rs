//! `explain`, and what the numbers of events mean.

use super::super::text_or_none;
use super::event::{EventView, kind_name};
use client::AccountNames;
use model::message::EventKind;
use proto::client as wire;
use serde::Serialize;

#[derive(Serialize, Clone, Debug)]
pub(crate) struct ExplanationView {
    /// cluster, node, group, resource, network.
    pub(crate) kind: Option<&'static str>,
    pub(crate) id: Option<String>,
    pub(crate) name: String,
    /// Null when it is not known.
    pub(crate) state: Option<String>,
    pub(crate) owner: Option<String>,
    /// RFC 3339, UTC: of which moment it speaks.
    pub(crate) time: Option<String>,
    pub(crate) summary: String,
    /// Why it is on its node.
    pub(crate) placed: Option<StatementView>,
    /// One for each other node: could it run it, and why not?
    pub(crate) nodes: Vec<StatementView>,
    /// What keeps it from running as wanted, what matters most first.
    pub(crate) obstacles: Vec<StatementView>,
    /// What comes next by itself.
    pub(crate) ahead: Vec<StatementView>,
    /// How it came to this: from the first sign to the last effect.
    pub(crate) chain: Vec<EventView>,
    /// Commands to try, the best first.
    pub(crate) next: Vec<String>,
    /// What cannot be said of that moment.
    pub(crate) not_recorded: Vec<String>,
    /// Other kinds of objects with this name.
    pub(crate) others: Vec<&'static str>,
}

#[derive(Serialize, Clone, Debug)]
pub(crate) struct StatementView {
    pub(crate) text: String,
    pub(crate) rule: Option<String>,
    pub(crate) next: Option<String>,
    pub(crate) node: Option<String>,
    /// Of a node: whether it could run it.
    pub(crate) possible: Option<bool>,
    /// Milliseconds until then; null when that depends on something else.
    pub(crate) in_ms: Option<u64>,
}

/// What an event with this number means.
#[derive(Serialize, Clone, Debug)]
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
