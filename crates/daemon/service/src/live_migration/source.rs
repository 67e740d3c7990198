//! Source side of a live migration. QEMU copies the memory while the machine runs, pauses the machine when little is
//! left, and waits. Once the move can no longer be cancelled, the rest is copied. The resource host observes the
//! outcome and reports it.

use super::error::MigrationError;
use super::memory_stream::MemoryStream;
use super::{
    LiveMigrations, compatibility, connect_qmp, domain, enable_capabilities, migrate_command, send_best_effort,
};
use crate::peers::tunnel::FRAME_QUEUE_CAPACITY;
use bytes::Bytes;
use cluster_state::State;
use cluster_state::command::MemberCommand;
use cluster_state::runtime::{Migration, MigrationStage};
use libvirt::migration::Stage;
use model::ResourceId;
use peer_proto::peer::MachineFrame;
use resource_host::qmp::QmpConnection;
use resource_types::MACHINE_MEMORY;
use serde_json::Value;
use std::convert::Infallible;
use std::fs::{Permissions, set_permissions};
use std::future::pending;
use std::os::unix::fs::PermissionsExt;
use std::time::Duration;
use tokio::net::UnixListener;
use tokio::sync::mpsc;
use tokio::time::{sleep, timeout};
use tokio_stream::wrappers::ReceiverStream;
use tonic::Streaming;

/// Attempts before a failure is reported. A lost connection or a replaced service is no reason to shut a machine down.
/// Neither is a single refusal: a target that has just started lacks its lease and its volumes for a moment.
const ATTEMPTS_MAX: u32 = 4;
const RETRY_INTERVAL: Duration = Duration::from_secs(1);
const TARGET_DOWN_TIMEOUT: Duration = Duration::from_secs(5);
/// Timeout for the target to get ready, which includes starting a QEMU.
const TARGET_READY_TIMEOUT: Duration = Duration::from_secs(30);
/// Poll interval for the migration status. It adds to the machine's downtime.
const POLL_INTERVAL: Duration = Duration::from_millis(10);
/// Timeout for copying the remaining memory while the machine is paused. After that, the machine resumes on the source.
const SWITCHOVER_TIMEOUT: Duration = Duration::from_secs(10);

const CANCEL: &str = r#"{"execute":"migrate_cancel"}"#;
const CONTINUE: &str = r#"{"execute":"migrate-continue","arguments":{"state":"pre-switchover"}}"#;
const QUERY: &str = r#"{"execute":"query-migrate"}"#;

impl LiveMigrations {
    /// Migrates a machine. Returns when the state no longer has this migration: the machine has moved, is shut down
    /// instead, or stays.
    pub(super) async fn migrate(self, id: ResourceId, migration: Migration) {
        // The previous service process may have started a copy, whose connection died with it.
        send_best_effort(&self.socket_directory(id), CANCEL).await;
        self.stage_file(id, migration.attempt).clear(Stage::Switchover);
        let mut tries = 0;
        loop {
            let Err(problem) = tokio::select! {
                biased;
                () = self.wait_for_end(id, migration) => break,
                lost = self.wait_for_target_loss(id, migration) => Err::<Infallible, MigrationError>(lost),
                never = self.copy(id, migration) => never,
            };
            // Cancelling resumes the machine if it was paused.
            send_best_effort(&self.socket_directory(id), CANCEL).await;
            tries += 1;
            let (to, why) = (migration.to, problem.to_string());
            tracing::warn!(resource = %id, %to, tries, "cannot copy the memory of a virtual machine: {why}");
            if self.stage(id, migration) == Some(MigrationStage::SwitchingOver) {
                let why = if self.can_stay(id, migration).await { &why } else { "" };
                self.report_copy_result(id, migration, why).await;
            } else if problem.is_permanent() || tries == ATTEMPTS_MAX {
                self.report_copy_result(id, migration, &why).await;
            }
            tokio::select! {
                () = self.wait_for_end(id, migration) => break,
                () = sleep(RETRY_INTERVAL) => {}
            }
        }
        send_best_effort(&self.socket_directory(id), CANCEL).await;
    }

