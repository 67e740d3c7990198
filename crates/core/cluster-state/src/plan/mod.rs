//! What would happen. The state machine is pure, so steps are tried on a clone of the state, and the resource hosts are played here until
//! everything is at rest: every start succeeds and every stop ends, in the time that it took last.
//!
//! Nothing of this is replicated and no decision follows from it, so it may change at any time.
//!
//! [`hosts`] plays, [`account`] tells what has changed by it, [`losses`] tries the loss of each one node.

mod changes;
mod fingerprint;
mod node_loss;
mod simulation;

pub use changes::{Effect, GroupChange, ResourceChange};
pub use node_loss::NodeLoss;

use crate::command::{Command, Entry, LogCommand, MemberCommand};
use crate::outcome::{Event, Reply};
use crate::state::State;
use model::{ClusterTime, LocalTime, NodeId, Refusal, Refused, WallTime, Win32Code, message};
use simulation::Simulation;

/// Something that is supposed to be done. Nodes are named by name or id.
#[derive(Clone, PartialEq, Debug)]
pub enum PlanStep {
    Client(Command),
    Evict(String),
    /// These machines fail in the same moment, of which the others can be certain so long afterwards.
    NodeLoss {
        nodes: Vec<String>,
        noticed_ms: u64,
    },
    /// The service of the node is stopped in order.
    Stop(String),
}

/// What some steps would bring about.
#[derive(Clone, PartialEq, Debug)]
pub struct DryRun {
    /// To the last step.
    pub reply: Reply,
    /// In the order in which they begin.
    pub groups: Vec<GroupChange>,
    /// What would be recorded, oldest first.
    pub events: Vec<Event>,
    /// Until everything is at rest; `None` when it is not known how long a resource takes.
    pub duration_ms: Option<u64>,
    pub is_stable: bool,
    /// The same for everything that would happen in the same way, however long it takes.
    pub fingerprint: u64,
    /// How it all would be.
    pub state: State,
}

impl State {
    /// What the steps would bring about, one after the other, if nothing else happened. `wall`: the time of day at which that is asked.
    /// Refused as the first step is that would be.
    pub fn dry_run(&self, steps: &[PlanStep], wall: WallTime) -> Result<DryRun, Refusal> {
        let now = self.as_of(wall);
        let mut simulation = Simulation::new(&now);
        let (mut reply, mut is_stable) = (Reply::Done, true);
        for step in steps {
            reply = simulation.step(step)?;
            is_stable = simulation.settle();
        }
        let events = simulation.state.events_after(now.next_event - 1, usize::MAX);
        let groups = simulation.changes.groups(&simulation.state, &events);
        Ok(DryRun {
            reply,
            fingerprint: fingerprint::of(&groups, &events),
            duration_ms: simulation.changes.is_timed().then(|| simulation.now().since_ms(now.time)),
            groups,
            events,
            is_stable,
            state: simulation.state,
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
    pub(crate) fn hypothetical_entry(&self, time: ClusterTime, command: LogCommand) -> Entry {
        Entry {
            time,
            wall: WallTime(self.wall.0 + time.since_ms(self.time)),
            zone_offset_s: self.runtime.local.zone_offset_s,
            request: None,
            request_age_ms: 0,
            reason: None,
            requester: None,
            command,
        }
    }
}

impl Simulation {
    fn step(&mut self, step: &PlanStep) -> Result<Reply, Refusal> {
        match step {
            PlanStep::Client(command) => self.request(LogCommand::Client(command.clone())),
            PlanStep::Evict(node) => self.request(MemberCommand::Evict { node: node.clone() }.into()),
            PlanStep::NodeLoss { nodes, noticed_ms } => {
                let nodes: Result<Vec<NodeId>, Refused> = nodes.iter().map(|node| self.active_node(node)).collect();
                self.fail_nodes(&nodes?, *noticed_ms);
                Ok(Reply::Done)
            }
            PlanStep::Stop(node) => {
                let node = self.active_node(node)?;
                self.stop_service(node);
                Ok(Reply::Done)
            }
        }
    }

    fn request(&mut self, command: LogCommand) -> Result<Reply, Refusal> {
        self.state.check_command_supported(&command)?;
        self.apply(command).unwrap_or(Ok(Reply::Done))
    }

    /// Refuses ERROR_CLUSTER_NODE_DOWN for one that has nothing to lose.
    fn active_node(&self, name: &str) -> Result<NodeId, Refused> {
        let node = self.state.resolve_node(name)?;
        if self.state.active_incarnation(node).is_some() {
            return Ok(node);
        }
        let message = message!(NodeIsDown { node: self.state.config.node(node).name });
        Err(Refused::new(Win32Code::ERROR_CLUSTER_NODE_DOWN, message).next("quorate node list"))
    }
}
