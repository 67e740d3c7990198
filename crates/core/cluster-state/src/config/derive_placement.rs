//! Derives the inputs of placement from the hive: affinity rules, fault domains, anti-affinity classes and capacity
//! needs.

use super::derive::{Corruption, KeyReader, index_name, unindex_name};
use super::{AffinityRuleConfig, Config, Demands, FaultDomainConfig, GroupConfig, Needs, ResourceConfig};
use api::keys;
use model::ObjectKind;
use model::fold::{Folded, fold};
use model::{AffinityType, FaultDomainId, FaultDomainType, GroupId, Value};
use std::str::FromStr;
use std::sync::Arc;

impl Config {
    pub(super) fn derive_affinity_rule(&mut self, name: &str, reader: Option<KeyReader<'_>>) -> Result<(), Corruption> {
        let key = fold(name);
        for group in self.affinity_rules.remove(&key).iter().flat_map(|rule| &rule.groups) {
            if let Some(rules) = self.rules_by_group.get_mut(group) {
                rules.remove(&key);
                if rules.is_empty() {
                    self.rules_by_group.remove(group);
                }
            }
        }
        let Some(reader) = reader else { return Ok(()) };
        let rule = AffinityRuleConfig::read(&reader)?;
        for group in &rule.groups {
            self.rules_by_group.entry(*group).or_default().insert(key.clone());
        }
        self.affinity_rules.insert(key, Arc::new(rule));
        Ok(())
    }

    pub(super) fn derive_fault_domain(
        &mut self,
        id: FaultDomainId,
        reader: Option<KeyReader<'_>>,
    ) -> Result<(), Corruption> {
        let old = self.fault_domains.remove(&id).map(|domain| fold(&domain.name));
        let Some(reader) = reader else {
            unindex_name(&mut self.fault_domain_names, old, &id);
            return Ok(());
        };
        let kind = reader.dword(keys::FAULT_DOMAIN_TYPE)?.and_then(FaultDomainType::from_number);
        let domain = FaultDomainConfig {
            id,
            name: reader.required_text(keys::NAME)?,
            kind: kind.ok_or_else(|| reader.corruption("is a fault domain of an unknown type"))?,
            parent: reader.optional_id(keys::PARENT_ID)?,
            is_asynchronous: matches!(reader.dword(keys::ASYNCHRONOUS), Ok(Some(1))),
        };
        index_name(&mut self.fault_domain_names, old, &domain.name, id, &reader)?;
        self.fault_domains.insert(id, Arc::new(domain));
        Ok(())
    }

    pub(super) fn unindex_classes(&mut self, group: GroupId, old: Option<&Arc<GroupConfig>>) {
        for class in old.into_iter().flat_map(|group| &group.anti_affinity) {
            if let Some(groups) = self.anti_affinity.get_mut(class) {
                groups.remove(&group);
                if groups.is_empty() {
                    self.anti_affinity.remove(class);
                }
            }
        }
    }

    pub(super) fn index_classes(&mut self, group: GroupId, classes: &[Folded]) {
        for class in classes {
            self.anti_affinity.entry(class.clone()).or_default().insert(group);
        }
    }

    /// A machine needs the memory of its guest, unless MemoryNeeded says otherwise (policies 9.54).
    pub(super) fn needs_of_resource(&self, type_name: &str, reader: &KeyReader<'_>) -> Result<Needs, Corruption> {
        let mut needs = reader.needs(ObjectKind::Resource, "MemoryNeeded", "CpuNeeded")?;
        if needs.memory_mb == 0 && self.has_current_policies() {
            let property = |name: &str| reader.key.subkey(keys::PARAMETERS)?.value(name);
            needs.memory_mb = resource_schema::machine_memory::memory_mb(type_name, property).unwrap_or(0).into();
        }
        Ok(needs)
    }

