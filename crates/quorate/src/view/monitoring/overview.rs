//! JSON output of `status`: the cluster's problems, derived from the lists of its objects.

use super::super::{FindingView, NodeView, QuorumView, StatusView};
use crate::view::workloads::replica::ReplicaView;
use client as wire;
use model::group_type::SHARED_VOLUME;
use model::{GroupState, NodeState, shell_word};
use schemars::JsonSchema;
use serde::Serialize;
use std::collections::BTreeSet;

/// Snapshot of the cluster from which the status is derived.
#[derive(Clone, Debug, Default)]
pub(crate) struct Overview {
    pub(crate) nodes: Vec<wire::NodeView>,
    pub(crate) groups: Vec<wire::GroupView>,
    pub(crate) resources: Vec<wire::ResourceView>,
    pub(crate) rules: Vec<wire::AffinityRuleView>,
    pub(crate) cluster: wire::ClusterView,
    /// True if there is a leader backed by a majority.
    pub(crate) quorum: bool,
    /// Time of the latest change that the connected node knows: RFC 3339, UTC.
    pub(crate) time: String,
    /// Findings of `validate`.
    pub(crate) findings: Vec<wire::Finding>,
    pub(crate) replicas: Vec<wire::ReplicaView>,
}

impl Overview {
    /// Returns the connected node if it counts as up, but has no lease. That needs no write to the log, so it shows
    /// before an outage of leases is reported.
    pub(crate) fn node_without_lease(&self) -> Option<&wire::NodeView> {
        let is_up = |node: &wire::NodeView| matches!(node.state(), NodeState::Up | NodeState::Paused);
        self.nodes.iter().find(|node| self.quorum && node.is_local && is_up(node) && node.lease_remaining_ms.is_none())
    }
}

/// Returns the description of the health fault that no node gets a lease, if the cluster has it.
pub(crate) fn lease_outage(cluster: &wire::ClusterView) -> Option<&str> {
    let fault = cluster.health_faults.iter().find(|fault| fault.id == service::LEASE_OUTAGE_FAULT)?;
    Some(&fault.description)
}

#[derive(Serialize, JsonSchema, Debug)]
pub(crate) struct OverviewView {
    #[serde(flatten)]
    pub(crate) service: StatusView,
    pub(crate) quorum: bool,
    /// Number of further voting nodes that the cluster can lose.
    pub(crate) losses_left: usize,
    /// Voting nodes that are up. Without quorum, those that the connected node can reach.
    pub(crate) voters_up: Vec<String>,
    pub(crate) voters: usize,
    /// True if the cluster has quorum and no problems.
    pub(crate) as_wanted: bool,
    pub(crate) problems: Vec<Problem>,
    /// Command that explains the first problem that can be explained; null if there is none.
    pub(crate) next: Option<String>,
    pub(crate) held: Vec<Held>,
    /// Findings of `validate`, except those that other fields already cover.
    pub(crate) findings: Vec<FindingView>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(crate) replicas: Vec<ReplicaView>,
    #[serde(skip)]
    pub(crate) nodes: Vec<NodeView>,
    #[serde(skip)]
    pub(crate) time: String,
    #[serde(skip)]
    pub(crate) votes: QuorumView,
}

/// An object that is not in its desired state.
#[derive(Serialize, JsonSchema, PartialEq, Eq, Clone, Debug)]
pub(crate) struct Problem {
    /// node, group, resource, affinity, health, degraded.
    pub(crate) kind: &'static str,
    pub(crate) name: String,
    pub(crate) state: String,
    pub(crate) cause: Option<String>,
}

/// An object that an administrator has paused, locked or put in maintenance mode.
#[derive(Serialize, JsonSchema, PartialEq, Eq, Clone, Debug)]
pub(crate) struct Held {
    pub(crate) kind: &'static str,
    pub(crate) name: String,
    /// paused, in maintenance mode, locked.
    pub(crate) how: &'static str,
    /// RFC 3339, UTC; null if the events do not go back that far.
    pub(crate) since: Option<String>,
}

