//! What the event loop remembers beside the core, and looks at with each tick: the end of its resource host (`host_end`), its own
//! (`stopping`), whether it may lead (`leadership`), and what it is to the cluster (`standing`).

use crate::event_loop::{Ended, EventLoop};
use crate::leave::Leaving;
use crate::stopping::ALONE_LIMIT_MS;
use membership::input::MembersView;
use model::{BootTime, NodeId, Released};
use node::fitness::Fitness;
use node::{EndCause, Input, Now};
use std::collections::VecDeque;

/// Empty at the beginning.
#[derive(Default)]
pub struct Watch {
    pub(crate) stopping_since: Option<BootTime>,
    pub(crate) leaving: Option<Leaving>,
    /// The service stops because the whole cluster does.
    pub(crate) ends_with_cluster: Option<Ended>,
    /// Of this node's host, and when it was proposed last.
    pub(crate) last_word: Option<(Released, BootTime)>,
    /// A host that let go for good has ended.
    pub(crate) host_gone_since: Option<BootTime>,
    pub(crate) host_deaths: VecDeque<BootTime>,
    /// Every other node, at least once.
    pub(crate) has_called: bool,
    /// Another node said first that this one was evicted.
    pub(crate) called_evicted: Option<BootTime>,
    /// Batches at the disk, and since when.
    pub(crate) unwritten: VecDeque<(u64, BootTime)>,
    pub(crate) fitness: Fitness,
    pub(crate) lease_ms: u64,
    pub(crate) delay_ms: u64,
    pub(crate) said: Said,
}

/// What was last written to the service's log.
#[derive(Default)]
pub(crate) struct Said {
    pub(crate) member: bool,
    pub(crate) leader: Option<NodeId>,
    pub(crate) outside: Option<BootTime>,
    pub(crate) behind: Vec<NodeId>,
}

impl EventLoop {
    pub(crate) fn watch_input(&mut self, input: &Input) {
        if let Input::Persisted(number) = input {
            let unwritten = &mut self.memory.watch.unwritten;
            while unwritten.front().is_some_and(|(oldest, _)| oldest <= number) {
                unwritten.pop_front();
            }
        }
    }

    pub(crate) fn watch_batch(&mut self, number: u64) {
        self.memory.watch.unwritten.push_back((number, crate::clock::boot_time()));
    }

    /// Everything that was given to the disk is on it.
    pub(crate) fn is_written(&self) -> bool {
        self.memory.watch.unwritten.is_empty()
    }

    pub(crate) fn watch_members(&mut self, members: &MembersView) {
        self.memory.watch.lease_ms = members.lease_ms;
        self.memory.watch.delay_ms = members.delay_ms;
    }

    pub(crate) fn watch_tick(&mut self, now: Now) {
        self.repeat_last_word(now);
        self.watch_fitness(now);
        self.tell_standing(now.boot);
        self.watch_eviction(now.boot);
        let gone = self.memory.watch.host_gone_since;
        if gone.is_some_and(|since| now.boot.since_ns(since) / 1_000_000 > ALONE_LIMIT_MS) && !self.is_stopping() {
            tracing::error!("the resource host has let go for good, and the cluster did not take note in time");
            self.memory.ended = Some(Ended::Incarnation(EndCause::HostFinished));
        }
    }
}