    /// Updates the per-group totals: adds a resource's new demands and subtracts its old ones.
    pub(super) fn update_demands(&mut self, before: Option<&ResourceConfig>, after: Option<&ResourceConfig>) {
        let group_and_demands =
            |resource: Option<&ResourceConfig>| resource.map(|resource| (resource.group, resource.demands));
        let (before, after) = (group_and_demands(before), group_and_demands(after));
        if before == after {
            return;
        }
        if let Some((group, demands)) = after.filter(|(_, demands)| *demands != Demands::default()) {
            let sum = self.demands.entry(group).or_default();
            sum.needs += demands.needs;
            sum.restricted += demands.restricted;
        }
        if let Some((group, demands)) = before.filter(|(_, demands)| *demands != Demands::default())
            && let Some(sum) = self.demands.get_mut(&group)
        {
            sum.needs -= demands.needs;
            sum.restricted -= demands.restricted;
            if *sum == Demands::default() {
                self.demands.remove(&group);
            }
        }
    }

    /// Checks that rules list existing groups, and that the parent of every fault domain and node exists and is of a
    /// higher level.
    pub(super) fn check_placement_references(&self) -> Result<(), Corruption> {
        for rule in self.affinity_rules.values() {
            if let Some(group) = rule.groups.iter().find(|group| !self.groups.contains_key(*group)) {
                return Err(Corruption(format!(
                    "Affinity rule \"{}\" names group {group}, which is missing",
                    rule.name
                )));
            }
        }
        for domain in self.fault_domains.values() {
            let above = domain.parent.map(|parent| self.fault_domains.get(&parent).map(|parent| parent.kind));
            if above.is_some_and(|above| above.is_none_or(|above| above >= domain.kind)) {
                return Err(Corruption(format!(
                    "Fault domain \"{}\" has a parent that is missing or cannot contain it",
                    domain.name
                )));
            }
        }
        let is_missing = |domain: &FaultDomainId| !self.fault_domains.contains_key(domain);
        match self.nodes.values().find(|node| node.fault_domain.as_ref().is_some_and(is_missing)) {
            None => Ok(()),
            Some(node) => Err(Corruption(format!("{} is in a fault domain that is missing", node.name))),
        }
    }
}

impl AffinityRuleConfig {
    fn read(reader: &KeyReader<'_>) -> Result<AffinityRuleConfig, Corruption> {
        let table = ObjectKind::AffinityRule;
        Ok(AffinityRuleConfig {
            name: reader.key.name().into(),
            id: reader.parsed(keys::ID)?.unwrap_or_default(),
            kind: AffinityType::from_number(reader.number(table, keys::RULE_TYPE)?),
            groups: reader.ids(keys::CONTAINS)?.unwrap_or_default(),
            enabled: reader.flag(table, keys::ENABLED)?,
        })
    }
}

impl KeyReader<'_> {
    /// Reads an id; `None` if the value is missing or empty.
    pub(super) fn optional_id<T: FromStr>(&self, name: &str) -> Result<Option<T>, Corruption> {
        match self.text(name)?.as_deref() {
            None | Some("") => Ok(None),
            Some(_) => self.parsed(name),
        }
    }

    pub(super) fn needs(&self, kind: ObjectKind, memory: &str, cpu: &str) -> Result<Needs, Corruption> {
        let (memory_mb, cpu_percent) = (self.number(kind, memory)?.into(), self.number(kind, cpu)?.into());
        Ok(Needs { memory_mb, cpu_percent })
    }

    /// Accepts a value of any type, which may be left from a time when the name had no meaning.
    pub(super) fn forbidden_nodes(&self) -> Vec<String> {
        self.key.value(keys::FORBIDDEN_NODES).map(|names| names.texts().to_vec()).unwrap_or_default()
    }

    /// Reads AntiAffinityClassNames: case-folded, sorted and deduplicated, without empty strings.
    pub(super) fn class_names(&self) -> Result<Vec<Folded>, Corruption> {
        let list = match self.key.value("AntiAffinityClassNames") {
            None => return Ok(Vec::new()),
            Some(Value::MultiSz(list)) => list,
            Some(_) => return Err(self.wrong_type("AntiAffinityClassNames")),
        };
        let mut classes: Vec<Folded> = list.iter().filter(|name| !name.is_empty()).map(|name| fold(name)).collect();
        classes.sort();
        classes.dedup();
        Ok(classes)
    }
}
