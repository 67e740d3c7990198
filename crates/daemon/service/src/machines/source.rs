//! The node that has the machine. QEMU copies the memory while the machine runs, pauses the machine when little is missing, and waits. When the cluster
//! has had the resource taken offline, the rest follows. The resource host sees how that ends, and reports it.

use super::way::{LOST, NO_ANSWER, Way};
use super::{Machines, by_way_of, capabilities, converse, needs, order};
use crate::carried::FRAMES;
use crate::peers::fresh_request_id;
use bytes::Bytes;
use cluster_state::State;
use cluster_state::command::MemberCommand;
use cluster_state::runtime::{Migration, MigrationStage, ResourceRuntime};
use model::{ResourceId, ResourceState};
use peer_proto::peer::MachineFrame;
use resource_host::qmp::Conversation;
use resource_types::MACHINE_MEMORY;
use serde_json::Value;
use std::convert::Infallible;
use std::future::pending;
use std::time::Duration;
use tokio::net::UnixListener;
use tokio::sync::mpsc;
use tokio::time::{Instant, sleep, timeout};
use tokio_stream::wrappers::ReceiverStream;
use tonic::Streaming;

/// A connection that was lost, or a service that was replaced, is no reason to shut a machine down. Neither is one refusal: a target that has just started
/// lacks its lease and its volumes for a moment.
const TRIES: u32 = 4;
const TRY_AGAIN: Duration = Duration::from_secs(1);
const AWAY_LIMIT: Duration = Duration::from_secs(5);
/// The target starts a QEMU.
const TARGET_LIMIT: Duration = Duration::from_secs(30);
/// Between two looks at a copy: a part of the time for which the machine stands still.
const LOOK_AGAIN: Duration = Duration::from_millis(10);
/// For the last memory, while the machine stands still. After that it runs on where it is.
const HAND_OVER_LIMIT: Duration = Duration::from_secs(10);

const CANCEL: &str = r#"{"execute":"migrate_cancel"}"#;
const CONTINUE: &str = r#"{"execute":"migrate-continue","arguments":{"state":"pre-switchover"}}"#;
const QUERY: &str = r#"{"execute":"query-migrate"}"#;

/// Why the memory did not get there.
struct Problem {
    why: String,
    /// It would not get there the next time either.
    lasts: bool,
}

impl From<String> for Problem {
    fn from(why: String) -> Problem {
        Problem { why, lasts: false }
    }
}

impl Machines {
    /// Ends when the state does not want it any more: the machine has gone, is shut down instead, or stays.
    pub(super) async fn bring(self, id: ResourceId, migration: Migration) {
        // The service that was here before may have begun a copy, whose way has ended with it.
        order(&self.folder(id), CANCEL).await;
        let mut tries = 0;
        loop {
            let Err(problem) = tokio::select! {
                biased;
                () = self.has_ended(id, migration) => break,
                lost = self.lose_target(id, migration) => Err::<Infallible, Problem>(lost),
                never = self.copy(id, migration) => never,
            };
            // If it stood still, it runs on.
            order(&self.folder(id), CANCEL).await;
            tries += 1;
            let (to, why) = (migration.to, &problem.why);
            tracing::warn!(resource = %id, %to, tries, "the memory of a virtual machine is not copied: {why}");
            if problem.lasts || tries == TRIES {
                self.tell(id, migration, &problem.why).await;
            }
            tokio::select! {
                () = self.has_ended(id, migration) => break,
                () = sleep(TRY_AGAIN) => {}
            }
        }
        order(&self.folder(id), CANCEL).await;
    }

    async fn has_ended(&self, id: ResourceId, migration: Migration) {
        let is_other = |now: Migration| now.attempt != migration.attempt || now.to != migration.to;
        self.until(|state| state.migration(id).is_none_or(is_other)).await;
    }

    /// Ends when the target has been down for longer than its service takes to start again.
    async fn lose_target(&self, id: ResourceId, migration: Migration) -> Problem {
        let is_down = |state: &State| state.active_incarnation(migration.to).is_none();
        loop {
            self.until(is_down).await;
            let is_back = timeout(AWAY_LIMIT, self.until(|state| !is_down(state))).await.is_ok();
            if !is_back && self.is_copying(id, migration) {
                return Problem { why: "the other node is down".into(), lasts: true };
            }
        }
    }

    fn is_copying(&self, id: ResourceId, migration: Migration) -> bool {
        let copying = Migration { stage: MigrationStage::Copying, ..migration };
        self.api.router.latest.get().state.migration(id) == Some(copying)
    }