    async fn wait_for_end(&self, id: ResourceId, migration: Migration) {
        self.wait_until(|state| stage_in(state, id, migration).is_none()).await;
    }

    /// Returns when the target has been down for longer than a restart of its service takes.
    async fn wait_for_target_loss(&self, id: ResourceId, migration: Migration) -> MigrationError {
        let is_down = |state: &State| state.active_incarnation(migration.to).is_none();
        loop {
            self.wait_until(is_down).await;
            let is_back = timeout(TARGET_DOWN_TIMEOUT, self.wait_until(|state| !is_down(state))).await.is_ok();
            if !is_back && self.stage(id, migration) == Some(MigrationStage::Copying) {
                return MigrationError::TargetDown;
            }
        }
    }

    fn stage(&self, id: ResourceId, migration: Migration) -> Option<MigrationStage> {
        stage_in(&self.api.router.latest.get().state, id, migration)
    }

    /// Returns false if an interrupted switchover may have succeeded. The resource host then finds that out.
    async fn can_stay(&self, id: ResourceId, migration: Migration) -> bool {
        if self.api.router.latest.get().state.next_start_spec(id).as_ref().is_some_and(domain::is_domain) {
            return self.stage_file(id, migration.attempt).get() != Some(Stage::HandedOver);
        }
        let Ok(mut qmp) = connect_qmp(&self.socket_directory(id)).await else { return false };
        matches!(timeout(SWITCHOVER_TIMEOUT, completion(&mut qmp)).await, Ok(Err(_)))
    }

    async fn copy(&self, id: ResourceId, migration: Migration) -> Result<Infallible, MigrationError> {
        match self.stage(id, migration) {
            Some(MigrationStage::Copying) => {}
            // The previous service process has begun it.
            Some(MigrationStage::SwitchingOver) => return Err(MigrationError::ConnectionLost),
            // The resource host hands the machine over, or shuts it down.
            _ => return pending().await,
        }
        self.wait_until(|state| state.active_incarnation(migration.to).is_some()).await;
        let start = self.api.router.latest.get().state.next_start_spec(id);
        if let Some(start) = start.filter(domain::is_domain) {
            return self.copy_domain(&start, migration).await;
        }
        let directory = self.socket_directory(id);
        let socket = directory.join(MACHINE_MEMORY);
        let mut qmp = connect_qmp(&directory).await?;
        let (requirements, markers) = compatibility::collect_requirements(&mut qmp).await?;
        // Remove the socket of an earlier copy.
        drop(std::fs::remove_file(&socket));
        let listener = UnixListener::bind(&socket).map_err(|error| MigrationError::file(&socket, error))?;
        // The socket inherits the group of an unprivileged QEMU from the directory.
        set_permissions(&socket, Permissions::from_mode(0o660))
            .map_err(|error| MigrationError::file(&socket, error))?;
        let (frames, responses) = self.connect_to_target(id, migration, requirements).await?;
        drop(markers);
        qmp.execute(&enable_capabilities(&["pause-before-switchover", "return-path", "auto-converge"]))
            .await
            .map_err(MigrationError::qmp)?;
        qmp.execute(&migrate_command("migrate", &socket)).await.map_err(MigrationError::qmp)?;
        let (stream, tunnel) = MemoryStream::outgoing(listener, frames, responses);
        let tunnel = async {
            tunnel.await;
            pending().await
        };
        tokio::select! {
            never = tunnel => never,
            ended = self.drive(&mut qmp, stream, id, migration) => ended,
        }
    }

    /// Opens the stream to the target, and returns when the target is ready.
    pub(super) async fn connect_to_target(
        &self,
        id: ResourceId,
        migration: Migration,
        requirements: String,
    ) -> Result<(mpsc::Sender<MachineFrame>, Streaming<MachineFrame>), MigrationError> {
        let (frames, outgoing) = mpsc::channel(FRAME_QUEUE_CAPACITY);
        let first = MachineFrame {
            resource: Bytes::copy_from_slice(&id.0.0),
            attempt: migration.attempt.0,
            index: self.api.router.latest.get().state.index(),
            needs: requirements,
            data: Bytes::new(),
        };
        // The channel is new, so it has capacity.
        drop(frames.try_send(first));
        let request = self.api.router.links.tunnel_machine(migration.to, ReceiverStream::new(outgoing));
        let responses = timeout(TARGET_READY_TIMEOUT, request).await.map_err(|_| MigrationError::NoResponse)?;
        Ok((frames, responses.map_err(|status| MigrationError::Target(status.into()))?))
    }

