//! Applies settings and client rules. Invalid ones reach all replicas at once, so the last valid ones stay in effect.

use super::{Supervisor, Topic};
use crate::config_files::{RoleSettings, settings_text};
use crate::connection::Connection;
use crate::data_directory::{read_if_present, write, write_durably};
use crate::error::{Error, Result};
use replication::request::Assignment;
use std::path::Path;

/// A standby needs these at least as high as its last primary had them. Each has its label in `pg_controldata`.
const LIMITS: [(&str, &str); 5] = [
    ("max_connections", "max_connections"),
    ("max_locks_per_transaction", "max_locks_per_xact"),
    ("max_prepared_transactions", "max_prepared_xacts"),
    ("max_wal_senders", "max_wal_senders"),
    ("max_worker_processes", "max_worker_processes"),
];

#[derive(Default)]
pub(super) struct State {
    examined: Option<Vec<String>>,
    pub raised_limits: Vec<String>,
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
        let has_new_rules = self.server().client_rules != rules;
        let has_changed = self.install_settings(assignment).await? || has_new_rules || self.server().role != role;
        if !has_changed && self.is_in_effect(connection, &role).await? {
            return Ok(());
        }
        if has_new_rules {
            self.install_client_rules(connection, &rules).await?;
        }
        self.config.write_main_file(&role)?;
        self.server().reload().await?;
        if !self.is_in_effect(connection, &role).await? {
            return Err(Error::NotReloaded);
        }
        (self.server().role, self.server().client_rules) = (role, rules);
        Ok(())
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
        let (text, candidate) = (settings_text(&assignment.settings), self.config.local_file("candidate.conf"));
        write(Path::new(&candidate), &text)?;
        let error = self.configured_value("port", &candidate).await.err();
        if error.is_none() {
            write_durably(&self.config.local_directory().join("settings.conf"), &text)?;
        }
        let reason = error.map(|error| error.to_string().rsplit(":  ").next().unwrap_or_default().to_owned());
        self.set_problem(Topic::Settings, reason.map(|reason| format!("its new Settings are not used: {reason}")));
        self.settings.examined = Some(assignment.settings.clone());
        Ok(true)
    }

    async fn configured_value(&self, name: &str, file: &str) -> Result<String> {
        let data = self.data.path.to_string_lossy();
        self.programs.output("postgres", &["-C", name, "-D", &data, "-c", &format!("config_file={file}")]).await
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

    pub(super) async fn report_pending_restart(&mut self, connection: &Connection) -> Result<()> {
        let row = connection.row("SELECT string_agg(name, ', ') FROM pg_settings WHERE pending_restart").await?;
        self.set_problem(
            Topic::Restart,
            (!row.text(0).is_empty()).then(|| format!("it needs a restart for {}", row.text(0))),
        );
        Ok(())
    }

    /// Returns whether a failed start may succeed with higher limits.
    pub(super) async fn raise_limits(&mut self) -> Result<bool> {
        let control = self.programs.output("pg_controldata", &[&self.data.path.to_string_lossy()]).await?;
        let mut raised = Vec::new();
        for (name, label) in LIMITS {
            let needed =
                control.lines().find_map(|line| line.strip_prefix(label)?.rsplit(' ').next()?.parse::<u32>().ok());
            let configured =
                self.configured_value(name, &self.config.local_file("postgresql.conf")).await?.parse().ok();
            raised.extend(needed.filter(|_| needed > configured).map(|needed| format!("{name}={needed}")));
        }
        let problem =
            format!("it runs with {}, because a standby cannot have less than its last primary", raised.join(", "));
        self.set_problem(Topic::Limits, (!raised.is_empty()).then_some(problem));
        Ok(std::mem::replace(&mut self.settings.raised_limits, raised) != self.settings.raised_limits)
    }
}
