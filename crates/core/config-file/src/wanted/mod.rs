//! What a file makes of a cluster: the cluster database as it is, with everything in it that the file says.
//!
//! What the file does not mention stays as it is, unless it is pruned. A thing that the file has in other words than the database stays as the
//! database has it, so that an export changes nothing where it came from.
//!
//! First every object of the file gets its key, so that objects may name each other in any order; then [`objects`] and [`properties`] fill them.

mod objects;
mod properties;

use crate::form::{self, Field, Fields, VERSION_FIELD, WHOLE};
use crate::problem::{Position, Problem};
use crate::stored::{self, Names, groups_of_resources, is_core_group};
use crate::yaml;
use api::history::name_of;
use api::keys;
use model::hive::join;
use model::name::{self, shorten};
use model::{Guid, Hive, Refused, Value, WallTime, fold};
use std::collections::{BTreeMap, BTreeSet};

/// Of no meaning here: nothing looks at the times of what is only wanted.
const NOW: WallTime = WallTime(0);

pub struct Wanted {
    pub hive: Hive,
    /// Where each object of the file stands in it, by the path of its key.
    pub positions: BTreeMap<String, Position>,
    /// Settings and objects of the file's scope that it does not have, and that stay.
    pub left: usize,
}

/// `prune`: what the file does not have of its own scope goes. `new_id` makes the ids of new objects.
pub fn wanted(present: &Hive, text: &str, prune: bool, new_id: &mut dyn FnMut() -> Guid) -> Result<Wanted, Problem> {
    let begins = format!("a configuration begins with \"{VERSION_FIELD}: {}\"", form::API_VERSION);
    let start = Position { line: 1, column: 1 };
    let node = yaml::read(text)?.ok_or_else(|| Problem::new(start, format!("there is nothing in it; {begins}")))?;
    let file = Fields::read(&node, "a configuration", form::FILE)?;
    let version = file.get(VERSION_FIELD).ok_or_else(|| Problem::new(node.position, begins))?;
    if !form::text(version, VERSION_FIELD)?.trim().eq_ignore_ascii_case(form::API_VERSION) {
        let message = format!("this program reads {}, and no other {VERSION_FIELD}", form::API_VERSION);
        return Err(Problem::new(version.position, message));
    }
    let is_whole = match file.get("scope") {
        None => false,
        Some(node) if form::text(node, "scope")?.trim().eq_ignore_ascii_case(WHOLE) => true,
        Some(node) => return Err(Problem::new(node.position, format!("scope is {WHOLE}, or is left out"))),
    };
    let mut builder = Builder {
        present,
        hive: present.clone(),
        names: Names::of(present),
        group_of: groups_of_resources(present),
        positions: BTreeMap::new(),
        prune,
        left: 0,
        new_id,
    };
    builder.fill(&file, is_whole)?;
    Ok(Wanted { hive: builder.hive, positions: builder.positions, left: builder.left })
}

struct Builder<'a> {
    present: &'a Hive,
    hive: Hive,
    names: Names,
    /// By ids.
    group_of: BTreeMap<String, String>,
    positions: BTreeMap<String, Position>,
    prune: bool,
    left: usize,
    new_id: &'a mut dyn FnMut() -> Guid,
}

/// An object of the file.
struct Item<'f> {
    id: String,
    path: String,
    name: &'f str,
    position: Position,
    fields: Fields<'f>,
}

/// How objects of one kind stand in a file.
struct Kind {
    class: &'static str,
    /// With its article.
    what: &'static str,
    fields: &'static [Field],
    check_name: fn(&str) -> Result<(), Refused>,
}

const FAULT_DOMAIN: Kind = Kind {
    class: keys::FAULT_DOMAINS,
    what: "a fault domain",
    fields: form::FAULT_DOMAIN,
    check_name: |name| name::check_key_name("fault domain", name),
};
const GROUP: Kind =
    Kind { class: keys::GROUPS, what: "a group", fields: form::GROUP, check_name: name::check_group_name };
const RESOURCE: Kind =
    Kind { class: keys::RESOURCES, what: "a resource", fields: form::RESOURCE, check_name: name::check_resource_name };
