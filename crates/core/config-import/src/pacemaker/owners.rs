//! Turns the scores and the stickiness of a group into its possible owners, its preferred owners and its failback.

use super::cib::value::add_scores;
use super::context::Context;
use super::plan::Group;
use crate::Verdict::Approximated;
use crate::configuration::{self, text};
use config_file::writer::Tree;
use std::cmp::Reverse;

/// Returns the number of possible owners. A group that `is_alone` in the CIB finds the same load on all nodes.
pub(super) fn write(group: &Group, is_alone: bool, written: &mut configuration::Group, context: &mut Context) -> usize {
    let names = |nodes: &[usize]| nodes.iter().map(|it| context.nodes[*it].name.clone()).collect();
    let mut allowed: Vec<usize> = (0..context.nodes.len()).filter(|node| group.allows(*node)).collect();
    if context.is_opt_in || allowed.len() < context.nodes.len() {
        written.possible_owners = names(&allowed);
    }
    allowed.sort_by_key(|node| (Reverse(group.scores[*node]), &context.nodes[*node].uname));
    let scores: Vec<i64> = allowed.iter().filter_map(|node| group.scores[*node]).collect();
    if let Some(worst) = scores.last() {
        let ranking = Ranking::new(group, &scores, is_alone);
        let listed =
            if ranking.breaks_ties_by_name { scores.len() } else { scores.partition_point(|score| score > worst) };
        written.preferred_owners = names(&allowed[..listed]);
        if ranking.fails_back {
            written.properties.push("AutoFailbackType", text("allow"));
        }
        ranking.differences.into_iter().for_each(|reason| context.judge(group.element, (Approximated, reason)));
    } else if !context.nodes.is_empty() {
        // An empty list of possible owners would mean all nodes.
        written.properties.push("ForbiddenNodes", Tree::texts(context.nodes.iter().map(|node| &node.name)));
        let reason = "Pacemaker allows no node to run all of its group, so each is forbidden; see quorate group allow";
        context.judge(group.element, (Approximated, reason));
    }
    allowed.len()
}

/// What the scores of the possible owners come to.
struct Ranking {
    fails_back: bool,
    /// Nodes with equal scores are listed too, in the order in which Pacemaker takes them.
    breaks_ties_by_name: bool,
    differences: Vec<&'static str>,
}

impl Ranking {
    /// `scores` has the highest first.
    fn new(group: &Group, scores: &[i64], is_alone: bool) -> Ranking {
        let is_single = !group.kind.is_template();
        let pairs =
            (1..scores.len()).flat_map(|worse| scores[..worse].iter().map(move |better| (*better, scores[worse])));
        let (ties, steps): (Vec<_>, Vec<_>) = pairs.partition(|(better, worse)| better == worse);
        // With a positive score, the present owner wins a tie.
        let pulls = |(better, worse): &(i64, i64)| *better > add_scores(*worse, group.stickiness.max(0));
        let fails_back = is_single && steps.iter().any(pulls) && group.role.is_none();
        let has_choice = is_single && scores.len() > 2 && !ties.is_empty();
        let breaks_ties_by_name = has_choice && is_alone && !fails_back && !group.has_promotion_scores;
        let differences = [
            (
                group.has_promotion_scores && scores.iter().any(|it| *it != 0),
                "its location scores are not added to those of the agent, and only -INFINITY bans a node",
            ),
            (
                is_single && !is_alone && group.stickiness <= 0 && ties.contains(&(0, 0)),
                "without stickiness, Pacemaker moves it to even out the load, and the cluster does not",
            ),
            (
                has_choice && !breaks_ties_by_name,
                "among nodes with equal scores, Pacemaker takes the least loaded one, and the cluster may take another",
            ),
            (
                fails_back && !steps.iter().all(pulls),
                "it fails back to every better node, although its stickiness outweighs some of them",
            ),
            (
                !is_single && !steps.is_empty(),
                "copies stay on their nodes, whereas unequal scores can make Pacemaker shuffle and restart instances",
            ),
        ];
        let differences = differences.into_iter().filter_map(|(applies, reason)| applies.then_some(reason)).collect();
        Ranking { fails_back, breaks_ties_by_name, differences }
    }
}
