//! Random arguments for commands. Most are valid in the current state, because a refused command tests little.

use super::cluster::{KINDS, objects};
use crate::world::World;
use api::keys::Object;
use cluster_state::State;
use cluster_state::command::{PropertyChange, PropertyScope};
use fastrand::Rng;
use model::property::{Access, Property, Range};
use model::{GroupId, Guid, NodeId, ObjectKind, ResourceId, Value};
use std::collections::BTreeSet;

/// Builds a random variant of an enum from a list of `weight => variant`. It does not compile unless the list has all
/// variants.
macro_rules! any_variant {
    ($generator:expr, $enum:ident { $($weight:literal => $variant:ident $fields:tt,)* }) => {{
        let _is_exhaustive = |value: $enum| match value {
            $($enum::$variant { .. } => (),)*
        };
        match $generator.variant(stringify!($enum), &[$(($weight, stringify!($variant))),*]) {
            $(stringify!($variant) => $enum::$variant $fields,)*
            _ => unreachable!(),
        }
    }};
}
pub(super) use any_variant;

/// The names of an enum and of one of its variants.
pub(super) type Variant = (&'static str, &'static str);

const ODD_TEXTS: &[&str] = &[
    "",
    " ",
    "1",
    "n1",
    "n4",
    "C",
    "Web",
    "WEB",
    "app",
    "Proxy@n2",
    "proxy@n4",
    "East",
    "b:5",
    "ß",
    "a\\b",
    "a\0b",
    "[a]",
    "a]",
    "/mnt/a",
    "10.77.0.100",
    "fd77::100",
    "10.78.0.2:3343",
    "${secret:a}",
];

pub(super) struct Generator<'a> {
    pub(super) state: &'a State,
    pub(super) world: &'a mut World,
    pub(super) random: &'a mut Rng,
    /// The groups that most commands of this sequence name, so that the commands interact.
    pub(super) focus: &'a [GroupId],
    /// All variants that could have been chosen, and those that were.
    pub(super) offered: &'a mut BTreeSet<Variant>,
    pub(super) chosen: Vec<Variant>,
}

