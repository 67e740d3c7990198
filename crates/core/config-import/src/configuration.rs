//! The imported objects, and their form in a file for `quorate apply`.

use config_file::writer::{Entries, Tree, to_yaml};
use model::fold::fold_text;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;

pub(crate) const WATCHDOG_TIMEOUT: &str = model::watchdog::TIMEOUT_PROPERTY;
pub(crate) const CHECKS_MAX: usize = 64;
pub(crate) const INTERVAL_MS: RangeInclusive<u64> = 100..=86_400_000;
pub(crate) const TIMEOUT_MS: RangeInclusive<u64> = 10..=86_400_000;
pub(crate) const RISE_AND_FALL: RangeInclusive<u64> = 1..=1000;

/// Leaves room, within the 64 characters of a check's name, for the suffix that makes it unique.
const CHECK_STEM_CHARS_MAX: usize = 60;

#[derive(Clone, PartialEq, Debug)]
pub(crate) enum Probe {
    Command(String),
    Process(String),
    Link(String),
    Ping(String),
}

#[derive(Clone, PartialEq, Debug)]
pub(crate) struct NodeCheck {
    pub probe: Probe,
    pub user: Option<String>,
    pub interval_ms: u64,
    pub timeout_ms: u64,
    pub rise: u64,
    pub fall: u64,
    pub invert: bool,
}

#[derive(Clone, Default, Debug)]
pub(crate) struct Group {
    pub preferred_owners: Vec<String>,
    /// Applies to every resource; empty for all nodes.
    pub possible_owners: Vec<String>,
    pub depends_on: Vec<String>,
    pub properties: Entries,
    pub resources: Vec<Resource>,
}

#[derive(Clone, Debug)]
pub(crate) struct Resource {
    pub name: String,
    pub type_name: String,
    pub depends_on: Vec<String>,
    pub properties: Entries,
    /// For parameters of agents, whose names may resemble those of common properties.
    pub private_properties: Entries,
}

/// Hands out names that differ in more than case, as the cluster requires.
#[derive(Default, Debug)]
pub(crate) struct Names {
    uses: BTreeMap<String, usize>,
}

impl Names {
    pub(crate) fn unique(&mut self, wanted: &str) -> String {
        let mut name = wanted.to_owned();
        while self.uses.contains_key(&*fold_text(&name)) {
            let uses = self.uses.entry(fold_text(wanted).into_owned()).or_default();
            *uses += 1;
            name = format!("{wanted}-{uses}");
        }
        self.uses.insert(fold_text(&name).into_owned(), 1);
        name
    }
}

#[derive(Debug)]
struct NamedCheck {
    original_name: String,
    name: String,
    check: NodeCheck,
}

/// The content of a file for `quorate apply`. Its groups have no `online` key, so applying it starts none.
#[derive(Default, Debug)]
pub struct Configuration {
    pub(crate) header: Vec<String>,
    pub(crate) resource_names: Names,
    pub(crate) mail_recipients: BTreeSet<String>,
    checks: Vec<NamedCheck>,
    check_names: Names,
    pub(crate) cluster_properties: BTreeMap<&'static str, Tree>,
    pub(crate) groups: Vec<(String, Group)>,
    group_names: Names,
    rules: Entries,
    rule_names: Names,
}

impl Configuration {
    /// Adds a check unless it is there already, and returns its name. Returns `None` beyond [`CHECKS_MAX`].
    pub(crate) fn add_check(&mut self, original_name: &str, check: NodeCheck) -> Option<String> {
        if let Some(known) = self.checks.iter().find(|it| it.original_name == original_name && it.check == check) {
            return Some(known.name.clone());
        }
        if self.checks.len() == CHECKS_MAX {
            return None;
        }
        let allowed = |c: char| if c.is_ascii_alphanumeric() || "-.".contains(c) { c } else { '_' };
        let stem: String = original_name.chars().take(CHECK_STEM_CHARS_MAX).map(allowed).collect();
        let name = self.check_names.unique(&stem);
        self.checks.push(NamedCheck { original_name: original_name.to_owned(), name: name.clone(), check });
        Some(name)
    }

    /// Adds a group, and returns its name.
    pub(crate) fn add_group(&mut self, original_name: &str, mut group: Group) -> String {
        if !group.is_template() {
            // Neither keepalived nor Pacemaker waits for a node, or goes through them in turn.
            group.properties.push("OwnerSelection", text("best"));
        }
        let name = self.group_names.unique(original_name);
        self.groups.push((name.clone(), group));
        name
    }

