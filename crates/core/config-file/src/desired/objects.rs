//! Applies the types, members, owners and dependencies of the objects in a file.

use super::{Builder, FileObject, is_same_set};
use crate::error::{ConfigFileError, Position};
use crate::file_format::{self, RULE_TYPES};
use crate::properties::PropertySchema;
use crate::relations::DOMAIN_TYPES;
use crate::stored::{self, normalize};
use crate::yaml_parser::{Content, Node};
use api::keys;
use model::dependency::{self, Expression, write_all};
use model::hive::join;
use model::name::shorten;
use model::{ObjectKind, Value, fold, group_type, near_name};
use resource_schema::ocf::AgentName;
use std::collections::BTreeMap;
use std::sync::Arc;

const TYPE: &str = "type";

/// Error for a `type` that names no known type.
struct UnknownType {
    /// What the field takes, such as "a group type".
    expected: &'static str,
    /// A known type with a similar name.
    near: Option<String>,
}

impl Builder<'_> {
    pub(super) fn fault_domains(&mut self, items: &[FileObject<'_>]) -> Result<(), ConfigFileError> {
        for item in items {
            let read = |text: &str| {
                let found = DOMAIN_TYPES.iter().find(|(_, word)| word.eq_ignore_ascii_case(text));
                found
                    .map(|(number, _)| Value::Dword(*number))
                    .ok_or(UnknownType { expected: "a site, a rack or a chassis", near: None })
            };
            self.set_immutable_type(item, keys::FAULT_DOMAIN_TYPE, None, read)?;
            self.set_reference(item, "parent", keys::PARENT_ID, keys::FAULT_DOMAINS, "fault domain")?;
            self.properties(item, PropertySchema::of(ObjectKind::FaultDomain))?;
        }
        self.assign_nodes_to_domains(items)
    }

    /// Assigns nodes to fault domains. The file lists nodes per domain, but the database stores the domain in each
    /// node.
    fn assign_nodes_to_domains(&mut self, items: &[FileObject<'_>]) -> Result<(), ConfigFileError> {
        let mut assignments: BTreeMap<String, (&str, Position)> = BTreeMap::new();
        for item in items {
            let Some(node) = item.fields.get("nodes") else { continue };
            let names = file_format::list(node, "nodes")?;
            for (id, (name, position)) in self.resolve_ids(keys::NODES, "node", &names)?.into_iter().zip(names) {
                if let Some((_, first)) = assignments.insert(id, (&item.id, position)) {
                    return Err(listed_twice(name, position, first, "a node can be directly in only one fault domain"));
                }
            }
        }
        for node in stored::objects(self.current, keys::NODES) {
            let path = join(keys::NODES, node.name());
            if let Some((domain, position)) = assignments.get(node.name()) {
                self.set(&path, keys::FAULT_DOMAIN_ID, Some(Value::Sz((*domain).to_owned())), *position)?;
                continue;
            }
            let before = stored::text(node, keys::FAULT_DOMAIN_ID);
            let Some(item) = items.iter().find(|item| item.id == before) else { continue };
            match item.fields.get("nodes") {
                Some(list) => self.set(&path, keys::FAULT_DOMAIN_ID, None, list.position)?,
                None => self.prune_value(&path, keys::FAULT_DOMAIN_ID),
            }
        }
        Ok(())
    }

    pub(super) fn group(&mut self, item: &FileObject<'_>) -> Result<(), ConfigFileError> {
        let read = |text: &str| {
            let types = group_type::TYPES.iter();
            let named = types.clone().find(|(_, name)| fold::equals(name, text)).map(|(number, _)| *number);
            named.or_else(|| text.parse().ok()).map(Value::Dword).ok_or_else(|| {
                let near = near_name(text, types.map(|(_, name)| *name));
                UnknownType { expected: "a group type", near: near.map(str::to_owned) }
            })
        };
        self.set_immutable_type(item, keys::GROUP_TYPE, Some(Value::Dword(group_type::UNKNOWN)), read)?;
        match item.fields.get("preferredOwners") {
            Some(node) => {
                let ids = self.resolve_ids(keys::NODES, "node", &file_format::list(node, "preferredOwners")?)?;
                let value = (!ids.is_empty()).then_some(Value::MultiSz(ids));
                self.set(&item.path, keys::PREFERRED_OWNERS, value, node.position)?;
            }
            None => self.prune_value(&item.path, keys::PREFERRED_OWNERS),
        }
        let is_online =
            self.current.key(&item.path).map_or(Some(false), |group| stored::is_online(self.current, group));
        match item.fields.get("online").map(|node| file_format::switch(node, "online")).transpose()? {
            Some(online) if Some(online) != is_online => drop(self.group_states.insert(item.name.to_owned(), online)),
            Some(true) => drop(self.online_groups.insert(item.id.clone())),
            _ => {}
        }
        self.providers(item, keys::GROUPS, "group")?;
        self.set_reference(item, "dependsOnSet", keys::DEPENDS_ON_SET, keys::GROUP_SETS, "group set")?;
        self.properties(item, PropertySchema::of(ObjectKind::Group))
    }

    pub(super) fn resource(&mut self, item: &FileObject<'_>) -> Result<(), ConfigFileError> {
        let current = self.current;
        let read = |text: &str| match current.key(keys::RESOURCE_TYPES).and_then(|types| types.subkey(text)) {
            Some(known) => Ok(Value::Sz(known.name().to_owned())),
            // The cluster registers an agent's resource type on first use.
            None if AgentName::is_agent_type(text) => Ok(Value::Sz(text.to_owned())),
            None => {
                let near = near_name(text, stored::objects(current, keys::RESOURCE_TYPES).map(|key| key.name()));
                Err(UnknownType { expected: "a resource type", near: near.map(str::to_owned) })
            }
        };
        self.set_immutable_type(item, keys::TYPE, None, read)?;
        self.possible_owners(item)?;
        self.dependencies(item)?;
        let key = self.hive.key(&item.path).expect("every object has a key");
        let type_name = stored::text(key, keys::TYPE).to_owned();
        let of_type = self.current.key(&join(keys::RESOURCE_TYPES, &type_name));
        self.properties(item, PropertySchema::of_resource(&type_name, of_type))
    }

    /// Sets the possible owners. A list of all nodes is stored as no list, so that it also covers nodes added later.
    fn possible_owners(&mut self, item: &FileObject<'_>) -> Result<(), ConfigFileError> {
        let Some(node) = item.fields.get("possibleOwners") else {
            self.prune_value(&item.path, keys::POSSIBLE_OWNERS);
            return Ok(());
        };
        let ids = self.resolve_ids(keys::NODES, "node", &file_format::list(node, "possibleOwners")?)?;
        if ids.is_empty() {
            let message = "a resource needs at least one possible owner; omit possibleOwners to allow every node";
            return Err(ConfigFileError::new(node.position, message));
        }
        let is_all_nodes =
            stored::objects(self.current, keys::NODES).all(|node| ids.iter().any(|id| id == node.name()));
        match is_all_nodes {
            true => self.set(&item.path, keys::POSSIBLE_OWNERS, None, node.position),
            false => self.set_ids(&item.path, keys::POSSIBLE_OWNERS, ids, node.position),
        }
    }

    fn dependencies(&mut self, item: &FileObject<'_>) -> Result<(), ConfigFileError> {
        let Some(node) = item.fields.get("dependsOn") else {
            self.prune_value(&item.path, keys::DEPENDS_ON);
            return Ok(());
        };
        let sets = self.read_dependency_sets(node)?;
        let current = stored::dependencies(self.hive.key(&item.path).expect("every object has a key"));
        if normalize(&current) == normalize(&sets) {
            return Ok(());
        }
        let expression = Expression::from_sets(sets);
        let value = (!expression.is_empty()).then(|| Value::Sz(expression.to_string()));
        self.set(&item.path, keys::DEPENDS_ON, value, node.position)
    }

    /// Reads `dependsOn` as OR sets: one resource of each inner list must be online. Also accepts an expression string,
    /// as on the command line.
    fn read_dependency_sets(&self, node: &Node) -> Result<Vec<Vec<String>>, ConfigFileError> {
        let ids = |names: &[(&str, Position)]| self.resolve_ids(keys::RESOURCES, "resource", names);
        match &node.content {
            Content::Scalar { text, .. } if text.contains('[') => {
                let expression = dependency::parse(text);
                let expression =
                    expression.map_err(|refused| ConfigFileError::new(node.position, refused.message.to_string()))?;
                let names = |set: &Vec<String>| -> Result<Vec<String>, ConfigFileError> {
                    ids(&set.iter().map(|name| (name.as_str(), node.position)).collect::<Vec<_>>())
                };
                expression.sets().iter().map(names).collect()
            }
            Content::List(items) => {
                let set = |item: &Arc<Node>| ids(&file_format::list(item, "dependsOn")?);
                items.iter().map(set).collect()
            }
            _ => file_format::list(node, "dependsOn")?.into_iter().map(|name| ids(&[name])).collect(),
        }
    }

    /// Applies the group sets. A group can be in at most one set, so listing it in a set removes it from its previous
    /// one.
    pub(super) fn group_sets(&mut self, items: &[FileObject<'_>]) -> Result<(), ConfigFileError> {
        let mut placed: BTreeMap<String, Position> = BTreeMap::new();
        for item in items {
            let Some(node) = item.fields.get("groups") else { continue };
            let names = file_format::list(node, "groups")?;
            for (id, (name, position)) in self.resolve_ids(keys::GROUPS, "group", &names)?.into_iter().zip(names) {
                if let Some(first) = placed.insert(id, position) {
                    return Err(listed_twice(name, position, first, "a group can be in only one group set"));
                }
            }
        }
        let has_list = |id: &str| items.iter().any(|item| item.id == id && item.fields.get("groups").is_some());
        for set in stored::objects(self.current, keys::GROUP_SETS).filter(|set| !has_list(set.name())) {
            let path = join(keys::GROUP_SETS, set.name());
            let members = stored::list(set, keys::CONTAINS);
            let stay = members.iter().filter(|id| !placed.contains_key(*id)).cloned().collect();
            if self.hive.key(&path).is_some() {
                self.set_ids(&path, keys::CONTAINS, stay, Position::default())?;
            }
        }
        for item in items {
            self.set_groups(item)?;
            self.providers(item, keys::GROUP_SETS, "group set")?;
            self.remote_sets(item)?;
            self.properties(item, PropertySchema::of(ObjectKind::GroupSet))?;
        }
        Ok(())
    }

    fn set_groups(&mut self, item: &FileObject<'_>) -> Result<(), ConfigFileError> {
        let Some(node) = item.fields.get("groups") else {
            self.prune_value(&item.path, keys::CONTAINS);
            return Ok(());
        };
        let ids = self.resolve_ids(keys::GROUPS, "group", &file_format::list(node, "groups")?)?;
        self.set_ids(&item.path, keys::CONTAINS, ids, node.position)
    }

    fn remote_sets(&mut self, item: &FileObject<'_>) -> Result<(), ConfigFileError> {
        let Some(node) = item.fields.get("dependsOnRemote") else {
            self.prune_value(&item.path, keys::DEPENDS_ON_REMOTE);
            return Ok(());
        };
        let names = file_format::list(node, "dependsOnRemote")?;
        if let Some((name, position)) = names.iter().find(|(name, _)| !name.contains('\\')) {
            let message =
                format!("a group set of another cluster must be written as CLUSTER\\SET, not {:?}", shorten(name));
            return Err(ConfigFileError::new(*position, message));
        }
        let names = names.into_iter().map(|(name, _)| name.to_owned()).collect();
        self.set_ids(&item.path, keys::DEPENDS_ON_REMOTE, names, node.position)
    }

    pub(super) fn affinity_rule(&mut self, item: &FileObject<'_>) -> Result<(), ConfigFileError> {
        match item.fields.get(TYPE) {
            Some(node) => {
                let text = file_format::text(node, TYPE)?;
                let number = rule_type(text).ok_or_else(|| {
                    let message =
                        format!("the type of a rule must be one of {}, not {:?}", RULE_TYPES.join(", "), shorten(text));
                    ConfigFileError::new(node.position, message)
                })?;
                self.set(&item.path, keys::RULE_TYPE, Some(Value::Dword(number)), node.position)?;
            }
            None if self.is_new(&item.path) => return Err(needs_type(item)),
            None => {}
        }
        self.set_groups(item)?;
        let enabled = match item.fields.get("enabled") {
            Some(node) => Some((file_format::switch(node, "enabled")?, node.position)),
            // A new rule is enabled by default.
            None if self.is_new(&item.path) => Some((true, item.position)),
            None => None,
        };
        if let Some((on, position)) = enabled {
            let current = stored::number(self.hive.key(&item.path).expect("every object has a key"), keys::ENABLED);
            if current != u32::from(on) || self.is_new(&item.path) {
                self.set(&item.path, keys::ENABLED, Some(Value::Dword(on.into())), position)?;
            }
        }
        self.properties(item, PropertySchema::of(ObjectKind::AffinityRule))
    }

    /// Sets the type of a new object, or checks that the type of an existing one is unchanged. `read` parses the type.
    fn set_immutable_type(
        &mut self,
        item: &FileObject<'_>,
        value_name: &str,
        default: Option<Value>,
        read: impl Fn(&str) -> Result<Value, UnknownType>,
    ) -> Result<(), ConfigFileError> {
        let given = match item.fields.get(TYPE) {
            None => None,
            Some(node) => {
                let text = file_format::text(node, TYPE)?.trim();
                let value = read(text);
                let value = value.map_err(|UnknownType { expected, near }| {
                    let hint = near.map(|near| format!(" (did you mean {near}?)")).unwrap_or_default();
                    ConfigFileError::new(node.position, format!("{:?} is not {expected}{hint}", shorten(text)))
                })?;
                Some((value, node.position))
            }
        };
        if self.is_new(&item.path) {
            let value = given.map(|(value, _)| value).or(default).ok_or_else(|| needs_type(item))?;
            return self.set(&item.path, value_name, Some(value), item.position);
        }
        let current = self.current.value(&item.path, value_name).or(default.as_ref());
        match given {
            Some((value, position)) if current.is_some_and(|current| *current != value) => {
                let message = format!(
                    "{:?} already exists with another type, which cannot be changed: delete it first, or choose another name",
                    item.name
                );
                Err(ConfigFileError::new(position, message))
            }
            _ => Ok(()),
        }
    }

    /// Applies a field that refers to a single other object.
    fn set_reference(
        &mut self,
        item: &FileObject<'_>,
        field: &'static str,
        value_name: &str,
        class: &'static str,
        what: &str,
    ) -> Result<(), ConfigFileError> {
        let Some(node) = item.fields.get(field) else {
            self.prune_value(&item.path, value_name);
            return Ok(());
        };
        let id = match node.is_null() {
            true => None,
            false => self.resolve_ids(class, what, &[(file_format::text(node, field)?, node.position)])?.pop(),
        };
        self.set(&item.path, value_name, id.map(Value::Sz), node.position)
    }

    /// Applies the `dependsOn` of a group or set: the objects that must all start first.
    fn providers(&mut self, item: &FileObject<'_>, class: &'static str, what: &str) -> Result<(), ConfigFileError> {
        let Some(node) = item.fields.get("dependsOn") else {
            self.prune_value(&item.path, keys::DEPENDS_ON);
            return Ok(());
        };
        let ids = self.resolve_ids(class, what, &file_format::list(node, "dependsOn")?)?;
        let current = stored::providers(self.hive.key(&item.path).expect("every object has a key"));
        if is_same_set(&current, &ids) {
            return Ok(());
        }
        let value = (!ids.is_empty()).then(|| Value::Sz(write_all(&ids)));
        self.set(&item.path, keys::DEPENDS_ON, value, node.position)
    }
}

/// Parses a CLUS_AFFINITY_RULE_TYPE from its number or its name, ignoring case and separators.
fn rule_type(written: &str) -> Option<u32> {
    let letters = |text: &str| -> String {
        text.chars().filter(char::is_ascii_alphanumeric).flat_map(char::to_lowercase).collect()
    };
    let normalized = letters(written);
    let named =
        |number: &u32| letters(RULE_TYPES[*number as usize - 1]) == normalized || number.to_string() == normalized;
    (1..=RULE_TYPES.len() as u32).find(named)
}

fn needs_type(item: &FileObject<'_>) -> ConfigFileError {
    ConfigFileError::new(item.position, format!("{:?} is new, and needs a type", item.name))
}

fn listed_twice(name: &str, position: Position, first: Position, rule: &str) -> ConfigFileError {
    ConfigFileError::new(position, format!("{:?} already appears in line {}, and {rule}", shorten(name), first.line))
}
