//! What a resource has printed, from all nodes on which it ran.

use super::{Router, Streaming, views};
use crate::resource_log::{Line, ResourceLogs};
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
const PATIENCE: Duration = Duration::from_secs(3);

/// Of this node alone: what there is, a mark, and then what comes.
pub fn of_this_node(logs: &ResourceLogs, node: String, asked: &ResourceLogRequest) -> ResourceLog {
    let (sender, receiver) = mpsc::channel(BACKLOG);
    let Ok(resource) = asked.resource.parse().map(ResourceId) else { return receiver };
    let (lines, follow) = (asked.lines.min(LINES_MAX) as usize, asked.follow);
    let logs = logs.clone();
    tokio::spawn(async move {
        // First the new ones: none is missed between the two.
        let new = logs.follow();
        let kept = tokio::task::spawn_blocking(move || logs.newest(resource, lines)).await.unwrap_or_default();
        let mark = ResourceLogLine { caught_up: true, ..ResourceLogLine::default() };
        for line in kept.into_iter().map(|line| to_wire(&node, line)).chain([mark]) {
            if sender.send(Ok(line)).await.is_err() {
                return;
            }
        }
        if follow {
            go_on(new, resource, &node, &sender).await;
        }
    });
    receiver
}

async fn go_on(
    mut new: broadcast::Receiver<(ResourceId, Line)>,
    resource: ResourceId,
    node: &str,
    sender: &mpsc::Sender<Result<ResourceLogLine, Status>>,
) {
    loop {
        let next = tokio::select! {
            next = new.recv() => next,
            () = sender.closed() => return,
        };
        match next {
            Ok((of, line)) if of == resource => {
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
pub fn of_all_nodes(
    router: &Router,
    logs: &ResourceLogs,
    me: NodeId,
    asked: ResourceLogRequest,
) -> Result<Streaming<ResourceLogLine>, Refusal> {
    let published = router.latest.get();
    let resource = published.state.resolve_resource(&asked.resource)?.to_string();
    let asked = ResourceLogRequest { resource, ..asked };
    let nodes: Vec<(NodeId, String)> =
        published.state.config().nodes.keys().map(|node| (*node, views::node_name(&published.state, *node))).collect();
    let (router, logs) = (router.clone(), logs.clone());
    let (sender, receiver) = mpsc::channel(BACKLOG);
    tokio::spawn(async move {
        let mut sources = Vec::new();
        for (node, name) in nodes {
            let (router, logs, asked) = (router.clone(), logs.clone(), asked.clone());
            sources.push(tokio::spawn(async move {
                let lines: Streaming<ResourceLogLine> = if node == me {
                    Box::pin(ReceiverStream::new(of_this_node(&logs, name.clone(), &asked)))
                } else {
                    match timeout(PATIENCE, router.forwarder.resource_log(node, asked)).await {
                        Ok(Ok(lines)) => Box::pin(lines),
                        Ok(Err(status)) => return (vec![missing(name, status.message())], None),
                        Err(_) => return (vec![missing(name, "it does not answer")], None),
                    }
                };
                caught_up(name, lines).await
            }));
        }
        let (mut kept, mut going_on) = (Vec::new(), Vec::new());
        for source in sources {
            let Ok((lines, rest)) = source.await else { continue };
            kept.extend(lines);
            going_on.extend(rest);
        }
        kept.sort_by(|a, b| (!a.missing, &a.time).cmp(&(!b.missing, &b.time)));
        let missing = kept.iter().take_while(|line| line.missing).count();
        let surplus = (kept.len() - missing).saturating_sub(asked.lines as usize);
        kept.drain(missing..missing + surplus);
        for line in kept {
            if sender.send(Ok(line)).await.is_err() {
                return;
            }
        }
        if asked.follow {
            going_on.into_iter().for_each(|lines| drop(tokio::spawn(pass_on(lines, sender.clone()))));
        }
    });
    Ok(Box::pin(ReceiverStream::new(receiver)))
}

fn missing(node: String, why: &str) -> ResourceLogLine {
    let text = format!("what {node} has of it is not shown: {why}");
    ResourceLogLine { node, text, missing: true, ..ResourceLogLine::default() }
}

/// The lines that there were, and the stream of those that come.
async fn caught_up(
    node: String,
    mut lines: Streaming<ResourceLogLine>,
) -> (Vec<ResourceLogLine>, Option<Streaming<ResourceLogLine>>) {
    let mut kept = Vec::new();
    loop {
        match timeout(PATIENCE, lines.next()).await {
            Ok(Some(Ok(line))) if line.caught_up => return (kept, Some(lines)),
            Ok(Some(Ok(line))) => kept.push(line),
            Ok(None) => return (kept, None),
            Ok(Some(Err(status))) => kept.push(missing(node.clone(), status.message())),
            Err(_) => {
                kept.push(missing(node, "it does not answer"));
                return (kept, None);
            }
        }
    }
}

async fn pass_on(mut lines: Streaming<ResourceLogLine>, sender: mpsc::Sender<Result<ResourceLogLine, Status>>) {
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
