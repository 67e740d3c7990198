//! Saves an evicted node's positions in owner lists, and restores them when a node with the same name is added
//! (policies 12.36).
//!
//! They are stored under `EvictedNodes\<name>`: one value per list, named after the object's key, holding the position.

use super::super::Draft;
use crate::apply::Apply;
use crate::outcome::Level;
use crate::state::State;
use api::keys::{self, EVICTED_NODES, Object};
use model::Message;
use model::hive::join;
use model::{NodeId, Refused, Value, message};

/// Maximum number of evicted nodes whose positions are retained. The oldest is dropped first.
const EVICTED_NODES_MAX: usize = 64;
/// Maximum number of lists named in one event.
const LISTS_SHOWN: usize = 5;

/// A list of preferred or possible owners.
struct OwnerList {
    object: Object,
    property: &'static str,
    owners: Vec<NodeId>,
}

impl Apply<'_> {
    /// Gives a new node the owner list positions of an evicted node with the same name.
    pub(crate) fn restore_owner_positions(&mut self, id: NodeId, name: &str) {
        let drafted = self.state.draft_restored_positions(id, name);
        let (draft, objects) =
            drafted.unwrap_or_else(|refusal| panic!("cannot write owner lists to the hive: {refusal}"));
        let Some(draft) = draft else { return };
        self.commit(draft);
        for object in &objects {
            self.announce_owner_list(object);
        }
        if !objects.is_empty() {
            let lists = self.state.describe_owner_lists(&objects);
            let text = message!(OwnerAgain { node: name, lists });
            self.record(Level::Information, self.state.subject(&Object::Node(id)), "policies 12.36", text, Vec::new());
        }
    }
}

impl State {
    /// Returns the explicitly configured owner lists. Implicit lists (all nodes) need no restoring.
    fn owner_lists(&self) -> impl Iterator<Item = OwnerList> {
        let groups = self.config.groups.values().map(|group| OwnerList {
            object: Object::Group(group.id),
            property: keys::PREFERRED_OWNERS,
            owners: group.preferred_owners.clone(),
        });
        let possible = |object: Object, owners: &Option<Vec<NodeId>>| {
            owners.clone().map(|owners| OwnerList { object, property: keys::POSSIBLE_OWNERS, owners })
        };
        let resources = self.config.resources.values();
        let resources = resources.filter_map(move |it| possible(Object::Resource(it.id), &it.possible_owners));
        let types = self.config.types.values();
        let types = types.filter_map(move |it| possible(Object::ResourceType(it.name.clone()), &it.possible_owners));
        groups.chain(resources).chain(types)
    }

    /// Saves the node's positions in the draft.
    pub(crate) fn save_owner_positions(&self, draft: &mut Draft, id: NodeId) -> Result<(), Refused> {
        if self.config.old_logs.forgets_owner_positions {
            return Ok(());
        }
        let position = |list: OwnerList| {
            let position = list.owners.iter().position(|owner| *owner == id)?;
            Some((list.object.path(), Value::Dword(position as u32)))
        };
        let positions: Vec<(String, Value)> = self.owner_lists().filter_map(position).collect();
        let path = join(EVICTED_NODES, &self.config.node(id).name);
        if draft.hive().key(&path).is_some() {
            draft.delete_key(&path, true)?;
        }
        if positions.is_empty() {
            return Ok(());
        }
        let names = draft.hive().key(EVICTED_NODES).into_iter().flat_map(|key| key.subkeys());
        let mut saved: Vec<_> = names.map(|key| (key.last_write(), key.name().to_owned())).collect();
        if saved.len() >= EVICTED_NODES_MAX {
            saved.sort();
            draft.delete_key(&join(EVICTED_NODES, &saved[0].1), true)?;
        }
        draft.create_key(&path)?;
        for (object, position) in positions {
            draft.change_value(&path, &object, Some(position))?;
        }
        Ok(())
    }

    /// Inserts the node into the lists that still exist, at its old position or at the end. The draft is `None` if
    /// nothing was saved under this name.
    fn draft_restored_positions(&self, id: NodeId, name: &str) -> Result<(Option<Draft>, Vec<Object>), Refused> {
        let path = join(EVICTED_NODES, name);
        let Some(key) = self.hive.key(&path) else { return Ok((None, Vec::new())) };
        let mut draft = Draft::new(self);
        let mut objects = Vec::new();
        for list in self.owner_lists() {
            let object = list.object.path();
            let position = key.values().find(|(name, _)| *name == object).map(|(_, value)| value);
            let Some(Value::Dword(position)) = position else { continue };
            let mut owners = list.owners;
            if owners.contains(&id) {
                continue;
            }
            owners.insert((*position as usize).min(owners.len()), id);
            let owners = Value::MultiSz(owners.iter().map(NodeId::to_string).collect());
            draft.set(&list.object, list.property, owners)?;
            objects.push(list.object);
        }
        draft.delete_key(&path, true)?;
        Ok((Some(draft), objects))
    }

    /// Describes, for the eviction event, which lists lose the node and that it will get them back. `None` if there are
    /// none.
    pub(crate) fn describe_owner_positions(&self, id: NodeId) -> Option<Message> {
        let objects: Vec<Object> =
            self.owner_lists().filter(|list| list.owners.contains(&id)).map(|list| list.object).collect();
        if objects.is_empty() {
            return None;
        }
        let (lists, name) = (self.describe_owner_lists(&objects), &self.config.node(id).name);
        Some(message!(WillBeOwnerAgain { lists, node: name }))
    }

    fn describe_owner_lists(&self, objects: &[Object]) -> Vec<Message> {
        let mentioned = |object: &Object| message!(AnObject { object: self.named(object) });
        let mut items: Vec<Message> = objects.iter().take(LISTS_SHOWN).map(mentioned).collect();
        if objects.len() > LISTS_SHOWN {
            items.push(message!(More { more: objects.len() - LISTS_SHOWN }));
        }
        items
    }
}
