//! Finds the name-value pairs that are in effect.

use super::rule::{self, Scope};
use super::{Element, value};
use crate::Verdict::{Approximated, Exact, Refused};
use crate::pacemaker::context::Context;
use std::cmp::Reverse;
use std::collections::BTreeMap;

pub(crate) const META: &str = "meta_attributes";
pub(crate) const INSTANCE: &str = "instance_attributes";

/// `nvpair` elements by name. Whoever collects them has to judge each one.
pub(crate) type Pairs<'a> = BTreeMap<String, &'a Element>;

/// Collects the sets with this tag. The first of `owners` takes precedence.
pub(crate) fn collect<'a>(owners: &[&'a Element], tag: &'static str, scope: Scope, context: &mut Context) -> Pairs<'a> {
    let mut pairs = Pairs::new();
    for owner in owners {
        if !context.spend(1 + owner.children.len()) {
            break;
        }
        let mut sets: Vec<&Element> = owner.children_named(tag).collect();
        sets.sort_by_key(|set| {
            Reverse((set.id() == "cib-bootstrap-options", value::score(set.text("score")).unwrap_or(0)))
        });
        for set in sets {
            let applies = context.spend(set.cost) && applies(set, scope, context);
            for pair in set.children_named("nvpair") {
                context.considered.insert(pair.construct.clone());
                if applies && pair.get("value").is_some_and(|value| value != "#default") {
                    let name = pair.text("name");
                    pairs.entry(if tag == INSTANCE { name.to_owned() } else { current_name(name) }).or_insert(pair);
                }
            }
        }
    }
    pairs
}

/// Returns today's name of an option.
pub(crate) fn current_name(name: &str) -> String {
    name.replace('_', "-").replace("master-", "promoted-").replace("stonith-", "fencing-")
}

pub(crate) fn get<'a>(pairs: &Pairs<'a>, name: &str) -> Option<&'a str> {
    pairs.get(name).map(|pair| pair.value().trim()).filter(|value| !value.is_empty())
}

fn applies(set: &Element, scope: Scope, context: &mut Context) -> bool {
    let mut results = Vec::new();
    for rule in set.children_named("rule") {
        let on_each = (0..context.nodes.len().max(1)).map(|node| rule::evaluate(rule, node, scope, context));
        let (holds, outcome) = match on_each.collect::<Result<Vec<bool>, _>>() {
            Err(reason) => (false, (Refused, reason)),
            Ok(all) if all.contains(&!all[0]) => (false, (Refused, "a setting cannot differ between nodes")),
            Ok(all) if rule.contains(&|it| it.tag == "expression") => (all[0], (Approximated, "evaluated once")),
            Ok(all) => (all[0], (Exact, "evaluated for each resource")),
        };
        context.judge_whole(rule, outcome);
        results.push(holds);
    }
    results.is_empty() || results.contains(&true)
}
