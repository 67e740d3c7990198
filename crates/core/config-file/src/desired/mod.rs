//! Computes the desired configuration: the current cluster database with a file applied to it.
//!
//! Whatever the file does not mention is left unchanged, unless it is pruned. A value that is equivalent to the stored
//! one keeps its stored form, so applying an export to its own cluster changes nothing.
//!
//! All objects get their keys first, so that they can refer to each other in any order. Then [`objects`] and
//! [`properties`] fill them in.

mod node_checks;
mod objects;
mod properties;
mod records;

use crate::error::{ConfigFileError, Position};
use crate::file_format::{self, Field, Fields, SCOPE_CLUSTER, VERSION_FIELD};
use crate::stored::{self, NameIndex, groups_of_resources, is_core_group};
use crate::yaml_parser;
use api::history::name_of;
use api::keys;
use model::hive::join;
use model::name::{self, shorten};
use model::{Guid, Hive, Refused, Value, WallTime, fold};
use std::collections::{BTreeMap, BTreeSet};

/// Placeholder timestamp. Nothing reads the write times of a hive that is only a target.
const NOW: WallTime = WallTime(0);

pub struct DesiredConfig {
    pub hive: Hive,
    /// Position of each object in the file, by key path.
    pub positions: BTreeMap<String, Position>,
    /// Number of settings and objects in the file's scope that it does not mention and that were not pruned.
    pub unpruned: usize,
    /// The groups that the file brings online (`true`) or offline, by name.
    pub group_states: BTreeMap<String, bool>,
    /// The ids of the groups that the file wants online, and that are meant to be online already.
    pub online_groups: BTreeSet<String>,
    /// The parts of the file that cannot be applied to this cluster, and were skipped.
    pub warnings: Vec<String>,
}

impl DesiredConfig {
    /// Returns the ids of the groups that the file has.
    pub fn group_ids(&self) -> BTreeSet<String> {
        let objects = self.positions.keys().map(|path| stored::class_and_key(path));
        objects.filter(|(class, _)| *class == keys::GROUPS).map(|(_, id)| id.to_owned()).collect()
    }
}

impl From<Hive> for DesiredConfig {
    fn from(hive: Hive) -> DesiredConfig {
        let (positions, unpruned, group_states, online_groups, warnings) = Default::default();
        DesiredConfig { hive, positions, unpruned, group_states, online_groups, warnings }
    }
}

/// Applies the file `text` to a copy of `current`. With `prune`, anything in the file's scope that it does not mention
/// is deleted. `new_id` generates the ids of new objects.
pub fn desired_config(
    current: &Hive,
    text: &str,
    prune: bool,
    new_id: &mut dyn FnMut() -> Guid,
) -> Result<DesiredConfig, ConfigFileError> {
    let version_hint = format!("a configuration begins with \"{VERSION_FIELD}: {}\"", file_format::API_VERSION);
    let start = Position { line: 1, column: 1 };
    let node = yaml_parser::read(text)?
        .ok_or_else(|| ConfigFileError::new(start, format!("the file is empty; {version_hint}")))?;
    let file = Fields::read(&node, "a configuration", file_format::FILE)?;
    let version = file.get(VERSION_FIELD).ok_or_else(|| ConfigFileError::new(node.position, version_hint))?;
    if !file_format::text(version, VERSION_FIELD)?.trim().eq_ignore_ascii_case(file_format::API_VERSION) {
        let message = format!("this program supports only {} as {VERSION_FIELD}", file_format::API_VERSION);
        return Err(ConfigFileError::new(version.position, message));
    }
    let is_whole_cluster = match file.get("scope") {
        None => false,
        Some(node) if file_format::text(node, "scope")?.trim().eq_ignore_ascii_case(SCOPE_CLUSTER) => true,
        Some(node) => {
            return Err(ConfigFileError::new(node.position, format!("scope must be {SCOPE_CLUSTER} or be omitted")));
        }
    };
    let mut builder = Builder {
        current,
        hive: current.clone(),
        names: NameIndex::of(current),
        group_of: groups_of_resources(current),
        positions: BTreeMap::new(),
        prune,
        unpruned: 0,
        group_states: BTreeMap::new(),
        online_groups: BTreeSet::new(),
        warnings: Vec::new(),
        new_id,
    };
    builder.apply_file(&file, is_whole_cluster)?;
    let Builder { hive, positions, unpruned, group_states, online_groups, warnings, .. } = builder;
    Ok(DesiredConfig { hive, positions, unpruned, group_states, online_groups, warnings })
}

