//! Streams list results in chunks. All chunks come from the same published state, so even a long list is consistent.

use super::super::{ClientApi, Streaming};
use crate::runtime::published_state::PublishedState;
use model::Refusal;
use prost::Message;
use proto::client as wire;
use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::mpsc;
use tokio::task::spawn_blocking;
use tokio_stream::wrappers::ReceiverStream;
use tonic::Status;
use wire::query_reply::Result as Found;

/// Target size of a chunk, which may be exceeded by one view. Far below the message limit, yet large enough to keep the
/// overhead low.
const CHUNK_BYTES: usize = 64 * 1024;
/// Number of chunks built ahead of the reader.
const CHUNKS_BUFFERED: usize = 4;
/// A reader that accepts no chunk for this long is dropped, so that it does not keep an old state alive.
const READER_TIMEOUT: Duration = Duration::from_secs(60);

/// The remaining part of a query result, built on demand.
pub struct ChunkedList(Box<NextChunk>);

/// Returns the next chunk of about the given number of bytes, and whether more follow.
type NextChunk = dyn FnMut(&PublishedState, usize) -> (Found, bool) + Send;

/// A result that is sent as a single chunk.
impl From<Found> for ChunkedList {
    fn from(found: Found) -> ChunkedList {
        let mut found = Some(found);
        let exhausted = || Found::Refusal((&super::unsupported_query()).into());
        ChunkedList(Box::new(move |_, _| (found.take().unwrap_or_else(exhausted), false)))
    }
}

impl ChunkedList {
    /// `to_views` builds the views of one object from the queried state; `wrap` turns a chunk of views into a result.
    pub fn new<I: Send + 'static, V: Message + 'static, P: IntoIterator<Item = V>>(
        objects: Vec<I>,
        mut to_views: impl FnMut(&PublishedState, I) -> P + Send + 'static,
        wrap: impl Fn(Vec<V>) -> Found + Send + 'static,
    ) -> ChunkedList {
        let (mut remaining, mut built) = (objects.into_iter(), VecDeque::new());
        ChunkedList(Box::new(move |published, bytes| {
            let (mut views, mut length) = (Vec::new(), 0);
            while length < bytes {
                if let Some(view) = built.pop_front() {
                    length += V::encoded_len(&view);
                    views.push(view);
                } else {
                    let Some(next) = remaining.next() else { break };
                    built.extend(to_views(published, next));
                }
            }
            (wrap(views), remaining.len() + built.len() > 0)
        }))
    }

    pub fn into_result(mut self, published: &PublishedState) -> Found {
        self.0(published, usize::MAX).0
    }

    fn next_reply(&mut self, published: &PublishedState, freshness: wire::Freshness) -> wire::QueryReply {
        let (found, more) = self.0(published, CHUNK_BYTES);
        wire::QueryReply { more, ..super::reply(published, freshness, Ok(found)) }
    }
}

/// Streams the result of `query`. Chunks are built on blocking threads, because the runtime threads also serve other
/// nodes. Building pauses while the reader is slow.
pub fn stream(
    api: ClientApi,
    published: Arc<PublishedState>,
    request: wire::QueryRequest,
) -> Streaming<wire::QueryReply> {
    let (sender, receiver) = mpsc::channel(CHUNKS_BUFFERED);
    tokio::spawn(async move {
        if let Err(status) = send(api, published, request, &sender).await {
            drop(sender.send_timeout(Err(status), READER_TIMEOUT).await);
        }
    });
    Box::pin(ReceiverStream::new(receiver))
}

async fn send(
    api: ClientApi,
    published: Arc<PublishedState>,
    request: wire::QueryRequest,
    sender: &mpsc::Sender<Result<wire::QueryReply, Status>>,
) -> Result<(), Status> {
    let (snapshot, freshness) = (Arc::clone(&published), api.freshness(&published, request.consistency()));
    let mut list = run_blocking(move || {
        super::start(&snapshot, request.query, &api.local_info(freshness)).unwrap_or_else(|refusal| refused(&refusal))
    })
    .await?;
    loop {
        let snapshot = Arc::clone(&published);
        let reply;
        (list, reply) = run_blocking(move || {
            let reply = list.next_reply(&snapshot, freshness);
            (list, reply)
        })
        .await?;
        let more = reply.more;
        let sent = sender.send_timeout(Ok(reply), READER_TIMEOUT).await;
        if sent.is_err() || !more {
            // The reader has disconnected, has stalled, or has received everything.
            return Ok(());
        }
    }
}

async fn run_blocking<T: Send + 'static>(build: impl FnOnce() -> T + Send + 'static) -> Result<T, Status> {
    spawn_blocking(build).await.map_err(|error| Status::internal(format!("cannot build the response: {error}")))
}

fn refused(refusal: &Refusal) -> ChunkedList {
    Found::Refusal(refusal.into()).into()
}

/// Returns a stream that contains only `refusal`.
pub fn refusal(refusal: &Refusal) -> Streaming<wire::QueryReply> {
    let reply = wire::QueryReply { result: Some(Found::Refusal(refusal.into())), ..wire::QueryReply::default() };
    Box::pin(tokio_stream::once(Ok(reply)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn chunks_have_the_target_size_and_add_up_to_the_list() {
        let published = PublishedState::new(cluster_state::State::empty(), Default::default());
        let new_list = || {
            let to_view = |_: &PublishedState, number: u32| {
                (number != 7).then(|| wire::NodeView { id: number, name: "n".repeat(100), ..Default::default() })
            };
            ChunkedList::new((0..100).collect(), to_view, |nodes| Found::Nodes(wire::NodeViews { nodes }))
        };
        let ids = |found: Found| match found {
            Found::Nodes(views) => views.nodes.iter().map(|view| view.id).collect::<Vec<_>>(),
            other => panic!("{other:?}"),
        };
        let all: Vec<u32> = (0..100).filter(|number| *number != 7).collect();
        assert_eq!(ids(new_list().into_result(&published)), all);
        let (mut list, mut seen, mut more) = (new_list(), Vec::new(), true);
        while more {
            let chunk;
            (chunk, more) = list.0(&published, 1_000);
            let chunk = ids(chunk);
            assert!(!more || chunk.len() == 10, "{chunk:?}");
            seen.extend(chunk);
        }
        assert_eq!(seen, all);
        assert!(!super::super::lists::nodes(Vec::new()).0(&published, 1).1);
    }
}
