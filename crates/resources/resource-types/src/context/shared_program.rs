//! A program shared by several resources of a group, such as one `smbd` for all its shares. Each resource contributes a
//! section to its configuration. The host starts the program for the first resource and stops it after the last.

use crate::context::process::{Exit, ProcessCommand};
use crate::{Call, Failure};
use model::GroupId;
use std::path::PathBuf;
use std::rc::Rc;
use std::time::Duration;

pub struct SharedProgramSpec {
    pub group: GroupId,
    /// The command to run if the program is not running yet.
    pub command: ProcessCommand,
    /// Called before the command is run. An error prevents the start.
    pub check: Rc<dyn Fn() -> Result<(), Failure>>,
    /// Path of the configuration file, whose directory must exist. Specs with the same path share one program.
    pub configuration: PathBuf,
    /// The text that precedes all sections. The attempt that starts the program provides it.
    pub header: String,
    pub section: String,
    /// The section's name within the program. Two sections with the same name cannot be online at once.
    pub name: String,
}

/// One attempt's membership in a shared program. It ends with the attempt at the latest.
pub trait SharedProgram {
    /// Returns true if the program was already running, and so must be told to reload its configuration.
    fn was_already_running(&self) -> bool;

    /// Resolves when the program has exited. Cancel-safe.
    fn exited(&self) -> Call<'_, Exit>;

    /// Like [`SharedProgram::exited`], but returns `None` if it is still running after `timeout`.
    fn exited_within(&self, timeout: Duration) -> Call<'_, Option<Exit>>;

    /// Removes this attempt's section from the configuration. The last member to leave stops the program with SIGTERM,
    /// and with SIGKILL after `timeout`. Returns true if the program keeps running.
    fn leave(&self, timeout: Duration) -> Call<'_, bool>;
}
