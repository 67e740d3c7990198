//! Arguments of `quorate secret`.

use clap::Subcommand;
use serde::Deserialize;
use std::path::PathBuf;

#[derive(Subcommand, Deserialize, Clone, Debug)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum SecretCommand {
    /// Create or replace a secret, with the value from standard input or a file
    ///
    /// The value is a text of at most 64 KiB. If it is a single line, its line end is removed. Running resources keep
    /// the old value until they are restarted.
    Set {
        /// Letters, digits, dots, hyphens and underscores, beginning with a letter
        name: String,
        /// Read the value from this file
        #[arg(short, long, value_name = "FILE", alias = "from-file")]
        file: Option<PathBuf>,
    },
    /// List the secrets, without their values
    List,
    /// Delete a secret that no resource refers to
    Delete {
        /// Name of the secret
        name: String,
    },
}
