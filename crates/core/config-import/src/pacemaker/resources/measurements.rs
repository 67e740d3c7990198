//! Converts the agents that measure connectivity into node checks.

use super::Primitive;
use crate::Verdict::Approximated;
use crate::configuration::{NodeCheck, Probe};
use crate::pacemaker::cib::value;
use crate::pacemaker::context::{Context, Outcome};
use crate::pacemaker::plan::{Measurement, Plan};

const INTERVAL_MS: u64 = 5000;
const TIMEOUT_MS_PER_HOST: u64 = 3000;
const HOSTS_MAX: usize = 100;

pub(super) fn convert(primitive: &Primitive, plan: &mut Plan, context: &mut Context) -> Result<Outcome, &'static str> {
    let is_link = primitive.agent.text("type") == "ethmonitor";
    let list = primitive.parameter(if is_link { "interface" } else { "host_list" }).unwrap_or_default();
    let targets: Vec<&str> = list.split_whitespace().collect();
    // They become part of a command line.
    let is_name =
        |it: &&str| !it.starts_with('-') && it.chars().all(|c| c.is_ascii_alphanumeric() || ".:-_".contains(c));
    if !targets.iter().all(is_name) || targets.len() > HOSTS_MAX {
        return Err("its hosts or its interface are invalid");
    }
    if !primitive.kind.is_template() {
        return Err("it is not cloned, but a node check runs on every node");
    }
    if primitive.parameter("failure_score").is_some() {
        return Err("failure_score has no equivalent; name a node check in the NodeChecks of its dependents");
    }
    let (probe, reason) = match targets[..] {
        [] => (None, "left out, because the CIB does not say what it probes"),
        [interface, ..] if is_link => (Some(Probe::Link(interface.into())), "a node check of the carrier, every 5 s"),
        [host] => (Some(Probe::Ping(host.into())), "a node check, every 5 s"),
        _ => {
            let pings: Vec<String> =
                targets.iter().map(|host| format!("ping -c 1 -W 2 {}", crate::shell::quote(host))).collect();
            (Some(Probe::Command(pings.join(" || "))), "a node check, every 5 s, that passes while any host answers")
        }
    };
    let check = probe.map(|probe| {
        let timeout_ms = TIMEOUT_MS_PER_HOST * targets.len() as u64;
        let check = NodeCheck { interval_ms: INTERVAL_MS, timeout_ms, rise: 2, fall: 3, ..NodeCheck::new(probe) };
        context.configuration.add_check(primitive.element.id(), check).ok_or("a cluster has at most 64 node checks")
    });
    let default_name = if is_link { format!("ethmonitor-{list}") } else { "pingd".to_owned() };
    let multiplier = primitive.parameter("multiplier").and_then(value::score).unwrap_or(1);
    let measurement =
        Measurement { check: check.transpose()?, healthy_value: multiplier * targets.len().max(1) as i64 };
    match plan.measurements.insert(primitive.parameter("name").map_or(default_name, str::to_owned), measurement) {
        None => Ok((Approximated, reason)),
        Some(_) => Err("another resource writes the same node attribute"),
    }
}
