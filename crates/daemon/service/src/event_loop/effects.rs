//! Executes the effects that `node::Node` emits, by implementing [`node::Shell`]: log writes, messages to peers,
//! commands to the resource host and responses to clients.
//!
//! Runs on the event loop and must not block. Disk writes are queued.

use crate::event_loop::{EventLoop, ExitReason};
use crate::heartbeat::MembersUpdate;
use crate::runtime::event::EventSender;
use crate::runtime::notifications::{IndexedUpdate, WatchUpdate, unannounced};
use crate::runtime::published_state::PublishedState;
use crate::system::systemd_notify;
use cluster_state::State;
use cluster_state::command::LogCommand;
use cluster_state::committed_batch::CommittedBatch;
use cluster_state::outcome::Notification;
use consensus::Beat;
use consensus::io::{Message, Persist, WitnessCall};
use membership::input::{ConsensusView, MembersView};
use model::VOTERS_MAX;
use model::level::SUPPORTED_VERSIONS;
use node::{
    ClientResponse, ComparisonTask, EndCause, HostCommand, Input, InternalError, Shell, SnapshotTask, StopCause,
    StopEffects, Ticket, timing,
};
use std::mem::replace;
use std::time::Duration;

impl Shell for EventLoop {
    fn update_lease_machine(&mut self, members: Option<MembersView>, view: Option<ConsensusView>) {
        let members = members.map(|members| self.apply_members(members));
        view.iter().for_each(|view| self.log_lagging_nodes(view));
        self.heartbeats.update_views(members, view);
        self.heartbeats.set_commit_index(self.node.status().commit_index);
    }

    /// Sends a Raft message. In a large idle cluster, heartbeats travel as datagrams. During writes they use the links,
    /// to show that those work; and a node whose link is down must not be heard over UDP instead (leases 18).
    fn send(&mut self, message: Message) {
        let is_large = self.node.state().config().nodes.len() > VOTERS_MAX;
        let is_idle = |beat: &Beat| is_large && beat.commit == self.node.status().last_index;
        let beat = Beat::from_message(&message);
        beat.into_iter().for_each(|beat| self.loop_state.long_steps.record(beat));
        self.loop_state.sent_heartbeat |= beat.is_some_and(|beat| !beat.is_response);
        let beat = beat.filter(|beat| is_idle(beat) && self.peers.links.is_up(beat.to.node));
        if !beat.is_some_and(|beat| self.heartbeats.piggyback(beat)) {
            self.peers.send(message);
        }
    }

    fn persist(&mut self, batches: Vec<Persist>) {
        for batch in batches {
            if let Some(snapshot) = &batch.snapshot {
                let index = snapshot.index;
                tracing::info!(
                    index,
                    "installed a snapshot: the entries that this node missed are no longer in any log"
                );
            }
            self.track_batch(batch.number);
            self.log_writer.write(batch);
        }
    }

    fn call_witness(&mut self, call: WitnessCall) {
        self.witness.start_call(call, self.node.state());
    }

    /// Publishes state and status. A change or loss of the leader is published too: nothing is applied then, but
    /// readers need to know.
    fn publish(&mut self, state: Option<State>) {
        if state.is_some() || !self.publisher.has_status_of(&self.node) {
            self.loop_state.announced.get_or_insert_with(|| self.publisher.latest());
            self.publisher
                .publish(PublishedState { is_stopping: self.node.is_stopping(), ..PublishedState::of(&self.node) });
        }
    }

    fn respond(&mut self, ticket: Ticket, answer: ClientResponse) {
        if let Some(responder) = self.loop_state.pending.remove(&ticket) {
            // The caller may be gone.
            drop(responder.send(answer));
        }
    }

    fn forward(&mut self, command: LogCommand) {
        self.peers.forward_proposal(self.node.leader(), command);
    }

