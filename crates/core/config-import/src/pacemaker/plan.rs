//! The groups and resources while constraints still merge and connect them. Both are identified by their index.

use super::cib::Element;
use super::cib::pairs::Pairs;
use super::cib::value::{INFINITY, add_scores};
use super::context::Context;
use config_file::writer::Tree;
use std::collections::{BTreeMap, BTreeSet};

pub(super) const PRIMARY_ROLE: &str = "Primary Role";
pub(super) const STANDBY_ROLE: &str = "Standby Role";

pub(super) struct Resource<'a> {
    pub element: &'a Element,
    pub name: String,
    /// `None` for one that is not written. It remains so that dependencies lead through it.
    pub type_name: Option<String>,
    pub is_refused: bool,
    pub properties: BTreeMap<&'static str, Tree>,
    /// What an OCF agent gets.
    pub parameters: Pairs<'a>,
    /// The volume group that it activates, and the volume if it is only one.
    pub lvm: Option<(&'a str, Option<&'a str>)>,
    /// It is an NFS server whose exports are not in the CIB.
    pub serves_exports_file: bool,
}

impl<'a> Resource<'a> {
    pub(super) fn new(element: &'a Element) -> Resource<'a> {
        let (name, properties, parameters) = (element.id().to_owned(), BTreeMap::new(), Pairs::new());
        Resource {
            element,
            name,
            type_name: None,
            is_refused: false,
            properties,
            parameters,
            lvm: None,
            serves_exports_file: false,
        }
    }

    /// Returns whether it is written, by itself or as shares.
    pub(super) fn is_written(&self) -> bool {
        self.type_name.is_some() || self.serves_exports_file
    }

    pub(super) fn has_type(&self, type_name: &str) -> bool {
        self.type_name.as_deref() == Some(type_name)
    }
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Kind {
    Ordinary,
    /// A promotable clone of DRBD, which becomes an ordinary group.
    Drbd,
    Copies,
    Promotable,
}

impl Kind {
    pub(super) fn is_template(self) -> bool {
        matches!(self, Kind::Copies | Kind::Promotable)
    }
}

pub(super) struct Group<'a> {
    pub element: &'a Element,
    pub name: String,
    pub kind: Kind,
    pub clone_max: Option<usize>,
    pub is_interleaved: bool,
    pub resources: Vec<usize>,
    /// The location score on each node; `None` where an opt-in cluster has none.
    pub scores: Vec<Option<i64>>,
    pub stickiness: i64,
    /// An agent adds scores of its own, which are not in the CIB.
    pub has_promotion_scores: bool,
    /// The score that a node loses when the check fails.
    pub checks: BTreeMap<String, i64>,
    pub anti_affinity: BTreeSet<String>,
    /// The promotable template and the resource of its Primary Role or Standby Role.
    pub role: Option<(usize, usize)>,
    is_written: bool,
    merged_into: Option<usize>,
}

impl Group<'_> {
    /// Pacemaker starts nothing on a node with a negative score, but an agent may make up for one.
    pub(super) fn allows(&self, node: usize) -> bool {
        self.scores[node].is_some_and(|score| score >= 0) || self.has_promotion_scores && !self.bans(node)
    }

    /// Returns whether no further score can allow the node.
    fn bans(&self, node: usize) -> bool {
        self.scores[node].is_none_or(|score| score == -INFINITY)
    }
}

/// What an ID in a constraint stands for.
#[derive(Clone, Default)]
pub(super) struct Target {
    /// The group before any merge.
    pub group: usize,
    /// The resources that start first, and those that start last.
    pub first: Vec<usize>,
    pub last: Vec<usize>,
    pub is_refused: bool,
    /// Something of it is written as a resource.
    pub is_written: bool,
}

/// A node attribute that a resource measures.
#[derive(Clone)]
pub(super) struct Measurement {
    /// `None` if the CIB does not say what to probe.
    pub check: Option<String>,
    pub healthy_value: i64,
}

/// Dependencies without cycles.
#[derive(Default)]
pub(super) struct Graph(BTreeMap<usize, BTreeSet<usize>>);

impl Graph {
    pub(super) fn providers(&self, dependent: usize) -> impl Iterator<Item = usize> {
        self.0.get(&dependent).into_iter().flatten().copied()
    }

    /// Returns the providers of `start`, and in turn those of each provider that `descend` accepts.
    pub(super) fn walk(&self, start: usize, descend: impl Fn(usize) -> bool, context: &Context) -> BTreeSet<usize> {
        let (mut found, mut pending) = (BTreeSet::new(), vec![start]);
        while let Some(next) = pending.pop() {
            let providers = self.providers(next).take_while(|_| context.spend(1));
            pending.extend(providers.filter(|it| found.insert(*it) && descend(*it)));
        }
        found
    }

    pub(super) fn needs(&self, dependent: usize, provider: usize, context: &Context) -> bool {
        dependent == provider || self.walk(dependent, |_| true, context).contains(&provider)
    }

    /// Makes each of `dependents` depend on each of `providers`, unless that would close a cycle.
    pub(super) fn connect(&mut self, dependents: &[usize], providers: &[usize], context: &Context) -> bool {
        let is_possible = context.spend(dependents.len() * providers.len())
            && !providers.iter().any(|provider| dependents.iter().any(|it| self.needs(*provider, *it, context)));
        if is_possible {
            dependents.iter().for_each(|dependent| self.0.entry(*dependent).or_default().extend(providers));
        }
        is_possible
    }
}

