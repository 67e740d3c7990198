//! Keeps the archive complete across promotions, and reports when it is not.

use super::{Supervisor, Topic, blocking};
use crate::Config;
use crate::archive::{self, Backlog};
use crate::connection::Connection;
use crate::error::{Error, Result};
use replication::request::Assignment;
use replication::streaming::{Action, Instruction, Wal};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};
use tokio::task::JoinHandle;
use tokio::time::{sleep, timeout};

const RETRY_INTERVAL: Duration = Duration::from_secs(5);
const HISTORY_ATTEMPTS: u32 = 6;
/// A rewind waits this long for the archive, and then copies what is left of the backlog.
const REWIND_TIMEOUT: Duration = Duration::from_secs(5);
/// A replica that stops begins no further file after this time, and waits as long again for the present one.
const STOP_TIMEOUT: Duration = Duration::from_secs(25);
const STOP_REPORT_DELAY: Duration = Duration::from_secs(5);
/// How long it waits for the present file once an election has begun.
const ELECTION_TIMEOUT: Duration = Duration::from_secs(2);

pub(super) struct State {
    pub backlog: Backlog,
    has_backlog: bool,
    /// The term in which the server was the primary in this attempt, unless it has joined another one since. Without one,
    /// its `.ready` files may be of an abandoned timeline or an unaccepted restore, which only a primary's history tells.
    pub primary_term: Option<u64>,
    task: Option<JoinHandle<Result<()>>>,
    /// Ends the task after its present file.
    should_stop: Arc<AtomicBool>,
    due: Instant,
    /// The timeline whose archiving was noted, and the one whose predecessors' histories were archived.
    noted: Option<u32>,
    completed: Option<u32>,
}

impl State {
    pub fn new(config: &Config) -> Result<State> {
        let backlog = Backlog::new(config);
        let has_backlog = !backlog.files()?.is_empty();
        Ok(State {
            backlog,
            has_backlog,
            primary_term: None,
            task: None,
            should_stop: Arc::default(),
            due: Instant::now(),
            noted: None,
            completed: None,
        })
    }

    /// For a running server. A primary is always ahead of its archive.
    pub fn has_unarchived_log(&self) -> bool {
        self.has_backlog || self.backlog.was_archiving()
    }

    /// Like [`State::has_unarchived_log`], for a server that has been shut down.
    pub fn is_log_left(&self) -> Result<bool> {
        let backlog = &self.backlog;
        let is_in_data =
            if self.primary_term.is_some() { !backlog.ready_files()?.is_empty() } else { backlog.was_archiving() };
        Ok(is_in_data || !backlog.files()?.is_empty())
    }
}

/// Returns whether the database has no primary. The hand-over after this replica's own term does not count.
fn may_delay_election(instruction: &Instruction, primary_term: Option<u64>) -> bool {
    !matches!(instruction.action, Action::Follow(_)) && primary_term.is_none_or(|term| instruction.term > term + 1)
}

impl Supervisor {
    /// Has to be called before the server gets any of the primary's log, or loses its own.
    pub(super) async fn take_over_archiving(&mut self, own: &Wal, primary: &Wal) -> Result<()> {
        if self.forget_if_turned_off().await? {
            return Ok(());
        }
        let (backlog, own, primary, segment_bytes) =
            (self.archiving.backlog.clone(), own.clone(), primary.clone(), self.segment_bytes);
        let files =
            blocking(move || backlog.take_over(&own, &primary, segment_bytes).and_then(|()| backlog.files())).await?;
        (self.archiving.has_backlog, self.archiving.primary_term) = (!files.is_empty(), None);
        self.push_backlog().await
    }

    /// Runs the task that archives the backlog, again and again until that is empty.
    pub(super) async fn push_backlog(&mut self) -> Result<()> {
        if let Some(task) = self.archiving.task.take_if(|task| task.is_finished()) {
            let result = task.await.expect("the task does not panic");
            let (count, path) = (self.archiving.backlog.files()?.len(), self.archiving.backlog.path.display());
            let problem =
                result.err().map(|error| format!("{count} files of its log wait in {path} for the archive: {error}"));
            self.archiving.due = Instant::now() + if problem.is_some() { RETRY_INTERVAL } else { Duration::ZERO };
            self.archiving.has_backlog = count > 0;
            self.set_problem(Topic::Backlog, problem.filter(|_| count > 0));
        }
        self.settings.variant.has_backlog = self.archiving.has_backlog;
        // The first report of an attempt has to have the ID of the data.
        if self.version == 0 {
            return Ok(());
        }
        let state = &self.archiving;
        self.update_report(|report| report.details.has_unarchived_log = state.has_unarchived_log());
        if state.has_backlog && state.task.is_none() && Instant::now() >= state.due {
            state.should_stop.store(false, Ordering::Relaxed);
            let (backlog, should_stop) = (state.backlog.clone(), Arc::clone(&state.should_stop));
            let template = self.archive_command();
            self.archiving.task =
                Some(tokio::spawn(async move { backlog.push_all(&template.await?, &should_stop).await }));
        }
        Ok(())
    }

    fn archive_command(&self) -> impl Future<Output = Result<String>> + use<> {
        let (programs, data, file) =
            (self.programs.clone(), self.data.clone(), self.config.local_file("postgresql.conf"));
        async move {
            let template = programs.configured_value(&data, &file, "archive_command").await?;
            if template.is_empty() { Err(Error::NoArchiveCommand) } else { Ok(template) }
        }
    }

