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
        /// The node whose data becomes the database, such as a restored backup or the result of pg_upgrade
        #[arg(long)]
        node: Option<String>,
        /// Confirm that acknowledged commits may be lost; `quorate explain GROUP` shows what is known
        #[arg(long, required = true)]
        accept_data_loss: bool,
    },
    /// Replace the data of one replica by a copy of the primary
    ///
    /// The old data stays until the copy is complete, unless the disk has no room for both.
    Rebuild {
        /// The group of the database
        group: String,
        /// The node of the replica
        #[arg(long)]
        node: String,
        /// Confirm that whatever only this replica has will be lost
        #[arg(long, required = true)]
        accept_data_loss: bool,
    },
}
