//! A server in recovery: detaches it, reads its position, and attaches it to another server.

use super::{BUSY, IDLE, Supervisor, Topic};
use crate::config_files::{RoleSettings, quote, standby_name};
use crate::connection::{Connection, within};
use crate::data_directory::remove;
use crate::error::{Error, Result};
use crate::slots::slot_name;
use crate::wal_files::parse_lsn;
use replication::request::Assignment;
use replication::streaming::{Action, Position, Rejoin, Status, Upstream, Wal};
use rustix::process::{Pid, Signal, kill_process};
use std::time::{Duration, Instant};

/// Time without progress after which a standby is examined again.
const STALL_TIMEOUT: Duration = Duration::from_secs(5);
/// Time after which a server that has not opened by itself gets more of the log from the primary.
const RECOVERY_GRACE: Duration = Duration::from_secs(30);

/// The startup process waits for this event only when it has tried all sources of the log, and it reads new settings
/// before it tries again.
const IS_DETACHED: &str = "SELECT pg_wal_replay_resume() WHERE pg_is_wal_replay_paused();
    SELECT EXISTS (SELECT FROM pg_stat_activity WHERE backend_type = 'startup' AND wait_event = 'RecoveryRetrieveRetryInterval')
        AND NOT EXISTS (SELECT FROM pg_stat_wal_receiver),
    pg_last_wal_receive_lsn(), pg_size_bytes(current_setting('wal_segment_size')),
    (SELECT pid FROM pg_stat_wal_receiver WHERE status = 'waiting')";
const PROGRESS: &str =
    "SELECT EXISTS (SELECT FROM pg_stat_wal_receiver WHERE status = 'streaming'), pg_last_wal_replay_lsn()";

#[derive(Default)]
pub(super) struct State {
    /// The server's log, for as long as it stays detached.
    detached: Option<Wal>,
    /// The term whose primary the server follows.
    following: Option<u64>,
    stalled_since: Option<Instant>,
    replayed_lsn: u64,
}

impl State {
    fn has_stalled(&mut self, is_waiting: bool) -> bool {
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
        let Some(wal) = self.detach(connection, assignment).await? else { return Ok(BUSY) };
        self.set_status(Status::Detached { term: assignment.instruction.term, wal });
        Ok(IDLE)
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
            self.update_report(|report| report.started_at = report.started_at.or(Some(wal.end)));
            self.standby.detached = Some(wal);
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
        if self.identify().await?.end >= until {
            return self.report_position(connection, assignment).await;
        }
        self.standby = State::default();
        self.configure(connection, assignment, self.unnamed_standby(assignment)).await?;
        Ok(BUSY)
    }

    /// A rewound or restored server may need more of the log to become consistent.
    pub(super) async fn assist_recovery(&mut self, assignment: &Assignment) -> Result<Duration> {
        let (elapsed, has_primary) =
            (self.server().started.elapsed(), matches!(assignment.instruction.action, Action::Follow(_)));
        let should_stream = has_primary && elapsed > if self.rebuild.is_rewound() { IDLE } else { RECOVERY_GRACE };
        let role = if should_stream { self.unnamed_standby(assignment) } else { RoleSettings::detached() };
        if self.server().role != role {
            self.config.write_main_file(&role)?;
            // A server that does not listen yet may not handle the signal either.
            self.server().endpoint.ping().await?;
            self.server().reload().await?;
            self.server().role = role;
        }
        Ok(BUSY)
    }

    /// Returns the settings to stream without confirming anything.
    fn unnamed_standby(&self, assignment: &Assignment) -> RoleSettings {
        RoleSettings {
            primary_conninfo: self.config.conninfo(&assignment.upstream_hosts, "quorate_recovery"),
            ..RoleSettings::detached()
        }
    }

    pub(super) async fn follow(
        &mut self,
        connection: &Connection,
        assignment: &Assignment,
        upstream: &Upstream,
    ) -> Result<Duration> {
        let (term, node) = (assignment.instruction.term, self.config.node);
        if self.standby.following != Some(term) {
            let Some(wal) = self.detach(connection, assignment).await? else { return Ok(BUSY) };
            match upstream.rejoin(&wal) {
                Rejoin::Stream => self.standby = State { following: Some(term), ..State::default() },
                Rejoin::Refuse => {
                    let path = self.data.path.display();
                    self.set_problem(Topic::Replication, Some(format!("it has another database or a newer history than the primary; take it offline and move {path} away")));
                    return self.report_position(connection, assignment).await;
                }
                Rejoin::Rewind if !upstream.status.has_checkpoint => {
                    return self.report_position(connection, assignment).await;
                }
                Rejoin::Rewind | Rejoin::BaseBackup => return self.rebuild(assignment, upstream, &wal).await,
            }
        }
        self.set_status(Status::Standby { term });
        let primary_conninfo = self.config.conninfo(&assignment.upstream_hosts, &standby_name(node, term));
        self.configure(
            connection,
            assignment,
            RoleSettings { primary_conninfo, slot: slot_name(node), ..RoleSettings::detached() },
        )
        .await?;
        let row = connection.row(PROGRESS).await?;
        let is_streaming = row.is_true(0);
        // Streaming pauses at the end of each old timeline, until replay has reached it.
        let is_replaying = std::mem::replace(&mut self.standby.replayed_lsn, row.lsn(1)?) != row.lsn(1)?;
        if self.standby.has_stalled(!is_streaming && !is_replaying) {
            let problem = format!("it cannot stream from the primary: {}", self.server().last_error());
            self.set_problem(Topic::Replication, Some(problem));
            self.standby.following = None;
        } else if is_streaming {
            self.set_problem(Topic::Replication, None);
        }
        Ok(IDLE)
    }
}
