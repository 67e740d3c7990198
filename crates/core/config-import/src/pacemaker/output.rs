//! Writes the plan into the configuration.

use super::cib::value::INFINITY;
use super::context::Context;
use super::plan::{Group, Kind, Plan};
use super::resources::description;
use crate::Verdict::{Approximated, Exact};
use crate::configuration::{self, Names, text};
use config_file::writer::{Entries, Tree};
use resource_schema::DRBD;
use std::cmp::Reverse;
use std::collections::BTreeMap;

const WEIGHT_MAX: i64 = 1000;

/// The final names of what is written, by index.
type NameTable = BTreeMap<usize, String>;

pub(super) fn write(plan: &Plan, context: &mut Context) {
    let mut names = Names::default();
    let groups = (0..plan.groups.len()).filter(|it| plan.is_written(*it));
    let groups: NameTable = groups.map(|it| (it, names.unique(&plan.groups[it].name))).collect();
    let resources = plan.resources.iter().enumerate().filter(|(_, it)| it.type_name.is_some());
    let resources: NameTable =
        resources.map(|(index, it)| (index, context.configuration.resource_names.unique(&it.name))).collect();
    for (index, name) in &groups {
        let group = &plan.groups[*index];
        let mut written = configuration::Group::default();
        if group.element.tag != "primitive"
            && let Some(description) = description(group.element, context)
        {
            written.properties.push("Description", text(description));
        }
        let owners = write_owners(group, &mut written, context);
        if group.kind.is_template() {
            write_copies(group, owners, &mut written.properties, context);
        } else {
            write_checks(*index, plan, &mut written.properties);
        }
        written.properties.push_non_empty("AntiAffinityClassNames", Tree::texts(&group.anti_affinity));
        let providers = plan.group_dependencies.walk(*index, |it| !groups.contains_key(&it), context);
        written.depends_on = providers.iter().filter_map(|it| groups.get(it).cloned()).collect();
        for member in &group.resources {
            written.resources.extend(to_resource(*member, name, plan, &resources, context));
            if owners > 2 && plan.resources[*member].has_type(DRBD) {
                let reason = "use quorate group forbid for the nodes without a replica";
                context.judge(plan.resources[*member].element, (Approximated, reason));
            }
        }
        context.configuration.add_group(name, written);
    }
    for (pair, id) in &plan.separations {
        context.configuration.add_separation(id, pair.iter().filter_map(|it| groups.get(it)));
    }
}

/// Returns the number of possible owners.
fn write_owners(group: &Group, written: &mut configuration::Group, context: &mut Context) -> usize {
    let names = |nodes: &[usize]| nodes.iter().map(|it| context.nodes[*it].name.clone()).collect();
    let mut allowed: Vec<usize> = (0..context.nodes.len()).filter(|node| group.allows(*node)).collect();
    if context.is_opt_in || allowed.len() < context.nodes.len() {
        written.possible_owners = names(&allowed);
    }
    let score = |node: &usize| group.scores[*node].unwrap_or(0);
    allowed.sort_by_key(|node| Reverse(score(node)));
    if let (Some(best), Some(worst)) = (allowed.first().map(score), allowed.last().map(score)) {
        written.preferred_owners = names(&allowed[..allowed.partition_point(|node| score(node) > worst)]);
        // The agent's scores decide about a promotion too, and they are not in the CIB.
        let can_fail_back = !group.kind.is_template() && group.role.is_none() && group.stickiness < INFINITY;
        if can_fail_back && best - worst > group.stickiness.max(0) {
            written.properties.push("AutoFailbackType", text("allow"));
        }
    } else if !context.nodes.is_empty() {
        // An empty list of possible owners would mean all nodes.
        written.properties.push("ForbiddenNodes", Tree::texts(context.nodes.iter().map(|node| &node.name)));
        let reason = "Pacemaker allows no node to run all of its group, so each is forbidden; see quorate group allow";
        context.judge(group.element, (Approximated, reason));
    }
    allowed.len()
}

fn write_copies(group: &Group, owners: usize, properties: &mut Entries, context: &mut Context) {
    let (copies, reason) = match group.clone_max.filter(|max| *max < owners || owners == 0 && *max < 64) {
        None => (text("all"), group.clone_max.map(|_| "nodes that join later may get copies beyond clone-max")),
        Some(_) if group.kind == Kind::Promotable => {
            (text("all"), Some("it runs on more nodes than clone-max allows, unless you restrict possibleOwners"))
        }
        Some(max) => (Tree::Number(max as u64), Some("a replacement may start while another copy is still stopping")),
    };
    properties.push("Copies", copies);
    if let Some(reason) = reason {
        context.judge(group.element, (Approximated, reason));
    }
}

fn write_checks(group: usize, plan: &Plan, properties: &mut Entries) {
    // Templates cannot have checks, so their dependents take them.
    let templates = plan.group_dependencies.providers(group).filter(|it| plan.groups[*it].kind.is_template());
    let checks: BTreeMap<&String, &i64> = templates.chain([group]).flat_map(|it| &plan.groups[it].checks).collect();
    let items = checks.iter().map(|(name, loss)| match **loss {
        INFINITY => (*name).clone(),
        loss => format!("{name}:{}", loss.min(WEIGHT_MAX)),
    });
    properties.push_non_empty("NodeChecks", Tree::texts(items));
    if checks.values().any(|loss| **loss == INFINITY) {
        properties.push("StopWhenChecksFail", Tree::Bool(true));
    }
}

fn to_resource(
    index: usize,
    group_name: &str,
    plan: &Plan,
    names: &NameTable,
    context: &mut Context,
) -> Option<configuration::Resource> {
    let resource = &plan.resources[index];
    let (name, type_name) = (names.get(&index)?.clone(), resource.type_name.clone()?);
    context.judge(resource.element, (Exact, format!("{type_name} {name} in the group {group_name}")));
    let (mut properties, mut private_properties) = (Entries::default(), Entries::default());
    if resource.element.tag == "primitive"
        && let Some(description) = description(resource.element, context)
    {
        properties.push("Description", text(description));
    }
    resource.properties.iter().for_each(|(name, value)| properties.push_non_empty(name, value.clone()));
    resource.parameters.iter().for_each(|(name, pair)| private_properties.push(name, text(pair.value())));
    let providers = plan.dependencies.walk(index, |it| !names.contains_key(&it), context);
    let depends_on = providers.iter().filter_map(|it| names.get(it).cloned()).collect();
    Some(configuration::Resource { name, type_name, depends_on, properties, private_properties })
}