struct Builder<'a> {
    current: &'a Hive,
    hive: Hive,
    names: NameIndex,
    /// Maps each resource id to the id of its group.
    group_of: BTreeMap<String, String>,
    positions: BTreeMap<String, Position>,
    prune: bool,
    unpruned: usize,
    group_states: BTreeMap<String, bool>,
    online_groups: BTreeSet<String>,
    warnings: Vec<String>,
    new_id: &'a mut dyn FnMut() -> Guid,
}

/// An object defined in the file.
struct FileObject<'f> {
    id: String,
    path: String,
    name: &'f str,
    position: Position,
    fields: Fields<'f>,
}

/// Describes how one kind of object is written in a file.
struct SectionKind {
    class: &'static str,
    /// Name of the kind in error messages, with its article.
    what: &'static str,
    fields: &'static [Field],
    check_name: fn(&str) -> Result<(), Refused>,
}

const FAULT_DOMAIN: SectionKind = SectionKind {
    class: keys::FAULT_DOMAINS,
    what: "a fault domain",
    fields: file_format::FAULT_DOMAIN,
    check_name: |name| name::check_key_name("fault domain", name),
};
const GROUP: SectionKind = SectionKind {
    class: keys::GROUPS,
    what: "a group",
    fields: file_format::GROUP,
    check_name: name::check_group_name,
};
const RESOURCE: SectionKind = SectionKind {
    class: keys::RESOURCES,
    what: "a resource",
    fields: file_format::RESOURCE,
    check_name: name::check_resource_name,
};
const GROUP_SET: SectionKind = SectionKind {
    class: keys::GROUP_SETS,
    what: "a group set",
    fields: file_format::GROUP_SET,
    check_name: name::check_group_set_name,
};
const AFFINITY_RULE: SectionKind = SectionKind {
    class: keys::AFFINITY_RULES,
    what: "an affinity rule",
    fields: file_format::AFFINITY_RULE,
    check_name: |name| name::check_key_name("affinity rule", name),
};

