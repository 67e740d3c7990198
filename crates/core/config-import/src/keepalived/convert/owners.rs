//! Turns priorities into preferred owners, and preemption into failback.

use super::Member;
use crate::configuration::{Group, text};
use crate::{Report, Verdict};

pub(super) fn convert(members: &[Member], node_count: usize, group: &mut Group, report: &mut Report) {
    let names: Vec<String> = members.iter().filter_map(|member| member.node.name.clone()).collect();
    let first = &members[0];
    // Nodes of equal priority do not preempt each other.
    let fails_back = first.preempts() && members.get(1).is_none_or(|second| second.priority() < first.priority());
    let failback = if fails_back { "allow" } else { "prevent" };
    group.properties.push("AutoFailbackType", text(failback));
    if node_count > 1 || first.instances[0].election.starts_as_master {
        group.preferred_owners = names.clone();
    }
    let (verdict, reason) = judge_priorities(members, node_count, failback);
    for member in members {
        for instance in &member.instances {
            let election = &instance.election;
            let line = election.priority_line.as_ref().unwrap_or(&instance.construct);
            report.add(line, verdict, &reason);
            if election.priority() != member.priority() {
                report.approximate(line, format!("the priority of {} counts for the group", member.instances[0].name));
            }
            if members.len() < node_count {
                let effect = if names.is_empty() {
                    "without --node, any node can own it"
                } else {
                    "possibleOwners has the others"
                };
                report.approximate(&instance.construct, format!("some nodes lack this instance; {effect}"));
            }
            let Some(line) = &election.preemption_line else { continue };
            report.exact(line, format!("AutoFailbackType={failback}"));
            if election.has_nopreempt && election.preempts() {
                report.approximate(line, "ignored, as keepalived does with state MASTER or priority 255");
            } else if election.has_nopreempt && fails_back {
                report.approximate(line, "the group fails back, since the node with the highest priority preempts");
            }
        }
    }
    if members.len() < node_count {
        group.possible_owners = names;
    }
}

fn judge_priorities(members: &[Member], node_count: usize, failback: &str) -> (Verdict, String) {
    let ties = members.windows(2).filter(|pair| pair[0].priority() == pair[1].priority()).count();
    // The last node has nobody to preempt.
    let preempt_alike = members.windows(2).all(|pair| pair[0].preempts() == members[0].preempts());
    let difference = if members[0].node.name.is_none() {
        "the order of the nodes is lost, and failback with it; name the node of each file with --node"
    } else if node_count == 1 {
        "the other priorities are unknown, so the node is preferred only with state MASTER; give the files of all nodes"
    } else if !preempt_alike || (1..members.len() - 1).contains(&ties) {
        "preferredOwners; only some nodes preempt each other, whereas AutoFailbackType applies to all"
    } else if ties > 0 {
        "preferredOwners; among equal priorities the order of the files decides, and not the highest address"
    } else {
        return (Verdict::Exact, format!("preferredOwners, with AutoFailbackType={failback}"));
    };
    (Verdict::Approximated, difference.into())
}