impl OverviewView {
    pub(crate) fn new(service: StatusView, overview: Overview) -> OverviewView {
        let votes =
            QuorumView::new(&overview.cluster, overview.quorum, &overview.nodes).with_findings(&overview.findings);
        let problems = problems(&overview);
        OverviewView {
            quorum: votes.quorum,
            losses_left: votes.losses_left,
            voters_up: votes.voters_up.clone(),
            voters: votes.voters.len(),
            votes,
            as_wanted: overview.quorum && problems.is_empty(),
            next: problems.iter().find_map(Problem::next),
            problems,
            held: held(&overview),
            replicas: overview.replicas.iter().cloned().map(ReplicaView::from).collect(),
            findings: overview
                .findings
                .into_iter()
                // Findings that became health faults are already listed as problems.
                .filter(|finding| {
                    is_additional_finding(finding)
                        && Problem::of_finding(finding).is_none()
                        && overview.cluster.health_faults.iter().all(|fault| fault.description != finding.text)
                })
                .map(FindingView::from)
                .collect(),
            nodes: overview.nodes.into_iter().map(NodeView::from).collect(),
            time: overview.time,
            service,
        }
    }
}

/// Returns true for findings that `status` does not already show elsewhere, as it does unreachable nodes, votes and
/// listen addresses. That a node is a virtual machine never changes, so only `validate` says it.
pub(crate) fn is_additional_finding(finding: &wire::Finding) -> bool {
    finding.severity() != wire::Severity::Passed
        && !["reachable", "votes", "listening", model::watchdog::HYPERVISOR_CHECK].contains(&finding.check.as_str())
}

fn problems(overview: &Overview) -> Vec<Problem> {
    let unhealthy = overview.resources.iter().filter(|resource| is_unhealthy(resource));
    let unhealthy_groups: BTreeSet<&str> = unhealthy.map(|resource| resource.group_id.as_str()).collect();
    let without_lease =
        |node: &wire::NodeView| Problem::new("node", &node.name, &node.state, "it has no lease, so it runs no group");
    let nodes =
        overview.nodes.iter().filter_map(Problem::of_node).chain(overview.node_without_lease().map(without_lease));
    let groups = overview
        .groups
        .iter()
        .filter_map(|group| Problem::of_group(group, unhealthy_groups.contains(group.id.as_str())));
    let rules = overview.rules.iter().filter_map(Problem::of_rule);
    let faults = Problem::of_health_faults(&overview.cluster);
    let findings = overview.findings.iter().filter_map(Problem::of_finding);
    let mut problems: Vec<Problem> = nodes.chain(groups).chain(rules).chain(faults).chain(findings).collect();
    // The outage causes the other problems, and `check` lists only the first few.
    if lease_outage(&overview.cluster).is_some() {
        problems.sort_by_key(|problem| problem.kind != "health");
    }
    problems
}

impl Problem {
    fn new(kind: &'static str, name: &str, state: &str, cause: &str) -> Problem {
        let cause = (!cause.is_empty()).then(|| cause.trim_end_matches('.').to_owned());
        Problem { kind, name: name.to_owned(), state: state.to_owned(), cause }
    }

    pub(crate) fn of_node(node: &wire::NodeView) -> Option<Problem> {
        const DRAIN_FAILED: u32 = 3;
        match node.state() {
            NodeState::Up | NodeState::Paused if node.drain_status == DRAIN_FAILED => {
                let cause = format!("its drain failed, and {} stayed on it", node.groups.join(", "));
                Some(Problem::new("node", &node.name, &node.state, &cause))
            }
            NodeState::Up | NodeState::Paused => None,
            NodeState::Unknown => Some(Problem::new("node", &node.name, "missing", "it does not answer")),
            _ => Some(Problem::new("node", &node.name, &node.state, "")),
        }
    }