const GROUP_SET: Kind = Kind {
    class: keys::GROUP_SETS,
    what: "a group set",
    fields: form::GROUP_SET,
    check_name: name::check_group_set_name,
};
const AFFINITY_RULE: Kind = Kind {
    class: keys::AFFINITY_RULES,
    what: "an affinity rule",
    fields: form::AFFINITY_RULE,
    check_name: |name| name::check_key_name("affinity rule", name),
};

impl Builder<'_> {
    fn fill(&mut self, file: &Fields<'_>, is_whole: bool) -> Result<(), Problem> {
        let domains = self.items(file, "faultDomains", &FAULT_DOMAIN)?;
        let groups = self.items(file, "groups", &GROUP)?;
        let sets = self.items(file, "groupSets", &GROUP_SET)?;
        let rules = self.items(file, "affinityRules", &AFFINITY_RULE)?;
        let mut resources = Vec::new();
        for group in &groups {
            resources.push(self.resources_of(group)?);
        }
        for (group, resources) in groups.iter().zip(&resources) {
            self.members(group, resources)?;
        }
        if is_whole {
            self.what_is_not_in_the_file();
        }
        self.fault_domains(&domains)?;
        groups.iter().try_for_each(|group| self.group(group))?;
        resources.iter().flatten().try_for_each(|resource| self.resource(resource))?;
        self.group_sets(&sets)?;
        rules.iter().try_for_each(|rule| self.affinity_rule(rule))
    }

    /// The objects of a section, each with a key in the database.
    fn items<'f>(&mut self, of: &Fields<'f>, section: &'static str, kind: &Kind) -> Result<Vec<Item<'f>>, Problem> {
        let Some(node) = of.get(section) else { return Ok(Vec::new()) };
        let mut items = Vec::new();
        for (key, node) in form::named(node, section)? {
            (kind.check_name)(&key.text).map_err(|refused| Problem::new(key.position, refused.message.to_string()))?;
            let fields = Fields::read(node, kind.what, kind.fields)?;
            let id = match self.names.id(kind.class, &key.text) {
                Some(id) => id.to_owned(),
                None => self.make(kind.class, &key.text, key.position)?,
            };
            let path = join(kind.class, &id);
            if let Some(first) = self.positions.insert(path.clone(), key.position) {
                let message = format!("{:?} stands in line {} already", shorten(&key.text), first.line);
                return Err(Problem::new(key.position, message));
            }
            items.push(Item { id, path, name: &key.text, position: key.position, fields });
        }
        Ok(items)
    }

    /// The id of a new object.
    fn make(&mut self, class: &'static str, name: &str, position: Position) -> Result<String, Problem> {
        let guid = (self.new_id)().to_string();
        let is_rule = class == keys::AFFINITY_RULES;
        let id = if is_rule { name.to_owned() } else { guid.clone() };
        let path = join(class, &id);
        let refused = |refused: Refused| Problem::new(position, refused.message.to_string());
        self.hive.create_key(&path, NOW).map_err(refused)?;
        let (value, text) = if is_rule { (keys::ID, guid) } else { (keys::NAME, name.to_owned()) };
        self.set(&path, value, Some(Value::Sz(text)), position)?;
        self.names.insert(class, &id, name);
        Ok(id)
    }

    fn is_new(&self, path: &str) -> bool {
        self.present.key(path).is_none()
    }

    fn set(&mut self, path: &str, name: &str, value: Option<Value>, position: Position) -> Result<(), Problem> {
        if self.hive.value(path, name) == value.as_ref() {
            return Ok(());
        }
        let refused = |refused: Refused| Problem::new(position, refused.message.to_string());
        if self.hive.key(path).is_none() {
            self.hive.create_key(path, NOW).map_err(refused)?;
        }
        let done = match value {
            Some(value) => self.hive.set_value(path, name, value, NOW),
            None => self.hive.delete_value(path, name, NOW),
        };
        done.map(drop).map_err(refused)
    }

    /// Ids whose order means nothing: what the database has stays where it has the same ones.
    fn set_ids(&mut self, path: &str, name: &str, ids: Vec<String>, position: Position) -> Result<(), Problem> {
        let present = stored::list(self.hive.key(path).expect("every object has a key"), name);
        if is_same_set(present, &ids) {
            return Ok(());
        }
        self.set(path, name, (!ids.is_empty()).then_some(Value::MultiSz(ids)), position)
    }

    /// The file says nothing of it.
    fn absent(&mut self, path: &str, name: &str) {
        match self.hive.value(path, name) {
            None => return,
            Some(Value::MultiSz(list)) if list.is_empty() => return,
            Some(Value::Sz(text)) if text.is_empty() => return,
            Some(_) => {}
        }
        match self.prune {
            true => drop(self.hive.delete_value(path, name, NOW)),
            false => self.left += 1,
        }
    }

    /// The ids of objects that the file names.
    fn ids(&self, class: &'static str, what: &str, names: &[(&str, Position)]) -> Result<Vec<String>, Problem> {
        let mut ids: Vec<String> = Vec::new();
        for (name, position) in names {
            let id = self.names.id(class, name).ok_or_else(|| self.unknown(class, what, name, *position))?.to_owned();
            if ids.contains(&id) {
                return Err(Problem::new(*position, format!("{:?} is named twice", shorten(name))));
            }
            ids.push(id);
        }
        Ok(ids)
    }

    fn unknown(&self, class: &'static str, what: &str, name: &str, position: Position) -> Problem {
        let advice = match self.names.near(class, name) {
            Some(near) => format!("; did you mean {near:?}?"),
            // Few enough to be told.
            None if class == keys::NODES => {
                format!("; the nodes are {}", self.names.all(class).collect::<Vec<_>>().join(", "))
            }
            None => String::new(),
        };
        let was_there = stored::objects(self.present, class).any(|key| fold::equals(&name_of(class, key), name));
        let message = match was_there {
            true => format!("the {what} {:?} is not in the file, and --prune deletes it", shorten(name)),
            false => format!("there is no {what} {:?}{advice}", shorten(name)),
        };
        Problem::new(position, message)
    }

    fn resources_of<'f>(&mut self, group: &Item<'f>) -> Result<Vec<Item<'f>>, Problem> {
        if is_core_group(self.present, &group.id) {
            let message = format!("{:?} is a group of the cluster itself, which no file has", group.name);
            return Err(Problem::new(group.position, message));
        }
        let resources = self.items(&group.fields, "resources", &RESOURCE)?;
        let is_core = |id: &String| self.group_of.get(id).is_some_and(|group| is_core_group(self.present, group));
        match resources.iter().find(|resource| is_core(&resource.id)) {
            None => Ok(resources),
            Some(resource) => {
                let message = format!("{:?} belongs to the cluster itself, and no file has it", resource.name);
                Err(Problem::new(resource.position, message))
            }
        }
    }

    /// Puts the resources of the file into the group. By now every resource of the file has its key.
    fn members(&mut self, group: &Item<'_>, resources: &[Item<'_>]) -> Result<(), Problem> {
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
                    self.left += gone.len();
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

    /// A file that has the whole cluster has all of its objects. What goes is no longer there to be named.
    fn what_is_not_in_the_file(&mut self) {
        for class in [keys::GROUPS, keys::GROUP_SETS, keys::AFFINITY_RULES, keys::FAULT_DOMAINS] {
            let ids = stored::objects(self.present, class).map(|key| key.name().to_owned());
            let is_core = |id: &String| class == keys::GROUPS && is_core_group(self.present, id);
            let ids = ids.filter(|id| !self.positions.contains_key(&join(class, id)));
            let gone: Vec<String> = ids.filter(|id| !is_core(id)).collect();
            if !self.prune {
                self.left += gone.len();
                continue;
            }
            for id in gone {
                if class == keys::GROUPS {
                    let members = self.group_of.iter().filter(|(_, group)| **group == id).map(|(it, _)| it.clone());
                    members.collect::<Vec<_>>().iter().for_each(|member| self.delete(keys::RESOURCES, member));
                }
                self.delete(class, &id);
            }
        }
        let domains: Vec<String> =
            stored::objects(&self.hive, keys::FAULT_DOMAINS).map(|it| it.name().into()).collect();
        for node in stored::objects(self.present, keys::NODES) {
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
