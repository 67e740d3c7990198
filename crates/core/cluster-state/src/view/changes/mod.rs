//! Completes the notifications of applied entries.
//!
//! `apply` announces what an entry writes. Much that programs read is computed from that: status bits, inherited values,
//! the properties of copies. This module compares two states, and announces whatever a watcher would still have wrong.
//! It changes nothing, and runs only while somebody watches.

mod candidates;

use crate::command::PropertyScope;
use crate::notifications::{
    cluster_flag, dword_buffer, group_flag, group_set_flag, list_buffer, listed_property, node_flag, object_type,
    property_flag, quorum_flag, resource_flag, text_buffer,
};
use crate::outcome::Notification;
use crate::state::State;
use api::keys::Object;
use model::fold::fold;
use model::property_list::{ListedProperty, decode_property_list};
use model::{GroupId, Value};
use std::collections::BTreeMap;

/// The common properties of groups, resources and group sets that change while the object's own key does not.
const STATUS_PROPERTIES: [&str; 4] =
    ["StatusInformation", "PersistentState", "LastOperationStatusCode", "ResourceSpecificStatus"];

/// A part of an object that one notification describes.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Aspect {
    Common,
    /// Only the [`STATUS_PROPERTIES`].
    Status,
    Private,
    Owner,
    PossibleOwners,
    Dependencies,
    Dependents,
}

struct Comparison<'a> {
    before: &'a State,
    after: &'a State,
    /// The buffers that have been announced, oldest first.
    announced: BTreeMap<Topic<'a>, Vec<&'a [u8]>>,
}

/// The object type, the flag, and the object's id or else its name.
type Topic<'a> = (u32, u64, &'a str);

fn topic(notification: &Notification) -> Topic<'_> {
    let Notification { object_type, flag, object_id, name, .. } = notification;
    (*object_type, *flag, if object_id.is_empty() { name } else { object_id })
}

impl State {
    /// Returns the notifications that a watcher needs, after `announced`, to get from `before` to this state.
    pub fn unannounced_changes(&self, before: &State, announced: &[Notification]) -> Vec<Notification> {
        let mut comparison = Comparison { before, after: self, announced: BTreeMap::new() };
        for notification in announced.iter().filter(|it| it.object_type != object_type::REGISTRY) {
            comparison.announced.entry(topic(notification)).or_default().push(&notification.buffer);
        }
        let (candidates, mut missing) = (candidates::find(before, self), comparison.new_types());
        for (object, aspect) in &candidates {
            match (object, aspect) {
                (_, Aspect::Status) if candidates.contains(&(object.clone(), Aspect::Common)) => {}
                (_, Aspect::Common | Aspect::Status | Aspect::Private) => {
                    missing.extend(comparison.properties(object, *aspect))
                }
                (Object::Group(group), Aspect::Owner) => missing.extend(comparison.owner(*group)),
                _ => missing.extend(comparison.relation(object, *aspect)),
            }
        }
        missing.extend(comparison.deleted_members(announced));
        missing.extend(Some(self.quorum_notification()).filter(|now| *now != before.quorum_notification()));
        missing
    }

    /// Returns the notification for a common property that is not part of the state.
    pub fn common_property_notification(&self, object: &Object, name: &str, value: &Value) -> Option<Notification> {
        let scope = PropertyScope::Common;
        self.property_notification(object, scope, || vec![listed_property(object, scope, name, Some(value))])
    }

    /// Names the witness and its state; empty without one.
    fn quorum_notification(&self) -> Notification {
        let witness = self.config.cluster.witness.map(|witness| witness.resource);
        let witness = witness.and_then(|id| Some((id, self.runtime.resources.get(&id)?.state.number() as u32)));
        let (object, buffer) =
            witness.map_or((Object::Cluster, Vec::new()), |(id, state)| (Object::Resource(id), dword_buffer(state)));
        let (parent_id, type_name) = Default::default();
        Notification {
            object_type: object_type::QUORUM,
            parent_id,
            type_name,
            ..self.notification(&object, quorum_flag::STATE, buffer)
        }
    }

    fn listed_properties(&self, object: &Object, scope: PropertyScope, aspect: Aspect) -> Vec<ListedProperty> {
        let views = match aspect {
            Aspect::Status => {
                let rows = self.rows(object, PropertyScope::Common).filter(|row| STATUS_PROPERTIES.contains(&row.name));
                self.common_properties(object, &Vec::from_iter(rows))
            }
            _ => self.properties_of(object, scope),
        };
        views.iter().map(|view| listed_property(object, scope, &view.name, Some(&view.value))).collect()
    }

