//! What a resource was taken to leave on a lost node, and what old resource hosts could do.

use super::OldRules;
use crate::command::HostInfo;
use model::Value;
use resource_schema::ocf::AgentName;
use resource_schema::types::generic_service::GENERIC_SERVICE;
use resource_schema::types::virtual_machine::VIRTUAL_MACHINE;
use resource_schema::{LEFTOVER, Leftover, ResourceSettings};

impl OldRules {
    /// Returns the leftover of a resource, or `None` at a level that classifies like today.
    pub(crate) fn leftover(self, settings: &ResourceSettings<'_>) -> Option<Leftover> {
        if self.level >= super::FIRST_LEVEL_OF_TODAY {
            return None;
        }
        let property =
            |name: &str| (settings.property)(name).filter(|_| !self.no_declared_leftovers || name != LEFTOVER);
        let today = ResourceSettings { type_name: settings.type_name, property: &property }.leftover();
        let is_of_type = |name| model::fold::equals(settings.type_name, name);
        Some(match AgentName::parse(settings.type_name) {
            _ if self.no_leftovers => Leftover::Nothing,
            _ if self.services_leave_nothing && is_of_type(GENERIC_SERVICE) => Leftover::Nothing,
            _ if self.machines_leave_nothing && is_of_type(VIRTUAL_MACHINE) => Leftover::Nothing,
            Ok(AgentName { provider, name }) if self.few_agent_classes => {
                let is_lustre =
                    matches!(property("fstype"), Some(Value::Sz(it) | Value::ExpandSz(it)) if it.trim() == "lustre");
                let is_listed = name == "Filesystem" && !is_lustre || name == "ZFS" || name == "exportfs";
                if today == Leftover::Exclusive && provider == "heartbeat" && is_listed {
                    today
                } else {
                    Leftover::Service
                }
            }
            Ok(_) if self.local_settings_block && today == Leftover::Fenced => Leftover::Service,
            _ => today,
        })
    }

    pub(crate) fn hides_failed_stops(self, host: &HostInfo) -> bool {
        self.old_hosts_hide_failures && host.version.level < 4
    }

    pub(super) fn kills_tasks(self, host: &HostInfo) -> bool {
        self.old_hosts_kill_tasks && host.version.level < 4
    }

    pub(crate) fn cannot_freeze(self, host: &HostInfo) -> bool {
        self.old_hosts_cannot_freeze && host.version.level < 3
    }
}
