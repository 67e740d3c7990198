//! A server that takes no connections. A hot standby stays like that until it knows which transactions were running, and
//! after a crash only a new primary can tell it. Its position then comes from its files, and a signal promotes it.

use super::streaming::Remedy;
use super::{BUSY, IDLE, Supervisor, blocking};
use crate::config_files::RoleSettings;
use crate::control::Control;
use crate::data_directory::remove;
use crate::error::Result;
use crate::server::Mode;
use replication::request::Assignment;
use replication::streaming::{Action, Status, Wal};
use std::time::{Duration, Instant};

/// A server whose replay has slept for this long has reached the end of its log. It looks for more once a second.
const IDLE_TIME: Duration = Duration::from_millis(500);
/// Time between two readings of the files of a server that streams.
const READ_INTERVAL: Duration = Duration::from_secs(3);

impl Supervisor {
    pub(super) async fn run_closed(&mut self, assignment: &Assignment) -> Result<Duration> {
        let (server, action) = (self.server.as_ref().expect("it is running"), &assignment.instruction.action);
        if self.primary.is_some() {
            if server.mode != Mode::Primary {
                server.request_promotion(&self.data)?;
            }
            return Ok(BUSY);
        }
        // Before this, the server neither handles signals nor has chosen its timeline.
        let wanted_status = if server.mode == Mode::ClosedStandby { "standby" } else { "starting" };
        if server.status(&self.data)?.as_deref() != Some(wanted_status) {
            return Ok(BUSY);
        }
        if server.role != RoleSettings::detached() {
            return self.stream_while_closed(assignment).await;
        }
        let Some(wal) = self.standby.detached.clone() else { return self.find_position(assignment).await };
        match action {
            Action::Lead(leadership) => self.promote(assignment, leadership, &wal).await?,
            Action::Follow(upstream) => {
                if let Some(pause) = self.join(assignment, upstream, &wal).await? {
                    return Ok(pause);
                }
                self.set_status(Status::Standby { term: assignment.instruction.term });
                self.attach_closed(self.named_standby(assignment)).await?;
            }
            Action::CatchUp { until, .. } if wal.end < *until => {
                self.attach_closed(self.unnamed_standby(assignment)).await?
            }
            _ => {
                self.report_detached(assignment);
                return Ok(IDLE);
            }
        }
        Ok(BUSY)
    }

    /// The server has never streamed since its start, so its log cannot grow.
    async fn find_position(&mut self, assignment: &Assignment) -> Result<Duration> {
        let has_primary = matches!(assignment.instruction.action, Action::Follow(_));
        let (is_rewound, server) =
            (self.rebuild.pending_rewind.is_some(), self.server.as_ref().expect("it is running"));
        if server.started.elapsed() < IDLE {
            return Ok(BUSY);
        }
        if !is_rewound {
            let since = server.is_idle().then(|| self.standby.waiting_since.unwrap_or_else(Instant::now));
            self.standby.waiting_since = since.filter(|since| since.elapsed() < IDLE_TIME);
            if since.is_none() || self.standby.waiting_since.is_some() {
                return Ok(4 * BUSY);
            }
            let control = self.programs.control(&self.data).await?;
            if self.remove_unreached_timelines(&control).await? {
                return Ok(BUSY);
            }
            self.standby.detached = self.read_consistent_end(control).await?;
        }
        match self.standby.detached {
            Some(_) => self.update_report(|report| report.details.is_closed = true),
            // A rewound or restored server may need more of the log to become consistent.
            None if has_primary => self.attach_closed(self.unnamed_standby(assignment)).await?,
            None => {}
        }
        self.note_first_position();
        Ok(BUSY)
    }

    /// Streaming begins a timeline with a new copy of a segment, which hides the complete one if it is interrupted.
    async fn remove_unreached_timelines(&mut self, control: &Control) -> Result<bool> {
        let is_safe = |wal: &Wal| !self.is_in_backup(control) && control.recovery_end.timeline <= wal.end.timeline;
        let Some(wal) = self.read_end(control.clone()).await?.filter(is_safe) else { return Ok(false) };
        let unreached = self.wal_files.beyond(wal.end.timeline)?;
        if !unreached.is_empty() {
            self.stop_server().await?;
            unreached.iter().try_for_each(|path| remove(path))?;
        }
        Ok(!unreached.is_empty())
    }

    /// Only a restart proves that a closed server has stopped streaming.
    async fn stream_while_closed(&mut self, assignment: &Assignment) -> Result<Duration> {
        let (term, action) = (assignment.instruction.term, &assignment.instruction.action);
        let is_wanted = match action {
            Action::Follow(upstream) if self.standby.following == Some(term) => {
                if !self.standby.has_stalled(!upstream.status.replayed.contains_key(&self.config.node)) {
                    return Ok(IDLE);
                }
                let end = self.read_end(self.programs.control(&self.data).await?).await?.map_or(0, |wal| wal.end.lsn);
                let is_catching_up = std::mem::replace(&mut self.standby.replayed_lsn, end) != end || end == 0;
                if is_catching_up || self.diagnose_streaming(assignment, upstream, end).await == Remedy::Retry {
                    return Ok(IDLE);
                }
                false
            }
            Action::Follow(_) | Action::CatchUp { .. } => self.unnamed_standby(assignment) == self.server().role,
            _ => false,
        };
        if is_wanted {
            if self.standby.waiting_since.get_or_insert_with(Instant::now).elapsed() < READ_INTERVAL {
                return Ok(4 * BUSY);
            }
            self.standby.waiting_since = None;
            let wal = self.read_consistent_end(self.programs.control(&self.data).await?).await?;
            if wal.is_none_or(|wal| matches!(action, Action::CatchUp { until, .. } if wal.end < *until)) {
                return Ok(BUSY);
            }
            self.finish_rewind()?;
        }
        self.stop_server().await.map(|()| BUSY)
    }

    async fn attach_closed(&mut self, role: RoleSettings) -> Result<()> {
        (self.standby.detached, self.standby.waiting_since) = (None, None);
        (self.server().role, self.server().variant) = (role.clone(), self.settings.variant);
        self.load(&role).await
    }

    fn is_in_backup(&self, control: &Control) -> bool {
        control.is_in_backup || self.data.path.join("backup_label").exists()
    }

    async fn read_end(&self, control: Control) -> Result<Option<Wal>> {
        let files = self.wal_files.clone();
        blocking(move || files.read_end(&control)).await
    }

    /// Returns `None` unless the log makes the data consistent.
    pub(super) async fn read_consistent_end(&mut self, control: Control) -> Result<Option<Wal>> {
        self.segment_bytes = control.segment_bytes;
        if self.is_in_backup(&control) {
            return Ok(None);
        }
        Ok(self.read_end(control.clone()).await?.filter(|wal| wal.end.lsn >= control.recovery_end.lsn))
    }
}
