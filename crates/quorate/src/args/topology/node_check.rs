//! Arguments of `quorate node-check`.

use clap::{Args, Subcommand};
use serde::Deserialize;

#[derive(Subcommand, Deserialize, Clone, Debug)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum NodeCheckCommand {
    /// List the checks, and the nodes on which they fail
    List,
    /// Show the settings of a check, and its result on each node
    Show {
        /// Name of the check
        check: String,
    },
    /// Create a check, which every node starts to run
    Create(Definition),
    /// Change the probe or the timing of a check; an empty value restores the default
    Set(Definition),
    /// Delete a check that no group names
    Delete {
        /// Name of the check
        check: String,
    },
}

#[derive(Args, Deserialize, Clone, Debug)]
pub(crate) struct Definition {
    /// Name of the check
    pub(crate) check: String,
    #[command(flatten)]
    #[serde(flatten)]
    pub(crate) probe: Probe,
    /// The user who runs the command [default: that of the service]
    #[arg(long, value_name = "USER")]
    pub(crate) user: Option<String>,
    /// Pass when the probe fails
    #[arg(long, value_name = "yes|no", num_args = 0..=1, require_equals = true, default_missing_value = "yes")]
    pub(crate) invert: Option<String>,
    #[command(flatten)]
    #[serde(flatten)]
    pub(crate) timing: Timing,
}

#[derive(Args, Deserialize, Clone, Debug)]
#[group(multiple = false)]
pub(crate) struct Probe {
    /// A shell command that has to exit with status 0
    #[arg(long, value_name = "LINE")]
    pub(crate) command: Option<String>,
    /// A URL that has to answer with a status from 200 to 299
    #[arg(long, value_name = "URL")]
    pub(crate) http: Option<String>,
    /// A port that has to accept a connection
    #[arg(long, value_name = "HOST:PORT")]
    pub(crate) tcp: Option<String>,
    /// A process that has to be running
    #[arg(long, value_name = "NAME")]
    pub(crate) process: Option<String>,
    /// A network interface that has to be up and have a carrier
    #[arg(long, value_name = "INTERFACE")]
    pub(crate) link: Option<String>,
    /// A host that has to answer a ping
    #[arg(long, value_name = "HOST")]
    pub(crate) ping: Option<String>,
}

#[derive(Args, Deserialize, Clone, Debug)]
pub(crate) struct Timing {
    /// Time between probes, such as 500ms or 2s [default: 1s]
    #[arg(long, value_name = "TIME")]
    pub(crate) interval: Option<String>,
    /// Time after which a probe has failed [default: 2s]
    #[arg(long, value_name = "TIME")]
    pub(crate) probe_timeout: Option<String>,
    /// Successes in a row after which a check passes again [default: 2]
    #[arg(long, value_name = "N")]
    pub(crate) rise: Option<String>,
    /// Failures in a row after which a check fails [default: 2]
    #[arg(long, value_name = "N")]
    pub(crate) fall: Option<String>,
}
