//! What would happen. The state machine is pure, so steps are tried on a clone of the state, and the resource hosts are played here until
//! everything is at rest: every start succeeds and every stop ends, in the time that it took last.
//!
//! Nothing of this is replicated and no decision follows from it, so it may change at any time.
//!
//! [`hosts`] plays, [`account`] tells what has changed by it, [`losses`] tries the loss of each one node.

mod account;
mod fingerprint;
mod hosts;
mod losses;

pub use account::{Effect, GroupChange, ResourceChange};
pub use losses::Loss;

use crate::command::{Command, Entry, LogCommand, MemberCommand};
use crate::outcome::{Event, Reply};
use crate::state::State;
use hosts::Play;
use model::{ClusterTime, LocalTime, NodeId, Refusal, Refused, WallTime, Win32Code, say};

/// Something that is supposed to be done. Nodes are named by name or id.
#[derive(Clone, PartialEq, Debug)]
pub enum Step {
    Asked(Command),
    Evict(String),
    /// These machines fail in the same moment, of which the others can be certain so long afterwards.
    Loss {
        nodes: Vec<String>,
        noticed_ms: u64,
    },
    /// The service of the node is stopped in order.
    Stop(String),
}

/// What some steps would bring about.
#[derive(Clone, PartialEq, Debug)]
pub struct Foresight {
    /// To the last step.
    pub reply: Reply,
    /// In the order in which they begin.
    pub groups: Vec<GroupChange>,
    /// What would be recorded, oldest first.
    pub events: Vec<Event>,
    /// Until everything is at rest; `None` when it is not known how long a resource takes.
    pub duration_ms: Option<u64>,
    pub is_at_rest: bool,
    /// The same for everything that would happen in the same way, however long it takes.
    pub fingerprint: u64,
    /// How it all would be.
    pub state: State,
}

impl State {
    /// What the steps would bring about, one after the other, if nothing else happened. `wall`: the time of day at which that is asked.
    /// Refused as the first step is that would be.
    pub fn foresee(&self, steps: &[Step], wall: WallTime) -> Result<Foresight, Refusal> {
        let now = self.as_of(wall);
        let mut play = Play::new(&now);
        let (mut reply, mut is_at_rest) = (Reply::Done, true);
        for step in steps {
            reply = play.step(step)?;
            is_at_rest = play.settle();
        }
        let events = play.state.events_after(now.next_event - 1, usize::MAX);
        let groups = play.account.groups(&play.state, &events);
        Ok(Foresight {
            reply,
            fingerprint: fingerprint::of(&groups, &events),
            duration_ms: play.account.is_timed().then(|| play.now().since_ms(now.time)),
            groups,
            events,
            is_at_rest,
            state: play.state,
        })
    }

    /// The state with its clocks at this time of day. What has become due since the latest entry would have been decided, so time goes no
    /// further than that.
    pub fn as_of(&self, wall: WallTime) -> State {
        let passed = self.time.plus_ms(wall.0.saturating_sub(self.wall.0));
        let time = self.next_due().map_or(passed, |due| passed.min(due)).max(self.time);
        let wall = WallTime(self.wall.0 + time.since_ms(self.time));
        let mut state = self.clone();
        (state.time, state.wall) = (time, wall);
        state.runtime.local = LocalTime { wall, ..self.runtime.local };
        state
    }

    /// An entry that is not in the log.
    pub(crate) fn supposed(&self, time: ClusterTime, command: LogCommand) -> Entry {
        Entry {
            time,
            wall: WallTime(self.wall.0 + time.since_ms(self.time)),
            zone_offset_s: self.runtime.local.zone_offset_s,
            request: None,
            asked_ms_ago: 0,
            reason: None,
            requester: None,
            command,
        }
    }
}

impl Play {
    fn step(&mut self, step: &Step) -> Result<Reply, Refusal> {
        match step {
            Step::Asked(command) => self.asked(LogCommand::Asked(command.clone())),
            Step::Evict(node) => self.asked(MemberCommand::Evict { node: node.clone() }.into()),
            Step::Loss { nodes, noticed_ms } => {
                let nodes: Result<Vec<NodeId>, Refused> = nodes.iter().map(|node| self.active_node(node)).collect();
                self.lose(&nodes?, *noticed_ms);
                Ok(Reply::Done)
            }
            Step::Stop(node) => {
                let node = self.active_node(node)?;
                self.stop_service(node);
                Ok(Reply::Done)
            }
        }
    }

    fn asked(&mut self, command: LogCommand) -> Result<Reply, Refusal> {
        self.state.check_has_form(&command)?;
        self.apply(command).unwrap_or(Ok(Reply::Done))
    }

    /// Refuses ERROR_CLUSTER_NODE_DOWN for one that has nothing to lose.
    fn active_node(&self, name: &str) -> Result<NodeId, Refused> {
        let node = self.state.resolve_node(name)?;
        if self.state.active_incarnation(node).is_some() {
            return Ok(node);
        }
        let message = say!(NodeIsDown { node: self.state.config.node(node).name });
        Err(Refused::new(Win32Code::ERROR_CLUSTER_NODE_DOWN, message).next("quorate node list"))
    }
}
