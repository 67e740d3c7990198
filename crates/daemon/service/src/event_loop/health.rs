//! What the event loop remembers beside the core, and looks at with each tick: the end of its resource host (`host_end`), its own
//! (`stopping`), whether it may lead (`leadership`), and what it is to the cluster (`standing`).

use crate::event_loop::drain::ShutdownDrain;
use crate::event_loop::shutdown::LEADERLESS_TIMEOUT_MS;
use crate::event_loop::{EventLoop, ExitReason};
use membership::input::MembersView;
use model::{BootTime, NodeId, Released};
use node::leader::health::LeaderHealth;
use node::{EndCause, Input, Now};
use std::collections::VecDeque;

/// Empty at the beginning.
#[derive(Default)]
pub struct HealthState {
    pub(crate) stopping_since: Option<BootTime>,
    pub(crate) drain: Option<ShutdownDrain>,
    /// The service stops because the whole cluster does.
    pub(crate) cluster_exit: Option<ExitReason>,
    /// Of this node's host, and when it was proposed last.
    pub(crate) release: Option<(Released, BootTime)>,
    /// A host that let go for good has ended.
    pub(crate) host_exited_at: Option<BootTime>,
    pub(crate) host_crashes: VecDeque<BootTime>,
    /// Every other node, at least once.
    pub(crate) has_dialed_all: bool,
    /// Another node said first that this one was evicted.
    pub(crate) eviction_reported_at: Option<BootTime>,
    /// Batches at the disk, and since when.
    pub(crate) unwritten: VecDeque<(u64, BootTime)>,
    pub(crate) fitness: LeaderHealth,
    pub(crate) lease_ms: u64,
    pub(crate) delay_ms: u64,
    pub(crate) logged: LoggedStatus,
}

/// What was last written to the service's log.
#[derive(Default)]
pub(crate) struct LoggedStatus {
    pub(crate) member: bool,
    pub(crate) leader: Option<NodeId>,
    pub(crate) non_member_since: Option<BootTime>,
    pub(crate) behind: Vec<NodeId>,
}

impl EventLoop {
    pub(crate) fn track_persisted(&mut self, input: &Input) {
        if let Input::Persisted(number) = input {
            let unwritten = &mut self.loop_state.health.unwritten;
            while unwritten.front().is_some_and(|(oldest, _)| oldest <= number) {
                unwritten.pop_front();
            }
        }
    }

    pub(crate) fn track_batch(&mut self, number: u64) {
        self.loop_state.health.unwritten.push_back((number, crate::system::clock::boot_time()));
    }

    /// Everything that was given to the disk is on it.
    pub(crate) fn is_log_flushed(&self) -> bool {
        self.loop_state.health.unwritten.is_empty()
    }

    pub(crate) fn update_timing(&mut self, members: &MembersView) {
        self.loop_state.health.lease_ms = members.lease_ms;
        self.loop_state.health.delay_ms = members.delay_ms;
    }

    pub(crate) fn run_tick_checks(&mut self, now: Now) {
        self.resend_release(now);
        self.check_leader_fitness(now);
        self.log_membership(now.boot);
        self.check_eviction(now.boot);
        let gone = self.loop_state.health.host_exited_at;
        if gone.is_some_and(|since| now.boot.since_ns(since) / 1_000_000 > LEADERLESS_TIMEOUT_MS) && !self.is_stopping()
        {
            tracing::error!("the resource host has let go for good, and the cluster did not take note in time");
            self.loop_state.exit_reason = Some(ExitReason::IncarnationEnded(EndCause::HostFinished));
        }
    }
}
