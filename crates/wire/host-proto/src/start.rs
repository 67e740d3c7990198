//! Wire conversion of `Start`, with which a service tells its resource host to start an attempt.

use crate::host as wire;
use model::checkpoint::Checkpoint;
use model::level::SUPPORTED_VERSIONS;
use model::{Attempt, Epoch, GroupId, ResourceId, Value};
use proto::DecodeError;
use proto::checkpoint::{image_from_wire, image_to_wire};
use proto::command::{value_from_wire, value_to_wire};
use proto::error::{decode_all, decode_guid, encode_guid, required};
use resource_schema::{NetworkNames, Secrets, Start};

pub fn start_to_wire(start: &Start) -> wire::Start {
    let property =
        |(name, value): &(String, Value)| wire::Property { name: name.clone(), value: Some(value_to_wire(value)) };
    wire::Start {
        resource: encode_guid(start.resource.0),
        name: start.resource_name.clone(),
        type_name: start.type_name.clone(),
        group: encode_guid(start.group.0),
        group_name: start.group_name.clone(),
        epoch: start.epoch.0,
        attempt: start.attempt.0,
        properties: start.properties.iter().map(property).collect(),
        looks_alive_ms: start.looks_alive_ms,
        is_alive_ms: start.is_alive_ms,
        pending_timeout_ms: start.pending_timeout_ms,
        deadlock_timeout_ms: start.deadlock_timeout_ms,
        separate_monitor: start.separate_monitor,
        implementation: start.implementation.clone(),
        functional_level: SUPPORTED_VERSIONS.highest.level.into(),
        network_names: start.network_names.clone().map(|NetworkNames { name, host, domain }| wire::NetworkNames {
            name,
            host,
            domain,
        }),
        checkpoints: start.checkpoints.iter().map(checkpoint_to_wire).collect(),
        continues: start.continues,
        freezable: start.freezable,
        is_takeover: start.is_takeover,
        is_first_start: start.is_first_start,
        survives_embedded_failure: start.survives_embedded_failure,
        agent_call: start.agent_call.clone(),
        priority: start.priority,
        secrets: start.secrets.values.clone(),
        secret_error: start.secrets.error.clone(),
    }
}

fn checkpoint_to_wire(file: &Checkpoint) -> wire::Checkpoint {
    let Checkpoint { path, image, is_own } = file;
    wire::Checkpoint { path: path.clone(), image: image.as_ref().map(image_to_wire), is_own: *is_own }
}

fn checkpoint_from_wire(file: wire::Checkpoint) -> Checkpoint {
    let wire::Checkpoint { path, image, is_own } = file;
    Checkpoint { path, image: image.map(image_from_wire), is_own }
}

pub fn start_from_wire(start: wire::Start) -> Result<Start, DecodeError> {
    let property =
        |property: wire::Property| Ok((property.name, value_from_wire(required(property.value, "property.value")?)?));
    Ok(Start {
        resource: ResourceId(decode_guid(&start.resource, "start.resource")?),
        resource_name: start.name,
        type_name: start.type_name,
        group: GroupId(decode_guid(&start.group, "start.group")?),
        group_name: start.group_name,
        epoch: Epoch(start.epoch),
        attempt: Attempt(start.attempt),
        properties: decode_all(start.properties, property)?,
        looks_alive_ms: start.looks_alive_ms,
        is_alive_ms: start.is_alive_ms,
        pending_timeout_ms: start.pending_timeout_ms,
        deadlock_timeout_ms: start.deadlock_timeout_ms,
        separate_monitor: start.separate_monitor,
        implementation: start.implementation,
        network_names: start.network_names.map(|wire::NetworkNames { name, host, domain }| NetworkNames {
            name,
            host,
            domain,
        }),
        checkpoints: start.checkpoints.into_iter().map(checkpoint_from_wire).collect(),
        continues: start.continues,
        freezable: start.freezable,
        is_takeover: start.is_takeover,
        is_first_start: start.is_first_start,
        survives_embedded_failure: start.survives_embedded_failure,
        agent_call: start.agent_call.clone(),
        priority: start.priority,
        secrets: Secrets { values: start.secrets, error: start.secret_error },
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use model::Guid;
    use model::checkpoint::FileImage;

    #[test]
    fn start_round_trips() {
        let start = Start {
            resource: ResourceId(Guid([1; 16])),
            resource_name: "Server".into(),
            type_name: "Generic Application".into(),
            implementation: "/usr/lib/own.so".into(),
            group: GroupId(Guid([2; 16])),
            group_name: "Web".into(),
            epoch: Epoch(3),
            attempt: Attempt(4),
            properties: vec![("CommandLine".into(), Value::Sz("sleep 9".into()))],
            looks_alive_ms: 5,
            is_alive_ms: 6,
            pending_timeout_ms: 7,
            deadlock_timeout_ms: 8,
            separate_monitor: true,
            network_names: Some(NetworkNames {
                name: "SHOP".into(),
                host: "shop".into(),
                domain: "example.org".into(),
            }),
            checkpoints: vec![
                Checkpoint { path: "/etc/new.conf".into(), image: None, is_own: false },
                Checkpoint {
                    path: "/etc/web.conf".into(),
                    image: Some(FileImage {
                        content: "port=80".into(),
                        mode: 0o640,
                        owner: "root".into(),
                        group: "www-data".into(),
                    }),
                    is_own: true,
                },
            ],
            continues: true,
            freezable: true,
            is_takeover: true,
            is_first_start: true,
            survives_embedded_failure: true,
            agent_call: "{}".into(),
            priority: 3_000,
            secrets: Secrets { values: vec!["a".into()], error: "b".into() },
        };
        let wire = start_to_wire(&start);
        assert!(wire.functional_level >= 4, "a host of release 0.4 would follow the rules of a lower level");
        assert_eq!(start_from_wire(wire.clone()), Ok(start));
        assert_eq!(
            start_from_wire(wire::Start { group: vec![1].into(), ..wire }),
            Err(DecodeError::Invalid("start.group"))
        );
    }
}
