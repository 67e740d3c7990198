//! Health state that the event loop keeps next to the core, and the checks that run on each tick: fitness to lead
//! (`leader_transfer`) and membership (`membership_status`).

use crate::event_loop::EventLoop;
use crate::runtime::hang_recovery::HangRecovery;
use crate::runtime::log_writer::spawn_thread;
use membership::input::MembersView;
use model::{BootTime, NodeId};
use node::leader::health::LeaderHealth;
use node::{Input, Now};
use std::collections::VecDeque;

const COLLECTION_INTERVAL_MS: u64 = 1_000;
const SIGN_OF_LIFE_INTERVAL_MS: u64 = 5_000;

/// Health state of this service. Starts empty.
#[derive(Default)]
pub struct HealthState {
    pub(crate) host_crashes: VecDeque<BootTime>,
    /// A connection to every other node has been attempted at least once.
    pub(crate) has_dialed_all: bool,
    /// Time at which another node first reported that this one was evicted.
    pub(crate) eviction_reported_at: Option<BootTime>,
    /// Batches that are not durable yet, with the time they were queued.
    pub(crate) unwritten: VecDeque<(u64, BootTime)>,
    pub(crate) fitness: LeaderHealth,
    pub(crate) lease_ms: u64,
    pub(crate) delay_ms: u64,
    pub(crate) logged: LoggedStatus,
    next_collection: BootTime,
    hang_recovery: Option<HangRecovery>,
    next_sign_of_life: BootTime,
}

/// Status that was last written to the service's log.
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

    /// Returns whether every queued batch is durable.
    pub(crate) fn is_log_flushed(&self) -> bool {
        self.loop_state.health.unwritten.is_empty()
    }

    pub(crate) fn update_timing(&mut self, members: &MembersView) {
        self.loop_state.health.lease_ms = members.lease_ms;
        self.loop_state.health.delay_ms = members.delay_ms;
    }

    fn record_identity(&mut self) {
        let Some(marker) = self.restore_marker.take_if(|_| !self.node.is_restored()) else { return };
        spawn_thread("identity", move || {
            if let Err(error) = marker.record() {
                tracing::error!("{} cannot be written, which shows a restore: {error}", marker.path().display());
            }
        });
    }

    pub(crate) fn run_tick_checks(&mut self, now: Now) {
        self.check_leader_fitness(now);
        self.log_membership(now.boot);
        self.check_eviction(now.boot);
        self.peers.set_has_lease(self.heartbeats.contacts().lease_until() > now.boot);
        self.record_identity();
        let health = &mut self.loop_state.health;
        if now.boot >= health.next_sign_of_life {
            health.next_sign_of_life = now.boot.plus_ms(SIGN_OF_LIFE_INTERVAL_MS);
            let recovery = health.hang_recovery.get_or_insert_with(HangRecovery::start);
            recovery.show_progress(&self.node.state().config().cluster);
        }
        if now.boot >= self.loop_state.health.next_collection {
            self.loop_state.health.next_collection = now.boot.plus_ms(COLLECTION_INTERVAL_MS);
            // The allocator gives free pages back only when it is called, which an idle service hardly does.
            mimalloc::collect(false);
        }
    }
}
