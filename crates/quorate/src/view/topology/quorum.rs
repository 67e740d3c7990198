//! The votes of the cluster, for `quorum show` and `status`.

use client as wire;
use model::NodeState;
use schemars::JsonSchema;
use serde::Serialize;

#[derive(Serialize, JsonSchema, Clone, PartialEq, Eq, Default, Debug)]
pub(crate) struct QuorumView {
    pub(crate) quorum: bool,
    /// Nodes with a vote.
    pub(crate) voters: Vec<String>,
    /// Voters that are up. Without quorum, those that the connected node can reach.
    pub(crate) voters_up: Vec<String>,
    /// Total number of votes.
    pub(crate) votes: usize,
    pub(crate) votes_needed: usize,
    /// Number of further voting nodes that can be lost, in the worst case.
    pub(crate) losses_left: usize,
    /// Nodes whose loss alone would break quorum.
    pub(crate) decisive: Vec<String>,
    /// The node that has a second vote, because the number of voting nodes is even.
    pub(crate) second_vote: Option<String>,
    pub(crate) witness: Option<WitnessView>,
}

#[derive(Serialize, JsonSchema, Clone, PartialEq, Eq, Debug)]
pub(crate) struct WitnessView {
    /// Name of the witness resource.
    pub(crate) resource: String,
    /// A directory, the provider and name of a bucket, or the ID of a disk.
    pub(crate) place: String,
    /// True if the witness currently votes, which it does while the number of voting nodes is even.
    pub(crate) votes: bool,
    /// Why a node cannot use it.
    pub(crate) failure: Option<String>,
}

impl QuorumView {
    /// Says what the loss of each node does to a pair without a witness, and how to get a third vote.
    pub(crate) fn pair_advice(&self) -> Option<String> {
        let ([a, b], None) = (self.voters.as_slice(), &self.witness) else { return None };
        let effect = match &self.second_vote {
            _ if !self.quorum => return self.start_advice(),
            Some(holder) => {
                let other = if holder == a { b } else { a };
                format!("{holder} keeps quorum without {other}. If {holder} is lost, all groups stop")
            }
            None => format!("If {a} or {b} is lost, all groups stop"),
        };
        Some(format!(
            "{effect}.\nTo survive the loss of either, add a witness on any NFS or SMB share: quorate quorum set --file-share DIR"
        ))
    }

    /// Names the nodes that a pair without quorum needs. The node with the second vote is enough.
    fn start_advice(&self) -> Option<String> {
        let missing = Vec::from_iter(self.voters.iter().filter(|voter| !self.voters_up.contains(voter)));
        let holder = self.second_vote.as_ref().filter(|holder| missing.contains(holder));
        let start = match (holder, missing.as_slice()) {
            (Some(node), _) | (None, &[node]) => format!("Start {node}. If it"),
            (None, [a, b]) => format!("Start {a} and {b}. If either"),
            (None, _) => return None,
        };
        Some(format!("{start} is lost for good, see `quorate quorum force --help`."))
    }

    /// Accounts for a node that holds the witness's vote, which would be lost with it, and for nodes that cannot use
    /// the witness.
    pub(crate) fn with_findings(mut self, findings: &[wire::Finding]) -> QuorumView {
        let holder = findings.iter().find(|finding| finding.check == service::WITNESS_VOTE_CHECK);
        if let Some(holder) = holder.filter(|_| self.decisive.is_empty()) {
            (self.losses_left, self.decisive) = (0, vec![holder.node.clone()]);
        }
        let errors =
            findings.iter().filter(|it| it.check == service::WITNESS_CHECK && it.severity() == wire::Severity::Error);
        if let Some(witness) = &mut self.witness {
            witness.failure = errors.clone().next().map(|it| format!("{}: {}", it.node, it.text));
        }
        let cut_off: Vec<&String> = errors.map(|finding| &finding.node).collect();
        if !cut_off.is_empty() && self.witness.as_ref().is_some_and(|witness| witness.votes) {
            self.losses_left = self.losses_left.min(self.voters_up.len().saturating_sub(self.votes_needed));
            if self.voters_up.len() <= self.votes_needed {
                let is_decisive = |name: &&String| self.decisive.contains(name) || cut_off.iter().any(|it| it != name);
                self.decisive = self.voters_up.iter().filter(is_decisive).cloned().collect();
            }
        }
        self
    }

