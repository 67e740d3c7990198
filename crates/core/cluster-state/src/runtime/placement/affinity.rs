//! Affinity rules (policies 9.29 to 9.36): hard, and only the enabled ones.
//!
//! Groups of SameNode rules that run on one node go on together: whatever moves one of them takes its companions along, through
//! chains of rules. So a rule keeps groups together without keeping them where they are.

use super::eligibility::Unsuitable;
use crate::config::AffinityRuleConfig;
use crate::runtime::events::{name_of_group, name_of_node};
use crate::runtime::placement::occupancy::AffinityTag;
use crate::state::State;
use model::fold::{Folded, fold};
use model::{AffinityType, GroupId, Message, NodeId, NodeState, message};
use std::collections::BTreeSet;

impl State {
    /// The affinity rule that running the group on the node would break. Other groups count where they run or are to run; what
    /// a dead node ran is on its way elsewhere and does not count.
    pub fn affinity_obstacle(&self, group: GroupId, node: NodeId) -> Option<Unsuitable> {
        self.enabled_rules(group).find_map(|(key, rule, kind)| self.violated_rule(group, node, key, rule, kind))
    }

    /// How the groups of an enabled rule run against it, which a request may have them do; `None` when they keep it.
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
        // Where it runs now it has companions, which come along.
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

    /// The groups that go where this one goes: those that SameNode rules join with it, through any chain of them, and that have
    /// the same owner and run there or did until it died. Empty for a group that does not.
    pub(crate) fn companions(&self, group: GroupId) -> Vec<GroupId> {
        if !self.config.rules_by_group.contains_key(&group) || !self.group(group).settled {
            return Vec::new();
        }
        let owner = self.group(group).owner;
        let mut found = BTreeSet::from([group]);
        let mut open = vec![group];
        while let Some(next) = open.pop() {
            let same_node = |kind: AffinityType| kind == AffinityType::SameNode;
            for (_, rule, _) in self.enabled_rules(next).filter(|(.., kind)| same_node(*kind)) {
                for other in rule.groups.iter().filter(|other| self.runs_on(**other, owner)) {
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
