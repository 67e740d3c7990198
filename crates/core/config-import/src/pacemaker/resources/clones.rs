//! Decides what kind of group a clone becomes.

use super::agents::{is_drbd, may_promote};
use crate::Verdict::{Approximated, Exact};
use crate::pacemaker::cib::pairs::{self, Pairs};
use crate::pacemaker::cib::{Element, value};
use crate::pacemaker::context::{Context, Outcome};
use crate::pacemaker::plan::Kind;

/// Returns the kind and `clone-max`, or the reason for refusing the clone.
pub(super) fn classify(
    clone: &Element,
    options: &Pairs,
    agents: &[&Element],
    context: &mut Context,
) -> Result<(Kind, Option<usize>), &'static str> {
    let flag = |name| pairs::get(options, name).map_or(Some(false), value::boolean).ok_or("an option is not a boolean");
    let count = |name| {
        let parse = |text| usize::try_from(value::score(text)?).ok();
        pairs::get(options, name).map(|text| parse(text).ok_or("a number of instances is invalid")).transpose()
    };
    if agents.iter().all(|agent| agent.text("class") == "stonith") {
        return Ok((Kind::Copies, None));
    }
    if flag("globally-unique")? || count("clone-node-max")?.is_some_and(|it| it != 1) {
        return Err("copies are all alike, and a node has only one");
    }
    let clone_max = count("clone-max")?;
    if clone_max == Some(0) {
        return Err("it has no instances");
    }
    if clone.tag != "master" && !flag("promotable")? {
        // Copies=1 would let a replacement overlap with its predecessor.
        return Ok((if clone_max == Some(1) { Kind::Ordinary } else { Kind::Copies }, clone_max));
    }
    if count("promoted-max")?.is_some_and(|it| it != 1) {
        return Err("exactly one copy is promoted, so promoted-max has to be 1");
    }
    if agents.iter().all(|agent| is_drbd(agent)) {
        let has_two = clone_max.is_none_or(|it| it == 2);
        return has_two.then_some((Kind::Drbd, None)).ok_or("DRBD needs exactly two replicas, both in this cluster");
    }
    if clone_max == Some(1) {
        return Err("a promotable resource runs on all of its nodes, but this one may run only once");
    }
    match agents.iter().filter(|agent| may_promote(agent, context)).count() {
        1 => Ok((Kind::Promotable, clone_max)),
        _ => Err("it needs exactly one OCF agent that can be promoted"),
    }
}

pub(super) fn describe(kind: Kind) -> Outcome {
    match kind {
        Kind::Ordinary => (Exact, "a single instance needs no copies"),
        Kind::Copies => (Exact, "a template with copies"),
        Kind::Drbd => (Approximated, "the cluster only promotes DRBD; enable drbd.service on the two nodes"),
        Kind::Promotable => (
            Approximated,
            "a template, and a group with its Primary Role; test the agent, which gets only some of Pacemaker's tools",
        ),
    }
}