    pub(crate) fn new(cluster: &wire::ClusterView, quorum: bool, nodes: &[wire::NodeView]) -> QuorumView {
        let is_present = |node: &&&wire::NodeView| match quorum {
            true => matches!(node.state(), NodeState::Up | NodeState::Paused),
            false => node.is_reachable(),
        };
        let voters: Vec<&wire::NodeView> = nodes.iter().filter(|node| node.is_voter).collect();
        let names = |nodes: &mut dyn Iterator<Item = &&wire::NodeView>| nodes.map(|node| node.name.clone()).collect();
        let voters_up: Vec<String> = names(&mut voters.iter().filter(is_present));
        let second_vote = super::super::text_or_none(cluster.second_vote.clone());
        let witness_votes = usize::from(cluster.witness.as_ref().is_some_and(|witness| witness.votes));
        let votes = voters.len() + witness_votes + usize::from(second_vote.is_some());
        let votes_needed = votes / 2 + 1;
        let weight = |name: &String| 1 + usize::from(second_vote.as_ref() == Some(name));
        let present = witness_votes + voters_up.iter().map(weight).sum::<usize>();
        let spare = present.saturating_sub(votes_needed);
        // Assume the worst case: the node with two votes is lost first.
        let second_vote_up = usize::from(second_vote.as_ref().is_some_and(|name| voters_up.contains(name)));
        QuorumView {
            quorum,
            voters: names(&mut voters.iter()),
            losses_left: spare.saturating_sub(second_vote_up).min(voters_up.len()),
            decisive: voters_up.iter().filter(|name| weight(name) > spare).cloned().collect(),
            voters_up,
            votes,
            votes_needed,
            second_vote,
            witness: cluster.witness.clone().map(|witness| WitnessView {
                resource: witness.name,
                place: witness.place,
                votes: witness.votes,
                failure: None,
            }),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn view(up: &[bool], second: &str, witness: bool) -> QuorumView {
        let node = |(at, up): (usize, &bool)| wire::NodeView {
            name: format!("n{}", at + 1),
            state: if *up { "Up" } else { "Down" }.into(),
            is_voter: true,
            ..wire::NodeView::default()
        };
        let cluster = wire::ClusterView {
            second_vote: second.into(),
            witness: witness.then(|| wire::WitnessView { votes: true, ..wire::WitnessView::default() }),
            ..wire::ClusterView::default()
        };
        QuorumView::new(&cluster, true, &up.iter().enumerate().map(node).collect::<Vec<_>>())
    }

    #[test]
    fn decisive_nodes_and_tolerated_losses_are_computed() {
        let decisive = |up: &[bool], second, witness| {
            let view = view(up, second, witness);
            (view.losses_left, view.decisive)
        };
        assert_eq!(decisive(&[true, true], "n1", false), (0, vec!["n1".to_owned()]));
        assert_eq!(decisive(&[true, true], "", true), (1, vec![]));
        assert_eq!(decisive(&[true, false], "n1", false), (0, vec!["n1".to_owned()]));
        assert_eq!(decisive(&[true, true, true], "", false), (1, vec![]));
        assert_eq!(decisive(&[true, true, false], "", false), (0, vec!["n1".to_owned(), "n2".to_owned()]));
        assert_eq!(decisive(&[true; 5], "", false), (2, vec![]));
        assert_eq!(decisive(&[true; 4], "n2", false), (1, vec![]));
    }

    #[test]
    fn pair_without_quorum_names_the_node_to_start() {
        let advice = |up: &[bool]| QuorumView { quorum: false, ..view(up, "n2", false) }.pair_advice();
        assert!(advice(&[true, false]).unwrap().starts_with("Start n2. "));
        assert!(advice(&[false, false]).unwrap().starts_with("Start n2. "));
        assert_eq!(advice(&[true, true]), None);
        let without_second_vote = QuorumView { quorum: false, ..view(&[false, false], "", false) };
        assert!(without_second_vote.pair_advice().unwrap().starts_with("Start n1 and n2. If either "));
    }

    #[test]
    fn witness_that_a_node_cannot_use_is_no_spare_vote() {
        let margin = |voters, check: &str, nodes: &[&str]| {
            let error = |node: &&str| wire::Finding {
                node: (*node).into(),
                check: check.into(),
                severity: wire::Severity::Error.into(),
                ..Default::default()
            };
            let view = view(&vec![true; voters], "", true).with_findings(&Vec::from_iter(nodes.iter().map(error)));
            (view.losses_left, view.decisive.join(" "))
        };
        assert_eq!(margin(2, "backup", &["n1"]), (1, String::new()));
        assert_eq!(margin(2, "witness", &["n1"]), (0, "n2".into()));
        assert_eq!(margin(2, "witness", &["n1", "n2"]), (0, "n1 n2".into()));
        assert_eq!(margin(4, "witness", &["n1"]), (1, String::new()));
    }
}
