//! Registry checkpoints of resources: the keys that a resource needs wherever it runs. The only registry is the cluster database,
//! which every node has, so there is nothing to bring back before a resource comes online: what is kept is the list of its keys.

use super::call::{Call, Output};
use crate::boundary::{Fail, Win32Result};
use client::{Reply, Value};
use model::hive::join;
use model::{Win32Code, fold};

/// Below the key of the resource; the names of its values are the keys.
const CHECKPOINTS_KEY: &str = "RegSync";

pub fn list(call: &Call<'_>) -> Win32Result<Output> {
    read_checkpoints(call).map(|(_, stored)| Output::texts(stored))
}

/// Refused with ERROR_FILE_NOT_FOUND when there is no such key, and with ERROR_ALREADY_EXISTS when it is in the list.
pub fn add(call: &Call<'_>) -> Win32Result<Output> {
    let key = call.text()?;
    if key.is_empty() || key.starts_with('\\') {
        return Err(Fail(Win32Code::ERROR_INVALID_PARAMETER));
    }
    let (list, stored) = read_checkpoints(call)?;
    call.query(async |client| client.key(&key).await)?;
    if stored.iter().any(|stored| fold::equals(stored, &key)) {
        return Err(Fail(Win32Code::ERROR_ALREADY_EXISTS));
    }
    call.change(async |client| client.create_key(&list).await)?;
    call.change(async |client| client.set_value(&list, &key, Value::Dword(0)).await)?;
    Ok(Output::Empty(Reply::Done))
}

/// Refused with ERROR_FILE_NOT_FOUND when it is not in the list.
pub fn delete(call: &Call<'_>) -> Win32Result<Output> {
    let (key, (list, _)) = (call.text()?, read_checkpoints(call)?);
    call.change(async |client| client.delete_existing_value(&list, &key).await)?;
    Ok(Output::Empty(Reply::Done))
}

/// The path of the list, and what is in it.
fn read_checkpoints(call: &Call<'_>) -> Win32Result<(String, Vec<String>)> {
    let id = call.query(async |client| client.resource(call.name()).await)?.id;
    let list = join(&join("Resources", &id), CHECKPOINTS_KEY);
    match call.query(async |client| client.key(&list).await) {
        Ok(found) => Ok((list, found.values.into_iter().map(|(name, _)| name).collect())),
        Err(Fail(Win32Code::ERROR_FILE_NOT_FOUND)) => Ok((list, Vec::new())),
        Err(fail) => Err(fail),
    }
}