    async fn copy(&self, id: ResourceId, migration: Migration) -> Result<Infallible, Problem> {
        if !self.is_copying(id, migration) {
            // It was being handed over when its way was lost. The host shuts it down.
            return pending().await;
        }
        self.until(|state| state.active_incarnation(migration.to).is_some()).await;
        let folder = self.folder(id);
        let socket = folder.join(MACHINE_MEMORY);
        let mut machine = converse(&folder).await?;
        let (needs, marks) = needs::of(&mut machine).await?;
        // That of an earlier copy.
        drop(std::fs::remove_file(&socket));
        let listener = UnixListener::bind(&socket).map_err(|error| format!("{}: {error}", socket.display()))?;
        let (frames, answers) = self.ask_target(id, migration, needs).await?;
        drop(marks);
        machine.ask(&capabilities(&["pause-before-switchover", "return-path", "auto-converge"])).await?;
        machine.ask(&by_way_of("migrate", &socket)).await?;
        let (way, carrying) = Way::out_of(listener, frames, answers);
        let carrying = async {
            carrying.await;
            pending().await
        };
        tokio::select! {
            never = carrying => never,
            ended = self.lead(&mut machine, way, id, migration) => ended,
        }
    }

    /// Answers when the target is ready.
    async fn ask_target(
        &self,
        id: ResourceId,
        migration: Migration,
        needs: String,
    ) -> Result<(mpsc::Sender<MachineFrame>, Streaming<MachineFrame>), String> {
        let (frames, outgoing) = mpsc::channel(FRAMES);
        let first = MachineFrame {
            resource: Bytes::copy_from_slice(&id.0.0),
            attempt: migration.attempt.0,
            index: self.api.router.latest.get().state.index(),
            needs,
            data: Bytes::new(),
        };
        // There is room for it.
        drop(frames.try_send(first));
        let asked = self.api.router.forwarder.carry_machine(migration.to, ReceiverStream::new(outgoing));
        let answers = timeout(TARGET_LIMIT, asked).await.map_err(|_| NO_ANSWER)?;
        Ok((frames, answers.map_err(|status| status.message().to_owned())?))
    }

    /// From the first byte to the last.
    async fn lead(
        &self,
        machine: &mut Conversation,
        mut way: Way,
        id: ResourceId,
        migration: Migration,
    ) -> Result<Infallible, Problem> {
        while status(machine).await? != "pre-switchover" {
            if way.is_lost() {
                return Err(Problem::from(LOST.to_owned()));
            }
            sleep(LOOK_AGAIN).await;
        }
        // Once the cluster is told, a lost way shuts the machine down.
        way.confirm().await?;
        self.tell(id, migration, "").await;
        let stops = |facts: &ResourceRuntime| facts.state == ResourceState::OfflinePending;
        self.until(|state| state.resource_runtime(id).is_some_and(stops)).await;
        machine.ask(CONTINUE).await?;
        let begun = Instant::now();
        while begun.elapsed() < HAND_OVER_LIMIT {
            match status(machine).await {
                Ok(status) if status != "completed" => sleep(LOOK_AGAIN).await,
                Err(problem) if !problem.lasts => return Err(problem),
                // The host ends it then.
                _ => return pending().await,
            }
        }
        Err(Problem::from("its last memory took too long".to_owned()))
    }

    /// Until the state shows it.
    async fn tell(&self, id: ResourceId, migration: Migration, problem: &str) {
        while self.is_copying(id, migration) {
            let command = MemberCommand::MemoryCopied {
                node: self.api.me(),
                incarnation: self.api.incarnation,
                resource: id,
                attempt: migration.attempt,
                problem: problem.to_owned(),
            };
            drop(self.api.router.execute(fresh_request_id().into(), command.into()).await);
            let is_over = || !self.is_copying(id, migration);
            drop(timeout(TRY_AGAIN, self.until(|_| is_over())).await);
        }
    }
}

/// Of its migration, as QEMU calls it. An error that lasts: QEMU is gone.
async fn status(machine: &mut Conversation) -> Result<String, Problem> {
    let answer = machine.ask(QUERY).await.map_err(|why| Problem { why, lasts: true })?;
    let answer: Value = serde_json::from_str(&answer).unwrap_or_default();
    let text = |name: &str| answer["return"][name].as_str().unwrap_or_default().to_owned();
    match text("status").as_str() {
        "failed" | "cancelled" => {
            let why = text("error-desc");
            Err(Problem::from(if why.is_empty() { LOST.to_owned() } else { why }))
        }
        status => Ok(status.to_owned()),
    }
}
