//! Registry checkpoints: the keys that a resource needs wherever it runs. The only registry is the cluster database,
//! which every node has, so nothing needs restoring before a resource comes online. Only the list of keys is stored.

use super::call::{Call, Output};
use crate::boundary::{Fail, Win32Result, check_parameter};
use client::{Reply, Value};
use model::hive::join;
use model::{Win32Code, fold};

/// Subkey of the resource whose value names are the checkpointed keys.
const CHECKPOINTS_KEY: &str = "RegSync";

pub fn list(call: &Call<'_>) -> Win32Result<Output> {
    read_checkpoints(call).map(|(_, stored)| Output::texts(stored))
}

/// Adds a checkpoint. Fails with ERROR_FILE_NOT_FOUND if the key does not exist, and with ERROR_ALREADY_EXISTS if it is
/// already listed.
pub fn add(call: &Call<'_>) -> Win32Result<Output> {
    let key = call.text()?;
    check_parameter(!key.is_empty() && !key.starts_with('\\'))?;
    let (list, stored) = read_checkpoints(call)?;
    call.query(async |client| client.key(&key).await)?;
    if stored.iter().any(|stored| fold::equals(stored, &key)) {
        return Err(Fail(Win32Code::ERROR_ALREADY_EXISTS));
    }
    call.change(async |client| client.create_key(&list).await)?;
    call.change(async |client| client.set_value(&list, &key, Value::Dword(0)).await)?;
    Ok(Output::Empty(Reply::Done))
}

/// Deletes a checkpoint. Fails with ERROR_FILE_NOT_FOUND if it is not listed.
pub fn delete(call: &Call<'_>) -> Win32Result<Output> {
    let (key, (list, _)) = (call.text()?, read_checkpoints(call)?);
    call.change(async |client| client.delete_existing_value(&list, &key).await)?;
    Ok(Output::Empty(Reply::Done))
}

/// Returns the path of the checkpoint list and its entries.
fn read_checkpoints(call: &Call<'_>) -> Win32Result<(String, Vec<String>)> {
    let id = call.query(async |client| client.resource(call.name()).await)?.id;
    let list = join(&join("Resources", &id), CHECKPOINTS_KEY);
    match call.query(async |client| client.key(&list).await) {
        Ok(found) => Ok((list, found.values.into_iter().map(|(name, _)| name).collect())),
        Err(Fail(Win32Code::ERROR_FILE_NOT_FOUND)) => Ok((list, Vec::new())),
        Err(fail) => Err(fail),
    }
}
