//! Forced quorum: when the majority is permanently lost, one node continues from its own state as a new cluster
//! instance with the same name (policies 14).

use super::super::Draft;
use crate::admin::vault::generation_path;
use crate::apply::Apply;
use crate::outcome::Level;
use crate::state::State;
use api::keys::{self, Object};
use bytes::Bytes;
use model::{Guid, NodeId, Refused, Value, WallTime, message};
use resource_schema::storage_in_use::{STALE, STORAGE_IN_USE};

const RULE: &str = "policies 14";

/// Parameters for forcing quorum, which the node applies to its state offline.
pub struct ForcedQuorum {
    pub node: NodeId,
    /// Id of the new cluster instance. Survivors of the old cluster do not know it, so they can never be mistaken for
    /// members.
    pub instance: Guid,
    /// The generations of the cluster key, wrapped again for this node.
    pub wraps: Vec<(u32, Bytes)>,
    pub wall: WallTime,
}

impl State {
    /// Forces quorum directly on the state. It bypasses the log, because there is no majority to commit an entry.
    pub fn force_quorum(&mut self, forced: &ForcedQuorum) -> Result<(), Refused> {
        self.index += 1;
        self.wall = forced.wall;
        let mut apply = Apply::new(self);
        if apply.state.needs_migration() {
            apply.migrate(model::level::SUPPORTED_VERSIONS.highest);
        }
        apply.force_quorum(forced)
    }

    fn superseded_instances(&self) -> &[String] {
        match self.hive.value("", keys::LEFT_BEHIND) {
            Some(Value::MultiSz(instances)) => instances,
            _ => &[],
        }
    }

    /// Returns the instance ids that the cluster had before quorum was forced.
    pub fn forced_from(&self) -> Vec<Guid> {
        self.superseded_instances().iter().filter_map(|superseded| superseded.parse().ok()).collect()
    }

    /// Returns whether quorum was forced out of that cluster instance. Its surviving nodes must not run anything.
    pub fn supersedes(&self, instance: Guid) -> bool {
        self.forced_from().contains(&instance)
    }
}

impl Apply<'_> {
    fn force_quorum(&mut self, forced: &ForcedQuorum) -> Result<(), Refused> {
        let others: Vec<NodeId> = self.state.config.nodes.keys().copied().filter(|node| *node != forced.node).collect();
        let mut draft = Draft::new(self.state);
        let root = Object::Cluster;
        draft.set(&root, keys::CLUSTER_INSTANCE_ID, Value::Sz(forced.instance.to_string()))?;
        if !others.is_empty() {
            draft.set(&root, keys::FIX_QUORUM, Value::Dword(1))?;
            let mut superseded = self.state.superseded_instances().to_vec();
            superseded.push(self.state.config.cluster.instance.to_string());
            draft.set(&root, keys::LEFT_BEHIND, Value::MultiSz(superseded))?;
        }
        // The old cluster's witness knows nothing about the new instance.
        draft.change(&root, keys::QUORUM_RESOURCE, None)?;
        if let Some(witness) = self.state.config.cluster.witness {
            draft.change(&Object::Resource(witness.resource), keys::FLAGS, None)?;
        }
        for node in others {
            crate::admin::vault::remove_node_keys(&mut draft, self.state, node)?;
        }
        for (generation, wrap) in &forced.wraps {
            let name = forced.node.to_string();
            draft.change_value(&generation_path(*generation), &name, Some(Value::Binary(wrap.clone())))?;
        }
        self.commit(draft);
        self.raise_epochs();
        self.distrust_replication_records(forced.node);
        self.mark_image_records_stale();
        let node = self.state.config.node(forced.node).name.clone();
        let text = message!(QuorumWasForced { node });
        self.record(Level::Warning, self.state.subject(&root), RULE, text, Vec::new());
        Ok(())
    }

    fn mark_image_records_stale(&mut self) {
        let domains = self
            .state
            .config
            .resources
            .values()
            .filter(|it| resource_schema::data(&it.type_name).has_recorded_images());
        for id in Vec::from_iter(domains.map(|it| it.id)) {
            let images = self.state.storage_in_use(id).iter().filter(|item| *item != STALE).cloned();
            let record = Value::MultiSz(images.chain([STALE.to_owned()]).collect());
            self.write_read_only_properties(id, &[(STORAGE_IN_USE.name.into(), record)]);
        }
    }

    /// Clears forced quorum once a majority of the nodes is active again.
    pub(crate) fn end_forced_quorum(&mut self) {
        let nodes = self.state.config.nodes.keys();
        let active = nodes.filter(|node| self.state.active_incarnation(**node).is_some()).count();
        if self.state.config.cluster.forced_quorum && active * 2 > self.state.config.nodes.len() {
            self.write(|draft| draft.change(&Object::Cluster, keys::FIX_QUORUM, None));
            self.record_change(&Object::Cluster, RULE, message!(QuorumIsForcedNoMore));
        }
    }
}
