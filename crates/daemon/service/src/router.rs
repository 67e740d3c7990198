//! Lets any node serve any request: forwards commands to the leader, and holds reads until this node has caught up.

use crate::host::controls::HostControls;
use crate::peers::{FORWARD_TIMEOUT, new_request_id};
use crate::runtime::display::node_name;
use crate::runtime::event::{Event, EventSender};
use crate::runtime::instruments::COMMIT_LATENCY;
use crate::runtime::published_state::{PublishedState, StateReader};
use crate::system::clock::boot_time;
use cluster_state::command::{BatchStep, Command, LogCommand, RegistryCommand};
use cluster_state::outcome::Reply;
use consensus::io::Role;
use model::{Refusal, Request, Value, Win32Code};
use node::ClientResponse;
use peer_proto::forward::Forwarded;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::oneshot;
use tokio::time::Instant;
use transport::Links;

/// Time that a request waits for a leader: longer than an election, shorter than a client's timeout.
const LEADER_TIMEOUT: Duration = Duration::from_secs(10);
/// Timeout for a leadership transfer, and the interval at which it is requested again.
const TRANSFER_TIMEOUT: Duration = Duration::from_secs(5);
const TRANSFER_RETRY_INTERVAL: Duration = Duration::from_secs(1);
/// Delay between attempts to reach the leader.
const RETRY_INTERVAL: Duration = Duration::from_millis(20);

#[derive(Clone)]
pub struct Router {
    pub events: EventSender,
    pub latest: StateReader,
    pub links: Arc<Links>,
    pub controls: HostControls,
}

impl Router {
    /// Applies a command exactly once, on whichever node leads. The request id may be reused after a lost response.
    /// ERROR_TIMEOUT means that the command may be in a node's log and may still be applied; any other refusal means
    /// that it was not applied.
    pub async fn execute(&self, request: Request, command: LogCommand) -> Result<Reply, Refusal> {
        let (started_at, asked_ms_ago) = (Instant::now(), request.age_ms);
        let deadline = started_at + LEADER_TIMEOUT;
        let (mut request, mut proposed) = (request, false);
        loop {
            match self.submit_locally(&request, &command).await {
                Some(ClientResponse::Applied(reply)) => return reply,
                // Forward only while connected: otherwise the command certainly has not reached the leader.
                Some(ClientResponse::NotLeader(Some(leader))) if self.links.is_up(leader) => {
                    match Box::pin(self.links.forward(leader, &request, &command, FORWARD_TIMEOUT)).await {
                        Forwarded::Answered(reply) => return reply,
                        Forwarded::NotLeader(_) => {}
                        Forwarded::Retry => proposed = true,
                    }
                }
                Some(ClientResponse::NotLeader(_)) => {}
                Some(_) => proposed = true,
                // The event loop has exited, before or after it handled this command.
                None => return Err(outcome_unknown("this node's service is stopping")),
            }
            if Instant::now() >= deadline {
                return Err(if proposed {
                    outcome_unknown("the leader was lost before it answered")
                } else {
                    no_quorum()
                });
            }
            tokio::time::sleep(RETRY_INTERVAL).await;
            request.age_ms = asked_ms_ago + started_at.elapsed().as_millis() as u64;
        }
    }

    /// Executes a command of the service itself, which no client has requested.
    pub async fn submit(&self, command: impl Into<LogCommand>) -> Result<(), Refusal> {
        self.execute(new_request_id().into(), command.into()).await.map(drop)
    }

    /// Changes the cluster database in one batch, whose paths start at the root.
    pub async fn batch(&self, steps: Vec<BatchStep>) -> Result<(), Refusal> {
        self.submit(Command::Registry(RegistryCommand::Batch { root: String::new(), steps })).await
    }

    /// Sets a value in the key `path`, provided that it is still `old`.
    pub async fn replace_value(&self, path: &str, name: &str, old: Option<Value>, value: Value) -> Result<(), Refusal> {
        let unchanged = match old {
            Some(value) => BatchStep::ValueEquals { name: name.into(), value },
            None => BatchStep::ValueNotExists { name: name.into() },
        };
        let set = BatchStep::SetValue { name: name.into(), value };
        self.batch(vec![BatchStep::CreateKey { path: path.into() }, unchanged, set]).await
    }

    /// Executes a command that tells the cluster what this node has observed. Nobody waits for its answer, so a refusal
    /// is logged; the caller reports again if the state still lacks it.
    pub async fn report(&self, command: impl Into<LogCommand>) {
        if let Err(refusal) = self.submit(command).await {
            tracing::warn!(reason = %refusal.message, "the cluster has not taken a report of this node");
        }
    }

    /// Reads the state after a successful change. A failed read does not undo the change, so it is reported as an
    /// unknown outcome.
    pub async fn read_after_change(&self) -> Result<Arc<PublishedState>, Refusal> {
        self.read().await.map_err(|refusal| outcome_unknown(&refusal.message))
    }

