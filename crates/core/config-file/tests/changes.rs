//! Tests against the real state machine: a file can be applied, exported again and reverted.

use api::command::{Command, GroupCommand, PropertyChange, PropertyScope, Transaction};
use api::history::Change;
use cluster_state::State;
use config_file::{DiffFormatter, desired_config, difference, export, plan_steps, revert_change};
use model::{Guid, Hive, NodeId, Refusal, Value};
use proptest::prelude::*;
use state_fixture::{apply, apply_ok, joined};
use std::fmt::Write;

struct Cluster {
    state: State,
    ids: u64,
}

impl Cluster {
    fn new() -> Cluster {
        Cluster { state: joined(3), ids: 0 }
    }

    /// Applies a file and returns the number of commands that it took.
    fn apply(&mut self, text: &str, prune: bool) -> Result<usize, String> {
        let current = self.state.hive().clone();
        let file = desired_config(&current, text, prune, &mut new_ids(&mut self.ids))
            .map_err(|problem| problem.to_string())?;
        self.converge_to(&file.hive).map_err(|refusal| refusal.message)
    }

    /// Executes the planned commands as one transaction, and asserts that the cluster either matches `target` or is
    /// unchanged.
    fn converge_to(&mut self, target: &Hive) -> Result<usize, Refusal> {
        let before = self.state.hive().clone();
        let planned = plan_steps(&before, target, NodeId(1), &mut new_ids(&mut self.ids));
        let count = planned.len();
        if count > 0 {
            let steps = planned.into_iter().map(|step| step.command).collect();
            let outcome = apply(&mut self.state, Command::Transaction(Transaction { steps, seen: None }));
            if let Some(Err(refusal)) = outcome.reply {
                assert_eq!(self.state.hive(), &before, "a refusal changes nothing: {refusal}");
                return Err(refusal);
            }
        }
        let remaining = difference(self.state.hive(), target);
        let diffs = DiffFormatter::new(target).describe(&remaining);
        assert!(diffs.is_empty(), "not as it was wanted: {diffs:#?}");
        Ok(count)
    }

    #[track_caller]
    fn must_apply(&mut self, text: &str, prune: bool) {
        if let Err(why) = self.apply(text, prune) {
            panic!("{why}:\n{text}");
        }
    }

    fn export(&self) -> String {
        export(self.state.hive(), &[]).expect("a cluster has a configuration").to_yaml()
    }

    fn changes(&self) -> Vec<Change> {
        self.state.history().changes().iter().map(|change| (**change).clone()).collect()
    }

    fn revert(&mut self, number: u64) -> Result<usize, Refusal> {
        let target = revert_change(self.state.hive(), &self.changes(), number, &mut new_ids(&mut self.ids))?;
        self.converge_to(&target)
    }
}

fn new_ids(last: &mut u64) -> impl FnMut() -> Guid + '_ {
    move || {
        *last += 1;
        let mut bytes = [0; 16];
        bytes[8..].copy_from_slice(&last.to_be_bytes());
        Guid(bytes)
    }
}

const FILE: &str = r#"
apiVersion: quorate/v1
faultDomains:
  Rome: {type: site, nodes: [n1, n2]}
  Rack 1: {type: rack, parent: Rome, nodes: n3}
groups:
  DB:
    type: GenericApplication
    preferredOwners: [n2, n1]
    properties: {Priority: 3000, AutoFailbackType: allow, PreferredSite: Rome}
    resources:
      disk: {type: Generic Application, properties: {CommandLine: /bin/true}}
      base:
        type: generic application
        dependsOn: [disk]
        possibleOwners: [n1, n2]
        properties: {commandline: "/bin/base --port 1", RestartDelay: "700", LooksAlivePollInterval: 0xFF}
  Web:
    dependsOn: DB
    resources:
      page: {type: Generic Application, dependsOn: [[a, b]], properties: {CommandLine: /bin/page}}
      a: {type: Generic Application, properties: {CommandLine: /bin/a}}
      b: {type: Generic Application, properties: {CommandLine: /bin/b}}
