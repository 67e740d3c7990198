//! What a host is told when it is to start an attempt.

use crate::context::network_names::NetworkNames;
use crate::leftover::{Leftover, ResourceSettings};
use model::checkpoint::Checkpoint;
use model::property::Property;
use model::release::TERMINATE_TIMEOUT;
use model::{Attempt, Epoch, GroupId, ResourceId, Value, limit};
use std::time::Duration;

/// One attempt of one resource. An attempt is started at most once.
#[derive(Clone, PartialEq, Debug)]
pub struct Start {
    pub resource: ResourceId,
    pub resource_name: String,
    pub type_name: String,
    /// The DllName of a type that is not built in; empty for one that is.
    pub implementation: String,
    pub group: GroupId,
    pub group_name: String,
    pub epoch: Epoch,
    pub attempt: Attempt,
    /// Private properties, each resolved: set on the resource, else on the type, else the table's default (CMRP 3.1.1.9.1).
    pub properties: Vec<(String, Value)>,
    /// [`limit::NONE`] for never.
    pub looks_alive_ms: u32,
    /// [`limit::NONE`] for never.
    pub is_alive_ms: u32,
    /// Longest silence while pending; [`limit::NONE`] for no limit.
    pub pending_timeout_ms: u32,
    /// Longest time for one call; [`limit::NONE`] for no limit.
    pub deadlock_timeout_ms: u32,
    /// It is to have a host of its own.
    pub separate_monitor: bool,
    /// The functional level of the cluster.
    pub level: u32,
    /// By which clients reach the resource: those of the Network Name that it depends on. With UseNetworkName also of another one in its group.
    pub network_names: Option<NetworkNames>,
    /// Files that move with the resource: the host writes them before the type is called.
    pub checkpoints: Vec<Checkpoint>,
    /// It goes on with what another node has handed over to this one.
    pub continues: bool,
}

impl Start {
    /// The names that it is to see as those of its machine (UseNetworkName).
    pub fn host_names(&self) -> Option<&NetworkNames> {
        self.network_names.as_ref().filter(|_| self.dword("UseNetworkName", 0) == 1)
    }

    /// The longest time for one call.
    pub fn call_timeout(&self) -> Duration {
        limit::from_number(self.deadlock_timeout_ms).map_or(Duration::MAX, |ms| Duration::from_millis(ms.into()))
    }

    /// A library runs resources of the type: neither this program does, nor an agent.
    pub fn is_library_type(&self) -> bool {
        crate::implementation(&self.type_name).is_none() && !self.implementation.is_empty()
    }

    /// It may start something that runs on when its processes have ended: then only its `terminate` ends that.
    pub fn may_outlive_host(&self) -> bool {
        !self.release_timeout().is_zero()
    }

    /// The next start keeps what is left of this attempt from doing harm.
    pub fn is_fenced(&self) -> bool {
        self.leftover() == Leftover::Fenced
    }

    fn leftover(&self) -> Leftover {
        ResourceSettings { type_name: &self.type_name, level: self.level, property: &|name| self.property(name) }
            .leftover()
    }

    /// The longest time for `terminate` when the node lets go of everything.
    pub fn release_timeout(&self) -> Duration {
        let ms = self.leftover().terminate_limit_ms(self.property(TERMINATE_TIMEOUT), self.deadlock_timeout_ms);
        Duration::from_millis(ms.into())
    }

    /// A property by its name, in any case. One that came with a later level than the cluster's means nothing to the type yet.
    pub fn property(&self, name: &str) -> Option<&Value> {
        let is_above_level = |row: &Property| row.level > self.level && row.name.eq_ignore_ascii_case(name);
        if crate::private_properties(&self.type_name).iter().any(is_above_level) {
            return None;
        }
        self.properties.iter().find(|(known, _)| known.eq_ignore_ascii_case(name)).map(|(_, value)| value)
    }

    /// A text property; empty when it is absent or not text.
    pub fn text(&self, name: &str) -> &str {
        match self.property(name) {
            Some(Value::Sz(text) | Value::ExpandSz(text)) => text,
            _ => "",
        }
    }

    /// A DWORD property, or `default` when it is absent or no number. One that no table knows may have been stored as a text.
    pub fn dword(&self, name: &str, default: u32) -> u32 {
        match self.property(name) {
            Some(Value::Dword(number)) => *number,
            Some(Value::Sz(text)) => text.trim().parse().unwrap_or(default),
            _ => default,
        }
    }

    /// A MULTI_SZ property; empty when it is absent. A single text counts as a list of one.
    pub fn list(&self, name: &str) -> &[String] {
        match self.property(name) {
            Some(Value::MultiSz(items)) => items,
            Some(Value::Sz(text) | Value::ExpandSz(text)) if !text.is_empty() => std::slice::from_ref(text),
            _ => &[],
        }
    }
}

#[cfg(test)]
impl Start {
    /// With the usual time limits.
    pub(crate) fn for_test(type_name: &str, properties: &[(&str, Value)]) -> Start {
        use model::Guid;
        Start {
            resource: ResourceId(Guid([1; 16])),
            resource_name: "Data".into(),
            type_name: type_name.into(),
            implementation: String::new(),
            group: GroupId(Guid([2; 16])),
            group_name: "Files".into(),
            epoch: Epoch(1),
            attempt: Attempt(1),
            properties: properties.iter().map(|(name, value)| ((*name).to_owned(), value.clone())).collect(),
            looks_alive_ms: 5_000,
            is_alive_ms: 60_000,
            pending_timeout_ms: 180_000,
            deadlock_timeout_ms: 300_000,
            separate_monitor: false,
            level: 2,
            network_names: None,
            checkpoints: Vec::new(),
            continues: false,
        }
    }
}
