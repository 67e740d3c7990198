//! Arguments of `quorate volume`.

use super::super::parse_duration;
use super::disk::NewSize;
use crate::args::json;
use crate::args::workloads::resource::MaintenanceMode;
use clap::Subcommand;
use serde::Deserialize;
use std::time::Duration;

#[derive(Subcommand, Deserialize, Clone, Debug)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum VolumeCommand {
    /// List the shared volumes, the node that serves each, and their state on every node
    List,
    /// Turn a disk into a shared volume, which every node mounts under /ClusterStorage
    ///
    /// The disk must be in Available Storage. A disk that is not yet a resource is added as one.
    Add {
        /// Name of the disk's resource, or its ID from `quorate disk list`
        disk: String,
        /// Name of the volume and its directory [default: Volume1 and so on]
        #[arg(long)]
        name: Option<String>,
    },
    /// Turn a shared volume back into an ordinary disk in Available Storage
    Remove {
        /// Volume name, such as Volume1
        volume: String,
    },
    /// Make another node serve a volume; programs that use it keep running
    Move {
        /// Volume name, such as Volume1
        volume: String,
        /// Name or ID of the target node [default: chosen by the cluster]
        node: Option<String>,
    },
    /// Extend a volume after its LUN has grown; programs that use it keep running
    Grow {
        /// Volume name, such as Volume1
        volume: String,
        #[command(flatten)]
        #[serde(flatten)]
        size: NewSize,
    },
    /// Unmount a volume on all nodes except the one that serves it, or mount it again
    ///
    /// It is refused while a program has a file open on the volume.
    Maintenance {
        /// Volume name, such as Volume1
        volume: String,
        mode: MaintenanceMode,
    },
    /// Freeze writes to a volume so that a snapshot of its disk is consistent
    ///
    /// All earlier writes are flushed to the disk. Turn backup mode off once the snapshot has been taken.
    Backup {
        /// Volume name, such as Volume1
        volume: String,
        mode: MaintenanceMode,
        /// Resume writes automatically after this time; at most one hour
        #[arg(long = "for", value_name = "TIME", default_value = "1m", value_parser = parse_duration)]
        #[serde(deserialize_with = "json::duration")]
        limit: Duration,
    },
}
