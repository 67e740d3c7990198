//! Restore tests against the real state machine.

use super::objects;
use super::objects::Difference;
use api::keys;
use cluster_state::State;
use cluster_state::command::{
    AffinityCommand, FaultDomainCommand, GroupCommand, GroupDependency, GroupSetCommand, LogCommand, PropertyChange,
    PropertyScope, RegistryCommand, ResourceCommand, ResourceTypeCommand, Transaction,
};
use model::hive::join;
use model::{GroupId, Guid, Hive, NodeId, Refusal, ResourceId, Value, Win32Code};
use proto::command::Command;
use state_fixture::{entry, joined};
use std::collections::BTreeMap;

struct Cluster {
    state: State,
    index: u64,
    ids: u128,
}

impl Cluster {
    fn new() -> Cluster {
        let state = joined(3);
        Cluster { index: state.index(), state, ids: 0 }
    }

    fn new_id(&mut self) -> Guid {
        self.ids += 1;
        Guid((self.ids.wrapping_mul(0x9E37_79B9_7F4A_7C15_F39C_C060_5CED_C835)).to_be_bytes())
    }

    fn apply(&mut self, command: impl Into<LogCommand>) -> Result<(), Refusal> {
        self.index += 1;
        self.state.apply(self.index, &entry(self.index, command)).reply.map_or(Ok(()), |reply| reply.map(|_| ()))
    }

    #[track_caller]
    fn must_apply(&mut self, command: impl Into<LogCommand>) {
        let command = command.into();
        if let Err(refusal) = self.apply(command.clone()) {
            panic!("{command:?}: {refusal}");
        }
    }

    fn group(&mut self, name: &str) {
        let id = GroupId(self.new_id());
        self.must_apply(Command::Group(GroupCommand::Create {
            id,
            name: name.into(),
            group_type: 9_999,
            owner: NodeId(1),
        }));
    }

    fn resource(&mut self, group: &str, name: &str) {
        let id = ResourceId(self.new_id());
        let (group, name, type_name) = (group.into(), name.into(), "Generic Application".into());
        self.must_apply(Command::Resource(ResourceCommand::Create {
            id,
            group,
            name,
            type_name,
            separate_monitor: false,
        }));
    }

    fn set_property(&mut self, group: &str, scope: PropertyScope, name: &str, value: Value) {
        let changes = vec![PropertyChange { name: name.into(), value: Some(value) }];
        self.must_apply(Command::Group(GroupCommand::SetProperties { group: group.into(), scope, changes }));
    }

    /// Restores `target` the way `Client::restore` does. Returns the number of commands and of changed values.
    fn restore(&mut self, target: &Hive) -> (usize, usize) {
        let missing = Difference::between(self.state.hive(), target).missing_ids();
        let current = self.state.hive().clone();
        let (commands, plan) =
            super::plan_restore(&current, target, &missing, NodeId(2), &mut || self.new_id()).unwrap();
        self.must_apply(Command::Transaction(Transaction { steps: commands.clone(), seen: None }));
        for steps in plan.batches {
            self.must_apply(Command::Registry(RegistryCommand::Batch { root: String::new(), steps }));
        }
        (commands.len(), plan.values)
    }

    /// Returns everything that a restore covers, with ids replaced by names.
    fn snapshot(&self) -> BTreeMap<String, String> {
        let hive = self.state.hive();
        let mut names: Vec<(String, String)> = Vec::new();
        for class in objects::CLASSES {
            for key in hive.key(class.key).into_iter().flat_map(|class| class.subkeys()) {
                names.push((key.name().into(), format!("<{} {}>", class.key, super::text(key, keys::NAME))));
                names.push((super::text(key, keys::ID).into(), "<id>".into()));
            }
        }
        names.retain(|(id, _)| !id.is_empty());
        let named = |text: String| names.iter().fold(text, |text, (id, name)| text.replace(id.as_str(), name));
        let mut snapshot = BTreeMap::new();
        for (path, key) in hive.walk().filter(|(path, _)| !path.starts_with(keys::NODES)) {
            let facts = ["PersistentState", "DefaultOwner"];
            for (name, value) in key.values().filter(|(name, _)| !facts.contains(name)) {
                let value = match value {
                    // Members are stored in insertion order, which a restore does not preserve.
                    Value::MultiSz(list) if name == keys::CONTAINS => {
                        let mut list: Vec<String> = list.iter().cloned().map(named).collect();
                        list.sort();
                        format!("{list:?}")
                    }
                    value => named(format!("{value:?}")),
                };
                snapshot.insert(named(join(&path, name)), value);
            }
        }
        snapshot
    }
}

