//! JSON output of `status`: the service's assessment, with the votes and what administrators hold.

use super::super::{FindingView, NodeView, QuorumView, StatusView, text_or_none};
use crate::view::workloads::replica::ReplicaView;
use client as wire;
use model::{NodeState, shell_word};
use schemars::JsonSchema;
use serde::Serialize;

/// The assessment, and the objects that are shown with it.
#[derive(Clone, Debug, Default)]
pub(crate) struct Overview {
    pub(crate) assessment: wire::Assessment,
    pub(crate) cluster: wire::ClusterView,
    pub(crate) nodes: Vec<wire::NodeView>,
    pub(crate) replicas: Vec<wire::ReplicaView>,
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
    /// `current`, or why the states may be out of date: no_quorum, no_leases, restarted, not_member, no_lease, behind.
    pub(crate) freshness: String,
    /// True if the states are current and there are no problems.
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
    pub(crate) kind: String,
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
        let held = held(&overview);
        let Overview { assessment, cluster, nodes, replicas, .. } = overview;
        let quorum = assessment.freshness() != wire::Freshness::NoQuorum;
        let votes = QuorumView::new(&cluster, quorum, &nodes).with_findings(&assessment.findings);
        let problems = Vec::from_iter(assessment.problems.iter().map(Problem::from));
        OverviewView {
            quorum,
            losses_left: votes.losses_left,
            voters_up: votes.voters_up.clone(),
            voters: votes.voters.len(),
            votes,
            freshness: assessment.freshness().name(),
            as_wanted: assessment.is_healthy(),
            next: problems.iter().find_map(Problem::next),
            problems,
            held,
            replicas: replicas.into_iter().map(ReplicaView::from).collect(),
            findings: assessment.warnings.into_iter().map(FindingView::from).collect(),
            nodes: nodes.into_iter().map(NodeView::from).collect(),
            time: cluster.time,
            service,
        }
    }
}

impl From<&wire::Problem> for Problem {
    fn from(problem: &wire::Problem) -> Problem {
        let wire::Problem { kind, name, state, cause, .. } = problem.clone();
        Problem { kind, name, state, cause: text_or_none(cause) }
    }
}

impl Problem {
    /// Returns a command that explains the problem.
    fn next(&self) -> Option<String> {
        let is_explained = ["node", "group"].contains(&self.kind.as_str());
        is_explained.then(|| format!("quorate explain {}", shell_word(&self.name)))
    }
}

fn held(overview: &Overview) -> Vec<Held> {
    let nodes = overview.nodes.iter().filter_map(Held::of_node);
    let groups = overview.assessment.locked_groups.iter().filter_map(Held::of_group);
    let resources = overview.assessment.resources_in_maintenance.iter();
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

    #[test]
    fn assessment_is_shown_with_votes_holds_and_a_next_command() {
        let node = |state: &str| wire::NodeView { state: state.into(), is_voter: true, ..Default::default() };
        let mut overview = Overview { nodes: vec![node("Up"), node("Paused"), node("Down")], ..Overview::default() };
        overview.assessment.set_freshness(wire::Freshness::Current);
        overview.assessment.problems =
            vec![wire::Problem::new("health", "hot", "Reported", ""), wire::Problem::new("node", "n3", "Down", "")];
        let view = OverviewView::new(StatusView::from(wire::LocalStatus::default()), overview);
        assert_eq!((view.quorum, view.as_wanted, view.losses_left, view.voters), (true, false, 0, 3));
        assert_eq!((view.next.as_deref(), view.held[0].how), (Some("quorate explain n3"), "paused"));
        assert_eq!(view.problems[1].cause, None);
    }
}
