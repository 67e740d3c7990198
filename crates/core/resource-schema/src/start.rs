//! The parameters that a host receives to start an attempt.

use crate::leftover::{LEFTOVER, Leftover, ResourceSettings};
use crate::network_names::NetworkNames;
use model::checkpoint::Checkpoint;
use model::release::{TERMINATE_TIMEOUT, TERMINATE_TIMEOUT_MS};
use model::{Attempt, Epoch, GroupId, ResourceId, Value, limit};
use std::time::Duration;

/// The parameters of one attempt of one resource. An attempt is started at most once.
#[derive(Clone, PartialEq, Debug)]
pub struct Start {
    pub resource: ResourceId,
    pub resource_name: String,
    pub type_name: String,
    /// The DllName of a type that is not built in. Empty for a built-in type.
    pub implementation: String,
    pub group: GroupId,
    pub group_name: String,
    pub epoch: Epoch,
    pub attempt: Attempt,
    /// The resolved private properties: the resource's value, else the type's, else the default (CMRP 3.1.1.9.1).
    pub properties: Vec<(String, Value)>,
    /// Interval of `looks_alive`, or [`limit::NONE`] for never.
    pub looks_alive_ms: u32,
    /// Interval of `is_alive`, or [`limit::NONE`] for never.
    pub is_alive_ms: u32,
    /// Maximum time without progress while pending, or [`limit::NONE`] for no limit.
    pub pending_timeout_ms: u32,
    /// Timeout for one call, or [`limit::NONE`] for no limit.
    pub deadlock_timeout_ms: u32,
    /// The resource should run in a host of its own.
    pub separate_monitor: bool,
    /// The names by which clients reach the resource: those of the Network Name that it depends on or, with
    /// UseNetworkName, of another one in its group.
    pub network_names: Option<NetworkNames>,
    /// Files that move with the resource. The host writes them before it calls the type.
    pub checkpoints: Vec<Checkpoint>,
    /// The attempt resumes a workload that another node has handed over by live migration.
    pub continues: bool,
    /// The attempt may be frozen instead of killed when the lease expires (leases 28).
    pub freezable: bool,
    /// The group was online on another node a moment ago, so its clients are waiting.
    pub is_takeover: bool,
    /// The resource has never been online.
    pub is_first_start: bool,
    /// EmbeddedFailureAction is 0 or 1 (policies 5.13).
    pub survives_embedded_failure: bool,
    /// For the copy of a promotable agent, what the other copies are doing, as an `AgentCall` in JSON.
    pub agent_call: String,
    /// Of the attempts that wait for a process, those with a higher value go first.
    pub priority: u32,
    /// Filled in by the service when it replaces the references to secrets in `properties`.
    pub secrets: crate::Secrets,
}

impl Start {
    /// Returns the names that the resource should see as its host name, if UseNetworkName is set.
    pub fn host_names(&self) -> Option<&NetworkNames> {
        self.network_names.as_ref().filter(|_| self.dword("UseNetworkName", 0) == 1)
    }

    /// Returns the timeout for one call.
    pub fn call_timeout(&self) -> Duration {
        limit::from_number(self.deadlock_timeout_ms).map_or(Duration::MAX, |ms| Duration::from_millis(ms.into()))
    }

    /// Updates the timeouts of a running attempt. The timeout for one call only grows, and never so that a release
    /// takes longer than the other nodes may be counting on (leases 20).
    pub fn update_timeouts(&mut self, pending_timeout_ms: u32, deadlock_timeout_ms: u32) {
        self.pending_timeout_ms = pending_timeout_ms;
        if self.deadlock_timeout_ms >= TERMINATE_TIMEOUT_MS {
            self.deadlock_timeout_ms = self.deadlock_timeout_ms.max(deadlock_timeout_ms);
        }
    }

    /// Returns true if a resource library implements the type, which is then neither built in nor an OCF agent.
    pub fn is_library_type(&self) -> bool {
        crate::implementation(&self.type_name).is_none() && !self.implementation.is_empty()
    }

    /// Returns true if the resource may start something that outlives its processes, and that only its `terminate`
    /// stops.
    pub fn may_outlive_host(&self) -> bool {
        !self.release_timeout().is_zero()
    }

    /// Returns true if the next start fences whatever this attempt leaves behind.
    pub fn is_fenced(&self) -> bool {
        self.leftover() == Leftover::Fenced
    }

    /// Returns true if the next owner has to wait for this attempt's `terminate` (leases 20).
    pub fn blocks_failover(&self) -> bool {
        self.may_outlive_host() && !self.is_fenced()
    }

    /// Replaces the declaration that the resource leaves nothing, once that has proved wrong.
    pub fn declare_service(&mut self) {
        let declarations = [LEFTOVER, TERMINATE_TIMEOUT];
        self.properties.retain(|(name, _)| !declarations.iter().any(|it| it.eq_ignore_ascii_case(name)));
        self.properties.push((LEFTOVER.into(), Value::Sz("service".into())));
    }

    pub fn leftover(&self) -> Leftover {
        ResourceSettings { type_name: &self.type_name, property: &|name| self.property(name) }.leftover()
    }

    /// Returns the timeout for `terminate` when the node releases all its resources.
    pub fn release_timeout(&self) -> Duration {
        let ms = self.leftover().terminate_limit_ms(self.property(TERMINATE_TIMEOUT), self.deadlock_timeout_ms);
        Duration::from_millis(ms.into())
    }

    /// Looks up a property by name, ignoring case.
    pub fn property(&self, name: &str) -> Option<&Value> {
        self.properties.iter().find(|(known, _)| known.eq_ignore_ascii_case(name)).map(|(_, value)| value)
    }

    /// Returns a text property, or an empty string if it is absent or not text.
    pub fn text(&self, name: &str) -> &str {
        match self.property(name) {
            Some(Value::Sz(text) | Value::ExpandSz(text)) => text,
            _ => "",
        }
    }

    /// Returns a DWORD property, or `default` if it is absent or not a number. A property that is in no table may have
    /// been stored as text.
    pub fn dword(&self, name: &str, default: u32) -> u32 {
        match self.property(name) {
            Some(Value::Dword(number)) => *number,
            Some(Value::Sz(text)) => text.trim().parse().unwrap_or(default),
            _ => default,
        }
    }

    /// Returns a MULTI_SZ property, or an empty list if it is absent. A single string counts as a list of one.
    pub fn list(&self, name: &str) -> &[String] {
        match self.property(name) {
            Some(Value::MultiSz(items)) => items,
            Some(Value::Sz(text) | Value::ExpandSz(text)) if !text.is_empty() => std::slice::from_ref(text),
            _ => &[],
        }
    }
}
