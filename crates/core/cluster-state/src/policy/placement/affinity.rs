//! Affinity rules (policies 9.29 to 9.36). They are hard constraints, and only enabled rules apply.
//!
//! Groups that share a SameNode rule and run on one node move together: moving one takes its companions along,
//! transitively. A rule therefore keeps groups together without pinning them to a node.

use super::eligibility::Unsuitable;
use crate::config::AffinityRuleConfig;
use crate::policy::events::{name_of_group, name_of_node};
use crate::runtime::AffinityTag;
use crate::state::State;
use model::fold::{Folded, fold};
use model::{AffinityType, GroupId, Message, NodeId, NodeState, message};
use std::collections::BTreeSet;

impl State {
    /// Returns the affinity rule that running the group on the node would violate. Other groups count where they run or
    /// are about to run. Groups of a dead node are about to fail over and do not count.
    pub fn affinity_obstacle(&self, group: GroupId, node: NodeId) -> Option<Unsuitable> {
        self.enabled_rules(group).find_map(|(key, rule, kind)| self.violated_rule(group, node, key, rule, kind))
    }

    /// Describes how the groups of an enabled rule currently violate it, which a request can cause; `None` if they
    /// comply.
    pub fn violation(&self, rule: &AffinityRuleConfig) -> Option<Message> {
        let kind = rule.kind.filter(|_| rule.enabled)?;
        let key = fold(&rule.name);
        let running = rule.groups.iter().filter(|group| self.allocation(**group).is_some());
        running.copied().find_map(|group| {
            let node = self.group(group).owner;
            let Unsuitable::Affinity { why, .. } = self.violated_rule(group, node, &key, rule, kind)? else {
                return None;
            };
            let (group, node) = (name_of_group(self, group), name_of_node(self, node));
            Some(message!(GroupIsWhere { group, node, why }))
        })
    }

    fn enabled_rules(&self, group: GroupId) -> impl Iterator<Item = (&Folded, &AffinityRuleConfig, AffinityType)> {
        let keys = self.config.rules_by_group.get(&group).into_iter().flatten();
        keys.filter_map(|key| {
            let rule = self.config.affinity_rules.get(key).filter(|rule| rule.enabled)?;
            Some((key, &**rule, rule.kind?))
        })
    }

    fn violated_rule(
        &self,
        group: GroupId,
        node: NodeId,
        key: &Folded,
        rule: &AffinityRuleConfig,
        kind: AffinityType,
    ) -> Option<Unsuitable> {
        let tag = AffinityTag::Rule(key.clone());
        let outermost = |node: NodeId| self.roster_entry(node).map(|entry| entry.outermost);
        // Its companions on the current owner will move with it.
        let left_behind = self.group(group).owner;
        let along = kind == AffinityType::SameNode && self.group(group).settled && node != left_behind;
        let violates = |other: &NodeId| match kind {
            AffinityType::SameNode => *other != node && !(along && *other == left_behind),
            AffinityType::DifferentNode => *other == node,
            AffinityType::SameFaultDomain => outermost(*other) != outermost(node),
            AffinityType::DifferentFaultDomain => outermost(*other) == outermost(node),
        };
        let is_alive = |other: &NodeId| self.roster_entry(*other).is_some_and(|entry| entry.state != NodeState::Down);
        let mut others = self.runtime.occupancy.others_with(&tag, self.allocation(group));
        let other = others.find(|other| is_alive(other) && violates(other))?;
        let holder = self.holder_of(&tag, other, group)?;
        let same = other == node;
        let (holder, other) = (name_of_group(self, holder), name_of_node(self, other));
        let why = match kind {
            AffinityType::SameNode => message!(LacksGroupThatIsOn { holder, other }),
            AffinityType::DifferentNode => message!(HasGroup { holder }),
            AffinityType::SameFaultDomain => {
                message!(IsNotInDomainOf { other, holder })
            }
            AffinityType::DifferentFaultDomain if same => message!(HasGroup { holder }),
            AffinityType::DifferentFaultDomain => {
                message!(IsInDomainOf { other, holder })
            }
        };
        Some(Unsuitable::Affinity { rule: rule.name.clone(), why })
    }

    /// Returns the groups that move with this one: those linked to it by a chain of SameNode rules that have the same
    /// owner and run there, or did until it died. Empty if the group itself does not run there.
    pub(crate) fn companions(&self, group: GroupId) -> Vec<GroupId> {
        if !self.config.rules_by_group.contains_key(&group) || !self.group(group).settled {
            return Vec::new();
        }
        let owner = self.group(group).owner;
        self.same_node_groups(group, |other| self.runs_on(other, owner))
    }

    /// Returns the other groups that SameNode rules tie to this one, directly or through groups that `counts` accepts.
    pub(crate) fn same_node_groups(&self, group: GroupId, counts: impl Fn(GroupId) -> bool) -> Vec<GroupId> {
        let mut found = BTreeSet::from([group]);
        let mut open = vec![group];
        while let Some(next) = open.pop() {
            let same_node = |kind: AffinityType| kind == AffinityType::SameNode;
            for (_, rule, _) in self.enabled_rules(next).filter(|(.., kind)| same_node(*kind)) {
                for other in rule.groups.iter().filter(|other| counts(**other)) {
                    if found.insert(*other) {
                        open.push(*other);
                    }
                }
            }
        }
        found.remove(&group);
        found.into_iter().collect()
    }

    fn runs_on(&self, group: GroupId, node: NodeId) -> bool {
        let at_home = self.runtime.groups.get(&group).is_some_and(|runtime| runtime.owner == node && runtime.settled);
        at_home && self.allocation(group).is_some_and(|stake| stake.nodes.first() == Some(&node))
    }
}
