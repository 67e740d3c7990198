//! The ResourceLog RPC: merges the output of a resource from all nodes on which it has run.

use super::Streaming;
use crate::host::resource_log::{Line, ResourceLogs};
use crate::router::Router;
use crate::runtime::display::node_name;
use model::{NodeId, Refusal, ResourceId};
use proto::client::{ResourceLogLine, ResourceLogRequest};
use std::time::Duration;
use tokio::sync::{broadcast, mpsc};
use tokio::time::timeout;
use tokio_stream::StreamExt;
use tokio_stream::wrappers::ReceiverStream;
use tonic::Status;
use transport::ResourceLog;

/// Maximum number of lines per request. Two full log files hold no more lines of typical length.
const LINES_MAX: u32 = 20_000;
/// Number of lines buffered for a reader.
const BACKLOG: usize = 256;
/// Timeout for a response from another node.
const PEER_TIMEOUT: Duration = Duration::from_secs(3);

/// Streams this node's log: the stored lines, a `read_stored` marker, and then new lines if the request follows the
/// log.
pub fn stream_local(logs: &ResourceLogs, node: String, request: &ResourceLogRequest) -> ResourceLog {
    let (sender, receiver) = mpsc::channel(BACKLOG);
    let Ok(resource) = request.resource.parse().map(ResourceId) else { return receiver };
    let (lines, follow) = (request.lines.min(LINES_MAX) as usize, request.follow);
    let logs = logs.clone();
    tokio::spawn(async move {
        // Subscribe before reading the stored lines, so that none is missed in between.
        let new_lines = logs.follow();
        let stored = tokio::task::spawn_blocking(move || logs.newest(resource, lines)).await.unwrap_or_default();
        let marker = ResourceLogLine { caught_up: true, ..ResourceLogLine::default() };
        for line in stored.into_iter().map(|line| to_wire(&node, line)).chain([marker]) {
            if sender.send(Ok(line)).await.is_err() {
                return;
            }
        }
        if follow {
            follow_local(new_lines, resource, &node, &sender).await;
        }
    });
    receiver
}

async fn follow_local(
    mut new_lines: broadcast::Receiver<(ResourceId, Line)>,
    resource: ResourceId,
    node: &str,
    sender: &mpsc::Sender<Result<ResourceLogLine, Status>>,
) {
    loop {
        let next = tokio::select! {
            next = new_lines.recv() => next,
            () = sender.closed() => return,
        };
        match next {
            Ok((source, line)) if source == resource => {
                if sender.send(Ok(to_wire(node, line))).await.is_err() {
                    return;
                }
            }
            Ok(_) => {}
            // This reader fell behind. `quorate resource log` without --follow shows the missed lines.
            Err(broadcast::error::RecvError::Lagged(_)) => {}
            Err(broadcast::error::RecvError::Closed) => return,
        }
    }
}

fn to_wire(node: &str, line: Line) -> ResourceLogLine {
    let Line { time, stream, text } = line;
    ResourceLogLine { node: node.into(), time, stream, text, ..ResourceLogLine::default() }
}

/// Streams the logs of all nodes: the newest lines sorted by time, and then new lines if the request follows the log.
pub fn stream_all(
    router: &Router,
    logs: &ResourceLogs,
    me: NodeId,
    request: ResourceLogRequest,
) -> Result<Streaming<ResourceLogLine>, Refusal> {
    let published = router.latest.get();
    let (resource, config) = (published.state.resolve_resource(&request.resource)?, published.state.config());
    let nodes = Vec::from_iter(config.nodes.keys().map(|node| {
        // The log of a template is that of all its copies.
        let local =
            config.copies_of_resource(resource).find(|(owner, _)| owner == node).map_or(resource, |(_, copy)| copy);
        (*node, node_name(&published.state, *node), ResourceLogRequest { resource: local.to_string(), ..request })
    }));
    let (router, logs) = (router.clone(), logs.clone());
    let (sender, receiver) = mpsc::channel(BACKLOG);
    tokio::spawn(async move {
        let mut sources = Vec::new();
        for (node, name, request) in nodes {
            let (router, logs) = (router.clone(), logs.clone());
            sources.push(tokio::spawn(async move {
                let lines: Streaming<ResourceLogLine> = if node == me {
                    Box::pin(ReceiverStream::new(stream_local(&logs, name.clone(), &request)))
                } else {
                    match timeout(PEER_TIMEOUT, router.links.resource_log(node, request)).await {
                        Ok(Ok(lines)) => Box::pin(lines),
                        Ok(Err(status)) => return (vec![missing(name, status.message())], None),
                        Err(_) => return (vec![missing(name, "it does not answer")], None),
                    }
                };
                read_stored(name, lines).await
            }));
        }
        let (mut stored, mut live_streams) = (Vec::new(), Vec::new());
        for source in sources {
            let Ok((lines, rest)) = source.await else { continue };
            stored.extend(lines);
            live_streams.extend(rest);
        }
        stored.sort_by(|a, b| (!a.missing, &a.time).cmp(&(!b.missing, &b.time)));
        let missing = stored.iter().take_while(|line| line.missing).count();
        let surplus = (stored.len() - missing).saturating_sub(request.lines as usize);
        stored.drain(missing..missing + surplus);
        for line in stored {
            if sender.send(Ok(line)).await.is_err() {
                return;
            }
        }
        if request.follow {
            live_streams.into_iter().for_each(|lines| drop(tokio::spawn(forward_lines(lines, sender.clone()))));
        }
    });
    Ok(Box::pin(ReceiverStream::new(receiver)))
}

fn missing(node: String, why: &str) -> ResourceLogLine {
    let text = format!("the output from {node} is not shown: {why}");
    ResourceLogLine { node, text, missing: true, ..ResourceLogLine::default() }
}

/// Reads up to the `read_stored` marker. Returns the stored lines and the stream of new ones.
async fn read_stored(
    node: String,
    mut lines: Streaming<ResourceLogLine>,
) -> (Vec<ResourceLogLine>, Option<Streaming<ResourceLogLine>>) {
    let mut stored = Vec::new();
    loop {
        match timeout(PEER_TIMEOUT, lines.next()).await {
            Ok(Some(Ok(line))) if line.caught_up => return (stored, Some(lines)),
            Ok(Some(Ok(line))) => stored.push(line),
            Ok(None) => return (stored, None),
            Ok(Some(Err(status))) => stored.push(missing(node.clone(), status.message())),
            Err(_) => {
                stored.push(missing(node, "it does not answer"));
                return (stored, None);
            }
        }
    }
}

async fn forward_lines(mut lines: Streaming<ResourceLogLine>, sender: mpsc::Sender<Result<ResourceLogLine, Status>>) {
    loop {
        let next = tokio::select! {
            next = lines.next() => next,
            () = sender.closed() => return,
        };
        // The streams of the other nodes continue.
        let Some(Ok(line)) = next else { return };
        if sender.send(Ok(line)).await.is_err() {
            return;
        }
    }
}