/// Returns a cluster with three groups that uses every kind of relationship between objects.
fn populated_cluster() -> Cluster {
    let mut cluster = Cluster::new();
    for (group, resources) in [("Web", ["address", "program"]), ("Data", ["disk", "base"]), ("Spare", ["x", "y"])] {
        cluster.group(group);
        resources.into_iter().for_each(|name| cluster.resource(group, name));
    }
    let kind = ResourceTypeCommand::Create {
        name: "Own".into(),
        display_name: "Own kind".into(),
        dll_name: "own.so".into(),
        looks_alive_ms: 7_000,
        is_alive_ms: 70_000,
    };
    cluster.must_apply(Command::ResourceType(kind));
    for (domain, kind, parent) in [("Site", 1_000, None), ("Rack", 2_000, Some("Site"))] {
        let (id, name, parent) = (model::FaultDomainId(cluster.new_id()), domain.into(), parent.map(str::to_owned));
        cluster.must_apply(Command::FaultDomain(FaultDomainCommand::Create { id, name, kind, parent }));
    }
    for set in ["First", "Second"] {
        let id = model::GroupSetId(cluster.new_id());
        cluster.must_apply(Command::GroupSet(GroupSetCommand::Create { id, name: set.into() }));
    }
    let text = str::to_owned;
    for (set, group) in [("First", "Data"), ("Second", "Web")] {
        cluster.must_apply(Command::GroupSet(GroupSetCommand::AddGroup { set: set.into(), group: group.into() }));
    }
    let (set, provider) = (text("Second"), text("First"));
    cluster.must_apply(Command::GroupSet(GroupSetCommand::AddDependency { set, provider }));
    let id = cluster.new_id();
    let groups = vec![text("Web"), text("Data")];
    cluster.must_apply(Command::Affinity(AffinityCommand::Create {
        name: "Apart".into(),
        id,
        rule_type: 3,
        groups,
        enabled: true,
    }));
    for (resource, provider) in [("program", "address"), ("base", "disk")] {
        let (resource, provider) = (text(resource), text(provider));
        cluster.must_apply(Command::Resource(ResourceCommand::AddDependency { resource, provider }));
    }
    let (group, nodes) = (text("Web"), vec![text("n3"), text("n1")]);
    cluster.must_apply(Command::Group(GroupCommand::SetPreferredOwners { group, nodes }));
    let (resource, node) = (text("program"), text("n2"));
    cluster.must_apply(Command::Resource(ResourceCommand::RemovePossibleOwner { resource, node }));
    let change = GroupDependency::Add { provider: text("Data") };
    cluster.must_apply(Command::Group(GroupCommand::Depend { group: text("Spare"), change }));
    cluster.set_property("Web", PropertyScope::Common, "FailoverThreshold", Value::Dword(3));
    cluster.set_property("Web", PropertyScope::Private, "mine", Value::Sz("kept".into()));
    cluster
}

fn delete(cluster: &mut Cluster, group: &str) {
    cluster.must_apply(Command::Group(GroupCommand::Delete { group: group.into(), force: true }));
}

#[test]
fn restore_of_unchanged_cluster_does_nothing() {
    let mut cluster = populated_cluster();
    let saved = cluster.state.hive().clone();
    assert_eq!(cluster.restore(&saved), (0, 0));
}

#[test]
fn restore_recreates_deleted_objects_and_relationships() {
    let mut cluster = populated_cluster();
    let (saved, before) = (cluster.state.hive().clone(), cluster.snapshot());
    let text = str::to_owned;
    cluster.must_apply(Command::Affinity(AffinityCommand::Delete { rule: text("Apart") }));
    let change = GroupDependency::Remove { provider: text("Data") };
    cluster.must_apply(Command::Group(GroupCommand::Depend { group: text("Spare"), change }));
    let (set, provider) = (text("Second"), text("First"));
    cluster.must_apply(Command::GroupSet(GroupSetCommand::RemoveDependency { set, provider }));
    for (set, group) in [("First", "Data"), ("Second", "Web")] {
        cluster.must_apply(Command::GroupSet(GroupSetCommand::RemoveGroup { set: set.into(), group: group.into() }));
        cluster.must_apply(Command::GroupSet(GroupSetCommand::Delete { set: set.into() }));
    }
    ["Web", "Data", "Spare"].into_iter().for_each(|group| delete(&mut cluster, group));
    for domain in ["Rack", "Site"] {
        cluster.must_apply(Command::FaultDomain(FaultDomainCommand::Remove { domain: domain.into() }));
    }
    cluster.must_apply(Command::ResourceType(ResourceTypeCommand::Delete { type_name: text("Own") }));
    assert_ne!(cluster.snapshot(), before);
    cluster.restore(&saved);
    assert_snapshots_equal(&cluster.snapshot(), &before);
    let (missing, since) = Difference::between(cluster.state.hive(), &saved).titles();
    assert_eq!((missing.len(), since.len()), (13, 13), "they are other objects of the same names");
}

