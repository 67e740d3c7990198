//! Renders `status` on one screen, with the most important facts first.

use super::super::{Cell, Page, Table};
use super::event::short_time;
use crate::render::text::printable;
use crate::render::topology::node::node_state;
use crate::render::workloads::replica::replica_list;
use crate::view::{FindingView, Held, OverviewView, Problem, QuorumView};
use jiff::Timestamp;
use model::NodeState;
use std::collections::BTreeMap;

/// Maximum number of lines per list, so that all lists fit on one screen.
const LINES_MAX: usize = 16;

pub(crate) fn overview_page(page: &Page, view: &OverviewView) -> String {
    let advice = view.votes.pair_advice().map_or(String::new(), |advice| format!("{advice}\n"));
    let mut text = format!("{}\n{advice}\n", quorum_sentence(view));
    // In a large cluster, nodes that are Up are only counted.
    let (shown, omitted): (Vec<_>, Vec<_>) =
        view.nodes.iter().partition(|node| view.nodes.len() <= LINES_MAX || node.state != NodeState::Up.name());
    let nodes = Table::of(&shown)
        .name("NODE", |node| Cell::new(&node.name))
        .fixed("STATE", |node| node_state(node))
        .fixed("GROUPS", |node| Cell::number(node.groups.len()));
    text.push_str(&nodes.render(page));
    if !omitted.is_empty() {
        text.push_str(&format!("{} other nodes are Up\n", omitted.len()));
    }
    if !view.replicas.is_empty() {
        text.push_str(&format!("\n{}", replica_list(page, &view.replicas)));
    }
    add_list(&mut text, "Problems", view.problems.iter().map(problem_sentence));
    add_list(&mut text, "Held by an administrator", view.held.iter().map(held_sentence));
    add_list(&mut text, "Warnings", view.service.warnings.iter().cloned().chain(finding_lines(&view.findings)));
    if let Some(next) = &view.next {
        text.push_str(&format!("\nnext:  {next}\n"));
    }
    if view.as_wanted {
        text.push_str("\nEverything is running as expected.\n");
    }
    text
}

/// Merges identical findings from several nodes into one line.
fn finding_lines(findings: &[FindingView]) -> Vec<String> {
    let mut nodes: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
    for finding in findings {
        nodes.entry(&finding.text).or_default().extend(finding.node.as_deref());
    }
    let line = |(text, nodes): (&str, Vec<&str>)| match nodes.as_slice() {
        [] => text.to_owned(),
        nodes => format!("{}: {text}", nodes.join(", ")),
    };
    nodes.into_iter().map(line).collect()
}

fn add_list(text: &mut String, title: &str, lines: impl Iterator<Item = String>) {
    let lines: Vec<String> = lines.collect();
    if lines.is_empty() {
        return;
    }
    text.push_str(&format!("\n{title}:\n"));
    lines.iter().take(LINES_MAX).for_each(|line| text.push_str(&format!("  {}\n", printable(line))));
    if lines.len() > LINES_MAX {
        text.push_str(&format!("  and {} more; `quorate status -o json` lists all\n", lines.len() - LINES_MAX));
    }
}

/// Describes the quorum and which failure would lose it, which an administrator must know before working on a node.
fn quorum_sentence(view: &OverviewView) -> String {
    let (cluster, up, voters) = (&view.service.cluster_name, view.voters_up.len(), view.voters);
    if !view.quorum {
        let (node, cause) = (&view.service.node_name, no_quorum_cause(&view.votes));
        let itself = if view.votes.voters.contains(node) { ", itself included" } else { "" };
        return format!(
            "Cluster {cluster} has no quorum: {node} reaches {up} of {voters} voting nodes{itself}, {cause}"
        );
    }
    let tolerance = match view.votes.decisive.as_slice() {
        [] => format!("losing {} of them would break quorum", view.losses_left + 1),
        [only] => format!("losing {only} would break quorum"),
        all => format!("losing any of them ({}) would break quorum", all.join(", ")),
    };
    let witness = view.votes.witness.as_ref().is_some_and(|witness| witness.votes);
    let witness = if witness { " with a witness" } else { "" };
    format!("Cluster {cluster} has quorum: {up} of {voters} voting nodes are up{witness}, and {tolerance}")
}

fn no_quorum_cause(view: &QuorumView) -> String {
    let up = view.voters_up.len();
    let second = view.second_vote.as_ref().is_some_and(|holder| view.voters_up.contains(holder));
    if up + usize::from(second) < view.votes_needed {
        format!("and needs {} of {} votes", view.votes_needed, view.votes)
    } else if up < view.voters.len() {
        // A node that was down does not know where dynamic quorum has moved the votes meanwhile.
        "but no leader answers. If that lasts, start the nodes that were up last".to_owned()
    } else {
        "but no leader answers".to_owned()
    }
}

pub(crate) fn problem_sentence(problem: &Problem) -> String {
    let Problem { kind, name, state, cause } = problem;
    // The name of a health fault is its description, which is a sentence already.
    if kind == "health" {
        return format!("health fault: {name}");
    }
    if kind == "degraded" {
        return name.clone();
    }
    let because = cause.as_ref().map_or(String::new(), |cause| format!(": {cause}"));
    format!("{kind} {name} is {state}{because}")
}

fn held_sentence(held: &Held) -> String {
    let since = held.since.as_ref().map_or(String::new(), |since| format!(" since {} UTC", short_time(since)));
    format!("{} {} is {}{since}", held.kind, held.name, held.how)
}

/// Returns the warning printed above output that may be stale.
pub(crate) fn no_quorum_line(time: &str) -> String {
    let Ok(time) = time.parse::<Timestamp>() else { return "no quorum, and no known state".to_owned() };
    let today = Timestamp::now().strftime("%Y-%m-%d").to_string() == time.strftime("%Y-%m-%d").to_string();
    let time_format = if today { "%H:%M:%S" } else { "%Y-%m-%d %H:%M:%S" };
    format!("no quorum, last known state as of {} UTC", time.strftime(time_format))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn missing_votes_are_blamed_only_if_votes_are_missing() {
        let cause = |up: usize| {
            let names = |count: usize| (1..=count).map(|node| format!("n{node}")).collect();
            let (voters, voters_up) = (names(3), names(up));
            no_quorum_cause(&QuorumView { voters, voters_up, votes: 3, votes_needed: 2, ..Default::default() })
        };
        assert_eq!(cause(1), "and needs 2 of 3 votes");
        assert!(cause(2).ends_with("start the nodes that were up last"));
        assert_eq!(cause(3), "but no leader answers");
    }

    #[test]
    fn health_fault_is_shown_as_its_description() {
        let problem = Problem::from(&client::Problem::new("health", "the loss of n2 would stop group App", "", ""));
        assert_eq!(problem_sentence(&problem), "health fault: the loss of n2 would stop group App");
    }
}
