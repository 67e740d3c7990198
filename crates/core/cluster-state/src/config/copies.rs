//! Derives which groups are templates and copies, and finds the ones that belong together (policies 33).
//!
//! Within an entry, a copy may outlive its template until `admin::groups::copies` has caught up. So the lookups here
//! accept ids that no longer exist.

use super::Config;
use super::derive::{Corruption, KeyReader};
use api::copies::{COPIES, COPY_NODE, COPY_OF};
use model::{GroupId, NodeId, ResourceId, Value, limit};
use std::collections::BTreeSet;
use std::str::FromStr;

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum GroupKind {
    Ordinary,
    /// Runs nothing itself. Its copies run on `count` nodes, or on all of them.
    Template {
        count: Option<u32>,
    },
    /// Never leaves its node.
    Copy {
        template: GroupId,
        node: NodeId,
    },
}

impl Config {
    pub(super) fn read_kind(&self, reader: &KeyReader<'_>) -> Result<GroupKind, Corruption> {
        if let Some(template) = self.read_copy_of(reader)? {
            let node = reader.dword(COPY_NODE)?.ok_or_else(|| reader.corruption("is a copy without a node"))?;
            return Ok(GroupKind::Copy { template, node: NodeId(node) });
        }
        Ok(match reader.key.value(COPIES) {
            Some(Value::Dword(count @ 1..)) => GroupKind::Template { count: limit::from_number(*count) },
            _ => GroupKind::Ordinary,
        })
    }

    pub(super) fn read_copy_of<Id: FromStr>(&self, reader: &KeyReader<'_>) -> Result<Option<Id>, Corruption> {
        reader.parsed(COPY_OF)
    }

    pub(super) fn index_kind(&mut self, id: GroupId, old: GroupKind, new: GroupKind) {
        if old == new {
            return;
        }
        match old {
            GroupKind::Ordinary => {}
            GroupKind::Template { .. } => drop(self.templates.remove(&id)),
            GroupKind::Copy { template, node } => {
                let copies = self.copies.entry(template).or_default();
                copies.remove(&node);
                if copies.is_empty() {
                    self.copies.remove(&template);
                }
            }
        }
        match new {
            GroupKind::Ordinary => {}
            GroupKind::Template { .. } => drop(self.templates.insert(id)),
            GroupKind::Copy { template, node } => drop(self.copies.entry(template).or_default().insert(node, id)),
        }
    }

    pub(super) fn check_copy_references(&self) -> Result<(), Corruption> {
        for group in self.groups.values() {
            let GroupKind::Copy { template, node } = group.kind else { continue };
            let originals = group.resources.iter().map(|id| self.resource(*id).copy_of);
            let is_whole = self.is_template(template)
                && self.nodes.contains_key(&node)
                && originals.eq(self.group(template).resources.iter().copied().map(Some));
            if !is_whole {
                return Err(Corruption(format!("The copy \"{}\" does not match a template and a node", group.name)));
            }
        }
        Ok(())
    }

    pub fn kind(&self, group: GroupId) -> GroupKind {
        if self.templates.is_empty() && self.copies.is_empty() {
            return GroupKind::Ordinary;
        }
        self.groups.get(&group).map_or(GroupKind::Ordinary, |group| group.kind)
    }

    pub fn is_template(&self, group: GroupId) -> bool {
        self.templates.contains(&group)
    }

    pub fn is_copy(&self, group: GroupId) -> bool {
        matches!(self.kind(group), GroupKind::Copy { .. })
    }

    pub fn is_ordinary(&self, group: GroupId) -> bool {
        self.kind(group) == GroupKind::Ordinary
    }

    pub fn is_in_template(&self, resource: ResourceId) -> bool {
        !self.templates.is_empty() && self.resource_groups.get(&resource).is_some_and(|group| self.is_template(*group))
    }

    /// Returns the copies of a template, sorted by node; none for any other group.
    pub fn copies_of(&self, template: GroupId) -> impl Iterator<Item = (NodeId, GroupId)> {
        self.copies.get(&template).into_iter().flatten().map(|(node, copy)| (*node, *copy))
    }

    pub fn copy_on(&self, template: GroupId, node: NodeId) -> Option<GroupId> {
        self.copies.get(&template)?.get(&node).copied()
    }

    /// Returns the copies of a template's resource, sorted by node; none for any other resource.
    pub fn copies_of_resource(&self, resource: ResourceId) -> impl Iterator<Item = (NodeId, ResourceId)> {
        let copies = self.resource_groups.get(&resource).into_iter().flat_map(|template| self.copies_of(*template));
        copies.filter_map(move |(node, copy)| Some((node, self.counterpart_in(copy, resource)?)))
    }

    /// Returns the resource, followed by its copies if it has any.
    pub fn with_copies(&self, resource: ResourceId) -> Vec<ResourceId> {
        [resource].into_iter().chain(self.copies_of_resource(resource).map(|(_, copy)| copy)).collect()
    }

    /// Returns the resource of a copy that was derived from `original`.
    pub fn counterpart_in(&self, copy: GroupId, original: ResourceId) -> Option<ResourceId> {
        self.groups.get(&copy)?.resources.iter().copied().find(|id| self.resource(*id).copy_of == Some(original))
    }

    /// Returns the templates whose local copies the group needs, directly or through other copies.
    pub(crate) fn required_templates(&self, group: GroupId) -> BTreeSet<GroupId> {
        let mut found = BTreeSet::new();
        let mut open = if self.templates.is_empty() { Vec::new() } else { vec![group] };
        while let Some(next) = open.pop().and_then(|id| self.groups.get(&id)) {
            open.extend(next.depends_on.iter().filter(|id| self.is_template(**id) && found.insert(**id)));
        }
        found
    }

    /// Returns the groups that need a local copy of the template, directly or through other copies.
    pub fn template_dependents(&self, template: GroupId) -> BTreeSet<GroupId> {
        let (mut found, mut open) = (BTreeSet::new(), vec![template]);
        while let Some(next) = open.pop() {
            let direct = self.group_dependencies.group_dependents.get(&next).into_iter().flatten();
            open.extend(direct.filter(|id| found.insert(**id) && self.is_template(**id)));
        }
        found
    }
}