    /// Archives what a stopped server has left, because its node may stay away for long, and reports whether that was all.
    pub(super) async fn archive_before_exit(&mut self) -> Result<()> {
        self.forget_if_turned_off().await?;
        self.archiving.should_stop.store(false, Ordering::Relaxed);
        let task = self.archiving.task.take();
        tokio::select! {
            pushed = self.push_remaining(task) => {
                pushed.unwrap_or_else(|error| eprintln!("the rest of the log cannot be archived: {error}"));
            }
            () = self.stop_timeout() => eprintln!("the rest of the log was not archived in time"),
            () = self.pending_election() => eprintln!("the rest of the log is not archived, because a failover may wait"),
        }
        let is_left = self.archiving.is_log_left()?;
        self.update_report(|report| report.details.has_unarchived_log = is_left);
        if is_left { Ok(()) } else { self.archiving.backlog.note_archiving(None) }
    }

    async fn stop_timeout(&self) {
        sleep(STOP_REPORT_DELAY).await;
        self.update_report(|report| report.problem = Some("it is being stopped, and waits for the archive".into()));
        sleep(STOP_TIMEOUT - STOP_REPORT_DELAY).await;
        self.archiving.should_stop.store(true, Ordering::Relaxed);
        sleep(STOP_TIMEOUT).await;
    }

    /// Returns soon if an election may need this replica, which can only take part in its next attempt.
    async fn pending_election(&self) {
        let (mut assignments, primary_term) = (self.assignments.clone(), self.archiving.primary_term);
        drop(assignments.wait_for(|it| may_delay_election(&it.instruction, primary_term)).await);
        self.archiving.should_stop.store(true, Ordering::Relaxed);
        sleep(ELECTION_TIMEOUT).await;
    }

    /// With `archive_mode` off, PostgreSQL does not archive what is left in `pg_wal` either. Returns whether that is so.
    async fn forget_if_turned_off(&mut self) -> Result<bool> {
        let backlog = &self.archiving.backlog;
        let is_off = (backlog.was_archiving() || !backlog.ready_files()?.is_empty())
            && self.configured_value("archive_mode", "postgresql.conf").await.is_ok_and(|mode| mode == "off");
        if is_off {
            backlog.note_archiving(None)?;
            self.archiving.primary_term = None;
        }
        Ok(is_off)
    }

    async fn push_remaining(&self, task: Option<JoinHandle<Result<()>>>) -> Result<()> {
        if let Some(task) = task {
            // What has failed is tried again below.
            drop(task.await);
        }
        let State { backlog, should_stop, primary_term, .. } = &self.archiving;
        if primary_term.is_some() && !backlog.ready_files()?.is_empty() {
            backlog.push_ready(&self.archive_command().await?, should_stop).await?;
        }
        if !backlog.files()?.is_empty() {
            backlog.push_all(&self.archive_command().await?, should_stop).await?;
        }
        Ok(())
    }

    pub(super) async fn archive_before_rewind(&mut self) -> Result<()> {
        if let Some(mut task) = self.archiving.task.take()
            && timeout(REWIND_TIMEOUT, &mut task).await.is_err()
        {
            self.archiving.should_stop.store(true, Ordering::Relaxed);
            // The next task reports what has failed.
            drop(task.await);
        }
        let backlog = self.archiving.backlog.clone();
        blocking(move || backlog.unlink_from_data()).await
    }

    /// Records whether the primary archives its timeline, so that its loss or stop can be reported.
    pub(super) async fn note_archiving(&mut self, connection: &Connection, timeline: u32) -> Result<()> {
        if self.archiving.noted != Some(timeline) {
            let is_on = connection.row("SELECT current_setting('archive_mode') <> 'off'").await?.is_true(0);
            self.archiving.backlog.note_archiving(is_on.then_some(timeline))?;
            self.archiving.noted = Some(timeline);
            self.update_report(|report| report.details.has_unarchived_log = self.archiving.has_unarchived_log());
        }
        Ok(())
    }

    pub(super) async fn watch_archiver(&mut self, connection: &Connection, assignment: &Assignment) -> Result<()> {
        let Some(timeline) = self.primary.as_ref().and_then(|primary| primary.timeline()) else {
            self.set_problem(Topic::Archiver, None);
            return Ok(());
        };
        let query = "SELECT current_setting('archive_mode') <> 'off', current_setting('archive_command'),
            last_failed_time > greatest(last_archived_time, pg_postmaster_start_time()), last_failed_wal FROM pg_stat_archiver";
        let row = connection.row(query).await?;
        let is_on = row.is_true(0);
        self.set_problem(Topic::Archiver, row.is_true(2).then(|| format!("it cannot archive {}", row.text(3))));
        self.note_archiving(connection, timeline).await?;
        let is_archived = self.wal_files.0.join(format!("archive_status/{timeline:08X}.history.done")).exists();
        if is_on
            && is_archived
            && !row.text(1).is_empty()
            && self.archiving.completed.replace(timeline) != Some(timeline)
        {
            self.archive_abandoned_histories(assignment, row.text(1));
        }
        Ok(())
    }

    /// A recovery looks for the latest timeline only up to the first number that has no history in the archive.
    fn archive_abandoned_histories(&self, assignment: &Assignment, template: &str) {
        let timelines = assignment.context.abandoned_timelines.iter();
        let paths = Vec::from_iter(timelines.map(|it| self.wal_files.history_path(*it)).filter(|path| path.exists()));
        for path in paths {
            let (template, data) = (template.to_owned(), self.data.path.clone());
            tokio::spawn(async move {
                // Some commands refuse a file that the archive already has, so the attempts have to end.
                for attempt in 1..=HISTORY_ATTEMPTS {
                    let Err(error) = archive::push(&template, &data, &path).await else { break };
                    eprintln!("attempt {attempt} of {HISTORY_ATTEMPTS} to archive {}: {error}", path.display());
                    sleep(RETRY_INTERVAL * attempt).await;
                }
            });
        }
    }
}
