//! File mode of the service's Unix socket. Only the service's own user can connect until the access list admits others,
//! so unauthorized users cannot even use up connections.

use crate::runtime::published_state::StateReader;
use std::fs::Permissions;
use std::io::Result;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};

pub const MODE_OWNER_ONLY: u32 = 0o600;
const MODE_EVERYONE: u32 = 0o666;

pub fn set_mode(socket: &Path, mode: u32) -> Result<()> {
    std::fs::set_permissions(socket, Permissions::from_mode(mode))
}

/// Keeps the socket mode in sync with the access list until the service stops. Every caller that connects is still
/// identified and checked.
pub async fn sync_socket_mode(socket: PathBuf, mut latest: StateReader) {
    let mut mode = None;
    loop {
        let published = latest.get();
        let list = published.state.config().cluster.access.as_deref();
        let desired = if list.is_some_and(|list| list.allows_anything()) { MODE_EVERYONE } else { MODE_OWNER_ONLY };
        if mode != Some(desired) {
            match set_mode(&socket, desired) {
                Ok(()) if mode.is_some() || desired == MODE_EVERYONE => {
                    let audience =
                        if desired == MODE_EVERYONE { "the users in the access list" } else { "its owner only" };
                    tracing::info!("the socket {} is open to {audience}", socket.display());
                }
                Ok(()) => {}
                Err(error) => tracing::error!("cannot set the mode of {}: {error}", socket.display()),
            }
            mode = Some(desired);
        }
        drop(published);
        if !latest.changed().await {
            return;
        }
    }
}
