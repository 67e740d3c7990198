//! Resolves the IDs, tags, templates, patterns and sets of constraints.

use crate::pacemaker::cib::Element;
use crate::pacemaker::cib::value::{self, Role};
use crate::pacemaker::context::Context;
use crate::pacemaker::plan::{Plan, Target};

/// A link takes far more memory and time than other steps.
const STEPS_PER_LINK: usize = 50;
const TOO_LARGE: &str = "it is too large";
pub(super) const NAMES_REFUSED: &str = "it names a refused resource";

/// A resource's ID, with the role or action that the constraint gives it.
pub(super) type Reference<'a> = (&'a str, &'a str);

/// Two resources that a constraint relates, and the set that contains both, if one does.
pub(super) type Link<'a> = (Reference<'a>, Reference<'a>, Option<&'a Element>);

pub(super) fn expand<'a>(
    (id, qualifier): Reference<'a>,
    plan: &Plan<'a>,
    context: &Context,
) -> Result<Vec<Reference<'a>>, &'static str> {
    let ids = plan.aliases.get(id).map_or(std::slice::from_ref(&id), Vec::as_slice);
    context.spend(ids.len()).then(|| ids.iter().map(|id| (*id, qualifier)).collect()).ok_or(TOO_LARGE)
}

pub(super) fn set_members<'a>(
    set: &'a Element,
    qualifier: &str,
    plan: &Plan<'a>,
    context: &Context,
) -> Result<Vec<Reference<'a>>, &'static str> {
    let members = set.children_named("resource_ref").map(|it| expand((it.id(), set.text(qualifier)), plan, context));
    Ok(members.collect::<Result<Vec<_>, _>>()?.concat())
}

pub(super) fn is_sequential(set: &Element) -> bool {
    value::boolean(set.text("sequential")) != Some(false)
}

pub(super) fn product<'a>(
    left: &[Reference<'a>],
    right: &[Reference<'a>],
    set: Option<&'a Element>,
    context: &Context,
) -> Result<Vec<Link<'a>>, &'static str> {
    let links = left.iter().flat_map(|a| right.iter().map(move |b| (*a, *b, set)));
    context.spend(left.len() * right.len() * STEPS_PER_LINK).then(|| links.collect()).ok_or(TOO_LARGE)
}

pub(super) fn resolve(id: &str, role: Role, plan: &Plan, context: &Context) -> Result<Target, &'static str> {
    let target = plan.targets.get(id).ok_or("it names a resource that does not exist")?;
    let target = plan.primaries.get(&target.group).filter(|_| role == Role::Promoted).unwrap_or(target);
    context.spend(target.first.len() + context.nodes.len()).then(|| target.clone()).ok_or(TOO_LARGE)
}

/// Returns the top-level resources that an `rsc-pattern` matches, if wildcards can express it.
pub(super) fn matching<'a>(pattern: &str, plan: &Plan<'a>, context: &Context) -> Result<Vec<&'a str>, &'static str> {
    const UNSUPPORTED: &str = "rsc-pattern may have only ^, $, ., .* and [...]; name the resources instead";
    let (is_inverted, pattern) = pattern.strip_prefix('!').map_or((false, pattern), |rest| (true, rest));
    let pattern = pattern.strip_prefix('^').map_or_else(|| format!(".*{pattern}"), str::to_owned);
    let pattern = pattern.strip_suffix('$').map_or_else(|| format!("{pattern}.*"), str::to_owned);
    if !pattern.replace(".*", "").chars().all(|c| c.is_alphanumeric() || "_-.[]".contains(c)) {
        return Err(UNSUPPORTED);
    }
    if !context.spend(plan.groups.len() * pattern.len()) {
        return Err(TOO_LARGE);
    }
    let mut wildcards: Vec<char> = pattern.replace(".*", "*").replace('.', "?").chars().collect();
    wildcards.dedup_by(|a, b| (*a, *b) == ('*', '*'));
    let wildcards = glob::Pattern::new(&String::from_iter(wildcards)).map_err(|_| UNSUPPORTED)?;
    let ids = plan.groups.iter().filter(|group| group.role.is_none()).map(|group| group.element.id());
    Ok(ids.filter(|id| wildcards.matches(id) != is_inverted).collect())
}
