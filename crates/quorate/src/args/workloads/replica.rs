//! Arguments of `quorate replica`.

use clap::Subcommand;
use serde::Deserialize;

#[derive(Subcommand, Deserialize, Clone, Debug)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum ReplicaCommand {
    /// List the replicas with their roles, timelines and lag
    List,
    /// Let a database continue without replicas that may have later commits
    ForcePromotion {
        /// The group of the database
        group: String,
        /// The node whose database to keep, if the replicas have different ones
        #[arg(long)]
        node: Option<String>,
        /// Confirm that acknowledged commits may be lost; `quorate explain GROUP` shows what is known
        #[arg(long, required = true)]
        accept_data_loss: bool,
    },
}
