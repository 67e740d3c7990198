//! Applying one entry: the frame that every handler works in.

use crate::command::{Command, Entry, LogCommand};
use crate::committed_batch::CommittedBatch;
use crate::outcome::{EVENTS_MAX, Event, Level, Notification, Outcome, Reply, Subject};
use crate::runtime::Phase;
use crate::state::State;
use model::security::access::Rights;
use model::security::sid::{Account, Sid};
use model::{
    GroupId, LocalTime, Message, NodeId, Reason, Refusal, Refused, RequestId, Requester, ResourceId, Version,
    Win32Code, message,
};
use std::collections::BTreeSet;

/// One entry while it is being applied. Handlers check first and change afterwards: a refusal has changed nothing.
pub struct Apply<'a> {
    pub state: &'a mut State,
    /// Why a client asked for it, and who: every event of the entry carries it.
    pub(crate) reason: Option<Reason>,
    pub(crate) requester: Option<Requester>,
    pub(crate) request: Option<RequestId>,
    notifications: Vec<Notification>,
    touched: BTreeSet<ResourceId>,
    /// Groups to be reconciled before the entry is done.
    pub(crate) dirty: BTreeSet<GroupId>,
    /// What may have stood against queued moves has changed: they are tried again.
    pub(crate) obstacles_changed: bool,
    /// Nodes whose drain may be over.
    pub(crate) drains: BTreeSet<NodeId>,
    /// Registry commands that were done together.
    pub(crate) batch: Option<CommittedBatch>,
    /// Resources that run with what was there before their properties were changed.
    pub(crate) to_restart: BTreeSet<ResourceId>,
    /// How many events may still be recorded, and how many were not.
    pub(crate) events_left: usize,
    pub(crate) events_dropped: usize,
}

impl State {
    /// Applies the entry at `index` of the log. The only way in which a state changes.
    pub fn apply(&mut self, index: u64, entry: &Entry) -> Outcome {
        debug_assert!(index > self.index, "entry {index} applied after {}", self.index);
        self.index = index;
        self.time = self.time.max(entry.time);
        // A clock that was wrong is forgotten with the leader that had it. Programs of the first level keep the latest time forever.
        let follows_leader = self.config.cluster.version >= Version::SECOND;
        self.wall = if follows_leader { entry.wall } else { self.wall.max(entry.wall) };
        self.runtime.local = LocalTime { wall: entry.wall, zone_offset_s: entry.zone_offset_s };
        if let Some(result) = self.cached_reply(entry) {
            return Outcome { reply: Some(result.map_err(Refusal::from)), ..Outcome::default() };
        }
        let mut apply = Apply::new(self);
        (apply.reason, apply.requester) = (entry.reason.clone(), entry.requester.clone());
        apply.request = entry.request;
        let result = apply.handle(&entry.command);
        let reply = result.map(|result| result.map_err(|refusal| apply.state.with_suggestion(refusal, &entry.command)));
        apply.reconcile_dirty();
        apply.finish_deletions();
        // A deleted group, or what it took, may be what another one waits for.
        apply.reconcile_dirty();
        let Apply { notifications, touched, batch, .. } = apply;
        if let (Some(request), Some(result)) = (entry.request, &reply) {
            let cached =
                result.clone().map_err(|refused| Refused { message: self.stored_message(refused.message), ..refused });
            self.cache_reply(request, cached);
        }
        let reply = reply.map(|result| result.map_err(Refusal::from));
        Outcome { reply, notifications, batch, touched: touched.into_iter().collect() }
    }
}

impl State {
    /// As this functional level keeps what is said: programs of the first one know words alone.
    pub(crate) fn stored_message(&self, message: Message) -> Message {
        if self.version() < Version::SECOND { message.to_plain_text() } else { message }
    }
}

