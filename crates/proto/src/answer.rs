//! Wire conversions of replies, refusals, object kinds and notifications, and the mapping between refusals and gRPC
//! errors.

use crate::client;
use crate::client::batch_record::Record as WireRecord;
use crate::command::{value_from_wire, value_to_wire};
use crate::error::{DecodeError, decode_all, required};
use crate::log::NamedValue;
use api::answer::Notification;
use bytes::Bytes;
use model::{Refusal, Value, Win32Code};
use prost::Message;
use tonic::Status;
use tonic::metadata::MetadataValue;

pub use api::answer::{BatchRecord, ObjectKind, Reply};

impl From<&Refusal> for client::Refusal {
    fn from(refusal: &Refusal) -> client::Refusal {
        client::Refusal { code: refusal.code.number(), message: refusal.message.clone(), next: refusal.next.clone() }
    }
}

impl From<client::Refusal> for Refusal {
    fn from(wire: client::Refusal) -> Refusal {
        Refusal { code: Win32Code(wire.code), message: wire.message, next: wire.next }
    }
}

impl client::ControlResourceReply {
    /// Returns the reply for a control code that no resource library handles, so that the cluster's default handling
    /// applies.
    pub fn by_default() -> client::ControlResourceReply {
        client::ControlResourceReply { code: Win32Code::ERROR_INVALID_FUNCTION.number(), ..Default::default() }
    }
}

/// Metadata key under which a gRPC error carries an encoded refusal. Used by calls whose reply has no field for one.
const REFUSAL_METADATA: &str = "quorate-refusal-bin";

pub fn refusal_to_status(refusal: &Refusal) -> Status {
    let mut status = Status::failed_precondition(refusal.message.as_str());
    let encoded = client::Refusal::from(refusal).encode_to_vec();
    status.metadata_mut().insert_bin(REFUSAL_METADATA, MetadataValue::from_bytes(&encoded));
    status
}

/// Extracts the refusal from a gRPC error. Returns `None` for a connection error.
pub fn refusal_from_status(status: &Status) -> Option<Refusal> {
    let encoded = status.metadata().get_bin(REFUSAL_METADATA)?.to_bytes().ok()?;
    client::Refusal::decode(encoded).ok().map(Refusal::from)
}

pub fn answer_to_wire(answer: &Result<Reply, Refusal>) -> client::ExecuteReply {
    use client::execute_reply::Reply as Wire;
    let reply = match answer {
        Ok(reply) => Wire::Accepted(accepted_to_wire(reply) as i32),
        Err(refusal) => Wire::Refusal(refusal.into()),
    };
    client::ExecuteReply { reply: Some(reply) }
}

pub fn answer_from_wire(reply: client::ExecuteReply) -> Result<Result<Reply, Refusal>, DecodeError> {
    use client::execute_reply::Reply as Wire;
    match required(reply.reply, "reply")? {
        Wire::Accepted(accepted) => accepted_from_wire(accepted).map(Ok),
        Wire::Refusal(refusal) => Ok(Err(refusal.into())),
    }
}

pub fn accepted_to_wire(reply: &Reply) -> client::Accepted {
    match reply {
        Reply::Done => client::Accepted::Done,
        Reply::Pending => client::Accepted::Pending,
        Reply::Stored => client::Accepted::Stored,
    }
}

pub fn accepted_from_wire(accepted: i32) -> Result<Reply, DecodeError> {
    match client::Accepted::try_from(accepted) {
        Ok(client::Accepted::Done) => Ok(Reply::Done),
        Ok(client::Accepted::Pending) => Ok(Reply::Pending),
        Ok(client::Accepted::Stored) => Ok(Reply::Stored),
        Ok(client::Accepted::Unspecified) | Err(_) => Err(DecodeError::Missing("accepted")),
    }
}

/// Converts by number. A test checks that the schema uses the same numbers.
pub fn object_kind_to_wire(kind: ObjectKind) -> client::ObjectKind {
    client::ObjectKind::try_from(kind as i32).unwrap_or_default()
}

/// Decodes an object kind from the raw field value.
pub fn object_kind_from_wire(kind: i32) -> Result<ObjectKind, DecodeError> {
    u32::try_from(kind).ok().and_then(ObjectKind::from_number).ok_or(DecodeError::Missing("object_kind"))
}