groupSets:
  early: {groups: [DB], properties: {StartupDelay: 5}}
affinityRules:
  apart: {type: different-node, groups: [DB, Web]}
"#;

#[test]
fn apply_is_idempotent_and_export_round_trips() {
    let mut cluster = Cluster::new();
    cluster.must_apply(FILE, false);
    assert_eq!(cluster.apply(FILE, false), Ok(0));
    let exported = cluster.export();
    assert_eq!(cluster.apply(&exported, true), Ok(0), "{exported}");
    let mut other = Cluster::new();
    other.must_apply(&exported, true);
    assert_eq!(other.export(), exported);
    for expected in ["Rack 1:\n", "  page:\n", "- [a, b]\n", "AutoFailbackType: 1  # allow\n", "enabled: true\n"] {
        assert!(exported.contains(expected), "{expected:?} is missing in\n{exported}");
    }
    assert!(!exported.contains("Cluster Group") && !exported.contains("0000-"), "{exported}");
}

#[test]
fn single_group_can_be_exported_and_applied() {
    let mut cluster = Cluster::new();
    cluster.must_apply(FILE, false);
    let web = export(cluster.state.hive(), &["web".into()]).expect("there is one").to_yaml();
    assert!(web.contains("Web:") && !web.contains("DB:") && !web.contains("scope"), "{web}");
    let mut other = Cluster::new();
    assert!(other.apply(&web, false).is_err_and(|why| why.contains("there is no group \"DB\"")));
    other.must_apply(&web.replace("- DB", ""), false);
    let refused = |name: &str| export(cluster.state.hive(), &[name.into()]).map(drop).expect_err(name);
    assert_eq!(refused("page").next, "quorate export Web");
    assert_eq!(refused("Wep").next, "quorate export Web");
    assert!(refused("Cluster Group").message.contains("of the cluster itself"));
}

#[test]
fn prune_deletes_only_within_file_scope() {
    let mut cluster = Cluster::new();
    cluster.must_apply(FILE, false);
    let web = "apiVersion: quorate/v1\ngroups: {Web: {resources: {a: {type: Generic Application}}}}\n";
    // Without pruning, whatever the file omits is retained.
    assert_eq!(cluster.apply(web, false), Ok(0));
    cluster.must_apply(web, true);
    let exported = cluster.export();
    assert!(exported.contains("      base:\n") && exported.contains("      a:\n"), "{exported}");
    assert!(!exported.contains("page:") && !exported.contains("/bin/a"), "{exported}");
    cluster.must_apply(&format!("scope: cluster\n{web}"), true);
    assert!(!cluster.export().contains("DB"), "{}", cluster.export());
}

#[test]
fn resource_moves_to_group_named_in_file() {
    let mut cluster = Cluster::new();
    cluster.must_apply(FILE, false);
    let text = "apiVersion: quorate/v1\ngroups:\n  Web: {resources: {base: {dependsOn: [a]}}}\n  Spare: {resources: {page: }}\n";
    assert!(cluster.apply(text, false).is_err_and(|why| why.contains("group")), "page needs what stays behind");
    cluster.must_apply(&text.replace("{page: }", "{page: {dependsOn: }}"), false);
    let exported = cluster.export();
    let (web, spare) = (exported.find("\n  Web:").expect("Web"), exported.find("\n  Spare:").expect("Spare"));
    let offset_of = |name: &str| exported.find(name).expect("it is there");
    assert!(offset_of("      base:") > web && offset_of("      page:") > spare, "{exported}");
}