    /// Adds an affinity rule that keeps groups on different nodes.
    pub(crate) fn add_separation<'a>(&mut self, original_name: &str, groups: impl Iterator<Item = &'a String>) {
        let mut rule = Entries::default();
        rule.push("type", text("different-node"));
        rule.push("groups", Tree::texts(groups));
        let is_valid = model::name::check_key_name("rule", original_name).is_ok();
        self.rules.push(self.rule_names.unique(if is_valid { original_name } else { "apart" }), Tree::Map(rule));
    }

    pub fn to_yaml(&self) -> String {
        to_yaml(&self.header, &self.to_entries())
    }

    pub fn to_json(&self) -> serde_json::Value {
        Tree::Map(self.to_entries()).to_json()
    }

    fn to_entries(&self) -> Entries {
        let mut checks = Entries::default();
        for NamedCheck { name, check, .. } in &self.checks {
            checks.push(name, check.to_tree());
        }
        let (mut file, mut cluster, mut properties, mut groups): (Entries, Entries, Entries, Entries) =
            Default::default();
        self.cluster_properties.iter().for_each(|(name, value)| properties.push(*name, value.clone()));
        cluster.push_non_empty("properties", Tree::Map(properties));
        self.groups.iter().for_each(|(name, group)| groups.push(name, group.clone().into_tree()));
        file.push("apiVersion", text("quorate/v1"));
        file.push_non_empty("cluster", Tree::Map(cluster));
        file.push_non_empty("nodeChecks", Tree::Map(checks));
        file.push_non_empty("groups", Tree::Map(groups));
        file.push_non_empty("affinityRules", Tree::Map(self.rules.clone()));
        let mut alerts = Entries::default();
        for (index, recipient) in self.mail_recipients.iter().enumerate() {
            let mut alert = Entries::default();
            alert.push("mail", text(recipient));
            // A trial of the file must not write to anybody.
            alert.push("enabled", Tree::Bool(false));
            alerts.push(format!("imported-mail-{}", index + 1), Tree::Map(alert));
        }
        file.push_non_empty("alerts", Tree::Map(alerts));
        file
    }
}

impl NodeCheck {
    /// Returns a check that runs every second and believes each result.
    pub(crate) fn new(probe: Probe) -> NodeCheck {
        NodeCheck { probe, user: None, interval_ms: 1000, timeout_ms: 1000, rise: 1, fall: 1, invert: false }
    }

    fn to_tree(&self) -> Tree {
        let mut entries = Entries::default();
        match &self.probe {
            Probe::Command(command) => entries.push("command", text(command)),
            Probe::Process(name) => entries.push("process", text(name)),
            Probe::Ping(host) => entries.push("ping", text(host)),
            Probe::Link(name) => entries.push("link", text(name)),
        }
        if let Some(user) = &self.user {
            entries.push("user", text(user));
        }
        entries.push("interval", duration(self.interval_ms));
        entries.push("timeout", duration(self.timeout_ms));
        entries.push("rise", Tree::Number(self.rise));
        entries.push("fall", Tree::Number(self.fall));
        if self.invert {
            entries.push("invert", Tree::Bool(true));
        }
        Tree::Map(entries)
    }
}

impl Group {
    pub(crate) fn is_template(&self) -> bool {
        self.properties.get("Copies").is_some()
    }

    fn into_tree(self) -> Tree {
        let mut resources = Entries::default();
        for resource in self.resources {
            let mut entries = Entries::default();
            entries.push("type", text(resource.type_name));
            entries.push_non_empty("possibleOwners", Tree::texts(&self.possible_owners));
            entries.push_non_empty("dependsOn", Tree::texts(resource.depends_on));
            entries.push_non_empty("properties", Tree::Map(resource.properties));
            entries.push_non_empty("privateProperties", Tree::Map(resource.private_properties));
            resources.push(resource.name, Tree::Map(entries));
        }
        let mut entries = Entries::default();
        entries.push_non_empty("preferredOwners", Tree::texts(self.preferred_owners));
        entries.push_non_empty("dependsOn", Tree::texts(self.depends_on));
        entries.push_non_empty("properties", Tree::Map(self.properties));
        entries.push_non_empty("resources", Tree::Map(resources));
        Tree::Map(entries)
    }
}

pub(crate) fn text(value: impl ToString) -> Tree {
    Tree::Text(value.to_string())
}

fn duration(ms: u64) -> Tree {
    Tree::Text(if ms.is_multiple_of(1000) { format!("{}s", ms / 1000) } else { format!("{ms}ms") })
}
