//! Builds the state of a cluster from the database in a backup. The caller then forces quorum on it.

use crate::apply::Apply;
use crate::config::{Config, Corruption, GroupKind};
use crate::outcome::Level;
use crate::state::State;
use api::keys::{self, Object};
use model::hive::Hive;
use model::security::{Descriptor, access};
use model::{Epoch, NodeId, Value, WallTime, message};

/// A backup has no epochs, and applications use them as fencing tokens. So they continue from the time, scaled to be
/// above those of a cluster that has itself been rebuilt or forced before, and still exact as a number in JSON.
const EPOCHS_PER_MS: u64 = 1 << 10;

impl State {
    /// Returns a state in which all nodes are down and all groups are offline. `node` has this address now, and owns
    /// every group but the copies of other nodes.
    pub fn from_backup(mut hive: Hive, node: NodeId, address: &str, wall: WallTime) -> Result<State, Corruption> {
        // These describe work of the lost cluster, and may be missing.
        for key in api::classification::STATUS_KEYS {
            drop(hive.delete_key(key, true, wall));
        }
        // Any right may have been revoked since the backup, and any node evicted.
        if let Some(Value::Binary(list)) = hive.value("", access::PROPERTY)
            && let Ok(descriptor) = Descriptor::parse(list)
        {
            drop(hive.set_value("", access::PROPERTY, Value::Binary(descriptor.without_grants().encode()), wall));
        }
        drop(hive.delete_value(keys::VAULT, keys::VAULT_RENEWED, wall));
        // The only node has to vote and to run groups.
        let path = Object::Node(node).path();
        for name in [keys::PAUSED, "NodeWeight"] {
            drop(hive.delete_value(&path, name, wall));
        }
        let moved = hive.set_value(&path, keys::ADDRESS, Value::Sz(address.into()), wall);
        moved.map_err(|refused| Corruption(refused.to_string()))?;
        let config = Config::derive_all(&hive)?;
        let mut state = State { hive, config: config.clone(), wall, ..State::empty() };
        let mut apply = Apply::new(&mut state);
        config.nodes.keys().for_each(|id| apply.node_added(*id));
        for group in config.groups.values() {
            let owner = match group.kind {
                GroupKind::Copy { node: own_node, .. } => own_node,
                GroupKind::Ordinary | GroupKind::Template { .. } => node,
            };
            apply.group_created(group.id, owner);
        }
        config.resources.keys().for_each(|id| apply.resource_created(*id));
        config.group_sets.keys().for_each(|id| apply.group_set_created(*id));
        apply.update_lease_lengths();
        // This builds the indexes.
        let mut state = State::from_image(state.to_image())?;
        let mut apply = Apply::new(&mut state);
        for id in config.groups.keys() {
            apply.change_group(*id, |group| group.epoch = Epoch(wall.0 * EPOCHS_PER_MS));
        }
        config.group_sets.values().for_each(|set| apply.group_set_changed(set));
        apply.reconcile_dirty();
        let text = message!(ClusterWasRebuilt { node: config.node(node).name });
        apply.record(Level::Warning, apply.state.subject(&Object::Cluster), "policies 14", text, Vec::new());
        Ok(state)
    }
}