#[test]
fn revert_names_conflicting_later_change() {
    let mut cluster = Cluster::new();
    let groups = |text: &str| format!("apiVersion: quorate/v1\ngroups: {text}\n");
    cluster.must_apply(&groups("{Web: }"), false);
    cluster.must_apply(&groups("{Web: {properties: {Priority: 1000}}}"), false);
    cluster.must_apply(&groups("{Web: {properties: {Priority: 3000, Description: x}}, DB: {dependsOn: Web}}"), false);
    let refusal = cluster.revert(2).expect_err("it was changed again");
    assert!(refusal.message.contains("Priority") && refusal.next == "quorate revert 3", "{refusal:?}");
    let refusal = cluster.revert(1).expect_err("a group depends on it");
    assert_eq!(refusal.next, "quorate revert 3", "{refusal:?}");
    for number in [3, 2, 1] {
        cluster.revert(number).unwrap_or_else(|refusal| panic!("{number}: {refusal:?}"));
    }
    assert!(!cluster.export().contains("Web"), "{}", cluster.export());
    // Change 6 deleted the group, so reverting it recreates the group.
    cluster.revert(6).expect("nothing was built on it");
    assert!(cluster.export().contains("Web:"));
    assert!(cluster.revert(100).expect_err("not there").message.contains("from 1 to 7"));
}

/// Such a change is hidden from the history, so the user could not be asked to revert it first.
#[test]
fn setting_a_default_does_not_block_revert() {
    let mut cluster = Cluster::new();
    cluster.must_apply("apiVersion: quorate/v1\ngroups: {Web: }\n", false);
    let priority = |value| {
        let changes = vec![PropertyChange { name: "Priority".into(), value: Some(Value::Dword(value)) }];
        Command::Group(GroupCommand::SetProperties { group: "Web".into(), scope: PropertyScope::Common, changes })
    };
    apply_ok(&mut cluster.state, priority(2_000));
    let set = cluster.changes().pop().expect("it is recorded");
    assert_eq!(set.number, 2);
    assert!(DiffFormatter::new(cluster.state.hive()).describe(&set.objects).is_empty());
    apply_ok(&mut cluster.state, priority(3_000));
    assert_eq!(cluster.revert(1).expect_err("it was changed").next, "quorate revert 3");
    cluster.revert(3).expect("nothing was built on it");
    cluster.revert(1).expect("the rest is as it was");
    assert!(!cluster.export().contains("Web"));
}

#[test]
fn diff_is_sorted_by_name() {
    let mut cluster = Cluster::new();
    let names = ["e", "b", "d", "a", "c"]
        .map(|name| format!("{name}: {{resources: {{r{name}: {{type: Generic Application}}}}}}"));
    cluster.must_apply(&format!("apiVersion: quorate/v1\ngroups: {{{}}}\n", names.join(", ")), false);
    let change = cluster.changes().pop().expect("it is recorded");
    let diffs = DiffFormatter::new(cluster.state.hive()).describe(&change.objects);
    let diffs: Vec<&str> = diffs.iter().map(|diffs| diffs.name.as_str()).collect();
    assert_eq!(diffs, ["a", "b", "c", "d", "e", "ra", "rb", "rc", "rd", "re"]);
}

/// A generated configuration. Objects are numbered, and their immutable attributes follow from their names.
#[derive(Clone, Debug)]
struct GeneratedConfig {
    groups: Vec<Option<Group>>,
    /// For each resource: its group, a bit mask of the earlier resources that it depends on, and whether any one of
    /// them is enough.
    resources: Vec<(Option<usize>, u8, bool)>,
    /// The group set of each group.
    sets: Vec<Option<usize>>,
    has_order: bool,
    is_global: bool,
    rules: Vec<Option<(usize, u8, bool)>>,
    /// The fault domain of each node.
    domains: Vec<Option<usize>>,
}

#[derive(Clone, Debug)]
struct Group {
    priority: Option<u32>,
    description: String,
    /// Bit mask of the earlier groups that it depends on.
    after: u8,
}

const GROUPS: usize = 3;
const RULES: [&str; 4] = ["same-fault-domain", "same-node", "different-fault-domain", "different-node"];

