//! Clients: they ask any node, go on to another one when they get no answer, and keep the id of a request until they know its
//! outcome.

use crate::administrator::counter_of;
use crate::canary::Canary;
use crate::clock::{MS, US};
use crate::event::{ClientEvent, Event, ServiceEvent};
use crate::world::World;
use cluster_state::State;
use cluster_state::command::{Command, LogCommand};
use model::{NodeId, Request, RequestId, Value, Win32Code};
use node::Answer;
use std::collections::VecDeque;

/// Without an answer for so long a client asks another node.
const PATIENCE: u64 = 1_500 * MS;
/// Of the requests, where late ones are wanted.
const LATE_PERCENT: u64 = 20;
const LATEST_MS: u64 = 10_000;

pub(crate) struct Client {
    pub number: u32,
    /// Counts what it has written to its own value.
    pub written: u64,
    /// What it will ask next.
    pub plan: VecDeque<Command>,
    doing: Option<Doing>,
    asking: u64,
}

struct Doing {
    what: What,
    asking: u64,
    first_asked: u64,
    target: NodeId,
}

enum What {
    Command(RequestId, Box<LogCommand>),
    Read,
}

/// The cluster's clock may be faster than that of who measures: here by a tenth, so he adds more than that.
pub(crate) fn ms_ago(then: u64, now: u64) -> u64 {
    (now - then).div_ceil(MS) * 5 / 4
}

/// Who asks again says since when.
fn asked_again(id: RequestId, first_asked: u64, now: u64, canary: Canary) -> Request {
    let asked_ms_ago = if canary == Canary::RetryAsNew { 0 } else { ms_ago(first_asked, now) };
    Request { asked_ms_ago, ..id.into() }
}

impl Client {
    pub(crate) fn new(number: u32) -> Client {
        Client { number, written: 0, plan: VecDeque::new(), doing: None, asking: 0 }
    }

    pub(crate) fn idle(&self) -> bool {
        self.doing.is_none()
    }
}

impl World {
    pub(crate) fn handle_client(&mut self, client: usize, what: ClientEvent) {
        let asking = self.clients[client].doing.as_ref().map(|doing| doing.asking);
        match what {
            ClientEvent::Act if asking.is_none() => self.begin_operation(client),
            ClientEvent::Act => {}
            ClientEvent::Late { request, first_asked, command } => {
                self.ask_late(client, request, first_asked, *command)
            }
            ClientEvent::Timeout { asking: of } | ClientEvent::Retry { asking: of } => {
                if asking == Some(of) {
                    let target = self.other_node(client);
                    self.ask(client, target);
                }
            }
        }
    }

    fn begin_operation(&mut self, client: usize) {
        let read = self.clients[client].plan.is_empty() && self.random.chance(30);
        let what = if read {
            What::Read
        } else {
            let command = self.next_command(client);
            What::Command(RequestId(self.random.guid_number()), Box::new(command))
        };
        let target = self.any_node();
        self.clients[client].doing = Some(Doing { what, asking: 0, first_asked: self.now, target });
        self.ask(client, target);
    }

    /// A request with an id of its own, whose outcome is awaited like that of any other.
    pub(crate) fn begin_command(&mut self, client: usize, command: LogCommand) {
        let what = What::Command(RequestId(self.random.guid_number()), Box::new(command));
        let target = self.any_node();
        self.clients[client].doing = Some(Doing { what, asking: 0, first_asked: self.now, target });
        self.ask(client, target);
    }

    fn next_command(&mut self, client: usize) -> LogCommand {
        let planned = self.clients[client].plan.pop_front();
        planned.unwrap_or_else(|| self.draw_command(client)).into()
    }

    fn any_node(&mut self) -> NodeId {
        let nodes: Vec<NodeId> = self.computers.keys().copied().collect();
        self.random.pick(&nodes)
    }

    fn other_node(&mut self, client: usize) -> NodeId {
        let known = self.clients[client].doing.as_ref().map(|doing| doing.target);
        let others: Vec<NodeId> = self.computers.keys().copied().filter(|node| Some(*node) != known).collect();
        if others.is_empty() { self.any_node() } else { self.random.pick(&others) }
    }