impl Generator<'_> {
    pub(super) fn variant(&mut self, name: &'static str, weights: &[(usize, &'static str)]) -> &'static str {
        self.offered.extend(weights.iter().map(|(_, variant)| (name, *variant)));
        let tickets = weights.iter().flat_map(|(weight, variant)| std::iter::repeat_n(*variant, *weight));
        let variant = self.pick(tickets);
        self.chosen.push((name, variant));
        variant
    }

    pub(super) fn chance(&mut self, percent: u32) -> bool {
        self.random.u32(..100) < percent
    }

    pub(super) fn try_pick<T>(&mut self, items: impl IntoIterator<Item = T>) -> Option<T> {
        self.random.choice(Vec::from_iter(items))
    }

    pub(super) fn pick<T>(&mut self, items: impl IntoIterator<Item = T>) -> T {
        self.try_pick(items).unwrap()
    }

    pub(super) fn maybe<T>(&mut self, item: impl FnOnce(&mut Self) -> T) -> Option<T> {
        self.chance(50).then(|| item(self))
    }

    pub(super) fn some<T>(&mut self, mut item: impl FnMut(&mut Self) -> T) -> Vec<T> {
        (0..self.pick([0, 1, 1, 1, 2, 2, 3])).map(|_| item(self)).collect()
    }

    pub(super) fn number(&mut self) -> u32 {
        self.pick([0, 0, 1, 1, 1, 2, 2, 3, 4, 1_000, 3_000, u32::MAX - 1, u32::MAX])
    }

    pub(super) fn flags(&mut self) -> u32 {
        let bits = self.pick([0, 0, 0, 2, 3, 3, 4, 6]);
        self.random.u32(..1 << bits)
    }

    pub(super) fn text(&mut self) -> String {
        match self.random.u32(..100) {
            0 => "x".repeat(self.pick([63, 255, 256, 20_000])),
            1..5 => self.any_object().to_string(),
            5..35 => self.pick(ODD_TEXTS).to_string(),
            _ => self.pick(["a", "a", "a", "b", "c", "d"]).into(),
        }
    }

    /// Returns an id that is new, or rarely one that is in use.
    pub(super) fn guid(&mut self) -> Guid {
        let used = self.any_object().to_string().parse().ok();
        used.filter(|_| self.chance(5)).unwrap_or_else(|| self.world.new_guid())
    }

    pub(super) fn any_object(&mut self) -> Object {
        let kind = *self.pick(KINDS.iter().chain(&[ObjectKind::Group, ObjectKind::Resource].repeat(3)));
        self.try_pick(objects(self.state, kind)).unwrap_or(Object::Cluster)
    }

    /// Returns the name or id by which a command refers to an object.
    pub(super) fn name(&mut self, kind: ObjectKind) -> String {
        match kind {
            _ if self.chance(3) => self.text(),
            ObjectKind::Group => self.group_id().to_string(),
            ObjectKind::Resource => self.resource_id().to_string(),
            _ => self.try_pick(objects(self.state, kind)).map_or_else(|| "a".into(), |object| object.to_string()),
        }
    }

    pub(super) fn node_id(&mut self) -> NodeId {
        if self.chance(3) { NodeId(self.random.u32(..6)) } else { *self.pick(self.state.config().nodes.keys()) }
    }

    pub(super) fn group_id(&mut self) -> GroupId {
        let groups = &self.state.config().groups;
        let focused = self.try_pick(self.focus.iter().filter(|id| groups.contains_key(*id)));
        *focused.filter(|_| self.chance(60)).unwrap_or_else(|| self.pick(groups.keys()))
    }

    pub(super) fn resource_id(&mut self) -> ResourceId {
        let group = &self.state.config().groups[&self.group_id()];
        self.try_pick(&group.resources).copied().unwrap_or_else(|| ResourceId(self.guid()))
    }

    /// Returns a resource in the same group as this one.
    pub(super) fn sibling(&mut self, resource: &str) -> String {
        let config = self.state.config();
        match self.state.resolve_resource(resource) {
            Ok(id) if self.chance(90) => self.pick(&config.groups[&config.resources[&id].group].resources).to_string(),
            _ => self.name(ObjectKind::Resource),
        }
    }

    pub(super) fn expression(&mut self, mut provider: impl FnMut(&mut Self) -> String) -> String {
        let operator = self.pick([" and ", " and ", " or "]);
        self.some(|this| format!("[{}]", provider(this))).join(operator)
    }

    pub(super) fn scope(&mut self) -> PropertyScope {
        if self.chance(70) { PropertyScope::Common } else { PropertyScope::Private }
    }

    /// Changes properties from the object's own table, so a new property is covered as soon as it has a row.
    pub(super) fn changes(&mut self, kind: ObjectKind, name: &str, scope: PropertyScope) -> Vec<PropertyChange> {
        let mut properties = self.state.properties(kind, name, scope).unwrap_or_default();
        properties.retain(|property| property.access == Access::ReadWrite || self.chance(10));
        self.some(|this| match this.try_pick(&properties) {
            Some(property) if this.chance(95) => {
                let value = this.chance(90).then(|| this.value_like(&property.value, property.row));
                PropertyChange { name: property.name.clone(), value }
            }
            _ => PropertyChange { name: this.value_name(), value: this.maybe(Self::value) },
        })
    }

    pub(super) fn value(&mut self) -> Value {
        any_variant!(self, Value {
            4 => Dword(self.number()),
            1 => Qword(self.pick([0, 1, u64::MAX])),
            3 => Sz(self.text()),
            1 => ExpandSz(self.text()),
            1 => MultiSz(self.some(Self::text)),
            1 => Binary(self.text().into()),
        })
    }

    pub(super) fn value_like(&mut self, current: &Value, row: Option<&Property>) -> Value {
        match current {
            _ if self.chance(5) => self.value(),
            Value::Dword(_) => Value::Dword(self.number_for(row) as u32),
            Value::Qword(_) => Value::Qword(self.number_for(row)),
            Value::Sz(_) => Value::Sz(self.text()),
            Value::ExpandSz(_) => Value::ExpandSz(self.text()),
            Value::MultiSz(_) => Value::MultiSz(self.some(Self::text)),
            Value::Binary(_) => Value::Binary(self.descriptor()),
        }
    }

    fn number_for(&mut self, row: Option<&Property>) -> u64 {
        let number = u64::from(self.number());
        match row.map_or(Range::Any, |row| row.range) {
            Range::Any => self.pick([number, number, number, u64::MAX]),
            Range::WithinOr(_, _, special) if self.chance(30) => self.pick(special).0,
            Range::Within(low, high) | Range::WithinOr(low, high, _) => number.clamp(low, high),
            Range::Listed(values) => self.pick(values).0,
        }
    }

    pub(super) fn descriptor(&mut self) -> bytes::Bytes {
        if self.chance(80) { model::security::default_descriptor().encode() } else { self.text().into() }
    }

    /// Returns the path of a key in the cluster database, or of a new key below one.
    pub(super) fn path(&mut self) -> String {
        let mut path = if self.chance(50) { self.any_object().path() } else { String::new() };
        while self.chance(65) {
            let subkeys = self.state.hive().key(&path).into_iter().flat_map(|key| key.subkeys());
            let name = match self.try_pick(subkeys) {
                Some(subkey) if self.chance(90) => subkey.name().into(),
                _ if self.chance(20) => self.text(),
                _ => break,
            };
            path = model::hive::join(&path, &name);
        }
        path
    }

    /// Returns the name of a value that some key has. That includes those that only the cluster may write.
    pub(super) fn value_name(&mut self) -> String {
        let path = self.path();
        self.value_in(&path).map_or_else(|| self.text(), |(name, _)| name)
    }

    pub(super) fn value_in(&mut self, path: &str) -> Option<(String, Value)> {
        let (name, value) = self.try_pick(self.state.hive().key(path)?.values())?;
        Some((name.into(), value.clone()))
    }
}