#[test]
fn restore_reverts_changed_objects() {
    let mut cluster = populated_cluster();
    let (saved, before) = (cluster.state.hive().clone(), cluster.snapshot());
    let text = str::to_owned;
    let resource = |command| Command::Resource(command);
    // Reverse dependencies, move resources between groups, rename objects and shuffle the sets.
    for (dependent, provider) in [("program", "address"), ("base", "disk")] {
        let (dependent, provider) = (text(dependent), text(provider));
        let remove = ResourceCommand::RemoveDependency { resource: dependent.clone(), provider: provider.clone() };
        cluster.must_apply(resource(remove));
        cluster.must_apply(resource(ResourceCommand::AddDependency { resource: provider, provider: dependent }));
    }
    cluster.must_apply(resource(ResourceCommand::ChangeGroup { resource: text("base"), group: text("Web") }));
    cluster.must_apply(resource(ResourceCommand::AddDependency { resource: text("disk"), provider: text("program") }));
    cluster.must_apply(resource(ResourceCommand::Rename { resource: text("x"), name: text("z") }));
    cluster.must_apply(resource(ResourceCommand::AddPossibleOwner { resource: text("program"), node: text("n2") }));
    cluster.must_apply(resource(ResourceCommand::RemovePossibleOwner { resource: text("y"), node: text("n1") }));
    let (set, provider) = (text("Second"), text("First"));
    cluster.must_apply(Command::GroupSet(GroupSetCommand::RemoveDependency { set, provider }));
    let (set, provider) = (text("First"), text("Second"));
    cluster.must_apply(Command::GroupSet(GroupSetCommand::AddDependency { set, provider }));
    let (set, group) = (text("First"), text("Data"));
    cluster.must_apply(Command::GroupSet(GroupSetCommand::RemoveGroup { set, group: group.clone() }));
    cluster.must_apply(Command::GroupSet(GroupSetCommand::AddGroup { set: text("Second"), group }));
    cluster.must_apply(Command::GroupSet(GroupSetCommand::Rename { set: text("Second"), name: text("2nd") }));
    cluster.must_apply(Command::Affinity(AffinityCommand::AddGroup { rule: text("Apart"), group: text("Spare") }));
    let change = GroupDependency::Set { expression: text("[Web]") };
    cluster.must_apply(Command::Group(GroupCommand::Depend { group: text("Spare"), change }));
    cluster.must_apply(Command::FaultDomain(FaultDomainCommand::SetParent { domain: text("Rack"), parent: None }));
    cluster.must_apply(Command::FaultDomain(FaultDomainCommand::Rename { domain: text("Rack"), name: text("R") }));
    cluster.must_apply(Command::Group(GroupCommand::SetPreferredOwners { group: text("Web"), nodes: Vec::new() }));
    cluster.must_apply(Command::Group(GroupCommand::Rename { group: text("Web"), name: text("W") }));
    cluster.set_property("W", PropertyScope::Common, "FailoverThreshold", Value::Dword(9));
    cluster.set_property("W", PropertyScope::Private, "other", Value::Sz("gone".into()));
    assert_ne!(cluster.snapshot(), before);
    cluster.restore(&saved);
    assert_snapshots_equal(&cluster.snapshot(), &before);
    assert_eq!(cluster.restore(&saved), (0, 0), "a restoration can be repeated");
}

/// Asserts that two snapshots are equal, and prints one line per difference.
#[track_caller]
fn assert_snapshots_equal(snapshot: &BTreeMap<String, String>, other: &BTreeMap<String, String>) {
    let differ =
        |(name, value): (&String, &String)| (other.get(name) != Some(value)).then(|| format!("{name} = {value}"));
    let lost = other
        .iter()
        .filter(|(name, _)| !snapshot.contains_key(*name))
        .map(|(name, value)| format!("lost {name} = {value}"));
    let differing: Vec<String> = snapshot.iter().filter_map(differ).chain(lost).collect();
    assert!(differing.is_empty(), "{differing:#?}");
}

#[test]
fn types_that_an_upgrade_has_added_are_no_difference() {
    let cluster = populated_cluster();
    let mut saved = cluster.state.hive().clone();
    let path = api::keys::Object::ResourceType("Libvirt Domain".into()).path();
    saved.delete_key(&path, true, cluster.state.wall()).expect("it is built in");
    assert_eq!(Difference::between(cluster.state.hive(), &saved).check_same_objects(), Ok(()));
}

#[test]
fn restore_refuses_reused_name() {
    let mut cluster = populated_cluster();
    let saved = cluster.state.hive().clone();
    cluster.must_apply(Command::Affinity(AffinityCommand::Delete { rule: "Apart".into() }));
    cluster.must_apply(Command::Group(GroupCommand::Delete { group: "Spare".into(), force: true }));
    cluster.group("spare");
    let difference = Difference::between(cluster.state.hive(), &saved);
    let refusal = difference.check_names_available().expect_err("there is another one");
    assert_eq!(refusal.code, Win32Code::ERROR_OBJECT_ALREADY_EXISTS);
    assert_eq!(difference.check_same_objects().expect_err("objects differ").code, Win32Code::ERROR_INVALID_STATE);
}
