//! The attributes through which the copies of an agent share facts, among them the promotion scores.

use crate::Node;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// The name under which a node's promotion score is stored, whatever the resource is called.
pub const SCORE: &str = "master";
pub const ATTRIBUTES_MAX: usize = 1_024;
/// The limit for a name and its value together.
pub const ATTRIBUTE_BYTES_MAX: usize = 4_096;
const INFINITY: i64 = 1_000_000;

#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Scope {
    Cluster,
    Permanent(Node),
    /// Until the node leaves the membership.
    Transient(Node),
}

type Values = BTreeMap<String, String>;

#[derive(Clone, PartialEq, Eq, Default, Debug, Serialize, Deserialize)]
pub struct Attributes {
    cluster: Values,
    permanent: BTreeMap<Node, Values>,
    pub(super) transient: BTreeMap<Node, Values>,
}

impl Attributes {
    pub fn get(&self, scope: Scope, name: &str) -> Option<&str> {
        let values = match scope {
            Scope::Cluster => &self.cluster,
            Scope::Permanent(node) => self.permanent.get(&node)?,
            Scope::Transient(node) => self.transient.get(&node)?,
        };
        values.get(name).map(String::as_str)
    }

    pub fn has_room(&self, scope: Scope, name: &str, value: &str) -> bool {
        let count: usize =
            self.permanent.values().chain(self.transient.values()).chain([&self.cluster]).map(Values::len).sum();
        name.len() + value.len() <= ATTRIBUTE_BYTES_MAX && (count < ATTRIBUTES_MAX || self.get(scope, name).is_some())
    }

    pub fn set(&mut self, scope: Scope, name: &str, value: Option<&str>) {
        let values = match scope {
            Scope::Cluster => &mut self.cluster,
            Scope::Permanent(node) => self.permanent.entry(node).or_default(),
            Scope::Transient(node) => self.transient.entry(node).or_default(),
        };
        match value {
            Some(value) => values.insert(name.into(), value.into()),
            None => values.remove(name),
        };
    }

    pub fn score(&self, node: Node) -> Option<i64> {
        match self.get(Scope::Transient(node), SCORE).or(self.get(Scope::Permanent(node), SCORE))?.trim() {
            "INFINITY" | "+INFINITY" => Some(INFINITY),
            "-INFINITY" => Some(-INFINITY),
            number => number.parse().ok().map(|score: i64| score.clamp(-INFINITY, INFINITY)),
        }
    }
}
