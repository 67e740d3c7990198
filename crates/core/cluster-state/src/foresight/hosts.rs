//! Simulated resource hosts that never fail: they do what is wanted of them, in the time that it took last.

use super::account::Account;
use crate::command::{DownCause, LogCommand, MemberCommand, ReportAges, ReportStatus, Reports, ResourceReport};
use crate::outcome::{Demand, Reply};
use crate::runtime::Timer;
use crate::state::State;
use imbl::OrdSet;
use model::{Attempt, ClusterTime, Epoch, GroupId, NodeId, Refusal, ReleaseCause, ResourceId, ResourceState};
use std::collections::{BTreeMap, BTreeSet};

/// How long to wait for what starts by itself after everything else has ended.
const PATIENCE_MS: u64 = 15 * 60_000;
/// A simulation with more entries has no end.
const ENTRIES_MAX: usize = 50_000;

/// What a host is about to report of a resource.
#[derive(Clone, Copy, PartialEq, Eq)]
struct Word {
    at: ClusterTime,
    node: NodeId,
    attempt: Attempt,
    status: ReportStatus,
}

#[derive(Clone)]
pub(super) struct Play {
    pub state: State,
    pub account: Account,
    now: ClusterTime,
    words: BTreeMap<ResourceId, Word>,
    /// The same, in the order in which they are said.
    order: BTreeSet<(ClusterTime, NodeId, ResourceId)>,
    /// Machines of which nothing is heard any more.
    silent: BTreeSet<NodeId>,
    /// What was due before the play began comes by itself: it is not waited for.
    expected: OrdSet<(ClusterTime, Timer)>,
    entries: usize,
}

/// What happens next.
#[derive(Clone, Copy)]
enum Next {
    Word(ClusterTime),
    Due(ClusterTime),
}

impl Next {
    fn at(self) -> ClusterTime {
        match self {
            Next::Word(at) | Next::Due(at) => at,
        }
    }
}

impl Play {
    pub fn new(state: &State) -> Play {
        let mut play = Play {
            state: state.clone(),
            account: Account::new(state),
            now: state.time,
            words: BTreeMap::new(),
            order: BTreeSet::new(),
            silent: BTreeSet::new(),
            expected: state.runtime.timers.clone(),
            entries: 0,
        };
        let resources = state.runtime.resources.iter();
        let under_way = resources.filter(|(_, it)| it.residue && it.state != ResourceState::Online);
        under_way.for_each(|(id, _)| play.listen(*id));
        play
    }

    pub fn now(&self) -> ClusterTime {
        self.now
    }

    pub fn apply(&mut self, command: impl Into<LogCommand>) -> Option<Result<Reply, Refusal>> {
        self.entries += 1;
        let entry = self.state.supposed(self.now, command.into());
        let index = self.state.index + 1;
        let outcome = self.state.apply(index, &entry);
        outcome.touched.iter().for_each(|id| self.listen(*id));
        self.account.look(&self.state, &outcome.touched, self.now);
        self.copy_machines();
        outcome.reply
    }

    /// They run meanwhile, so it does not matter how long that takes.
    fn copy_machines(&mut self) {
        for (node, resource, attempt) in self.state.copying() {
            if let Some(incarnation) = self.state.active_incarnation(node).filter(|_| !self.silent.contains(&node)) {
                let problem = String::new();
                self.apply(MemberCommand::MemoryCopied { node, incarnation, resource, attempt, problem });
            }
        }
    }

    /// Goes on until everything is at rest; `false` when it never is.
    pub fn settle(&mut self) -> bool {
        while self.entries < ENTRIES_MAX {
            match self.next() {
                Some(next) if !self.words.is_empty() || self.is_waiting() => self.happen(next),
                _ => return true,
            }
        }
        false
    }

    /// The machines fail now.
    pub fn lose(&mut self, nodes: &[NodeId], noticed_ms: u64) {
        self.silent.extend(nodes);
        let unsaid: Vec<ResourceId> =
            self.words.iter().filter(|(_, word)| nodes.contains(&word.node)).map(|(id, _)| *id).collect();
        unsaid.into_iter().for_each(|id| self.forget(id));
        for node in nodes {
            self.account.lose(&self.state, &self.state.groups_owned_by(*node), self.now);
        }
        self.advance(self.now.plus_ms(noticed_ms));
        let (cause, silent_ms) = (DownCause::LeaseExpired, u32::try_from(noticed_ms).unwrap_or(u32::MAX));
        for node in nodes {
            if let Some(incarnation) = self.state.active_incarnation(*node) {
                self.apply(MemberCommand::Down { node: *node, incarnation, cause, silent_ms });
            }
        }
    }

    /// The service moves its groups away, as far as it may, and ends with what is left.
    pub fn stop_service(&mut self, node: NodeId) {
        let Some(incarnation) = self.state.active_incarnation(node) else { return };
        self.apply(MemberCommand::Stopping { node, incarnation });
        self.settle();
        let left: BTreeSet<(GroupId, Epoch)> =
            self.state.wanted(node).iter().map(|wanted| (wanted.group, wanted.group_epoch)).collect();
        let (cause, groups) = (ReleaseCause::Stopped, left.into_iter().collect());
        self.apply(MemberCommand::Released { node, incarnation, cause, groups });
    }

