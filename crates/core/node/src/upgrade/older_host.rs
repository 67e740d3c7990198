//! Adapts start requests for a resource host of an earlier release, which keeps running after a hand-over.
//!
//! Such a host does not know newer types and properties, and would run an application without its configured user or
//! limits. It is given a type name that it does not know either, so the start fails with a message that says what to
//! restart.

use model::property::Access;
use model::{Version, property};
use resource_schema::ocf::AgentName;
use resource_schema::{Start, private_properties};

/// Makes the start fail if it needs a newer host. Properties that only the cluster sets have no effect on a host.
pub fn adapt(start: &mut Start) {
    let is_newer_property = |(name, value): &(String, _)| {
        let row = property::find(private_properties(&start.type_name), name);
        row.filter(|row| row.access == Access::ReadWrite)
            .is_some_and(|row| row.level > u32::from(Version::FIRST.level) && *value != property::default_value(row))
    };
    let is_newer_type = resource_schema::implementation(&start.type_name)
        .is_some_and(|known| known.level > Version::FIRST.level)
        || AgentName::is_agent_type(&start.type_name);
    let unknown = match start.properties.iter().find(|property| is_newer_property(property)) {
        _ if is_newer_type => start.type_name.clone(),
        Some((name, _)) => format!("{} with {name}", start.type_name),
        None => return,
    };
    start.type_name = format!(
        "{unknown}, because the resource host of this node is older: quorate node drain, then systemctl restart quorate"
    );
}

#[cfg(test)]
mod tests {
    use super::*;
    use model::{Attempt, Epoch, GroupId, Guid, ResourceId, Value};

    #[test]
    fn only_starts_that_need_a_newer_host_are_rejected() {
        let of_type = |type_name: &str, properties: &[(&str, Value)]| {
            let mut start = Start {
                resource: ResourceId(Guid([1; 16])),
                resource_name: "web".into(),
                type_name: type_name.into(),
                group: GroupId(Guid([2; 16])),
                group_name: "Web".into(),
                epoch: Epoch(1),
                attempt: Attempt(1),
                properties: properties.iter().map(|(name, value)| ((*name).to_owned(), value.clone())).collect(),
                looks_alive_ms: 5_000,
                is_alive_ms: 60_000,
                pending_timeout_ms: 180_000,
                deadlock_timeout_ms: 300_000,
                separate_monitor: false,
                implementation: String::new(),
                level: 2,
                network_names: None,
                checkpoints: Vec::new(),
                continues: false,
                freezable: false,
                is_takeover: false,
                secrets: Default::default(),
            };
            adapt(&mut start);
            start.type_name
        };
        for later in ["File Share Witness", "ocf:heartbeat:nginx"] {
            assert!(of_type(later, &[]).ends_with("systemctl restart quorate"), "{later}");
        }
        let start = |properties: &[(&str, Value)]| of_type("Generic Application", properties);
        let line = ("CommandLine", Value::Sz("sleep 9".into()));
        let defaults = [line.clone(), ("User", Value::Sz(String::new())), ("StartupTime", Value::Dword(100))];
        assert_eq!(start(&defaults), "Generic Application");
        assert!(start(&[line, ("User", Value::Sz("www-data".into()))]).starts_with("Generic Application with User, "));
    }
}