impl<'a> Apply<'a> {
    pub(crate) fn new(state: &'a mut State) -> Apply<'a> {
        Apply {
            state,
            reason: None,
            requester: None,
            request: None,
            notifications: Vec::new(),
            touched: BTreeSet::new(),
            dirty: BTreeSet::new(),
            obstacles_changed: false,
            drains: BTreeSet::new(),
            batch: None,
            to_restart: BTreeSet::new(),
            events_left: usize::MAX,
            events_dropped: 0,
        }
    }

    /// Everything is as it was in `state`, and nothing was handled yet.
    pub(crate) fn roll_back(&mut self, state: State) {
        *self.state = state;
        self.notifications.clear();
        self.touched.clear();
        self.dirty.clear();
        self.obstacles_changed = false;
        self.drains.clear();
        self.batch = None;
        self.to_restart.clear();
        (self.events_left, self.events_dropped) = (usize::MAX, 0);
    }
}

impl Apply<'_> {
    fn handle(&mut self, command: &LogCommand) -> Option<Result<Reply, Refused>> {
        if let Some(result) = self.check_not_destroyed(command) {
            return Some(result);
        }
        if let Err(refused) = self.check_token() {
            return Some(Err(refused));
        }
        match command {
            LogCommand::Form(form) => Some(self.apply_form(form)),
            LogCommand::Client(command) => Some(self.apply_with_history(command)),
            LogCommand::Planned { next_event, command } => Some(self.apply_planned(*next_event, command)),
            LogCommand::Member(command) => Some(self.apply_member(command)),
            LogCommand::Vault(command) => Some(self.apply_vault(command)),
            LogCommand::Reports(reports) => {
                self.apply_reports(reports);
                None
            }
            LogCommand::Tick => {
                self.apply_tick();
                None
            }
        }
    }

    /// Refuses ERROR_ACCESS_DENIED for a token that was revoked while its request was on the way (policies 20.5). Users of a node are left to its
    /// service, which alone knows their groups.
    fn check_token(&self) -> Result<(), Refused> {
        let requester = self.requester.as_ref().filter(|_| self.state.version() >= Version::THIRD);
        let account = requester.and_then(|requester| requester.account.parse::<Sid>().ok()?.account());
        let Some(key @ Account::Key(_)) = account else { return Ok(()) };
        let list = self.state.config.cluster.access.as_deref();
        match list.is_some_and(|list| list.rights_of_key(key).contains(Rights::CHANGE)) {
            true => Ok(()),
            false => {
                Err(Refused::new(Win32Code::ERROR_ACCESS_DENIED, message!(TokenIsRevoked)).next("quorate access list"))
            }
        }
    }

    /// Refuses ERROR_REVISION_MISMATCH when something has happened since the plan was made.
    fn apply_planned(&mut self, next_event: u64, command: &Command) -> Result<Reply, Refused> {
        if self.state.next_event != next_event {
            let refused = Refused::new(Win32Code::ERROR_REVISION_MISMATCH, message!(SomethingHappenedSince));
            return Err(refused.next("quorate events"));
        }
        self.apply_with_history(command)
    }

    pub(crate) fn apply_client_command(&mut self, command: &Command) -> Result<Reply, Refused> {
        match command {
            Command::Registry(command) => self.apply_registry(command),
            Command::Cluster(command) => self.apply_cluster(command),
            Command::Node(command) => self.apply_node(command),
            Command::Group(command) => self.apply_group(command),
            Command::Resource(command) => self.apply_resource(command),
            Command::ResourceType(command) => self.apply_resource_type(command),
            Command::GroupSet(command) => self.apply_group_set(command),
            Command::Affinity(command) => self.apply_affinity(command),
            Command::FaultDomain(command) => self.apply_fault_domain(command),
            Command::Network(command) => self.apply_network(command),
            Command::Transaction(transaction) => self.apply_transaction(transaction),
        }
    }

    /// Leaves a cause: what happened, by which rule, and which candidates were refused and why.
    pub(crate) fn record(
        &mut self,
        level: Level,
        subject: Subject,
        rule: &str,
        text: Message,
        refused: Vec<(NodeId, Message)>,
    ) {
        self.record_with_phases(level, subject, rule, text, refused, Vec::new());
    }

    /// As [`Apply::record`], with the phases that led there.
    pub(crate) fn record_with_phases(
        &mut self,
        level: Level,
        subject: Subject,
        rule: &str,
        text: Message,
        refused: Vec<(NodeId, Message)>,
        phases: Vec<(Phase, u32)>,
    ) {
        let Some(left) = self.events_left.checked_sub(1) else {
            self.events_dropped += 1;
            return;
        };
        self.events_left = left;
        let sequence = self.state.next_event;
        self.state.next_event += 1;
        let (wall, rule) = (self.state.wall, rule.into());
        let (reason, requester) = (self.reason.clone(), self.requester.clone());
        let text = self.state.stored_message(text);
        let refused = refused.into_iter().map(|(node, reason)| (node, self.state.stored_message(reason))).collect();
        let event = Event { sequence, wall, level, subject, rule, text, refused, phases, reason, requester };
        self.state.events.push_back(event);
        if self.state.events.len() > EVENTS_MAX {
            self.state.events.pop_front();
        }
    }

    pub(crate) fn notify(&mut self, notification: Notification) {
        self.notifications.push(notification);
    }

    /// What the resource's node has to do may have changed.
    pub(crate) fn touch(&mut self, resource: ResourceId) {
        self.touched.insert(resource);
    }
}