    /// `has_unhealthy` is true if one of the group's resources is unhealthy.
    pub(crate) fn of_group(group: &wire::GroupView, has_unhealthy: bool) -> Option<Problem> {
        let cause = if group.waiting.is_empty() { &group.reason } else { &group.waiting };
        if has_unhealthy || group.state() == GroupState::Failed {
            // Report a shared volume's state as programs experience it.
            let state = if group.group_type == SHARED_VOLUME { "paused" } else { &group.state };
            return Some(Problem::new("group", &group.name, state, cause));
        }
        let (nodes, reasons): (Vec<&str>, BTreeSet<&str>) =
            group.without_volume.iter().map(|missing| (missing.node.as_str(), missing.reason.as_str())).unzip();
        let state = format!("unavailable on {}", nodes.join(", "));
        let reasons = reasons.into_iter().collect::<Vec<_>>().join("; ");
        (!nodes.is_empty()).then(|| Problem::new("group", &group.name, &state, &reasons))
    }

    /// Returns a command that explains the problem.
    fn next(&self) -> Option<String> {
        let is_explained = ["node", "group"].contains(&self.kind);
        is_explained.then(|| format!("quorate explain {}", shell_word(&self.name)))
    }

    pub(crate) fn of_rule(rule: &wire::AffinityRuleView) -> Option<Problem> {
        (!rule.violation.is_empty()).then(|| Problem::new("affinity", &rule.name, "Violated", &rule.violation))
    }

    /// Returns the problem for a finding that means the next failure will not be survived, or is about to come.
    pub(crate) fn of_finding(finding: &wire::Finding) -> Option<Problem> {
        let is_degraded = match finding.check.as_str() {
            "witness" | "terminate" | model::watchdog::CHECK => finding.severity() == wire::Severity::Error,
            service::LEADER_DISK_CHECK | service::LOG_LAG_CHECK | service::WITNESS_VOTE_CHECK => true,
            check => ["interface", "flapping", "node check", "replica", "task", "backup"].contains(&check),
        };
        let text =
            if finding.node.is_empty() { finding.text.clone() } else { format!("{}: {}", finding.node, finding.text) };
        is_degraded.then(|| Problem::new("degraded", &text, "Reported", ""))
    }

    /// Names each health fault by its description, or by its ID if it has none.
    pub(crate) fn of_health_faults(cluster: &wire::ClusterView) -> impl Iterator<Item = Problem> {
        let names =
            cluster.health_faults.iter().map(|it| if it.description.is_empty() { &it.id } else { &it.description });
        names.map(|name| Problem::new("health", name, "Reported", ""))
    }
}

fn is_unhealthy(resource: &wire::ResourceView) -> bool {
    resource.state().is_unwell(resource.persistent_state != 0)
}

fn held(overview: &Overview) -> Vec<Held> {
    let nodes = overview.nodes.iter().filter_map(Held::of_node);
    let groups = overview.groups.iter().filter_map(Held::of_group);
    let resources = overview.resources.iter().filter(|resource| resource.maintenance);
    let resources = resources.map(|it| Held::new("resource", &it.name, "in maintenance mode", &it.maintenance_since));
    nodes.chain(groups).chain(resources).collect()
}

impl Held {
    fn new(kind: &'static str, name: &str, how: &'static str, since: &str) -> Held {
        let since = (!since.is_empty()).then(|| since.to_owned());
        Held { kind, name: name.to_owned(), how, since }
    }

    pub(crate) fn of_node(node: &wire::NodeView) -> Option<Held> {
        (node.state() == NodeState::Paused).then(|| Held::new("node", &node.name, "paused", &node.paused_since))
    }

