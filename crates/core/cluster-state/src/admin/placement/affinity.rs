//! Affinity rules, which keep groups together or apart (policies 9, affinity rules).
//!
//! A disabled rule may contain anything. Enabled rules must not conflict, for example by requiring two groups to be
//! both on the same node and on different nodes. This is checked whenever a rule is enabled or an enabled rule changes.

use super::super::Draft;
use crate::apply::Apply;
use crate::command::AffinityCommand;
use crate::config::{AffinityRuleConfig, Config, shorten};
use crate::next_command::affinity_command;
use crate::outcome::{Level, Reply};
use crate::state::State;
use api::keys::{self, Object};
use model::Message;
use model::ObjectKind;
use model::{AffinityType, GroupId, Guid, Refused, Value, Win32Code, fold, message, name};
use std::collections::BTreeMap;

impl Apply<'_> {
    pub(crate) fn apply_affinity(&mut self, command: &AffinityCommand) -> Result<Reply, Refused> {
        match command {
            AffinityCommand::Create { name, id, rule_type, groups, enabled } => {
                self.create_rule(name, *id, *rule_type, groups, *enabled)
            }
            AffinityCommand::Delete { rule } => self.delete_rule(rule),
            AffinityCommand::AddGroup { rule, group } => self.add_to_rule(rule, group),
            AffinityCommand::RemoveGroup { rule, group } => self.remove_from_rule(rule, group),
            AffinityCommand::SetProperties { rule, scope, changes } => {
                let target = self.state.resolve_object(ObjectKind::AffinityRule, rule)?;
                self.set_properties(target, *scope, changes)
            }
        }
    }

    /// Creates a rule. Fails with 87 for an empty name or a type outside 1 to 4, with 5010 if the name is taken, and
    /// with 5971 if the rule is enabled and conflicts with another.
    fn create_rule(
        &mut self,
        rule: &str,
        id: Guid,
        rule_type: u32,
        groups: &[String],
        enabled: bool,
    ) -> Result<Reply, Refused> {
        self.check_formed()?;
        self.state.check_new_rule(rule)?;
        let Some(kind) = AffinityType::from_number(rule_type) else {
            let message = message!(NoSuchRuleType { rule_type });
            return Err(Refused::new(Win32Code::ERROR_INVALID_PARAMETER, message));
        };
        let mut members: Vec<GroupId> = Vec::new();
        for group in groups {
            let group = self.available_group(group)?;
            if members.contains(&group) {
                return Err(self.state.already_in_rule_error(rule, group));
            }
            members.push(group);
        }
        let object = Object::AffinityRule(rule.into());
        let mut draft = Draft::new(self.state);
        draft.create(&object)?;
        draft.set(&object, keys::ID, Value::Sz(id.to_string()))?;
        draft.set(&object, keys::RULE_TYPE, Value::Dword(kind.number()))?;
        draft.set(&object, keys::CONTAINS, ids(&members))?;
        draft.set(&object, keys::ENABLED, Value::Dword(enabled.into()))?;
        self.state.check_rules(&mut draft)?;
        self.commit(draft);
        let text = match (members.is_empty(), enabled) {
            (true, _) => message!(RuleCreatedForNoGroup { kind }),
            (false, true) => message!(RuleCreatedAndEnabled { kind, groups: self.state.quoted_group_names(&members) }),
            (false, false) => {
                message!(RuleCreated { kind, groups: self.state.quoted_group_names(&members) })
            }
        };
        self.record_change(&object, "policies 9.33", text);
        Ok(Reply::Done)
    }

    /// Deletes a rule. Its groups are not affected.
    fn delete_rule(&mut self, rule: &str) -> Result<Reply, Refused> {
        let rule = self.state.resolve_rule(rule)?;
        let object = Object::AffinityRule(rule.name.clone());
        let subject = self.state.subject(&object);
        let mut draft = Draft::new(self.state);
        draft.remove(&object)?;
        self.commit(draft);
        let text = message!(RuleWasDeleted { rule: rule.name });
        self.record(Level::Information, subject, "policies 9.33", text, Vec::new());
        Ok(Reply::Done)
    }

    fn add_to_rule(&mut self, rule: &str, group: &str) -> Result<Reply, Refused> {
        let rule = self.state.resolve_rule(rule)?;
        let group = self.available_group(group)?;
        if rule.groups.contains(&group) {
            return Err(self.state.already_in_rule_error(&rule.name, group));
        }
        let mut groups = rule.groups.clone();
        groups.push(group);
        let text = message!(RuleHasGroup { group: self.state.config.group(group).name });
        self.write_rule_groups(&rule, &groups, text)
    }

    fn remove_from_rule(&mut self, rule: &str, group: &str) -> Result<Reply, Refused> {
        let rule = self.state.resolve_rule(rule)?;
        let group = self.state.resolve_group(group)?;
        let name = self.state.config.group(group).name.clone();
        if !rule.groups.contains(&group) {
            let message = message!(RuleIsNotAboutGroup { rule: rule.name, group: name });
            let next = affinity_command("show", &rule.name);
            return Err(Refused::new(Win32Code::ERROR_GROUP_NOT_FOUND, message).next(next));
        }
        let mut groups = rule.groups.clone();
        groups.retain(|other| *other != group);
        self.write_rule_groups(&rule, &groups, message!(RuleHasGroupNoLonger { group: name }))
    }

    fn write_rule_groups(
        &mut self,
        rule: &AffinityRuleConfig,
        groups: &[GroupId],
        text: Message,
    ) -> Result<Reply, Refused> {
        let object = Object::AffinityRule(rule.name.clone());
        let mut draft = Draft::new(self.state);
        draft.set(&object, keys::CONTAINS, ids(groups))?;
        self.state.check_rules(&mut draft)?;
        self.commit(draft);
        self.record_change(&object, "policies 9.33", text);
        Ok(Reply::Done)
    }
}

