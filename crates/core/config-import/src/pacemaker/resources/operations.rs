//! Converts operations and their defaults into intervals, timeouts and the reaction to a failure.

use super::Primitive;
use crate::Verdict::{Approximated, Exact, Refused};
use crate::pacemaker::AgentName;
use crate::pacemaker::cib::pairs::{self, INSTANCE, META};
use crate::pacemaker::cib::rule::Scope;
use crate::pacemaker::cib::{Element, value};
use crate::pacemaker::context::{Context, Outcome};
use crate::pacemaker::plan::Resource;
use config_file::writer::Tree;
use resource_schema::ocf::{MONITOR_DEPTH, MONITOR_TIMEOUT};
use std::collections::{BTreeMap, BTreeSet};

const INTERVAL_MS_MIN: u64 = 10;

/// Each value, with the element that sets it.
type Settings<'a> = BTreeMap<String, (&'a str, &'a Element)>;

pub(super) fn convert(primitive: &Primitive, defaults: &[&Element], resource: &mut Resource, context: &mut Context) {
    if !context.spend(primitive.agent.cost) {
        return;
    }
    let mut operations: Vec<&Element> = primitive.element.section("operations").filter(|it| it.tag == "op").collect();
    let own: BTreeSet<_> = operations.iter().map(|op| (op.text("name"), op.text("role"))).collect();
    for op in primitive.agent.section("operations").filter(|it| it.tag == "op" && primitive.agent.tag == "template") {
        context.considered.insert(op.construct.clone());
        if !own.contains(&(op.text("name"), op.text("role"))) {
            operations.push(op);
        }
    }
    // Defaults apply to these even if they are not listed.
    let implicit = ["start", "stop"].into_iter().filter(|name| operations.iter().all(|op| op.text("name") != *name));
    for (name, op) in operations.iter().map(|op| (op.text("name"), Some(*op))).chain(implicit.map(|name| (name, None)))
    {
        let interval = op.and_then(|op| value::milliseconds(op.text("interval"))).unwrap_or(0);
        let scope = Scope { agent: Some(primitive.agent), operation: Some((name, interval)), measured: None };
        let mut settings = Settings::new();
        for (owners, tag) in [(defaults, META), (op.as_slice(), INSTANCE), (op.as_slice(), META)] {
            let found = pairs::collect(owners, tag, scope, context).into_iter();
            settings.extend(found.map(|(name, pair)| (pairs::current_name(&name), (pair.value(), pair))));
        }
        if let Some(op) = op {
            settings.extend(op.attributes.iter().map(|(name, text)| (name.clone(), (text.as_str(), op))));
            if settings.get("enabled").is_some_and(|it| value::boolean(it.0) == Some(false))
                || value::role(op.text("role")).is_err()
            {
                context.judge_whole(op, (Approximated, "left out; a resource is monitored exactly while it is online"));
                continue;
            }
            context.judge(op, (Exact, "an action of the resource"));
        }
        convert_settings(name, &settings, resource, context);
    }
    if !operations.iter().any(|op| op.text("name") == "monitor" && value::milliseconds(op.text("interval")) != Some(0))
    {
        context.judge(
            primitive.element,
            (Approximated, "it has no monitor, but the cluster notices and repairs its failures"),
        );
    }
    if resource.type_name.as_deref().is_some_and(AgentName::is_agent_type) {
        for timeout in ["PendingTimeout", MONITOR_TIMEOUT] {
            resource.properties.entry(timeout).or_insert(Tree::Number(context.default_timeout_ms));
        }
    }
}

fn convert_settings(action: &str, settings: &Settings, resource: &mut Resource, context: &mut Context) {
    let is_agent = resource.type_name.as_deref().is_some_and(AgentName::is_agent_type);
    let depth = settings.get("OCF-CHECK-LEVEL").and_then(|it| it.0.parse::<u32>().ok()).unwrap_or(0);
    for (name, (text, source)) in settings {
        let outcome = match (name.as_str(), action, value::milliseconds(text)) {
            ("id" | "name" | "role" | "enabled" | "description" | "record-pending", ..) => continue,
            ("interval" | "timeout" | "start-delay", _, Some(0)) => continue,
            ("interval" | "timeout", _, None) => (Refused, "a duration is invalid"),
            ("on-fail", ..) => convert_on_fail(action, text, resource),
            ("interval" | "timeout", ..) if !is_agent => (Approximated, "built-in types keep their own timing"),
            ("interval", "monitor", Some(ms)) => {
                let property = if depth == 0 { "LooksAlivePollInterval" } else { "IsAlivePollInterval" };
                combine(resource, property, ms.max(INTERVAL_MS_MIN), u64::min)
            }
            ("timeout", "monitor", Some(ms)) => combine(resource, MONITOR_TIMEOUT, ms, u64::max),
            ("timeout", "start" | "stop" | "promote" | "demote" | "notify", Some(ms)) => {
                combine(resource, "PendingTimeout", ms.max(context.default_timeout_ms), u64::max);
                (Approximated, "PendingTimeout is the longest timeout for a change of state")
            }
            ("OCF-CHECK-LEVEL", "monitor", _) if is_agent => combine(resource, MONITOR_DEPTH, depth.into(), u64::max),
            _ => {
                context.judge(
                    source,
                    (Approximated, format!("{name} of {action} is left out").escape_debug().to_string()),
                );
                continue;
            }
        };
        context.judge(source, outcome);
    }
}

/// Sets a property that several operations share.
fn combine(resource: &mut Resource, property: &'static str, number: u64, choose: fn(u64, u64) -> u64) -> Outcome {
    match resource.properties.entry(property).or_insert(Tree::Number(number)) {
        Tree::Number(other) if *other != number => {
            *other = choose(*other, number);
            (Approximated, "all monitors share the shortest interval, the longest timeout and the greatest depth")
        }
        _ => (Exact, property),
    }
}

fn convert_on_fail(action: &str, reaction: &str, resource: &mut Resource) -> Outcome {
    match (action, reaction) {
        ("stop", _) => (Approximated, "a failed stop is repeated, and the group waits for it"),
        ("demote", _) => (Approximated, "a failed demotion stops the resource"),
        ("promote", "block" | "stop") => (Refused, "after a failed promotion, the cluster tries another node"),
        ("start", "restart") => (Exact, "the default"),
        (_, "restart") => (Exact, "a failure restarts it"),
        (_, "block" | "stop") => {
            resource.properties.extend([("RestartAction", Tree::Number(0)), ("RetryPeriodOnFailure", Tree::AllBits)]);
            (Approximated, "after any failure it is stopped, and not restarted")
        }
        ("monitor", "fence" | "standby") => {
            resource.properties.insert("RestartThreshold", Tree::Number(0));
            (Approximated, "a failure moves its group, and leaves the node alone")
        }
        _ => (Approximated, "a failure restarts it, whatever on-fail says"),
    }
}
