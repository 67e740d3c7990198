//! Applies settings and client rules. A mistake often reaches all replicas at once, so the last valid ones stay in effect.

use super::{Supervisor, Topic};
use crate::config_files::{ALTER_SYSTEM_FILE, LAST_WORKING_FILE, RoleSettings, Variant, settings_text};
use crate::connection::Connection;
use crate::data_directory::{read_if_present, remove, write, write_durably};
use crate::error::{Error, Result};
use crate::file_settings::{self, Entry, Origin};
use replication::request::Assignment;
use std::fs::File;
use std::path::Path;
use tokio_postgres::error::SqlState;

const SETTINGS_FILE: &str = "settings.conf";
const CANDIDATE_FILE: &str = "candidate.conf";
const LAST_WORKING_ALTERED_FILE: &str = "last-working.auto.conf";
const REJECTED_FILE: &str = "rejected.auto.conf";
/// The first version that can copy logical slots to standbys.
const SLOT_SYNCHRONIZATION_VERSION: u32 = 17;

#[derive(Default)]
pub(super) struct State {
    pub variant: Variant,
    /// The property Settings as it was last examined.
    examined: Option<Vec<String>>,
    commit_level: &'static str,
    /// The entries of the files when the server opened, and when they were last found valid.
    at_start: Option<Vec<Entry>>,
    valid: Option<Vec<Entry>>,
    /// A start has failed with files that are valid as far as a check can tell.
    has_start_failed: bool,
    /// The file of ALTER SYSTEM was set aside, and it is not known yet whether that helps.
    rejection: Option<Rejection>,
}

/// The texts that two files had before.
struct Rejection {
    altered: String,
    rejected: String,
}

/// Returns the message of `postgres -C` without the prefix of its log.
fn reason_of(error: &Error) -> String {
    error.to_string().rsplit(":  ").next().unwrap_or_default().to_owned()
}

impl Supervisor {
    /// Returns once every process of the server has been told to use the settings of this role.
    pub(super) async fn configure(
        &mut self,
        connection: &Connection,
        assignment: &Assignment,
        role: RoleSettings,
    ) -> Result<()> {
        let rules = match assignment.instruction.admits_clients {
            true => self.config.client_rules(&assignment.client_authentication)?,
            false => String::new(),
        };
        let (has_new_rules, variant) = (self.server().client_rules != rules, self.settings.variant);
        let is_loaded = self.server().role == role && self.server().variant == variant;
        let has_changed = self.install_settings(assignment).await? || has_new_rules || !is_loaded;
        if !has_changed && self.is_in_effect(connection, &role).await? {
            return Ok(());
        }
        if has_new_rules {
            self.install_client_rules(connection, &rules).await?;
        }
        loop {
            self.load(&role).await?;
            if self.is_in_effect(connection, &role).await? {
                break;
            }
            // A reload ignores all files if one of them has an error.
            if self.configured_value("port", "postgresql.conf").await.is_ok() || !self.fall_back()? {
                self.undo_rejection()?;
                return Err(Error::NotReloaded);
            }
        }
        (self.server().variant, self.settings.rejection) = (self.settings.variant, None);
        (self.server().role, self.server().client_rules) = (role, rules);
        Ok(())
    }

    pub(super) async fn load(&mut self, role: &RoleSettings) -> Result<()> {
        self.config.write_main_file(role, self.settings.variant)?;
        self.server().reload().await
    }

    async fn is_in_effect(&self, connection: &Connection, role: &RoleSettings) -> Result<bool> {
        let query = "SELECT current_setting('primary_conninfo'), current_setting('synchronous_standby_names'), pg_is_in_recovery()";
        let row = connection.row(query).await?;
        if self.primary.is_none() && !row.is_true(2) {
            return Err(Error::PromotedByHand);
        }
        Ok(row.text(0) == role.primary_conninfo && row.text(1) == role.standby_names)
    }

    /// Returns whether the server has to reload.
    pub(super) async fn install_settings(&mut self, assignment: &Assignment) -> Result<bool> {
        if self.settings.examined.as_ref() == Some(&assignment.settings) {
            return Ok(false);
        }
        let text = settings_text(&assignment.settings);
        let error = self.candidate_value("port", &text).await.err();
        if error.is_none() {
            write_durably(&self.config.local_directory().join(SETTINGS_FILE), &text)?;
        }
        self.set_problem(
            Topic::Settings,
            error.map(|error| format!("its new Settings are not used: {}", reason_of(&error))),
        );
        self.settings.examined = Some(assignment.settings.clone());
        Ok(true)
    }

    /// Returns the value that a setting would have with this main file, or the error in it.
    pub(super) async fn candidate_value(&self, name: &str, text: &str) -> Result<String> {
        write(&self.config.local_directory().join(CANDIDATE_FILE), text)?;
        self.configured_value(name, CANDIDATE_FILE).await
    }

    pub(super) async fn configured_value(&self, name: &str, local_file: &str) -> Result<String> {
        self.programs.configured_value(&self.data, self.config.local_file(local_file), name).await
    }

