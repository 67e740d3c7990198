//! Plans changes to affinity rules. Enabled rules must never conflict, so rules are disabled while they are being
//! changed.

use super::{Planner, number_of};
use api::command::{AffinityCommand, Command, PropertyChange, PropertyScope};
use api::history::Fate;
use api::keys;
use model::Value;
use model::hive::join;
use std::collections::BTreeSet;

impl Planner<'_> {
    /// Disables the rules that cannot be changed in a single step, and returns their paths.
    pub(super) fn disable_changing_rules(&mut self) -> BTreeSet<String> {
        let rules: Vec<String> = self.keys_with_fate(keys::AFFINITY_RULES, Fate::Changed).map(str::to_owned).collect();
        let mut disabled = BTreeSet::new();
        for rule in &rules {
            let path = join(keys::AFFINITY_RULES, rule);
            let is_enabled = number_of(self.before, &path, keys::ENABLED) != 0;
            if is_enabled && (rules.len() > 1 || self.rule_steps(rule, &path).len() > 1) {
                self.push(&path, set_rule_property(rule, keys::ENABLED, 0));
                disabled.insert(path);
            }
        }
        disabled
    }

    pub(super) fn change_rules(&mut self, disabled: &BTreeSet<String>) {
        let rules: Vec<String> = self.keys_with_fate(keys::AFFINITY_RULES, Fate::Changed).map(str::to_owned).collect();
        for rule in &rules {
            let path = join(keys::AFFINITY_RULES, rule);
            self.rule_steps(rule, &path).into_iter().for_each(|command| self.push(&path, command));
        }
        for rule in &rules {
            let path = join(keys::AFFINITY_RULES, rule);
            let was = number_of(self.before, &path, keys::ENABLED) != 0 && !disabled.contains(&path);
            let is = number_of(self.after, &path, keys::ENABLED) != 0;
            if was != is {
                self.push(&path, set_rule_property(rule, keys::ENABLED, is.into()));
            }
        }
    }

    /// Returns the commands that change a rule's type and groups, but not whether it is enabled.
    fn rule_steps(&self, rule: &str, path: &str) -> Vec<Command> {
        let mut steps = Vec::new();
        let kind = number_of(self.after, path, keys::RULE_TYPE);
        if kind != number_of(self.before, path, keys::RULE_TYPE) {
            steps.push(set_rule_property(rule, keys::RULE_TYPE, kind));
        }
        let (had, has) = self.members(path);
        // Deleting a group also removes it from its rules.
        let still_exists = |group: &&String| self.after.key(&join(keys::GROUPS, group)).is_some();
        let named = |group: &String| (rule.to_owned(), group.clone());
        for group in had.iter().filter(|group| !has.contains(*group)).filter(still_exists) {
            let (rule, group) = named(group);
            steps.push(Command::Affinity(AffinityCommand::RemoveGroup { rule, group }));
        }
        for group in has.iter().filter(|group| !had.contains(group)) {
            let (rule, group) = named(group);
            steps.push(Command::Affinity(AffinityCommand::AddGroup { rule, group }));
        }
        steps
    }
}

fn set_rule_property(rule: &str, name: &str, number: u32) -> Command {
    let changes = vec![PropertyChange { name: name.to_owned(), value: Some(Value::Dword(number)) }];
    Command::Affinity(AffinityCommand::SetProperties { rule: rule.to_owned(), scope: PropertyScope::Common, changes })
}
