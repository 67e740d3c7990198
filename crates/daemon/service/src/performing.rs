//! What the core wants done, done: the service as a [`node::Shell`].

use crate::event::Events;
use crate::event_loop::{Ended, EventLoop};
use crate::heartbeat::MembersNews;
use crate::published::Published;
use crate::told::{Notified, Told};
use cluster_state::State;
use cluster_state::command::LogCommand;
use cluster_state::committed_batch::CommittedBatch;
use cluster_state::outcome::Notification;
use consensus::Beat;
use consensus::io::{Message, Persist, WitnessCall};
use membership::input::{ConsensusView, MembersView};
use model::VOTES_MOST;
use model::level::THIS_PROGRAM;
use node::{Answer, ComparisonTask, EndCause, HostCommand, Input, Shell, SnapshotTask, Ticket, timing};
use std::time::Duration;

impl Shell for EventLoop {
    fn tell_lease(&mut self, members: Option<MembersView>, view: Option<ConsensusView>) {
        let members = members.map(|members| self.members_news(members));
        view.iter().for_each(|view| self.tell_who_is_behind(view));
        self.heartbeats.tell(members, view);
        self.heartbeats.tell_commit_index(self.node.status().commit_index);
    }

    /// In large clusters the log's heartbeats are datagrams while nothing is being written. As soon as something is, they show that the links work;
    /// and where a link is down no node is to be heard past it (leases 18).
    fn send(&mut self, message: Message) {
        let is_large = self.node.state().config().nodes.len() > VOTES_MOST;
        let rests = |beat: &Beat| is_large && beat.commit == self.node.status().last_index;
        let beat = Beat::of(&message);
        self.memory.has_beaten |= beat.is_some_and(|beat| !beat.is_answer);
        let beat = beat.filter(|beat| rests(beat) && self.peers.is_connected(beat.to.node));
        if !beat.is_some_and(|beat| self.heartbeats.carry(beat)) {
            self.peers.send(message);
        }
    }

    fn persist(&mut self, batches: Vec<Persist>) {
        for batch in batches {
            if let Some(snapshot) = &batch.snapshot {
                let index = snapshot.index;
                tracing::info!(index, "took over a snapshot: what this node missed is in no log any more");
            }
            self.watch_batch(batch.number);
            self.disk.write(batch);
        }
    }

    fn ask_witness(&mut self, call: WitnessCall) {
        self.witness.ask(call, self.node.state());
    }

    /// Also when only the leader is another one, or none: nothing is applied then, and it is what people want to know.
    fn publish(&mut self, state: Option<State>) {
        let status = self.node.status();
        let handing_over = self.node.is_handing_over();
        let standing = (status.term, status.role, status.leader, handing_over);
        if state.is_some() || standing != self.memory.standing {
            let state = state.unwrap_or_else(|| self.node.state().clone());
            self.publisher.publish(Published { state, status: status.clone(), handing_over });
            self.memory.standing = standing;
        }
    }

    fn answer(&mut self, ticket: Ticket, answer: Answer) {
        if let Some(waiting) = self.memory.waiting.remove(&ticket) {
            // The caller may have gone.
            drop(waiting.send(answer));
        }
    }

    fn forward(&mut self, command: LogCommand) {
        self.peers.forward_proposal(self.node.leader(), command);
    }

    fn order_host(&mut self, command: HostCommand) {
        self.host.send(command, self.node.state());
    }

    fn tell_watchers(&mut self, notifications: Vec<Notification>, batches: Vec<(u64, CommittedBatch)>, untold: bool) {
        // Copies of what a large batch did are not made without a watcher.
        if self.notifications.receiver_count() == 0 {
            return;
        }
        let index = self.node.state().index();
        let gap = untold.then_some(Told::Gap).into_iter();
        let notifications = gap.chain(notifications.into_iter().map(Told::Notification));
        let batches = batches.into_iter().map(|(index, batch)| (index, Told::Batch(batch)));
        let told = notifications.map(|told| (index, told)).chain(batches);
        let step: Vec<_> = told.map(|(index, told)| Notified { index, told }).collect();
        if !step.is_empty() {
            // The last of them may just have gone.
            drop(self.notifications.send(step.into()));
        }
    }

    fn save_snapshot(&mut self, task: SnapshotTask) {
        self.disk.save(task);
    }

    fn sum_up(&mut self, task: ComparisonTask) {
        sum_up(task, self.events.clone());
    }

    fn end(&mut self, cause: EndCause) {
        if self.memory.ended.is_none() && !self.is_stopping() {
            self.memory.ended = Some(match self.node.state().check_runnable(THIS_PROGRAM) {
                Err(reason) => Ended::Fatal(reason),
                Ok(()) => Ended::Incarnation(cause),
            });
        }
    }
}

impl EventLoop {
    fn members_news(&mut self, members: MembersView) -> MembersNews {
        self.watch_members(&members);
        self.tick = Duration::from_millis(timing::tick_ms(members.lease_ms));
        self.peers.update(self.node.state());
        self.keys.follow(self.node.state(), &self.heartbeats);
        self.host.tell_peers(&self.peers);
        let ways = self.peers.heartbeat_ways();
        MembersNews { members, ways, release_keys: self.node.state().release_keys() }
    }
}

/// Beside everything else: of a large state it takes a while.
fn sum_up(task: ComparisonTask, events: Events) {
    crate::disk::spawn("comparison", move || {
        let parts = store_proto::snapshot::digest(&task.state.to_image());
        events.input(Input::SummedUp { index: task.index, parts });
    });
}
