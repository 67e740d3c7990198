//! Validation checks that span the nodes: reachability, clocks, versions, votes and possible owners.

use super::PeerReport;
use crate::finding::finding;
use crate::runtime::display::node_name;
use crate::runtime::published_state::PublishedState;
use cluster_state::State;
use model::{GroupId, NodeId, VoterId};
use proto::client::Severity::{Error, Passed, Warning};
use proto::client::{Finding, MachineFacts};

/// Maximum clock skew. Event times and failback windows use the leader's clock.
const CLOCK_SKEW_MAX_MS: u64 = 1_000;

pub fn findings(published: &PublishedState, me: NodeId, own: &MachineFacts, reports: &[PeerReport]) -> Vec<Finding> {
    let state = &published.state;
    let mut findings = Vec::new();
    for node in state.config().nodes.values().filter(|node| node.id != me) {
        match reports.iter().find(|report| report.node == node.id) {
            Some(report) => compare(&node.name, own, report, state.members().lease_ms, &mut findings),
            None => findings.push(finding(
                Error,
                &node.name,
                model::level::REACHABLE_CHECK,
                "it does not answer",
                "quorate node list",
            )),
        }
    }
    findings.push(check_votes(published));
    findings.extend(state.groups_by_name().filter_map(|group| check_possible_owners(state, group.id)));
    if state.upgrade_target().is_some_and(|target| target.level > state.version().level) {
        let text = "every node can run a higher functional level";
        findings.push(finding(Warning, "", "functional level", text, "quorate cluster upgrade --plan"));
    }
    findings
}

fn compare(node: &str, own: &MachineFacts, report: &PeerReport, lease_ms: u64, findings: &mut Vec<Finding>) {
    let PeerReport { facts, round_trip_ms, ahead_ms, .. } = report;
    let text = format!("a round trip takes {round_trip_ms} ms; a lease lasts {lease_ms} ms");
    let latency = if 4 * round_trip_ms > lease_ms { Warning } else { Passed };
    findings.push(finding(latency, node, "latency", text, ""));
    let direction = if *ahead_ms < 0 { "behind" } else { "ahead" };
    let skew_ms = ahead_ms.unsigned_abs();
    findings.push(match skew_ms > CLOCK_SKEW_MAX_MS + round_trip_ms {
        true => finding(Warning, node, "clock", format!("its clock is {skew_ms} ms {direction}"), "timedatectl"),
        false => finding(Passed, node, "clock", "its clock is in sync", ""),
    });
    if facts.zone_offset_s != own.zone_offset_s {
        let text = "its time zone differs: failback windows shift while it is the leader";
        findings.push(finding(Warning, node, "time zone", text, "timedatectl"));
    }
    if facts.version != own.version {
        let text = format!("it runs version {}, but the queried node runs {}", facts.version, own.version);
        findings.push(finding(Warning, node, "version", text, "quorate node list"));
    }
}

/// Checks whether the cluster survives the loss of any one node.
fn check_votes(published: &PublishedState) -> Finding {
    let (state, voters) = (&published.state, &published.status.voters);
    let second = voters.voters.iter().find_map(|voter| voter.second_of());
    let witness = usize::from(voters.voters.iter().any(|voter| voter.witness_place().is_some()));
    let up: Vec<VoterId> = voters.nodes().filter(|voter| state.active_incarnation(voter.node).is_some()).collect();
    let has_second = second.is_some_and(|second| up.contains(&second));
    let present = up.len() + witness + usize::from(has_second);
    let (check, spare) = ("votes", present.saturating_sub(voters.voters.len() / 2 + 1));
    match (second.filter(|_| has_second), spare) {
        _ if voters.voters.len() == 1 => finding(
            Warning,
            "",
            check,
            "one node has the only vote: its loss stops the cluster",
            "quorate node add --help",
        ),
        (Some(second), 1) => {
            let text = format!("{} has two votes: its loss stops the cluster", node_name(state, second.node));
            finding(Warning, "", check, text, "quorate quorum set --help")
        }
        (_, 0) => {
            let (up, all) = (up.len(), voters.nodes().count());
            let text = format!("{up} of {all} voting nodes are up: the loss of one more stops the cluster");
            finding(Error, "", check, text, "quorate node list")
        }
        (second, spare) => {
            let spare = spare - usize::from(second.is_some());
            finding(Passed, "", check, format!("the cluster survives the loss of {spare} voting nodes"), "")
        }
    }
}

/// Reports a group that fewer than two nodes may run, since it cannot fail over.
fn check_possible_owners(state: &State, group: GroupId) -> Option<Finding> {
    let config = state.config();
    let group = config.groups.get(&group).filter(|group| !group.resources.is_empty() && config.nodes.len() > 1)?;
    // A copy belongs to its node, and the other nodes have theirs.
    let group = Some(group).filter(|group| !config.is_copy(group.id))?;
    let owners = state.possible_owners_of_group(group.id);
    let text = match owners.as_slice() {
        [] => format!("no node may run all resources of group {}", group.name),
        [only] => format!("only {} may run group {}", node_name(state, *only), group.name),
        _ => return None,
    };
    let next = format!("quorate group allow {} NODE", model::shell_word(&group.name));
    Some(finding(if owners.is_empty() { Error } else { Warning }, "", "owners", text, &next))
}
