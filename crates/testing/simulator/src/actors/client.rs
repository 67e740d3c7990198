//! Simulated clients. A client sends to a random node, tries another one after a timeout, and reuses the request id
//! until it knows the outcome.

use crate::actors::administrator::counter_of;
use crate::canary::Canary;
use crate::event::{ClientEvent, Event, ServiceEvent};
use crate::machine::clock::{MS, US};
use crate::world::World;
use cluster_state::State;
use cluster_state::command::{Command, LogCommand};
use model::{NodeId, Request, RequestId, Value, Win32Code};
use node::ClientResponse;
use std::collections::VecDeque;

/// Time without a response after which a client tries another node.
const RESPONSE_TIMEOUT: u64 = 1_500 * MS;
/// Share of requests that are replayed late, if the profile has late retries.
const LATE_PERCENT: u64 = 20;
const LATE_DELAY_MS_MAX: u64 = 10_000;

pub(crate) struct Client {
    pub number: u32,
    /// The last value that the client wrote to its counter.
    pub written: u64,
    /// Commands to send next.
    pub plan: VecDeque<Command>,
    pending: Option<PendingOperation>,
    try_number: u64,
}

struct PendingOperation {
    kind: OperationKind,
    try_number: u64,
    first_sent_at: u64,
    target: NodeId,
}

enum OperationKind {
    Command(RequestId, Box<LogCommand>),
    Read,
}

/// Returns the age of a request in milliseconds, plus a quarter, because the cluster's clock may run up to a tenth
/// faster than the client's.
pub(crate) fn request_age_ms(then: u64, now: u64) -> u64 {
    (now - then).div_ceil(MS) * 5 / 4
}

/// Builds a request that carries its age, as retries must.
fn request_with_age(id: RequestId, first_sent_at: u64, now: u64, canary: Canary) -> Request {
    let age_ms = if canary == Canary::RetryAsNew { 0 } else { request_age_ms(first_sent_at, now) };
    Request { age_ms, ..id.into() }
}

impl Client {
    pub(crate) fn new(number: u32) -> Client {
        Client { number, written: 0, plan: VecDeque::new(), pending: None, try_number: 0 }
    }

    pub(crate) fn is_idle(&self) -> bool {
        self.pending.is_none()
    }
}

impl World {
    pub(crate) fn handle_client(&mut self, client: usize, event: ClientEvent) {
        let try_number = self.clients[client].pending.as_ref().map(|pending| pending.try_number);
        match event {
            ClientEvent::Act if try_number.is_none() => self.start_operation(client),
            ClientEvent::Act => {}
            ClientEvent::Late { request, first_sent_at, command } => {
                self.send_late_retry(client, request, first_sent_at, *command)
            }
            ClientEvent::Timeout { try_number: expired_try } | ClientEvent::Retry { try_number: expired_try } => {
                if try_number == Some(expired_try) {
                    let target = self.other_node(client);
                    self.send_operation(client, target);
                }
            }
        }
    }

    fn start_operation(&mut self, client: usize) {
        let read = self.clients[client].plan.is_empty() && self.random.chance(30);
        let kind = if read {
            OperationKind::Read
        } else {
            let command = self.next_command(client);
            OperationKind::Command(RequestId(self.random.guid_number()), Box::new(command))
        };
        let target = self.any_node();
        self.clients[client].pending = Some(PendingOperation { kind, try_number: 0, first_sent_at: self.now, target });
        self.send_operation(client, target);
    }

    /// Sends `command` under a new request id, with the usual retries.
    pub(crate) fn start_command(&mut self, client: usize, command: LogCommand) {
        let kind = OperationKind::Command(RequestId(self.random.guid_number()), Box::new(command));
        let target = self.any_node();
        self.clients[client].pending = Some(PendingOperation { kind, try_number: 0, first_sent_at: self.now, target });
        self.send_operation(client, target);
    }

    fn next_command(&mut self, client: usize) -> LogCommand {
        if let Some(planned) = self.clients[client].plan.pop_front() {
            return planned.into();
        }
        match self.random_check_results() {
            Some(results) => LogCommand::Member(results),
            None => self.random_command(client).into(),
        }
    }

    fn any_node(&mut self) -> NodeId {
        let nodes: Vec<NodeId> = self.computers.keys().copied().collect();
        self.random.pick(&nodes)
    }

    fn other_node(&mut self, client: usize) -> NodeId {
        let known = self.clients[client].pending.as_ref().map(|pending| pending.target);
        let others: Vec<NodeId> = self.computers.keys().copied().filter(|node| Some(*node) != known).collect();
        if others.is_empty() { self.any_node() } else { self.random.pick(&others) }
    }