    fn ask(&mut self, client: usize, target: NodeId) {
        let (now, canary) = (self.now, self.canary);
        let this = &mut self.clients[client];
        this.asking += 1;
        let asking = this.asking;
        let Some(doing) = &mut this.doing else { return };
        doing.asking = asking;
        doing.target = target;
        let what = match &doing.what {
            What::Command(request, command) => {
                let request = asked_again(*request, doing.first_asked, now, canary);
                ServiceEvent::Request { client, asking, request, command: (**command).clone(), arrives: now }
            }
            What::Read => ServiceEvent::Read { client, asking },
        };
        let life = self.computers.get(&target).map_or(0, |computer| computer.life());
        if life == 0 {
            let soon = self.now + self.random.between(30 * MS, 150 * MS);
            return self.push(soon, Event::Client { client, what: ClientEvent::Retry { asking } });
        }
        let arrives = self.now + self.random.between(50 * US, 600 * US);
        self.push(arrives, Event::Service { node: target, life, what });
        self.push(self.now + PATIENCE, Event::Client { client, what: ClientEvent::Timeout { asking } });
    }

    pub(crate) fn client_answered(&mut self, client: usize, asking: u64, node: NodeId, answer: &Answer) {
        let Some(doing) = self.clients[client].doing.as_ref().filter(|doing| doing.asking == asking) else { return };
        match answer {
            Answer::Applied(reply) => {
                let What::Command(request, command) = &doing.what else { return };
                let (request, command, first_asked) = (*request, (**command).clone(), doing.first_asked);
                if reply.as_ref().is_err_and(|refusal| refusal.code == Win32Code::ERROR_TIMEOUT) {
                    // Whether it was done is forgotten: all that clients here ask for may be asked for twice.
                    return self.begin_command(client, command);
                }
                self.plan_late(client, request, first_asked, &command);
                self.note_acknowledged(node, request, answer);
                self.counts.answers += 1;
                self.clients[client].doing = None;
                self.command_answered(client, &command, answer);
                self.plan_next(client);
            }
            Answer::Readable => {
                self.counts.reads += 1;
                self.clients[client].doing = None;
                self.plan_next(client);
            }
            Answer::NotLeader(leader) => {
                let known = leader.filter(|leader| *leader != node && self.computers.contains_key(leader));
                match known {
                    Some(leader) => self.ask(client, leader),
                    None => self.retry_soon(client, asking),
                }
            }
            Answer::Retry => self.retry_soon(client, asking),
        }
    }

    /// Of the cluster that was asked nothing is left but this state: who waits for an answer gives up, and goes on from there.
    pub(crate) fn forget_requests(&mut self, state: &State) {
        self.move_events(|event| {
            if let Event::Client { what: what @ ClientEvent::Late { .. }, .. } = event {
                *what = ClientEvent::Timeout { asking: 0 };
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
            if this.doing.take().is_some() {
                self.push(self.now + PATIENCE, Event::Client { client, what: ClientEvent::Act });
            }
        }
    }

    fn plan_late(&mut self, client: usize, request: RequestId, first_asked: u64, command: &LogCommand) {
        if self.chaos && self.profile.late_retries && self.random.chance(LATE_PERCENT) {
            let at = self.now + self.random.between(100, LATEST_MS) * MS;
            let what = ClientEvent::Late { request, first_asked, command: Box::new(command.clone()) };
            self.push(at, Event::Client { client, what });
        }
    }

    /// Nobody waits for the answer.
    fn ask_late(&mut self, client: usize, request: RequestId, first_asked: u64, command: LogCommand) {
        let Some(node) = self.leader().filter(|_| self.chaos) else { return };
        let request = asked_again(request, first_asked, self.now, self.canary);
        let life = self.computers[&node].life();
        let what = ServiceEvent::Request { client, asking: 0, request, command, arrives: self.now };
        self.push(self.now + 100 * US, Event::Service { node, life, what });
    }

    fn retry_soon(&mut self, client: usize, asking: u64) {
        let soon = self.now + self.random.between(20 * MS, 120 * MS);
        self.push(soon, Event::Client { client, what: ClientEvent::Retry { asking } });
    }

    fn plan_next(&mut self, client: usize) {
        if !self.chaos && self.clients[client].plan.is_empty() {
            return;
        }
        let gap = self.random.between(5, self.profile.client_gap_ms) * MS;
        self.push(self.now + gap, Event::Client { client, what: ClientEvent::Act });
    }
}