    /// Returns the flag and the buffer that describe a relation.
    fn relation(&self, object: &Object, aspect: Aspect) -> Option<(u64, Vec<u8>)> {
        let resource = match object {
            Object::Group(id) => {
                return Some((group_flag::OWNER_NODE, text_buffer(&self.listed_owner(*id)?.to_string())));
            }
            Object::Resource(id) => self.config.resources.get(id)?,
            _ => return None,
        };
        Some(match aspect {
            Aspect::PossibleOwners => (resource_flag::POSSIBLE_OWNERS, list_buffer(self.possible_owners(resource.id))),
            Aspect::Dependencies => (resource_flag::DEPENDENCIES, text_buffer(&resource.dependencies.to_string())),
            _ => (
                resource_flag::DEPENDENTS,
                list_buffer(self.dependents_in(resource.group).remove(&resource.id).unwrap_or_default()),
            ),
        })
    }
}

impl Comparison<'_> {
    fn announced_like<'n>(&'n self, notification: &'n Notification) -> &'n [&'n [u8]] {
        self.announced.get(&topic(notification)).map_or(&[], Vec::as_slice)
    }

    /// Returns the built-in types that a new functional level has brought.
    fn new_types(&self) -> Vec<Notification> {
        if self.before.version() == self.after.version() {
            return Vec::new();
        }
        let added = self.after.notification(&Object::Cluster, cluster_flag::RESOURCE_TYPE_ADDED, Vec::new());
        let types = self.after.config.types.iter().filter(|(name, _)| !self.before.config.types.contains_key(*name));
        let notifications = types.map(|(_, new)| Notification { name: new.name.clone(), ..added.clone() });
        notifications.filter(|notification| self.announced_like(notification).is_empty()).collect()
    }

    /// Returns the notifications of the sets whose groups were deleted.
    fn deleted_members(&self, announced: &[Notification]) -> Vec<Notification> {
        let deleted =
            announced.iter().filter(|it| (it.object_type, it.flag) == (object_type::GROUP, group_flag::DELETED));
        let removal = |group: &Notification| {
            let set = Object::GroupSet(
                *self.before.config.group_dependencies.set_of.get(&group.object_id.parse::<GroupId>().ok()?)?,
            );
            self.after
                .has_object(&set)
                .then(|| self.after.notification(&set, group_set_flag::GROUP_REMOVED, text_buffer(&group.object_id)))
        };
        deleted.filter_map(removal).filter(|it| !self.announced_like(it).contains(&&it.buffer[..])).collect()
    }

    /// A watcher reads a new object as a whole, so only what was announced about it can be wrong.
    fn properties(&self, object: &Object, aspect: Aspect) -> Option<Notification> {
        let scope = if aspect == Aspect::Private { PropertyScope::Private } else { PropertyScope::Common };
        let pattern = self.after.notification(object, property_flag(object, scope)?, Vec::new());
        let (announced, is_new) = (self.announced_like(&pattern), !self.before.has_object(object));
        // A notification without values makes the watcher read them all.
        if announced.iter().any(|buffer| buffer.is_empty()) || is_new && announced.is_empty() {
            return None;
        }
        let now = self.after.listed_properties(object, scope, aspect);
        let before = if is_new { now.clone() } else { self.before.listed_properties(object, scope, aspect) };
        if announced.is_empty() && before == now {
            return None;
        }
        let updates = announced.iter().flat_map(|buffer| decode_property_list(buffer).unwrap_or_default());
        let mut known = BTreeMap::from_iter(before.into_iter().chain(updates).map(|it| (fold(&it.name), it)));
        let mut changed = now;
        changed.retain(|it| known.remove(&fold(&it.name)).is_none_or(|known| known.values != it.values));
        for old in known.into_values().filter(|_| scope == PropertyScope::Private) {
            changed.extend(Some(listed_property(object, scope, &old.name, None)).filter(|removed| *removed != old));
        }
        (!changed.is_empty()).then(|| self.after.property_notification(object, scope, || changed))?
    }

    /// Returns the latest buffer that the watcher has for a relation.
    fn known_relation(&self, object: &Object, aspect: Aspect, notification: &Notification) -> Option<Vec<u8>> {
        let announced = self.announced_like(notification).last().map(|buffer| buffer.to_vec());
        announced.or_else(|| Some(self.before.relation(object, aspect)?.1))
    }

    fn relation(&self, object: &Object, aspect: Aspect) -> Option<Notification> {
        let (flag, buffer) = self.after.relation(object, aspect)?;
        let notification = self.after.notification(object, flag, buffer);
        (self.known_relation(object, aspect, &notification)? != notification.buffer).then_some(notification)
    }

    fn owner(&self, group: GroupId) -> Vec<Notification> {
        let object = Object::Group(group);
        let Some(moved) = self.relation(&object, Aspect::Owner) else { return Vec::new() };
        let known = self.known_relation(&object, Aspect::Owner, &moved).unwrap_or_default();
        let of_nodes =
            [(&known, node_flag::GROUP_LOST), (&moved.buffer, node_flag::GROUP_GAINED)].map(|(buffer, flag)| {
                let node = self.after.config.nodes.keys().find(|node| text_buffer(&node.to_string()) == *buffer)?;
                Some(self.after.notification(&Object::Node(*node), flag, text_buffer(&group.to_string())))
            });
        [moved].into_iter().chain(of_nodes.into_iter().flatten()).collect()
    }
}
