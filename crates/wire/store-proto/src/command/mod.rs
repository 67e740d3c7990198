//! Encoding of log entries: client commands, in the format of `proto`, and the commands that only services issue.

mod adapters;
pub(crate) mod fencing;
mod member;
mod reports;
mod rolling_update;
mod vault;

#[cfg(test)]
mod tests;

use bytes::Bytes;
use cluster_state::command::Form;
use model::{ClusterTime, GroupId, Reason, Requester, ResourceId, Version, WallTime, Win32Code};
use prost::Message;
use proto::command::{reason_to_wire, request_id_from_wire, request_id_to_wire};
use proto::error::{decode_all, decode_guid, encode_guid, required};
use proto::{DecodeError, log as wire};

// Re-exported so that code that transports commands needs no dependency on the state machine.
pub use cluster_state::command::{Entry, LogCommand};

pub use adapters::{adapters_from_wire, adapters_to_wire};
pub(crate) use member::{missing_from_wire, missing_to_wire};
pub use member::{new_node_from_wire, new_node_to_wire};
pub use reports::{report_from_wire, report_to_wire};

/// Encodes a log entry.
pub fn encode_entry(entry: &Entry) -> Bytes {
    let (account, machine) = Requester::parts(entry.requester.as_ref());
    let wire = wire::Entry {
        time_ms: entry.time.0,
        wall_ms: entry.wall.0,
        zone_offset_s: entry.zone_offset_s,
        request_id: entry.request.map(request_id_to_wire),
        reason: reason_to_wire(entry.reason.as_ref()),
        asked_ms_ago: entry.request_age_ms,
        account,
        machine,
        command: Some(command_to_wire(&entry.command)),
        result: None,
    };
    Bytes::from(wire.encode_to_vec())
}

/// Adds the code of its reply to an encoded entry.
pub fn with_result(entry: &[u8], code: Win32Code) -> Bytes {
    // Protobuf merges messages that follow each other.
    let result = wire::Entry { result: Some(code.number()), ..wire::Entry::default() };
    [entry, &result.encode_to_vec()].concat().into()
}

pub fn decode_entry(bytes: &[u8]) -> Result<Entry, DecodeError> {
    decode_entry_and_result(bytes).map(|(entry, _)| entry)
}

/// Also returns the number of the code that [`with_result`] has added, if any.
pub fn decode_entry_and_result(bytes: &[u8]) -> Result<(Entry, Option<u32>), DecodeError> {
    let wire = wire::Entry::decode(bytes)?;
    let entry = Entry {
        time: ClusterTime(wire.time_ms),
        wall: WallTime(wire.wall_ms),
        zone_offset_s: wire.zone_offset_s,
        request: wire.request_id.map(|id| request_id_from_wire(&id)).transpose()?,
        request_age_ms: wire.asked_ms_ago,
        reason: Reason::new(&wire.reason),
        requester: Requester::from_parts(wire.account, wire.machine),
        command: command_from_wire(required(wire.command, "entry.command")?)?,
    };
    Ok((entry, wire.result))
}

pub fn command_to_wire(command: &LogCommand) -> wire::Command {
    use wire::command::Command as Wire;
    let encoded = match command {
        LogCommand::Client(command) => return proto::command_to_wire(command),
        LogCommand::Form(form) => Wire::Form(form_to_wire(form)),
        LogCommand::Member(command) => Wire::Node(member::to_wire(command)),
        LogCommand::Reports(reports) => Wire::Reports(reports::to_wire(reports)),
        LogCommand::Vault(command) => Wire::Vault(vault::to_wire(command)),
        LogCommand::Tick => Wire::Tick(wire::Tick {}),
        LogCommand::Migrate(version) => Wire::Migrate(version.as_dword()),
        LogCommand::Planned { next_event, command } => {
            let command = Some(Box::new(proto::command_to_wire(command)));
            Wire::Planned(Box::new(wire::Planned { next_event: *next_event, command }))
        }
    };
    wire::Command { command: Some(encoded) }
}

pub fn command_from_wire(command: wire::Command) -> Result<LogCommand, DecodeError> {
    use wire::command::Command as Wire;
    Ok(match required(command.command, "command")? {
        Wire::Form(form) => LogCommand::Form(form_from_wire(form)?),
        Wire::Reports(reports) => LogCommand::Reports(reports::from_wire(reports)?),
        Wire::Vault(command) => LogCommand::Vault(vault::from_wire(command)?),
        Wire::Tick(wire::Tick {}) => LogCommand::Tick,
        Wire::Migrate(version) => LogCommand::Migrate(Version::from_dword(version)),
        Wire::Node(command) => member::from_wire(command)?,
        Wire::Planned(planned) => {
            let command = *required(planned.command, "planned.command")?;
            LogCommand::Planned { next_event: planned.next_event, command: proto::command_from_wire(command)? }
        }
        request => LogCommand::Client(proto::command_from_wire(wire::Command { command: Some(request) })?),
    })
}

fn form_to_wire(form: &Form) -> wire::Form {
    wire::Form {
        cluster_name: form.cluster_name.clone(),
        instance: encode_guid(form.instance),
        nodes: form.nodes.iter().map(new_node_to_wire).collect(),
        cluster_group: encode_guid(form.cluster_group.0),
        available_storage: encode_guid(form.available_storage.0),
        cluster_name_resource: encode_guid(form.cluster_name_resource.0),
        version: form.version.as_dword(),
    }
}

fn form_from_wire(form: wire::Form) -> Result<Form, DecodeError> {
    Ok(Form {
        cluster_name: form.cluster_name,
        instance: decode_guid(&form.instance, "form.instance")?,
        nodes: decode_all(form.nodes, new_node_from_wire)?,
        cluster_group: GroupId(decode_guid(&form.cluster_group, "form.cluster_group")?),
        available_storage: GroupId(decode_guid(&form.available_storage, "form.available_storage")?),
        cluster_name_resource: ResourceId(decode_guid(&form.cluster_name_resource, "form.cluster_name_resource")?),
        version: Version::from_dword(form.version),
    })
}
