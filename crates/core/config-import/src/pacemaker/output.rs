//! Writes the plan into the configuration.

use super::cib::value::INFINITY;
use super::context::Context;
use super::plan::{Group, Kind, Plan};
use super::resources::description;
use crate::Verdict::{Approximated, Exact};
use crate::configuration::{self, Names, text};
use config_file::writer::{Entries, Tree};
use resource_schema::DRBD;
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
    let is_alone = plan.groups.iter().filter(|group| !group.resources.is_empty()).count() == 1;
    for (index, name) in &groups {
        let group = &plan.groups[*index];
        let mut written = configuration::Group::default();
        if group.element.tag != "primitive"
            && let Some(description) = description(group.element, context)
        {
            written.properties.push("Description", text(description));
        }
        let owners = super::owners::write(group, is_alone, &mut written, context);
        if group.kind.is_template() {
            write_copies(group, owners, &mut written.properties, context);
        } else {
            write_checks(*index, plan, &mut written.properties, context);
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

fn write_copies(group: &Group, owners: usize, properties: &mut Entries, context: &mut Context) {
    let (copies, reason) = match group.clone_max.filter(|max| *max < owners || owners == 0 && *max < 64) {
        None => (text("all"), group.clone_max.map(|_| "nodes that join later may get copies beyond clone-max")),
        Some(_) if group.kind == Kind::Promotable => {
            (text("all"), Some("it runs on more nodes than clone-max allows, unless you restrict possibleOwners"))
        }
        Some(max) => (Tree::Number(max as u64), Some("a replacement may start while another copy is still stopping")),
    };
    properties.push("Copies", copies);
    if group.resources.len() > 1 {
        context.judge(group.element, (Approximated, "where a member cannot start, those before it keep running"));
    }
    if let Some(reason) = reason {
        context.judge(group.element, (Approximated, reason));
    }
}

fn write_checks(group: usize, plan: &Plan, properties: &mut Entries, context: &Context) {
    // Templates cannot have checks, so their dependents take them.
    let is_template = |it: usize| plan.groups[it].kind.is_template();
    let templates = plan.group_dependencies.walk(group, is_template, context).into_iter().filter(|it| is_template(*it));
    let mut checks: BTreeMap<&String, &i64> = BTreeMap::new();
    for (name, loss) in templates.chain([group]).flat_map(|it| &plan.groups[it].checks) {
        checks.entry(name).and_modify(|it| *it = loss.max(it)).or_insert(loss);
    }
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