    fn send_operation(&mut self, client: usize, target: NodeId) {
        let (now, canary) = (self.now, self.canary);
        let this = &mut self.clients[client];
        this.try_number += 1;
        let try_number = this.try_number;
        let Some(pending) = &mut this.pending else { return };
        pending.try_number = try_number;
        pending.target = target;
        let what = match &pending.kind {
            OperationKind::Command(request, command) => {
                let request = request_with_age(*request, pending.first_sent_at, now, canary);
                ServiceEvent::Request { client, try_number, request, command: (**command).clone(), arrived_at: now }
            }
            OperationKind::Read => ServiceEvent::Read { client, try_number },
        };
        let service_id = self.computers.get(&target).map_or(0, |computer| computer.service_id());
        if service_id == 0 {
            let soon = self.now + self.random.between(30 * MS, 150 * MS);
            return self.schedule(soon, Event::Client { client, what: ClientEvent::Retry { try_number } });
        }
        let arrives = self.now + self.random.between(50 * US, 600 * US);
        self.schedule(arrives, Event::Service { node: target, service_id, what });
        self.schedule(self.now + RESPONSE_TIMEOUT, Event::Client { client, what: ClientEvent::Timeout { try_number } });
    }

    pub(crate) fn handle_client_response(
        &mut self,
        client: usize,
        try_number: u64,
        node: NodeId,
        response: &ClientResponse,
    ) {
        let Some(pending) = self.clients[client].pending.as_ref().filter(|pending| pending.try_number == try_number)
        else {
            return;
        };
        match response {
            ClientResponse::Applied(reply) => {
                let OperationKind::Command(request, command) = &pending.kind else { return };
                let (request, command, first_sent_at) = (*request, (**command).clone(), pending.first_sent_at);
                if reply.as_ref().is_err_and(|refusal| refusal.code == Win32Code::ERROR_TIMEOUT) {
                    // The cluster has forgotten the outcome. All commands of these clients are safe to repeat.
                    return self.start_command(client, command);
                }
                self.schedule_late_retry(client, request, first_sent_at, &command);
                self.observe_acknowledged(node, request, response);
                self.counts.answers += 1;
                self.clients[client].pending = None;
                self.handle_operator_response(client, &command, response);
                self.schedule_next_operation(client);
            }
            ClientResponse::Readable => {
                self.counts.reads += 1;
                self.clients[client].pending = None;
                self.schedule_next_operation(client);
            }
            ClientResponse::NotLeader(leader) => {
                let known = leader.filter(|leader| *leader != node && self.computers.contains_key(leader));
                match known {
                    Some(leader) => self.send_operation(client, leader),
                    None => self.retry_soon(client, try_number),
                }
            }
            ClientResponse::Retry => self.retry_soon(client, try_number),
        }
    }

    /// Resets the clients after a forced quorum: they abandon their pending requests and continue from `state`.
    pub(crate) fn reset_clients(&mut self, state: &State) {
        self.update_events(|event| {
            if let Event::Client { what: what @ ClientEvent::Late { .. }, .. } = event {
                *what = ClientEvent::Timeout { try_number: 0 };
            }
        });
        for client in 0..self.clients.len() {
            let this = &mut self.clients[client];
            let (path, name) = counter_of(this.number);
            this.written = match state.hive().value(&path, &name) {
                Some(Value::Qword(written)) => *written,
                _ => 0,
            };
            this.plan.clear();
            if this.pending.take().is_some() {
                self.schedule(self.now + RESPONSE_TIMEOUT, Event::Client { client, what: ClientEvent::Act });
            }
        }
    }

    fn schedule_late_retry(&mut self, client: usize, request: RequestId, first_sent_at: u64, command: &LogCommand) {
        if self.chaos && self.profile.late_retries && self.random.chance(LATE_PERCENT) {
            let at = self.now + self.random.between(100, LATE_DELAY_MS_MAX) * MS;
            let what = ClientEvent::Late { request, first_sent_at, command: Box::new(command.clone()) };
            self.schedule(at, Event::Client { client, what });
        }
    }

    /// Replays an old request. No client waits for the response.
    fn send_late_retry(&mut self, client: usize, request: RequestId, first_sent_at: u64, command: LogCommand) {
        let Some(node) = self.leader().filter(|_| self.chaos) else { return };
        let request = request_with_age(request, first_sent_at, self.now, self.canary);
        let service_id = self.computers[&node].service_id();
        let what = ServiceEvent::Request { client, try_number: 0, request, command, arrived_at: self.now };
        self.schedule(self.now + 100 * US, Event::Service { node, service_id, what });
    }

    fn retry_soon(&mut self, client: usize, try_number: u64) {
        let soon = self.now + self.random.between(20 * MS, 120 * MS);
        self.schedule(soon, Event::Client { client, what: ClientEvent::Retry { try_number } });
    }

    fn schedule_next_operation(&mut self, client: usize) {
        if !self.chaos && self.clients[client].plan.is_empty() {
            return;
        }
        let gap = self.random.between(5, self.profile.client_gap_ms) * MS;
        self.schedule(self.now + gap, Event::Client { client, what: ClientEvent::Act });
    }
}