    /// Executes a command that another node forwarded. Never forwards it again.
    pub async fn execute_locally(&self, request: Request, command: LogCommand) -> Forwarded {
        match self.submit_locally(&request, &command).await {
            Some(ClientResponse::Applied(reply)) => Forwarded::Answered(reply),
            Some(ClientResponse::NotLeader(_)) => Forwarded::NotLeader(self.latest.get().status.leader),
            _ => Forwarded::Retry,
        }
    }

    /// Linearizable read: returns a state at least as new as this call, confirmed by a quorum (Raft 6.4).
    pub async fn read(&self) -> Result<Arc<PublishedState>, Refusal> {
        let deadline = Instant::now() + LEADER_TIMEOUT;
        loop {
            let (response, receiver) = oneshot::channel();
            self.events.send(Event::Read { responder: response });
            match tokio::time::timeout_at(deadline, receiver).await {
                Ok(Ok(ClientResponse::Readable)) => return Ok(self.latest.get()),
                Ok(Ok(_)) => {}
                Ok(Err(_)) => return Err(shutting_down()),
                Err(_) => return Err(no_quorum()),
            }
            if Instant::now() >= deadline {
                return Err(no_quorum());
            }
            tokio::time::sleep(RETRY_INTERVAL).await;
        }
    }

    /// Waits until a majority confirms the leader. A node does this before it reports a fault of its own: a leader that is
    /// cut off would keep the report in its log, and move groups after the pause, for a fault that is over.
    pub async fn wait_for_quorum(&self) {
        while self.read().await.is_err() {
            tokio::time::sleep(RETRY_INTERVAL).await;
        }
    }

    /// Transfers the leadership to `node`, from whichever node leads now. No group moves.
    pub async fn transfer_leadership(&self, node: &str) -> Result<Reply, Refusal> {
        let published = self.read().await?;
        let to = published.state.resolve_node(node)?;
        let name = node_name(&published.state, to);
        if published.state.active_incarnation(to).is_none() {
            let message = format!("{name} is down and cannot lead");
            return Err(Refusal::new(Win32Code::ERROR_CLUSTER_NODE_DOWN, message).next("quorate node list"));
        }
        if !published.status.voters.voters.iter().any(|voter| voter.node == to) {
            let message = format!("{name} has no vote and cannot lead");
            return Err(Refusal::new(Win32Code::ERROR_CLUSTER_INVALID_REQUEST, message).next("quorate node list"));
        }
        let mut latest = self.latest.clone();
        let deadline = Instant::now() + TRANSFER_TIMEOUT;
        while Instant::now() < deadline {
            let status = latest.get().status.clone();
            match status.leader {
                Some(leader) if leader.node == to => return Ok(Reply::Done),
                _ if status.role == Role::Leader => self.events.input(node::Input::TransferLeadership { to }),
                Some(leader) => drop(self.links.transfer_leadership(leader.node, to, FORWARD_TIMEOUT).await),
                None => {}
            }
            // Repeat the request if nothing happens: the leader may have changed in the meantime.
            let retry_at = deadline.min(Instant::now() + TRANSFER_RETRY_INTERVAL);
            let transferred = async {
                while latest.get().status.leader.is_none_or(|leader| leader.node != to) && latest.changed().await {}
            };
            drop(tokio::time::timeout_at(retry_at, transferred).await);
        }
        let seconds = TRANSFER_TIMEOUT.as_secs();
        let message = format!("{name} did not take the leadership within {seconds} s, but may still do so");
        Err(Refusal::new(Win32Code::ERROR_TIMEOUT, message).next("quorate cluster show"))
    }

    async fn submit_locally(&self, request: &Request, command: &LogCommand) -> Option<ClientResponse> {
        let (response, receiver) = oneshot::channel();
        let (request, command, arrived) = (request.clone(), command.clone(), boot_time());
        self.events.send(Event::Request { request, command, responder: response, arrived });
        let response = match tokio::time::timeout(LEADER_TIMEOUT, receiver).await {
            Ok(response) => response.ok(),
            Err(_) => Some(ClientResponse::Retry),
        };
        if matches!(response, Some(ClientResponse::Applied(_))) {
            COMMIT_LATENCY.observe(Duration::from_nanos(boot_time().since_ns(arrived)));
        }
        response
    }
}

/// Returns the refusal for a change that may or may not have been applied.
pub(crate) fn outcome_unknown(why: &str) -> Refusal {
    Refusal::new(Win32Code::ERROR_TIMEOUT, format!("Whether this was done is not known: {why}")).next("quorate status")
}

fn no_quorum() -> Refusal {
    Refusal::new(
        Win32Code::ERROR_CLUSTER_NO_QUORUM,
        "The cluster has no leader with a majority behind it, so nothing can be read or changed safely now",
    )
    .next("quorate status")
}

pub(crate) fn shutting_down() -> Refusal {
    Refusal::new(Win32Code::ERROR_CLUSTER_NODE_SHUTTING_DOWN, "This node's service is stopping")
        .next("systemctl status quorate")
}
