//! Fast state queries for single objects, and the connections that serve them without gRPC ([`proto::states`]).
//!
//! A reply has no room for a warning, so a state that is not current is withheld.

use super::unsupported_query;
use crate::access::{Access, Principal};
use crate::api_handle::ClientApi;
use crate::assessment::stale_refusal;
use crate::runtime::display::{group_name, node_name};
use cluster_state::State;
use model::ObjectKind;
use model::security::access::Rights;
use model::{NodeState, Refusal};
use proto::client as wire;
use proto::states::{PREFACE, first_question, put_answer};
use rustix::net::{RecvFlags, recv};
use std::io::{Error, ErrorKind, Result};
use tokio::io::{AsyncReadExt, AsyncWriteExt, Interest};
use tokio::net::UnixStream;
use wire::query_reply::Result as Found;
use wire::{Consistency, Freshness};

/// Initial size of the read buffer; a request is much smaller.
const READ_BYTES: usize = 1_024;

pub fn view(state: &State, request: &wire::StateQuery) -> std::result::Result<wire::StateView, Refusal> {
    let kind = proto::answer::object_kind_from_wire(request.kind).map_err(|_| unsupported_query())?;
    let owner_of = |group| state.listed_owner(group).map(|owner| node_name(state, owner)).unwrap_or_default();
    match kind {
        ObjectKind::Node => {
            let id = state.resolve_node(&request.name)?;
            let of_node = state.node_runtime(id).map_or(NodeState::Down, |runtime| runtime.state);
            Ok(wire::StateView { state: of_node.number(), ..wire::StateView::default() })
        }
        ObjectKind::Group => {
            let id = state.resolve_group(&request.name)?;
            let of_group = state.group_state(id).number();
            Ok(wire::StateView { state: of_group, owner: owner_of(id), group: String::new() })
        }
        ObjectKind::Resource => {
            let id = state.resolve_resource(&request.name)?;
            let of_resource = state.resource_runtime(id).map(|runtime| runtime.state.number());
            let group = state.config().resources.get(&id).map(|config| config.group);
            Ok(wire::StateView {
                state: of_resource.unwrap_or(model::ResourceState::Offline.number()),
                owner: group.map(owner_of).unwrap_or_default(),
                group: group.map(|group| group_name(state, group)).unwrap_or_default(),
            })
        }
        _ => Err(unsupported_query()),
    }
}

/// Answers a query that came over gRPC.
pub async fn answer(
    api: &ClientApi,
    request: &wire::StateQuery,
    consistency: Consistency,
) -> std::result::Result<wire::QueryReply, Refusal> {
    if consistency == Consistency::Local {
        return Ok(answer_locally(api, request, Ok(Rights::READ)));
    }
    api.router.read().await?;
    let (published, freshness) = api.await_freshness(consistency, |_, it| it == Freshness::Current).await;
    let found =
        if freshness == Freshness::Current { view(&published.state, request) } else { Err(stale_refusal(freshness)) };
    Ok(super::reply(&published, freshness, found.map(Found::State)))
}

/// An index of 0 tells the client to ask a quorum.
fn answer_locally(
    api: &ClientApi,
    request: &wire::StateQuery,
    allowed: std::result::Result<Rights, Refusal>,
) -> wire::QueryReply {
    let published = api.router.latest.get();
    let found = allowed.and_then(|_| view(&published.state, request));
    // Judge the freshness last, so that it covers the result.
    let freshness = api.freshness(&published, Consistency::Local);
    let reply = super::reply(&published, freshness, found.map(Found::State));
    if freshness == Freshness::Current { reply } else { wire::QueryReply { applied_index: 0, ..reply } }
}

/// Serves requests until the client disconnects or sends invalid data.
pub async fn serve_states(api: &ClientApi, mut stream: UnixStream, principal: &Principal) -> Result<()> {
    let access = Access::new(api.router.clone());
    let mut preface = [0; PREFACE.len()];
    stream.read_exact(&mut preface).await?;
    if preface != *PREFACE {
        return Err(ErrorKind::InvalidData.into());
    }
    let (mut input, mut output) = (Vec::with_capacity(READ_BYTES), Vec::new());
    loop {
        if stream.read_buf(&mut input).await? == 0 {
            return Ok(());
        }
        let mut consumed = 0;
        while let Some((request, length)) =
            first_question(&input[consumed..]).map_err(|error| Error::new(ErrorKind::InvalidData, error))?
        {
            put_answer(&answer_locally(api, &request, access.check(principal, Rights::READ)), &mut output);
            consumed += length;
        }
        input.drain(..consumed);
        stream.write_all(&output).await?;
        output.clear();
    }
}

/// Returns true if a new client speaks the state protocol instead of gRPC. Peeks at the first byte without consuming
/// it.
pub async fn is_state_client(stream: &UnixStream) -> Result<bool> {
    let mut first = [0; 1];
    let peek = || Ok(recv(stream, &mut first, RecvFlags::PEEK)?);
    stream.async_io(Interest::READABLE, peek).await?;
    Ok(first[0] == PREFACE[0])
}
