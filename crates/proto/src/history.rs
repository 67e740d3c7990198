//! Wire conversions of the configuration history, used for clients and in snapshots.

use crate::command::{
    reason_to_wire, request_id_from_wire, request_id_to_wire, scope_from_wire, scope_to_wire, value_from_wire,
    value_to_wire,
};
use crate::error::{DecodeError, decode_all};
use crate::log as wire;
use model::{Reason, Requester, WallTime};

pub use api::history::{Change, ChangedObject, ChangedValue, Fate};

pub fn change_to_wire(change: &Change) -> wire::Change {
    let (account, machine) = Requester::parts(change.requester.as_ref());
    wire::Change {
        number: change.number,
        wall_ms: change.wall.0,
        request_id: change.request.map(request_id_to_wire),
        reason: reason_to_wire(change.reason.as_ref()),
        account,
        machine,
        objects: change.objects.iter().map(object_to_wire).collect(),
        is_cut: change.is_cut,
        to_restart: change.to_restart.clone(),
    }
}

pub fn change_from_wire(change: wire::Change) -> Result<Change, DecodeError> {
    Ok(Change {
        number: change.number,
        wall: WallTime(change.wall_ms),
        request: change.request_id.map(|id| request_id_from_wire(&id)).transpose()?,
        reason: Reason::new(&change.reason),
        requester: Requester::from_parts(change.account, change.machine),
        objects: decode_all(change.objects, object_from_wire)?,
        is_cut: change.is_cut,
        to_restart: change.to_restart,
    })
}

fn object_to_wire(object: &ChangedObject) -> wire::ChangedObject {
    let fate = match object.fate {
        Fate::Changed => wire::Fate::Changed,
        Fate::Made => wire::Fate::Made,
        Fate::Deleted => wire::Fate::Deleted,
    };
    wire::ChangedObject {
        path: object.path.clone(),
        name: object.name.clone(),
        group: object.group.clone(),
        fate: fate.into(),
        values: object.values.iter().map(value_change_to_wire).collect(),
    }
}

fn object_from_wire(object: wire::ChangedObject) -> Result<ChangedObject, DecodeError> {
    let fate = match wire::Fate::try_from(object.fate) {
        Ok(wire::Fate::Changed) => Fate::Changed,
        Ok(wire::Fate::Made) => Fate::Made,
        Ok(wire::Fate::Deleted) => Fate::Deleted,
        Err(_) => return Err(DecodeError::Invalid("change.fate")),
    };
    let values = decode_all(object.values, value_change_from_wire)?;
    Ok(ChangedObject { path: object.path, name: object.name, group: object.group, fate, values })
}

fn value_change_to_wire(value: &ChangedValue) -> wire::ChangedValue {
    wire::ChangedValue {
        scope: scope_to_wire(value.scope) as i32,
        name: value.name.clone(),
        before: value.before.as_ref().map(value_to_wire),
        after: value.after.as_ref().map(value_to_wire),
    }
}

fn value_change_from_wire(value: wire::ChangedValue) -> Result<ChangedValue, DecodeError> {
    Ok(ChangedValue {
        scope: scope_from_wire(value.scope)?,
        name: value.name,
        before: value.before.map(value_from_wire).transpose()?,
        after: value.after.map(value_from_wire).transpose()?,
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use api::command::PropertyScope;
    use model::{RequestId, Value};

    #[test]
    fn change_round_trips() {
        let value = |scope, before: Option<u32>| ChangedValue {
            scope,
            name: "Priority".into(),
            before: before.map(Value::Dword),
            after: Some(Value::Dword(0)),
        };
        let object = |fate| ChangedObject {
            path: "Groups\\1".into(),
            name: "Größe".into(),
            group: "g".into(),
            fate,
            values: vec![value(PropertyScope::Common, None), value(PropertyScope::Private, Some(7))],
        };
        let change = Change {
            number: 7,
            wall: WallTime(8),
            request: Some(RequestId(9)),
            reason: Reason::new("kernel update"),
            requester: Requester::from_parts("S-1-22-1-0".into(), "n1".into()),
            objects: [Fate::Changed, Fate::Made, Fate::Deleted].map(object).into(),
            is_cut: true,
            to_restart: vec!["page".into()],
        };
        assert_eq!(change_from_wire(change_to_wire(&change)), Ok(change.clone()));
        let bare = Change { request: None, reason: None, requester: None, objects: Vec::new(), ..change };
        assert_eq!(change_from_wire(change_to_wire(&bare)), Ok(bare));
    }
}
