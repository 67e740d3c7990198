//! Control codes with which a node tells what a move would leave behind.

use super::Answer;
use crate::api_handle::ClientApi;
use cluster_state::State;
use model::Win32Code;
use os::Identified;
use resource_schema::types::postgresql::data_directory;
use std::io;
use std::path::PathBuf;
use tokio::task::spawn_blocking;

pub(super) async fn identify(input: &[u8]) -> Answer {
    let path = PathBuf::from(text(input)?);
    read(move || Ok(Identified::open(&path)?.ok_or(io::ErrorKind::NotFound)?.id()?.into())).await
}

pub(super) async fn has_unlogged_rows(api: &ClientApi, state: &State, input: &[u8]) -> Answer {
    let data = replica_directory(api, state, input)?;
    read(move || Ok(vec![postgresql::has_unlogged_rows(&data)?.into()])).await
}

pub(super) async fn list_slots(api: &ClientApi, state: &State, input: &[u8]) -> Answer {
    let data = replica_directory(api, state, input)?;
    read(move || Ok(postgresql::user_slot_names(&data)?.join("\n").into())).await
}

fn replica_directory(api: &ClientApi, state: &State, input: &[u8]) -> Result<PathBuf, Win32Code> {
    let start = state.resolve_resource(text(input)?).ok().and_then(|id| state.next_start_spec(id));
    Ok(data_directory(&start.ok_or(Win32Code::ERROR_RESOURCE_NOT_FOUND)?, &api.settings.node_name))
}

fn text(input: &[u8]) -> Result<&str, Win32Code> {
    str::from_utf8(input).map_err(|_| Win32Code::ERROR_INVALID_PARAMETER)
}

async fn read(work: impl FnOnce() -> io::Result<Vec<u8>> + Send + 'static) -> Answer {
    spawn_blocking(work).await.ok().and_then(Result::ok).ok_or(Win32Code::ERROR_NOT_READY)
}
