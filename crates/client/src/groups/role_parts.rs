//! Finds the groups that make up a role, to list or delete it.

use crate::{Client, GroupView, Reply};
use api::copies::COPIES;
use api::keys::{self, GROUPS};
use api::node_check::{self, GROUP_CHECKS};
use api::stored::{list, number, text};
use model::dependency::parse_all;
use model::fold::{self, Folded};
use model::hive::{Key, join};
use model::{Hive, Refusal};
use proto::command::Command;
use proto::command::types::{GroupCommand, GroupDependency, RegistryCommand};
use std::collections::{BTreeMap, BTreeSet};

impl Client {
    /// Returns the ids of a role's groups, in the order in which they stop: the one for its readers, its own, and its
    /// template, unless another group depends on that.
    pub async fn groups_of_role(&self, role: &str) -> Result<Vec<String>, Refusal> {
        let main = self.group(role).await?;
        Ok(Groups::of(&self.configuration_around(with_providers(&main)).await?).of_role(&main.id))
    }

    /// Returns the main group of each role. Every group is one, unless it is part of another role or of the cluster.
    pub async fn roles(&self) -> Result<Vec<GroupView>, Refusal> {
        let mut groups = self.groups().await?;
        let may_be_copy = |group: &GroupView| group.name.contains('@');
        let unclear = groups.iter().filter(|group| may_be_copy(group) || !group.depends_on.is_empty());
        let hive = self.configuration_around(Vec::from_iter(unclear.map(|group| group.id.clone()))).await?;
        let index = Groups::of(&hive);
        let parts_of =
            |main: &Key| Vec::from_iter(index.of_role(main.name()).into_iter().filter(|id| id != main.name()));
        let parts = BTreeSet::from_iter(all_groups(&hive).flat_map(parts_of));
        let is_copy = |group: &GroupView| may_be_copy(group) && hive.key(&join(GROUPS, &group.id)).is_none();
        groups.retain(|group| !group.core && !is_copy(group) && !parts.contains(&group.id));
        Ok(groups)
    }

    /// Returns the refusal that [`Client::delete_role`] would get once the role has stopped.
    pub async fn check_role_deletion(&self, role: &str) -> Result<(), Refusal> {
        let stop = async |trial: &Client| {
            for group in self.groups_of_role(role).await? {
                trial.offline_group(&group).await?;
            }
            Ok(())
        };
        self.check_once_stopped(stop, self.role_deletion_steps(role).await?).await
    }

    /// Deletes a role's groups with their resources, and the node checks that were created for it. Its secrets stay,
    /// because its data may still need them. Running resources are stopped first, in no order between the groups.
    pub async fn delete_role(&self, role: &str) -> Result<Reply, Refusal> {
        self.execute_all(self.role_deletion_steps(role).await?).await
    }

    async fn role_deletion_steps(&self, role: &str) -> Result<Vec<Command>, Refusal> {
        let main = self.group(role).await?;
        let steps = deletion_steps(&self.configuration_around(with_providers(&main)).await?, &main.id);
        // Any other group may use a node check of the role.
        match steps.iter().any(|step| matches!(step, Command::Registry(_))) {
            true => Ok(deletion_steps(&self.configuration().await?, &main.id)),
            false => Ok(steps),
        }
    }
}

/// The template of a role is among its providers, and the readers among the dependents of that.
fn with_providers(main: &GroupView) -> Vec<String> {
    main.depends_on.iter().chain([&main.id]).cloned().collect()
}

fn all_groups(hive: &Hive) -> impl Iterator<Item = &Key> {
    hive.key(GROUPS).into_iter().flat_map(Key::subkeys)
}

fn providers(group: &Key) -> Vec<String> {
    parse_all(text(group, keys::DEPENDS_ON), "provider").unwrap_or_default()
}

struct Groups<'a> {
    hive: &'a Hive,
    by_name: BTreeMap<Folded, &'a Key>,
    /// By the id of their provider.
    dependents: BTreeMap<String, BTreeSet<&'a str>>,
}

impl<'a> Groups<'a> {
    fn of(hive: &'a Hive) -> Groups<'a> {
        let mut groups = Groups { hive, by_name: BTreeMap::new(), dependents: BTreeMap::new() };
        for group in all_groups(hive) {
            groups.by_name.insert(fold::fold(text(group, keys::NAME)), group);
            for provider in providers(group) {
                groups.dependents.entry(provider).or_default().insert(group.name());
            }
        }
        groups
    }

    /// The further groups of a role have the names that the planner gives them.
    fn of_role(&self, id: &str) -> Vec<String> {
        let Some(main) = self.hive.key(&join(GROUPS, id)) else { return vec![id.to_owned()] };
        let named = |suffix: &str| self.by_name.get(&fold::fold(&format!("{}-{suffix}", text(main, keys::NAME))));
        let templates = ["service", "replica"].into_iter().filter_map(named);
        let templates = templates.filter(|group| number(group, COPIES).is_some_and(|count| count > 0));
        let mut with_users = templates.filter_map(|it| Some((it.name(), self.dependents.get(it.name())?)));
        let Some((template, users)) = with_users.find(|(_, users)| users.contains(id)) else {
            return vec![id.to_owned()];
        };
        let readers = named("read").map(|readers| readers.name()).filter(|readers| users.contains(readers));
        let mut groups = Vec::from_iter(readers.into_iter().chain([id]));
        if users.len() == groups.len() {
            groups.push(template);
        }
        groups.into_iter().map(str::to_owned).collect()
    }
}

fn deletion_steps(hive: &Hive, id: &str) -> Vec<Command> {
    let ids = Groups::of(hive).of_role(id);
    let (own, others): (Vec<&Key>, Vec<&Key>) =
        all_groups(hive).partition(|group| ids.iter().any(|id| id == group.name()));
    let mut steps = Vec::new();
    // A group that is still stopping would keep its template from being deleted.
    for group in &own {
        for provider in providers(group).into_iter().filter(|provider| ids.contains(provider)) {
            let change = GroupDependency::Remove { provider };
            steps.push(Command::Group(GroupCommand::Depend { group: group.name().into(), change }));
        }
    }
    steps.extend(ids.iter().map(|id| Command::Group(GroupCommand::Delete { group: id.clone(), force: true })));
    let checks_of = |group: &Key| {
        let named = list(group, GROUP_CHECKS).unwrap_or_default().iter();
        Vec::from_iter(named.map(|check| check.split(':').next().unwrap_or_default().to_owned()))
    };
    let is_used = |check: &str| others.iter().any(|group| checks_of(group).iter().any(|it| fold::equals(it, check)));
    for group in own {
        let prefix = role_planner::check_prefix(text(group, keys::NAME));
        let unused = checks_of(group).into_iter().filter(|check| check.starts_with(&prefix) && !is_used(check));
        steps.extend(
            unused.map(|check| {
                Command::Registry(RegistryCommand::DeleteKey { path: node_check::path(&check), tree: true })
            }),
        );
    }
    steps
}