    /// Time passes, with all that happens in it.
    fn advance(&mut self, to: ClusterTime) {
        while let Some(next) = self.next().filter(|next| next.at() <= to && self.entries < ENTRIES_MAX) {
            self.happen(next);
        }
        self.now = self.now.max(to);
    }

    fn next(&self) -> Option<Next> {
        let word = self.order.first().map(|(at, ..)| *at);
        match (word, self.state.next_due()) {
            // A report at the last moment is in time.
            (Some(at), due) if due.is_none_or(|due| at <= due) => Some(Next::Word(at)),
            (_, due) => due.map(Next::Due),
        }
    }

    fn happen(&mut self, next: Next) {
        self.now = self.now.max(next.at());
        match next {
            Next::Word(at) => self.speak(at),
            Next::Due(_) => drop(self.apply(LogCommand::Tick)),
        }
    }

    /// Something that the play has brought about begins by itself before long.
    fn is_waiting(&self) -> bool {
        let until = self.now.plus_ms(PATIENCE_MS);
        let soon = self.state.runtime.timers.iter().take_while(|(at, _)| *at <= until);
        soon.into_iter().any(|due| begins_something(due.1) && !self.expected.contains(due))
    }

    /// One host says all that it has to say at this moment.
    fn speak(&mut self, at: ClusterTime) {
        let Some(&(_, node, _)) = self.order.first() else { return };
        let of_host = self.order.iter().take_while(|(when, of, _)| (*when, *of) == (at, node));
        let speaking: Vec<ResourceId> = of_host.map(|(.., id)| *id).collect();
        let mut reports = Vec::with_capacity(speaking.len());
        for id in speaking {
            if let Some(word) = self.words.get(&id).copied() {
                reports.extend(self.report(id, word));
            }
            self.forget(id);
        }
        if let Some(incarnation) = self.state.active_incarnation(node) {
            self.apply(LogCommand::Reports(Reports { node, incarnation, reports }));
        }
    }

    fn report(&self, resource: ResourceId, word: Word) -> Option<ResourceReport> {
        let facts = self.state.resource_runtime(resource)?;
        Some(ResourceReport {
            resource,
            epoch: facts.epoch,
            attempt: word.attempt,
            sequence: facts.report_sequence + 1,
            status: word.status,
            code: 0,
            message: String::new(),
            ages: ReportAges::default(),
            file: None,
        })
    }

    /// What is wanted of a host for the resource may have changed.
    fn listen(&mut self, id: ResourceId) {
        let word = self.next_word(id);
        let same = |known: &Word| word.is_some_and(|word| Word { at: known.at, ..word } == *known);
        if self.words.get(&id).is_some_and(same) {
            return;
        }
        self.forget(id);
        if let Some(word) = word {
            self.words.insert(id, word);
            self.order.insert((word.at, word.node, id));
        }
    }

    fn forget(&mut self, id: ResourceId) {
        if let Some(word) = self.words.remove(&id) {
            self.order.remove(&(word.at, word.node, id));
        }
    }

    fn next_word(&mut self, id: ResourceId) -> Option<Word> {
        let (node, wanted) = self.state.wanted_for(id)?;
        let facts = self.state.resource_runtime(id)?;
        let (status, took_ms) = match (wanted.demand, facts.state) {
            (Demand::Run, ResourceState::OnlinePending) if self.state.continues(id, wanted.attempt, node) => {
                (ReportStatus::Online, Some(0))
            }
            (Demand::Stop, _) if self.state.is_copied(id) => (ReportStatus::HandedOver, Some(0)),
            (Demand::Run, ResourceState::OnlinePending) => (ReportStatus::Online, facts.pace.start_ms),
            (Demand::Run | Demand::Wait, _) => return None,
            (Demand::Stop, _) => (ReportStatus::Offline, facts.pace.stop_ms),
            (Demand::Terminate, _) => (ReportStatus::Gone, Some(0)),
        };
        if self.silent.contains(&node) {
            return None;
        }
        if took_ms.is_none() {
            self.account.cannot_time(wanted.group);
        }
        let at = facts.pace.pending_since.plus_ms(took_ms.unwrap_or(0).into());
        // It has succeeded the last time, so it is in time now.
        let at = facts.pending_until.map_or(at, |until| at.min(until)).max(self.now);
        Some(Word { at, node, attempt: wanted.attempt, status })
    }
}

/// Whether groups or resources start when it is due, or may.
fn begins_something(timer: Timer) -> bool {
    match timer {
        Timer::Recovery(_)
        | Timer::ProviderWait(_)
        | Timer::SetReady(_)
        | Timer::PreferredWait
        | Timer::StartLevel
        | Timer::StartDelay(_)
        | Timer::Remains(_) => true,
        Timer::Pending(_) | Timer::LeaseLength | Timer::OwnLease(_) | Timer::Quarantine(_) | Timer::LocalHour => false,
    }
}