fn any_config() -> impl Strategy<Value = GeneratedConfig> {
    let group = (prop::option::of(0_u32..4999), "[a-z:# ]{0,4}", any::<u8>())
        .prop_map(|(priority, description, after)| Group { priority, description, after });
    (
        prop::collection::vec(prop::option::weighted(0.8, group), GROUPS),
        prop::collection::vec((prop::option::weighted(0.8, 0..GROUPS), any::<u8>(), any::<bool>()), 4),
        prop::collection::vec(prop::option::of(0..2_usize), GROUPS),
        (any::<bool>(), any::<bool>()),
        prop::collection::vec(prop::option::of((0..RULES.len(), any::<u8>(), any::<bool>())), 2),
        prop::collection::vec(prop::option::of(0..2_usize), 3),
    )
        .prop_map(|(groups, resources, sets, (has_order, is_global), rules, domains)| GeneratedConfig {
            groups,
            resources,
            sets,
            has_order,
            is_global,
            rules,
            domains,
        })
}

impl GeneratedConfig {
    fn text(&self) -> String {
        let mut text = String::from("apiVersion: quorate/v1\nscope: cluster\nfaultDomains:\n");
        let list = |names: Vec<String>| names.join(", ");
        for (domain, attributes) in ["type: site", "type: rack, parent: D0"].iter().enumerate() {
            let nodes = (0..3).filter(|node| self.domains[*node] == Some(domain));
            let _ = writeln!(
                text,
                "  D{domain}: {{{attributes}, nodes: [{}]}}",
                list(nodes.map(|node| format!("n{}", node + 1)).collect())
            );
        }
        text.push_str("groups:\n");
        for (number, group) in self.groups.iter().enumerate() {
            let Some(group) = group else { continue };
            let before = (0..number).filter(|other| group.after >> other & 1 == 1 && self.groups[*other].is_some());
            let _ = writeln!(
                text,
                "  G{number}:\n    dependsOn: [{}]",
                list(before.map(|other| format!("G{other}")).collect())
            );
            let priority = group.priority.map(|priority| format!("Priority: {priority}, ")).unwrap_or_default();
            let _ =
                writeln!(text, "    properties: {{{priority}Description: {:?}}}\n    resources:", group.description);
            for (resource, (group_index, after, is_choice)) in self.resources.iter().enumerate() {
                if *group_index != Some(number) {
                    continue;
                }
                let before =
                    (0..resource).filter(|other| after >> other & 1 == 1 && self.resources[*other].0 == *group_index);
                let before = list(before.map(|other| format!("R{other}")).collect());
                let before = if *is_choice && !before.is_empty() { format!("[{before}]") } else { before };
                let _ = writeln!(text, "      R{resource}: {{type: Generic Application, dependsOn: [{before}]}}");
            }
        }
        text.push_str("groupSets:\n");
        let members = |set: usize| -> Vec<String> {
            let is_in = |group: &usize| self.sets[*group] == Some(set) && self.groups[*group].is_some();
            (0..GROUPS).filter(is_in).map(|group| format!("G{group}")).collect()
        };
        let order = if self.has_order && !members(0).is_empty() && !members(1).is_empty() { "S0" } else { "" };
        for (set, depends_on) in ["", order].iter().enumerate() {
            let global = u8::from(self.is_global && set == 0);
            let groups = list(members(set));
            let _ = writeln!(
                text,
                "  S{set}: {{groups: [{groups}], dependsOn: [{depends_on}], properties: {{IsGlobal: {global}}}}}"
            );
        }
        text.push_str("affinityRules:\n");
        for (number, rule) in self.rules.iter().enumerate() {
            let Some((kind, groups, enabled)) = rule else { continue };
            let groups = (0..GROUPS).filter(|group| groups >> group & 1 == 1 && self.groups[*group].is_some());
            let groups = list(groups.map(|group| format!("G{group}")).collect());
            let _ = writeln!(text, "  A{number}: {{type: {}, groups: [{groups}], enabled: {enabled}}}", RULES[*kind]);
        }
        text
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(64))]

    /// Any configuration that an empty cluster accepts can also be applied on top of any other.
    #[test]
    fn any_configuration_is_reachable_from_any_other(first in any_config(), second in any_config()) {
        let mut cluster = Cluster::new();
        if cluster.apply(&first.text(), true).is_err() {
            return Ok(());
        }
        let before = cluster.export();
        let mut other = Cluster::new();
        if other.apply(&second.text(), true).is_err() {
            let refused = cluster.apply(&second.text(), true).is_err();
            prop_assert!(!refused || cluster.export() == before);
            return Ok(());
        }
        let number = cluster.state.history().latest();
        cluster.must_apply(&second.text(), true);
        let exported = cluster.export();
        prop_assert_eq!(&exported, &other.export());
        prop_assert_eq!(cluster.apply(&exported, true), Ok(0));
        let mut copy = Cluster::new();
        copy.must_apply(&exported, true);
        prop_assert_eq!(&copy.export(), &exported);
        // Reverting restores the previous configuration.
        if cluster.state.history().latest() > number {
            let reverted = cluster.revert(number + 1);
            prop_assert!(reverted.is_ok(), "{:?}", reverted);
        }
        prop_assert_eq!(cluster.export(), before);
    }
}

