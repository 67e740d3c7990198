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
    Address, CommitMode, Database, FileServer, FloatingAddress, Protocol, Replicas, RoleDisk, RolePlan, RoleSpec,
    SqlServer, Workload,
};

use crate::ResourceView;
use crate::request::new_guid;
use crate::{Client, FaultDomainView, find_disk};
use api::node_check;
use api::record::{SECRET_VALUE, SECRETS};
use model::hive::join;
use model::{NodeId, NodeState, Refusal, Value, Win32Code, shell_word};
use proto::command::Command;
use proto::command::types::RegistryCommand;
use role_planner::{ClusterFacts, ExistingResource, RoleSteps};
use std::collections::BTreeMap;
use std::iter::successors;

/// A new role, which is offline.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct CreatedRole {
    /// The id of the group that has the name of the role.
    pub group: String,
    /// The ids of all its groups, in the order in which they start.
    pub groups: Vec<String>,
    /// The password that a new replicated database gets for its superuser, or Redis for its clients. It cannot be read again.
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
        if let (Workload::Database(database), Some(_)) = (&spec.workload, &plan.template) {
            let sites = self.sites_by_node().await?;
            let nodes = self
                .choose_replica_nodes(spec, database.replicas.unwrap_or_default().into(), &database.nodes, &sites)
                .await?;
            let mut spec = spec.clone();
            if let Workload::Database(database) = &mut spec.workload {
                database.commit =
                    database.commit.or(leaves_one_replica(&nodes, &sites).then_some(CommitMode::Available));
            }
            plan = role_planner::plan(&spec)?;
            plan.template.iter_mut().for_each(|template| template.nodes.clone_from(&nodes));
        }
        let mut placed = spec.clone();
        if let Workload::MariaDb(replicas) | Workload::Redis(replicas) = &mut placed.workload {
            let sites = self.sites_by_node().await?;
            replicas.nodes = self.choose_replica_nodes(spec, replicas.count(), &replicas.nodes, &sites).await?;
            plan = role_planner::plan(&placed)?;
        }
        if let Workload::SqlServer(server @ SqlServer { availability_group: Some(_), .. }) = &mut placed.workload {
            let count = if server.nodes.is_empty() { self.nodes().await?.len() } else { server.nodes.len() };
            server.nodes = self.choose_replica_nodes(spec, count, &server.nodes, &BTreeMap::new()).await?;
            plan = role_planner::plan(&placed)?;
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
        let (RoleSteps { steps, groups }, (secrets, _)) = (self.role_steps(plan).await?, self.new_secrets(plan).await?);
        self.check_with_disks_offline(&self.changed_disks(plan, &groups).await?, [secrets, steps].concat()).await
    }

    pub async fn create_planned_role(&self, plan: &RolePlan) -> Result<CreatedRole, Refusal> {
        let RoleSteps { mut steps, mut groups } = self.role_steps(plan).await?;
        let group = groups.last().cloned().unwrap_or_default();
        let disks = self.changed_disks(plan, &groups).await?;
        // The readers follow the primary.
        if plan.readers.is_some() {
            groups.swap(1, 2);
        }
        let (secret_steps, superuser_password) = self.new_secrets(plan).await?;
        steps.splice(..0, secret_steps);
        self.execute_with_disks_offline(&disks, steps).await?;
        Ok(CreatedRole { group, groups, superuser_password })
    }

    /// Returns the existing disks that have to be offline while the role is created. The role's own group is the last.
    async fn changed_disks(&self, plan: &RolePlan, groups: &[String]) -> Result<Vec<ResourceView>, Refusal> {
        let mut disks = Vec::new();
        for existing in plan.resources.iter().filter_map(|planned| planned.to_change(groups.last().map(String::as_str)))
        {
            disks.push(self.resource(&existing.id).await?);
        }
        Ok(disks)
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
                self.check_with_disks_offline(&self.changed_disks(plan, &steps.groups).await?, steps.steps).await?;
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
                    superuser_password.or((plan.shown_secret.as_ref() == Some(name)).then_some(password));
            }
        }
        Ok((steps, superuser_password))
    }

    /// Returns the site of each node that is in one, by their names.
    pub async fn sites_by_node(&self) -> Result<BTreeMap<String, String>, Refusal> {
        let domains = self.fault_domains().await?;
        let site_of = |node: &FaultDomainView| {
            let mut ancestors = successors(Some(node), |it| domains.iter().find(|parent| parent.name == it.parent));
            Some((node.name.clone(), ancestors.find(|it| it.kind == "Site")?.name.clone()))
        };
        Ok(domains.iter().filter(|it| it.kind == "Node").filter_map(site_of).collect())
    }

    async fn choose_replica_nodes(
        &self,
        spec: &RoleSpec,
        count: usize,
        named: &[String],
        sites: &BTreeMap<String, String>,
    ) -> Result<Vec<String>, Refusal> {
        let mut nodes = Vec::new();
        for name in named {
            let name = self.node(name).await?.name;
            if !nodes.contains(&name) {
                nodes.push(name);
            }
        }
        if nodes.is_empty() {
            let owner = spec.owner.clone().unwrap_or(self.status().await?.node_name);
            let mut all = self.nodes().await?;
            while nodes.len() < count && !all.is_empty() {
                all.sort_by_key(|node| {
                    let beside = nodes.iter().filter(|other| sites.get(*other) == sites.get(&node.name)).count();
                    (!node.name.eq_ignore_ascii_case(&owner), node.state() != NodeState::Up, beside, node.id)
                });
                nodes.push(all.remove(0).name);
            }
        }
        if nodes.len() != count {
            let message = format!("{count} replicas need {count} nodes, not {}", nodes.len());
            return Err(Refusal::new(Win32Code::ERROR_INVALID_PARAMETER, message).next("quorate node list"));
        }
        Ok(nodes)
    }
}

/// Returns whether the loss of a site can leave a single replica, which could not commit if it had to wait for a standby.
fn leaves_one_replica(nodes: &[String], sites: &BTreeMap<String, String>) -> bool {
    sites.values().any(|site| nodes.iter().filter(|node| sites.get(*node) != Some(site)).count() == 1)
}