/// Encodes a notification. `index` is the log entry that caused it.
pub fn notification_to_wire(notification: &Notification, index: u64) -> client::Notification {
    client::Notification {
        object_type: notification.object_type,
        flag: notification.flag,
        object_id: notification.object_id.clone(),
        parent_id: notification.parent_id.clone(),
        name: notification.name.clone(),
        type_name: notification.type_name.clone(),
        buffer: Bytes::copy_from_slice(&notification.buffer),
        index,
    }
}

/// Encodes a batch notification for a watched key. Returns `None` if there are no records.
pub fn batch_to_wire(records: &[BatchRecord], index: u64) -> Option<client::BatchNotification> {
    let records: Vec<_> =
        records.iter().map(|record| client::BatchRecord { record: Some(record_to_wire(record)) }).collect();
    (!records.is_empty()).then_some(client::BatchNotification { records, index })
}

fn record_to_wire(record: &BatchRecord) -> WireRecord {
    let named = |name: &String, value: &Value| NamedValue { name: name.clone(), value: Some(value_to_wire(value)) };
    match record {
        BatchRecord::CreateKey { path } => WireRecord::CreateKey(path.clone()),
        BatchRecord::DeleteKey { path } => WireRecord::DeleteKey(path.clone()),
        BatchRecord::ValueDeleted { name, value } => WireRecord::ValueDeleted(named(name, value)),
        BatchRecord::SetValue { name, value } => WireRecord::SetValue(named(name, value)),
        BatchRecord::DeleteValue { name } => WireRecord::DeleteValue(name.clone()),
    }
}

pub fn batch_from_wire(batch: client::BatchNotification) -> Result<Vec<BatchRecord>, DecodeError> {
    let read = |record: client::BatchRecord| {
        let named = |named: NamedValue| {
            let value = value_from_wire(required(named.value, "batch.value")?)?;
            Ok::<_, DecodeError>((named.name, value))
        };
        Ok(match required(record.record, "batch.record")? {
            WireRecord::CreateKey(path) => BatchRecord::CreateKey { path },
            WireRecord::DeleteKey(path) => BatchRecord::DeleteKey { path },
            WireRecord::ValueDeleted(wire) => {
                named(wire).map(|(name, value)| BatchRecord::ValueDeleted { name, value })?
            }
            WireRecord::SetValue(wire) => named(wire).map(|(name, value)| BatchRecord::SetValue { name, value })?,
            WireRecord::DeleteValue(name) => BatchRecord::DeleteValue { name },
        })
    };
    decode_all(batch.records, read)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn batch_records_round_trip() {
        let (name, value) = (|| "v".to_owned(), || Value::Dword(7));
        let records = vec![
            BatchRecord::CreateKey { path: "a\\b".into() },
            BatchRecord::ValueDeleted { name: name(), value: value() },
            BatchRecord::SetValue { name: name(), value: value() },
            BatchRecord::DeleteValue { name: name() },
            BatchRecord::DeleteKey { path: String::new() },
        ];
        let wire = batch_to_wire(&records, 5).expect("not empty");
        assert_eq!((wire.index, batch_from_wire(wire)), (5, Ok(records)));
        assert_eq!(batch_to_wire(&[], 5), None);
    }

    #[test]
    fn replies_round_trip() {
        let refusal = Refusal::new(Win32Code::ERROR_ACCESS_DENIED, "no").next("quorate node list");
        let answers = [Ok(Reply::Done), Ok(Reply::Pending), Ok(Reply::Stored), Err(refusal)];
        for answer in answers {
            assert_eq!(answer_from_wire(answer_to_wire(&answer)), Ok(answer));
        }
    }

    #[test]
    fn unknown_reply_is_rejected() {
        use client::execute_reply::Reply as Wire;
        for reply in [None, Some(Wire::Accepted(0)), Some(Wire::Accepted(99))] {
            assert!(answer_from_wire(client::ExecuteReply { reply }).is_err());
        }
        assert!(object_kind_from_wire(0).is_err());
        assert!(object_kind_from_wire(18).is_err());
    }

    #[test]
    fn object_kinds_keep_their_numbers() {
        for number in (1..=9).chain([17]) {
            let kind = object_kind_from_wire(number).expect("a known kind");
            assert_eq!(kind as i32, number);
            assert_eq!(object_kind_to_wire(kind) as i32, number);
        }
    }
}