    /// Drives the migration from the first byte through the switchover.
    async fn drive(
        &self,
        qmp: &mut QmpConnection,
        mut stream: MemoryStream,
        id: ResourceId,
        migration: Migration,
    ) -> Result<Infallible, MigrationError> {
        while status(qmp).await? != "pre-switchover" {
            if stream.is_lost() {
                return Err(MigrationError::ConnectionLost);
            }
            sleep(POLL_INTERVAL).await;
        }
        // Confirm first, because a switchover that fails is not tried again.
        stream.confirm().await?;
        self.begin_switchover(id, migration).await;
        qmp.execute(CONTINUE).await.map_err(MigrationError::qmp)?;
        timeout(SWITCHOVER_TIMEOUT, completion(qmp)).await.map_err(|_| MigrationError::SwitchoverTimedOut)??;
        self.report_copy_result(id, migration, "").await;
        pending().await
    }

    /// Returns when the move can no longer be cancelled, so that the machine may leave this node.
    pub(super) async fn begin_switchover(&self, id: ResourceId, migration: Migration) {
        let command = MemberCommand::SwitchingOver {
            node: self.api.me(),
            incarnation: self.api.incarnation,
            resource: id,
            attempt: migration.attempt,
        };
        self.propose_while(id, migration, command, |stage| stage == MigrationStage::Copying).await;
        self.wait_until(|state| stage_in(state, id, migration) == Some(MigrationStage::SwitchingOver)).await;
    }

    /// Reports the result of the copy, unless the cluster has one.
    pub(super) async fn report_copy_result(&self, id: ResourceId, migration: Migration, problem: &str) {
        let command = MemberCommand::MemoryCopied {
            node: self.api.me(),
            incarnation: self.api.incarnation,
            resource: id,
            attempt: migration.attempt,
            problem: problem.to_owned(),
        };
        self.propose_while(id, migration, command, MigrationStage::awaits_result).await;
    }

    async fn propose_while(
        &self,
        id: ResourceId,
        migration: Migration,
        command: MemberCommand,
        is_due: fn(MigrationStage) -> bool,
    ) {
        let is_due = || self.stage(id, migration).is_some_and(is_due);
        while is_due() {
            self.api.router.report(command.clone()).await;
            drop(timeout(RETRY_INTERVAL, self.wait_until(|_| !is_due())).await);
        }
    }
}

/// Returns `None` if this migration has ended.
fn stage_in(state: &State, id: ResourceId, migration: Migration) -> Option<MigrationStage> {
    state.migration(id).filter(|now| (now.attempt, now.to) == (migration.attempt, migration.to)).map(|now| now.stage)
}

/// Waits until QEMU has finished the migration or exited, which the resource host tells apart.
async fn completion(qmp: &mut QmpConnection) -> Result<(), MigrationError> {
    loop {
        match status(qmp).await {
            Ok(status) if status != "completed" => sleep(POLL_INTERVAL).await,
            Err(problem) if !problem.is_permanent() => return Err(problem),
            _ => return Ok(()),
        }
    }
}

/// Returns QEMU's migration status. A permanent error means that QEMU is gone.
async fn status(qmp: &mut QmpConnection) -> Result<String, MigrationError> {
    let response = qmp.execute(QUERY).await.map_err(|error| MigrationError::QemuExited(error.into()))?;
    let response: Value = serde_json::from_str(&response).unwrap_or_default();
    let text = |name: &str| response["return"][name].as_str().unwrap_or_default().to_owned();
    match text("status").as_str() {
        "failed" | "cancelled" => {
            let description = text("error-desc");
            Err(if description.is_empty() {
                MigrationError::ConnectionLost
            } else {
                MigrationError::QemuFailed { description }
            })
        }
        status => Ok(status.to_owned()),
    }
}
