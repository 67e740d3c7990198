//! Roles: a group with everything that a workload needs, created or deleted as one change.
//!
//! ```no_run
//! # async fn example(client: &quorate_client::Client) -> Result<(), quorate_client::Refusal> {
//! use quorate_client::role::{Address, RoleSpec, Workload};
//!
//! let mut spec = RoleSpec::new("Shop", Workload::Application { command: "/opt/shop/serve".into() });
//! spec.addresses.push(Address::new([10, 0, 0, 80].into(), None));
//! let role = client.create_role(&spec).await?;
//! for group in &role.groups {
//!     client.online_group(group, None).await?;
//! }
//! # Ok(())
//! # }
//! ```

pub use model::property::input::{Assignment, Input};
pub use role_planner::{
    Address, CommitMode, Database, FileServer, FloatingAddress, Protocol, RoleDisk, RolePlan, RoleSpec, Workload,
};

use crate::request::new_guid;
use crate::{Client, GroupView, Reply, find_disk};
use api::copies::COPIES;
use api::keys::{self, GROUPS};
use api::node_check::{self, GROUP_CHECKS};
use api::record::{SECRET_VALUE, SECRETS};
use api::stored::{list, number, text};
use model::dependency::parse_all;
use model::hive::{Key, join};
use model::{Hive, NodeId, NodeState, Refusal, Value, Win32Code, fold, shell_word};
use proto::command::Command;
use proto::command::types::{GroupCommand, GroupDependency, RegistryCommand};
use role_planner::{ClusterFacts, ExistingResource, RoleSteps, superuser_secret};
use std::collections::BTreeSet;

/// A new role, which is offline.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct CreatedRole {
    /// The id of the group that has the name of the role.
    pub group: String,
    /// The ids of all its groups, in the order in which they start.
    pub groups: Vec<String>,
    /// The password that a new replicated database gets for its superuser. It cannot be read again.
    pub superuser_password: Option<String>,
}

impl Client {
    /// Creates a role, or nothing. A disk in Available Storage moves into it.
    pub async fn create_role(&self, spec: &RoleSpec) -> Result<CreatedRole, Refusal> {
        self.create_planned_role(&self.plan_role(spec).await?).await
    }

    /// Returns the objects that a role would consist of. A disk that no node sees is planned with the id as given.
    pub async fn plan_role(&self, spec: &RoleSpec) -> Result<RolePlan, Refusal> {
        let mut plan = role_planner::plan(spec)?;
        if let (Workload::Database(database), Some(template)) = (&spec.workload, &mut plan.template) {
            template.nodes = self.choose_replica_nodes(spec, database).await?;
        }
        if let (Some(wanted), Some(planned)) = (&spec.disk, plan.disk_mut()) {
            match find_disk(&self.disks().await?.disks, &wanted.id) {
                Err(refusal) if refusal.code == Win32Code::ERROR_CLUSTER_DISK_NOT_CONNECTED => {}
                found => {
                    let disk = found?;
                    planned.set_disk_id(&disk.id);
                    let spare = self.spare_resource_of(disk).await?;
                    planned.existing = spare.map(|it| ExistingResource::new(it.id, it.name, it.group_id));
                }
            }
        }
        Ok(plan)
    }

    /// Returns the refusal that [`Client::create_planned_role`] would get now.
    pub async fn check_planned_role(&self, plan: &RolePlan) -> Result<(), Refusal> {
        self.check_while_offline(&self.role_steps(plan).await?.steps).await
    }

    pub async fn create_planned_role(&self, plan: &RolePlan) -> Result<CreatedRole, Refusal> {
        let RoleSteps { mut steps, mut groups } = self.role_steps(plan).await?;
        let group = groups.last().cloned().unwrap_or_default();
        // The readers follow the primary.
        if plan.readers.is_some() {
            groups.swap(1, 2);
        }
        let (secret_steps, superuser_password) = self.new_secrets(plan).await?;
        steps.splice(..0, secret_steps);
        let mut disks = Vec::new();
        for existing in plan.resources.iter().filter_map(|planned| planned.to_change(Some(&group))) {
            disks.push(self.resource(&existing.id).await?);
        }
        self.execute_with_disks_offline(&disks, steps).await?;
        Ok(CreatedRole { group, groups, superuser_password })
    }

    /// Returns the ids of a role's groups, in the order in which they stop: the one for its readers, its own, and its
    /// template, unless another group depends on that.
    pub async fn groups_of_role(&self, role: &str) -> Result<Vec<String>, Refusal> {
        let main = self.group(role).await?;
        Ok(groups_of_role(&self.configuration().await?, &main.id))
    }

    /// Returns the main group of each role. Every group is one, unless it is part of another role or of the cluster.
    pub async fn roles(&self) -> Result<Vec<GroupView>, Refusal> {
        let hive = self.configuration().await?;
        let mut groups = self.groups().await?;
        groups.retain(|group| !group.core && hive.key(&join(GROUPS, &group.id)).is_some());
        let has_providers = |group: &&Key| !providers(group).is_empty();
        let parts_of =
            |main: &Key| Vec::from_iter(groups_of_role(&hive, main.name()).into_iter().filter(|id| id != main.name()));
        let parts = BTreeSet::from_iter(all_groups(&hive).filter(has_providers).flat_map(parts_of));
        groups.retain(|group| !parts.contains(&group.id));
        Ok(groups)
    }

