//! Adapts start requests for a resource host of an earlier release, which keeps running after a hand-over.
//!
//! Such a host does not know newer types and properties, and would run an application without its configured user or
//! limits. It is given a type name that it does not know either, so the start fails with a message that says what to
//! restart.

use model::property::Access;
use model::{Feature, Version, property};
use resource_schema::ocf::AgentName;
use resource_schema::storage_in_use::{STORAGE_IN_USE, VOLUME, VOLUME_NAME, values};
use resource_schema::{MOUNT_POINTS, PHYSICAL_DISK, Start};

/// Makes the start fail if it needs more than a host of this version supports. Properties that only the cluster sets
/// have no effect on a host.
pub fn adapt(start: &mut Start, host: Version) {
    if u32::from(host.level) >= start.level {
        return;
    }
    if !host.supports(Feature::StorageInUse) {
        name_recorded_volume(start);
    }
    let known = resource_schema::implementation(&start.type_name);
    let is_newer_property = |name: &&String| {
        let row = known.and_then(|known| property::find(known.private, name).or(property::find(known.optional, name)));
        row.filter(|row| row.access == Access::ReadWrite && row.level > host.level.into())
            .is_some_and(|row| start.property(name).is_some_and(|value| *value != property::default_value(row)))
    };
    let is_newer_type = known.is_some_and(|known| known.level > host.level)
        || host < Version::SECOND && AgentName::is_agent_type(&start.type_name);
    let has_secrets = !start.secrets.values.is_empty() || !start.secrets.error.is_empty();
    let unknown = match start.properties.iter().map(|(name, _)| name).find(is_newer_property) {
        _ if is_newer_type => start.type_name.clone(),
        Some(name) => format!("{} with {name}", start.type_name),
        None if has_secrets && !host.supports(Feature::Secrets) => format!("{} with a secret", start.type_name),
        None => return,
    };
    // The host would otherwise run the resource by its agent or library, whatever the type is called.
    start.implementation.clear();
    let unknown = unknown.trim_start_matches("ocf:");
    start.type_name = format!(
        "{unknown}, because the resource host of this node is older: quorate node drain, then systemctl restart quorate"
    );
}

/// Turns a mount point that names no volume into one that names the volume of last time.
fn name_recorded_volume(start: &mut Start) {
    let record = if start.type_name == PHYSICAL_DISK { start.list(STORAGE_IN_USE.name) } else { &[] };
    let partition = values(record, VOLUME).filter(|it| it.parse::<u32>().is_ok());
    let Some(volume) = values(record, VOLUME_NAME).chain(partition).next().map(str::to_owned) else { return };
    let mounts = start.properties.iter_mut().filter(|(name, _)| name == MOUNT_POINTS);
    for item in mounts.flat_map(|(_, value)| value.texts_mut()).filter(|item| item.trim().starts_with('/')) {
        *item = format!("{volume}={}", item.trim());
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use model::{Attempt, Epoch, GroupId, Guid, ResourceId, Value};

    fn adapted(host: Version, type_name: &str, properties: &[(&str, Value)]) -> Start {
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
            level: 4,
            network_names: None,
            checkpoints: Vec::new(),
            continues: false,
            freezable: false,
            is_takeover: false,
            priority: 0,
            secrets: Default::default(),
        };
        adapt(&mut start, host);
        start
    }

    #[test]
    fn older_host_is_told_the_name_of_the_recorded_volume() {
        for (record, expected) in [("name=san/data", "san/data=/srv"), ("volume=2", "2=/srv"), ("volume=uuid", "/srv")]
        {
            let properties = [(MOUNT_POINTS, "/srv"), (STORAGE_IN_USE.name, record)]
                .map(|(name, item)| (name, Value::MultiSz(vec![item.into()])));
            assert_eq!(adapted(Version::THIRD, PHYSICAL_DISK, &properties).list(MOUNT_POINTS), [expected]);
        }
    }

    #[test]
    fn only_starts_that_need_a_newer_host_are_rejected() {
        let of_type =
            |host, type_name: &str, properties: &[(&str, Value)]| adapted(host, type_name, properties).type_name;
        for later in ["File Share Witness", "ocf:heartbeat:nginx"] {
            assert!(of_type(Version::FIRST, later, &[]).ends_with("systemctl restart quorate"), "{later}");
        }
        let start = |properties: &[(&str, Value)]| of_type(Version::FIRST, "Generic Application", properties);
        let line = ("CommandLine", Value::Sz("sleep 9".into()));
        let defaults = [line.clone(), ("User", Value::Sz(String::new())), ("StartupTime", Value::Dword(100))];
        assert_eq!(start(&defaults), "Generic Application");
        assert!(start(&[line, ("User", Value::Sz("www-data".into()))]).starts_with("Generic Application with User, "));
        let of_level_3 = [
            ("Generic Application", ("MemoryLimit", Value::Dword(32))),
            ("Generic Script", ("Leftover", Value::Sz("exclusive".into()))),
            ("ocf:heartbeat:nginx", ("Leftover", Value::Sz("exclusive".into()))),
        ];
        for (type_name, property) in of_level_3 {
            let properties = [property];
            assert_eq!(of_type(Version::SECOND, type_name, &[]), type_name);
            assert_eq!(of_type(Version::THIRD, type_name, &properties), type_name);
            let refused = of_type(Version::SECOND, type_name, &properties);
            assert!(resource_schema::implementation(&refused).is_none(), "{refused}");
        }
    }
}
