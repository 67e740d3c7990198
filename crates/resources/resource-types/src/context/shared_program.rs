//! A program that resources of one group have in common, as one `smbd` for all their shares. Its configuration is made of a part of each of them; it
//! runs from the first of them to the last. The host runs it.

use crate::context::process::{Exit, ProcessCommand};
use crate::{Call, Failure};
use model::GroupId;
use std::path::PathBuf;
use std::rc::Rc;
use std::time::Duration;

pub struct SharedProgramSpec {
    pub group: GroupId,
    /// Run when the program does not run yet.
    pub command: ProcessCommand,
    /// Called before that: an error says why it could not work.
    pub check: Rc<dyn Fn() -> Result<(), Failure>>,
    /// Where its configuration is: orders with the same file share the program. The folder has to exist.
    pub configuration: PathBuf,
    /// What stands before all parts; the attempt that starts the program decides.
    pub header: String,
    pub section: String,
    /// The name by which the program knows the part: two of one name cannot be online.
    pub name: String,
}

/// The part that one attempt has in it. What is left of it ends with the attempt.
pub trait SharedProgram {
    /// Others have it running: it has to be told that its configuration is new.
    fn was_already_running(&self) -> bool;

    /// Ends when the program is seen to have ended. May be dropped and called again.
    fn exited(&self) -> Call<'_, Exit>;

    /// As [`SharedProgram::ended`], and `None` when it still runs after `patience`.
    fn exited_within(&self, timeout: Duration) -> Call<'_, Option<Exit>>;

    /// Removes the part from the configuration. The last one to leave ends the program: SIGTERM, after `patience` SIGKILL. Answers whether it runs on.
    fn leave(&self, timeout: Duration) -> Call<'_, bool>;
}