    /// Returns the refusal that [`Client::delete_role`] would get now.
    pub async fn check_role_deletion(&self, role: &str) -> Result<(), Refusal> {
        let main = self.group(role).await?;
        self.check_all(deletion_steps(&self.configuration().await?, &main.id)).await
    }

    /// Deletes a role's groups with their resources, and the node checks that were created for it. Its secrets stay,
    /// because its data may still need them. Running resources are stopped first, in no order between the groups.
    pub async fn delete_role(&self, role: &str) -> Result<Reply, Refusal> {
        let main = self.group(role).await?;
        self.execute_all(deletion_steps(&self.configuration().await?, &main.id)).await
    }

    async fn role_steps(&self, plan: &RolePlan) -> Result<RoleSteps, Refusal> {
        let owner = match &plan.owner {
            Some(node) => self.node(node).await?.id,
            None => self.status().await?.node_id,
        };
        let cluster = ClusterFacts {
            owner: NodeId(owner),
            nodes: self.nodes().await?.into_iter().map(|node| node.name).collect(),
        };
        let steps = plan.steps(&cluster, &mut new_guid)?;
        for (name, _) in &plan.checks {
            // A transaction has no conditions, and would overwrite the check.
            if !self.key_tree_if_any(&node_check::path(name)).await?.is_empty() {
                // That the role itself exists is the more useful answer.
                self.check_while_offline(&steps.steps).await?;
                let refusal = Refusal::new(
                    Win32Code::ERROR_OBJECT_ALREADY_EXISTS,
                    format!("The node check {name:?} already exists"),
                );
                return Err(refusal.next(format!("quorate node-check show {}", shell_word(name))));
            }
        }
        Ok(steps)
    }

    /// Returns the steps that create the missing secrets with random values, and the superuser's password among them.
    async fn new_secrets(&self, plan: &RolePlan) -> Result<(Vec<Command>, Option<String>), Refusal> {
        let (mut steps, mut superuser_password) = (Vec::new(), None);
        for name in &plan.secrets {
            let path = join(SECRETS, name);
            if self.key_tree_if_any(&path).await?.is_empty() {
                let password = uuid::Uuid::new_v4().simple().to_string();
                let value = Value::Sz(self.seal_for_cluster(&password).await?);
                steps.push(Command::Registry(RegistryCommand::CreateKey { path: path.clone() }));
                steps.push(Command::Registry(RegistryCommand::SetValue { path, name: SECRET_VALUE.into(), value }));
                superuser_password =
                    superuser_password.or((*name == superuser_secret(&plan.group)).then_some(password));
            }
        }
        Ok((steps, superuser_password))
    }

    async fn choose_replica_nodes(&self, spec: &RoleSpec, database: &Database) -> Result<Vec<String>, Refusal> {
        let count = usize::from(database.replicas.unwrap_or_default());
        let mut nodes = Vec::new();
        for name in &database.nodes {
            let name = self.node(name).await?.name;
            if !nodes.contains(&name) {
                nodes.push(name);
            }
        }
        if nodes.is_empty() {
            let owner = spec.owner.clone().unwrap_or(self.status().await?.node_name);
            let mut all = self.nodes().await?;
            all.sort_by_key(|node| (!node.name.eq_ignore_ascii_case(&owner), node.state() != NodeState::Up, node.id));
            nodes.extend(all.into_iter().take(count).map(|node| node.name));
        }
        if nodes.len() != count {
            let message = format!("{count} replicas need {count} nodes, not {}", nodes.len());
            return Err(Refusal::new(Win32Code::ERROR_INVALID_PARAMETER, message).next("quorate node list"));
        }
        Ok(nodes)
    }
}

fn all_groups(hive: &Hive) -> impl Iterator<Item = &Key> {
    hive.key(GROUPS).into_iter().flat_map(Key::subkeys)
}

fn providers(group: &Key) -> Vec<String> {
    parse_all(text(group, keys::DEPENDS_ON), "provider").unwrap_or_default()
}

/// The further groups of a role have the names that the planner gives them.
fn groups_of_role(hive: &Hive, id: &str) -> Vec<String> {
    let Some(main) = hive.key(&join(GROUPS, id)) else { return vec![id.to_owned()] };
    let named = |suffix: &str| {
        let name = format!("{}-{suffix}", text(main, keys::NAME));
        all_groups(hive).find(|group| fold::equals(text(group, keys::NAME), &name))
    };
    let depends_on = |group: &Key, template: &Key| providers(group).iter().any(|id| id == template.name());
    let is_own_template =
        |group: &&Key| number(group, COPIES).is_some_and(|count| count > 0) && depends_on(main, group);
    let template = ["service", "replica"].into_iter().filter_map(named).find(is_own_template);
    let readers = named("read").filter(|readers| template.is_some_and(|template| depends_on(readers, template)));
    let mut groups = Vec::from_iter(readers.into_iter().chain([main]).map(|group| group.name().to_owned()));
    let is_shared = |template: &Key| {
        all_groups(hive).any(|it| depends_on(it, template) && !groups.iter().any(|id| id == it.name()))
    };
    groups.extend(template.filter(|template| !is_shared(template)).map(|template| template.name().to_owned()));
    groups
}

fn deletion_steps(hive: &Hive, id: &str) -> Vec<Command> {
    let ids = groups_of_role(hive, id);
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
