//! The file from which libpq reads the replication password, at each connection.
//!
//! A replica gets a new password when it restarts, and the primary sets that of the role. So a standby that has
//! restarted first needs the previous password until the primary has the new one too.

use crate::Config;
use crate::config_files::REPLICATION_USER;
use crate::data_directory::{read_if_present, remove, write_durably};
use crate::error::{Error, Result};
use std::path::PathBuf;

pub(crate) const PASSWORD_FILE: &str = "pgpass";
const PREVIOUS_FILE: &str = "pgpass.previous";

pub(crate) struct PasswordFile {
    directory: PathBuf,
    current: String,
    /// Kept until the current entry has worked.
    previous: Option<String>,
    /// The term whose primary is tried with the previous entry.
    previous_in: Option<u64>,
}

impl PasswordFile {
    pub fn create(config: &Config) -> Result<PasswordFile> {
        // The files from which libpq and `initdb` read a password have no escape for a line end.
        if [&config.replication_password, &config.superuser_password].iter().any(|it| it.contains(['\r', '\n'])) {
            return Err(Error::PasswordLines);
        }
        let password = config.replication_password.replace('\\', "\\\\").replace(':', "\\:");
        let (directory, current) = (config.local_directory(), format!("*:*:*:{REPLICATION_USER}:{password}\n"));
        let texts =
            [read_if_present(&directory.join(PREVIOUS_FILE))?, read_if_present(&directory.join(PASSWORD_FILE))?];
        let previous = texts.into_iter().find(|text| !text.is_empty() && *text != current);
        if let Some(previous) = &previous {
            write_durably(&directory.join(PREVIOUS_FILE), previous)?;
        }
        let mut file = PasswordFile { directory, current, previous, previous_in: None };
        file.select(None).map(|()| file)
    }

    /// A new primary is tried with the current password first.
    pub fn begin_term(&mut self, term: u64) -> Result<()> {
        if self.previous_in.is_some_and(|it| it != term) { self.select(None) } else { Ok(()) }
    }

    pub fn has_two(&self) -> bool {
        self.previous.is_some()
    }

    /// Returns whether the previous password is selected.
    pub fn is_previous(&self) -> bool {
        self.previous_in.is_some()
    }

    /// Changes between the two passwords, if there are two.
    pub fn try_other(&mut self, term: u64) -> Result<()> {
        self.select((self.has_two() && !self.is_previous()).then_some(term))
    }

    /// Called when replication works with the selected password.
    pub fn note_success(&mut self) -> Result<()> {
        match self.previous.take_if(|_| self.previous_in.is_none()) {
            Some(_) => remove(&self.directory.join(PREVIOUS_FILE)),
            None => Ok(()),
        }
    }

    fn select(&mut self, previous_in: Option<u64>) -> Result<()> {
        self.previous_in = previous_in;
        let entry = previous_in.and(self.previous.as_ref()).unwrap_or(&self.current);
        let path = self.directory.join(PASSWORD_FILE);
        if read_if_present(&path)? == *entry { Ok(()) } else { write_durably(&path, entry) }
    }
}
