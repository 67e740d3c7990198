//! Merges the configurations of all nodes into groups and node checks.

mod checks;
mod grouping;
mod hooks;
mod owners;
mod resources;
mod weights;

use super::Node;
use crate::configuration::Group;
use crate::{Configuration, Report, shell};
use grouping::Member;

const NEEDS_NAMES: &str =
    "left out, because it is not the same on all nodes; name them with --node to keep each one's own";

pub(super) fn convert(nodes: &[Node], report: &mut Report) -> Configuration {
    let mut configuration = Configuration::default();
    for members in grouping::find_groups(nodes, report) {
        let mut group = Group::default();
        owners::convert(&members, nodes.len(), &mut group, report);
        checks::convert(&members, &mut group, &mut configuration, report);
        hooks::convert(&members, &mut group, report);
        group.resources = resources::convert(&members, &mut configuration.resource_names, report);
        let name = configuration.add_group(members[0].name(), group);
        for block in members.iter().flat_map(Member::blocks) {
            report.exact(block.construct, format!("group {name}"));
        }
    }
    nodes.iter().for_each(|node| checks::report_untracked(&node.config, report));
    configuration
}

/// Combines a command for each member into one. Nodes without a file run that of the last member, like another backup.
/// Returns `None` if the commands differ and the nodes have no names.
fn command_by_node(members: &[Member], commands: &[String]) -> Option<String> {
    let default = commands.last()?;
    let special = members.iter().zip(commands).filter(|(_, command)| *command != default);
    let arms: Option<Vec<_>> = special.map(|(member, it)| Some((member.node.name.as_deref()?, it.as_str()))).collect();
    Some(shell::case("QUORATE_NODE", &arms?, default))
}