    pub(crate) fn of_group(group: &wire::GroupView) -> Option<Held> {
        const LOCKED: u64 = 0x1;
        let is_locked = group.status_information & LOCKED != 0;
        is_locked.then(|| Held::new("group", &group.name, "locked", &group.locked_since))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn node(name: &str, state: &str) -> wire::NodeView {
        wire::NodeView { name: name.into(), state: state.into(), is_voter: true, ..Default::default() }
    }

    fn group(name: &str, state: &str, reason: &str) -> wire::GroupView {
        let (id, reason) = (format!("{name}-id"), reason.into());
        wire::GroupView { id, name: name.into(), state: state.into(), reason, ..Default::default() }
    }

    fn resource(group: &str, state: &str, persistent_state: u32) -> wire::ResourceView {
        let (name, group_id) = (format!("of {group}"), format!("{group}-id"));
        wire::ResourceView { name, group_id, state: state.into(), persistent_state, ..Default::default() }
    }

    fn view(overview: Overview) -> OverviewView {
        OverviewView::new(StatusView::from(wire::LocalStatus::default()), overview)
    }

    #[test]
    fn deliberately_offline_groups_are_not_problems() {
        let overview = Overview {
            nodes: vec![node("n1", "Up"), node("n2", "Up"), node("n3", "Up")],
            groups: vec![
                group("Web", "Online", ""),
                group("Old", "Offline", ""),
                group("Available Storage", "Offline", ""),
            ],
            resources: vec![resource("Web", "Online", 1), resource("Old", "Offline", 0)],
            quorum: true,
            ..Overview::default()
        };
        let view = view(overview);
        assert!(view.as_wanted, "{:?}", view.problems);
        assert_eq!((view.losses_left, view.voters), (1, 3));
    }

    #[test]
    fn problems_are_listed_with_their_causes() {
        let overview = Overview {
            nodes: vec![node("n1", "Up"), node("n2", "Paused"), node("n3", "Down")],
            groups: vec![
                group("Web", "Failed", "it ended with exit status 1."),
                group("App", "PartialOnline", "waits"),
            ],
            resources: vec![resource("Web", "Failed", 1), resource("App", "Offline", 1)],
            quorum: true,
            ..Overview::default()
        };
        let view = view(overview);
        let problems: Vec<(&str, &str, Option<&str>)> =
            view.problems.iter().map(|it| (it.kind, it.name.as_str(), it.cause.as_deref())).collect();
        let expected = [
            ("node", "n3", None),
            ("group", "Web", Some("it ended with exit status 1")),
            ("group", "App", Some("waits")),
        ];
        assert_eq!(problems, expected);
        assert_eq!((view.losses_left, view.as_wanted), (0, false));
        assert_eq!(view.held[0].how, "paused");
    }

    #[test]
    fn unusable_shared_volume_is_a_problem() {
        let volume = |name: &str, state: &str, nodes: &[&str]| {
            let missing = |node: &&str| wire::MissingNode { node: (*node).into(), reason: "no NFS.".into() };
            let without_volume = nodes.iter().map(missing).collect();
            wire::GroupView { group_type: SHARED_VOLUME, without_volume, ..group(name, state, "its disk is gone") }
        };
        let overview = Overview {
            groups: vec![volume("A", "Online", &[]), volume("B", "Online", &["n1", "n3"]), volume("C", "Pending", &[])],
            resources: vec![resource("C", "OnlinePending", 1)],
            quorum: true,
            ..Overview::default()
        };
        let view = view(overview);
        let problems: Vec<(&str, Option<&str>)> =
            view.problems.iter().map(|it| (it.state.as_str(), it.cause.as_deref())).collect();
        assert_eq!(problems, [("unavailable on n1, n3", Some("no NFS")), ("paused", Some("its disk is gone"))]);
        assert_eq!(view.next.as_deref(), Some("quorate explain B"));
    }

    #[test]
    fn cluster_without_quorum_is_unhealthy() {
        assert!(!view(Overview::default()).as_wanted);
    }
}
