//! A healthy majority serves during a fault, and everything runs again after the repair.

use super::demand::{Demand, Stage};
use super::{Scenario, event};
use crate::fault::Fault;
use crate::finding::{Finding, Kind};
use crate::observe::snapshot::Snapshot;
use crate::postgres::READ_ADDRESS;
use crate::workload::Workload;

/// Returns what is missing at this moment. It becomes a finding if it lasts until the deadline.
pub fn judge(scenario: &Scenario, demand: &Demand, now: &Snapshot) -> Vec<Finding> {
    let general = if demand.stage == Stage::DuringFault { Kind::MajorityDoesNotServe } else { Kind::NoRecovery };
    let finding = |cause: Option<Kind>, detail: String| Finding::new(cause.unwrap_or(general), detail);
    // Quarantine is a default policy. It may keep a node out, as long as the others serve without it.
    let admitted = demand.nodes.iter().copied().filter(|node| !now.is_quarantined(node));
    let (serving, absent): (Vec<&str>, Vec<&str>) = admitted
        .partition(|node| now.writable.contains(node) && now.views.get(node).is_some_and(|view| view.is_member));
    if now.writable.is_empty() || !absent.is_empty() && (serving.is_empty() || !demand.any_side) {
        let detail = format!("of the healthy nodes {:?}, {serving:?} are members that accept changes", demand.nodes);
        return vec![finding(quorum_cause(scenario, demand, now), detail)];
    }
    let hosts: Vec<&str> = serving.into_iter().filter(|node| Some(*node) != demand.drained).collect();
    let mut findings = Vec::new();
    for workload in demand.workloads.iter().copied().filter(|workload| *workload != Workload::Registry) {
        if let Err(problem) = check_workload(workload, demand.stage, &hosts, now) {
            let cause = failure_cause(scenario, workload, now)
                .or_else(|| drain_cause(demand, workload, now))
                .or_else(|| quarantine_cause(scenario, demand, workload, now));
            findings.push(finding(cause, format!("{workload:?} {problem}{}", explanation(workload, now))));
        }
    }
    if demand.stage == Stage::Settled {
        let unready =
            hosts.iter().filter(|name| !now.node(name).is_some_and(|node| node.state == "Up" && node.is_voter));
        findings.extend(unready.map(|node| finding(None, format!("{node} is not Up with a vote"))));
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

fn quorum_cause(scenario: &Scenario, demand: &Demand, now: &Snapshot) -> Option<Kind> {
    if demand.stage != Stage::DuringFault || !now.writable.is_empty() {
        return None;
    }
    let has_lost_vote = |name: &str| now.is_quarantined(name) && now.node(name).is_some_and(|node| !node.is_voter);
    let voters = demand.nodes.iter().filter(|node| !has_lost_vote(node)).count();
    if voters < demand.nodes.len() && (demand.any_side || 2 * voters <= scenario.nodes.len()) {
        return Some(Kind::QuarantineCostsMajority);
    }
    let term = |snapshot: &Snapshot| snapshot.views.values().map(|view| view.term).max();
    let elections_repeat = term(now)? > term(&scenario.before)? + 2;
    (scenario.has(|fault| fault == Fault::AllDisksSlow) && elections_repeat).then_some(Kind::SlowDisksElectNoLeader)
}

/// Recognizes a group that has used up its restarts and failovers on a passing condition.
fn failure_cause(scenario: &Scenario, workload: Workload, now: &Snapshot) -> Option<Kind> {
    now.newest_view()?.groups.iter().find(|group| workload.includes(&group.name) && group.state == "Failed")?;
    let failure = &now.events_of(workload).rfind(|event| event.number == event::RESOURCE_STAYS_FAILED)?.text;
    if failure.contains("cannot lock the file") {
        return Some(Kind::HeldLockLeavesGroupFailed);
    }
    let has_lost_carrier =
        scenario.has(|fault| matches!(fault, Fault::AllLinksDown | Fault::LinkDown | Fault::ClientLinkDown));
    (has_lost_carrier && failure.contains("carrier")).then_some(Kind::CarrierLossLeavesGroupFailed)
}

/// Recognizes a group that has stopped for a drain, and was left behind because its target had gone.
fn drain_cause(demand: &Demand, workload: Workload, now: &Snapshot) -> Option<Kind> {
    let group = now.group(&workload.group())?;
    let is_left_behind = group.state == "Offline" && group.owner == demand.drained?;
    let was_abandoned = now.events_of(workload).any(|event| event.number == event::MOVE_WAS_ABANDONED);
    (is_left_behind && was_abandoned).then_some(Kind::AbandonedDrainLeavesGroupOffline)
}

/// Recognizes a workload that cannot do without a healthy node which quarantine keeps out.
fn quarantine_cause(scenario: &Scenario, demand: &Demand, workload: Workload, now: &Snapshot) -> Option<Kind> {
    let quarantined = demand.nodes.iter().find(|node| now.is_quarantined(node))?;
    if explanation(workload, now).contains(&format!("it prefers {quarantined}, which is down")) {
        return Some(Kind::StartWaitsForQuarantinedNode);
    }
    let is_only_host = demand.nodes.iter().all(|node| node == quarantined || Some(*node) == demand.drained);
    let has_lost_replica = demand.nodes.len() < scenario.nodes.len()
        || scenario.has(|fault| matches!(fault, Fault::PostgresFrozen | Fault::PostgresRestored));
    (is_only_host || workload == Workload::Postgres && has_lost_replica && !now.commits)
        .then_some(Kind::QuarantineBlocksFailover)
}
