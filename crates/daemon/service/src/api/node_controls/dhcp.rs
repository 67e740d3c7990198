//! Returns the DHCP lease of an offline address to its server.

use super::Answer;
use crate::api_handle::ClientApi;
use cluster_state::State;
use cluster_state::command::{Description, MemberCommand};
use ip_address::Interfaces;
use ip_address::dhcp::Client;
use model::{ResourceId, Value, Win32Code};
use resource_schema::types::ip_address::{DHCP_ADDRESS, DHCP_MASK, DHCP_SERVER, LEASE_EXPIRES, LEASE_OBTAINED};
use std::io;
use std::net::Ipv4Addr;
use std::time::Duration;
use tokio::task::spawn_blocking;

const APPLY_TIMEOUT: Duration = Duration::from_secs(5);

pub(super) async fn release_lease(api: &ClientApi, state: &State, resource: ResourceId) -> Answer {
    let stored = |state: &State, name| state.private_sz(resource, name)?.parse::<Ipv4Addr>().ok();
    let (address, server) =
        stored(state, DHCP_ADDRESS).zip(stored(state, DHCP_SERVER)).ok_or(Win32Code::ERROR_INVALID_STATE)?;
    let offline = state.resource_runtime(resource).filter(|runtime| !runtime.may_be_running);
    let attempt = offline.ok_or(Win32Code::ERROR_RESOURCE_ONLINE)?.attempt;
    // The cluster forgets the lease first, so that no start relies on one that the server has given to another client.
    let texts = [DHCP_ADDRESS, DHCP_SERVER, DHCP_MASK].map(|name| (name.to_owned(), Value::Sz(String::new())));
    let times = [LEASE_OBTAINED, LEASE_EXPIRES].map(|name| (name.to_owned(), Value::Qword(0)));
    let properties = texts.into_iter().chain(times).collect();
    let description = Description { resource, attempt, text: String::new(), code: 0, properties };
    let command = MemberCommand::Described { node: api.me(), incarnation: api.incarnation, description };
    api.router.submit(command).await.map_err(|refusal| refusal.code)?;
    let has_restarted =
        |state: &State| state.resource_runtime(resource).is_none_or(|runtime| runtime.attempt != attempt);
    // The leader acknowledges a description before it is applied.
    let mut latest = api.router.latest.clone();
    let forgotten = async { while stored(&latest.get().state, DHCP_ADDRESS).is_some() && latest.changed().await {} };
    tokio::time::timeout(APPLY_TIMEOUT, forgotten).await.map_err(|_| Win32Code::ERROR_TIMEOUT)?;
    let after = &api.router.latest.get().state;
    if has_restarted(after) || stored(after, DHCP_ADDRESS).is_some() {
        return Err(Win32Code::ERROR_RESOURCE_ONLINE);
    }
    match spawn_blocking(move || send_release(resource, address, server)).await {
        Ok(Ok(())) => Ok(Vec::new()),
        _ => Err(Win32Code::ERROR_NETWORK_NOT_AVAILABLE),
    }
}

fn send_release(resource: ResourceId, address: Ipv4Addr, server: Ipv4Addr) -> io::Result<()> {
    let interfaces = Interfaces::read()?;
    let (interface, _) = interfaces.by_subnet(address.into(), &[]).ok_or(io::ErrorKind::NetworkUnreachable)?;
    Client::open(interface, resource.0.0)?.ok_or(io::ErrorKind::NetworkUnreachable)?.release(address, server)
}
