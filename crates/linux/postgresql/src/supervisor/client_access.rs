//! Keeps the cluster from letting in more clients than the administrator's own configuration does.

use super::Supervisor;
use crate::config_files::{LAST_WORKING_FILE, RULES_POINTER_FILE, lines, settings_text};
use crate::data_directory::{read_if_present, write_durably};
use crate::error::{Error, Result};
use crate::exposure::first_wider_rule;
use replication::request::Assignment;

impl Supervisor {
    /// Notes which file has the administrator's rules.
    pub(super) async fn locate_client_rules(&self) -> Result<()> {
        let (main, pointer) =
            (self.config.administrators_file(), self.config.local_directory().join(RULES_POINTER_FILE));
        let known = read_if_present(&pointer)?;
        let path = self.programs.configured_value(&self.data, &main, "hba_file").await?;
        if path == known { Ok(()) } else { write_durably(&pointer, &path) }
    }

    /// Refuses data that the cluster has not run yet, if listening on every address would widen one of its rules.
    pub(super) async fn check_exposure(&self, assignment: &Assignment) -> Result<()> {
        if !assignment.context.is_adopting || self.config.local_directory().join(LAST_WORKING_FILE).exists() {
            return Ok(());
        }
        self.locate_client_rules().await?;
        let own = lines([("include", &*self.config.administrators_file().to_string_lossy())]);
        let addresses = self.candidate_value("listen_addresses", &(own + &settings_text(&assignment.settings))).await?;
        // The cluster does not override an address that the property Settings has.
        let is_set = assignment.settings.iter().any(|item| item.to_lowercase().trim().starts_with("listen_addresses"));
        let wider = first_wider_rule(&self.config.client_rules(&[])?, &addresses, &assignment.context.client_subnets);
        wider.filter(|_| !is_set).map_or(Ok(()), |rule| Err(Error::WiderAccess(rule)))
    }
}
