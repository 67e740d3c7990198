//! Building blocks for resource types that run programs: command lines, process settings, short commands, health checks
//! and access to user-supplied paths.
//!
//! Processes are always started through the attempt's `Context`, so that the resource host can kill them.

pub(crate) mod command_line;
pub(crate) mod health_check;
pub(crate) mod output_tail;
pub(crate) mod path_lookup;
pub(crate) mod process_settings;
pub(crate) mod short_command;
pub(crate) mod start_output;
pub(crate) mod user_path;

/// The running executable, which is also the CLI.
pub(crate) const OWN_PROGRAM: &str = "/proc/self/exe";
