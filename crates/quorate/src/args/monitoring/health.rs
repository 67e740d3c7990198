//! Arguments of `quorate health`.

use clap::{Args, Subcommand};
use serde::Deserialize;

#[derive(Subcommand, Deserialize, Clone, Debug)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum HealthCommand {
    /// List the health faults
    List,
    /// Report a health fault, replacing any with the same ID
    Add(Fault),
    /// Remove a health fault
    Remove {
        /// The ID under which it was reported
        id: String,
    },
}

#[derive(Args, Deserialize, Clone, Debug)]
pub(crate) struct Fault {
    /// ID of the fault, up to 255 characters
    pub(crate) id: String,
    /// Description of the problem
    #[arg(long, default_value = "", value_name = "TEXT", allow_hyphen_values = true)]
    pub(crate) description: String,
    /// Name of the monitor that found it
    #[arg(long, default_value = "", value_name = "NAME")]
    pub(crate) provider: String,
    /// Error type, defined by the provider
    #[arg(long = "type", default_value_t = 0, value_name = "NUMBER")]
    pub(crate) error_type: u32,
    /// Error code, defined by the provider
    #[arg(long = "code", default_value_t = 0, value_name = "NUMBER")]
    pub(crate) error_code: u32,
    /// Flags, defined by the provider
    #[arg(long, default_value_t = 0, value_name = "NUMBER")]
    pub(crate) flags: u32,
}
