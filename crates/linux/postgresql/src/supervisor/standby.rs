//! A server in recovery: detaches it, reads its position, and attaches it to another server.

use super::decisions::{Join, choose_join, is_in_maintenance};
use super::streaming::Remedy;
use super::{BUSY, IDLE, Supervisor, Topic};
use crate::config_files::{RECOVERY_NAME, RoleSettings, quote, standby_name};
use crate::connection::{Connection, within};
use crate::data_directory::remove;
use crate::error::{Error, Result};
use crate::slots::slot_name;
use crate::wal_files::parse_lsn;
use replication::request::Assignment;
use replication::streaming::{Position, Status, Upstream, Wal};
use rustix::process::{Pid, Signal, kill_process};
use std::time::{Duration, Instant};

/// Time without progress after which a standby is examined again.
const STALL_TIMEOUT: Duration = Duration::from_secs(5);

/// The startup process waits for this event only when it has tried all sources of the log, and it reads new settings
/// before it tries again. While it waits for a reader, it reads no settings, so the readers' sessions are ended.
const IS_DETACHED: &str = "SELECT pg_wal_replay_resume() WHERE pg_is_wal_replay_paused();
    SELECT pg_terminate_backend(pid) FROM pg_stat_activity
    WHERE backend_type = 'client backend' AND state <> 'idle' AND pid <> pg_backend_pid() AND EXISTS (
        SELECT FROM pg_stat_activity WHERE backend_type = 'startup'
        AND (wait_event LIKE 'RecoveryConflict%' OR wait_event_type IN ('Lock', 'BufferPin')));
    SELECT EXISTS (SELECT FROM pg_stat_activity WHERE backend_type = 'startup' AND wait_event = 'RecoveryRetrieveRetryInterval')
        AND NOT EXISTS (SELECT FROM pg_stat_wal_receiver),
    pg_last_wal_receive_lsn(), pg_size_bytes(current_setting('wal_segment_size')),
    (SELECT pid FROM pg_stat_wal_receiver WHERE status = 'waiting')";
const PROGRESS: &str = "SELECT EXISTS (SELECT FROM pg_stat_wal_receiver WHERE status = 'streaming'), pg_last_wal_replay_lsn(), pg_is_wal_replay_paused(),
    pg_last_wal_receive_lsn()";

#[derive(Default)]
pub(super) struct State {
    /// The server's log, for as long as it stays detached.
    pub detached: Option<Wal>,
    /// The term whose primary the server follows.
    pub following: Option<u64>,
    /// When a closed server began to wait for more of the log.
    pub waiting_since: Option<Instant>,
    /// The position that it is catching up to, while its reported one is out of date.
    target: Option<Position>,
    /// How far it has come towards that position.
    fetched: Option<Position>,
    is_paused: bool,
    stalled_since: Option<Instant>,
    pub replayed_lsn: u64,
}

impl State {
    pub fn has_stalled(&mut self, is_waiting: bool) -> bool {
        self.stalled_since = is_waiting.then(|| self.stalled_since.unwrap_or_else(Instant::now));
        self.stalled_since.take_if(|since| since.elapsed() > STALL_TIMEOUT).is_some()
    }
}

impl Supervisor {
    pub(super) async fn report_position(
        &mut self,
        connection: &Connection,
        assignment: &Assignment,
    ) -> Result<Duration> {
        if self.detach(connection, assignment).await?.is_none() {
            return Ok(BUSY);
        }
        self.standby.target = None;
        self.report_detached(assignment);
        Ok(IDLE)
    }

    pub(super) fn report_detached(&self, assignment: &Assignment) {
        let wal = self.standby.detached.clone().expect("the position is known");
        self.note_first_position();
        self.set_status(Status::Detached { term: assignment.instruction.term, wal });
    }

    pub(super) fn note_first_position(&self) {
        let end = self.standby.detached.as_ref().map(|wal| wal.end);
        self.update_report(|report| report.started_at = report.started_at.or(end));
    }

    /// Returns the server's log once it can no longer grow. With `None`, the server may have been stopped.
    pub(super) async fn detach(&mut self, connection: &Connection, assignment: &Assignment) -> Result<Option<Wal>> {
        self.standby.following = None;
        self.configure(connection, assignment, RoleSettings::detached()).await?;
        if self.standby.detached.is_some() {
            return Ok(self.standby.detached.clone());
        }
        let row = connection.row(IS_DETACHED).await?;
        if !row.is_true(0) {
            // A WAL receiver that waits between two timelines outlives a change of `primary_conninfo`.
            if let Some(receiver) = row.text(3).parse().ok().and_then(Pid::from_raw) {
                let _ = kill_process(receiver, Signal::TERM);
            }
            return Ok(None);
        }
        self.segment_bytes = row.number(2)?;
        let wal = self.identify().await?;
        // It has received a timeline that it has not begun to replay. After a restart, all is read from the disk.
        let is_behind = wal.end.lsn < row.lsn(1)?;
        // It has learned of a timeline without reaching it, and would from now on refuse any other.
        let unreached = if is_behind { Vec::new() } else { self.wal_files.beyond(wal.end.timeline)? };
        if self.standby.has_stalled(is_behind) || !unreached.is_empty() {
            self.stop_server().await?;
            unreached.iter().try_for_each(|path| remove(path))?;
        } else if !is_behind {
            self.standby.detached = Some(wal);
            self.note_first_position();
            self.set_problem(Topic::Replay, None);
        }
        Ok(self.standby.detached.clone())
    }