impl Builder<'_> {
    fn apply_file(&mut self, file: &Fields<'_>, is_whole_cluster: bool) -> Result<(), ConfigFileError> {
        let domains = self.read_section(file, "faultDomains", &FAULT_DOMAIN)?;
        let groups = self.read_section(file, "groups", &GROUP)?;
        let sets = self.read_section(file, "groupSets", &GROUP_SET)?;
        let rules = self.read_section(file, "affinityRules", &AFFINITY_RULE)?;
        let mut resources = Vec::new();
        for group in &groups {
            resources.push(self.resources_of(group)?);
        }
        for (group, resources) in groups.iter().zip(&resources) {
            self.set_members(group, resources)?;
        }
        if is_whole_cluster {
            self.prune_objects();
        }
        self.fault_domains(&domains)?;
        groups.iter().try_for_each(|group| self.group(group))?;
        resources.iter().flatten().try_for_each(|resource| self.resource(resource))?;
        self.group_sets(&sets)?;
        rules.iter().try_for_each(|rule| self.affinity_rule(rule))?;
        if let Some(node) = file.get("cluster") {
            let fields = Fields::read(node, "the cluster", file_format::CLUSTER)?;
            let cluster =
                FileObject { id: String::new(), path: String::new(), name: "cluster", position: node.position, fields };
            self.positions.insert(String::new(), node.position);
            self.properties(&cluster, crate::properties::PropertySchema::of(model::ObjectKind::Cluster))?;
        }
        self.node_checks(file, &groups, is_whole_cluster)?;
        self.records(file, resources.iter().flatten(), is_whole_cluster)
    }

    /// Reads the objects of a section, and creates keys for those that are new.
    fn read_section<'f>(
        &mut self,
        of: &Fields<'f>,
        section: &'static str,
        kind: &SectionKind,
    ) -> Result<Vec<FileObject<'f>>, ConfigFileError> {
        let Some(node) = of.get(section) else { return Ok(Vec::new()) };
        let mut items = Vec::new();
        for (key, node) in file_format::named_entries(node, section)? {
            (kind.check_name)(&key.text)
                .map_err(|refused| ConfigFileError::new(key.position, refused.message.to_string()))?;
            let fields = Fields::read(node, kind.what, kind.fields)?;
            let id = match self.names.id(kind.class, &key.text) {
                Some(id) => id.to_owned(),
                None => self.create_object(kind.class, &key.text, key.position)?,
            };
            let path = join(kind.class, &id);
            if let Some(first) = self.positions.insert(path.clone(), key.position) {
                let message = format!("{:?} already appears in line {}", shorten(&key.text), first.line);
                return Err(ConfigFileError::new(key.position, message));
            }
            // Names ignore case, so only a file that describes everything decides how they are spelled.
            if kind.class == keys::AFFINITY_RULES {
                self.check_spelling(&path, &key.text, key.position)?;
            } else if self.prune && self.names.name(kind.class, &id) != key.text {
                self.set(&path, keys::NAME, Some(Value::Sz(key.text.clone())), key.position)?;
            }
            items.push(FileObject { id, path, name: &key.text, position: key.position, fields });
        }
        Ok(items)
    }

    /// For objects whose name is that of their key.
    fn check_spelling(&self, path: &str, name: &str, position: Position) -> Result<(), ConfigFileError> {
        let Some(stored) = self.current.key(path).map(|key| key.name()).filter(|it| self.prune && *it != name) else {
            return Ok(());
        };
        let message = format!("{name:?} is spelled {stored:?} in the cluster, and cannot be renamed: delete it first");
        Err(ConfigFileError::new(position, message))
    }

    /// Creates the key of a new object and returns its id.
    fn create_object(
        &mut self,
        class: &'static str,
        name: &str,
        position: Position,
    ) -> Result<String, ConfigFileError> {
        let guid = (self.new_id)().to_string();
        let is_rule = class == keys::AFFINITY_RULES;
        let id = if is_rule { name.to_owned() } else { guid.clone() };
        let path = join(class, &id);
        let refused = |refused: Refused| ConfigFileError::new(position, refused.message.to_string());
        self.hive.create_key(&path, NOW).map_err(refused)?;
        let (value, text) = if is_rule { (keys::ID, guid) } else { (keys::NAME, name.to_owned()) };
        self.set(&path, value, Some(Value::Sz(text)), position)?;
        self.names.insert(class, &id, name);
        Ok(id)
    }

    fn is_new(&self, path: &str) -> bool {
        self.current.key(path).is_none()
    }

    fn set(&mut self, path: &str, name: &str, value: Option<Value>, position: Position) -> Result<(), ConfigFileError> {
        if self.hive.value(path, name) == value.as_ref() {
            return Ok(());
        }
        let refused = |refused: Refused| ConfigFileError::new(position, refused.message.to_string());
        if self.hive.key(path).is_none() {
            self.hive.create_key(path, NOW).map_err(refused)?;
        }
        let result = match value {
            Some(value) => self.hive.set_value(path, name, value, NOW),
            None => self.hive.delete_value(path, name, NOW),
        };
        result.map(drop).map_err(refused)
    }

    /// Sets an unordered list of ids. If the stored list has the same ids, it keeps its order.
    fn set_ids(&mut self, path: &str, name: &str, ids: Vec<String>, position: Position) -> Result<(), ConfigFileError> {
        let current = stored::list(self.hive.key(path).expect("every object has a key"), name);
        if is_same_set(current, &ids) {
            return Ok(());
        }
        self.set(path, name, (!ids.is_empty()).then_some(Value::MultiSz(ids)), position)
    }

    /// Handles a value that the file does not mention: deletes it when pruning, and counts it otherwise.
    fn prune_value(&mut self, path: &str, name: &str) {
        match self.hive.value(path, name) {
            Some(Value::MultiSz(list)) if list.is_empty() => {}
            Some(Value::Sz(text)) if text.is_empty() => {}
            _ => self.prune_setting(path, name),
        }
    }

    /// Like [`Builder::prune_value`], for a value that an export shows even if it is empty.
    fn prune_setting(&mut self, path: &str, name: &str) {
        match self.prune {
            _ if self.hive.value(path, name).is_none() => {}
            true => drop(self.hive.delete_value(path, name, NOW)),
            false => self.unpruned += 1,
        }
    }

    /// Resolves object names to ids, rejecting unknown names and duplicates.
    fn resolve_ids(
        &self,
        class: &'static str,
        what: &str,
        names: &[(&str, Position)],
    ) -> Result<Vec<String>, ConfigFileError> {
        let mut ids: Vec<String> = Vec::new();
        for (name, position) in names {
            let id =
                self.names.id(class, name).ok_or_else(|| self.unknown_object(class, what, name, *position))?.to_owned();
            if ids.contains(&id) {
                return Err(ConfigFileError::new(*position, format!("{:?} is named twice", shorten(name))));
            }
            ids.push(id);
        }
        Ok(ids)
    }

    fn unknown_object(&self, class: &'static str, what: &str, name: &str, position: Position) -> ConfigFileError {
        let hint = match self.names.suggest(class, name) {
            Some(near) => format!("; did you mean {near:?}?"),
            // There are few enough nodes to list them all.
            None if class == keys::NODES => {
                format!("; the nodes are {}", self.names.all(class).collect::<Vec<_>>().join(", "))
            }
            None => String::new(),
        };
        let existed = stored::objects(self.current, class).any(|key| fold::equals(&name_of(class, key), name));
        let message = match existed {
            true => format!("the {what} {:?} is not in the file, and --prune deletes it", shorten(name)),
            false => format!("there is no {what} {:?}{hint}", shorten(name)),
        };
        ConfigFileError::new(position, message)
    }

    fn resources_of<'f>(&mut self, group: &FileObject<'f>) -> Result<Vec<FileObject<'f>>, ConfigFileError> {
        if is_core_group(self.current, &group.id) {
            let message = format!("{:?} is a group of the cluster itself and cannot be defined in a file", group.name);
            return Err(ConfigFileError::new(group.position, message));
        }
        let resources = self.read_section(&group.fields, "resources", &RESOURCE)?;
        let is_core = |id: &String| self.group_of.get(id).is_some_and(|group| is_core_group(self.current, group));
        match resources.iter().find(|resource| is_core(&resource.id)) {
            None => Ok(resources),
            Some(resource) => {
                let message =
                    format!("{:?} belongs to the cluster itself and cannot be defined in a file", resource.name);
                Err(ConfigFileError::new(resource.position, message))
            }
        }
    }

    /// Puts the listed resources into the group. Every resource in the file must already have its key.
    fn set_members(&mut self, group: &FileObject<'_>, resources: &[FileObject<'_>]) -> Result<(), ConfigFileError> {
        let mut members = self.members_of(&group.path);
        for resource in resources {
            let before = self.group_of.insert(resource.id.clone(), group.id.clone());
            if before.as_ref() == Some(&group.id) {
                continue;
            }
            if let Some(before) = before {
                let path = join(keys::GROUPS, &before);
                let stay = self.members_of(&path).into_iter().filter(|member| *member != resource.id).collect();
                self.set_ids(&path, keys::CONTAINS, stay, resource.position)?;
            }
            members.push(resource.id.clone());
        }
        if group.fields.get("resources").is_some() {
            let named = |id: &String| self.positions.contains_key(&join(keys::RESOURCES, id));
            let (stay, gone): (Vec<String>, Vec<String>) = members.into_iter().partition(named);
            members = stay;
            match self.prune {
                true => gone.iter().for_each(|id| self.delete(keys::RESOURCES, id)),
                false => {
                    self.unpruned += gone.len();
                    members.extend(gone);
                }
            }
        }
        self.set_ids(&group.path, keys::CONTAINS, members, group.position)
    }

    fn members_of(&self, path: &str) -> Vec<String> {
        stored::list(self.hive.key(path).expect("every object has a key"), keys::CONTAINS).to_vec()
    }

    fn delete(&mut self, class: &str, id: &str) {
        self.hive.delete_key(&join(class, id), true, NOW).expect("it was found a moment ago");
        self.names.remove(class, id);
    }

    /// Handles the objects that a whole-cluster file does not mention: deletes them when pruning, so that nothing can
    /// refer to them, and counts them otherwise.
    fn prune_objects(&mut self) {
        for class in [keys::GROUPS, keys::GROUP_SETS, keys::AFFINITY_RULES, keys::FAULT_DOMAINS] {
            let ids = stored::objects(self.current, class).map(|key| key.name().to_owned());
            let is_core = |id: &String| class == keys::GROUPS && is_core_group(self.current, id);
            let ids = ids.filter(|id| !self.positions.contains_key(&join(class, id)));
            let gone: Vec<String> = ids.filter(|id| !is_core(id)).collect();
            if !self.prune {
                self.unpruned += gone.len();
                continue;
            }
            for id in gone {
                if class == keys::GROUPS {
                    let members = self.members_of(&join(class, &id));
                    members.iter().for_each(|member| self.delete(keys::RESOURCES, member));
                }
                self.delete(class, &id);
            }
        }
        let domains: Vec<String> =
            stored::objects(&self.hive, keys::FAULT_DOMAINS).map(|it| it.name().into()).collect();
        for node in stored::objects(self.current, keys::NODES) {
            let domain = stored::text(node, keys::FAULT_DOMAIN_ID);
            if !domain.is_empty() && !domains.iter().any(|id| id == domain) {
                let path = join(keys::NODES, node.name());
                drop(self.hive.delete_value(&path, keys::FAULT_DOMAIN_ID, NOW));
            }
        }
    }
}

fn is_same_set(a: &[String], b: &[String]) -> bool {
    a.len() == b.len() && a.iter().collect::<BTreeSet<_>>() == b.iter().collect::<BTreeSet<_>>()
}
