//! Dispatches commands on the cluster object and implements renaming the cluster.

use super::super::Draft;
use crate::apply::Apply;
use crate::command::{ClusterCommand, PropertyScope};
use crate::notifications::cluster_flag;
use crate::outcome::Reply;
use api::keys::{self, Object};
use model::{Refused, ResourceState, Value, Win32Code, fold, message, name};

impl Apply<'_> {
    pub(crate) fn apply_cluster(&mut self, command: &ClusterCommand) -> Result<Reply, Refused> {
        match command {
            ClusterCommand::Rename { name } => self.rename_cluster(name),
            ClusterCommand::SetProperties { scope, changes } => self.set_properties(Object::Cluster, *scope, changes),
            ClusterCommand::Upgrade { action } => self.upgrade(*action),
            ClusterCommand::ClearUpgrade => self.clear_upgrade(),
            ClusterCommand::AddHealthFault(fault) => self.add_health_fault(fault),
            ClusterCommand::RemoveHealthFault { id } => self.remove_health_fault(id),
            ClusterCommand::SetWitness { resource } => self.set_witness(resource),
            ClusterCommand::Shutdown => self.shut_down_cluster(),
            ClusterCommand::Destroy => self.destroy_cluster(),
        }
    }

    /// Renames the cluster and its core Network Name resource. The resource serves the new name from its next start, so
    /// if it is online the reply is ERROR_RESOURCE_PROPERTIES_STORED (policies 24.6).
    fn rename_cluster(&mut self, new_name: &str) -> Result<Reply, Refused> {
        name::check_cluster_name(new_name)?;
        let mut nodes = self.state.config.nodes.values();
        if let Some(node) = nodes.find(|node| fold::equals(&node.name, new_name)) {
            let message = message!(ClusterNameIsNodes { node: node.name });
            return Err(Refused::new(Win32Code::ERROR_INVALID_NAME, message));
        }
        let cluster = self.state.config.cluster.clone();
        let core = cluster.cluster_name_resource.filter(|id| self.state.config.resources.contains_key(id));
        let state_of = |id| self.state.runtime.resources.get(id).map(|resource| resource.state);
        let online = core.as_ref().and_then(state_of) == Some(ResourceState::Online);
        let reply = if online { Reply::Stored } else { Reply::Done };
        if cluster.name == new_name {
            return Ok(reply);
        }
        let mut draft = Draft::new(self.state);
        draft.set(&Object::Cluster, keys::CLUSTER_NAME, Value::Sz(new_name.into()))?;
        if let Some(core) = core {
            let value = Some(Value::Sz(new_name.into()));
            draft.change_property(&Object::Resource(core), PropertyScope::Private, "Name", value)?;
        }
        self.commit(draft);
        self.announce_cluster(cluster_flag::RENAME, String::new(), String::new(), new_name, Vec::new());
        self.record_rename(&Object::Cluster, &cluster.name);
        Ok(reply)
    }
}