    /// Returns the greater of the received and the replayed position. Only the replication protocol has its timeline.
    async fn identify(&self) -> Result<Wal> {
        let config = &self.config;
        let local = format!(
            "host={} port={} user={} replication=true",
            quote(&config.local_file("")),
            config.port,
            quote(&config.user)
        );
        let output =
            within(config.response_timeout, self.programs.output("psql", &["-XAtw", "-c", "IDENTIFY_SYSTEM", &local]))
                .await?;
        let mut columns = output.split('|');
        let mut parse =
            || Some((columns.next()?.parse().ok()?, columns.next()?.parse().ok()?, parse_lsn(columns.next()?)?));
        let (system, timeline, lsn) = parse().ok_or(Error::Unexpected("position"))?;
        Ok(Wal { system, end: Position { timeline, lsn }, history: self.wal_files.history(timeline)? })
    }

    pub(super) async fn catch_up(
        &mut self,
        connection: &Connection,
        assignment: &Assignment,
        until: Position,
    ) -> Result<Duration> {
        let end = self.identify().await?.end;
        // What it has got from an earlier source may not lead to the new one, so the cluster needs its position again.
        if self.standby.target.is_some_and(|target| target != until) || end >= until {
            return self.report_position(connection, assignment).await;
        }
        if self.standby.target.is_none() {
            self.standby = State { target: Some(until), ..State::default() };
        }
        let is_waiting = self.standby.fetched.replace(end) == Some(end);
        if self.standby.has_stalled(is_waiting) {
            self.update_report(|report| report.details.stalled_in = Some(assignment.instruction.term));
        }
        self.configure(connection, assignment, self.unnamed_standby(assignment)).await?;
        Ok(BUSY)
    }

    /// Returns the settings to stream without confirming anything.
    pub(super) fn unnamed_standby(&self, assignment: &Assignment) -> RoleSettings {
        RoleSettings { primary_conninfo: self.config.conninfo(assignment, RECOVERY_NAME), ..RoleSettings::detached() }
    }

    pub(super) fn named_standby(&self, assignment: &Assignment) -> RoleSettings {
        let name = standby_name(self.config.node, assignment.instruction.term);
        let primary_conninfo = self.config.conninfo(assignment, &name);
        RoleSettings { primary_conninfo, slot: slot_name(self.config.node), ..RoleSettings::detached() }
    }

    /// Prepares a detached server for its primary. Returns the pause until the next step, unless it may stream now.
    pub(super) async fn join(
        &mut self,
        assignment: &Assignment,
        upstream: &Upstream,
        own: &Wal,
    ) -> Result<Option<Duration>> {
        let term = assignment.instruction.term;
        self.password_file.begin_term(term)?;
        let join = choose_join(assignment, upstream, own, self.rebuild.attempts(assignment));
        if join != Join::Refuse {
            self.take_over_archiving(own, &upstream.status.wal).await?;
        }
        let problem = match join {
            Join::Stream => {
                self.standby = State { following: Some(term), ..State::default() };
                return Ok(None);
            }
            Join::Rewind | Join::BaseBackup => {
                self.rebuild(assignment, upstream, own, join == Join::Rewind).await?;
                return Ok(Some(BUSY));
            }
            Join::Wait => None,
            Join::WaitForMaintenance => Some("it has to be rewound or copied, which waits until maintenance mode ends"),
            Join::Refuse => Some(
                "it has another database or a newer history than the primary; `quorate replica rebuild` replaces its data",
            ),
        };
        problem.into_iter().for_each(|problem| self.set_problem(Topic::Replication, Some(problem.into())));
        self.report_detached(assignment);
        Ok(Some(IDLE))
    }

    pub(super) async fn follow(
        &mut self,
        connection: &Connection,
        assignment: &Assignment,
        upstream: &Upstream,
    ) -> Result<Duration> {
        let term = assignment.instruction.term;
        if self.standby.following != Some(term) {
            let Some(wal) = self.detach(connection, assignment).await? else { return Ok(BUSY) };
            if let Some(pause) = self.join(assignment, upstream, &wal).await? {
                return Ok(pause);
            }
        }
        self.set_status(Status::Standby { term });
        self.configure(connection, assignment, self.named_standby(assignment)).await?;
        let row = connection.row(PROGRESS).await?;
        let (is_streaming, is_paused) = (row.is_true(0), row.is_true(2));
        let is_new_pause = is_paused && !is_in_maintenance(assignment) && !self.standby.is_paused;
        self.standby.is_paused = is_paused && !is_in_maintenance(assignment);
        if is_new_pause && self.has_outgrown_limits(connection).await? {
            return self.stop_server().await.map(|()| BUSY);
        }
        self.set_problem(Topic::Replay, is_paused.then(|| "its replay is paused".into()));
        // Streaming pauses at the end of each old timeline, until replay has reached it.
        let is_replaying = std::mem::replace(&mut self.standby.replayed_lsn, row.lsn(1)?) != row.lsn(1)?;
        if self.standby.has_stalled(!is_streaming && !is_replaying) {
            self.standby.following = None;
            let remedy = self.diagnose_streaming(assignment, upstream, row.lsn(1)?.max(row.lsn(3)?)).await;
            if remedy != Remedy::OtherPassword {
                self.report_streaming_error();
            }
            if remedy == Remedy::Restart {
                return self.stop_server().await.map(|()| BUSY);
            }
        } else if is_streaming {
            self.password_file.note_success()?;
            self.set_problem(Topic::Replication, None);
        }
        Ok(IDLE)
    }
}
