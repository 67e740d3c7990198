//! `quorate volume`.

use super::super::parse_duration;
use crate::args::workloads::resource::MaintenanceMode;
use clap::Subcommand;
use std::time::Duration;

#[derive(Subcommand, Debug)]
pub(crate) enum VolumeCommand {
    /// List the shared volumes, who serves them, and how each node has them
    List,
    /// Make a shared volume of a disk: every node has it at /ClusterStorage
    ///
    /// The disk has to be in Available Storage. One that is no resource yet becomes one.
    Add {
        /// Name of its resource, or its ID from `quorate disk list`
        disk: String,
        /// Name of the volume and its folder [default: Volume1 and so on]
        #[arg(long)]
        name: Option<String>,
    },
    /// Make an ordinary disk of a shared volume again, in Available Storage
    Remove {
        /// Name, as Volume1
        volume: String,
    },
    /// Have another node serve a volume, while programs go on
    Move {
        /// Name, as Volume1
        volume: String,
        /// Name or ID [default: the cluster chooses]
        node: Option<String>,
    },
    /// Take a volume from all nodes but the one that serves it, or give it back
    ///
    /// Programs that have files open there get errors: stop them first.
    Maintenance {
        /// Name, as Volume1
        volume: String,
        mode: MaintenanceMode,
    },
    /// Have programs that write to a volume wait, so that a snapshot of its disk is whole
    ///
    /// Everything that was written until then is on the disk. Turn it off when the snapshot has been taken.
    Backup {
        /// Name, as Volume1
        volume: String,
        mode: MaintenanceMode,
        /// After which programs go on in any case; an hour at most
        #[arg(long = "for", value_name = "TIME", default_value = "1m", value_parser = parse_duration)]
        limit: Duration,
    },
}