/// Values that are easily mistaken for an absent one, and a few others.
fn hand_made_value(row: &model::property::Property, choice: usize) -> Option<Value> {
    let default = model::property::default_value(row);
    match (choice % 4, &default) {
        (0, _) => None,
        (1, _) => Some(default),
        (2, Value::Dword(_)) => Some(Value::Dword(0)),
        (_, Value::Dword(number)) => Some(Value::Dword(number.wrapping_add(1))),
        (2, Value::Sz(_)) => Some(Value::Sz(String::new())),
        (_, Value::Sz(_)) => Some(Value::Sz("x".into())),
        (_, Value::MultiSz(_)) => Some(Value::MultiSz(vec!["A=1".into(); choice % 2])),
        _ => None,
    }
}

/// Returns a change to the cluster of [`FILE`], as a command or a program would make it. It may be refused.
fn change_by_hand(hive: &Hive, [kind, object, row, choice]: [usize; 4]) -> Command {
    use api::command::{ClusterCommand, RegistryCommand, ResourceCommand};
    use model::{ObjectKind, property};
    let (group, resource) =
        (["DB", "Web"][object % 2].to_owned(), ["disk", "base", "page", "a"][object % 4].to_owned());
    let node = format!("n{}", choice % 3 + 1);
    let change = |rows: &[property::Property]| {
        let row = &rows[row % rows.len()];
        vec![PropertyChange { name: row.name.into(), value: hand_made_value(row, choice) }]
    };
    let (common, private) = (PropertyScope::Common, PropertyScope::Private);
    let set = |resource, scope, changes| Command::Resource(ResourceCommand::SetProperties { resource, scope, changes });
    match kind % 11 {
        0 => set(resource, common, change(property::table(ObjectKind::Resource))),
        1 => set(resource, private, change(resource_schema::types::generic_application::TYPE.private)),
        2 => set(
            resource,
            private,
            vec![PropertyChange { name: "Own".into(), value: Some(Value::Sz("x".repeat(choice % 2))) }],
        ),
        3 => Command::Group(GroupCommand::SetProperties {
            group,
            scope: common,
            changes: change(property::table(ObjectKind::Group)),
        }),
        4 => Command::Cluster(ClusterCommand::SetProperties {
            scope: common,
            changes: change(property::table(ObjectKind::Cluster)),
        }),
        5 => Command::Resource(ResourceCommand::AddPossibleOwner { resource, node }),
        6 => Command::Resource(ResourceCommand::RemovePossibleOwner { resource, node }),
        7 if choice % 2 == 0 => Command::Group(GroupCommand::Online { group, node: None, flags: 0 }),
        7 => Command::Group(GroupCommand::SetPreferredOwners { group, nodes: vec![node; row % 2] }),
        8 => {
            let mut resources = hive.key("Resources").unwrap().subkeys();
            let id =
                resources.find(|key| api::stored::text(key, "Name").eq_ignore_ascii_case(&resource)).unwrap().name();
            let path = format!("Resources\\{id}\\{}\\/etc/{row}", api::keys::FILE_CHECKPOINTS);
            Command::Registry(RegistryCommand::CreateKey { path })
        }
        9 if choice % 2 == 0 => Command::Group(GroupCommand::Rename { name: group.to_lowercase(), group }),
        9 => Command::Resource(ResourceCommand::Rename { name: resource.to_uppercase(), resource }),
        _ => Command::Resource(ResourceCommand::SetDependencies {
            resource,
            expression: ["", "[b]", "[disk]"][choice % 3].into(),
        }),
    }
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 300, rng_seed: prop::test_runner::RngSeed::Fixed(1), ..Default::default() })]

    /// Two exports differ exactly if `diff --prune` finds something, and `apply --prune` brings the first one back.
    #[test]
    fn export_diff_and_apply_agree(changes in prop::collection::vec(any::<[u8; 4]>(), 1..8), exported_after in 0..4_usize) {
        let mut cluster = Cluster::new();
        cluster.must_apply(FILE, false);
        let mut file = cluster.export();
        for (nth, numbers) in changes.into_iter().enumerate() {
            let command = change_by_hand(cluster.state.hive(), numbers.map(usize::from));
            apply(&mut cluster.state, command);
            if nth < exported_after {
                file = cluster.export();
            }
            let desired = desired_config(cluster.state.hive(), &file, true, &mut new_ids(&mut cluster.ids)).unwrap();
            let found = DiffFormatter::new(&desired.hive).describe(&difference(cluster.state.hive(), &desired.hive));
            prop_assert_eq!(found.is_empty() && desired.group_states.is_empty(), cluster.export() == file, "{:?}", found);
        }
        let without_states = |text: &str| text.replace("    online: true\n", "").replace("    online: false\n", "");
        // What runs may forbid a change, such as that of its possible owners.
        if cluster.apply(&file, true).is_ok() {
            prop_assert_eq!(without_states(&cluster.export()), without_states(&file));
        }
    }
}