    fn command_host(&mut self, mut command: HostCommand) {
        if let HostCommand::Start(start) = &mut command {
            let refusal = crate::storage_in_use::use_current_images(start);
            self.vault.resolve_secrets(self.node.state(), start);
            crate::tasks::agent_calls::describe_start(self.node.state(), self.host.node(), start);
            // The host fails a start that has this error.
            refusal.into_iter().for_each(|why| start.secrets.error = why);
        }
        self.host.send(command, self.node.state());
    }

    fn notify_watchers(
        &mut self,
        mut notifications: Vec<Notification>,
        batches: Vec<(u64, CommittedBatch)>,
        mut has_gap: bool,
    ) {
        let before = self.loop_state.announced.take();
        let is_leaving = self.is_leaving_in_order();
        let leaving = (replace(&mut self.loop_state.is_leaving, is_leaving) != is_leaving).then_some(is_leaving);
        // Do not copy the results of a large batch if there is no subscriber.
        if self.notifications.receiver_count() == 0 {
            return;
        }
        if let Some(before) = before.filter(|before| before.is_current && !has_gap) {
            match unannounced(&before, &self.publisher.latest(), &notifications) {
                Some(missing) => notifications.extend(missing),
                None => has_gap = true,
            }
        }
        let index = self.node.state().index();
        let gap = leaving.map(WatchUpdate::Leaving).into_iter().chain(has_gap.then_some(WatchUpdate::Gap));
        let notifications = gap.chain(notifications.into_iter().map(WatchUpdate::Notification));
        let batches = batches.into_iter().map(|(index, batch)| (index, WatchUpdate::Batch(batch)));
        let payload = notifications.map(|payload| (index, payload)).chain(batches);
        let updates: Vec<_> = payload.map(|(index, payload)| IndexedUpdate { index, update: payload }).collect();
        if !updates.is_empty() {
            // The last subscriber may have just left.
            drop(self.notifications.send(updates.into()));
        }
    }

    fn save_snapshot(&mut self, task: SnapshotTask) {
        self.log_writer.save(task);
    }

    fn compute_checksum(&mut self, task: ComparisonTask) {
        spawn_checksum(task, self.events.clone());
    }

    fn log_internal_error(&mut self, error: InternalError) {
        tracing::error!("the service ran into a bug, and continues without that step: {error}");
    }

    fn stop(&mut self, effects: StopEffects) {
        for notice in effects.notices {
            if notice.is_warning() { tracing::warn!("{notice}") } else { tracing::info!("{notice}") }
        }
        if effects.extend_timeout {
            systemd_notify::extend_timeout();
        }
        if effects.finish_host {
            tracing::info!("stopping: taking the resources on this node offline");
            systemd_notify::stopping();
            self.host.finish();
        }
        if let Some(cause) = effects.exit {
            self.loop_state.exit_reason = Some(match cause {
                StopCause::Signal => ExitReason::Stopped,
                StopCause::Shutdown => ExitReason::ShutDown,
                StopCause::Destruction => ExitReason::Destroyed,
            });
        }
    }

    fn end(&mut self, cause: EndCause) {
        self.loop_state.exit_reason.get_or_insert(match self.node.state().check_readable(SUPPORTED_VERSIONS) {
            Err(reason) => ExitReason::Fatal(reason.to_string()),
            Ok(()) => ExitReason::IncarnationEnded(cause),
        });
    }
}

impl EventLoop {
    fn apply_members(&mut self, members: MembersView) -> MembersUpdate {
        self.update_timing(&members);
        self.tick = Duration::from_millis(timing::tick_ms(members.lease_ms));
        self.update_peers();
        self.keys.update(self.node.state(), &self.heartbeats);
        self.host.update_peers(&self.peers);
        let routes = self.peers.heartbeat_routes();
        MembersUpdate { members, routes, release_keys: self.node.state().release_keys() }
    }
}

/// Computes the state's checksums on a separate thread, because that is slow for a large state.
fn spawn_checksum(task: ComparisonTask, events: EventSender) {
    crate::runtime::log_writer::spawn_thread("comparison", move || {
        let parts = store_proto::snapshot::digest(&task.state.to_image());
        events.input(Input::ChecksumComputed { index: task.index, parts });
    });
}