impl State {
    /// Removes a deleted group from every rule that lists it.
    pub(crate) fn remove_group_from_rules(&self, draft: &mut Draft, group: GroupId) -> Result<(), Refused> {
        for key in self.config.rules_by_group.get(&group).into_iter().flatten() {
            let Some(rule) = self.config.affinity_rules.get(key) else { continue };
            let rest: Vec<GroupId> = rule.groups.iter().copied().filter(|other| *other != group).collect();
            draft.set(&Object::AffinityRule(rule.name.clone()), keys::CONTAINS, ids(&rest))?;
        }
        Ok(())
    }

    fn check_new_rule(&self, rule: &str) -> Result<(), Refused> {
        if rule.is_empty() {
            return Err(Refused::new(Win32Code::ERROR_INVALID_PARAMETER, message!(RuleNeedsName)));
        }
        name::check_key_name("affinity rule", rule)?;
        match self.config.affinity_rules.get(&fold::fold(rule)) {
            None => Ok(()),
            Some(other) => {
                let message = message!(RuleExists { rule: other.name });
                let next = affinity_command("show", &other.name);
                Err(Refused::new(Win32Code::ERROR_OBJECT_ALREADY_EXISTS, message).next(next))
            }
        }
    }

    fn already_in_rule_error(&self, rule: &str, group: GroupId) -> Refused {
        let group = &self.config.group(group).name;
        let message = message!(RuleHasGroupAlready { rule: shorten(rule), group });
        Refused::new(Win32Code::ERROR_ALREADY_EXISTS, message).next("quorate affinity list")
    }

    fn quoted_group_names(&self, groups: &[GroupId]) -> Vec<Message> {
        groups.iter().map(|group| message!(Quoted { text: self.config.group(*group).name })).collect()
    }

    /// Validates the constraints that span a whole draft: network roles ([`State::check_roles`]) and conflicts between
    /// affinity rules (5971). Cheap if the draft changes no rule.
    pub(crate) fn check_rules(&self, draft: &mut Draft) -> Result<(), Refused> {
        self.check_roles(draft)?;
        let is_rule = |object: &&Object| matches!(object, Object::AffinityRule(_));
        let changed: Vec<Object> = draft.touched().iter().filter(is_rule).cloned().collect();
        if changed.is_empty() {
            return Ok(());
        }
        let mut config = self.config.clone();
        for object in &changed {
            let derived = config.derive(draft.hive(), object);
            derived.map_err(|error| {
                Refused::new(Win32Code::ERROR_INVALID_DATA, message!(DataIsDamaged { damage: error.0 }))
            })?;
        }
        match find_conflict(&config) {
            None => Ok(()),
            Some((rule, group, other)) => {
                let message = message!(RulesContradict {
                    rule,
                    group: self.config.group(group).name,
                    other: self.config.group(other).name
                });
                Err(Refused::new(Win32Code::ERROR_CLUSTER_AFFINITY_CONFLICT, message).next("quorate affinity list"))
            }
        }
    }
}

fn ids(groups: &[GroupId]) -> Value {
    Value::MultiSz(groups.iter().map(GroupId::to_string).collect())
}

/// Finds an enabled rule that separates two groups which other rules keep together, directly or transitively. Returns
/// the rule's name and the two groups.
fn find_conflict(config: &Config) -> Option<(String, GroupId, GroupId)> {
    let (mut by_node, mut by_domain) = (DisjointSets::default(), DisjointSets::default());
    let enabled = || config.affinity_rules.values().filter(|rule| rule.enabled);
    for rule in enabled() {
        let Some(first) = rule.groups.first() else { continue };
        for group in &rule.groups {
            match rule.kind {
                Some(AffinityType::SameNode) => {
                    by_node.union(*first, *group);
                    by_domain.union(*first, *group);
                }
                Some(AffinityType::SameFaultDomain) => by_domain.union(*first, *group),
                _ => {}
            }
        }
    }
    for rule in enabled() {
        let together = match rule.kind {
            Some(AffinityType::DifferentNode) => &by_node,
            Some(AffinityType::DifferentFaultDomain) => &by_domain,
            _ => continue,
        };
        let mut seen: BTreeMap<GroupId, GroupId> = BTreeMap::new();
        for group in &rule.groups {
            if let Some(other) = seen.insert(together.root(*group), *group) {
                return Some((rule.name.clone(), other, *group));
            }
        }
    }
    None
}

/// Union-find over groups that must stay together. Each group points to its parent; a root points to itself.
#[derive(Default)]
struct DisjointSets(BTreeMap<GroupId, GroupId>);

impl DisjointSets {
    fn root(&self, group: GroupId) -> GroupId {
        let mut current = group;
        while let Some(next) = self.0.get(&current).filter(|next| **next != current) {
            current = *next;
        }
        current
    }

    /// Merges the sets of `a` and `b`. The smaller root wins and both groups point straight at it, which keeps paths
    /// short.
    fn union(&mut self, a: GroupId, b: GroupId) {
        let (x, y) = (self.root(a), self.root(b));
        let root = x.min(y);
        for group in [a, b, x, y] {
            self.0.insert(group, root);
        }
    }
}
