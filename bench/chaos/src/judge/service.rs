//! A healthy majority serves during a fault, and everything runs again after the repair.

use super::demand::{Demand, Stage};
use crate::finding::{Finding, Kind};
use crate::observe::snapshot::Snapshot;
use crate::postgres::READ_ADDRESS;
use crate::workload::Workload;

/// Returns what is missing at this moment. It becomes a finding if it lasts until the deadline.
pub fn judge(demand: &Demand, now: &Snapshot) -> Vec<Finding> {
    let kind = if demand.stage == Stage::DuringFault { Kind::MajorityDoesNotServe } else { Kind::NoRecovery };
    let finding = |detail: String| Finding::new(kind, detail);
    let (serving, absent): (Vec<&str>, Vec<&str>) = demand
        .nodes
        .iter()
        .copied()
        .partition(|node| now.writable.contains(node) && now.views.get(node).is_some_and(|view| view.is_member));
    if now.writable.is_empty() || !absent.is_empty() && (serving.is_empty() || !demand.any_side) {
        let detail = format!("of the healthy nodes {:?}, {serving:?} are members that accept changes", demand.nodes);
        return vec![finding(detail)];
    }
    let hosts: Vec<&str> = serving.into_iter().filter(|node| Some(*node) != demand.drained).collect();
    let mut findings = Vec::new();
    for workload in demand.workloads.iter().copied().filter(|workload| *workload != Workload::Registry) {
        if let Err(problem) = check_workload(workload, demand.stage, &hosts, now) {
            findings.push(finding(format!("{workload:?} {problem}{}", explanation(workload, now))));
        }
    }
    if demand.stage == Stage::Settled {
        let unready =
            hosts.iter().filter(|name| !now.node(name).is_some_and(|node| node.state == "Up" && node.is_voter));
        findings.extend(unready.map(|node| finding(format!("{node} is not Up with a vote"))));
    }
    findings
}

fn require(condition: bool, problem: String) -> Result<(), String> {
    if condition { Ok(()) } else { Err(problem) }
}

/// A process counts only on the group's owner: elsewhere it is a leftover that is about to be stopped.
fn check_workload(workload: Workload, stage: Stage, hosts: &[&str], now: &Snapshot) -> Result<(), String> {
    let running = now.nodes_running(workload);
    let location = format!("runs on {running:?}");
    if workload == Workload::Copies {
        return require(hosts.iter().all(|node| running.contains(node)), location);
    }
    let group = now.group(&workload.group()).filter(|group| group.state == "Online").ok_or(&location)?;
    let owner = group.owner.as_str();
    require(workload == Workload::Task || running.contains(&owner), format!("{location}, not on its owner {owner}"))?;
    let is_terminated = workload == Workload::Script && now.terminating.iter().any(|node| node == owner);
    require(!is_terminated, format!("is being terminated on {owner}"))?;
    for address in workload.addresses() {
        let nodes = now.addresses.get(address).ok_or_else(|| format!("does not answer at {address}"))?;
        require(
            *address == READ_ADDRESS || nodes.contains(owner),
            format!("has {address} on {nodes:?}, not on {owner}"),
        )?;
    }
    require(workload != Workload::Postgres || now.commits, "commits nothing".to_owned())?;
    if stage != Stage::Settled {
        return Ok(());
    }
    require(!workload.is_singleton() || running == [owner], location)?;
    match workload {
        Workload::Hooks => {
            require(now.active_hooks == [owner], format!("is on {owner}, but its hooks say {:?}", now.active_hooks))
        }
        Workload::Postgres => hosts.iter().try_for_each(|node| {
            let role = if *node == owner { "Primary" } else { "Standby" };
            let replica = now.newest_view().and_then(|view| view.replicas.iter().find(|replica| replica.node == *node));
            let is_ready = running.contains(node) && replica.is_some_and(|replica| replica.role == role);
            require(is_ready, format!("has no {role} on {node}: {replica:?}"))
        }),
        _ => Ok(()),
    }
}

/// Returns what the cluster says about those groups of the workload that are not online.
fn explanation(workload: Workload, now: &Snapshot) -> String {
    let groups = now.newest_view().into_iter().flat_map(|view| &view.groups);
    let down = groups.filter(|group| workload.includes(&group.name) && group.state != "Online");
    down.map(|group| {
        let reason = if group.waiting.is_empty() { &group.reason } else { &group.waiting };
        format!("; {} is {} on {}: {reason}", group.name, group.state, group.owner)
    })
    .collect()
}
