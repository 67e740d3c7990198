//! Fast state queries for single objects, and the connections that serve them without gRPC ([`proto::states`]).
//!
//! The locally applied state is a valid answer only while it is no older than one lease: this node's log may have been
//! cut off for any length of time, whether or not it still holds its lease.

use super::unsupported_query;
use crate::access::{Access, LocalStream};
use crate::heartbeat::Contacts;
use crate::runtime::display::{group_name, node_name};
use crate::runtime::published_state::{PublishedState, StateReader};
use cluster_state::State;
use model::ObjectKind;
use model::security::access::Rights;
use model::{NodeState, Refusal};
use proto::client as wire;
use proto::states::{PREFACE, first_question, put_answer};
use rustix::net::{RecvFlags, recv};
use std::io::{Error, ErrorKind, Result};
use std::sync::Arc;
use tokio::io::{AsyncReadExt, AsyncWriteExt, Interest};
use tokio::net::UnixStream;
use wire::query_reply::Result as Found;

/// Initial size of the read buffer; a request is much smaller.
const READ_BYTES: usize = 1_024;

/// Answers state queries from the state that this node has applied.
#[derive(Clone)]
pub struct LocalStates {
    pub latest: StateReader,
    pub contacts: Arc<Contacts>,
}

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

impl LocalStates {
    /// Returns the applied index if the state is known to be recent enough, and 0 otherwise.
    pub fn recent_index(&self, published: &PublishedState) -> u64 {
        let applied = published.state.index();
        if self.contacts.is_recent(applied) { applied } else { 0 }
    }

    fn respond(&self, request: &wire::StateQuery, allowed: std::result::Result<Rights, Refusal>) -> wire::QueryReply {
        let published = self.latest.get();
        let found = allowed.and_then(|_| view(&published.state, request));
        let found = found.map_or_else(|refusal| Found::Refusal((&refusal).into()), Found::State);
        // Check the recency last, so that it covers the result.
        let applied_index = self.recent_index(&published);
        wire::QueryReply { result: Some(found), applied_index, more: false }
    }

    /// Serves requests until the client disconnects or sends invalid data.
    pub async fn serve(self, LocalStream { mut stream, principal }: LocalStream, access: Access) -> Result<()> {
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
                put_answer(&self.respond(&request, access.check(&principal, Rights::READ)), &mut output);
                consumed += length;
            }
            input.drain(..consumed);
            stream.write_all(&output).await?;
            output.clear();
        }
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