#[test]
fn option_of_another_kind_of_alert_is_refused() {
    let mut cluster = Cluster::new();
    let file = |alert: &str| format!("apiVersion: quorate/v1\nalerts: {{ops: {{{alert}}}}}");
    for useless in ["mail: root, user: ada", "command: 'true', textOnly: yes"] {
        assert!(cluster.apply(&file(useless), false).unwrap_err().contains("applies only to"), "{useless}");
    }
    cluster.must_apply(&file("command: 'true', user: ada, textOnly: no"), false);
}

#[test]
fn only_the_tags_of_plain_yaml_are_accepted() {
    let mut cluster = Cluster::new();
    let file =
        |value: &str| format!("apiVersion: quorate/v1\ngroups: !!map {{G: {{properties: {{Description: {value}}}}}}}");
    for tagged in ["!secret a", "!!binary YQ==", "!include [a]", "!ref {a: b}"] {
        assert!(cluster.apply(&file(tagged), false).unwrap_err().contains("has no meaning here"), "{tagged}");
    }
    cluster.must_apply(&file("!!str null"), false);
    assert!(cluster.export().contains("null"));
}

#[test]
fn pruning_refuses_a_spelling_that_it_cannot_give() {
    for section in [
        "alerts: {NAME: {command: 'true'}}",
        "nodeChecks: {NAME: {Command: 'true'}}",
        "affinityRules: {NAME: {type: SameNode}}",
    ] {
        let file = |name| format!("{{apiVersion: quorate/v1, {}}}", section.replace("NAME", name));
        let mut cluster = Cluster::new();
        cluster.must_apply(&file("Disk"), true);
        assert_eq!(cluster.apply(&file("DISK"), false), Ok(0));
        assert!(cluster.apply(&file("DISK"), true).unwrap_err().contains("is spelled \"Disk\""));
    }
}
