//! What a resource has printed, from all nodes on which it ran.

use super::{Router, Streaming, views};
use crate::host::resource_log::{Line, ResourceLogs};
use model::{NodeId, Refusal, ResourceId};
use proto::client::{ResourceLogLine, ResourceLogRequest};
use std::time::Duration;
use tokio::sync::{broadcast, mpsc};
use tokio::time::timeout;
use tokio_stream::StreamExt;
use tokio_stream::wrappers::ReceiverStream;
use tonic::Status;
use transport::ResourceLog;

/// More lines are not given at once: two full files have no more of the usual length.
const LINES_MAX: u32 = 20_000;
/// Lines on their way to a reader.
const BACKLOG: usize = 256;
/// For the answer of another node.
const PEER_TIMEOUT: Duration = Duration::from_secs(3);

/// Of this node alone: what there is, a mark, and then what comes.
pub fn stream_local(logs: &ResourceLogs, node: String, request: &ResourceLogRequest) -> ResourceLog {
    let (sender, receiver) = mpsc::channel(BACKLOG);
    let Ok(resource) = request.resource.parse().map(ResourceId) else { return receiver };
    let (lines, follow) = (request.lines.min(LINES_MAX) as usize, request.follow);
    let logs = logs.clone();
    tokio::spawn(async move {
        // First the new ones: none is missed between the two.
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
            // Too many came at once for this reader; `quorate resource log` without --follow has them.
            Err(broadcast::error::RecvError::Lagged(_)) => {}
            Err(broadcast::error::RecvError::Closed) => return,
        }
    }
}

fn to_wire(node: &str, line: Line) -> ResourceLogLine {
    let Line { time, stream, text } = line;
    ResourceLogLine { node: node.into(), time, stream, text, ..ResourceLogLine::default() }
}

/// Of all nodes: the newest lines in the order of their times, and then what comes.
pub fn stream_all(
    router: &Router,
    logs: &ResourceLogs,
    me: NodeId,
    request: ResourceLogRequest,
) -> Result<Streaming<ResourceLogLine>, Refusal> {
    let published = router.latest.get();
    let resource = published.state.resolve_resource(&request.resource)?.to_string();
    let request = ResourceLogRequest { resource, ..request };
    let nodes: Vec<(NodeId, String)> =
        published.state.config().nodes.keys().map(|node| (*node, views::node_name(&published.state, *node))).collect();
    let (router, logs) = (router.clone(), logs.clone());
    let (sender, receiver) = mpsc::channel(BACKLOG);
    tokio::spawn(async move {
        let mut sources = Vec::new();
        for (node, name) in nodes {
            let (router, logs, request) = (router.clone(), logs.clone(), request.clone());
            sources.push(tokio::spawn(async move {
                let lines: Streaming<ResourceLogLine> = if node == me {
                    Box::pin(ReceiverStream::new(stream_local(&logs, name.clone(), &request)))
                } else {
                    match timeout(PEER_TIMEOUT, router.forwarder.resource_log(node, request)).await {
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
    let text = format!("what {node} has of it is not shown: {why}");
    ResourceLogLine { node, text, missing: true, ..ResourceLogLine::default() }
}

/// The lines that there were, and the stream of those that come.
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
        match next {
            Some(Ok(line)) => {
                if sender.send(Ok(line)).await.is_err() {
                    return;
                }
            }
            // The other nodes go on.
            Some(Err(_)) | None => return,
        }
    }
}