    /// Returns `synchronous_commit` for a start. It is on the command line, where nothing can weaken it.
    pub(super) async fn choose_commit_level(&mut self) -> Result<&'static str> {
        let configured = match self.configured_value("synchronous_commit", "postgresql.conf").await {
            // With an error in the files, the start fails and says why. Otherwise a pending restart is reported.
            Err(Error::Program { .. }) => String::new(),
            result => result?,
        };
        (self.settings.commit_level, self.settings.at_start) = (file_settings::safe_commit_level(&configured), None);
        Ok(self.settings.commit_level)
    }

    async fn install_client_rules(&mut self, connection: &Connection, rules: &str) -> Result<()> {
        self.config.write_hba_file(rules)?;
        if rules.is_empty() {
            return Ok(());
        }
        let path = self.config.local_directory().join("valid-clients.conf");
        let (valid, errors) = (
            read_if_present(&path)?,
            connection.rows("SELECT error FROM pg_hba_file_rules WHERE error IS NOT NULL").await?,
        );
        self.set_problem(
            Topic::ClientRules,
            errors.first().map(|row| format!("its new client authentication is not used: {}", row.text(0))),
        );
        match errors.is_empty() {
            true if valid == rules => Ok(()),
            true => write_durably(&path, rules),
            false => self.config.write_hba_file(&valid),
        }
    }

    /// Goes one step further back: first to the last working files, then also to the last working ALTER SYSTEM. Returns
    /// whether there was such a step.
    fn fall_back(&mut self) -> Result<bool> {
        let local = self.config.local_directory();
        if !local.join(LAST_WORKING_FILE).exists() {
            return Ok(false);
        }
        if !std::mem::replace(&mut self.settings.variant.is_last_working, true) {
            return Ok(true);
        }
        let path = self.data.path.join(ALTER_SYSTEM_FILE);
        let (altered, working) = (read_if_present(&path)?, read_if_present(&local.join(LAST_WORKING_ALTERED_FILE))?);
        if !file_settings::has_other_settings(&altered, &working) {
            return Ok(false);
        }
        // Nobody may have corrected what was set aside earlier.
        let rejected = read_if_present(&local.join(REJECTED_FILE))?;
        write_durably(&local.join(REJECTED_FILE), &format!("{rejected}{}\n", altered.trim_end()))?;
        self.settings.rejection = Some(Rejection { altered, rejected });
        write_durably(&path, &working).map(|()| true)
    }

    /// Returns whether another start may succeed.
    pub(super) fn fall_back_after_start(&mut self, cause: &str) -> Result<bool> {
        let is_first = !self.settings.variant.is_last_working;
        let may_retry = self.fall_back()?;
        if may_retry && is_first {
            (self.settings.has_start_failed, self.settings.valid) = (true, None);
            let problem = format!("it has started with the last configuration that worked, because of: {cause}");
            self.set_problem(Topic::Configuration, Some(problem));
        }
        Ok(may_retry)
    }

    /// For a server that does not start with the last working configuration either.
    pub(super) fn undo_fall_back(&mut self) -> Result<()> {
        (self.settings.variant.is_last_working, self.settings.has_start_failed) = (false, false);
        self.set_problem(Topic::Configuration, None);
        self.undo_rejection()
    }

    fn undo_rejection(&mut self) -> Result<()> {
        let Some(Rejection { altered, rejected }) = self.settings.rejection.take() else { return Ok(()) };
        write_durably(&self.data.path.join(ALTER_SYSTEM_FILE), &altered)?;
        let path = self.config.local_directory().join(REJECTED_FILE);
        if rejected.is_empty() { remove(&path) } else { write_durably(&path, &rejected) }
    }

    async fn read_entries(&self, connection: &Connection) -> Result<Vec<Entry>> {
        let local = self.config.local_directory();
        let origin = |file: &Path| match file.strip_prefix(&local).ok().and_then(Path::to_str) {
            Some(SETTINGS_FILE | LAST_WORKING_FILE) => Origin::Property,
            Some("postgresql.conf") => Origin::Generated,
            _ if file.ends_with(ALTER_SYSTEM_FILE) => Origin::AlterSystem,
            _ => Origin::Administrator,
        };
        // A line with a syntax error has no name.
        let rows =
            connection.rows("SELECT sourcefile, lower(name), setting FROM pg_file_settings ORDER BY seqno").await?;
        let entries = rows.iter().map(|row| Entry {
            origin: origin(row.text(0).as_ref()),
            name: row.text(1).into(),
            value: row.text(2).into(),
        });
        Ok(entries.filter(|entry| entry.origin != Origin::Generated).collect())
    }

    /// Does nothing unless the server has just opened.
    pub(super) async fn note_start_settings(&mut self, connection: &Connection) -> Result<()> {
        if self.settings.at_start.is_none() {
            let is_logical = connection.row("SHOW wal_level").await?.text(0) == "logical";
            self.settings.variant.synchronizes_slots = is_logical && self.version >= SLOT_SYNCHRONIZATION_VERSION;
            (self.settings.at_start, self.settings.rejection) = (Some(self.read_entries(connection).await?), None);
            self.settings.valid = None;
        }
        Ok(())
    }

    /// Reports errors in the files and what needs a restart. Valid files are saved, and used again if they were not.
    pub(super) async fn review_configuration(&mut self, connection: &Connection) -> Result<()> {
        let rejected = self.config.local_directory().join(REJECTED_FILE);
        let problem = format!(
            "its settings from ALTER SYSTEM had an error; correct those in {} and delete that file",
            rejected.display()
        );
        self.set_problem(Topic::AlterSystem, rejected.exists().then_some(problem));
        let entries = self.read_entries(connection).await?;
        let unreadable = file_settings::certificate_files(&entries)
            .find_map(|name| Some((name, File::open(self.data.path.join(name)).err()?)));
        self.set_problem(Topic::Certificate, unreadable.map(|(name, error)| format!("it cannot load {name}: {error}")));
        if self.settings.variant.is_last_working || self.settings.valid.as_ref() != Some(&entries) {
            if let Err(error) = self.check_files().await {
                let problem = format!("it keeps the last configuration that worked, because of: {}", reason_of(&error));
                self.set_problem(Topic::Configuration, Some(problem));
                (self.settings.has_start_failed, self.settings.valid) = (false, None);
                return Ok(());
            }
            // The error that was blamed on the Settings may have been in the file of ALTER SYSTEM.
            self.settings
                .examined
                .take_if(|_| self.problems.contains_key(&Topic::Settings) && self.settings.valid.is_none());
            if std::mem::take(&mut self.settings.variant.is_last_working) {
                return Ok(());
            }
            // After a failed start, the first valid files are still those that have failed. If the server runs with the
            // same settings now, they were not the cause.
            let at_start = self.settings.at_start.as_deref().unwrap_or_default();
            let is_same = file_settings::last_working(&entries, &entries, &[])
                == file_settings::last_working(at_start, at_start, &[]);
            if !std::mem::take(&mut self.settings.has_start_failed) || is_same {
                self.set_problem(Topic::Configuration, None);
            }
            self.accept_entries(connection, &entries).await?;
        }
        let checksums = file_settings::checksums(&entries, &self.config.client_rules(&[])?);
        self.update_report(|report| report.details.configuration = checksums);
        self.settings.valid = Some(entries);
        Ok(())
    }

    /// A library for sessions is loaded only when one begins.
    async fn check_files(&mut self) -> Result<()> {
        let libraries = self.candidate_value("session_preload_libraries", &self.config.includes()).await?;
        match self.server().endpoint.try_session(Some(&libraries)).await {
            Err(error) if error.has_code(&[SqlState::UNDEFINED_FILE]) => Err(error),
            // `check_sessions` reports the other errors.
            _ => Ok(()),
        }
    }

    /// Reports a server that admits nobody, and goes back from a library that cannot be loaded.
    pub(super) async fn check_sessions(&mut self) -> Result<()> {
        let describe = |error: &Error| format!("it refuses new sessions: {error}");
        let (mut error, role) = (self.server().endpoint.try_session(None).await.err(), self.server().role.clone());
        // Going back has not helped against an error that is already reported.
        let is_new = error.as_ref().map(describe).as_ref() != self.problems.get(&Topic::Sessions);
        while is_new && error.as_ref().is_some_and(|error| error.has_code(&[SqlState::UNDEFINED_FILE])) {
            let may_help = self.fall_back()?;
            if !may_help {
                self.undo_rejection()?;
            }
            self.load(&role).await?;
            if !may_help {
                break;
            }
            error = self.server().endpoint.try_session(None).await.err();
        }
        self.settings.rejection = None;
        self.set_problem(Topic::Sessions, error.as_ref().map(describe));
        Ok(())
    }

    async fn accept_entries(&mut self, connection: &Connection, entries: &[Entry]) -> Result<()> {
        let query = "SELECT lower(name), source <> 'command line' AND source <> 'override', pending_restart
            FROM pg_settings WHERE context = 'postmaster'";
        let (rows, at_start) = (connection.rows(query).await?, self.settings.at_start.as_deref().unwrap_or_default());
        let unproven = Vec::from_iter(rows.iter().map(|row| row.text(0).to_owned()));
        let texts = file_settings::last_working(entries, at_start, &unproven);
        for (name, text) in [LAST_WORKING_FILE, LAST_WORKING_ALTERED_FILE].into_iter().zip(texts).rev() {
            write_durably(&self.config.local_directory().join(name), &text)?;
        }
        // Before a reload, PostgreSQL does not flag a setting that was removed from the files.
        let is_removed = |name: &str| entries.iter().all(|entry| entry.name != name);
        let flagged = rows
            .iter()
            .filter(|row| row.is_true(1) && (row.is_true(2) || is_removed(row.text(0))))
            .map(|row| row.text(0));
        let pending = file_settings::pending_restart(entries, at_start, flagged, self.settings.commit_level).join(", ");
        self.set_problem(Topic::Restart, (!pending.is_empty()).then(|| format!("it needs a restart for {pending}")));
        Ok(())
    }
}