#[derive(Default)]
pub(super) struct Plan<'a> {
    pub groups: Vec<Group<'a>>,
    pub resources: Vec<Resource<'a>>,
    pub group_dependencies: Graph,
    pub dependencies: Graph,
    pub targets: BTreeMap<&'a str, Target>,
    /// The Primary Role of each promotable template.
    pub primaries: BTreeMap<usize, Target>,
    /// The IDs that a tag or a resource template stands for.
    pub aliases: BTreeMap<&'a str, Vec<&'a str>>,
    pub measurements: BTreeMap<String, Measurement>,
    /// Pairs of groups that must not share a node, with the ID of the constraint.
    pub separations: BTreeMap<[usize; 2], &'a str>,
}

impl<'a> Plan<'a> {
    pub(super) fn add_group(&mut self, element: &'a Element, kind: Kind, context: &Context) -> usize {
        self.groups.push(Group {
            element,
            name: element.id().to_owned(),
            kind,
            clone_max: None,
            is_interleaved: false,
            resources: Vec::new(),
            scores: vec![(!context.is_opt_in).then_some(0); context.nodes.len()],
            stickiness: 0,
            has_promotion_scores: kind == Kind::Drbd,
            checks: BTreeMap::new(),
            anti_affinity: BTreeSet::new(),
            role: None,
            is_written: false,
            merged_into: None,
        });
        self.groups.len() - 1
    }

    pub(super) fn add_resource(&mut self, group: usize, resource: Resource<'a>) -> Target {
        let (index, is_refused, is_written) = (self.resources.len(), resource.is_refused, resource.is_written());
        self.resources.push(resource);
        self.groups[group].resources.push(index);
        self.groups[group].is_written |= is_written;
        Target { group, first: vec![index], last: vec![index], is_refused, is_written }
    }

    pub(super) fn add_role(&mut self, group: usize, template: usize, type_name: &str) -> Target {
        let mut role = Resource::new(self.groups[template].element);
        role.name = format!("{} {type_name}", role.name);
        role.type_name = Some(type_name.to_owned());
        self.groups[group].has_promotion_scores |= type_name == PRIMARY_ROLE;
        self.groups[group].role = Some((template, self.resources.len()));
        self.add_resource(group, role)
    }

    /// Returns the group that has the target's resources now.
    pub(super) fn group_of(&self, target: &Target) -> usize {
        self.groups[target.group].merged_into.unwrap_or(target.group)
    }

    pub(super) fn is_written(&self, group: usize) -> bool {
        self.groups[group].is_written
    }

    /// Returns whether both groups can run, but on no common node.
    pub(super) fn are_disjoint(&self, a: usize, b: usize) -> bool {
        let (a, b) = (&self.groups[a], &self.groups[b]);
        let share_node = |a: &Group, b: &Group| (0..a.scores.len()).any(|node| !a.bans(node) && !b.bans(node));
        share_node(a, a) && share_node(b, b) && !share_node(a, b)
    }

    /// Merges two ordinary groups. This has to precede all dependencies and separations between groups.
    pub(super) fn merge(&mut self, a: usize, b: usize) {
        // The name that the administrator gave to a group says more than that of a primitive or a disk.
        let rank = |index: usize| (self.groups[index].element.tag != "group", self.groups[index].kind == Kind::Drbd);
        let (kept, merged) = if rank(a) <= rank(b) { (a, b) } else { (b, a) };
        let Ok([to, from]) = self.groups.get_disjoint_mut([kept, merged]) else { return };
        to.resources.append(&mut from.resources);
        to.stickiness = add_scores(to.stickiness, from.stickiness);
        to.is_written |= std::mem::take(&mut from.is_written);
        to.has_promotion_scores |= from.has_promotion_scores;
        to.role = to.role.or(from.role.take());
        for (score, other) in to.scores.iter_mut().zip(&from.scores) {
            *score = score.zip(*other).map(|(a, b)| add_scores(a, b));
        }
        for (check, loss) in std::mem::take(&mut from.checks) {
            to.checks.entry(check).and_modify(|it| *it = loss.max(*it)).or_insert(loss);
        }
        from.merged_into = Some(kept);
        self.groups.iter_mut().filter(|it| it.merged_into == Some(merged)).for_each(|it| it.merged_into = Some(kept));
    }

    /// Makes a group depend on another one.
    pub(super) fn depend(&mut self, dependent: usize, provider: usize, context: &Context) -> Result<(), &'static str> {
        let kind = self.groups[provider].kind;
        if kind == Kind::Promotable && self.groups[dependent].role.is_some_and(|(template, _)| template != provider) {
            return Err("a group with a role can depend on only one promotable clone");
        }
        if kind.is_template() && self.are_disjoint(dependent, provider) {
            return Err("a group needs the copy on its own node, but the two have no node in common");
        }
        let is_connected = self.group_dependencies.connect(&[dependent], &[provider], context);
        is_connected.then_some(()).ok_or("the groups would depend on each other")
    }
}
